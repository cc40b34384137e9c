//! Rewrite of the database. sled never overwrites the unused parts of its file, hardly shrinks it, and keeps an entry
//! in memory for each page that ever existed. Only a new database is free of all that.
//!
//! The first database is in the directory of the state. Later ones are in numbered directories within it, because sled
//! cannot be moved while it is open.
//!
//! Invariant: if several databases exist, the oldest is the valid one, because a crash may have left a newer
//! one incomplete. Removing the old file is the atomic step that completes a rewrite.
//!
//! Decision: the new database is closed and opened again before it is used. sled saves its page table only
//! while it opens, and a start replays all later writes. Otherwise the next start would read the whole copy.

use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use janua_base::error::StorageError;
use parking_lot::MutexGuard;

use super::{Store, drop_guarded, guarded, open_guarded};
use crate::files::private_dir;
use crate::threads::give_way;
use crate::tree::{Tree, cleaner};

/// Name of sled's main file.
const FILE: &str = "db";
/// Number of copied blocks after which the new file is cleaned. sled writes each of them about three times.
const CLEAN_EVERY: u64 = 2048;
/// Key of the last write before a new database closes. sled silently drops the end of a file that it cannot read.
const LAST_WRITE: &str = "copied";
/// Interval and number of the checks whether sled has released its file.
const RELEASE_POLL: Duration = Duration::from_millis(5);
const MAX_RELEASE_POLLS: u32 = 6_000;

impl Store {
    /// Moves the trees to a new database while they are in use, and deletes the old one. Fails if other trees are in
    /// use, or if `check` fails between two steps. Blocks.
    pub fn rewrite(
        &self,
        trees: &[Arc<Tree>],
        mut check: impl FnMut() -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let mut number = self.rewriting.lock();
        // The directory of a closed database may belong to another process.
        self.with(|_| Ok(()))?;
        let old = keep_oldest(&self.dir)?;
        *number += 1;
        let new = self.dir.join(number.to_string());
        private_dir(&new)?;
        let moved = self.move_trees(trees, &new, &mut || {
            if self.is_rewrite_cancelled.load(Ordering::SeqCst) {
                return Err(StorageError::Io("the database is closing".into()));
            }
            give_way();
            check()
        });
        let removed = if moved.is_ok() { fs::remove_file(old.join(FILE)) } else { Ok(()) };
        let removed = removed.and_then(|()| keep_oldest(&self.dir));
        self.space.copied_bytes.store(0, Ordering::Relaxed);
        removed?;
        File::open(&self.dir)?.sync_all()?;
        moved
    }

    /// Ends a running rewrite. No other one starts while the guard exists.
    pub(super) fn cancel_rewrite(&self) -> MutexGuard<'_, u64> {
        self.is_rewrite_cancelled.store(true, Ordering::SeqCst);
        let guard = self.rewriting.lock();
        self.is_rewrite_cancelled.store(false, Ordering::SeqCst);
        guard
    }

    /// Copies the trees to a database in an empty directory, reopens it, and switches to it.
    fn move_trees(
        &self,
        trees: &[Arc<Tree>],
        dir: &Path,
        check: &mut impl FnMut() -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let db = open_guarded(dir)?;
        let copied = self.copy(trees, &db, check);
        trees.iter().for_each(|tree| tree.detach_mirror());
        let copied = copied.and_then(|()| {
            guarded(|| db.insert(LAST_WRITE, "").and_then(|_| db.flush())).map(drop)
        });
        drop_guarded(db);
        let reopened = copied.and_then(|()| reopen(dir, check));
        let moved = reopened.as_ref().map_err(Clone::clone).and_then(|db| {
            catch_up(trees, db, check)?;
            self.switch_to(db)
        });
        trees.iter().for_each(|tree| tree.drop_mirror());
        drop_guarded(reopened);
        moved
    }

    fn copy(
        &self,
        trees: &[Arc<Tree>],
        db: &sled::Db,
        check: &mut impl FnMut() -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let mut uncleaned = 0;
        for tree in trees {
            tree.start_mirror(guarded(|| db.open_tree(tree.name()))?)?;
            while let Some(blocks) = tree.extend_mirror()? {
                check()?;
                uncleaned += blocks;
                if uncleaned >= CLEAN_EVERY {
                    cleaner::clean(db, std::mem::take(&mut uncleaned), &self.space)?;
                    self.space
                        .copied_bytes
                        .store(db.size_on_disk().unwrap_or(0), Ordering::Relaxed);
                }
            }
        }
        Ok(())
    }

    /// Replaces the database. After an error, nothing has changed.
    fn switch_to(&self, db: &sled::Db) -> Result<(), StorageError> {
        let trees = self.trees.lock();
        let mut in_use: Vec<_> = trees.iter().filter_map(Weak::upgrade).collect();
        in_use.retain(|tree| tree.damage().is_none());
        if !in_use.iter().all(|tree| tree.has_mirror()) {
            return Err(StorageError::Io("a tree was replaced during the rewrite".into()));
        }
        drop(self.cleaner.stop());
        self.cleaner.start(db);
        let old = self.db.lock().replace(db.clone());
        let mut former = Vec::new();
        for tree in in_use {
            // The tree reports its damage, and its next batch reports a failing disk.
            drop(tree.adopt_mirror(&mut former));
        }
        drop(trees);
        drop(guarded(|| db.flush()));
        drop_guarded((former, old));
        Ok(())
    }
}

/// Opens a database that was just dropped. Threads of sled may hold its file a little longer.
fn reopen(
    dir: &Path,
    check: &mut impl FnMut() -> Result<(), StorageError>,
) -> Result<sled::Db, StorageError> {
    let file = File::open(dir.join(FILE))?;
    for _ in 0..MAX_RELEASE_POLLS {
        check()?;
        match file.try_lock() {
            Ok(()) => {
                file.unlock()?;
                return open_guarded(dir);
            }
            Err(TryLockError::WouldBlock) => std::thread::sleep(RELEASE_POLL),
            Err(TryLockError::Error(error)) => return Err(error.into()),
        }
    }
    Err(StorageError::Io("the new database does not close".into()))
}

/// Writes the changes that the copies have missed while their database was closed.
fn catch_up(
    trees: &[Arc<Tree>],
    db: &sled::Db,
    check: &mut impl FnMut() -> Result<(), StorageError>,
) -> Result<(), StorageError> {
    if guarded(|| db.remove(LAST_WRITE))?.is_none() {
        return Err(StorageError::Io("the new database has lost writes".into()));
    }
    check()?;
    for tree in trees {
        tree.attach_mirror(guarded(|| db.open_tree(tree.name()))?)?;
        while tree.update_mirror()? {
            check()?;
        }
    }
    check()?;
    guarded(|| db.flush()).map(drop)
}

/// Returns the directory of the valid database, and deletes all others.
pub fn keep_oldest(dir: &Path) -> io::Result<PathBuf> {
    let entries = fs::read_dir(dir)?.map(|entry| Ok(entry?.path()));
    let entries: Vec<PathBuf> = entries.collect::<io::Result<_>>()?;
    let later = entries.iter().filter(|path| path.join(FILE).exists());
    let valid = later.min_by_key(|path| number_of(path)).filter(|_| !dir.join(FILE).exists());
    for path in &entries {
        let is_kept = valid.map_or(number_of(path).is_none(), |valid| valid == path);
        let is_fence =
            path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("fence-"));
        if !is_kept && !is_fence {
            if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }?;
        }
    }
    Ok(valid.map_or(dir, PathBuf::as_path).into())
}

/// Returns the number of a later database.
pub fn number_of(dir: &Path) -> Option<u64> {
    dir.file_name()?.to_str()?.parse().ok()
}
