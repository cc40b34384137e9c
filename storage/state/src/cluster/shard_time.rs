//! The time of a shard, by which its commands are applied. Each proposal contains the time of its
//! proposer.
//!
//! Invariant: the time of a shard never goes back, unless the operator sets it. Otherwise a proposer with a
//! slow clock would revive expired tokens. If the time is ahead of the proposers, it runs at half their speed
//! instead of stopping, or nothing would expire until they have caught up.

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::cluster::SetTime;
use crate::frame::command::{Command, Proposal};
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;

/// The largest difference between the clocks of two proposers, in milliseconds.
const TOLERANCE: u64 = 10_000;

/// The recorded time of a shard.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardTime {
    /// The time at which the last command was applied.
    pub now: Timestamp,
    ahead: Option<SlowdownStart>,
}

/// The point at which a shard was first ahead of its proposers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct SlowdownStart {
    /// Time of the proposer's clock.
    proposed: Timestamp,
    /// Time of the shard.
    now: Timestamp,
}

impl Record for ShardTime {
    const KIND: u16 = 1;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl ShardTime {
    /// The record of a shard.
    pub fn load(records: &dyn Records) -> Result<Self, StorageError> {
        Ok(View::new(records, TenantNumber::CLUSTER).get(())?.unwrap_or_default())
    }

    /// The key of the record.
    pub fn key() -> Vec<u8> {
        record::key::<Self>(TenantNumber::CLUSTER, ())
    }

    /// The time at which a proposal is applied.
    pub fn after(self, proposal: &Proposal) -> Self {
        if proposal.command.name == SetTime::NAME {
            Self::at(proposal.proposed)
        } else {
            self.advance(proposal.proposed)
        }
    }

    fn at(now: Timestamp) -> Self {
        Self { now, ahead: None }
    }

    fn advance(self, proposed: Timestamp) -> Self {
        if proposed >= self.now {
            return Self::at(proposed);
        }
        // The slowdown starts again if the proposer's clock is far behind the time at which it
        // started.
        let ahead =
            self.ahead.filter(|ahead| ahead.proposed.unix_ms() <= proposed.unix_ms() + TOLERANCE);
        let ahead = ahead.unwrap_or(SlowdownStart { proposed, now: self.now });
        let slowed = ahead.now.after(proposed.since(ahead.proposed) / 2);
        Self { now: self.now.max(slowed), ahead: Some(ahead) }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const START: Timestamp = Timestamp::from_unix_ms(1_736_937_000_000);
    const HOUR: Duration = Duration::from_secs(3600);

    #[test]
    fn a_shard_follows_its_proposers_and_never_goes_back() {
        let time = ShardTime::default().advance(START);
        assert_eq!(time, ShardTime::at(START));
        assert_eq!(time.advance(Timestamp::from_unix_ms(START.unix_ms() - 700)).now, START);
        assert_eq!(time.advance(START.after(HOUR)).now, START.after(HOUR));
    }

    #[test]
    fn a_shard_that_is_ahead_runs_at_half_speed_until_the_proposers_have_caught_up() {
        let mut time = ShardTime::at(START.after(HOUR));
        for minute in 0..119 {
            let proposed = START.after(HOUR / 60 * minute);
            // Proposals of the same time do not arrive in the order of their clocks.
            for late_ms in [0, 300, 150] {
                time = time.advance(Timestamp::from_unix_ms(proposed.unix_ms() - late_ms));
            }
            let slowed = START.after(HOUR + HOUR / 120 * minute);
            assert_eq!(time.now, slowed, "after {minute} minutes");
        }
        let proposed = START.after(HOUR * 2);
        assert_eq!(time.advance(proposed), ShardTime::at(proposed));
    }

    #[test]
    fn a_shard_does_not_stand_still_after_two_wrong_clocks() {
        let time = ShardTime::at(START.after(HOUR * 48));
        let time = time.advance(START.after(HOUR * 24)).advance(START);
        assert_eq!(time.advance(START.after(HOUR)).now, START.after(HOUR * 48 + HOUR / 2));
    }
}
