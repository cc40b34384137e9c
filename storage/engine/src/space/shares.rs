//! The shares of parties in the free space of a disk. The proposer of an entry names its party by a number.
//!
//! Invariant: a party drops by one level each time that its own entries of a day have halved the remaining space.
//! The entries of others never lower its level.
//!
//! Decision: the cost of an entry on disk is unknown. A high estimate counts, up to the measured loss of space.

use std::collections::BTreeMap;
use std::f64::consts::LN_2;

use janua_base::timestamp::Timestamp;

use super::{CRITICAL_BYTES, FINAL_BYTES, SCARCE_BYTES, SpaceLevel};

/// Estimated ratio of an entry's cost to its size: it takes space in the log, the database, a snapshot and the reserve.
const AMPLIFICATION: f64 = 6.0;

/// Time after which all shares start again, in milliseconds.
const PERIOD_MS: u64 = 24 * 3600 * 1000;

/// The use of this node's disk since its level has changed, or the period has begun.
#[derive(Default)]
pub(super) struct Shares {
    level: SpaceLevel,
    /// Free bytes until the next level.
    left: f64,
    since: Timestamp,
    parties: BTreeMap<u32, Share>,
}

struct Share {
    /// The most space that was left at one of the party's entries.
    start: f64,
    /// The number of times that the entries have halved the space.
    halvings: f64,
}

impl Share {
    fn halvings(&self, left: f64) -> f64 {
        self.halvings.min((self.start / left).log2()).max(0.0)
    }
}

impl Shares {
    /// Records a measurement.
    pub fn update(&mut self, level: SpaceLevel, free: u64, reserve: u64) {
        if level != self.level {
            *self = Self { level, ..Self::default() };
        }
        let end = match level {
            SpaceLevel::Sufficient => reserve,
            SpaceLevel::Low => SCARCE_BYTES,
            SpaceLevel::Scarce => CRITICAL_BYTES,
            _ => FINAL_BYTES,
        };
        // The minimum keeps a few entries from using a whole share just before the next level.
        self.left = free.saturating_sub(end).max(end.min(SCARCE_BYTES) / 4) as f64;
    }

    /// Counts an entry that was accepted at a level. Concurrent entries together drop their party by at most one level.
    pub fn charge(&mut self, party: u32, accepted_at: SpaceLevel, bytes: usize) {
        let left = self.left;
        let share = self.parties.entry(party).or_insert(Share { start: left, halvings: 0.0 });
        let (before, cost) = (share.halvings(left), AMPLIFICATION * bytes as f64 / left / LN_2);
        let limit = f64::from((accepted_at as u8).saturating_sub(self.level as u8) + 1);
        *share = Share {
            start: share.start.max(left),
            halvings: (before + cost).min(limit).max(before),
        };
    }

    /// Returns the level that applies to a party at a time.
    pub fn level_of(&mut self, party: u32, now: Timestamp) -> SpaceLevel {
        if now.unix_ms().abs_diff(self.since.unix_ms()) > PERIOD_MS {
            (self.since, self.parties) = (now, BTreeMap::new());
        }
        let steps = self.parties.get(&party).map_or(0, |share| share.halvings(self.left) as usize);
        let lowest = self.level.max(SpaceLevel::Final);
        SpaceLevel::ALL[(self.level as usize + steps).min(lowest as usize)]
    }
}

#[cfg(test)]
mod tests {
    use super::SpaceLevel::{Critical, Low, Scarce};
    use super::*;
    use crate::MIB;

    const NOW: Timestamp = Timestamp::from_unix_ms(PERIOD_MS);

    /// A disk below its reserve, with 64 MiB for logins.
    struct Disk(Shares, u64);

    impl Disk {
        fn new() -> Self {
            let mut disk = Self(Shares::default(), 0);
            disk.leave(64 * MIB);
            disk
        }

        fn leave(&mut self, bytes: u64) {
            self.1 = bytes;
            self.0.update(Low, SCARCE_BYTES + bytes, 100 * MIB);
        }

        /// Writes an entry that takes 16 KiB.
        fn write(&mut self, party: u32, level: SpaceLevel) {
            self.0.charge(party, level, 4096);
            self.leave(self.1 - 16 * 1024);
        }

        /// Writes while the party has a level. Returns the remaining MiB.
        fn fill(&mut self, party: u32, level: SpaceLevel) -> u64 {
            while self.0.level_of(party, NOW) == level {
                self.write(party, level);
            }
            (self.1 + MIB / 2) / MIB
        }
    }

    #[test]
    fn each_party_leaves_half_of_the_space_at_each_level() {
        let mut disk = Disk::new();
        let turns = [(1, Low), (2, Low), (1, Low), (1, Scarce), (3, Low)];
        assert_eq!(turns.map(|(party, level)| disk.fill(party, level)), [32, 16, 16, 10, 5]);
    }

    #[test]
    fn the_entries_of_others_lower_no_level() {
        let mut disk = Disk::new();
        disk.fill(1, Low);
        (0..100).for_each(|_| disk.write(2, Low));
        for (party, level) in [(3, Low), (3, Scarce), (3, Critical), (4, Low)] {
            disk.fill(party, level);
        }
        disk.write(1, Scarce);
        assert_eq!([1, 2].map(|party| disk.0.level_of(party, NOW)), [Scarce, Low]);
    }

    #[test]
    fn concurrent_entries_skip_no_level() {
        let mut disk = Disk::new();
        (0..4000).for_each(|_| disk.write(1, Low));
        assert_eq!(disk.0.level_of(1, NOW), Scarce);
    }

    #[test]
    fn other_files_and_entries_without_lasting_cost_use_no_share() {
        let mut disk = Disk::new();
        (0..100_000).for_each(|_| disk.0.charge(1, Low, 4096));
        disk.leave(5 * MIB);
        assert_eq!(disk.0.level_of(1, NOW), Low);
    }

    #[test]
    fn a_share_returns_with_new_space_and_on_the_next_day() {
        let mut disk = Disk::new();
        disk.fill(1, Low);
        disk.leave(64 * MIB);
        assert_eq!(disk.fill(1, Low), 32);
        assert_eq!(disk.0.level_of(1, Timestamp::from_unix_ms(3 * PERIOD_MS)), Low);
    }
}
