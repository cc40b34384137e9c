//! File system that raft-engine uses, on top of `Disk`.
//!
//! Decision: raft-engine syncs its directory only when it starts a further file. Here the name of a
//! created file is durable when the call returns, which also protects the first file. A removal may
//! be lost in a crash: then the file reappears and is removed again.
//!
//! Decision: raft-engine panics on a failed sync, and a second panic while its files are dropped
//! ends the process. So a failed sync is recorded instead of returned. The log thread checks the
//! record before it acknowledges anything.

use std::io::{Read, Result, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use parking_lot::Mutex;
use raft_engine::env::{FileSystem, Handle, Permission, WriteExt};

use super::tail;
use crate::files::{Disk, DiskFile};

/// File system of the log's directory.
pub struct LogFiles {
    disk: Arc<dyn Disk>,
    state: Arc<State>,
}

/// State shared by the open files.
struct State {
    disk: Arc<dyn Disk>,
    damaged: Mutex<Option<PathBuf>>,
    failed_sync: OnceLock<String>,
}

impl LogFiles {
    /// Creates a file system on this disk.
    pub fn new(disk: Arc<dyn Disk>) -> Self {
        let state = Arc::new(State {
            disk: disk.clone(),
            damaged: Mutex::default(),
            failed_sync: OnceLock::new(),
        });
        Self { disk, state }
    }

    /// Returns a file that lost more than a crash can explain. Recovery would have truncated it
    /// silently.
    pub fn damaged(&self) -> Option<PathBuf> {
        self.state.damaged.lock().clone()
    }

    /// Returns the error of the first failed sync, if any.
    pub fn failed_sync(&self) -> Option<&str> {
        self.state.failed_sync.get().map(String::as_str)
    }

    fn handle(&self, path: &Path, file: Arc<dyn DiskFile>) -> LogFile {
        LogFile { path: path.into(), file, state: self.state.clone() }
    }

    fn sync_parent(&self, path: &Path) -> Result<()> {
        path.parent().map_or(Ok(()), |dir| self.disk.sync_dir(dir))
    }
}

/// Open file of the log.
pub struct LogFile {
    path: PathBuf,
    file: Arc<dyn DiskFile>,
    state: Arc<State>,
}

impl Handle for LogFile {
    /// Truncates a torn tail during recovery. Only the newest file can have one. Other damage is
    /// recorded and the truncation refused, so that the evidence remains.
    fn truncate(&self, offset: usize) -> Result<()> {
        let intact = tail::batch_after(&self.path, &*self.file, offset as u64)?;
        if intact.is_some() || !tail::is_newest(&*self.state.disk, &self.path)? {
            tracing::error!(file = %self.path.display(), offset, ?intact, "log damaged");
            *self.state.damaged.lock() = Some(self.path.clone());
            return Err(std::io::Error::other("damaged in the middle"));
        }
        self.file.truncate(offset as u64)
    }

    fn file_size(&self) -> Result<usize> {
        Ok(self.file.size()? as usize)
    }

    fn sync(&self) -> Result<()> {
        if let Err(error) = self.file.sync() {
            // Only the first failure matters.
            drop(self.state.failed_sync.set(error.to_string()));
        }
        Ok(())
    }
}

/// Position in a file of the log.
pub struct LogCursor {
    file: Arc<LogFile>,
    offset: u64,
}

impl Read for LogCursor {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        let read = self.file.file.read_at(self.offset, buffer)?;
        self.offset += read as u64;
        Ok(read)
    }
}

impl Write for LogCursor {
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        self.file.file.write_at(self.offset, bytes)?;
        self.offset += bytes.len() as u64;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

impl Seek for LogCursor {
    fn seek(&mut self, to: SeekFrom) -> Result<u64> {
        self.offset = match to {
            SeekFrom::Start(offset) => offset,
            SeekFrom::Current(by) => self.offset.saturating_add_signed(by),
            SeekFrom::End(by) => self.file.file.size()?.saturating_add_signed(by),
        };
        Ok(self.offset)
    }
}

impl WriteExt for LogCursor {
    /// Truncates space that the writer has allocated but not written.
    fn truncate(&mut self, offset: usize) -> Result<()> {
        self.file.file.truncate(offset as u64)?;
        self.offset = offset as u64;
        Ok(())
    }

    fn allocate(&mut self, offset: usize, size: usize) -> Result<()> {
        self.file.file.allocate(offset as u64, size as u64)
    }
}

impl FileSystem for LogFiles {
    type Handle = LogFile;
    type Reader = LogCursor;
    type Writer = LogCursor;

    fn create<P: AsRef<Path>>(&self, path: P) -> Result<LogFile> {
        let file = self.disk.create(path.as_ref())?;
        self.sync_parent(path.as_ref())?;
        Ok(self.handle(path.as_ref(), file))
    }

    fn open<P: AsRef<Path>>(&self, path: P, _permission: Permission) -> Result<LogFile> {
        Ok(self.handle(path.as_ref(), self.disk.open(path.as_ref())?))
    }

    fn delete<P: AsRef<Path>>(&self, path: P) -> Result<()> {
        // The copy of its needed content may be lost.
        if let Some(failure) = self.failed_sync() {
            return Err(std::io::Error::other(failure));
        }
        self.disk.remove(path.as_ref())?;
        // A damaged file that returned after a power failure would prevent the start.
        self.sync_parent(path.as_ref())
    }

    fn rename<P: AsRef<Path>>(&self, from: P, to: P) -> Result<()> {
        self.disk.rename(from.as_ref(), to.as_ref())?;
        self.sync_parent(to.as_ref())
    }

    fn new_reader(&self, file: Arc<LogFile>) -> Result<LogCursor> {
        Ok(LogCursor { file, offset: 0 })
    }

    fn new_writer(&self, file: Arc<LogFile>) -> Result<LogCursor> {
        Ok(LogCursor { file, offset: 0 })
    }
}
