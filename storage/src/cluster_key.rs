//! The cluster key, which encrypts the keys of tenants: 32 bytes in a secret file.

use std::path::{Path, PathBuf};

use janua_base::encryption::Key;

use crate::secret_file::{CLUSTER_KEY, SecretFileError, WrappingKeys};

/// Reason for which there is no cluster key.
#[derive(Debug, thiserror::Error)]
pub enum ClusterKeyError {
    /// The file is invalid or cannot be read.
    #[error(transparent)]
    File(#[from] SecretFileError),
    /// The file does not exist.
    #[error(
        "cluster key {path} is missing, and without it the data directory cannot be read: restore it \
         from where you keep a copy",
        path = .0.display()
    )]
    Missing(PathBuf),
}

/// Reads the cluster key from a data directory.
pub fn open(data_dir: &Path, wrapping: &WrappingKeys) -> Result<Key, ClusterKeyError> {
    let bytes = CLUSTER_KEY.read(data_dir, wrapping)?;
    let bytes = bytes.ok_or_else(|| ClusterKeyError::Missing(CLUSTER_KEY.path(data_dir)))?;
    let key = bytes.as_slice().try_into().map(Key::new);
    Ok(key.map_err(|_| CLUSTER_KEY.damaged(data_dir))?)
}

/// Writes a cluster key into a data directory and replaces an existing one.
pub fn write(
    data_dir: &Path,
    key: &Key,
    wrapping: &WrappingKeys,
    nonce: [u8; 12],
) -> Result<(), SecretFileError> {
    CLUSTER_KEY.write(data_dir, key.expose(), wrapping, nonce)
}
