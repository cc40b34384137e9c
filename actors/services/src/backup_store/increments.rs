//! Increments in the store. Their names have the links of their chain, so that no list opens a file.

use std::fmt;

use futures::{StreamExt, stream};
use janua_base::backup_stamp::BackupStamp;
use sha2::{Digest, Sha256};

use super::directory::{self, PARTIAL};
use super::name::{format_time, parse_id, parse_time};
use super::{BackupName, BackupStore, IncrementIndex, StoreError};

/// It differs from that of backups, so that their list has no increments.
const PREFIX: &str = "increment-";
const SUFFIX: &str = ".increment";

/// Number of concurrent deletions.
const AT_ONCE: usize = 16;

/// Number of bytes that are written to a directory at once.
const BLOCK: usize = 256 * 1024;

/// Name of an increment: `increment-CLUSTER-CHAIN-UNTIL-FROM-BYTES-DIGEST.increment`. Names sort in the order of the
/// fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct IncrementName {
    pub cluster: [u8; 16],
    /// Number of the first backup of its chain.
    pub chain: u64,
    /// End of the time that it covers.
    pub until: BackupStamp,
    /// End of its predecessor.
    pub from: BackupStamp,
    /// Size of the file. A list therefore shows a file that a crash has left empty or cut.
    pub bytes: u64,
    /// Start of the SHA-256 of the file.
    pub digest: [u8; 16],
}

fn short_digest(hash: Sha256) -> [u8; 16] {
    let digest = hash.finalize();
    std::array::from_fn(|index| digest[index])
}

impl IncrementName {
    /// Creates the name of an increment with this content.
    pub fn new(
        cluster: [u8; 16],
        chain: u64,
        from: BackupStamp,
        until: BackupStamp,
        content: &[u8],
    ) -> Self {
        let digest = short_digest(Sha256::new().chain_update(content));
        Self { cluster, chain, until, from, bytes: content.len() as u64, digest }
    }

    /// Accepts exactly the names that this type prints.
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.strip_prefix(PREFIX)?.strip_suffix(SUFFIX)?.split('-');
        let cluster = parse_id(parts.next()?)?;
        let chain = parts.next()?.parse().ok()?;
        let mut stamp = || {
            let number = parts.next()?.parse().ok()?;
            Some(BackupStamp { number, time: parse_time(parts.next()?)? })
        };
        let until = stamp()?;
        let from = stamp()?;
        let bytes = parts.next()?.parse().ok()?;
        let digest = parse_id(parts.next()?)?;
        let name = Self { cluster, chain, until, from, bytes, digest };
        (from < until && name.to_string() == text).then_some(name)
    }
}

impl fmt::Display for IncrementName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { chain, bytes, .. } = self;
        let format =
            |stamp: BackupStamp| format!("{:08}-{}", stamp.number, format_time(stamp.time));
        let [until, from] = [self.until, self.from].map(format);
        let [cluster, digest] = [self.cluster, self.digest].map(u128::from_be_bytes);
        write!(f, "{PREFIX}{cluster:032x}-{chain:08}-{until}-{from}-{bytes}-{digest:032x}{SUFFIX}")
    }
}

impl BackupStore {
    /// Writes an increment, and reads it back. It deletes a file that does not have the digest in its name.
    pub async fn put_increment(
        &self,
        name: &IncrementName,
        content: &[u8],
    ) -> Result<(), StoreError> {
        let file = name.to_string();
        match self {
            Self::Directory(directory) => {
                let blocks = content.chunks(BLOCK).map(<[u8]>::to_vec).map(Ok);
                directory::put(directory, &file, stream::iter(blocks).boxed()).await?;
            }
            Self::Bucket(bucket) => bucket.put_bytes(&file, content).await?,
        }
        let mut hash = Sha256::new();
        let read = self.read(&file, &mut |chunk| hash.update(chunk)).await;
        read.map_err(|error| StoreError(format!("an increment cannot be read back: {error}")))?;
        if short_digest(hash) == name.digest {
            return Ok(());
        }
        // A restore detects the damage if the file stays.
        drop(self.remove_file(&file).await);
        let store = self.location("");
        Err(StoreError(format!("an increment in {store} had other content when it was read back")))
    }

    /// Lists the increments of all clusters. A restore needs the damaged ones too, so that it can report them.
    pub async fn increments(&self) -> Result<IncrementIndex, StoreError> {
        let files = self.file_names(PREFIX).await?;
        Ok(files.iter().filter_map(|file| IncrementName::parse(file)).collect())
    }

    /// Lists the increments that have the size in their names.
    pub async fn whole_increments(&self) -> Result<IncrementIndex, StoreError> {
        let whole = |(file, bytes): (String, u64)| {
            IncrementName::parse(&file).filter(|name| name.bytes == bytes)
        };
        Ok(self.files(PREFIX).await?.into_iter().filter_map(whole).collect())
    }

    /// Deletes the increments that end before the oldest backup of a cluster, also incomplete ones. Those that end at
    /// `spared` or later stay. It tries all, and returns the first error.
    pub async fn prune_increments(
        &self,
        cluster: [u8; 16],
        spared: BackupStamp,
    ) -> Result<(), StoreError> {
        let backups = self.names().await?;
        let own = backups.iter().filter(|name| name.cluster() == cluster).map(BackupName::stamp);
        let Some(oldest) = own.filter(|stamp| stamp.number > 0).min() else { return Ok(()) };
        let start = format!("{PREFIX}{:032x}", u128::from_be_bytes(cluster));
        let mut files = self.file_names(&start).await?;
        files.retain(|file| {
            let name = IncrementName::parse(file.strip_suffix(PARTIAL).unwrap_or(file));
            name.is_some_and(|name| name.until < oldest.min(spared))
        });
        let removals = stream::iter(files).map(|file| async move { self.remove_file(&file).await });
        let results: Vec<_> = removals.buffer_unordered(AT_ONCE).collect().await;
        results.into_iter().collect()
    }

    async fn file_names(&self, start: &str) -> Result<Vec<String>, StoreError> {
        match self {
            Self::Directory(directory) => directory::names(directory, start).await,
            Self::Bucket(bucket) => {
                Ok(bucket.list(start).await?.into_iter().map(|(name, _)| name).collect())
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use janua_base::timestamp::Timestamp;

    use super::*;

    const CONTENT: &[u8] = b"entries";

    /// Returns a stamp at which a backup has begun every 25 milliseconds.
    fn stamp(ms: u64) -> BackupStamp {
        BackupStamp { number: 1 + ms / 25, time: Timestamp::from_unix_ms(ms) }
    }

    fn name(cluster: u8, from: u64, until: u64) -> IncrementName {
        IncrementName::new([cluster; 16], 1, stamp(from), stamp(until), CONTENT)
    }

    #[tokio::test]
    async fn an_increment_that_is_read_back_with_other_content_is_deleted() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        let error = store.put_increment(&name(1, 0, 10), b"damaged").await.expect_err("a failure");
        assert!(error.0.contains("other content"), "{error}");
        assert_eq!(store.increments().await.expect("a list").names(), []);
    }

    #[tokio::test]
    async fn an_empty_or_cut_increment_is_not_whole() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        let names = [name(1, 0, 10), name(1, 10, 20), name(1, 20, 30)];
        for name in &names {
            store.put_increment(name, CONTENT).await.expect("an increment");
        }
        for (name, length) in [(names[1], 0), (names[2], CONTENT.len() - 1)] {
            let path = directory.path().join(name.to_string());
            std::fs::write(path, &CONTENT[..length]).expect("a file");
        }
        assert_eq!(store.increments().await.expect("a list").names(), names);
        assert_eq!(store.whole_increments().await.expect("a list").names(), &names[..1]);
    }

    #[test]
    fn a_name_survives_its_text() {
        let name = name(7, 1_736_937_000_999, 1_736_937_010_001);
        assert_eq!(IncrementName::parse(&name.to_string()), Some(name));
        assert_eq!(IncrementName::parse(&format!("{name}.partial")), None);
        assert_eq!(BackupName::parse(&name.to_string()), None);
    }

    #[tokio::test]
    async fn increments_are_deleted_with_their_backup() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        let path = |name: &str| directory.path().join(name);
        let backup = |ms| BackupName::new([1; 16], stamp(ms));
        let mut files = [name(1, 0, 10), name(1, 10, 20), name(1, 20, 30), name(2, 0, 10)]
            .map(|name| name.to_string())
            .to_vec();
        files.push(format!("{}.partial", name(1, 0, 5)));
        for file in
            files.iter().map(String::as_str).chain([backup(0).as_str(), backup(25).as_str()])
        {
            std::fs::write(path(file), "").expect("a file");
        }
        let pruned = async |spared| {
            store.prune_increments([1; 16], spared).await.expect("a removal");
            Vec::from_iter(files.iter().map(|file| path(file).exists()))
        };
        assert_eq!(pruned(BackupStamp::MAX).await, [true; 5]);
        store.remove(&backup(0)).await.expect("a removal");
        assert_eq!(pruned(stamp(20)).await, [false, true, true, true, false]);
        assert_eq!(pruned(BackupStamp::MAX).await, [false, false, true, true, false]);
    }
}
