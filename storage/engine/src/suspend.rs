//! Detection of a suspended machine. The clock that measures leases stops during a suspension,
//! while those of other nodes continue.
//!
//! Invariant: no lease from before a suspension is used after it, because the other nodes may have elected a
//! new leader meanwhile. Each check reads the clocks itself: a background timer would leave a moment for
//! stale reads. A hypervisor that stops every clock of its guest cannot be detected from within.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use janua_base::node_clock::uptime;
use openraft::TokioInstant;
use openraft::async_runtime::Instant as _;
use parking_lot::RwLock;

/// Suspensions of this machine.
static MACHINE: Suspensions = Suspensions::new();

/// Known suspensions of a machine.
struct Suspensions {
    /// Total duration of all suspensions since the machine was started.
    suspended_ms: AtomicU64,
    /// Time at which the last resumption was detected.
    resumed: RwLock<Option<TokioInstant>>,
}

/// Checks whether the machine was suspended since `then`.
pub fn was_suspended_since(then: TokioInstant) -> bool {
    MACHINE.resumed(suspended_time()).is_some_and(|resumed| then <= resumed)
}

impl Suspensions {
    const fn new() -> Self {
        Self { suspended_ms: AtomicU64::new(0), resumed: RwLock::new(None) }
    }

    fn resumed(&self, suspended_time: Duration) -> Option<TokioInstant> {
        let suspended_ms = u64::try_from(suspended_time.as_millis()).unwrap_or(u64::MAX);
        let known_ms = self.suspended_ms.load(Ordering::Acquire);
        if suspended_ms == 0 {
            return None;
        }
        if suspended_ms > known_ms {
            let mut resumed = self.resumed.write();
            *resumed = Some(TokioInstant::now());
            // Stored after the time: a reader that sees the new duration must see the new time.
            self.suspended_ms.fetch_max(suspended_ms, Ordering::Release);
            return *resumed;
        }
        *self.resumed.read()
    }
}

/// Returns the total duration of all suspensions. The clock that continues is read first: a delay
/// between the two reads must not look like a suspension.
#[cfg(not(target_os = "macos"))]
fn suspended_time() -> Duration {
    let all = uptime();
    let awake = rustix::time::clock_gettime(rustix::time::ClockId::Monotonic);
    all.saturating_sub(Duration::try_from(awake).unwrap_or_default())
}

/// Returns the total duration of the suspensions since the first call. On macOS, only `Instant` stops during them.
#[cfg(target_os = "macos")]
fn suspended_time() -> Duration {
    use std::sync::LazyLock;
    use std::time::Instant;

    static FIRST: LazyLock<(Instant, Duration)> = LazyLock::new(|| (Instant::now(), uptime()));
    let (awake, all) = *FIRST;
    uptime().saturating_sub(all).saturating_sub(awake.elapsed())
}

#[cfg(test)]
mod tests {
    use super::*;

    const NIGHT: Duration = Duration::from_secs(8 * 3600);

    #[tokio::test(start_paused = true)]
    async fn times_before_a_suspension_are_recognized() {
        let sleep = Suspensions::new();
        let moment = Duration::from_millis(1);
        assert_eq!(sleep.resumed(Duration::ZERO), None);
        let before = TokioInstant::now();
        tokio::time::advance(moment).await;
        let resumed = sleep.resumed(NIGHT).expect("it has slept");
        assert!(before <= resumed);
        tokio::time::advance(moment).await;
        assert_eq!(sleep.resumed(NIGHT), Some(resumed), "the same sleep");
        assert!(TokioInstant::now() > resumed);
        let second = sleep.resumed(NIGHT * 2).expect("it has slept again");
        assert!(second > resumed);
    }

    #[test]
    fn a_running_machine_reports_no_suspension() {
        let suspended_time = suspended_time();
        assert!(super::suspended_time() <= suspended_time + Duration::from_millis(1));
    }
}
