//! Data directory: its lock, its `format` file with the data version, and the marker of a clean
//! stop.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use janua_base::version::{NEWEST, OLDEST};

use super::error::OpenError;
use super::files::{Disk, read_all, write_durably};

/// Newest version of data directories that this program reads. A directory starts with the oldest
/// version, and follows the version that its cluster agrees on. An older program refuses to open
/// it.
pub const VERSION: u32 = NEWEST as u32;
/// Name of the marker of a clean stop.
pub const CLEAN: &str = "clean";
/// Content of the marker if log and state are unchanged since the stop.
const ALL: &[u8] = b"clean\n";
/// Content of the marker if the state may have been written since the stop.
const LOG_ALONE: &[u8] = b"log\n";
const FORMAT: &str = "janua data version ";
/// Line with the number of shards. Keys are assigned to shards by it, so it never changes.
const SHARDS: &str = "shards ";

/// Data directory that this process has locked, before its number of shards is known.
///
/// Invariant: a process writes only into a data directory that it has locked, and that was empty or a Janua
/// directory. Otherwise two processes could corrupt one log, or a mistyped path could damage the files of
/// another program.
pub struct Claim {
    dir: PathBuf,
    /// Released when dropped.
    lock: File,
}

impl Claim {
    /// Locks the directory, and creates it if necessary. Changes none of its files.
    pub fn take(disk: &dyn Disk, dir: &Path) -> Result<Self, OpenError> {
        reject_obsolete(dir)?;
        fs::create_dir_all(dir).map_err(|error| OpenError::unusable(dir, error))?;
        let claim = Self { dir: dir.into(), lock: lock(dir)? };
        claim.format(disk)?;
        Ok(claim)
    }

    /// Opens the directory; an empty one is initialized.
    pub fn open(self, disk: &Arc<dyn Disk>, shards: u16) -> Result<DataDirectory, OpenError> {
        let dir = &self.dir;
        let unusable = |error: io::Error| OpenError::unusable(dir, error);
        let version = match self.format(&**disk)? {
            Some((version, found)) if found == u32::from(shards) => version,
            Some((_, found)) => {
                return Err(OpenError::Shards { path: dir.clone(), found, configured: shards });
            }
            None => {
                write_format(&**disk, dir, OLDEST.into(), shards).map_err(unusable)?;
                OLDEST.into()
            }
        };
        let mark = read_all(&**disk, &dir.join(CLEAN)).map_err(unusable)?;
        let clean_log = mark.is_some();
        let clean_state = mark.as_deref() == Some(ALL);
        let disk = disk.clone();
        let version = version.into();
        let Self { dir, lock } = self;
        Ok(DataDirectory { disk, dir, shards, version, _lock: lock, clean_log, clean_state })
    }

    /// Returns the directory's version and number of shards; `None` if it is empty.
    fn format(&self, disk: &dyn Disk) -> Result<Option<(u32, u32)>, OpenError> {
        let found = read_all(disk, &self.dir.join("format"));
        match found.map_err(|error| OpenError::unusable(&self.dir, error))? {
            Some(content) => read_format(&self.dir, &content).map(Some),
            None => check_empty(disk, &self.dir).map(|()| None),
        }
    }
}

/// Open data directory that this process has locked.
pub struct DataDirectory {
    disk: Arc<dyn Disk>,
    dir: PathBuf,
    shards: u16,
    version: AtomicU32,
    /// Released when dropped.
    _lock: File,
    /// The log is unchanged since a clean stop.
    pub clean_log: bool,
    /// The state is unchanged since a clean stop.
    pub clean_state: bool,
}

impl DataDirectory {
    /// Locks the directory, creates it if necessary, and opens it.
    pub fn open(disk: &Arc<dyn Disk>, dir: &Path, shards: u16) -> Result<Self, OpenError> {
        Claim::take(&**disk, dir)?.open(disk, shards)
    }

    /// Raises the version of the directory, before it contains data that older programs cannot
    /// read.
    pub fn raise(&self, version: u16) -> io::Result<()> {
        if u32::from(version) > self.version.load(Ordering::Relaxed) {
            write_format(&*self.disk, &self.dir, version.into(), self.shards)?;
            self.version.store(version.into(), Ordering::Relaxed);
        }
        Ok(())
    }

    /// Invalidates the marker for the state. Must be called before the state is opened, since that
    /// may write.
    pub fn begin_state(&self) -> io::Result<()> {
        if self.clean_state {
            write_durably(&*self.disk, &self.dir.join(CLEAN), LOG_ALONE)
        } else {
            Ok(())
        }
    }

    /// Removes the marker. Must be called before the first write to the log.
    ///
    /// Invariant: the marker remains until the log was found to be complete. After a failed start,
    /// the next start therefore also reports the damage, and does not treat it as a torn write.
    pub fn begin_log(&self) -> io::Result<()> {
        if !self.clean_log {
            return Ok(());
        }
        self.disk.remove(&self.dir.join(CLEAN))?;
        self.disk.sync_dir(&self.dir)
    }

    /// Marks a clean stop, after everything else is closed and on stable storage. The next start verifies a state
    /// that is not completely verified since a crash.
    pub fn mark_clean(&self, is_state_verified: bool) -> io::Result<()> {
        let mark = if is_state_verified { ALL } else { LOG_ALONE };
        write_durably(&*self.disk, &self.dir.join(CLEAN), mark)
    }
}

/// Rejects a directory with a data version below the oldest supported one, which must be migrated first. Creates and changes no file.
pub fn reject_obsolete(dir: &Path) -> Result<(), OpenError> {
    let content = fs::read_to_string(dir.join("format")).unwrap_or_default();
    // In every release, the first line begins with these words and ends with the version.
    let line = content.lines().next().filter(|line| line.starts_with("janua data "));
    let version = line.and_then(|line| line.rsplit(' ').next()?.parse::<u16>().ok());
    if version.is_some_and(|version| version < OLDEST) {
        return Err(OpenError::Obsolete(dir.into()));
    }
    Ok(())
}

/// Returns the number of shards with which a directory was created.
pub fn shards_of(dir: &Path) -> Result<u16, OpenError> {
    reject_obsolete(dir)?;
    let content = fs::read(dir.join("format"));
    let content = content.map_err(|_| foreign(dir, "it has no `format` file"))?;
    let text = String::from_utf8_lossy(&content);
    let shards = text.lines().find_map(|line| line.strip_prefix(SHARDS)?.trim().parse().ok());
    shards.ok_or_else(|| foreign(dir, "its `format` file is invalid"))
}

/// Checks whether a running node uses a directory.
pub fn is_in_use(dir: &Path) -> bool {
    matches!(lock(dir), Err(OpenError::Locked(_)))
}

/// Checks whether a directory has the data of a node that does not run. Creates and changes no file.
pub fn is_stopped(dir: &Path) -> bool {
    dir.join("format").exists() && !matches!(lock_for_reading(dir), Err(OpenError::Locked(_)))
}

/// Checks the format of a directory, and locks it if it has a lock file. Creates and changes no file.
pub fn lock_for_reading(dir: &Path) -> Result<Option<File>, OpenError> {
    let lock = File::open(dir.join("lock")).ok().map(|file| try_lock(file, dir)).transpose()?;
    reject_obsolete(dir)?;
    let format = fs::read(dir.join("format")).map_err(|error| OpenError::unusable(dir, error))?;
    read_format(dir, &format)?;
    Ok(lock)
}

/// Locks a directory of any version, until the file is dropped.
pub fn lock(dir: &Path) -> Result<File, OpenError> {
    let mut options = File::options();
    let file = options.write(true).create(true).truncate(false).open(dir.join("lock"));
    try_lock(file.map_err(|error| OpenError::unusable(dir, error))?, dir)
}

fn try_lock(file: File, dir: &Path) -> Result<File, OpenError> {
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(OpenError::Locked(dir.into())),
        Err(TryLockError::Error(error)) => Err(OpenError::unusable(dir, error)),
    }
}

fn write_format(disk: &dyn Disk, dir: &Path, version: u32, shards: u16) -> io::Result<()> {
    let content = format!("{FORMAT}{version}\n{SHARDS}{shards}\n");
    write_durably(disk, &dir.join("format"), content.as_bytes())
}

/// Parses the directory's version and number of shards.
fn read_format(dir: &Path, content: &[u8]) -> Result<(u32, u32), OpenError> {
    let text = String::from_utf8_lossy(content);
    let number = |prefix: &str| {
        text.lines().find_map(|line| line.strip_prefix(prefix)?.trim().parse::<u32>().ok())
    };
    match (number(FORMAT), number(SHARDS)) {
        (Some(found), _) if found > VERSION => {
            Err(OpenError::Newer { path: dir.into(), found, known: VERSION })
        }
        (Some(version), Some(shards)) => Ok((version, shards)),
        _ => Err(foreign(dir, "its `format` file is invalid")),
    }
}

fn check_empty(disk: &dyn Disk, dir: &Path) -> Result<(), OpenError> {
    let log = disk.list(&dir.join("log")).unwrap_or_default();
    if log.iter().any(|path| path.extension().is_some_and(|kind| kind == "raftlog")) {
        Err(foreign(dir, "it has a log, but no `format` file"))
    } else {
        Ok(())
    }
}

fn foreign(dir: &Path, problem: &str) -> OpenError {
    OpenError::Foreign { path: dir.into(), problem: problem.into() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::files::RealDisk;

    #[test]
    fn a_directory_contains_the_agreed_version() {
        let disk: Arc<dyn Disk> = Arc::new(RealDisk);
        let dir = tempfile::tempdir().expect("a directory");
        let says = || fs::read_to_string(dir.path().join("format")).expect("a file");
        let directory = DataDirectory::open(&disk, dir.path(), 4).expect("a new directory");
        assert_eq!(says(), format!("janua data version {OLDEST}\nshards 4\n"));
        drop(directory);
        let directory = DataDirectory::open(&disk, dir.path(), 4).expect("the same directory");
        assert_eq!(shards_of(dir.path()).expect("shards"), 4);
        directory.raise(NEWEST + 1).expect("a written file");
        directory.raise(NEWEST).expect("nothing to write");
        assert_eq!(says(), format!("janua data version {}\nshards 4\n", NEWEST + 1));
        drop(directory);
        assert!(matches!(DataDirectory::open(&disk, dir.path(), 4), Err(OpenError::Newer { .. })));
    }
}
