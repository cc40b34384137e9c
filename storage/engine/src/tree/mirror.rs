//! Move of a tree to another database, while it is read and written. The copy receives the blocks in key order, and
//! every batch since its start.
//!
//! Invariant: the copy contains no value that was replaced or removed before its start. Its blocks have the values of
//! the journal, so it needs no earlier part of the journal.

use janua_base::error::StorageError;
use sled::{Batch, IVec};

use super::store::guarded;
use super::{META, Tree};

/// Number of blocks copied under one lock, small enough not to delay writes.
const CHUNK: usize = 32;

/// Copy of a tree.
pub struct Mirror {
    records: sled::Tree,
    /// Key of the last copied block.
    cursor: IVec,
    /// Number of the first block of the journal that the copy has received.
    journal_start: u64,
}

impl Mirror {
    /// Writes a batch of the tree.
    pub fn apply(&self, batch: &Batch) -> Result<(), StorageError> {
        guarded(|| self.records.apply_batch(batch.clone()))
    }
}

impl Tree {
    /// Starts a copy in an empty sled tree.
    pub(super) fn start_mirror(&self, records: sled::Tree) -> Result<(), StorageError> {
        let mut progress = self.progress.lock();
        self.check_usable()?;
        self.write_down(&mut progress)?;
        let journal_start = progress.journal.blocks.end;
        *self.batches.lock() = Some(Mirror { records, cursor: META.into(), journal_start });
        Ok(())
    }

    /// Copies the next blocks. Returns their number, or `None` once the copy is complete.
    pub(super) fn extend_mirror(&self) -> Result<Option<u64>, StorageError> {
        let mut mirror = self.batches.lock();
        self.check_usable()?;
        let failed = || StorageError::Io("the copy of a tree cannot be written".into());
        let mirror = mirror.as_mut().ok_or_else(failed)?;
        let (cursor, mut copied) = (mirror.cursor.clone(), 0);
        for block in self.blocks_between_batches(&cursor).take(CHUNK) {
            let block = block?;
            mirror.cursor = block.last_key().clone();
            guarded(|| mirror.records.insert(&mirror.cursor, block.into_stored()))?;
            copied += 1;
        }
        Ok((copied == CHUNK).then_some(CHUNK as u64))
    }

    /// Checks whether a copy exists and has received all batches.
    pub(super) fn has_mirror(&self) -> bool {
        self.batches.lock().is_some()
    }

    /// Gives up the copy, if there is one.
    pub(super) fn drop_mirror(&self) {
        *self.batches.lock() = None;
    }

    /// Continues with the complete copy. A tree whose copy has just failed is reloaded.
    ///
    /// The former sled tree goes to `former`. Its drop flushes the old database until nothing is written to it, so it
    /// must wait for the other trees, and hold no lock.
    pub(super) fn adopt_mirror(&self, former: &mut Vec<sled::Tree>) -> Result<(), StorageError> {
        let mut progress = self.progress.lock();
        self.check_usable()?;
        let mirror =
            self.batches.lock().take().ok_or_else(|| self.report_damage("its copy failed"))?;
        former.push(std::mem::replace(&mut self.records.write(), mirror.records));
        progress.journal.blocks.start = progress.journal.blocks.start.max(mirror.journal_start);
        progress.ahead = true;
        self.write_down(&mut progress)
    }
}
