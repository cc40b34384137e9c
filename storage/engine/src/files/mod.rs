//! File operations of log, snapshots and markers behind one small trait. Tests replace it by a disk
//! that fails, fills up, tears writes, is slow, or loses power. sled accesses its files directly:
//! it is never the only copy of any data.

#[cfg(test)]
pub mod memory;
mod real;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub use real::{RealDisk, private_dir};

/// Disk that stores files.
pub trait Disk: Send + Sync + 'static {
    /// Opens a file for reading and writing, and creates it if it does not exist. Its name is
    /// durable only after `sync_dir`.
    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>>;
    /// Opens an existing file.
    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>>;
    /// Removes a file.
    fn remove(&self, path: &Path) -> io::Result<()>;
    /// Renames a file, and replaces an existing file of that name.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Lists the files of a directory.
    fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>>;
    /// Creates a directory unless it exists. Only its owner has access.
    fn create_dir(&self, dir: &Path) -> io::Result<()>;
    /// Makes the names in a directory durable.
    fn sync_dir(&self, dir: &Path) -> io::Result<()>;
    /// Returns the space of a directory's file system, if that has a size.
    fn space(&self, _dir: &Path) -> Option<DiskSpace> {
        None
    }
}

/// Space of a file system, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct DiskSpace {
    /// Space that a process without privileges can still use.
    pub free: u64,
    pub capacity: u64,
}

/// Open file.
pub trait DiskFile: Send + Sync + 'static {
    /// Fills `buffer` from `offset`; reads fewer bytes only at the end of the file.
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize>;
    /// Writes all of `bytes` at `offset`.
    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    /// Returns the size in bytes.
    fn size(&self) -> io::Result<u64>;
    /// Truncates the file, or extends it with zeros.
    fn truncate(&self, size: u64) -> io::Result<()>;
    /// Reserves space for later writes.
    fn allocate(&self, offset: u64, size: u64) -> io::Result<()>;
    /// Returns once content and size are on stable storage. After an error they may never get
    /// there: a second call must not be trusted.
    fn sync(&self) -> io::Result<()>;
}

/// Reads a whole file; returns `None` if it does not exist.
pub fn read_all(disk: &dyn Disk, path: &Path) -> io::Result<Option<Vec<u8>>> {
    let file = match disk.open(path) {
        Ok(file) => file,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error),
    };
    let mut bytes = vec![0; file.size()? as usize];
    let read = file.read_at(0, &mut bytes)?;
    bytes.truncate(read);
    Ok(Some(bytes))
}

/// Writes a small file atomically: after a crash either the old or the new content exists.
pub fn write_durably(disk: &dyn Disk, path: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = path.with_extension("tmp");
    let file = disk.create(&temporary)?;
    file.truncate(0)?;
    file.write_at(0, bytes)?;
    file.sync()?;
    put_in_place(disk, &temporary, path)
}

/// Renames a synced file, and makes the new name durable.
pub fn put_in_place(disk: &dyn Disk, from: &Path, to: &Path) -> io::Result<()> {
    disk.rename(from, to)?;
    match to.parent() {
        Some(dir) => disk.sync_dir(dir),
        None => Ok(()),
    }
}
