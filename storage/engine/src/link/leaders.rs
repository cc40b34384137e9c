//! Leaders of the shards, as the nodes report them in their pings, and nodes that must not lead.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::sync::atomic::Ordering;

use janua_base::ids::ShardId;
use tokio::sync::watch;

use super::Link;
use super::wire::Outgoing;
use crate::shard::Shard;

impl Link {
    /// Checks whether the clock and the disk of this node allow it to lead a shard beside other voters.
    pub fn may_lead(&self, shard: &Shard) -> bool {
        self.is_fit_to_lead() && (self.clock.is_confirmed() || self.confirm_clock(shard))
    }

    fn is_fit_to_lead(&self) -> bool {
        !self.clock.is_deviating()
            && !self.is_stalled()
            && !self.is_out_of_space.load(Ordering::Relaxed)
    }

    /// Checks whether a quorum of the shard's voters has confirmed the clock since the start.
    fn confirm_clock(&self, shard: &Shard) -> bool {
        let confirms = |voters: &BTreeSet<u64>| {
            self.clock.confirm_for_shard(&(voters - &BTreeSet::from([self.node])))
        };
        let is_confirmed =
            shard.is_clock_confirmed.load(Ordering::Relaxed) || shard.voters().iter().any(confirms);
        shard.is_clock_confirmed.fetch_or(is_confirmed, Ordering::Relaxed);
        is_confirmed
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
        let may_lead = self.is_fit_to_lead() && self.clock.is_confirmed_for_any();
        let leaving = self.is_stopping() || !may_lead;
        Outgoing::Ping { leaving, leads: self.leads(), writes: self.durable_writes() }
    }

    pub(super) fn record_leaders(&self, node: u64, leaving: bool, leads: &[(u16, u64)]) {
        if leaving != self.is_leaving(node) {
            let mut all = self.leaving.write();
            _ = if leaving { all.insert(node) } else { all.remove(&node) };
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
