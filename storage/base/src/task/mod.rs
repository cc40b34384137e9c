//! The one way to start tasks and threads. Clippy bans the others.
//!
//! Invariant: the panic of a task is logged, counted, and named in the status of the cluster. With a plain
//! `tokio::spawn`, a background job could die unnoticed on a node that still looks healthy. The owner of a
//! task also receives its end, and decides how the work continues:
//!
//! | the owner | method |
//! |---|---|
//! | awaits the result | [`Builder::spawn`], [`Builder::spawn_blocking`], [`Builder::spawn_thread`] |
//! | needs a message, as an actor does | [`Builder::spawn_reporting`] |
//! | needs the work for its whole life | [`Builder::spawn_restarting`] |
#![expect(clippy::disallowed_methods, reason = "this module replaces the banned functions")]

mod failures;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;
use std::{io, thread};

use tokio::runtime::Handle;
use tokio::task::JoinHandle;

use self::failures::record_panic;
pub use self::failures::{panic_text, recent_failures, record_actor_failure};

/// Delay before work starts again after a panic.
pub const RESTART_DELAY: Duration = Duration::from_secs(1);

/// Decision: work is boxed, so that Tokio's code is compiled for each type of result, not for each task.
type Work<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// The end of a task without a result. The text omits the message of a panic, which may contain a secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TaskError {
    /// The task with this name has panicked.
    #[error("the task `{0}` has panicked")]
    Panic(&'static str),
    /// The runtime has stopped.
    #[error("the task was cancelled")]
    Cancellation,
}

/// Prepares a task. Operators read its name in the log and in the status.
pub fn named(name: &'static str) -> Builder {
    Builder { name, runtime: None }
}

/// The name and the runtime of a new task.
#[derive(Debug)]
#[must_use]
pub struct Builder {
    name: &'static str,
    runtime: Option<Handle>,
}

impl Builder {
    /// Selects another runtime than the current one.
    pub fn on(self, runtime: &Handle) -> Self {
        Self { runtime: Some(runtime.clone()), ..self }
    }

    /// Starts a task.
    pub fn spawn<T: Send + 'static>(
        self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Task<T> {
        let work: Work<T> = Box::pin(work);
        let work = catch_boxed(self.name, work);
        Task::new(self.runtime().spawn(work))
    }

    /// Starts a task, and passes its result or its panic to `report`. A cancelled task reports nothing.
    pub fn spawn_reporting<T: Send + 'static>(
        self,
        work: impl Future<Output = T> + Send + 'static,
        report: impl FnOnce(Result<T, TaskError>) + Send + 'static,
    ) -> Task {
        let work = catch_panic(self.name, work);
        self.spawn(async move { report(work.await) })
    }

    /// Starts a task that begins its work again after each panic. It ends when the work returns.
    ///
    /// The first call of `begin` precedes the return of this function, so a subscription in it misses no change.
    pub fn spawn_restarting<F>(self, mut begin: impl FnMut() -> F + Send + 'static) -> Task
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let name = self.name;
        let mut work = catch_panic(name, begin());
        self.spawn(async move {
            while work.await.is_err() {
                tokio::time::sleep(RESTART_DELAY).await;
                work = catch_panic(name, begin());
            }
        })
    }

    /// Runs blocking work on a thread of the runtime. Such work cannot be cancelled.
    pub fn spawn_blocking<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Task<T> {
        let name = self.name;
        let work: Box<dyn FnOnce() -> _ + Send> =
            Box::new(move || catch_blocking_panic(name, work));
        Task::new(self.runtime().spawn_blocking(work)).continue_on_drop()
    }

    /// Runs work on a new thread, which has the task's name.
    ///
    /// # Errors
    ///
    /// The operating system has not created the thread.
    pub fn spawn_thread<T: Send + 'static>(
        self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> io::Result<thread::JoinHandle<T>> {
        let name = self.name;
        thread::Builder::new().name(name.into()).spawn(move || {
            catch_unwind(AssertUnwindSafe(work)).unwrap_or_else(|panic| {
                record_panic(name, &*panic);
                resume_unwind(panic)
            })
        })
    }

    fn runtime(self) -> Handle {
        self.runtime.unwrap_or_else(Handle::current)
    }
}

/// A running task. Awaiting it returns its end; dropping it cancels it.
#[derive(Debug)]
#[must_use = "dropping a task cancels it"]
pub struct Task<T = ()> {
    handle: JoinHandle<Result<T, TaskError>>,
    continues_on_drop: bool,
}

impl<T> Task<T> {
    fn new(handle: JoinHandle<Result<T, TaskError>>) -> Self {
        Self { handle, continues_on_drop: false }
    }

    /// True if the task has ended.
    pub fn is_finished(&self) -> bool {
        self.handle.is_finished()
    }

    /// Lets the work finish even if its owner stops waiting, for example because a client has disconnected.
    pub fn continue_on_drop(mut self) -> Self {
        self.continues_on_drop = true;
        self
    }

    /// Lets the task run without this handle. Its end must reach the owner in another way, also after a panic: as a
    /// report, a closed channel or socket, or a released lock.
    pub fn detach(mut self) {
        self.continues_on_drop = true;
    }
}

impl<T> Future for Task<T> {
    type Output = Result<T, TaskError>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.handle)
            .poll(context)
            .map(|end| end.unwrap_or(Err(TaskError::Cancellation)))
    }
}

impl<T> Drop for Task<T> {
    fn drop(&mut self) {
        if !self.continues_on_drop {
            self.handle.abort();
        }
    }
}

/// Runs one step within the current task. Its panic is recorded like that of a task, and becomes an error.
pub fn catch_panic<F: Future>(
    name: &'static str,
    work: F,
) -> impl Future<Output = Result<F::Output, TaskError>> {
    catch_boxed(name, Box::pin(work))
}

/// Does the same for a blocking step.
pub fn catch_blocking_panic<T>(
    name: &'static str,
    work: impl FnOnce() -> T,
) -> Result<T, TaskError> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|panic| {
        record_panic(name, &*panic);
        TaskError::Panic(name)
    })
}

fn catch_boxed<F: Future + ?Sized>(
    name: &'static str,
    mut work: Pin<Box<F>>,
) -> impl Future<Output = Result<F::Output, TaskError>> {
    poll_fn(move |context| catch_blocking_panic(name, || work.as_mut().poll(context))?.map(Ok))
}
