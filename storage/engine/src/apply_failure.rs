//! Shards that cannot apply an entry: the logic has failed, or it hangs.
//!
//! Decision: the node still starts and stays ready. The entry fails on every replica, so a load balancer
//! would otherwise remove all nodes, and the healthy shards would be unreachable too.
//!
//! Decision: an entry that takes too long is reported, but does not stop its shard for good, because the
//! cause may be a slow disk. The shard continues when the entry finishes.

use std::time::Duration;

use janua_base::task;
use tokio::time::sleep;

use super::shard::Shard;
use super::shards::Shards;

/// Time for one entry after which its shard hangs.
const MAX_APPLY_TIME: Duration = Duration::from_secs(5);
/// Interval at which a starting shard is checked.
const CHECK: Duration = Duration::from_secs(1);

impl Shard {
    /// Returns the reason why the replica applies no further entry, if there is one.
    pub fn apply_failure(&self) -> Option<String> {
        let stopped = self.core.stopped.lock().clone();
        stopped.or_else(|| {
            self.is_hanging().then(|| format!("shard {} hangs in a log entry", self.id()))
        })
    }

    pub(super) fn is_hanging(&self) -> bool {
        self.core.applying_since.lock().is_some_and(|since| since.elapsed() > MAX_APPLY_TIME)
    }

    pub(super) async fn wait_until_hanging(&self) {
        while !self.is_hanging() {
            sleep(CHECK).await;
        }
        tracing::error!(shard = self.id().0, "a shard hangs in a log entry");
    }
}

impl Shards {
    /// Wakes another of Raft's threads while one applies an entry. Tokio may have left all timers and sockets to
    /// that one, so a task of another runtime must call this regularly.
    pub fn wake_idle_thread(&self) {
        if self.iter().any(|shard| shard.core.applying_since.lock().is_some())
            && let Some(threads) = self.runtime.lock().as_ref()
        {
            task::named("wake-up").on(threads.handle()).spawn(async {}).detach();
        }
    }
}
