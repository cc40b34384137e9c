//! The order of backups and increments.

use serde::{Deserialize, Serialize};

use crate::timestamp::Timestamp;

/// The start of a backup, or the end of an increment. Stamps sort by number, and then by time.
///
/// Decision: a number orders backups, because a clock can be wrong. Otherwise a backup with a date two days ahead would
/// hide all backups of the next two days.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BackupStamp {
    /// Number of the backup, from 1. An increment has the highest number that the cluster had recorded at its end.
    pub number: u64,
    pub time: Timestamp,
}

impl BackupStamp {
    /// A stamp after all others.
    pub const MAX: Self = Self { number: u64::MAX, time: Timestamp::MAX };

    /// Returns the stamp of the next backup.
    pub fn next(self, time: Timestamp) -> Self {
        Self { number: self.number.saturating_add(1), time }
    }
}
