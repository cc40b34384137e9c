//! Files of the data directory that contain one secret each. A secret is stored in plain text,
//! unless a wrapping key from outside the data directory is configured.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use janua_base::codec;
use janua_base::encryption::{Encrypted, Key};
use janua_engine::files::{RealDisk, write_durably};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

/// A file of the data directory that contains one secret.
#[derive(Debug, Clone, Copy)]
pub struct SecretFile {
    name: &'static str,
}

/// The cluster key, which encrypts the keys of tenants.
pub const CLUSTER_KEY: SecretFile = SecretFile { name: "cluster.key" };
/// The secret that the members of the cluster share, if it was generated.
pub const CLUSTER_SECRET: SecretFile = SecretFile { name: "cluster.secret" };
/// The keys with which a new cluster writes its backups, from `janua init` until the first start.
pub const BACKUP_RECIPIENT: SecretFile = SecretFile { name: "backup.recipient" };
/// All secret files of a data directory.
pub const ALL: [SecretFile; 3] = [CLUSTER_KEY, CLUSTER_SECRET, BACKUP_RECIPIENT];

/// The keys that wrap the secret files of a data directory.
#[derive(Debug, Clone, Default)]
pub struct WrappingKeys {
    /// The key that wraps new files. Without it, secrets are stored in plain text.
    pub current: Option<Key>,
    /// The key that wrapped the files before the configuration changed.
    pub previous: Option<Key>,
}

/// A secret file that cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("{path} cannot be used: {problem}", path = path.display())]
pub struct SecretFileError {
    path: PathBuf,
    problem: String,
}

#[derive(Serialize, Deserialize)]
enum Content {
    Bare(Vec<u8>),
    Wrapped(Encrypted),
}

impl SecretFile {
    /// The path of the file in a data directory.
    pub fn path(self, data_dir: &Path) -> PathBuf {
        data_dir.join(self.name)
    }

    /// Reads the secret; `None` if there is no file.
    pub fn read(
        self,
        data_dir: &Path,
        keys: &WrappingKeys,
    ) -> Result<Option<Zeroizing<Vec<u8>>>, SecretFileError> {
        let content = self.content(data_dir)?;
        content.map(|content| self.unwrap(data_dir, content, keys)).transpose()
    }

    /// Writes the secret, readable by the owner of the file alone.
    ///
    /// Invariant: the file is synced before this returns. Otherwise a crash could lose the cluster key after
    /// records were encrypted with it, and they could never be read again.
    pub fn write(
        self,
        data_dir: &Path,
        secret: &[u8],
        keys: &WrappingKeys,
        nonce: [u8; 12],
    ) -> Result<(), SecretFileError> {
        let failed = |problem: String| self.error(data_dir, problem);
        let content = match &keys.current {
            Some(key) => {
                let encrypted = key.encrypt(nonce, self.name.as_bytes(), secret);
                Content::Wrapped(encrypted.map_err(|error| failed(error.to_string()))?)
            }
            None => Content::Bare(secret.to_vec()),
        };
        let bytes = codec::encode(&content).map(Zeroizing::new);
        let bytes = bytes.map_err(|error| failed(error.to_string()))?;
        let written = write_durably(&RealDisk, &self.path(data_dir), &bytes);
        written.map_err(|error| failed(error.to_string()))
    }

    /// Rewrites an existing file that is not wrapped with the current key.
    pub fn rewrap(
        self,
        data_dir: &Path,
        keys: &WrappingKeys,
        nonce: [u8; 12],
    ) -> Result<(), SecretFileError> {
        let Some(content) = self.content(data_dir)? else { return Ok(()) };
        let is_current = match (&content, &keys.current) {
            (Content::Bare(_), None) => true,
            (Content::Wrapped(encrypted), Some(key)) => self.decrypt(key, encrypted).is_some(),
            _ => false,
        };
        if is_current {
            return Ok(());
        }
        let secret = self.unwrap(data_dir, content, keys)?;
        self.write(data_dir, &secret, keys, nonce)
    }

    /// The error of a file with invalid content.
    pub fn damaged(self, data_dir: &Path) -> SecretFileError {
        self.error(data_dir, "it is damaged")
    }

    fn content(self, data_dir: &Path) -> Result<Option<Content>, SecretFileError> {
        match fs::read(self.path(data_dir)).map(Zeroizing::new) {
            Ok(bytes) => codec::decode(&bytes).map(Some).map_err(|_| self.damaged(data_dir)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(self.error(data_dir, error)),
        }
    }

    fn unwrap(
        self,
        data_dir: &Path,
        content: Content,
        keys: &WrappingKeys,
    ) -> Result<Zeroizing<Vec<u8>>, SecretFileError> {
        let encrypted = match content {
            Content::Bare(secret) => return Ok(secret.into()),
            Content::Wrapped(encrypted) => encrypted,
        };
        let mut keys = [&keys.current, &keys.previous].into_iter().flatten().peekable();
        let problem = match keys.peek() {
            None => "it is wrapped, and neither storage.key_file nor storage.key_secret is set",
            Some(_) => {
                "it is wrapped with another key than that of storage.key_file or storage.key_secret"
            }
        };
        let decrypted = keys.find_map(|key| self.decrypt(key, &encrypted));
        decrypted.ok_or_else(|| self.error(data_dir, problem))
    }

    fn decrypt(self, key: &Key, encrypted: &Encrypted) -> Option<Zeroizing<Vec<u8>>> {
        key.decrypt(self.name.as_bytes(), encrypted).ok().map(Zeroizing::new)
    }

    fn error(self, data_dir: &Path, problem: impl ToString) -> SecretFileError {
        SecretFileError { path: self.path(data_dir), problem: problem.to_string() }
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    const SECRET: &[u8] = b"what the members of a cluster share";

    fn keys(current: Option<u8>, previous: Option<u8>) -> WrappingKeys {
        let key = |byte: Option<u8>| byte.map(|byte| Key::new([byte; 32]));
        WrappingKeys { current: key(current), previous: key(previous) }
    }

    fn reads(directory: &Path, keys: &WrappingKeys) -> bool {
        let secret = CLUSTER_SECRET.read(directory, keys);
        secret.is_ok_and(|secret| secret.is_some_and(|secret| *secret == SECRET))
    }

    fn is_bare(directory: &Path) -> bool {
        let bytes = fs::read(CLUSTER_SECRET.path(directory)).expect("a file");
        bytes.windows(SECRET.len()).any(|part| part == SECRET)
    }

    #[test]
    fn a_wrapped_secret_opens_only_with_its_wrapping_key() {
        let directory = tempfile::tempdir().expect("a directory");
        let directory = directory.path();
        let wrapped = keys(Some(1), None);
        assert!(CLUSTER_SECRET.read(directory, &wrapped).expect("no file").is_none());
        CLUSTER_SECRET.write(directory, SECRET, &wrapped, [7; 12]).expect("a file");
        assert!(!is_bare(directory));
        assert!(reads(directory, &wrapped));
        assert!(!reads(directory, &keys(None, None)));
        assert!(!reads(directory, &keys(Some(2), None)));
        fs::copy(CLUSTER_SECRET.path(directory), CLUSTER_KEY.path(directory)).expect("a copy");
        assert!(CLUSTER_KEY.read(directory, &wrapped).is_err(), "it is bound to its file");
    }

    #[test]
    fn a_secret_is_wrapped_again_when_the_wrapping_key_changes() {
        let directory = tempfile::tempdir().expect("a directory");
        let directory = directory.path();
        let rewrap = |keys: &WrappingKeys| CLUSTER_SECRET.rewrap(directory, keys, [3; 12]);
        rewrap(&keys(Some(1), None)).expect("nothing to do");
        CLUSTER_SECRET.write(directory, SECRET, &keys(None, None), [7; 12]).expect("a file");
        assert!(is_bare(directory));
        rewrap(&keys(Some(1), None)).expect("a wrapped file");
        assert!(!is_bare(directory) && reads(directory, &keys(Some(1), None)));
        rewrap(&keys(Some(2), None)).expect_err("the previous key is missing");
        assert!(reads(directory, &keys(Some(1), None)), "the file is unchanged");
        let both = keys(Some(2), Some(1));
        assert!(reads(directory, &both), "it can be read before it is wrapped again");
        rewrap(&both).expect("a wrapped file");
        assert!(reads(directory, &keys(Some(2), None)) && !reads(directory, &keys(Some(1), None)));
        rewrap(&keys(None, None)).expect_err("no key is given");
        rewrap(&keys(None, Some(2))).expect("a bare file");
        assert!(is_bare(directory));
    }

    #[test]
    fn the_file_is_read_and_written_alike() {
        let formats = [("content", Format::of_value::<Content>())];
        golden::check("golden/secret_file.txt", &formats);
    }
}
