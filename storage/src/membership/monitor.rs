//! The cluster as one node observes it: reachable nodes, lost quorums and elections. It needs no quorum.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use janua_engine::Shard;
use janua_state::cluster::{Node, NodeState};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, timeout};

use super::placement::Placement;
use super::zones::Zones;
use super::{Inner, Membership};

/// Maximum time between two observations.
const INTERVAL: Duration = Duration::from_millis(500);
/// Time after a lost connection to a leader within which an election counts as its result.
const FAILOVER: Duration = Duration::from_secs(5);
/// Time without a serving leader after which a shard has no quorum, although its voters seem to be reachable. Their
/// replicas may be in quarantine, or the planned voters may not vote yet.
const LEADERLESS: Duration = Duration::from_secs(15);
/// Number of elections that are kept.
pub(super) const MAX_ELECTIONS: usize = 50;

/// The view of one node.
#[derive(Debug, Clone)]
pub struct LocalView {
    /// Id of the observing node.
    pub node: u64,
    /// The nodes, without removed ones.
    pub nodes: Vec<Reachability>,
    /// Shards of which no majority of voters is reachable, or that have had no leader for long.
    pub without_quorum: Vec<ShardId>,
}

/// A node, and the connection to it.
#[derive(Debug, Clone)]
pub struct Reachability {
    pub node: Node,
    pub is_reachable: bool,
    /// Last time at which it was reachable; `None` if it never was since the observer's start.
    pub last_seen: Option<Timestamp>,
    /// The usual round trip to another node that is reachable.
    pub round_trip: Option<Duration>,
    /// Time before which leadership does not return to it.
    pub probation_ends: Option<Timestamp>,
}

/// A change of the leader of a shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Election {
    pub at: Timestamp,
    pub shard: ShardId,
    pub term: u64,
    /// The former leader, if the observer has seen one.
    pub from: Option<u64>,
    pub to: u64,
    pub cause: ElectionCause,
}

/// Cause of an election. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ElectionCause {
    /// The shard had no leader when its nodes started.
    Start,
    /// The former leader stopped responding.
    Failure,
    /// The former leader transferred its leadership.
    Transfer,
}

/// The observations since the start of the process.
#[derive(Default)]
pub(super) struct Observations {
    last_seen: BTreeMap<u64, Timestamp>,
    /// Start of the present absence of each node.
    unreachable_since: BTreeMap<u64, Instant>,
    /// Start of the present time without a serving leader, for each shard.
    leaderless_since: BTreeMap<ShardId, Instant>,
    /// Last known term and leader of each shard.
    leaders: BTreeMap<ShardId, (u64, u64)>,
    /// Start of the present loss of each quorum.
    lost_since: BTreeMap<ShardId, Instant>,
    /// All replicas of this node have caught up once.
    has_started: bool,
    /// The last elections, oldest first.
    pub elections: VecDeque<Election>,
}

impl Membership {
    /// Returns the view of this node at once.
    pub fn local_view(&self) -> LocalView {
        // The others refuse a removed node. A report of a lost quorum would lead the operator to a needless recovery.
        if self.is_removed() {
            return LocalView {
                node: self.inner.me(),
                nodes: Vec::new(),
                without_quorum: Vec::new(),
            };
        }
        self.inner.observe()
    }

    /// Returns the number of zones, and of the shards whose majority is in one of them.
    pub fn zone_counts(&self) -> (usize, usize) {
        let nodes = self.nodes().unwrap_or_default();
        let zones = Zones::new(&nodes);
        let voters = self.inner.shards.iter().map(|shard| self.inner.voters(shard, &nodes));
        (zones.count(), voters.filter_map(|voters| zones.majority(&voters)).count())
    }
}

/// Runs until it is aborted.
pub async fn run(inner: Arc<Inner>) {
    let mut connections = inner.link.leader_changes();
    loop {
        connections.mark_unchanged();
        inner.shards.wake_idle_thread();
        inner.observe();
        inner.start_problem();
        // A change and a timeout have the same effect.
        drop(timeout(INTERVAL, connections.changed()).await);
    }
}

/// Returns the number of further failures that a group survives; `None` if it has no quorum. During a change both
/// sets of voters need one.
pub(super) fn tolerated_failures(
    voters: &[BTreeSet<u64>],
    is_up: impl Fn(u64) -> bool,
) -> Option<usize> {
    let spare = |set: &BTreeSet<u64>| {
        set.iter().filter(|node| is_up(**node)).count().checked_sub(set.len() / 2 + 1)
    };
    voters.iter().map(spare).min().unwrap_or(Some(0))
}

/// Returns the time for which a condition has held, if it holds.
fn duration<K: Ord>(starts: &mut BTreeMap<K, Instant>, key: K, holds: bool) -> Option<Duration> {
    if holds {
        return Some(starts.entry(key).or_insert_with(Instant::now).elapsed());
    }
    starts.remove(&key);
    None
}

impl Inner {
    /// Returns the time for which this node has not reached another one, if it does not now.
    pub(super) fn unreachable_for(&self, node: u64) -> Option<Duration> {
        let is_up = self.link.is_up(node);
        duration(&mut self.observations.lock().unreachable_since, node, !is_up)
    }

    /// Updates the observations, and returns the present view.
    pub(super) fn observe(&self) -> LocalView {
        let known = self.known.borrow().clone().unwrap_or_default();
        let nodes = self.observe_nodes(&known);
        let mut view = LocalView { node: self.me(), nodes, without_quorum: Vec::new() };
        let now = self.link.clock().now();
        let mut observations = self.observations.lock();
        for shard in self.shards.iter() {
            self.observe_leader(shard, &mut observations, now);
            let voters = self.voters(shard, &known);
            let leaderless =
                duration(&mut observations.leaderless_since, shard.id(), !shard.is_served());
            let has_majority = tolerated_failures(&voters, |node| self.link.is_up(node)).is_some();
            let has_quorum = has_majority && leaderless < Some(LEADERLESS);
            let lost = duration(&mut observations.lost_since, shard.id(), !has_quorum);
            shard.set_quorum_lost(lost >= Some(self.options.quorum_timeout));
            view.without_quorum.extend((!has_quorum).then(|| shard.id()));
        }
        view
    }

    /// Reports the replicas that a starting node waits for: all that are placed on it, also those that it
    /// has yet to receive, unless their shards have no quorum or are disputed.
    /// After they have caught up once, the engine reports those that fall behind.
    pub(super) fn start_problem(&self) -> Option<String> {
        if self.observations.lock().has_started {
            return None;
        }
        let nodes = self.known.borrow().clone().unwrap_or_default();
        let has_placement = self.shard_map.borrow().topology.members.contains_key(&self.me());
        let is_placed = |shard: &Shard| {
            Placement::new(&self.shard_map.borrow(), &nodes, shard.id()).holds(self.me())
        };
        let behind = self.shards.iter().filter(|shard| {
            !shard.has_caught_up() && !shard.has_lost_quorum() && shard.apply_failure().is_none()
        });
        let count = behind
            .filter(|shard| !shard.is_disputed() && (!has_placement || is_placed(shard)))
            .count();
        let has_started = count == 0 && self.shards.iter().any(|shard| shard.is_served());
        self.observations.lock().has_started |= has_started;
        (count > 0).then(|| format!("the node is catching up: {count} of its replicas are behind"))
    }

    /// Returns the connections to the nodes that were not removed.
    pub(super) fn observe_nodes(&self, nodes: &[Node]) -> Vec<Reachability> {
        let now = self.link.clock().now();
        let mut observations = self.observations.lock();
        let observe = |node: &Node| {
            let is_reachable = self.link.is_up(node.id);
            duration(&mut observations.unreachable_since, node.id, !is_reachable);
            if is_reachable {
                observations.last_seen.insert(node.id, now);
            }
            let last_seen = observations.last_seen.get(&node.id).copied();
            let round_trip = self.link.round_trip(node.id).filter(|_| node.id != self.me());
            let probation_ends = self.link.probation(node.id).map(|time| now.after(time));
            Reachability { node: node.clone(), is_reachable, round_trip, last_seen, probation_ends }
        };
        nodes.iter().filter(|node| node.state != NodeState::Removed).map(observe).collect()
    }

    /// Returns the voters of a shard: those of this node's replica, or else the planned ones.
    pub(super) fn voters(&self, shard: &Shard, nodes: &[Node]) -> Vec<BTreeSet<u64>> {
        let place = Placement::new(&self.shard_map.borrow(), nodes, shard.id());
        let actual = shard.voters();
        // A replica that has left its group no longer learns of changes.
        let is_current =
            !actual.is_empty() && (place.holds(self.me()) || shard.known_leader().is_some());
        if is_current || place.voters.is_empty() { actual } else { vec![place.voters] }
    }

    fn observe_leader(&self, shard: &Shard, observations: &mut Observations, at: Timestamp) {
        let Some((term, to)) = shard.known_leader().max(self.link.leader_of(shard.id())) else {
            return;
        };
        let before = observations.leaders.get(&shard.id()).copied();
        if before.is_some_and(|(known, _)| known >= term) {
            return;
        }
        observations.leaders.insert(shard.id(), (term, to));
        let cause = match before {
            // This election may have happened long before the start of this node.
            None if to != self.me() => return,
            None => ElectionCause::Start,
            Some((term, from)) if self.has_transferred(shard, term, from) && from != to => {
                ElectionCause::Transfer
            }
            Some(_) => ElectionCause::Failure,
        };
        let from = before.map(|(_, leader)| leader);
        if cause == ElectionCause::Failure && from == Some(self.me()) && to != self.me() {
            self.link.record_own_loss();
        }
        if observations.elections.len() == MAX_ELECTIONS {
            observations.elections.pop_front();
        }
        observations.elections.push_back(Election { at, shard: shard.id(), term, from, to, cause });
    }

    /// True if a leader has ended its term by a transfer. For another node, this follows from its connection.
    fn has_transferred(&self, shard: &Shard, term: u64, leader: u64) -> bool {
        if leader == self.me() {
            return shard.has_transferred_in(term);
        }
        let recently = Instant::now().checked_sub(FAILOVER).unwrap_or_else(Instant::now);
        self.link.is_leaving(leader) || !self.link.is_lost_since(leader, recently)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_set_of_voters_needs_a_majority() {
        let of = |sets: &[&[u64]], down: &[u64]| {
            let sets: Vec<BTreeSet<u64>> =
                sets.iter().map(|set| set.iter().copied().collect()).collect();
            tolerated_failures(&sets, |node| !down.contains(&node))
        };
        assert_eq!(of(&[&[1]], &[2]), Some(0));
        assert_eq!(of(&[&[1, 2, 3]], &[]), Some(1));
        assert_eq!(of(&[&[1, 2, 3]], &[3]), Some(0));
        assert_eq!(of(&[&[1, 2, 3]], &[2, 3]), None);
        assert_eq!(of(&[&[1, 2, 3, 4, 5]], &[5]), Some(1));
        assert_eq!(of(&[&[1, 2, 3], &[3, 4, 5]], &[4, 5]), None);
    }
}
