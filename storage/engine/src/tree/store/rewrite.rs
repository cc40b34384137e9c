//! Rewrite of the database. sled never overwrites the unused parts of its file, hardly shrinks it, and keeps an entry
//! in memory for each page that ever existed. Only a new database is free of all that.
//!
//! The first database is in the directory of the state. Later ones are in numbered directories within it, because sled
//! cannot be moved while it is open.
//!
//! Invariant: the oldest database is the valid one. The removal of its file completes a rewrite.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};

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
        let moved = open_guarded(&new).and_then(|db| {
            let moved = self.copy(trees, &db, &mut check).and_then(|()| self.switch_to(&db));
            trees.iter().for_each(|tree| tree.drop_mirror());
            drop_guarded(Some(db));
            moved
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
                if self.is_rewrite_cancelled.load(Ordering::SeqCst) {
                    return Err(StorageError::Io("the database is closing".into()));
                }
                check()?;
                give_way();
                uncleaned += blocks;
                if uncleaned >= CLEAN_EVERY {
                    cleaner::clean(db, std::mem::take(&mut uncleaned), &self.space)?;
                    self.space
                        .copied_bytes
                        .store(db.size_on_disk().unwrap_or(0), Ordering::Relaxed);
                }
            }
        }
        guarded(|| db.flush()).map(drop)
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
