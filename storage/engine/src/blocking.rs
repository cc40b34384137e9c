//! Execution of blocking work, such as file access, on separate threads, so that no task is
//! delayed.

use std::io;

/// Runs a blocking function; returns an error if it panics.
pub async fn run<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    #[cfg(test)]
    if let Some(pause) = super::tests::simulation::host::pause() {
        tokio::time::sleep(pause).await;
        let done = std::panic::catch_unwind(std::panic::AssertUnwindSafe(work));
        return done.map_err(|panic| io::Error::other(super::log::writer::panic_text(&*panic)));
    }
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)
}
