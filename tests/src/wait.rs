//! Waiting for conditions.

use std::time::{Duration, Instant};

/// Maximum time for any condition on a busy machine.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// Bounds of the pause between two attempts. It grows with the wait, so that polling leaves the processor to other tests.
const MIN_PAUSE: Duration = Duration::from_millis(5);
const MAX_PAUSE: Duration = Duration::from_millis(100);

/// Repeats `found` until it returns a value; fails the test after `TIMEOUT`.
pub async fn until<T>(what: &str, found: impl AsyncFnMut() -> Option<T>) -> T {
    within(TIMEOUT, what, found).await
}

/// Does the same with another time limit.
pub async fn within<T>(
    limit: Duration,
    what: &str,
    mut found: impl AsyncFnMut() -> Option<T>,
) -> T {
    let started = Instant::now();
    loop {
        if let Some(value) = found().await {
            return value;
        }
        let waited = started.elapsed();
        assert!(waited < limit, "still waiting after {limit:?} until {what}");
        tokio::time::sleep((waited / 8).clamp(MIN_PAUSE, MAX_PAUSE)).await;
    }
}
