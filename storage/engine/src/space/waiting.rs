//! Writes that wait for space: those of the log, and snapshots. Unlike a failed sync, a write without space can be repeated.

use std::io::{ErrorKind, Result};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::space::SpaceState;

use super::Space;
use crate::blocking;
use crate::files::{Disk, DiskFile};
use crate::raft::SnapshotMeta;
use crate::raft::machine::Core;
use crate::snapshot::SnapshotFile;
use crate::tree::Tree;

/// Pause between two attempts of the log, and of a snapshot.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
const SNAPSHOT_PAUSE: Duration = Duration::from_secs(1);

/// Writes a snapshot once the disk has room for it. An error would end the Raft instance.
pub async fn take_snapshot(
    core: &Arc<Core>,
    tree: &Arc<Tree>,
) -> std::result::Result<(SnapshotMeta, SnapshotFile), StorageError> {
    loop {
        let writer = core.clone();
        let written = tree.clone();
        match blocking::run(move || writer.take_snapshot(&written)).await? {
            Err(error) if core.store.space().is_cause_of(&error) => {
                tokio::time::sleep(SNAPSHOT_PAUSE).await
            }
            taken => return taken,
        }
    }
}

/// A disk or a file whose writes wait for space.
pub struct Waiting<T: ?Sized> {
    pub inner: Arc<T>,
    pub space: Arc<Space>,
}

impl<T: ?Sized> Waiting<T> {
    /// Repeats a write while the disk is full. A disk that reports enough space and rejects it again has failed.
    fn retry<R>(&self, write: impl Fn() -> Result<R>) -> Result<R> {
        loop {
            let written = write();
            let is_full =
                written.as_ref().is_err_and(|error| error.kind() == ErrorKind::StorageFull);
            if !is_full || !self.space.allows_waiting.load(Ordering::Relaxed) {
                return written;
            }
            // This releases the ballast.
            self.space.measure();
            let has_space = self.space.state() == SpaceState::Normal;
            std::thread::sleep(RETRY_PAUSE);
            if has_space {
                return write();
            }
        }
    }

    fn file(&self, inner: Arc<dyn DiskFile>) -> Arc<dyn DiskFile> {
        Arc::new(Waiting { inner, space: self.space.clone() })
    }
}

impl Disk for Waiting<dyn Disk> {
    fn create(&self, path: &Path) -> Result<Arc<dyn DiskFile>> {
        Ok(self.file(self.retry(|| self.inner.create(path))?))
    }

    fn open(&self, path: &Path) -> Result<Arc<dyn DiskFile>> {
        Ok(self.file(self.inner.open(path)?))
    }

    fn remove(&self, path: &Path) -> Result<()> {
        self.inner.remove(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        self.inner.rename(from, to)
    }

    fn list(&self, dir: &Path) -> Result<Vec<PathBuf>> {
        self.inner.list(dir)
    }

    fn create_dir(&self, dir: &Path) -> Result<()> {
        self.inner.create_dir(dir)
    }

    fn sync_dir(&self, dir: &Path) -> Result<()> {
        self.inner.sync_dir(dir)
    }
}

impl DiskFile for Waiting<dyn DiskFile> {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> Result<usize> {
        self.inner.read_at(offset, buffer)
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> Result<()> {
        self.retry(|| self.inner.write_at(offset, bytes))
    }

    fn size(&self) -> Result<u64> {
        self.inner.size()
    }

    fn truncate(&self, size: u64) -> Result<()> {
        self.inner.truncate(size)
    }

    /// Takes nothing from the reserve in advance.
    fn allocate(&self, offset: u64, size: u64) -> Result<()> {
        if self.space.state() == SpaceState::Normal {
            self.inner.allocate(offset, size)
        } else {
            Ok(())
        }
    }

    fn sync(&self) -> Result<()> {
        self.inner.sync()
    }
}
