//! Size of a log entry. All tenants of a shard wait while an entry is applied.
//!
//! Invariant: one entry changes at most [`MAX_CHANGES`] records and events. An event counts once, with its indexes.
//!
//! A command that must succeed has no loop without a limit. It works while [`ApplyContext::has_room`] is true, and leaves
//! the rest in a record that expires at once. Each removal of that record is a further step.

use super::ApplyContext;
use crate::authorization::Principal;
use crate::command::Rejection;

/// Maximum number of records and events that one entry changes.
pub const MAX_CHANGES: usize = 5000;

/// The cost at which an entry postpones further work. The rest is reserved for work that cannot wait, such as the end of
/// all sessions of a user.
const STEP_COST: usize = 2000;

/// The number of records that an entry may write after its command: its outcome with two indexes, the time, and two
/// records of statistics.
const BOOKKEEPING: usize = 6;

/// The number of reads that cost as much as one change.
const READS_PER_CHANGE: usize = 16;

impl ApplyContext<'_, '_> {
    /// The cost of the command so far, in changes. It includes the reads that the command has counted.
    pub(crate) fn cost(&self) -> usize {
        self.changes() + self.earlier_cost + self.reads / READS_PER_CHANGE
    }

    /// True if the entry can take another part of a long work.
    pub fn has_room(&self) -> bool {
        self.cost() < STEP_COST
    }

    /// Ends atomic work as soon as it exceeds the limit.
    pub(crate) fn require_atomic_size(&self) -> Result<(), Rejection> {
        if self.cost() > MAX_CHANGES { Err(Rejection::TooManyChanges) } else { Ok(()) }
    }

    /// Rejects a completed command that exceeds the limit.
    ///
    /// Decision: background jobs are exempt. They limit their own steps, and would repeat a rejected one for ever.
    pub(super) fn require_entry_size(&self) -> Result<(), Rejection> {
        let is_too_large =
            self.changes() + BOOKKEEPING > MAX_CHANGES && self.principal != Principal::System;
        if is_too_large { Err(Rejection::TooManyChanges) } else { Ok(()) }
    }
}
