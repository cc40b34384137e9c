//! The run of the current request, as the services see it. It is stored in the task's context, so that clients and
//! counters need no parameter for it. `janua_actors::request::run` has its rules. Background work has no run.

use std::any::Any;
use std::sync::Arc;

tokio::task_local! {
    static CURRENT: Arc<dyn RequestRun>;
}

/// The run permits no such work, because the request starts again elsewhere or has already run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Refused;

/// One attempt of a request on this node.
pub trait RequestRun: Any + Send + Sync {
    /// Fails at a replica, which then forwards the request whatever its handler returns.
    fn require_leader(&self) -> Result<(), Refused>;

    /// Counts a call that may change something at another system, before it starts.
    fn begin_call(&self) -> Result<(), Refused>;
}

/// Runs `work` as a part of this run.
pub fn scope<F: Future>(run: Arc<dyn RequestRun>, work: F) -> impl Future<Output = F::Output> {
    CURRENT.scope(run, work)
}

/// Returns the current run.
pub fn current<R: RequestRun>() -> Option<Arc<R>> {
    let run: Arc<dyn Any + Send + Sync> = CURRENT.try_with(Arc::clone).ok()?;
    run.downcast().ok()
}

/// Reads the current run.
pub fn read<R: RequestRun, T>(read: impl FnOnce(&R) -> Option<T>) -> Option<T> {
    CURRENT.try_with(|run| read((&**run as &dyn Any).downcast_ref()?)).ok()?
}

/// See [`RequestRun::require_leader`].
pub fn require_leader() -> Result<(), Refused> {
    CURRENT.try_with(|run| run.require_leader()).unwrap_or(Ok(()))
}

/// See [`RequestRun::begin_call`].
pub fn begin_call() -> Result<(), Refused> {
    CURRENT.try_with(|run| run.begin_call()).unwrap_or(Ok(()))
}
