//! Size of a log entry. All tenants of a shard wait while an entry is applied.
//!
//! Invariant: one entry changes at most [`MAX_CHANGES`] records and events. An event counts once, with its indexes.
//! It reads at most [`MAX_READ_BYTES`], and returns at most [`MAX_REPLY_BYTES`]. Otherwise the deletion of one
//! large organization could delay the logins of all these tenants for seconds.
//!
//! A command that must succeed has no loop without a limit. It works while [`ApplyContext::has_room`] is true, and leaves
//! the rest to a [background job](crate::frame::job).

use crate::frame::authorization::Principal;
use crate::frame::command::Rejection;
use crate::frame::context::ApplyContext;

/// Maximum number of records and events that one entry changes.
pub const MAX_CHANGES: usize = 5000;

/// Maximum size of the records that one command reads. The read that exceeds it ends the command.
pub const MAX_READ_BYTES: usize = 48 << 20;

/// Maximum size of the reply of one command.
pub const MAX_REPLY_BYTES: usize = 2 << 20;

/// The size of the read records at which an entry postpones further work.
const STEP_BYTES: usize = 8 << 20;

/// The cost at which an entry postpones further work. The rest is reserved for work that cannot wait, such as the end of
/// all sessions of a user.
const STEP_COST: usize = 2000;

/// The number of records that an entry may write after its command: its outcome with two indexes, the time, two
/// records of statistics, and the use of storage.
const BOOKKEEPING: usize = 7;

/// The number of reads that cost as much as one change.
const READS_PER_CHANGE: usize = 16;

impl ApplyContext<'_, '_> {
    /// The cost of the command so far, in changes. It includes the reads that the command has counted.
    pub fn cost(&self) -> usize {
        self.changes() + self.earlier_cost + self.reads / READS_PER_CHANGE
    }

    /// True if the entry can take another part of a long work. Read bytes end a step only after its first change, so
    /// that each step makes progress.
    pub fn has_room(&self) -> bool {
        self.cost() < STEP_COST
            && (self.transaction.read_bytes() < STEP_BYTES || self.changes() == 0)
    }

    /// Ends the command at the read that exceeds [`MAX_READ_BYTES`].
    pub fn limit_reads(&mut self) {
        self.transaction.max_read_bytes = MAX_READ_BYTES;
    }

    /// Lets the command read beyond [`MAX_READ_BYTES`].
    ///
    /// Invariant: a removal or a reset of an account never fails at the read limit. Otherwise an attacker
    /// could prevent it by attaching large records to the account. The limits on a user's sessions and
    /// organizations still bound this work.
    pub fn lift_read_limit(&mut self) {
        self.transaction.max_read_bytes = usize::MAX;
    }

    /// Ends atomic work as soon as it exceeds the limit.
    pub fn require_atomic_size(&self) -> Result<(), Rejection> {
        if self.cost() > MAX_CHANGES { Err(Rejection::TooManyChanges) } else { Ok(()) }
    }

    /// Rejects a completed command that exceeds the limit.
    ///
    /// Decision: background jobs are exempt. They limit their own steps, and would repeat a rejected one for ever.
    pub(crate) fn require_entry_size(&self, reply: &[u8]) -> Result<(), Rejection> {
        if reply.len() > MAX_REPLY_BYTES {
            return Err(Rejection::TooManyBytes);
        }
        let is_too_large =
            self.changes() + BOOKKEEPING > MAX_CHANGES && self.principal != Principal::System;
        if is_too_large { Err(Rejection::TooManyChanges) } else { Ok(()) }
    }
}
