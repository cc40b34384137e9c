//! The place of scheduled backups: a directory, or a bucket of an S3-compatible service.
//!
//! Invariant: a file appears under its name only when it is complete.
//!
//! Invariant: a name proves nothing, because everybody who can write to the store can choose it.

mod bucket;
mod credentials;
mod directory;
mod name;
mod request;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use futures::stream::BoxStream;

pub use self::bucket::{Bucket, BucketSettings};
pub use self::credentials::{BucketCredentials, WebIdentity};
pub use self::name::BackupName;

/// Content of a file in chunks. An error cancels the upload.
pub type Chunks<'a> = BoxStream<'a, Result<Vec<u8>, StoreError>>;

/// Failure of an operation, for the operator. It contains no credential.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct StoreError(pub String);

/// The place of scheduled backups.
pub enum BackupStore {
    Directory(PathBuf),
    Bucket(Box<Bucket>),
}

impl BackupStore {
    /// Returns the path or the `s3://` address of a file; for an empty name, that of the store.
    pub fn location(&self, name: &str) -> String {
        match self {
            Self::Directory(directory) => directory.join(name).display().to_string(),
            Self::Bucket(bucket) => bucket.location(name),
        }
    }

    /// Writes a backup.
    pub async fn put(&self, name: &BackupName, chunks: Chunks<'_>) -> Result<(), StoreError> {
        match self {
            Self::Directory(directory) => directory::put(directory, name, chunks).await,
            Self::Bucket(bucket) => bucket.put(name.as_str(), chunks).await,
        }
    }

    /// Lists the backups of all clusters with their sizes in bytes, sorted by name.
    pub async fn list(&self) -> Result<Vec<(BackupName, u64)>, StoreError> {
        let files = match self {
            Self::Directory(directory) => directory::list(directory).await?,
            Self::Bucket(bucket) => bucket.list(name::PREFIX).await?,
        };
        let backup = |(name, bytes): (String, u64)| Some((BackupName::parse(&name)?, bytes));
        let mut backups: Vec<_> = files.into_iter().filter_map(backup).collect();
        backups.sort();
        Ok(backups)
    }

    /// Returns the path of a backup. One from a bucket is downloaded into the directory `scratch`.
    pub async fn fetch(&self, name: &BackupName, scratch: &Path) -> Result<PathBuf, StoreError> {
        match self {
            Self::Directory(directory) => Ok(directory.join(name.as_str())),
            Self::Bucket(bucket) => {
                let file = scratch.join(name.as_str());
                bucket.download(name.as_str(), &file).await.map(|()| file)
            }
        }
    }

    /// Returns the first bytes of a backup: `length` or more, unless the file is shorter.
    pub async fn read_start(
        &self,
        name: &BackupName,
        length: usize,
    ) -> Result<Vec<u8>, StoreError> {
        match self {
            Self::Directory(directory) => {
                directory::read_start(&directory.join(name.as_str()), length).await
            }
            Self::Bucket(bucket) => bucket.read_start(name.as_str(), length).await,
        }
    }

    /// Removes the oldest backups of a cluster, until `keep` remain. Only the names in `written` count: those that the
    /// cluster has recorded, newest first. Files of other clusters and other programs stay. So does the last backup
    /// before each name in `disputes`.
    pub async fn prune(
        &self,
        written: &[BackupName],
        keep: usize,
        disputes: &[BackupName],
    ) -> Result<(), StoreError> {
        let stored: BTreeSet<_> = self.list().await?.into_iter().map(|(name, _)| name).collect();
        let own: Vec<_> = written.iter().filter(|name| stored.contains(*name)).collect();
        let Some((kept, surplus)) = own.split_at_checked(keep) else { return Ok(()) };
        let Some(&oldest) = kept.iter().min() else { return Ok(()) };
        // The record does not reach back for ever.
        let older = stored.iter().filter(|name| *name < oldest && name.has_cluster_of(oldest));
        let mut outdated: BTreeSet<_> = older.chain(surplus.iter().copied()).collect();
        for start in disputes {
            let recorded = own.iter().copied().find(|name| *name < start);
            let spared = recorded.or_else(|| {
                stored.iter().rfind(|name| *name < start && name.has_cluster_of(start))
            });
            outdated.retain(|name| Some(*name) != spared);
        }
        for name in outdated {
            match self {
                Self::Directory(directory) => directory::remove(directory, name.as_str()).await?,
                Self::Bucket(bucket) => bucket.remove(name.as_str()).await?,
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use futures::{StreamExt, stream};
    use janua_base::timestamp::Timestamp;

    use super::*;

    #[tokio::test]
    async fn a_directory_loses_only_old_backups_of_the_same_cluster() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        let name = |cluster: u8, second: u64| {
            BackupName::new([cluster; 16], Timestamp::from_unix_ms(second * 1000))
        };
        let content = || stream::iter([Ok(vec![1, 2]), Ok(vec![3])]);
        let foreign = ["notes.txt".to_owned(), format!("{}.copy", name(1, 1).as_str())];
        let abandoned = format!("{}.partial", name(1, 0).as_str());
        for file in foreign.iter().chain([&abandoned]) {
            std::fs::write(directory.path().join(file), "text").expect("a file");
        }
        for name in [name(2, 0), name(1, 1), name(1, 2), name(1, 3)] {
            store.put(&name, content().boxed()).await.expect("a backup");
        }
        let broken = content().chain(stream::iter([Err(StoreError("broken".into()))]));
        assert!(store.put(&name(1, 4), broken.boxed()).await.is_err());
        store.prune(&[name(1, 4), name(1, 3), name(1, 2)], 2, &[]).await.expect("a removal");
        assert_eq!(store.list().await, Ok(vec![(name(2, 0), 3), (name(1, 2), 3), (name(1, 3), 3)]));
        assert!(foreign.iter().all(|file| directory.path().join(file).exists()));
        assert_eq!(std::fs::read_dir(directory.path()).expect("a list").count(), 5);
    }

    #[tokio::test]
    async fn files_with_later_names_displace_no_backup() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        let name = |ms| BackupName::new([1; 16], Timestamp::from_unix_ms(ms));
        for name in [10, 20, 21, 22, 30, 80, 90, 91].map(name) {
            std::fs::write(directory.path().join(name.as_str()), "").expect("a file");
        }
        // The first backup is from a time with a wrong clock.
        store.prune(&[30, 20, 10, 80].map(name), 2, &[]).await.expect("a removal");
        let expected = [20, 21, 22, 30, 90, 91].map(|ms| (name(ms), 0));
        assert_eq!(store.list().await, Ok(expected.to_vec()));
    }
}
