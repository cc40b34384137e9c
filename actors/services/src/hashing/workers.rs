//! A pool for jobs that occupy a core for milliseconds. The queue of each party is bounded by the time for which a
//! client waits.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use super::Memory;
use crate::fair::{Pool, PoolError, Threads};
use janua_base::payer::Payer;

/// Maximum estimated duration of the waiting jobs of one party, in microseconds. Further jobs are rejected at once.
const MAX_BACKLOG_US: u64 = 800_000;

/// Maximum time in the queue. Other parties may delay a job beyond the estimate.
const MAX_WAIT: Duration = Duration::from_secs(10);

/// A pool with its threads, and an estimate for the duration of one job.
pub(super) struct Workers {
    pool: Arc<Pool>,
    /// Threads for jobs that a person waits for. Scans and background jobs of other tenants share their cores.
    interactive: Arc<Threads<Memory>>,
    background: Arc<Threads<Memory>>,
    cores: usize,
    cost_us: AtomicU64,
}

impl Workers {
    /// Creates a pool in which one tenant can use `cores` threads. `cost_us` is the initial estimate.
    ///
    /// Decision: there are more slots than cores. An imported hash takes up to a second, and the login of another tenant
    /// must not wait for its end.
    pub fn new(name: &'static str, cores: usize, cost_us: u64) -> Arc<Self> {
        let pool = Pool::new(name, 3 * cores, max_waiting(cores, cost_us), MAX_WAIT);
        let interactive = Threads::preferred(name);
        let background = Threads::new(name);
        Arc::new(Self { pool, interactive, background, cores, cost_us: cost_us.into() })
    }

    /// Runs `work` when it is the party's turn.
    pub async fn run<T: Send + 'static>(
        &self,
        payer: Payer,
        work: impl FnOnce(&mut Memory) -> T + Send + 'static,
    ) -> Result<T, PoolError> {
        let threads = if payer.is_background { &self.background } else { &self.interactive };
        threads.run(self.pool.acquire(payer).await?, work).await
    }

    /// Estimated duration of one job, in microseconds.
    pub fn cost_us(&self) -> u64 {
        self.cost_us.load(Ordering::Relaxed)
    }

    /// Estimates the time until all waiting jobs have started.
    pub fn backlog(&self) -> Duration {
        Duration::from_micros(self.cost_us() * self.pool.count_waiting() as u64 / self.cores as u64)
    }

    /// Moves the estimate by an eighth of its difference from the measurement.
    pub fn update_estimate(&self, took: Duration) {
        let took = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
        let old = self.cost_us();
        let new = old - old / 8 + took / 8;
        self.cost_us.store(new, Ordering::Relaxed);
        self.pool.set_max_waiting(max_waiting(self.cores, new));
    }
}

fn max_waiting(cores: usize, cost_us: u64) -> usize {
    let jobs = MAX_BACKLOG_US * cores as u64 / cost_us.max(1);
    usize::try_from(jobs).unwrap_or(usize::MAX).max(2 * cores)
}
