//! Leaders of the shards, as the nodes report them in their pings, and nodes that must not lead.

use std::collections::BTreeMap;
use std::sync::Weak;
use std::sync::atomic::Ordering;

use janua_base::ids::ShardId;
use tokio::sync::watch;

use super::Link;
use super::wire::Outgoing;
use crate::members::LOST;
use crate::shard::Shard;

impl Link {
    /// Checks whether the clock and the disk of this node allow it to lead groups of several nodes.
    pub fn may_lead(&self) -> bool {
        self.clock.is_confirmed()
            && !self.clock.is_deviating()
            && !self.is_stalled()
            && !self.is_out_of_space.load(Ordering::Relaxed)
    }

    /// Sets whether this node leaves the leadership to nodes with more disk space.
    pub fn set_out_of_space(&self, is_out: bool) {
        if self.is_out_of_space.swap(is_out, Ordering::Relaxed) != is_out {
            self.changed();
        }
    }

    /// Checks whether the log of this node waits for its disk.
    pub fn is_stalled(&self) -> bool {
        self.is_stalled.load(Ordering::Relaxed)
    }

    /// Sets whether the log of this node waits for its disk.
    pub fn set_stalled(&self, stalled: bool) {
        if self.is_stalled.swap(stalled, Ordering::Relaxed) != stalled {
            if !stalled {
                self.record_own_loss();
            }
            self.changed();
        }
    }

    /// Checks whether a node has announced that it is about to stop, or must not lead.
    pub fn is_leaving(&self, node: u64) -> bool {
        self.leaving.read().contains(&node)
    }

    /// Checks whether a node responds and may lead.
    pub fn can_take_over(&self, node: u64) -> bool {
        self.is_up(node) && !self.is_leaving(node)
    }

    /// Checks whether any other node responds and may lead.
    pub fn has_successor(&self) -> bool {
        let peers: Vec<u64> = self.peers.lock().keys().copied().collect();
        peers.into_iter().any(|node| self.can_take_over(node))
    }

    /// Announces that this node is about to stop.
    pub fn leave(&self) {
        self.is_leaving.store(true, Ordering::Relaxed);
    }

    /// Checks whether this node has announced that it is about to stop.
    pub fn is_stopping(&self) -> bool {
        self.is_leaving.load(Ordering::Relaxed)
    }

    /// Returns the latest term of a shard and its leader, as reported by the leaders.
    pub fn leader_of(&self, shard: ShardId) -> Option<(u64, u64)> {
        self.leaders.read().get(&shard).copied()
    }

    /// Subscribes to changes of leaders and connections.
    pub fn leader_changes(&self) -> watch::Receiver<u64> {
        self.leader_changes.subscribe()
    }

    /// Returns the reason why this node cannot forward requests to the leader of a shard of which it
    /// has no replica.
    pub fn leader_problem(&self, shard: &Shard) -> Option<String> {
        if shard.is_member() || self.peers.lock().is_empty() {
            return None;
        }
        let id = shard.id();
        let Some((_, leader)) = self.leader_of(id) else {
            return Some(format!("no node reports that it leads shard {id}"));
        };
        let peer = self.peers.lock().get(&leader).cloned();
        let is_lost = peer.is_none_or(|peer| peer.is_lost_for(LOST + peer.margin()));
        (leader != self.node && is_lost)
            .then(|| format!("node {leader}, the leader of shard {id}, cannot be reached"))
    }

    /// Returns shard and term of each shard that this node leads.
    fn leads(&self) -> Vec<(u16, u64)> {
        let shards = self.shards.get().into_iter().flatten().filter_map(Weak::upgrade);
        shards
            .filter_map(|shard| {
                let leadership = shard.leadership.borrow();
                leadership.leads.then_some((shard.id().0, leadership.term))
            })
            .collect()
    }

    pub(super) fn ping(&self) -> Outgoing {
        let leaving = self.is_leaving.load(Ordering::Relaxed) || !self.may_lead();
        Outgoing::Ping { leaving, leads: self.leads(), writes: self.durable_writes() }
    }

    pub(super) fn record_leaders(&self, node: u64, leaving: bool, leads: &[(u16, u64)]) {
        if leaving != self.is_leaving(node) {
            let mut all = self.leaving.write();
            _ = if leaving { all.insert(node) } else { all.remove(&node) };
        }
        for (shard, term) in leads {
            if let Some(shard) = self.shard(*shard) {
                shard.record_claim(*term);
            }
        }
        let stale = |leaders: &BTreeMap<ShardId, (u64, u64)>| {
            leads.iter().any(|(shard, term)| leaders.get(&ShardId(*shard)) < Some(&(*term, node)))
        };
        if stale(&self.leaders.read()) {
            let mut leaders = self.leaders.write();
            for (shard, term) in leads {
                let known = leaders.entry(ShardId(*shard)).or_default();
                *known = (*known).max((*term, node));
            }
            drop(leaders);
            self.move_on();
        }
    }
}
