//! Times of the last message from a shard's leader and of the shard's last use.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

use super::lease::MIN_PROMISE;
use super::raft::IDLE_HEARTBEAT;

/// Time without use after which followers expect only the heartbeats of an idle shard.
const FOLLOWER_IDLE: Duration = Duration::from_secs(2);
/// Time without use after which the leader sends only those. It is longer, since followers receive
/// the last entry later.
const LEADER_IDLE: Duration = Duration::from_secs(4);

/// Liveness of one shard's leader, as measured by this node. Times count from the creation of this
/// value.
#[derive(Debug)]
pub struct LeaderLiveness {
    origin: Instant,
    last_message_ms: AtomicU64,
    started_ms: AtomicU64,
    used_ms: AtomicU64,
    last_index: AtomicU64,
}

impl Default for LeaderLiveness {
    fn default() -> Self {
        let zero = || AtomicU64::new(0);
        Self {
            origin: Instant::now(),
            last_message_ms: zero(),
            started_ms: zero(),
            used_ms: zero(),
            last_index: zero(),
        }
    }
}

impl LeaderLiveness {
    /// Returns the current time.
    pub fn now(&self) -> Duration {
        self.origin.elapsed()
    }

    /// Converts a time into an `Instant` for timers.
    pub fn instant(&self, at: Duration) -> Instant {
        self.origin + at
    }

    /// Records a message from the leader, or a vote for a candidate, at this time.
    pub fn record_message(&self, at: Duration) {
        self.last_message_ms.fetch_max(ms(at), Ordering::Relaxed);
    }

    /// Returns the time of the last message from a leader.
    pub fn last_message(&self) -> Instant {
        self.instant(Duration::from_millis(self.last_message_ms.load(Ordering::Relaxed)))
    }

    /// Returns the time since the last message from a leader.
    pub fn silent_for(&self) -> Duration {
        let last = self.last_message_ms.load(Ordering::Relaxed);
        self.now().saturating_sub(Duration::from_millis(last))
    }

    /// Records a use of the shard, which needs a lease and a quick failover.
    pub fn record_use(&self) {
        self.used_ms.fetch_max(ms(self.now()), Ordering::Relaxed);
    }

    /// Records the index of the last entry. A new entry is a use that all members observe.
    pub fn record_last_index(&self, index: u64) {
        if self.last_index.swap(index, Ordering::Relaxed) != index {
            self.record_use();
        }
    }

    /// Checks whether the leader may reduce its heartbeats.
    pub fn is_idle(&self) -> bool {
        self.unused_for() >= LEADER_IDLE
    }

    /// Returns the additional time that a follower waits for a heartbeat because the shard may be idle.
    pub fn idle_allowance(&self) -> Duration {
        if self.unused_for() >= FOLLOWER_IDLE { IDLE_HEARTBEAT } else { Duration::ZERO }
    }

    fn unused_for(&self) -> Duration {
        self.now().saturating_sub(Duration::from_millis(self.used_ms.load(Ordering::Relaxed)))
    }

    /// Records the start of a Raft instance.
    pub fn record_start(&self) {
        self.started_ms.store(ms(self.now()), Ordering::Relaxed);
    }

    /// Returns the time from which another leader is possible, unless a promise lasts longer.
    pub fn next_leader_from(&self) -> Duration {
        let last = self.last_message_ms.load(Ordering::Relaxed);
        // One millisecond more, since both times are rounded down.
        let last = last.max(self.started_ms.load(Ordering::Relaxed)) + 1;
        Duration::from_millis(last) + MIN_PROMISE
    }
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_leader_that_was_heard_has_its_lease() {
        let liveness = LeaderLiveness::default();
        tokio::time::advance(Duration::from_secs(1)).await;
        liveness.record_message(liveness.now());
        assert!(liveness.next_leader_from() > liveness.now() + MIN_PROMISE);
        tokio::time::advance(MIN_PROMISE + Duration::from_millis(2)).await;
        assert!(liveness.next_leader_from() <= liveness.now());
    }
}
