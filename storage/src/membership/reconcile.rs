//! Reconciliation of a shard with its placement, one task for each shard. On the leader it changes
//! the group, one step at a time. On a removed node it deletes the replica.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::join_all;
use janua_base::ids::ShardId;
use janua_engine::{Members, Shard, Unavailable};
use janua_state::cluster::Node;
use tokio::time::{Instant, sleep};

use super::Inner;
use super::control::{ControlRequest, ControlResponse};
use super::leader_choice::LeaderChoice;
use super::placement::{self, ClusterView, Placement, Step};
use super::run::{NOW_AND_THEN, SOON};

/// Time until the next check, when something else has to happen first.
const NEXT_CHECK: Duration = Duration::from_millis(250);
/// Interval at which a replica without a placement is checked for its removal.
const ORPHAN_CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Interval at which a leader compares itself with the other voters.
const LEADER_CHECK: Duration = Duration::from_secs(1);
/// Minimum and maximum pause before another transfer to a node that did not take over; it doubles
/// each time.
const BACKOFF: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(8));

/// State of a group that this node leads.
struct LedGroup {
    term: u64,
    choice: LeaderChoice,
    /// Nodes that did not take over, with the pause before the next attempt and its start.
    failed: BTreeMap<u64, (Duration, Instant)>,
}

/// Runs until it is aborted.
pub async fn reconcile(inner: Arc<Inner>, shard: Arc<Shard>) {
    let mut nodes = inner.known.subscribe();
    let mut rebalances = inner.rebalances.subscribe();
    let mut shard_map = inner.shard_map.subscribe();
    let mut leadership = shard.leadership();
    let mut leader_changes = inner.link.leader_changes();
    let mut led = None;
    loop {
        let rebalance_requested = rebalances.has_changed().unwrap_or(false);
        rebalances.mark_unchanged();
        leadership.mark_unchanged();
        leader_changes.mark_unchanged();
        shard_map.mark_unchanged();
        let known = nodes.borrow_and_update().clone().unwrap_or_default();
        let wait = inner.reconcile_shard(&shard, &known, &mut led, rebalance_requested).await;
        tokio::select! {
            // The senders live as long as this task.
            _ = nodes.changed() => {}
            _ = leader_changes.changed() => {}
            _ = shard_map.changed() => {}
            _ = rebalances.changed() => rebalances.mark_changed(),
            changed = leadership.changed() => if changed.is_err() { return },
            () = sleep(wait) => {}
        }
    }
}

impl Inner {
    /// Performs the next step for a shard, and returns the time until the next check.
    async fn reconcile_shard(
        self: &Arc<Self>,
        shard: &Shard,
        nodes: &[Node],
        led: &mut Option<LedGroup>,
        rebalance_requested: bool,
    ) -> Duration {
        let place = Placement::new(&self.shard_map.borrow(), nodes, shard.id());
        let placed = place.voters.is_empty() || place.holds(self.me());
        shard.set_placed_here(placed);
        let Some(members) = shard.members() else {
            *led = None;
            if placed {
                return NOW_AND_THEN;
            }
            self.remove_replica(shard).await;
            return ORPHAN_CHECK_INTERVAL;
        };
        let new_group = || LedGroup {
            term: members.term,
            choice: LeaderChoice::new(),
            failed: BTreeMap::new(),
        };
        let led = led.get_or_insert_with(new_group);
        if led.term != members.term {
            *led = new_group();
        }
        self.step(shard, &members, place, led, rebalance_requested).await
    }

    async fn step(
        &self,
        shard: &Shard,
        members: &Members,
        mut place: Placement,
        led: &mut LedGroup,
        rebalance_requested: bool,
    ) -> Duration {
        let step = {
            let losers = shard.findings().losers();
            let failed =
                |node| led.failed.get(&node).is_some_and(|(wait, at)| at.elapsed() < *wait);
            let view = ClusterView {
                responds: &|node| self.link.can_take_over(node),
                has_responded: &|node| shard.has_recent_response(node),
                can_lead: &|node| shard.has_recent_response(node) && !failed(node),
                has_caught_up: &|node| {
                    self.link.has_caught_up(node, shard) && !losers.contains(&node)
                },
                must_not_lead: !self.link.may_lead(shard),
            };
            place.leader =
                led.choice.update(&self.link, shard, members, &place, &view, rebalance_requested);
            if shard.is_disputed() {
                place.keep(members);
            }
            placement::next(self.me(), members, &place, &view)
        };
        match step {
            Step::Settled if led.choice.has_successor() => return NEXT_CHECK,
            Step::Settled if members.voters.len() > 1 => return LEADER_CHECK,
            Step::Settled => return NOW_AND_THEN,
            Step::Wait => return NEXT_CHECK,
            Step::RemoveLearners(ref nodes) if self.is_any_held(shard.id(), nodes).await => {
                return SOON;
            }
            _ => {}
        }
        tracing::debug!(
            shard = shard.id().0,
            ?step,
            ?members,
            "the members of a shard are being changed"
        );
        let successor =
            if let Step::TransferLeadership(successor) = step { Some(successor) } else { None };
        if let Err(problem) = take(shard, step).await {
            // After a change of the leader, the new one continues.
            if shard.members().is_none() {
                return NEXT_CHECK;
            }
            tracing::warn!(shard = shard.id().0, %problem, "the members of a shard could not be changed");
            if let Some(successor) = successor {
                let wait = led.failed.get(&successor).map_or(BACKOFF.0 / 2, |(wait, _)| *wait);
                led.failed.insert(successor, ((wait * 2).min(BACKOFF.1), Instant::now()));
            }
            return NEXT_CHECK;
        }
        SOON
    }

    /// Checks whether one of these nodes still runs requests that it has begun as the leader. They end by their deadlines.
    async fn is_any_held(&self, shard: ShardId, nodes: &BTreeSet<u64>) -> bool {
        let request = ControlRequest::IsReplicaHeld(shard);
        let calls: Vec<_> = nodes.iter().map(|node| self.call(*node, &request)).collect();
        join_all(calls).await.iter().any(|reply| matches!(reply, Some(ControlResponse::Held(true))))
    }

    /// Deletes the replica of a shard whose group has removed this node.
    async fn remove_replica(self: &Arc<Self>, shard: &Shard) {
        let id = shard.id();
        if shard.is_orphaned() && self.was_removed(id).await {
            let inner = self.clone();
            shard.remove_replica(async move { inner.was_removed(id).await }.boxed()).await;
        }
    }

    /// Checks whether the leader of a shard confirms the removal of this node.
    async fn was_removed(&self, shard: ShardId) -> bool {
        let Some((_, leader)) = self.link.leader_of(shard) else { return false };
        matches!(
            self.call(leader, &ControlRequest::HasRemoved(shard)).await,
            Some(ControlResponse::Removed(true))
        )
    }
}

async fn take(shard: &Shard, step: Step) -> Result<(), Unavailable> {
    match step {
        Step::Settled | Step::Wait => Ok(()),
        Step::AddLearner(node) => shard.add_learner(node).await,
        Step::SetVoters(voters) => shard.set_voters(voters).await,
        Step::RemoveLearners(nodes) => shard.remove_learners(nodes).await,
        Step::TransferLeadership(to) => shard.transfer_leadership(to).await,
    }
}
