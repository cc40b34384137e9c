//! The shares of parties in the reserve of a disk. The proposer of an entry names its party by a number.
//!
//! Invariant: a party drops by one level after half, two thirds and three quarters of the space that others have left.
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
    /// The loss of space that the entries may have caused.
    lost: u64,
    proposed: BTreeMap<u32, u64>,
}

impl Shares {
    /// Records a measurement.
    pub fn update(&mut self, level: SpaceLevel, free: u64) {
        if level != self.level {
            *self = Self { level, ..Self::default() };
        }
        let max_lost = self.proposed.values().sum::<u64>() * MAX_AMPLIFICATION;
        self.lost = (self.lost + self.free).saturating_sub(free).min(max_lost);
        self.free = free;
    }

    /// Counts an entry of a party.
    pub fn charge(&mut self, party: u32, bytes: u64) {
        *self.proposed.entry(party).or_default() += bytes;
    }

    /// Returns the level that applies to a party.
    pub fn level_of(&self, party: u32) -> SpaceLevel {
        let end = match self.level {
            SpaceLevel::Low => SCARCE_BYTES,
            SpaceLevel::Scarce => CRITICAL_BYTES,
            SpaceLevel::Critical => FINAL_BYTES,
            level => return level,
        };
        let Some(&own) = self.proposed.get(&party) else { return self.level };
        let all: u64 = self.proposed.values().sum();
        let used = u128::from(self.lost) * u128::from(own) / u128::from(all.max(1));
        let left = u128::from(self.free.saturating_sub(end));
        let steps = (1..=3).filter(|multiple| used > multiple * left).count();
        SpaceLevel::ALL[(self.level as usize + steps).min(SpaceLevel::Final as usize)]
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
    fn the_removals_of_a_party_leave_a_quarter_of_the_space() {
        let mut shares = Shares::default();
        shares.update(SpaceLevel::Low, SCARCE_BYTES + 16 * MIB);
        shares.charge(1, MIB);
        let levels = [7, 5, 3].map(|left| {
            shares.update(SpaceLevel::Low, SCARCE_BYTES + left * MIB);
            shares.level_of(1)
        });
        assert_eq!(levels, [SpaceLevel::Scarce, SpaceLevel::Critical, SpaceLevel::Final]);
        assert_eq!(shares.level_of(2), SpaceLevel::Low);
    }

    #[test]
    fn other_files_use_no_share() {
        let mut shares = Shares::default();
        shares.update(SpaceLevel::Low, 100 * MIB);
        shares.charge(1, 4096);
        shares.update(SpaceLevel::Low, 5 * MIB);
        shares.charge(1, MIB);
        assert_eq!(shares.level_of(1), SpaceLevel::Low);
    }
}
