//! Cache of the last appended entries. openraft reads each entry back to apply it, possibly before
//! the log thread has written it.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::raft::Entry;

/// Maximum number of entries kept after they are on disk.
const KEPT: usize = 256;
/// Maximum number of bytes kept after they are on disk.
const KEPT_BYTES: usize = 1024 * 1024;

/// State of one append, shared by its entries; the log thread sets it after the sync.
///
/// Decision: the state belongs to the append and not to an index. The log reuses an index after a
/// truncation, and starts again at 0 when its replica is removed. Older appends may still wait for
/// their sync then.
#[derive(Clone, Default)]
pub struct OnDisk(Arc<AtomicBool>);

impl OnDisk {
    /// Marks the entries of the append as synced.
    pub fn set(&self) {
        self.0.store(true, Ordering::Release);
    }

    fn is_set(&self) -> bool {
        self.0.load(Ordering::Acquire)
    }
}

struct RecentEntry {
    entry: Entry,
    bytes: usize,
    on_disk: OnDisk,
}

/// Contiguous entries that end with the last one appended.
#[derive(Default)]
pub struct RecentEntries {
    entries: VecDeque<RecentEntry>,
    bytes: usize,
}

impl RecentEntries {
    /// Adds an entry and its encoded size.
    pub fn push(&mut self, entry: Entry, bytes: usize, on_disk: &OnDisk) {
        self.bytes += bytes;
        self.entries.push_back(RecentEntry { entry, bytes, on_disk: on_disk.clone() });
    }

    /// Removes the oldest entries while the limits are exceeded, as far as they are on disk.
    pub fn shrink(&mut self) {
        while self.entries.len() > KEPT || self.bytes > KEPT_BYTES {
            match self.entries.front() {
                Some(oldest) if oldest.on_disk.is_set() => self.pop(),
                _ => return,
            }
        }
    }

    /// Removes the entries after `last`; `None` removes all.
    pub fn truncate_after(&mut self, last: Option<u64>) {
        let first_gone = last.map_or(0, |last| last + 1);
        while let Some(gone) =
            self.entries.pop_back_if(|recent| recent.entry.log_id.index() >= first_gone)
        {
            self.bytes -= gone.bytes;
        }
    }

    /// Removes the entries up to `index`.
    pub fn purge(&mut self, index: u64) {
        while self.entries.front().is_some_and(|recent| recent.entry.log_id.index() <= index) {
            self.pop();
        }
    }

    /// Returns the index of the oldest cached entry.
    pub fn first(&self) -> Option<u64> {
        self.entries.front().map(|recent| recent.entry.log_id.index())
    }

    /// Returns the cached entries in `from..until`.
    pub fn range(&self, from: u64, until: u64) -> Vec<Entry> {
        let first = self.first().unwrap_or(0);
        let skipped = from.saturating_sub(first) as usize;
        let wanted = until.saturating_sub(from.max(first)) as usize;
        self.entries.iter().skip(skipped).take(wanted).map(|recent| recent.entry.clone()).collect()
    }

    fn pop(&mut self) {
        if let Some(oldest) = self.entries.pop_front() {
            self.bytes -= oldest.bytes;
        }
    }
}
