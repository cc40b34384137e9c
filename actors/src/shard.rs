//! Shard handles for actors. They convert the errors of a shard: another node leads it, the outcome
//! of a write is unknown, or the shard has failed.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_base::space::SpaceState;
use janua_base::task::{self, Task};
use janua_base::timestamp::Timestamp;
use janua_engine::backup::LocalPart;
use janua_engine::backup::archive::Position;
use janua_engine::{Cause, Leadership, ReplicaHold, Shard, Shards, Unavailable, View};
use janua_state::frame::command::Proposal;
use janua_state::frame::record;
use janua_state::frame::residence::Residence;
use janua_state::identity::tenants::PendingEpochChange;
use janua_storage::replication;
use metrics::Counter;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::admission::{Capacity, Grant};
use crate::cluster::moves::routes::Routes;
use crate::cluster::recovery::require_not_lost;
use crate::error::{NotLeader, RequestError};
use crate::replica_reads::scope;
use crate::request::run::Run;

/// Maximum time for which a read waits for the handover of its tenant, and the interval of its checks.
const HANDOVER: Duration = Duration::from_secs(2);
const HANDOVER_POLL: Duration = Duration::from_millis(5);

/// Returns the key of a tenant's [`Residence`].
pub(crate) fn residence_key(tenant: TenantNumber) -> Vec<u8> {
    record::key::<Residence>(TenantNumber::CLUSTER, tenant)
}

/// True if a shard serves a tenant. Otherwise the tenant is lost, or it moves and another shard will.
pub(crate) fn answers_for(records: &View, tenant: TenantNumber) -> Result<bool, RequestError> {
    Ok(Residence::load(records, tenant)?.serves()
        || require_not_lost(records, tenant).map(|()| false)?)
}

/// Handle of a shard. Clones refer to the same shard.
#[derive(Clone)]
pub struct ShardHandle(Arc<Shard>, Arc<Shared>);

/// State that the handles of a shard share.
struct Shared {
    capacity: Arc<Capacity>,
    /// Last term in which the records had no unfinished epoch change.
    checked_term: AtomicU64,
    /// Changes when a tenant arrives or leaves.
    tenants: watch::Sender<()>,
    requests: OnceLock<Counter>,
}

impl ShardHandle {
    /// The id of the shard.
    pub fn id(&self) -> ShardId {
        self.0.id()
    }

    /// True if this node leads the shard and has applied all earlier entries.
    pub fn is_leader(&self) -> bool {
        self.0.is_leader()
    }

    /// True while its replicas differ.
    pub fn is_disputed(&self) -> bool {
        self.0.is_disputed()
    }

    /// Watches the leadership of the shard.
    pub fn leadership(&self) -> watch::Receiver<Leadership> {
        self.0.leadership()
    }

    /// Calls `restart` whenever the background work of the shard has to be read again: its leader has changed, or a
    /// tenant has arrived or left. It receives true if this node leads, and ends the watch by returning false.
    pub fn watch_work(
        &self,
        restart: impl Fn(bool) -> bool + Clone + Send + Sync + 'static,
    ) -> Task {
        let shard = self.clone();
        task::named("shard watch").spawn_restarting(move || shard.report_changes(restart.clone()))
    }

    fn report_changes<F: Fn(bool) -> bool>(&self, restart: F) -> impl Future<Output = ()> + use<F> {
        let leadership = self.leadership();
        let mut tenants = self.1.tenants.subscribe();
        async move {
            let moves = async {
                while tenants.changed().await.is_ok() {
                    let leads = leadership.borrow().leads;
                    if !restart(leads) {
                        return;
                    }
                }
            };
            tokio::select! {
                () = watch_leadership(leadership.clone(), |_, now| restart(now.is_some())) => {}
                () = moves => {}
            }
        }
    }

    /// Reports that a tenant has arrived or left.
    pub(crate) fn tenants_changed(&self) {
        self.1.tenants.send_replace(());
    }

    /// Counts a request of one of its tenants.
    pub(crate) fn count_request(&self) {
        let register =
            || metrics::counter!("janua_shard_requests_total", "shard" => self.id().to_string());
        self.1.requests.get_or_init(register).increment(1);
    }

    /// See [`Shard::quorum_changes`].
    pub(crate) fn quorum_changes(&self) -> watch::Receiver<bool> {
        self.0.quorum_changes()
    }

    /// The current term and leader, as long as this node's replica receives updates from the
    /// leader.
    pub(crate) fn known_leader(&self) -> Option<(u64, u64)> {
        self.0.known_leader()
    }

    /// True if this node has a replica that receives new entries and stays here.
    pub(crate) fn has_current_replica(&self) -> bool {
        self.0.has_current_replica()
    }

    /// Returns once this node neither leads the shard nor keeps a replica of it.
    pub(crate) async fn replica_leaves(self) {
        self.0.replica_leaves().await;
    }

    /// Returns a linearizable view of the records. A node that cannot provide it fails with
    /// `NotLeader`. Reads change nothing, so the request is retried at the leader, which may be
    /// this node again. A request that this node's replica serves receives the replica's records,
    /// and so does a run that has begun on this node as the leader.
    pub async fn read(&self) -> Result<View, RequestError> {
        match self.read_at_once() {
            Some(records) => Ok(records),
            None => self.read_with_quorum().await,
        }
    }

    fn read_at_once(&self) -> Option<View> {
        scope::records_of(self.id()).or_else(|| {
            let records = if self.0.has_lost_quorum() { None } else { self.0.read_with_lease() };
            records.filter(|records| self.require_no_epoch_change(records).is_ok())
        })
    }

    /// Fails during the epoch change of the shard, which follows a restore or a recovery.
    ///
    /// Invariant: on a running node, an epoch change begins only with a new Raft term. One check in each term
    /// is therefore enough. A change that began within a term would go unnoticed, and the shard would keep
    /// serving.
    pub(crate) fn require_no_epoch_change(&self, records: &View) -> Result<(), RequestError> {
        let term = records.term();
        if term != self.1.checked_term.load(Ordering::Acquire) {
            if PendingEpochChange::load(records)?.is_some() {
                return Err(RequestError::Recovering(self.id()));
            }
            self.1.checked_term.store(term, Ordering::Release);
        }
        Ok(())
    }

    fn read_with_quorum(&self) -> BoxFuture<'_, Result<View, RequestError>> {
        Box::pin(async move {
            match (self.read_as_leader().await, Run::reading(self.id())) {
                (Err(RequestError::NotLeader(_)), Some(run)) => run.read(self).await,
                (read, _) => read,
            }
        })
    }

    /// Returns a linearizable view of the records, or `NotLeader` if this node does not lead the shard.
    pub(crate) async fn read_as_leader(&self) -> Result<View, RequestError> {
        if self.0.has_lost_quorum() {
            return Err(self.not_leader());
        }
        let records = self.0.read().await.map_err(|unavailable| self.read_error(&unavailable))?;
        self.require_no_epoch_change(&records).map(|()| records)
    }

    /// True if this node has a replica that stays here, at least for its running requests. It may not have heard of a new
    /// leader yet.
    pub(crate) fn keeps_replica(&self) -> bool {
        (!self.0.is_replica_leaving() || self.0.is_replica_held()) && self.0.follow().is_ok()
    }

    /// See [`Shard::hold_replica`].
    pub(crate) fn hold_replica(&self) -> ReplicaHold {
        self.0.hold_replica()
    }

    /// True if this node has a replica that follows another node and keeps up with it.
    pub fn can_serve_as_replica(&self) -> bool {
        !self.is_leader() && !self.0.is_lagging() && self.has_current_replica()
    }

    /// See [`Shard::applied_position`].
    pub(crate) fn applied_position(&self) -> u64 {
        self.0.applied_position()
    }

    /// See [`Shard::visible_position`].
    pub(crate) fn visible_position(&self) -> u64 {
        self.0.visible_position()
    }

    /// See [`Shard::read_index`].
    pub(crate) async fn read_index(&self, at_replica: u64) -> Result<u64, RequestError> {
        // Checked first, so that the position includes the whole epoch change.
        self.require_no_epoch_change(&self.follow()?)?;
        let position = self
            .0
            .read_index(at_replica)
            .await
            .map_err(|unavailable| self.read_error(&unavailable))?;
        // The wait for the leadership may have included the start of an epoch change.
        self.require_no_epoch_change(&self.follow()?).map(|()| position)
    }

    /// See [`Shard::read_at`].
    pub(crate) async fn read_at(&self, position: u64) -> Result<View, RequestError> {
        self.0.read_at(position).await.map_err(|unavailable| self.read_error(&unavailable))
    }

    fn read_error(&self, unavailable: &Unavailable) -> RequestError {
        if !unavailable.is_not_leader() {
            tracing::debug!(shard = %self.id(), reason = unavailable.reason, "a read failed");
        }
        self.not_leader()
    }

    /// Returns the records of this node's replica, which may be stale.
    pub fn follow(&self) -> Result<View, RequestError> {
        self.0.follow().map_err(|_| self.not_leader())
    }

    /// See [`Shard::disk_state`].
    pub(crate) fn disk_state(&self, now: Timestamp) -> SpaceState {
        self.0.disk_state(now)
    }

    /// The current limit of the work in flight.
    pub fn work_limit(&self) -> Duration {
        self.capacity().limit()
    }

    /// The capacity for the work in flight.
    pub(crate) fn capacity(&self) -> &Arc<Capacity> {
        &self.1.capacity
    }

    /// Proposes a command that its tenant's actor has admitted. If the outcome is unknown, the error states that.
    pub(crate) async fn write(
        &self,
        proposal: &mut Proposal,
        _: &Grant,
    ) -> Result<replication::Written, RequestError> {
        if self.0.has_lost_quorum() {
            return Err(self.not_leader());
        }
        let written = replication::write(&self.0, proposal).await;
        written.map_err(|unavailable| self.write_error(&unavailable))
    }

    /// Returns a position that includes every acknowledged write. Only the leader can provide it.
    pub(crate) async fn acknowledged_position(&self) -> Result<Position, RequestError> {
        self.0.acknowledged_position().await.map_err(|unavailable| self.read_error(&unavailable))
    }

    /// Returns the content of this node's replica once it has reached a position.
    pub(crate) async fn replica_at(&self, upto: Position) -> Result<LocalPart, RequestError> {
        Ok(self.0.local_part(upto).await?)
    }

    /// The error that redirects a request to the leader of this shard.
    pub fn not_leader(&self) -> RequestError {
        RequestError::NotLeader(NotLeader::to(self.id()))
    }

    /// The error for a proposal with an unknown outcome.
    pub(crate) fn outcome_unknown(&self, reason: impl Into<String>) -> RequestError {
        RequestError::OutcomeUnknown { shard: self.id(), reason: reason.into() }
    }

    fn write_error(&self, unavailable: &Unavailable) -> RequestError {
        match unavailable.cause {
            Cause::NotLeader { .. } => self.not_leader(),
            Cause::TooNew(problem) => RequestError::TooNew(problem),
            Cause::Unknown => self.outcome_unknown(unavailable.to_string()),
        }
    }
}

/// Watches the term in which this node leads a shard. Calls `notify` with the previous term and the new one after each
/// change, until it returns false.
pub(crate) async fn watch_leadership(
    mut leadership: watch::Receiver<Leadership>,
    mut notify: impl FnMut(Option<u64>, Option<u64>) -> bool,
) {
    let mut before = None;
    loop {
        let now = {
            let now = leadership.borrow_and_update();
            now.leads.then_some(now.term)
        };
        if now != before && !notify(before, now) {
            return;
        }
        before = now;
        if leadership.changed().await.is_err() {
            return;
        }
    }
}

/// All shards of this node.
pub struct ShardHandles {
    handles: Vec<ShardHandle>,
    shards: Arc<Shards>,
    pub(crate) routes: Routes,
}

impl ShardHandles {
    pub(crate) fn new(shards: Arc<Shards>, backlog: Duration) -> Self {
        let handles = shards.iter().map(|shard| {
            let all = Arc::downgrade(&shards);
            let own = shard.clone();
            let commit_time =
                move || all.upgrade().map_or(Duration::ZERO, |all| all.commit_time(&own));
            let capacity = Capacity::new(backlog, commit_time);
            ShardHandle(
                shard.clone(),
                Arc::new(Shared {
                    capacity,
                    checked_term: AtomicU64::new(0),
                    tenants: watch::Sender::default(),
                    requests: OnceLock::new(),
                }),
            )
        });
        Self { handles: handles.collect(), shards, routes: Routes::default() }
    }

    /// The shard of a tenant.
    pub fn of(&self, tenant: TenantNumber) -> &ShardHandle {
        &self.handles[usize::from(self.shard_of(tenant).0)]
    }

    /// The id of the shard that contains a tenant.
    pub fn shard_of(&self, tenant: TenantNumber) -> ShardId {
        self.routes.shard_of(tenant).unwrap_or_else(|| tenant.shard(self.handles.len() as u16))
    }

    /// Returns a linearizable view of the shard that serves a tenant, like [`ShardHandle::read`]. It waits for the end of
    /// a handover between two shards that this node leads.
    pub async fn read(&self, tenant: TenantNumber) -> Result<View, RequestError> {
        self.read_with_key(tenant, &residence_key(tenant)).await
    }

    /// Like [`Self::read`], without an allocation for a tenant that has never moved. `key` is its [`residence_key`].
    pub(crate) async fn read_with_key(
        &self,
        tenant: TenantNumber,
        key: &[u8],
    ) -> Result<View, RequestError> {
        self.routes.watch(tenant);
        let records = self.of(tenant).read().await?;
        if Records::get(&records, key)?.is_none() || answers_for(&records, tenant)? {
            return Ok(records);
        }
        // Boxed to keep the futures of all reads small.
        Box::pin(self.read_after_handover(tenant)).await
    }

    async fn read_after_handover(&self, tenant: TenantNumber) -> Result<View, RequestError> {
        let deadline = Instant::now() + HANDOVER;
        while Instant::now() < deadline && !scope::covers(self.shard_of(tenant)) {
            sleep(HANDOVER_POLL).await;
            let records = self.of(tenant).read().await?;
            if answers_for(&records, tenant)? {
                return Ok(records);
            }
        }
        Err(self.of(tenant).not_leader())
    }

    /// Returns this node's replica of the shard that serves a tenant. It may be stale.
    pub fn follow(&self, tenant: TenantNumber) -> Result<View, RequestError> {
        self.routes.watch(tenant);
        let records = self.of(tenant).follow()?;
        if answers_for(&records, tenant)? { Ok(records) } else { Err(self.of(tenant).not_leader()) }
    }

    /// The shard with this id, if there is one.
    pub fn get(&self, shard: ShardId) -> Option<&ShardHandle> {
        self.handles.get(usize::from(shard.0))
    }

    /// The shards that receive tenants. Every node follows shard 0, so it has none while others exist.
    pub fn for_tenants(&self) -> impl DoubleEndedIterator<Item = ShardId> + use<> {
        let count = self.handles.len() as u16;
        (u16::from(count > 1)..count).map(ShardId)
    }

    /// Iterates over all shards.
    pub fn iter(&self) -> std::slice::Iter<'_, ShardHandle> {
        self.handles.iter()
    }

    /// The shards whose replicas differ.
    pub fn disputed(&self) -> Vec<ShardId> {
        self.iter().filter(|shard| shard.is_disputed()).map(ShardHandle::id).collect()
    }

    /// The underlying shards of the storage engine.
    pub(crate) fn shards(&self) -> &Arc<Shards> {
        &self.shards
    }
}
