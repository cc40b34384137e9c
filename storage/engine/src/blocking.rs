//! Execution of blocking work, such as file access, on separate threads, so that no task is
//! delayed.

use std::io;

use janua_base::task;
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use super::threads::reset_priority;

/// Runs a blocking function; returns an error if it panics.
pub async fn run<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    #[cfg(test)]
    if let Some(pause) = super::tests::simulation::host::pause() {
        tokio::time::sleep(pause).await;
        let done = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work));
        return done.map_err(|panic| io::Error::other(task::panic_text(&*panic)));
    }
    task::named("disk access").spawn_blocking(work).await.map_err(io::Error::other)
}

/// Runs a blocking function with the priority of requests. It needs a new thread, because those of `run` cannot raise
/// their priority again.
pub async fn run_at_normal_priority<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<T> {
    #[cfg(test)]
    if super::tests::simulation::host::is_simulated() {
        return run(work).await;
    }
    let runtime = Handle::current();
    let (sender, result) = oneshot::channel();
    let thread = task::named("disk access").spawn_thread(move || {
        let _context = runtime.enter();
        reset_priority();
        drop(sender.send(work()));
    })?;
    // A runtime that stops waits for this thread as for its own.
    task::named("disk access").spawn_blocking(move || thread.join()).detach();
    result.await.map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::threads::Threads;

    #[test]
    fn work_at_normal_priority_has_that_of_the_server() {
        let priority = || rustix::process::getpriority_process(None).expect("a priority");
        let threads = Threads::start().expect("threads");
        let task = task::named("test").on(threads.handle()).spawn(run_at_normal_priority(priority));
        let result = threads.handle().block_on(task).expect("no panic");
        assert_eq!(result.expect("a thread"), priority());
    }
}
