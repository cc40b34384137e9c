//! Progress of the log thread: the number of its durable writes, and the duration of the current
//! one. The log also contains the numbers of the other nodes, as last reported to this one.
//!
//! Invariant: the number is stored in each write, so it decreases only if the data directory is replaced by
//! an older copy. That is how other nodes detect such a copy. Storing their numbers does not count as a
//! write: otherwise the nodes would make each other write without end.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Key of the number of writes, beside the values of shard 0.
pub const WRITES: &[u8] = b"writes";

/// Key of the numbers of the other nodes.
pub const PEER_WRITES: &[u8] = b"peer writes";

/// Function that returns the encoded numbers of the other nodes.
pub type PeerWrites = Box<dyn Fn() -> Vec<u8> + Send + Sync>;

/// Time after which an unfinished write is reported, and the node no longer leads groups of several
/// nodes.
pub const STALLED: Duration = Duration::from_secs(2);

/// Number of recent writes whose durations are kept.
const RECENT_WRITES: usize = 8;

/// Progress of the log thread.
pub struct Progress {
    origin: Instant,
    writes: AtomicU64,
    /// Start of the current write in milliseconds since `origin`; 0 if there is none.
    started_ms: AtomicU64,
    /// Durations of the recent writes, newest first.
    durations: Mutex<[Duration; RECENT_WRITES]>,
    peer_writes: OnceLock<PeerWrites>,
    /// Last copy of the other nodes' numbers in the log.
    peer_writes_copy: Mutex<Vec<u8>>,
}

impl Progress {
    /// Creates the progress of a log that already has this number of writes.
    pub fn new(writes: u64) -> Self {
        Self {
            origin: Instant::now(),
            writes: AtomicU64::new(writes),
            started_ms: AtomicU64::new(0),
            durations: Mutex::default(),
            peer_writes: OnceLock::new(),
            peer_writes_copy: Mutex::default(),
        }
    }

    /// Sets the function that returns the other nodes' numbers.
    pub fn keep_peer_writes(&self, peer_writes: PeerWrites) {
        self.peer_writes.set(peer_writes).ok();
    }

    /// Returns the numbers of the other nodes for the log, if they have changed since the last call.
    pub fn changed_peer_writes(&self) -> Option<Vec<u8>> {
        let current = (self.peer_writes.get()?)();
        let mut copy = self.peer_writes_copy.lock();
        if *copy == current {
            return None;
        }
        copy.clone_from(&current);
        Some(current)
    }

    fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.origin.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// Returns the number of durable writes.
    pub fn writes(&self) -> u64 {
        self.writes.load(Ordering::Acquire)
    }

    /// Returns the duration of the current write, if it takes too long.
    pub fn stalled_for(&self) -> Option<Duration> {
        let started = self.started_ms.load(Ordering::Relaxed);
        let running = self.origin.elapsed().saturating_sub(Duration::from_millis(started));
        (started > 0 && running >= STALLED).then_some(running)
    }

    /// Returns the shortest duration of the recent writes. Single slow writes do not change it.
    pub fn sync_time(&self) -> Duration {
        self.durations.lock().iter().min().copied().unwrap_or_default()
    }

    /// Counts a write that is on stable storage.
    pub fn count_write(&self) {
        self.writes.fetch_add(1, Ordering::Release);
    }

    /// Performs a write, and records its duration.
    pub fn track<T, E>(
        &self,
        has_content: bool,
        write: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        self.started_ms.store(self.elapsed_ms().max(1), Ordering::Relaxed);
        let start = Instant::now();
        let written = write();
        self.started_ms.store(0, Ordering::Relaxed);
        if has_content {
            let duration = start.elapsed();
            let mut durations = self.durations.lock();
            durations.rotate_right(1);
            durations[0] = duration;
            metrics::histogram!("janua_log_sync_seconds").record(duration.as_secs_f64());
        }
        written
    }
}
