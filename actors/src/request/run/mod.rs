//! The run of a request: one attempt on this node, also if that has no peers or only a replica. It counts the effects of the
//! request, which are its commands and its calls that may change another system. See decision 42.
//!
//! Invariant: a run that has had an effect finishes on its node, also if that node no longer leads. Its reads then use the
//! replica, and its commands go to the new leader. A second run would see the effects of the first, and answer "This
//! invitation has ended" to the person who has just accepted it.
//!
//! Invariant: a run that has missed the leader has no effect, and its response is discarded. Returning an error is not
//! enough: a handler may ignore the failure of a write, and that write would then never happen.

mod keys;
mod stays;

use std::fmt;
use std::sync::Arc;

use janua_base::ids::ShardId;
use janua_services::effects::{self, Refused, RequestRun};
use janua_state::frame::attempt::Attempt;
use janua_state::frame::command::Rejection;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use self::keys::Keys;
use self::stays::Stays;
use super::context::Operation;
use crate::error::{NotLeader, RequestError};
use crate::replica_reads::scope::Replica;
use crate::runtime::LocalNode;

/// One attempt of a request on this node. Clones refer to the same run.
#[derive(Clone)]
pub struct Run(Arc<Shared>);

struct Shared {
    node: Arc<LocalNode>,
    /// Set if the request runs once, and another node could start it again.
    attempt: Option<Attempt>,
    /// Set if this node's replica serves the request.
    replica: Option<Replica>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The number of effects that may have started.
    effects: usize,
    /// The shard at whose leader the request must start again.
    missed_leader: Option<ShardId>,
    /// True if an earlier attempt has written. This one then only looks for the recorded outcome.
    is_replay: bool,
    /// True if the run has received an outcome that no earlier attempt can have falsified.
    is_decided: bool,
    keys: Keys,
    stays: Stays,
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

/// Makes stops, moves and duplicates wait for a run, until it is dropped. A task of the request may keep the run longer.
struct Running<'a>(&'a Shared);

impl<'a> Running<'a> {
    fn begin(run: &'a Shared, deadline: Instant) -> Self {
        if run.attempt.is_some() {
            run.node.runs.0.send_modify(|runs| {
                runs.count += 1;
                runs.last_deadline = runs.last_deadline.max(Some(deadline));
            });
        }
        Self(run)
    }
}

impl Drop for Running<'_> {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        state.stays = Stays::default();
        state.keys.permit = None;
        if self.0.attempt.is_some() {
            self.0.node.runs.0.send_modify(|runs| runs.count -= 1);
        }
    }
}

impl Run {
    /// Creates the run of an attempt, whose first has the number 0. Only a request that runs once passes its operation id.
    pub fn new(node: Arc<LocalNode>, operation: Option<Operation>, number: u8) -> Self {
        let attempt = operation.map(|operation| Attempt { request: operation.key(), number });
        Self(Arc::new(Shared { node, attempt, replica: None, state: Mutex::default() }))
    }

    /// Creates the run of a request at a replica.
    pub(crate) fn at_replica(node: Arc<LocalNode>, replica: Replica) -> Self {
        let replica = Some(replica);
        Self(Arc::new(Shared { node, attempt: None, replica, state: Mutex::default() }))
    }

    /// Does the work of the request. A node that stops waits for it until `deadline`.
    pub async fn execute<T>(&self, deadline: Instant, work: impl Future<Output = T>) -> T {
        let _running = Running::begin(&self.0, deadline);
        let result = self.scope(work).await;
        self.confirm_reads().await;
        result
    }

    /// Makes this the current run of `work`.
    pub(crate) fn scope<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        effects::scope(self.0.clone(), work)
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
        effects::current().map(Self)
    }

    /// The current run, if it must finish on this node.
    pub(crate) fn bound() -> Option<Self> {
        Self::current().filter(Self::has_effects)
    }

    /// The replica that serves the request.
    pub(crate) fn replica(&self) -> Option<&Replica> {
        self.0.replica.as_ref()
    }

    /// Reads the replica that serves the current request.
    pub(crate) fn read_replica<T>(read: impl FnOnce(&Replica) -> Option<T>) -> Option<T> {
        effects::read(|run: &Shared| read(run.replica.as_ref()?))
    }

    pub(crate) fn attempt(&self) -> Option<Attempt> {
        self.0.attempt
    }

    /// True if the run may have written, or has called another system.
    pub fn has_effects(&self) -> bool {
        self.effects() > 0
    }

    /// The number of effects that may have started.
    pub(crate) fn effects(&self) -> usize {
        self.0.state.lock().effects
    }

    /// True if an earlier attempt has written. This one then only looks for the recorded outcome.
    pub fn is_replay(&self) -> bool {
        self.0.state.lock().is_replay
    }

    /// True if the run has received an outcome that no earlier attempt can have falsified.
    pub fn is_decided(&self) -> bool {
        self.0.state.lock().is_decided
    }

    /// Marks the response as that of such an outcome.
    pub fn mark_decided(&self) {
        self.0.state.lock().is_decided = true;
    }

    /// Counts a command or a call to another system, before it starts. A replay may have none.
    pub(crate) fn begin_effect(&self) -> Result<(), RequestError> {
        self.0.begin_effect()
    }

    /// Takes back [`Self::begin_effect`], for a command that was certainly not proposed.
    pub(crate) fn cancel_effect(&self) {
        self.0.state.lock().effects -= 1;
    }

    /// Fails if the request must start again at a leader.
    pub(crate) fn require_no_missed_leader(&self) -> Result<(), RequestError> {
        self.0.require_no_missed_leader(&mut self.0.state.lock())
    }

    /// Makes the request start again at the leader of a shard, unless it has had an effect.
    pub(crate) fn miss_leader(&self, shard: ShardId) {
        let mut state = self.0.state.lock();
        if state.effects == 0 {
            state.missed_leader.get_or_insert(shard);
        }
    }

    /// The leader at which the request must start again, whatever its handler has returned.
    pub fn missed_leader(&self) -> Option<NotLeader> {
        self.0.state.lock().missed_leader.map(NotLeader::to)
    }
}

impl Shared {
    /// A replica misses the leader as soon as the request needs it.
    fn require_no_missed_leader(&self, state: &mut State) -> Result<(), RequestError> {
        if let Some(replica) = &self.replica {
            state.missed_leader = Some(replica.shard);
        }
        let missed = state.missed_leader.map(NotLeader::to);
        missed.map_or(Ok(()), |leader| Err(RequestError::NotLeader(leader)))
    }

    fn begin_effect(&self) -> Result<(), RequestError> {
        let mut state = self.state.lock();
        self.require_no_missed_leader(&mut state)?;
        if state.is_replay {
            return Err(Rejection::RequestRestarted.into());
        }
        state.effects += 1;
        Ok(())
    }
}

impl RequestRun for Shared {
    fn require_leader(&self) -> Result<(), Refused> {
        let Some(replica) = &self.replica else { return Ok(()) };
        self.state.lock().missed_leader = Some(replica.shard);
        Err(Refused)
    }

    fn begin_call(&self) -> Result<(), Refused> {
        self.begin_effect().map_err(|_| Refused)
    }
}
