//! Rebuild of this node's bad replicas from their leaders.
//!
//! Decision: while the nodes run different releases, a replica that differs from the majority is not
//! replaced, and continues to serve. The majority may run the release with the bug, and would overwrite the
//! only correct copy.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::join_all;
use janua_base::ids::ShardId;
use janua_engine::Shard;
use janua_state::cluster::NodeState;
use tokio::time::{Instant, MissedTickBehavior, interval};

use super::Inner;
use super::control::{ControlRequest, ControlResponse};

/// Interval at which the replicas are checked.
const CHECK: Duration = Duration::from_millis(500);
/// Minimum time between two rebuilds of a replica. A faulty machine may damage each new copy.
const PAUSE: Duration = Duration::from_secs(30);

/// Runs until it is aborted.
pub async fn run(inner: Arc<Inner>) {
    join_all(inner.shards.iter().map(|shard| watch(&inner, shard))).await;
}

async fn watch(inner: &Arc<Inner>, shard: &Shard) {
    let mut checks = interval(CHECK);
    let mut next_rebuild = Instant::now();
    checks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    let mut leader = None;
    loop {
        checks.tick().await;
        // A stopped replica has no leader, and a leader without a commit is not announced.
        leader = leader.max(shard.known_leader()).max(inner.link.leader_of(shard.id()));
        if shard.is_disputed() && inner.has_one_program_version() {
            shard.decide_by_witnesses();
        }
        if shard.is_replaceable_loser(&inner.link) {
            shard.quarantine("the witnesses or the operator have chosen other records".into());
        }
        if shard.quarantine_reason().is_none() {
            continue;
        }
        let own = inner.clone();
        let id = shard.id();
        let is_due = Instant::now() >= next_rebuild;
        shard
            .remove_replica(async move { is_due && own.may_rebuild(id, leader).await }.boxed())
            .await;
        if shard.quarantine_reason().is_none() {
            next_rebuild = Instant::now() + PAUSE;
        }
    }
}

impl Inner {
    fn has_one_program_version(&self) -> bool {
        let nodes = self.known.borrow().clone().unwrap_or_default();
        let own = self.announcement().version.program;
        nodes.iter().all(|node| node.state == NodeState::Removed || node.version.program == own)
    }

    async fn may_rebuild(&self, shard: ShardId, leader: Option<(u64, u64)>) -> bool {
        let Some((_, leader)) = leader else { return false };
        let voted_term = self.shards.shard(shard).voted_term();
        let response = self.call(leader, &ControlRequest::AllowRebuild { shard, voted_term }).await;
        matches!(response, Some(ControlResponse::Done))
    }
}
