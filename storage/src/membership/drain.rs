//! End of a node's removal. Once its replicas have moved, the node reports that it is not ready. The leader of shard 0
//! removes it after a delay, since a removed node cannot forward requests.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use janua_base::ids::ShardId;
use janua_state::cluster::{NodeState, Remove};
use tokio::time::{Instant, sleep};

use super::control::Report;
use super::run::NOW_AND_THEN;
use super::{Inner, leader_of};

/// Interval at which draining nodes are checked.
const CHECK: Duration = Duration::from_millis(500);

/// Runs until it is aborted.
pub async fn run(inner: Arc<Inner>) {
    let mut nodes = inner.known.subscribe();
    let mut leadership = inner.shards.shard(ShardId(0)).leadership();
    // Times at which draining nodes first had no replica.
    let mut drained = BTreeMap::new();
    loop {
        let mut present = nodes.borrow_and_update().as_deref().cloned().unwrap_or_default();
        present.retain(|node| node.state != NodeState::Removed);
        let leads = leadership.borrow_and_update().leads;
        let draining = present.iter().filter(|node| node.state == NodeState::Draining);
        let watched: Vec<u64> =
            draining.map(|node| node.id).filter(|id| leads || *id == inner.me()).collect();
        drained.retain(|node, _| watched.contains(node));
        let reports = if watched.is_empty() { Vec::new() } else { inner.reports(&present).await };
        for &node in watched.iter().filter(|node| inner.has_no_replica(**node, &reports)) {
            let since = drained.entry(node).or_insert_with(Instant::now);
            let is_due = since.elapsed() >= inner.options.removal_delay + CHECK;
            if leads && (is_due || !inner.link.is_up(node)) {
                match inner.propose(&Remove { node }).await {
                    Ok(()) => tracing::info!(node, "a node has left the cluster"),
                    Err(error) => tracing::debug!(%error, "the removal of a node will be retried"),
                }
            }
        }
        inner.is_drained.store(drained.contains_key(&inner.me()), Ordering::Relaxed);
        tokio::select! {
            _ = nodes.changed() => {}
            changed = leadership.changed() => if changed.is_err() { return },
            () = sleep(if watched.is_empty() { NOW_AND_THEN } else { CHECK }) => {}
        }
    }
}

impl Inner {
    /// Checks whether no group needs a node. It follows shard 0 until its removal.
    fn has_no_replica(&self, node: u64, reports: &[(u64, Report)]) -> bool {
        self.shards.iter().all(|shard| {
            let Some((_, members)) = leader_of(reports, shard.id()) else { return false };
            let follows = shard.id().0 != 0 && members.learners.contains(&node);
            members.changing.is_none() && !members.voters.contains(&node) && !follows
        })
    }
}
