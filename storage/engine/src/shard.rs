//! Shard: one Raft group with its log and its tree of records. Start with [`Shard::write`] and [`Shard::read`].
//!
//! The leader reads under a lease: for a short time after a quorum has acknowledged it, no other node can be
//! elected. During that time a read needs no message to other nodes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::node_clock::NodeClock;
use janua_base::records::{Records, Visit};
use janua_base::timestamp::Timestamp;
use janua_base::version::DataVersions;
use openraft::alias::WatchReceiverOf;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::ClientWriteError;
use openraft::metrics::RaftServerMetrics;
use openraft::{RaftMetrics, ServerState};
use parking_lot::{Mutex, RwLock};
use tokio::sync::{Notify, mpsc, oneshot, watch};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::catch_up::CatchUp;
use super::dispute::Disputes;
use super::error::Unavailable;
use super::fatal_state::FatalState;
use super::leader_liveness::LeaderLiveness;
use super::lease::Lease;
use super::link::ShardLatency;
use super::promise::Promises;
use super::proposals::ProposalQueue;
use super::raft::machine::Core;
use super::raft::{Raft, Types};
use super::replica_removal::ReplicaHold;
use super::replica_removal::ReplicaRemoval;
use super::tree::Tree;
use super::{AppliedEntry, Observer, Payload, lease};
use crate::tree::RangeWalk;

/// Interval at which a waiting proposal checks whether this node still leads.
const LEADERSHIP_POLL: Duration = Duration::from_millis(250);

/// This node's view of the leadership of a shard.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Leadership {
    /// Current term.
    pub term: u64,
    /// Leader of that term, if it is known.
    pub leader: Option<u64>,
    /// This node is the leader and has applied all entries of earlier terms.
    pub leads: bool,
    /// The shard has stopped permanently on this node; `health` returns the reason.
    pub stopped: bool,
}

/// Running Raft instance.
pub(super) struct Running {
    pub raft: Raft,
    pub metrics: WatchReceiverOf<Types, RaftMetrics<Types>>,
    /// Server state, which changes seldom and is published before the other metrics.
    pub server_state: WatchReceiverOf<Types, RaftServerMetrics<Types>>,
    /// Clock of the node, if it has links to others.
    clock: Option<Arc<NodeClock>>,
    proposals: ProposalQueue,
    over: CancellationToken,
}

impl Running {
    pub fn new(raft: Raft, clock: Option<Arc<NodeClock>>, fatal_state: &Arc<FatalState>) -> Self {
        let metrics = raft.metrics();
        let server_state = raft.server_metrics();
        let proposals = ProposalQueue::start(raft.clone(), fatal_state);
        Self { raft, metrics, server_state, clock, proposals, over: CancellationToken::new() }
    }

    /// Rejects a proposal that is dated ahead of this node's clock.
    ///
    /// Invariant: no proposal has a time that this node has not reached, even if another node's clock has set that
    /// time. The time of a shard never decreases, so one entry from the future would expire sessions and tokens
    /// early.
    fn check_time(&self, proposed: Timestamp) -> Result<(), Unavailable> {
        match &self.clock {
            Some(clock) if clock.is_behind(proposed) => Err(Unavailable::ahead()),
            _ => Ok(()),
        }
    }

    /// Wakes all callers that wait for a reply from this instance, so that they fail instead of waiting forever.
    pub fn end(&self) {
        self.over.cancel();
    }

    /// Returns once the instance has ended.
    pub async fn ended(&self) {
        self.over.cancelled().await;
    }
}

/// Phase of a shard's life.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Phase {
    Starting,
    Serving,
    Reloading(String),
    /// The replica is stopped, and is being removed or in quarantine.
    WithoutReplica,
    Stopped(String),
}

/// Channel on which a read without a lease waits until a quorum has confirmed the leadership.
pub(super) type Confirmation = oneshot::Sender<Result<(), Unavailable>>;

/// Shard of this node.
pub struct Shard {
    pub(super) core: Arc<Core>,
    pub(super) running: RwLock<Option<Arc<Running>>>,
    pub(super) phase: Mutex<Phase>,
    pub(super) leadership: watch::Sender<Leadership>,
    pub(super) confirmations: mpsc::Sender<Confirmation>,
    pub(super) snapshot_wanted: Arc<Notify>,
    pub(super) stop: Notify,
    pub(super) liveness: LeaderLiveness,
    pub(super) latency: ShardLatency,
    pub(super) lease: Lease,
    pub(super) promises: Promises,
    pub(super) disputes: Disputes,
    /// Notified when the server state or the members change.
    pub(super) changed: Arc<Notify>,
    /// Term in which this node has given up its lease for a leadership transfer.
    pub(super) transferred_in_term: AtomicU64,
    /// The cluster's records place a replica of the shard on this node.
    pub(super) placed_here: watch::Sender<bool>,
    /// The original of all holds on this node's replica.
    pub(super) hold: ReplicaHold,
    /// True while this node has reached no majority of the voters for longer than an election.
    pub(super) quorum_lost: watch::Sender<bool>,
    /// True once the voters have confirmed the clock of this node.
    pub(super) is_clock_confirmed: AtomicBool,
    /// See `Options::read_leases`.
    pub(super) uses_lease: bool,
    /// Reason why the replica is in quarantine, if it is.
    pub(super) quarantine: RwLock<Option<String>>,
    pub(super) catch_up: Mutex<CatchUp>,
    /// Sender for requests to remove the replica.
    pub(super) removals: mpsc::Sender<ReplicaRemoval>,
    /// Supported and agreed data versions, which limit the allowed commands.
    pub(super) data_versions: Arc<DataVersions>,
}

impl Shard {
    pub fn id(&self) -> ShardId {
        self.core.shard
    }

    /// Proposes an entry, and returns its reply once it is durable on a quorum and applied on this node.
    ///
    /// After `Unavailable` the entry may still be applied, so a retry must use the same operation id. Only two
    /// causes guarantee that nothing was proposed: this node is not the leader, or some node does not support the
    /// entry's data version.
    ///
    /// Decision: wait for the reply and for the end of the Raft instance at the same time. openraft neither answers
    /// nor drops a request that reaches its queue while it shuts down, so the caller would otherwise wait forever.
    pub async fn write(&self, mut payload: Payload) -> Result<AppliedEntry, Unavailable> {
        self.data_versions.check_version(payload.data_version)?;
        payload.data_version = self.data_versions.agreed();
        let running = self.serving()?;
        running.check_time(payload.proposed)?;
        if let Some(failure) = self.apply_failure() {
            return Err(Unavailable::new(failure));
        }
        // Do not report "not the leader" here: the instance may have replicated the proposal before it ended.
        let ended = || Unavailable::new(self.unavailable().reason);
        let answer = tokio::select! {
            biased;
            answer = running.proposals.propose(payload) => answer.ok_or_else(ended)?,
            () = running.ended() => return Err(ended()),
            () = self.leadership_lost(&running) => {
                let lost = || "the quorum was lost before the proposal was committed".into();
                return Err(Unavailable::new(self.apply_failure().unwrap_or_else(lost)));
            }
        };
        let answer = answer.map_err(|error| refused(&error))?;
        self.check_fatal_state()?;
        answer.data.ok_or_else(|| Unavailable::new("an applied proposal has no reply"))
    }

    /// Returns the records for a linearizable read: they include every write that was acknowledged before this
    /// call. With a lease it returns at once, otherwise after a quorum has confirmed the leadership. It fails at
    /// once if this node is not the leader.
    ///
    /// Invariant: fetch the tree before the leadership check, and check it for damage afterwards. A rebuild can
    /// replace the tree with an empty one at any time. In the opposite order, a read could pass the check and then
    /// get the half-filled tree, in which a revoked session may still be valid.
    pub async fn read(&self) -> Result<View, Unavailable> {
        let tree = self.core.tree().map_err(|_| self.unavailable())?;
        {
            let running = self.serving()?;
            let metrics = running.metrics.borrow_watched();
            if self.has_lease(&metrics) {
                return view(tree);
            }
            if metrics.state != ServerState::Leader {
                return Err(Unavailable::not_leader(metrics.current_leader));
            }
        }
        // Without a lease, another node may already be the leader, so wait for a quorum. The recorded use lets later
        // reads find a lease again.
        self.liveness.record_use();
        let (sender, confirmed) = oneshot::channel();
        let queued = self.confirmations.try_send(sender);
        queued.map_err(|_| Unavailable::new("too many reads wait for a quorum"))?;
        confirmed.await.unwrap_or_else(|_| Err(self.unavailable()))?;
        self.check_fatal_state()?;
        view(tree)
    }

    /// Returns the result of [`Self::read`] if this node has a lease.
    pub fn read_with_lease(&self) -> Option<View> {
        let tree = self.core.tree().ok()?;
        let has_lease = self.has_lease(&self.serving().ok()?.metrics.borrow_watched());
        has_lease.then(|| view(tree))?.ok()
    }

    /// Returns the records of this node's replica. They may be older than acknowledged writes; a
    /// node without a replica has none.
    pub fn follow(&self) -> Result<View, Unavailable> {
        self.check_fatal_state()?;
        self.check_quarantine()?;
        let tree = self.core.tree().map_err(|_| self.unavailable())?;
        match tree.damage() {
            // A snapshot may have replaced the tree just now.
            Some(damage) if !tree.is_kept_for_readers() => Err(Unavailable::new(damage)),
            _ => Ok(View(tree)),
        }
    }

    /// Returns once this node is no longer the leader, is stuck, or has had no quorum for a long time. A pending
    /// proposal may still be applied, but its reply will not arrive soon.
    async fn leadership_lost(&self, running: &Running) {
        while !self.is_hanging() {
            sleep(LEADERSHIP_POLL).await;
            let metrics = running.metrics.borrow_watched();
            if metrics.state != ServerState::Leader || !lease::within(&metrics, self.lost_after()) {
                return;
            }
        }
    }

    /// Checks whether this node leads the shard and has caught up.
    pub fn is_leader(&self) -> bool {
        self.leadership.borrow().leads
    }

    /// Returns term and leader, if this node leads or receives messages from the leader.
    pub fn known_leader(&self) -> Option<(u64, u64)> {
        let known = self.leadership.borrow();
        let current =
            known.leads || self.is_member() && self.liveness.silent_for() <= self.lost_after();
        known.leader.filter(|_| current).map(|leader| (known.term, leader))
    }

    /// Sets whether the cluster's records place a replica on this node.
    pub fn set_placed_here(&self, placed: bool) {
        self.placed_here.send_if_modified(|before| std::mem::replace(before, placed) != placed);
    }

    /// Checks whether this node has a replica that receives new entries and stays here.
    pub fn has_current_replica(&self) -> bool {
        !self.is_replica_leaving()
            && self.known_leader().is_some()
            && self.follow().is_ok()
            && !self.waits_for_repair()
    }

    /// Returns once this node neither leads the shard nor keeps a replica of it. The leader may then stop sending
    /// entries at any time, without a notice.
    pub async fn replica_leaves(&self) {
        let mut placed = self.placed_here.subscribe();
        let mut leadership = self.leadership();
        while !self.is_replica_leaving() {
            tokio::select! {
                // The senders live as long as the shard.
                _ = placed.changed() => {}
                _ = leadership.changed() => {}
            }
        }
    }

    pub fn is_replica_leaving(&self) -> bool {
        !self.is_leader() && !*self.placed_here.borrow()
    }

    /// Returns the nodes whose replicas differ from this one at the same log position.
    pub fn differing_nodes(&self) -> Vec<u64> {
        let me = self.core.node;
        let findings = self.findings();
        let own = findings.differences().filter(|(pair, _)| pair.contains(&me));
        own.flat_map(|(pair, _)| pair).filter(|node| *node != me).collect()
    }

    /// Subscribes to the leadership of the shard.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    /// Registers an observer. It receives the effects of each batch after the batch is in the tree,
    /// and before any caller gets a reply. It must not block.
    pub fn observe(&self, observer: Observer) {
        self.core.observers.write().push(observer);
    }

    /// Returns the size of the replica's records in bytes.
    pub fn record_bytes(&self) -> u64 {
        self.core.tree().map_or(0, |tree| tree.bytes())
    }

    /// Returns the size of the replica's records in bytes, after compression.
    pub(crate) fn stored_bytes(&self) -> u64 {
        self.core.tree().map_or(0, |tree| tree.stored_bytes())
    }

    /// Requests a snapshot and returns at once.
    pub fn snapshot(&self) {
        self.snapshot_wanted.notify_one();
    }

    /// Returns the reason why the replica does not run, if that is a problem of the node.
    pub(super) fn problem(&self) -> Option<String> {
        let shard = self.id();
        match &*self.phase.lock() {
            Phase::Starting => Some(format!("shard {shard} is starting")),
            Phase::Reloading(reason) => Some(format!("shard {shard} is being rebuilt: {reason}")),
            Phase::Stopped(reason) => Some(reason.clone()),
            Phase::WithoutReplica | Phase::Serving => None,
        }
    }

    fn serving(&self) -> Result<Arc<Running>, Unavailable> {
        self.check_fatal_state()?;
        self.running().ok_or_else(|| self.unavailable())
    }

    /// Returns the Raft instance, if one is running.
    pub(super) fn running(&self) -> Option<Arc<Running>> {
        self.running.read().clone()
    }

    fn check_fatal_state(&self) -> Result<(), Unavailable> {
        self.core.fatal_state.reason().map_or(Ok(()), |reason| Err(Unavailable::new(reason)))
    }

    fn unavailable(&self) -> Unavailable {
        if *self.phase.lock() == Phase::WithoutReplica {
            return Unavailable::not_leader(None);
        }
        let fatal_state = self.core.fatal_state.reason().map(str::to_owned);
        let reason = fatal_state.or_else(|| self.problem());
        Unavailable::new(reason.unwrap_or_else(|| format!("shard {} is closed", self.id())))
    }

    /// Starts to close the shard; a running snapshot may be cancelled.
    pub(super) fn begin_close(&self) {
        self.core.closing.store(true, Ordering::SeqCst);
        self.stop.notify_one();
    }
}

/// Converts an error of openraft.
///
/// Decision: only a rejection before the proposal is reported as "not the leader", which means that the command was
/// not applied. An entry that a later leader has overwritten here may still exist on a third node, and be committed
/// if that node is elected. A caller that treated it as not applied could run the command twice.
fn refused(error: &ClientWriteError<Types>) -> Unavailable {
    match error {
        ClientWriteError::ForwardToLeader(to) => Unavailable::not_leader(to.leader_id),
        error => Unavailable::new(error.to_string()),
    }
}

fn view(tree: Arc<Tree>) -> Result<View, Unavailable> {
    match tree.damage() {
        Some(damage) => Err(Unavailable::new(damage)),
        None => Ok(View(tree)),
    }
}

/// Read access to the records of a shard. A view from [`Shard::read`] includes all acknowledged writes; one from
/// [`Shard::follow`] may lag behind.
#[derive(Clone)]
pub struct View(pub(crate) Arc<Tree>);

impl View {
    /// Starts an iteration over the records with this prefix, as they are now.
    pub fn walk(&self, prefix: Vec<u8>) -> RangeWalk {
        RangeWalk::new(self.0.clone(), prefix)
    }

    /// Returns the term of the last applied entry.
    pub fn term(&self) -> u64 {
        self.0.term()
    }

    /// Returns the index of the next entry to apply. The records are unchanged while it stays the same.
    pub fn next_index(&self) -> u64 {
        self.0.next_index()
    }
}

impl Records for View {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        // If the caller caches its result, a later change of this key invalidates that result.
        self.0.watches.watch_key(key);
        self.0.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        self.0.watches.watch_prefix(prefix);
        self.0.scan(prefix, after, visit)
    }
}
