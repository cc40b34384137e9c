//! Reads of the records, also in key order. They merge the records in sled with the pending writes.

use std::ops::{Bound, ControlFlow};

use janua_base::error::StorageError;
use janua_base::records::{Records, Visit, take_cache_allowance};

use super::Tree;
use super::pending::Write;
use super::stored::{Found, includes};
use crate::RecordClass;

impl Tree {
    /// Visits the records after a key whose keys have a prefix, until the callback breaks. No batch is written
    /// meanwhile.
    pub(crate) fn visit_between_batches(
        &self,
        after: &[u8],
        prefix: &[u8],
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        let _no_batch = self.batches.lock();
        self.visit(self.blocks_between_batches(after), Bound::Excluded(after), prefix, visit)?;
        self.check_usable()
    }

    /// Visits the records whose keys have a prefix, from `start` on, until the callback breaks.
    fn visit(
        &self,
        blocks: impl Iterator<Item = Found>,
        start: Bound<&[u8]>,
        prefix: &[u8],
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        // Read before sled: writes that leave `pending` later are already in sled.
        let mut pending = self.pending.from(start, prefix).into_iter().peekable();
        let flow = visit_stored(blocks, start, prefix, &mut |key, value| {
            while let Some(write) = pending.next_if(|(written, _)| **written < *key) {
                visit_write(write, visit)?;
            }
            match pending.next_if(|(written, _)| **written == *key) {
                Some(write) => visit_write(write, visit),
                None => visit(key, value),
            }
        })?;
        if flow.is_continue() {
            _ = pending.try_for_each(|write| visit_write(write, visit));
        }
        self.check_readable()
    }
}

/// Visits such records in blocks only. Returns `Break` if the callback has ended the scan.
pub(super) fn visit_stored(
    blocks: impl Iterator<Item = Found>,
    start: Bound<&[u8]>,
    prefix: &[u8],
    visit: Visit<'_>,
) -> Result<ControlFlow<()>, StorageError> {
    let mut visited = None;
    for block in blocks {
        let block = block?;
        let start = visited.as_deref().map_or(start, Bound::Excluded);
        let flow = block.visit(|key, value| {
            if key.starts_with(prefix) && includes(start, key) {
                visit(key, value)?;
            }
            ControlFlow::Continue(())
        });
        if flow.is_break() || !block.last_key().starts_with(prefix) {
            return Ok(flow);
        }
        visited = Some(block.last_key().clone());
    }
    Ok(ControlFlow::Continue(()))
}

fn visit_write((key, value): Write, visit: Visit<'_>) -> ControlFlow<()> {
    value.map_or(ControlFlow::Continue(()), |value| visit(&key, &value))
}

impl Records for Tree {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let value = match self.pending.get(key) {
            Some(write) => write.map(|value| value.to_vec()),
            None => match self.cache.find(key) {
                Some(entry) => entry.value().map(<[u8]>::to_vec),
                None if self.lacks_stored_kind(key)? => None,
                // Events would fill the cache: `apply` reads each of them once more.
                None if (self.classify)(key) != RecordClass::Current => self.fetch(key)?,
                None if take_cache_allowance() => self.cache.get(key, || self.fetch(key))?,
                None => self.fetch(key)?,
            },
        };
        self.check_readable()?;
        Ok(value)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        if self.lacks_kind(prefix)? {
            return self.check_readable();
        }
        let start = match after.filter(|after| *after >= prefix) {
            Some(after) => Bound::Excluded(after),
            None => Bound::Included(prefix),
        };
        self.visit(self.blocks(start), start, prefix, visit)
    }
}
