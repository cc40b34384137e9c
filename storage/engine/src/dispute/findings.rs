//! Differences between the replicas of one shard, and the decision about them.
//!
//! Invariant: the result of a merge does not depend on the order of its inputs. Nodes exchange findings
//! outside Raft, and could otherwise disagree for good about which replica has lost.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::tree::comparison::Verdict;

/// The last change in the comparison of two replicas.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Finding {
    /// Number of changes. The higher one wins a merge.
    version: u64,
    position: u64,
    /// `None` once the difference has ended.
    differs_since: Option<Timestamp>,
}

/// Findings about a shard. Every node stores them, also one without a replica.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Findings {
    /// Number of decisions. The findings of a later round replace all earlier ones.
    pub(super) round: u64,
    pairs: BTreeMap<[u64; 2], Finding>,
    /// Nodes whose replicas have lost a decision.
    losers: BTreeSet<u64>,
    /// Losers that have deleted their replicas.
    emptied: BTreeSet<u64>,
}

impl Findings {
    /// Returns the number of repairs of the shard.
    pub fn repairs(&self) -> u64 {
        self.round
    }

    /// Returns each pair of nodes that differ, with the position at which that was detected.
    pub fn differences(&self) -> impl Iterator<Item = ([u64; 2], u64)> {
        let open = self.pairs.iter().filter(|(_, finding)| finding.differs_since.is_some());
        open.map(|(pair, finding)| (*pair, finding.position))
    }

    /// Returns the nodes that differ from another one.
    pub fn sides(&self) -> BTreeSet<u64> {
        self.differences().flat_map(|(pair, _)| pair).collect()
    }

    /// Returns the time at which the oldest difference was detected.
    pub fn since(&self) -> Option<Timestamp> {
        self.pairs.values().filter_map(|finding| finding.differs_since).min()
    }

    /// Returns the nodes that still have a replica that has lost a decision.
    pub fn losers(&self) -> BTreeSet<u64> {
        &self.losers - &self.emptied
    }

    /// Returns the sides that may lose if a node keeps its replica: those of its own differences, and of each
    /// difference that their loss would not end. A node that lags, and differs only from a loser, is no suspect.
    pub(super) fn suspects(&self, kept: u64) -> BTreeSet<u64> {
        let pairs = || self.differences().map(|(pair, _)| pair);
        let own: BTreeSet<u64> = pairs().filter(|pair| pair.contains(&kept)).flatten().collect();
        let others = pairs().filter(|pair| !pair.iter().any(|node| own.contains(node)));
        others.flatten().chain(own.iter().copied()).collect()
    }

    pub(super) fn merge(&mut self, other: &Self) {
        if other.round > self.round {
            self.clone_from(other);
        } else if other.round == self.round {
            for (pair, finding) in &other.pairs {
                let own = self.pairs.entry(*pair).or_default();
                *own = (*own).max(*finding);
            }
            self.losers.extend(&other.losers);
            self.emptied.extend(&other.emptied);
        }
    }

    /// Records a comparison. Returns `true` if a difference begins or ends.
    pub(super) fn record(&mut self, mut pair: [u64; 2], verdict: Verdict, now: Timestamp) -> bool {
        pair.sort_unstable();
        let Verdict { position, differs } = verdict;
        let last = self.pairs.get(&pair).copied().unwrap_or_default();
        let is_change = position >= last.position && differs != last.differs_since.is_some();
        if is_change {
            let differs_since = differs.then_some(now);
            self.pairs.insert(pair, Finding { version: last.version + 1, position, differs_since });
        }
        is_change
    }

    /// Ends the differences of these nodes.
    pub(super) fn end_differences(&mut self, nodes: &BTreeSet<u64>) {
        for (pair, finding) in &mut self.pairs {
            if pair.iter().any(|node| nodes.contains(node))
                && finding.differs_since.take().is_some()
            {
                finding.version += 1;
            }
        }
    }

    /// Starts the next round, in which these replicas have lost against that of `winner`.
    pub(super) fn decide(&mut self, winner: u64, losers: &BTreeSet<u64>) {
        self.round += 1;
        self.pairs.retain(|pair, _| !pair.iter().any(|node| losers.contains(node)));
        self.losers = &self.losers() | losers;
        self.losers.remove(&winner);
        self.emptied.clear();
    }

    pub(super) fn record_emptied(&mut self, node: u64) {
        self.emptied.extend(self.losers.get(&node));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(earlier: &Findings, position: u64, differs: bool) -> Findings {
        let mut findings = earlier.clone();
        findings.record([2, 1], Verdict { position, differs }, Timestamp::MIN);
        findings
    }

    #[test]
    fn a_node_that_differs_only_from_a_loser_is_no_suspect() {
        let mut findings = after(&Findings::default(), 7, true);
        for pair in [[2, 3], [4, 5]] {
            findings.record(pair, Verdict { position: 5, differs: true }, Timestamp::MIN);
        }
        assert_eq!(findings.suspects(1), [1, 2, 4, 5].into());
    }

    #[test]
    fn an_agreement_at_an_earlier_position_ends_no_difference() {
        let disputed = after(&Findings::default(), 7, true);
        assert_eq!(after(&disputed, 6, false), disputed);
        assert!(after(&disputed, 7, false).sides().is_empty());
    }

    #[test]
    fn a_node_that_was_absent_brings_no_ended_dispute_back() {
        let disputed = after(&Findings::default(), 7, true);
        let mut decided = disputed.clone();
        decided.decide(1, &[2].into());
        for ended in [after(&disputed, 7, false), decided] {
            let mut absent = disputed.clone();
            let mut present = ended.clone();
            absent.merge(&ended);
            present.merge(&disputed);
            assert_eq!([&absent, &present], [&ended; 2]);
        }
    }
}
