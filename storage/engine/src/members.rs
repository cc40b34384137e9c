//! Members of a shard's Raft group: their roles, their progress, and changes to them. Only the
//! leader reports and changes them; `membership` decides which changes to make.

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ClientWriteError, RaftError};
use openraft::{BasicNode, ChangeMembers, RaftMetrics, ServerState, TokioInstant};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::timeout;

use super::catch_up::CHANGE_EXCHANGES;
use super::error::Unavailable;
use super::lease;
use super::raft::{IDLE_HEARTBEAT, Types};
use super::shard::{Running, Shard};

/// Time limit for a change of members.
const CHANGE_DEADLINE: Duration = Duration::from_secs(10);
/// Time limit for a new leader to appear, in addition to the exchanges between the nodes.
const TRANSFER_DEADLINE: Duration = Duration::from_secs(1);
/// Time within which a successor must receive all entries of this leader. A slower one would delay all requests, because
/// the leader accepts no writes during a transfer.
const CATCH_UP_DEADLINE: Duration = Duration::from_millis(200);
/// Time within which a running follower has responded.
const RESPONSE_WINDOW: Duration = IDLE_HEARTBEAT.saturating_add(Duration::from_millis(300));
/// Time without a response of a quorum, or without a message of the leader, after which leadership
/// counts as lost.
pub(super) const LOST: Duration = Duration::from_millis(1_500);

/// Waits until another node has all entries that this leader has now.
pub(super) async fn wait_for_entries(
    running: &Running,
    node: u64,
    limit: Duration,
) -> Result<(), Unavailable> {
    let last = running.metrics.borrow_watched().last_log_index;
    let has_all = |metrics: &RaftMetrics<Types>| {
        let matched = metrics.replication.as_ref().and_then(|all| all.get(&node)?.as_ref());
        metrics.state != ServerState::Leader || matched.map(|entry| entry.index()) >= last
    };
    let waited = running.raft.wait(Some(limit)).metrics(has_all, "a successor").await;
    waited.map(drop).map_err(|_| Unavailable::new(format!("node {node} has not caught up")))
}

/// Members of a group, as reported by its leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    /// Term of the leader.
    pub term: u64,
    /// Voters; during a change, those before and after it.
    pub voters: BTreeSet<u64>,
    /// Voters before an unfinished change. Until a quorum has stored its end, the group fails without their majority.
    pub established_voters: BTreeSet<u64>,
    /// Members that replicate without a vote.
    pub learners: BTreeSet<u64>,
    /// Voters after the change, while one is in progress.
    pub changing: Option<BTreeSet<u64>>,
    /// Last entry that each member is known to have.
    pub matched: BTreeMap<u64, u64>,
    /// Last entry of the leader.
    pub last: u64,
    /// Last entry that the leader has applied.
    pub applied: u64,
}

impl Members {
    /// Returns the number of entries that a node is behind.
    pub fn lag(&self, node: u64) -> u64 {
        self.matched.get(&node).map_or(u64::MAX, |matched| self.last.saturating_sub(*matched))
    }

    fn of(metrics: &RaftMetrics<Types>) -> Self {
        let membership = &metrics.membership_config;
        let voters: BTreeSet<u64> = membership.voter_ids().collect();
        let nodes = membership.nodes().map(|(id, _)| *id);
        let last = metrics.last_log_index.unwrap_or_default();
        let replication = metrics.replication.iter().flatten();
        let matched = replication.filter_map(|(id, at)| Some((*id, at.as_ref()?.index())));
        let committed = metrics.committed_membership_config.get_joint_config();
        Self {
            term: metrics.current_term,
            learners: nodes.filter(|id| !voters.contains(id)).collect(),
            voters,
            established_voters: committed.first().cloned().unwrap_or_default(),
            changing: match membership.get_joint_config().as_slice() {
                [_, .., next] => Some(next.clone()),
                _ => None,
            },
            matched: matched.chain([(metrics.id, last)]).collect(),
            last,
            applied: metrics.last_applied.map_or(0, |applied| applied.index()),
        }
    }
}

impl Shard {
    /// Returns the members of the group, if this node leads it.
    pub fn members(&self) -> Option<Members> {
        let running = self.running()?;
        let metrics = running.metrics.borrow_watched();
        lease::leads(&metrics).then(|| Members::of(&metrics))
    }

    /// Returns the voters according to this node's replica: two sets during a change, and none without a replica.
    pub fn voters(&self) -> Vec<BTreeSet<u64>> {
        let Some(running) = self.running() else { return Vec::new() };
        let metrics = running.metrics.borrow_watched();
        let sets = metrics.membership_config.get_joint_config();
        if is_member(&metrics) { sets.clone() } else { Vec::new() }
    }

    /// Stores the commit position now. After a crash, the replica then has the same records without a leader.
    pub async fn store_commit_position(&self) {
        // A failed write stops the node.
        drop(self.core.log.flush().await);
    }

    /// Records that the quorum is lost, or that it has returned.
    pub fn set_quorum_lost(&self, is_lost: bool) {
        self.quorum_lost.send_if_modified(|before| std::mem::replace(before, is_lost) != is_lost);
    }

    /// True if no election can succeed, so that requests need not wait for one.
    pub fn has_lost_quorum(&self) -> bool {
        *self.quorum_lost.borrow()
    }

    /// Subscribes to [`Self::has_lost_quorum`].
    pub fn quorum_changes(&self) -> watch::Receiver<bool> {
        self.quorum_lost.subscribe()
    }

    /// True if this node has started a transfer of its leadership in this term.
    pub fn has_transferred_in(&self, term: u64) -> bool {
        self.transferred_in_term.load(Ordering::SeqCst) == term
    }

    /// Adds a node as a learner, which then catches up.
    pub async fn add_learner(&self, node: u64) -> Result<(), Unavailable> {
        let running = self.require_running()?;
        done(self, running.raft.add_learner(node, BasicNode::default(), false)).await
    }

    /// Sets the voters, which must be members already; former voters become learners.
    pub async fn set_voters(&self, voters: BTreeSet<u64>) -> Result<(), Unavailable> {
        let running = self.require_running()?;
        done(self, running.raft.change_membership(voters, true)).await
    }

    /// Removes learners from the group.
    ///
    /// Invariant: a leader never removes itself. It remains a learner until another node leads.
    /// openraft does not support further changes by a leader outside of the group.
    pub async fn remove_learners(&self, nodes: BTreeSet<u64>) -> Result<(), Unavailable> {
        let running = self.require_running()?;
        if nodes.contains(&running.metrics.borrow_watched().id) {
            return Err(Unavailable::new("a leader cannot remove itself from its group"));
        }
        done(self, running.raft.change_membership(ChangeMembers::RemoveNodes(nodes), true)).await
    }

    /// Checks whether a follower has recently responded to this leader.
    pub fn has_recent_response(&self, node: u64) -> bool {
        let Some(running) = self.running() else { return false };
        let metrics = running.metrics.borrow_watched();
        let answered = metrics.heartbeat.as_ref().and_then(|all| all.get(&node)?.as_ref());
        answered.is_some_and(|at| TokioInstant::now() < **at + RESPONSE_WINDOW + self.margin())
    }

    /// Returns the time without messages after which leadership counts as lost on this network.
    pub(super) fn lost_after(&self) -> Duration {
        LOST + self.margin()
    }

    pub(super) fn require_running(&self) -> Result<Arc<Running>, Unavailable> {
        self.running().ok_or_else(|| Unavailable::new("the shard does not run"))
    }

    /// Transfers leadership to another voter, if it quickly receives all present entries. Returns once it leads.
    /// The wait is limited to the time in which the others elect a leader in any case.
    ///
    /// Invariant: this node gives up its lease before the other one may start an election. That election does
    /// not wait for the lease to end, so this node could otherwise answer reads that lack the new leader's
    /// writes.
    pub async fn transfer_leadership(&self, to: u64) -> Result<(), Unavailable> {
        let running = self.require_running()?;
        let exchange = self.exchange_time();
        wait_for_entries(&running, to, CATCH_UP_DEADLINE + exchange * 3).await?;
        let term = {
            let metrics = running.metrics.borrow_watched();
            if metrics.state != ServerState::Leader {
                return Err(Unavailable::not_leader(metrics.current_leader));
            }
            metrics.current_term
        };
        self.transferred_in_term.store(term, Ordering::SeqCst);
        let triggered = running.raft.trigger().transfer_leader(to).await;
        triggered.map_err(|fatal| Unavailable::new(fatal.to_string()))?;
        let mut leadership = self.leadership();
        let led = leadership.wait_for(|now| now.stopped || now.term > term && now.leader.is_some());
        match timeout(TRANSFER_DEADLINE + exchange * CHANGE_EXCHANGES, led).await {
            Ok(_) => Ok(()),
            Err(_) => Err(Unavailable::new(format!("node {to} does not take over"))),
        }
    }

    /// Checks whether this node is a member of the group.
    pub fn is_member(&self) -> bool {
        self.running().is_some_and(|running| is_member(&running.metrics.borrow_watched()))
    }

    /// Checks whether this node is the only member of the group.
    pub fn is_alone(&self) -> bool {
        self.running().is_some_and(|running| {
            let metrics = running.metrics.borrow_watched();
            metrics.membership_config.nodes().map(|(id, _)| *id).eq([metrics.id])
        })
    }
}

/// Waits for a change of members.
async fn done<T>(
    shard: &Shard,
    change: impl Future<Output = Result<T, RaftError<Types, ClientWriteError<Types>>>>,
) -> Result<(), Unavailable> {
    match shard.timeout(CHANGE_DEADLINE, change).await {
        Some(Ok(_)) => Ok(()),
        Some(Err(error)) => Err(Unavailable::new(error.to_string())),
        None => Err(Unavailable::new("the membership change timed out")),
    }
}

fn is_member(metrics: &RaftMetrics<Types>) -> bool {
    metrics.membership_config.nodes().any(|(id, _)| *id == metrics.id)
}
