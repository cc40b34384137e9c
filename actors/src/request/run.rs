//! The run of a request that changes something, on one node of a cluster. See decision 42.
//!
//! Invariant: a run that has had an effect finishes on its node, also if that node no longer leads. Its reads then use the
//! replica, and its commands go to the new leader. A second run would see the effects of the first, and answer "This
//! invitation has ended" to the person who has just accepted it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_engine::{ReplicaHold, View};
use janua_services::effects::Effects;
use janua_state::frame::attempt::{Attempt, ClaimRequest};
use janua_state::frame::command::{EncodedCommand, Rejection};
use janua_state::frame::idempotency::{IdempotencyKey, Retention};
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use tokio::sync::{OwnedRwLockReadGuard, watch};
use tokio::time::{Instant, sleep, timeout_at};

use super::context::{Context, Operation};
use crate::error::{NotLeader, RequestError};
use crate::routing::Leader;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::Mailbox;

/// Time for which a read waits for a leader, and the pause between its attempts.
const READ_TIMEOUT: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(5);

tokio::task_local! {
    static CURRENT: Run;
}

/// One attempt of a request on this node. Clones refer to the same run.
#[derive(Clone)]
pub struct Run(Arc<State>);

struct State {
    node: Arc<LocalNode>,
    attempt: Attempt,
    effects: Effects,
    /// True if the run has received the recorded outcome of its request.
    has_recorded_outcome: AtomicBool,
    /// True once a command has succeeded under the id of the request.
    has_used_request_id: AtomicBool,
    /// The redirection that the first write has met, if this node no longer led.
    missed_leader: Mutex<Option<NotLeader>>,
    /// The number of steps so far, by the hash of their command.
    steps: Mutex<HashMap<[u8; 32], u32>>,
    /// The tenants that the run has entered.
    tenants: Mutex<BTreeMap<TenantNumber, Stay>>,
    /// The shards that the run has read at this node's replica.
    replicas: Mutex<BTreeSet<ShardId>>,
}

/// Keeps a tenant's records on this node: planned moves of the tenant and of the replica wait for its end.
struct Stay {
    _replica: ReplicaHold,
    _lock: OwnedRwLockReadGuard<()>,
    /// The owner of the lock, which the node removes when nothing refers to it.
    mailbox: Arc<Mailbox>,
}

impl fmt::Debug for Run {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Run").field(&self.0.attempt).finish()
    }
}

/// The runs of a node, for which its stop waits.
#[derive(Default)]
pub(crate) struct Runs(watch::Sender<ActiveRuns>);

#[derive(Default)]
struct ActiveRuns {
    count: usize,
    last_deadline: Option<Instant>,
}

impl Runs {
    /// Returns when the present runs have ended. Later ones do not extend the wait: a node without a successor still
    /// receives requests.
    pub async fn finish(&self) {
        let mut runs = self.0.subscribe();
        let Some(deadline) = runs.borrow().last_deadline else { return };
        drop(timeout_at(deadline, runs.wait_for(|runs| runs.count == 0)).await);
    }
}

/// Makes stops and moves wait for a run, until it is dropped.
struct Running<'a>(&'a State);

impl Drop for Running<'_> {
    fn drop(&mut self) {
        self.0.tenants.lock().clear();
        self.0.node.runs.0.send_modify(|runs| runs.count -= 1);
    }
}

impl Run {
    /// Creates the run of an attempt. The first attempt of a request has the number 0.
    pub fn new(node: Arc<LocalNode>, operation: Operation, number: u8) -> Self {
        Self(Arc::new(State {
            node,
            attempt: Attempt { request: operation.key(), number },
            effects: Effects::default(),
            has_recorded_outcome: AtomicBool::new(false),
            has_used_request_id: AtomicBool::new(false),
            missed_leader: Mutex::default(),
            steps: Mutex::default(),
            tenants: Mutex::default(),
            replicas: Mutex::default(),
        }))
    }

    /// Does the work of the request. A node that stops waits for it until `deadline`.
    pub async fn execute<T>(&self, deadline: Instant, work: impl Future<Output = T>) -> T {
        let node = &self.0.node;
        node.runs.0.send_modify(|runs| {
            runs.count += 1;
            runs.last_deadline = runs.last_deadline.max(Some(deadline));
        });
        let _running = Running(&self.0);
        let result = self.scope(work).await;
        // A replica may be ahead of its leader, and a later read there must not return older records.
        let replicas = std::mem::take(&mut *self.0.replicas.lock());
        for shard in replicas {
            node.request_read_index(shard, None).await;
        }
        result
    }

    fn scope<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.clone(), self.0.effects.scope(work))
    }

    /// Passes the current run to work in another task.
    pub(crate) fn inherit<F: Future>(work: F) -> impl Future<Output = F::Output> {
        let run = Self::current();
        async move {
            let work = Box::pin(work);
            match run {
                Some(run) => run.scope(work).await,
                None => work.await,
            }
        }
    }

    /// The run of the request that this task processes.
    pub fn current() -> Option<Self> {
        CURRENT.try_with(Self::clone).ok()
    }

    /// The current run, if it must finish on this node.
    pub(crate) fn bound() -> Option<Self> {
        Self::current().filter(Self::has_effects)
    }

    /// The current run, if it reads a shard at this node's replica once another node leads.
    ///
    /// Decision: the switch to the replica also applies before the run's first effect. If the read failed
    /// instead, a handler could report that as a rejection such as "invalid token", although only the leader
    /// has changed.
    pub(crate) fn reading(shard: ShardId) -> Option<Self> {
        let has_entered =
            |run: &Self| run.0.tenants.lock().values().any(|stay| stay.mailbox.shard.id() == shard);
        Self::current().filter(|run| run.has_effects() || has_entered(run))
    }

    /// True if the run may have written, or has called another system.
    pub fn has_effects(&self) -> bool {
        self.0.effects.exist()
    }

    /// True if an earlier attempt has written. This one then only looks for the recorded outcome.
    pub fn is_replay(&self) -> bool {
        self.0.effects.are_refused()
    }

    /// True if the run has received the recorded outcome of its request.
    pub fn has_recorded_outcome(&self) -> bool {
        self.0.has_recorded_outcome.load(Ordering::Acquire)
    }

    /// Marks the response as that of the recorded outcome.
    pub fn note_recorded_outcome(&self) {
        self.0.has_recorded_outcome.store(true, Ordering::Release);
    }

    /// Makes each later command of the request a step.
    ///
    /// Invariant: only one command has the id of its request. A page that signs a user in and then sends a mail would
    /// otherwise receive the outcome of the login for the mail.
    pub(crate) fn use_request_id(&self) {
        self.0.has_used_request_id.store(true, Ordering::Release);
    }

    pub(crate) fn has_used_request_id(&self) -> bool {
        self.0.has_used_request_id.load(Ordering::Acquire)
    }

    pub(crate) fn attempt(&self) -> Attempt {
        self.0.attempt
    }

    /// Counts a write or a call to another system, before it starts. A replay may have none.
    pub(crate) fn begin_effect(&self) -> Result<(), RequestError> {
        self.0.effects.begin().map_err(|_| Rejection::RequestRestarted.into())
    }

    /// Takes back [`Self::begin_effect`], for a command that was certainly not proposed because of this error.
    pub(crate) fn cancel_effect(&self, error: &RequestError) {
        self.0.effects.cancel();
        if let RequestError::NotLeader(leader) = error {
            *self.0.missed_leader.lock() = Some(*leader);
        }
    }

    /// The leader at which the request must start again, because its first write has failed here.
    ///
    /// The handler may have caught that error. A page that invites several people, for example, lists each failure.
    pub fn missed_leader(&self) -> Option<NotLeader> {
        self.0.missed_leader.lock().filter(|_| !self.has_effects())
    }

    /// Returns the key for the outcome of the next step. The step can then be sent again, and a replay finds it.
    ///
    /// Invariant: the key covers the content of the command. A replay that generates another code would otherwise
    /// receive the outcome for the first code, and return one that was never stored.
    pub(crate) fn next_step(&self, command: &EncodedCommand) -> IdempotencyKey {
        let step = Sha256::new_with_prefix(self.0.attempt.request)
            .chain_update(Sha256::digest(&command.content))
            .chain_update(command.name.as_bytes());
        let mut steps = self.0.steps.lock();
        let count = steps.entry(step.clone().finalize().into()).or_default();
        *count += 1;
        let digest = step.chain_update(count.to_be_bytes());
        IdempotencyKey {
            digest: digest.finalize().into(),
            request: [0; 32],
            retention: Retention::Node,
        }
    }

    /// Enters a tenant for the current request. The caller reads the tenant only afterwards.
    pub(crate) async fn enter(tenant: TenantNumber) -> Result<(), RequestError> {
        match Self::current().filter(|run| !run.0.tenants.lock().contains_key(&tenant)) {
            // Boxed to keep the futures of all requests small.
            Some(run) => Box::pin(run.begin_stay(tenant)).await,
            None => Ok(()),
        }
    }

    async fn begin_stay(&self, tenant: TenantNumber) -> Result<(), RequestError> {
        let node = &self.0.node;
        let shard = node.shards.of(tenant);
        let replica = shard.hold_replica();
        let mailbox = node.mailboxes.of(shard, tenant);
        let lock = mailbox.runs.clone().read_owned().await;
        if self.0.attempt.number > 0 {
            self.claim(tenant).await?;
        }
        let stay = Stay { _replica: replica, _lock: lock, mailbox };
        self.0.tenants.lock().insert(tenant, stay);
        Ok(())
    }

    /// Claims the request in a tenant, where an earlier attempt may have written.
    async fn claim(&self, tenant: TenantNumber) -> Result<(), RequestError> {
        let claim = ClaimRequest(self.0.attempt);
        match self.0.node.propose_anywhere(tenant, &Context::system(), &claim).await {
            Ok(true) => self.0.effects.refuse(),
            // The caller finds out that the tenant does not exist.
            Ok(false) | Err(RequestError::Rejected(Rejection::NotFound, _)) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Returns a linearizable view of a shard, whichever node leads it. Fails with `NotLeader` if this node has no replica.
    pub(crate) async fn read(&self, shard: &ShardHandle) -> Result<View, RequestError> {
        let node = &self.0.node;
        let deadline = Instant::now() + READ_TIMEOUT;
        let mut contacted = BTreeSet::new();
        while Instant::now() < deadline {
            let records = match node.find_leader_before(deadline, shard, &mut contacted).await? {
                Leader::Local => shard.read_as_leader().await.ok(),
                Leader::Remote { .. } if !shard.keeps_replica() => break,
                Leader::Remote { .. } => {
                    self.0.replicas.lock().insert(shard.id());
                    node.read_at_commit_position(shard).await
                }
            };
            if let Some(records) = records {
                return Ok(records);
            }
            sleep(PAUSE).await;
        }
        Err(shard.not_leader())
    }
}
