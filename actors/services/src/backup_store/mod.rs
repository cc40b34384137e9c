//! The place of scheduled backups: a directory, or a bucket of an S3-compatible service.
//!
//! Invariant: a file appears under its name only when it is complete. Otherwise a restore of `latest` could
//! select a backup that a crash has cut off.
//!
//! Invariant: a file name is not trusted, because anyone who can write to the store can choose it. A restore
//! verifies the content, so that an old backup under a new name does not pass for a recent one.

mod bucket;
mod coverage;
mod credentials;
mod directory;
mod increments;
mod name;
mod request;
mod retention;

use std::path::{Path, PathBuf};

use futures::stream::BoxStream;

pub use self::bucket::{Bucket, BucketSettings};
pub use self::coverage::{CoveredRange, IncrementIndex, IncrementPath};
pub use self::credentials::{BucketCredentials, WebIdentity};
pub use self::increments::IncrementName;
pub use self::name::BackupName;
pub use self::retention::BackupRetention;

/// Content of a file in chunks. An error cancels the upload.
pub type Chunks<'a> = BoxStream<'a, Result<Vec<u8>, StoreError>>;

/// Receiver of the chunks of a file.
pub type Visit<'a> = &'a mut (dyn FnMut(&[u8]) + Send);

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
            Self::Directory(directory) => {
                // The deletion of old backups reports a file that stays.
                drop(directory::remove_partial_files(directory, name).await);
                directory::put(directory, name.as_str(), chunks).await
            }
            Self::Bucket(bucket) => bucket.put(name.as_str(), chunks).await,
        }
    }

    /// Returns the size of a file in bytes, if the store has it.
    pub async fn size(&self, name: &str) -> Result<Option<u64>, StoreError> {
        match self {
            Self::Directory(directory) => directory::size(&directory.join(name)).await,
            Self::Bucket(bucket) => {
                let files = bucket.list(name).await?;
                Ok(files.into_iter().find(|(found, _)| found == name).map(|(_, bytes)| bytes))
            }
        }
    }

    async fn files(&self, start: &str) -> Result<Vec<(String, u64)>, StoreError> {
        match self {
            Self::Directory(directory) => directory::list(directory, start).await,
            Self::Bucket(bucket) => bucket.list(start).await,
        }
    }

    /// Lists the backups of all clusters with their sizes in bytes, sorted by their stamps.
    pub async fn list(&self) -> Result<Vec<(BackupName, u64)>, StoreError> {
        let files = self.files(name::PREFIX).await?;
        let backup = |(name, bytes): (String, u64)| Some((BackupName::parse(&name)?, bytes));
        let mut backups: Vec<_> = files.into_iter().filter_map(backup).collect();
        backups.sort();
        Ok(backups)
    }

    /// Returns the path of a backup. One from a bucket is downloaded into the directory `scratch`.
    pub async fn fetch(&self, name: &BackupName, scratch: &Path) -> Result<PathBuf, StoreError> {
        self.fetch_file(name.as_str(), scratch).await
    }

    /// Does the same for any file.
    pub async fn fetch_file(&self, name: &str, scratch: &Path) -> Result<PathBuf, StoreError> {
        match self {
            Self::Directory(directory) => Ok(directory.join(name)),
            Self::Bucket(bucket) => {
                let file = scratch.join(name);
                bucket.download(name, &file).await.map(|()| file)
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

    /// Reads a whole file, and passes each chunk to `visit`.
    pub async fn read(&self, name: &str, visit: Visit<'_>) -> Result<(), StoreError> {
        match self {
            Self::Directory(directory) => directory::read(&directory.join(name), visit).await,
            Self::Bucket(bucket) => bucket.read(name, visit).await,
        }
    }

    /// Deletes a backup, if it exists.
    pub async fn remove(&self, name: &BackupName) -> Result<(), StoreError> {
        self.remove_file(name.as_str()).await
    }

    async fn remove_file(&self, name: &str) -> Result<(), StoreError> {
        match self {
            Self::Directory(directory) => directory::remove(directory, name).await,
            Self::Bucket(bucket) => bucket.remove(name).await,
        }
    }

    /// True if the store is in the file system of a path, or would be created there. This call blocks.
    pub fn shares_disk_with(&self, path: &Path) -> bool {
        let Self::Directory(directory) = self else { return false };
        directory::device(directory).is_some_and(|own| Some(own) == directory::device(path))
    }
}
