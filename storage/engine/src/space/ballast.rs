//! Ballast: a file that occupies a part of the disk's reserve, so that no other program can take it.
//!
//! Decision: the file has allocated blocks, but the length 0. Creating it therefore writes no data, and a
//! copy of the data directory does not grow by its size.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The file `ballast` of a data directory.
#[derive(Default)]
pub struct Ballast {
    path: PathBuf,
    /// Size to allocate; 0 if the file system cannot do that.
    wanted: u64,
    allocated: u64,
}

impl Ballast {
    /// Takes over the file of the last run, if there is one.
    pub fn new(dir: &Path, wanted: u64) -> Self {
        let path = dir.join("ballast");
        let allocated = fs::metadata(&path).map_or(0, |file| file.blocks() * 512);
        Self { path, wanted, allocated }
    }

    /// Returns the allocated size.
    pub fn bytes(&self) -> u64 {
        self.allocated
    }

    /// Allocates the space that is missing.
    pub fn allocate(&mut self) {
        if self.allocated >= self.wanted {
            return;
        }
        let file = File::options().append(true).create(true).mode(0o600).open(&self.path);
        match file.and_then(|file| allocate_blocks(&file, self.wanted)) {
            Ok(()) => self.allocated = self.wanted,
            Err(error) => {
                drop(fs::remove_file(&self.path));
                self.allocated = 0;
                if error.kind() == io::ErrorKind::Unsupported {
                    self.wanted = 0;
                }
            }
        }
    }

    /// Returns the space to the file system.
    pub fn release(&mut self) {
        if std::mem::take(&mut self.allocated) > 0 {
            // The operator may have removed the file.
            drop(fs::remove_file(&self.path));
        }
    }
}

#[cfg(target_os = "linux")]
fn allocate_blocks(file: &File, bytes: u64) -> io::Result<()> {
    Ok(rustix::fs::fallocate(file, rustix::fs::FallocateFlags::KEEP_SIZE, 0, bytes)?)
}

#[cfg(not(target_os = "linux"))]
fn allocate_blocks(_: &File, _: u64) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}
