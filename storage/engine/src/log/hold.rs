//! The hold: log entries stay on disk until continuous backup has uploaded them.
//!
//! Decision: Raft does not see the hold, and purges its log as usual. The held entries stay only in the
//! files, where increments read them. A slow backup store therefore delays no snapshot and no purge.
//!
//! Invariant: a hold ends once its shard has appended more than `max_bytes`. Otherwise an unreachable backup
//! store would make the log grow until the disk is full.

/// The entries of one shard that stay in the files after their purge.
#[derive(Debug, Clone, Copy, Default)]
pub struct Hold {
    /// Index of the first held entry; `None` without a hold.
    next: Option<u64>,
    /// True from the start of the node until the position of the store is known.
    is_provisional: bool,
    /// True if a compaction keeps the held entries.
    outlasts_compaction: bool,
    /// Bytes appended since `next` has changed.
    appended: u64,
    max_bytes: u64,
    /// No entry before this index is held, whatever `next` is.
    released: u64,
}

impl Hold {
    /// Creates the hold of a starting node. An active one covers all entries, until the position of the store is known.
    pub fn new(is_active: bool, max_bytes: u64) -> Self {
        Self {
            next: is_active.then_some(0),
            is_provisional: is_active,
            max_bytes,
            ..Self::default()
        }
    }

    pub fn set(&mut self, next: Option<u64>, outlasts_compaction: bool) {
        if next != self.next {
            self.appended = 0;
        }
        (self.next, self.outlasts_compaction) = (next, outlasts_compaction);
        self.is_provisional = false;
    }

    pub fn is_provisional(&self) -> bool {
        self.is_provisional
    }

    pub fn record_append(&mut self, bytes: u64) {
        self.appended = self.appended.saturating_add(bytes);
    }

    pub fn outlasts_compaction(&self) -> bool {
        self.outlasts_compaction
    }

    /// Ends the hold on the entries before an index.
    pub fn release(&mut self, until: u64) {
        self.released = self.released.max(until);
    }

    /// Returns the first index that stays in the files, if Raft needs the entries from `needed` on.
    pub fn first_kept(&self, needed: u64) -> u64 {
        let next = self.next.filter(|_| self.appended <= self.max_bytes);
        next.map_or(needed, |next| next.max(self.released).min(needed))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hold_that_does_not_advance_ends_at_its_bound() {
        let mut hold = Hold::new(true, 100);
        hold.set(Some(5), true);
        hold.record_append(100);
        assert_eq!([3, 9].map(|needed| hold.first_kept(needed)), [3, 5]);
        hold.record_append(1);
        hold.set(Some(5), true);
        assert_eq!(hold.first_kept(9), 9);
        hold.set(Some(6), true);
        assert_eq!(hold.first_kept(9), 6);
        hold.release(8);
        assert_eq!(hold.first_kept(9), 8);
    }
}
