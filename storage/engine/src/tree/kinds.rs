//! Cache of the kinds of records that exist. A kind is the first five bytes of a key. Many reads look
//! for a kind that has no records. One entry replaces those of all its absent records.
//! Kinds with longer numbers share one entry, which is absent only if all of them are.
//!
//! Invariant: an absent kind is cached through the same guard as a record (see `cache`). Otherwise a reader
//! that races with the first insertion could cache "absent", and hide all records of that kind.

use std::ops::{Bound, ControlFlow};

use janua_base::error::StorageError;

use super::Tree;
use super::visit::visit_stored;

/// Length of the kind in a key.
const KIND: usize = 5;

const ABSENT: &[u8] = &[0];
const PRESENT: &[u8] = &[1];

impl Tree {
    /// Returns `true` if no record has the kind of this prefix. May return `false` after
    /// the last of them was removed.
    pub(super) fn lacks_kind(&self, prefix: &[u8]) -> Result<bool, StorageError> {
        let is_pending = prefix.get(..KIND).is_some_and(|kind| self.pending.contains_prefix(kind));
        Ok(!is_pending && self.lacks_stored_kind(prefix)?)
    }

    /// Does the same for the database only. The caller has looked in `pending` before.
    pub(super) fn lacks_stored_kind(&self, prefix: &[u8]) -> Result<bool, StorageError> {
        let Some(kind) = prefix.get(..KIND) else { return Ok(false) };
        if let Some(entry) = self.kinds.find(kind) {
            return Ok(entry.value() == Some(ABSENT));
        }
        let cached = self.kinds.get(kind, || {
            let start = Bound::Included(kind);
            let scan =
                visit_stored(self.blocks(start), start, kind, &mut |_, _| ControlFlow::Break(()))?;
            Ok(Some(if scan.is_break() { PRESENT } else { ABSENT }.into()))
        });
        Ok(cached?.as_deref() == Some(ABSENT))
    }

    /// Records the kinds of the pending writes, which the database has received.
    pub(super) fn add_kinds(&self) {
        let mut last = [0; KIND];
        for (key, value) in self.pending.writes().iter() {
            if let (Some(kind), Some(_)) = (key.first_chunk(), value)
                && *kind != last
            {
                self.kinds.update(kind, Some(PRESENT));
                last = *kind;
            }
        }
    }
}
