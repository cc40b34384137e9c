//! Invariants of the simulation: those that hold at any time, and those that hold at the end.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use janua_base::codec;
use janua_base::records::Records;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;

use super::damage::has_stray_record;
use super::history::History;
use super::logic::{MARKS, mark};
use super::machine::{Machine, RunningNode, RunningNodes};
use crate::Shard;
use crate::raft::LogId;

/// Observations so far.
#[derive(Default)]
pub struct Checker {
    /// Leader of each term.
    leaders: BTreeMap<u64, u64>,
    /// Entry applied at each index, and the digest of the tree after it.
    applied: BTreeMap<u64, (LogId, u128)>,
    /// Nodes that have had a bad replica.
    faulty: BTreeSet<u64>,
    /// Nodes that a recovery has removed.
    pub ignored: BTreeSet<u64>,
    /// True once a machine has applied an entry differently.
    pub expects_differences: bool,
}

impl Checker {
    /// Checks all running nodes: each term has one leader, and trees at the same index are equal.
    pub fn look(&mut self, running_nodes: &RunningNodes) {
        let nodes = running_nodes.lock();
        for (id, node) in nodes.iter() {
            if self.ignored.contains(id) {
                continue;
            }
            self.look_at_leadership(*id, node.shard());
            if has_stray_record(node) {
                self.faulty.insert(*id);
            } else {
                assert!(
                    self.faulty.contains(id) || !node.shard().has_lost(),
                    "sound node {id} has lost a dispute"
                );
                self.look_at_tree(*id, node.shard());
            }
        }
    }

    /// Forgets the applied entries, some of which only lost nodes may have had.
    pub fn forget_entries(&mut self) {
        self.applied.clear();
    }

    fn look_at_leadership(&mut self, id: u64, shard: &Shard) {
        let Some(running) = shard.running() else { return };
        let metrics = running.metrics.borrow_watched();
        if metrics.state == ServerState::Leader {
            let term = metrics.current_term;
            let leader = *self.leaders.entry(term).or_insert(id);
            assert_eq!(leader, id, "two leaders of term {term}");
        }
    }

    /// Checks that a node has no lease once a later term has a leader. The clock of a suspended
    /// machine advances only when it resumes.
    pub fn look_at_lease(&self, machine: &Machine, now: u64) {
        let node = machine
            .running_node()
            .filter(|_| !machine.is_hung(now) && !self.ignored.contains(&machine.node));
        let Some(term) = node.and_then(|node| node.lease_term()) else { return };
        let later = self.leaders.range(term + 1..).next();
        assert_eq!(later, None, "a lease has outlasted its term {term}");
    }

    fn look_at_tree(&mut self, id: u64, shard: &Shard) {
        let Ok(tree) = shard.core.tree() else { return };
        let meta = tree.meta();
        let Some(applied) = meta.last_applied else { return };
        let present = (applied, meta.digest.0);
        let seen = *self.applied.entry(applied.index).or_insert(present);
        assert_eq!(seen, present, "the tree of node {id} differs at {}", applied.index);
        let is_known = shard.differing_nodes().iter().all(|other| self.ignored.contains(other));
        assert!(is_known || self.expects_differences, "node {id} reports a difference");
    }

    /// Returns the number of terms with a leader.
    pub fn terms(&self) -> usize {
        self.leaders.len()
    }
}

/// A shard stops for good only when its disk has failed, or when other nodes have to reject it.
pub fn look_at_shard(machine: &Machine) {
    if let Some(reason) = machine.why_its_shard_has_stopped() {
        assert!(
            machine.disk.is_troubled() || machine.is_mistaken,
            "the shard of node {} has stopped: {reason}",
            machine.node
        );
    }
}

/// Checks whether these nodes have equal state and no pending work.
pub fn have_converged(nodes: &[RunningNode]) -> bool {
    let ends: BTreeSet<_> = nodes.iter().map(|node| end(node.shard())).collect();
    let runs = |node: &RunningNode| node.shard().running().is_some() && node.health().is_ready();
    ends.len() == 1 && nodes.iter().all(runs)
}

fn end(shard: &Shard) -> (Option<u64>, Option<u64>, u128) {
    let meta = shard.core.tree().map(|tree| tree.meta()).unwrap_or_default();
    let last = shard.core.log.last().map(|last| last.index);
    (last, meta.last_applied.map(|applied| applied.index), meta.digest.0)
}

/// Checks the final state of these nodes, which are all voters.
pub fn check_end(nodes: &[RunningNode], history: &History) {
    let shards: Vec<&Arc<Shard>> = nodes.iter().map(RunningNode::shard).collect();
    same_voters(&shards);
    same_logs(&shards);
    for shard in &shards {
        marked_once(shard, history);
    }
    if let Some(key) = history.unexplained() {
        panic!("the history of key {key} is not linearizable:\n{}", history.describe(Some(key)));
    }
}

fn same_voters(shards: &[&Arc<Shard>]) {
    let voters = |shard: &&Arc<Shard>| -> BTreeSet<u64> {
        let running = shard.running().expect("a shard that runs");
        running.metrics.borrow_watched().membership_config.voter_ids().collect()
    };
    let sets: BTreeSet<_> = shards.iter().map(voters).collect();
    assert_eq!(sets.len(), 1, "more than one voter set: {sets:?}");
}

/// Checks that entries at the same index are equal in all logs.
fn same_logs(shards: &[&Arc<Shard>]) {
    let mut seen: BTreeMap<u64, Vec<u8>> = BTreeMap::new();
    for shard in shards {
        for entry in shard.core.log.entries(0, u64::MAX).expect("a whole log") {
            let bytes = codec::encode(&entry).expect("an encoding");
            let index = entry.log_id.index;
            let first = seen.entry(index).or_insert_with(|| bytes.clone());
            assert_eq!(*first, bytes, "two logs differ at {index}");
        }
    }
}

/// Checks that every acknowledged write was applied exactly once.
fn marked_once(shard: &Shard, history: &History) {
    let tree = shard.core.tree().expect("a tree");
    for value in history.written() {
        let marked = tree.get(&mark(value)).expect("a read");
        assert!(marked.is_some(), "write {value} was acknowledged, and is lost");
    }
    let visited = tree.scan(MARKS, None, &mut |key, times| {
        let times: u64 = codec::decode(times).expect("a number");
        assert_eq!(times, 1, "an operation was carried out {times} times: {key:?}");
        ControlFlow::Continue(())
    });
    visited.expect("a scan");
}
