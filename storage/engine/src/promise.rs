//! Promises of a follower, on which the leader's lease rests. Each append request names a duration.
//! By accepting the request, the follower promises to help elect no other leader for that time.
//!
//! Invariant: an acknowledged promise is never shortened, not even by a restart. Otherwise this node could
//! help elect a new leader while the old one still answers reads. An upper limit of the remaining time is
//! therefore stored before the acknowledgement, and a new process starts with a promise of that length.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::log::Log;

/// Limit that applies without a stored one. A local network needs no other.
const MIN_LIMIT: Duration = Duration::from_millis(256);
/// Time for which a limit must be too high before it is reduced, so that writes are rare.
const REDUCTION_DELAY: Duration = Duration::from_secs(10);

/// Promises that this node has given for one shard.
pub struct Promises {
    log: Arc<Log>,
    shard: ShardId,
    end: Mutex<Instant>,
    stored: tokio::sync::Mutex<StoredLimit>,
}

struct StoredLimit {
    limit: Duration,
    last_needed: Instant,
}

impl Promises {
    /// Assumes the longest promise that an earlier process can have acknowledged.
    pub fn open(log: Arc<Log>, shard: ShardId) -> Result<Self, StorageError> {
        let limit = log.promise_limit(shard)?.unwrap_or(MIN_LIMIT);
        let now = Instant::now();
        let stored = StoredLimit { limit, last_needed: now }.into();
        Ok(Self { log, shard, end: Mutex::new(now + limit), stored })
    }

    /// Returns the time at which all promises have ended.
    pub fn end(&self) -> Instant {
        *self.end.lock()
    }

    /// Adds a promise that starts now.
    pub fn extend(&self, duration: Duration) {
        let mut end = self.end.lock();
        *end = (*end).max(Instant::now() + duration);
    }

    /// Returns once the promises so far would survive a restart.
    pub async fn persist(&self) -> io::Result<()> {
        let mut stored = self.stored.lock().await;
        let end = self.end();
        let now = Instant::now();
        let mut needed = MIN_LIMIT;
        while now + needed < end {
            needed *= 2;
        }
        if needed < stored.limit && now < stored.last_needed + REDUCTION_DELAY {
            return Ok(());
        }
        if needed != stored.limit {
            // After a cancellation the log may have either value.
            stored.limit = stored.limit.min(needed);
            self.log.save_promise_limit(self.shard, needed).await?;
        }
        *stored = StoredLimit { limit: needed, last_needed: now };
        Ok(())
    }
}
