//! Comparison of a tree with the other replicas of its shard. At the same log position, all have the same digest.
//!
//! Each replica keeps the digests of its last batches, which end at the same positions under light load. Busy replicas
//! also keep their digests at checkpoints: fixed positions at which every replica ends a batch.
//!
//! Invariant: digests and results belong to one tree, and a tree that replaces it starts without them.
//! Otherwise a repaired replica would be judged by the digests of its faulty predecessor.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::{Deserialize, Serialize};

use super::Meta;

/// Number of log entries from one checkpoint to the next.
pub const CHECKPOINT_INTERVAL: u64 = 512;
/// Maximum number of checkpoints that a replica keeps.
const MAX_CHECKPOINTS: usize = 256;
/// Number of batches whose digests it keeps.
const MAX_RECENT: usize = 64;

/// Checks whether the position after this number of entries is a checkpoint.
pub fn is_checkpoint(position: u64) -> bool {
    position.is_multiple_of(CHECKPOINT_INTERVAL)
}

/// Digest of a replica after `position` log entries.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
struct Fingerprint {
    position: u64,
    /// Lower half of the tree's digest.
    digest: u64,
}

/// Digests that a replica sends to the others.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DigestReport {
    latest: Fingerprint,
    checkpoint: Option<Fingerprint>,
    is_witness: bool,
}

/// Result of the comparison with another replica, at the latest common position.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Verdict {
    pub position: u64,
    pub differs: bool,
}

#[derive(Default)]
struct OtherReplica {
    verdict: Verdict,
    /// Reported checkpoint that this replica has not reached yet.
    awaited: Option<Fingerprint>,
    is_witness: bool,
}

/// Recent digests of a tree, and the results of their comparison.
#[derive(Default)]
pub struct Comparison {
    latest: Fingerprint,
    recent: VecDeque<Fingerprint>,
    checkpoints: VecDeque<Fingerprint>,
    others: BTreeMap<u64, OtherReplica>,
}

impl Comparison {
    /// Records the digest at the tree's new position.
    pub(super) fn advance(&mut self, meta: &Meta) {
        self.push(Fingerprint { position: meta.next_index(), digest: meta.digest.0 as u64 });
    }

    fn push(&mut self, latest: Fingerprint) {
        self.latest = latest;
        self.recent.truncate(MAX_RECENT - 1);
        self.recent.push_front(latest);
        if is_checkpoint(latest.position) {
            if self.checkpoints.len() == MAX_CHECKPOINTS {
                self.checkpoints.pop_front();
            }
            self.checkpoints.push_back(latest);
        }
    }

    /// Returns the digests for other replicas; `None` if the tree is empty.
    pub fn report(&self, is_witness: bool) -> Option<DigestReport> {
        let checkpoint = self.checkpoints.back().copied();
        (self.latest.position > 0).then_some(DigestReport {
            latest: self.latest,
            checkpoint,
            is_witness,
        })
    }

    /// Compares the digests of a node with those of this tree. Returns the verdict if they share a position.
    pub fn compare(&mut self, node: u64, report: DigestReport) -> Option<Verdict> {
        let other = self.others.entry(node).or_default();
        let mut verdict = None;
        for theirs in [other.awaited, report.checkpoint, Some(report.latest)].into_iter().flatten()
        {
            let mut own = self.recent.iter().chain(self.checkpoints.iter().rev());
            if theirs.position >= other.verdict.position
                && let Some(own) = own.find(|own| own.position == theirs.position)
            {
                other.verdict =
                    Verdict { position: own.position, differs: own.digest != theirs.digest };
                verdict = Some(other.verdict);
            }
        }
        let is_ahead = |theirs: &Fingerprint| theirs.position > self.latest.position;
        other.awaited = other.awaited.filter(is_ahead).or(report.checkpoint.filter(is_ahead));
        other.is_witness = report.is_witness;
        verdict
    }

    /// Returns the nodes that agree with this tree at this position or a later one.
    pub fn agreeing(&self, position: u64) -> BTreeSet<u64> {
        let equal =
            self.verdicts().filter(|(_, verdict)| !verdict.differs && verdict.position >= position);
        equal.map(|(node, _)| node).collect()
    }

    /// Returns the witnesses among [`Self::agreeing`].
    pub fn agreeing_witnesses(&self, position: u64) -> BTreeSet<u64> {
        self.agreeing(position).into_iter().filter(|node| self.others[node].is_witness).collect()
    }

    /// Removes the result for a node that is unreachable, or has no replica.
    pub fn forget(&mut self, node: u64) {
        self.others.remove(&node);
    }

    /// Returns the result for each other node.
    pub fn verdicts(&self) -> impl Iterator<Item = (u64, Verdict)> {
        self.others.iter().map(|(node, other)| (*node, other.verdict))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Applies entries. `error` is added to each digest.
    fn apply(replica: &mut Comparison, entries: u64, error: u64) {
        for _ in 0..entries {
            let position = replica.latest.position + 1;
            replica.push(Fingerprint { position, digest: position + error });
        }
    }

    fn differs(own: &mut Comparison, other: &Comparison) -> bool {
        own.compare(2, other.report(true).expect("entries"));
        own.verdicts().any(|(_, verdict)| verdict.differs)
    }

    #[test]
    fn replicas_that_are_never_at_the_same_position_both_find_a_difference() {
        let (mut ahead, mut behind) = Default::default();
        apply(&mut ahead, 5_000, 0);
        for error in [0, 1, 0] {
            let mut found = [false; 2];
            for _ in 0..100 {
                apply(&mut ahead, 700, 0);
                apply(&mut behind, 700, error);
                found = [differs(&mut ahead, &behind), differs(&mut behind, &ahead)];
            }
            assert_eq!(found, [error > 0; 2]);
        }
        assert_eq!(ahead.checkpoints.len(), MAX_CHECKPOINTS);
    }

    #[test]
    fn a_leader_that_is_a_few_batches_ahead_finds_a_difference_before_any_checkpoint() {
        let (mut ahead, mut behind) = Default::default();
        apply(&mut ahead, 20, 1);
        apply(&mut behind, 17, 0);
        assert!(differs(&mut ahead, &behind));
    }

    #[test]
    fn only_a_witness_that_has_reached_a_difference_counts() {
        let (mut own, mut other): (Comparison, Comparison) = Default::default();
        apply(&mut own, 20, 0);
        apply(&mut other, 17, 0);
        own.compare(2, other.report(true).expect("entries"));
        own.compare(3, other.report(false).expect("entries"));
        assert_eq!(own.agreeing_witnesses(17), BTreeSet::from([2]));
        assert!(own.agreeing_witnesses(18).is_empty());
    }

    #[test]
    fn an_equal_earlier_checkpoint_does_not_end_a_difference() {
        let (mut own, mut other) = Default::default();
        apply(&mut own, CHECKPOINT_INTERVAL + 1, 0);
        apply(&mut other, CHECKPOINT_INTERVAL, 0);
        assert!(!differs(&mut own, &other));
        for _ in 0..2 {
            apply(&mut other, 1, 1);
            assert!(differs(&mut own, &other));
        }
    }
}
