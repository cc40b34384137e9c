//! The effects of the current request: its writes, and its calls that may change something at another system. A request
//! with an effect must not start again. They are stored in the task's context, so that clients need no parameter for them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

tokio::task_local! {
    static CURRENT: Effects;
}

/// Counts the effects of one attempt of a request. Clones share the count.
#[derive(Debug, Clone, Default)]
pub struct Effects(Arc<State>);

#[derive(Debug, Default)]
struct State {
    count: AtomicUsize,
    are_refused: AtomicBool,
}

/// An earlier attempt of the request has written, so this one may have no effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Refused;

impl Effects {
    /// Runs `work` with this count.
    pub fn scope<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        CURRENT.scope(self.clone(), work)
    }

    /// Counts an effect before it starts.
    pub fn begin(&self) -> Result<(), Refused> {
        if self.are_refused() {
            return Err(Refused);
        }
        self.0.count.fetch_add(1, Ordering::AcqRel);
        Ok(())
    }

    /// Takes back [`Self::begin`], for an effect that has certainly not started.
    pub fn cancel(&self) {
        self.0.count.fetch_sub(1, Ordering::AcqRel);
    }

    /// True if an effect may have started.
    pub fn exist(&self) -> bool {
        self.0.count.load(Ordering::Acquire) > 0
    }

    /// Refuses all further effects.
    pub fn refuse(&self) {
        self.0.are_refused.store(true, Ordering::Release);
    }

    /// True after [`Self::refuse`].
    pub fn are_refused(&self) -> bool {
        self.0.are_refused.load(Ordering::Acquire)
    }
}

/// Counts a call to another system for the current request. Background work has no count.
pub fn begin_call() -> Result<(), Refused> {
    CURRENT.try_with(Effects::begin).unwrap_or(Ok(()))
}
