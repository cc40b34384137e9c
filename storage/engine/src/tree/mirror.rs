//! Move of a tree to another database, while it is read and written. The copy receives the blocks in key order, and
//! every batch since its start.
//!
//! Invariant: the copy contains no value that was replaced or removed before its start, because a compaction
//! relies on it to erase deleted data from the disk. Its blocks therefore receive the current values, and the
//! earlier journal is not copied.
//!
//! Decision: while its database is closed, the copy notes only the keys of each batch, and later reads their values from
//! the tree. A queue of whole batches would need a limit, at which a busy node never completes a compaction.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use sled::IVec;

use super::batch::Batch;
use super::journal::JOURNAL;
use super::store::guarded;
use super::{META, Tree};

/// Number of blocks copied under one lock, small enough not to delay writes.
const CHUNK: usize = 32;

/// Copy of a tree.
pub struct Mirror {
    /// `None` while the database is closed.
    records: Option<sled::Tree>,
    /// Keys that have changed while the database was closed, and are not copied yet.
    missed: BTreeSet<IVec>,
    /// Key of the last copied block.
    cursor: IVec,
    /// Number of the first block of the journal that the copy has received.
    journal_start: u64,
}

impl Mirror {
    /// Writes a batch of the tree, or notes its keys.
    pub fn apply(&mut self, batch: &Batch) -> Result<(), StorageError> {
        let Some(records) = &self.records else {
            self.missed.extend(batch.keys().cloned());
            return Ok(());
        };
        guarded(|| batch.apply_to(records))
    }

    fn is_current(&self) -> bool {
        self.records.is_some() && self.missed.is_empty()
    }
}

fn failed() -> StorageError {
    StorageError::Io("the copy of a tree cannot be written".into())
}

impl Tree {
    /// Starts a copy in an empty sled tree.
    pub(super) fn start_mirror(&self, records: sled::Tree) -> Result<(), StorageError> {
        let mut progress = self.progress.lock();
        self.check_usable()?;
        self.write_down(&mut progress)?;
        let journal_start = progress.journal.blocks.end;
        let records = Some(records);
        let missed = BTreeSet::new();
        *self.batches.lock() = Some(Mirror { records, missed, cursor: META.into(), journal_start });
        Ok(())
    }

    /// Copies the next blocks. Returns their number, or `None` once the copy is complete.
    pub(super) fn extend_mirror(&self) -> Result<Option<u64>, StorageError> {
        let mut mirror = self.batches.lock();
        self.check_usable()?;
        let mirror = mirror.as_mut().ok_or_else(failed)?;
        let records = mirror.records.as_ref().ok_or_else(failed)?;
        let cursor = mirror.cursor.clone();
        let mut copied = 0;
        let blocks = (*cursor < *JOURNAL).then(|| self.blocks_between_batches(&cursor));
        for block in blocks.into_iter().flatten().chain(self.blocks_of_sums(&cursor)).take(CHUNK) {
            let block = block?;
            mirror.cursor = block.last_key().clone();
            guarded(|| records.insert(&mirror.cursor, block.to_stored()))?;
            copied += 1;
        }
        Ok((copied == CHUNK).then_some(CHUNK as u64))
    }

    /// Releases the database of a complete copy, so that it can close.
    pub(super) fn detach_mirror(&self) {
        let records = self.batches.lock().as_mut().and_then(|mirror| mirror.records.take());
        drop(records);
    }

    /// Continues the copy in its reopened database.
    pub(super) fn attach_mirror(&self, records: sled::Tree) -> Result<(), StorageError> {
        self.batches.lock().as_mut().ok_or_else(failed)?.records = Some(records);
        Ok(())
    }

    /// Copies the next values that the copy has missed. Returns true if others remain.
    pub(super) fn update_mirror(&self) -> Result<bool, StorageError> {
        let mut mirror = self.batches.lock();
        self.check_usable()?;
        let mirror = mirror.as_mut().ok_or_else(failed)?;
        let records = mirror.records.as_ref().ok_or_else(failed)?;
        for key in std::iter::from_fn(|| mirror.missed.pop_first()).take(CHUNK) {
            match self.guard(|| self.records.read().get(&key))? {
                Some(stored) => guarded(|| records.insert(key, stored))?,
                None => guarded(|| records.remove(key))?,
            };
        }
        Ok(!mirror.missed.is_empty())
    }

    /// Checks whether a copy exists and has received all batches.
    pub(super) fn has_mirror(&self) -> bool {
        self.batches.lock().as_ref().is_some_and(Mirror::is_current)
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
        let mirror = self.batches.lock().take();
        let Some(Mirror { records: Some(records), journal_start, .. }) = mirror else {
            return Err(self.report_damage("its copy failed"));
        };
        former.push(std::mem::replace(&mut self.records.write(), records));
        progress.journal.blocks.start = progress.journal.blocks.start.max(journal_start);
        progress.ahead = true;
        self.write_down(&mut progress)
    }
}
