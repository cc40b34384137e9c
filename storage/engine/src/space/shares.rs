//! The shares of parties in the reserve of a disk. The proposer of an entry names its party by a number.
//!
//! Invariant: at each level, a party uses at most as much space as it leaves. The next level then applies to it alone.
//!
//! Decision: the cost of an entry on disk is unknown. Parties divide the measured loss of space by their proposed bytes.

use std::collections::BTreeMap;

use super::{CRITICAL_BYTES, FINAL_BYTES, SCARCE_BYTES, SpaceLevel};

/// Maximum ratio of an entry's cost to its size. A larger loss of space is due to other files.
const MAX_AMPLIFICATION: u64 = 32;

/// The use of this node's disk since its level has changed.
#[derive(Default)]
pub(super) struct Shares {
    level: SpaceLevel,
    free: u64,
    max_free: u64,
    proposed: BTreeMap<u32, u64>,
}

impl Shares {
    /// Records a measurement.
    pub fn update(&mut self, level: SpaceLevel, free: u64) {
        if level != self.level {
            *self = Self { level, ..Self::default() };
        }
        (self.free, self.max_free) = (free, self.max_free.max(free));
    }

    /// Counts an entry of a party.
    pub fn charge(&mut self, party: u32, bytes: u64) {
        *self.proposed.entry(party).or_default() += bytes;
    }

    /// Returns the level that applies to a party.
    pub fn level_of(&self, party: u32) -> SpaceLevel {
        let (end, next) = match self.level {
            SpaceLevel::Low => (SCARCE_BYTES, SpaceLevel::Scarce),
            SpaceLevel::Scarce => (CRITICAL_BYTES, SpaceLevel::Critical),
            SpaceLevel::Critical => (FINAL_BYTES, SpaceLevel::Final),
            level => return level,
        };
        let Some(&own) = self.proposed.get(&party) else { return self.level };
        let all: u64 = self.proposed.values().sum();
        let lost = (self.max_free - self.free).min(all * MAX_AMPLIFICATION);
        let used = u128::from(lost) * u128::from(own) / u128::from(all.max(1));
        if used > self.free.saturating_sub(end).into() { next } else { self.level }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MIB;

    #[test]
    fn each_party_leaves_half_of_the_space() {
        let mut shares = Shares::default();
        shares.update(SpaceLevel::Low, SCARCE_BYTES + 16 * MIB);
        let entries = [1, 2, 1, 3].map(|party| {
            let mut entries = 0;
            while shares.level_of(party) == SpaceLevel::Low {
                shares.charge(party, 4096);
                shares.update(SpaceLevel::Low, shares.free - MIB / 64);
                entries += 1;
            }
            entries
        });
        assert_eq!(entries, [513, 256, 0, 128]);
    }

    #[test]
    fn other_files_use_no_share() {
        let mut shares = Shares::default();
        shares.update(SpaceLevel::Low, 100 * MIB);
        shares.charge(1, 4096);
        shares.update(SpaceLevel::Low, 5 * MIB);
        assert_eq!(shares.level_of(1), SpaceLevel::Low);
    }
}
