//! Condition of each node, as it reports it in its pongs: the progress of its replicas, and its speed.
//!
//! Decision: the condition travels in pongs, which never queue behind log entries. Otherwise the report about
//! a lagging replica would itself be delayed by that replica's backlog.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use janua_base::ids::ShardId;
use serde::{Deserialize, Serialize};

use super::digests::DigestReports;
use super::probation::{Probations, ReportedProbation};
use super::{Link, Peer};
use crate::members::LOST;
use crate::shard::Shard;

/// Upper limit of the exchange time, so that one very slow node hides no failure for long.
const MAX_EXCHANGE_TIME: Duration = Duration::from_secs(1);

/// Condition of a node.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Condition {
    /// Shard, term and applied position of each shard that the node serves as its leader.
    serves: Vec<(ShardId, u64, u64)>,
    /// Connected nodes that serve a shard.
    leaders: Vec<u64>,
    /// Shards whose replicas have caught up.
    caught_up: Vec<ShardId>,
    /// Round trips to the connected nodes.
    round_trips: BTreeMap<u64, Duration>,
    /// Usual duration of a write to the log.
    sync_time: Duration,
    probations: Vec<ReportedProbation>,
    /// Digests of the replicas; only some pongs contain them.
    digests: Option<DigestReports>,
}

/// Conditions of the nodes, as known by this one.
#[derive(Default)]
pub(super) struct Conditions {
    /// Last condition of each connected node.
    reported: BTreeMap<u64, Condition>,
    /// Usual duration of a write to this node's log.
    sync_time: Duration,
    pub probations: Probations,
}

impl Conditions {
    fn leaders(&self) -> impl Iterator<Item = u64> {
        self.reported.iter().filter(|(_, node)| !node.serves.is_empty()).map(|(id, _)| *id)
    }
}

impl Link {
    /// Returns a leader that a peer reaches, and that this node has lost for longer than a failover takes.
    pub fn unreached_leader(&self) -> Option<u64> {
        let leaders: BTreeSet<u64> = {
            let conditions = self.conditions.lock();
            conditions.reported.values().flat_map(|node| &node.leaders).copied().collect()
        };
        let peers = self.peers.lock();
        let is_lost = |peer: &Arc<Peer>| peer.is_lost_for(LOST + peer.margin());
        leaders.into_iter().find(|leader| peers.get(leader).is_some_and(is_lost))
    }

    /// Checks whether a node is connected, and its replica of a shard has caught up.
    pub fn has_caught_up(&self, node: u64, shard: &Shard) -> bool {
        if node == self.node {
            return shard.has_caught_up();
        }
        let conditions = self.conditions.lock();
        conditions.reported.get(&node).is_some_and(|node| node.caught_up.contains(&shard.id()))
    }

    /// Returns the duration of a commit if a node led these voters: a write to its disk, and a round
    /// trip to a quorum. `None` if it reaches no quorum.
    ///
    /// Decision: both nodes of a pair measure their round trip, and the lower value counts. A leader's pings
    /// can be delayed by the entries that it sends, so it would otherwise look slower than its followers.
    pub fn commit_time(&self, node: u64, voters: &BTreeSet<u64>) -> Option<Duration> {
        let own = self.speed();
        let conditions = self.conditions.lock();
        let of = |node| if node == self.node { Some(&own) } else { conditions.reported.get(&node) };
        let measured = |from: u64, to: u64| of(from)?.round_trips.get(&to).copied();
        let others = voters.iter().filter_map(|other| {
            let there = measured(node, *other)?;
            Some(there.min(measured(*other, node).unwrap_or(there)))
        });
        let mut round_trips: Vec<_> = others.chain([Duration::ZERO]).collect();
        round_trips.sort_unstable();
        Some(round_trips.get(voters.len() / 2)?.saturating_add(of(node)?.sync_time))
    }

    /// Sets the usual duration of a write to this node's log.
    pub fn set_sync_time(&self, time: Duration) {
        self.conditions.lock().sync_time = time;
    }

    /// Returns the duration of a request that the slowest other node writes to its disk.
    pub fn exchange_time(&self) -> Duration {
        let conditions = self.conditions.lock();
        let times = conditions.reported.values().filter_map(|node| {
            Some(node.round_trips.get(&self.node)?.saturating_add(node.sync_time))
        });
        times.max().unwrap_or_default().min(MAX_EXCHANGE_TIME)
    }

    /// Returns the condition of this node, for the pong with this number on its connection.
    pub(super) fn condition(&self, pong: u64) -> Box<Condition> {
        let mut condition = Box::new(self.speed());
        condition.probations = self.conditions.lock().probations.report();
        condition.leaders = self.conditions.lock().leaders().collect();
        condition.digests = self.digests(pong);
        for shard in self.all_shards().filter(|shard| shard.has_caught_up()) {
            condition.caught_up.push(shard.id());
            let term = shard.leadership.borrow().term;
            if shard.serves() {
                condition.serves.push((shard.id(), term, shard.next_index()));
            }
        }
        condition
    }

    pub(super) fn record_condition(&self, node: u64, condition: Condition) {
        for (shard, term, position) in &condition.serves {
            if let Some(shard) = self.shard(shard.0) {
                shard.record_leader_position(*term, *position);
            }
        }
        if let Some(digests) = &condition.digests {
            self.compare_digests(node, digests);
        }
        {
            let mut conditions = self.conditions.lock();
            conditions.probations.adopt(&condition.probations);
            conditions.reported.insert(node, condition);
        }
        let time = self.exchange_time();
        self.all_shards().for_each(|shard| shard.set_exchange_time(time));
    }

    /// Records the start or the end of the connection to a node.
    pub(super) fn record_connection(&self, node: u64, is_up: bool) {
        // The node may return with other replicas.
        self.compare_digests(node, &DigestReports::new());
        let nodes = self.peers.lock().len() + 1;
        let mut conditions = self.conditions.lock();
        if is_up {
            conditions.probations.record_return(node, nodes);
        } else {
            conditions.reported.remove(&node);
            conditions.probations.record_absence(node);
        }
    }

    /// Returns a condition that has only the speed of this node.
    fn speed(&self) -> Condition {
        let peers: Vec<u64> = self.peers.lock().keys().copied().collect();
        let round_trips = peers.into_iter().filter_map(|node| Some((node, self.round_trip(node)?)));
        let round_trips = round_trips.collect();
        Condition { round_trips, sync_time: self.conditions.lock().sync_time, ..Default::default() }
    }

    pub(super) fn all_shards(&self) -> impl Iterator<Item = Arc<Shard>> {
        self.shards.get().into_iter().flatten().filter_map(Weak::upgrade)
    }
}
