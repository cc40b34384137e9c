//! Slots for which tasks wait in a fair queue.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use janua_base::payer::Payer;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

use super::{FairQueue, PoolError};

type Waiters = FairQueue<oneshot::Sender<Slot>>;

/// A limited number of slots.
///
/// Invariant: the limit on waiting jobs applies to each party, such as a tenant or an organization, and not
/// to the pool. Otherwise one tenant could fill the queue, and the logins of all others would be rejected.
pub struct Pool {
    /// Label of the pool in metrics.
    name: &'static str,
    waiters: Mutex<Waiters>,
    max_waiting: AtomicUsize,
    max_wait: Duration,
}

/// The right to run one job. Dropping it starts the next one.
pub struct Slot {
    pool: Arc<Pool>,
    payer: Payer,
}

impl Pool {
    /// Creates a pool. At most `max_waiting` jobs of each party wait, each for at most `max_wait`.
    pub fn new(
        name: &'static str,
        slots: usize,
        max_waiting: usize,
        max_wait: Duration,
    ) -> Arc<Self> {
        let waiters = Mutex::new(FairQueue::new(slots));
        Arc::new(Self { name, waiters, max_waiting: max_waiting.into(), max_wait })
    }

    /// Changes the number of jobs of each party that may wait.
    pub(crate) fn set_max_waiting(&self, max_waiting: usize) {
        self.max_waiting.store(max_waiting, Ordering::Relaxed);
    }

    /// Returns the number of waiting jobs of all parties.
    pub fn count_waiting(&self) -> usize {
        self.waiters.lock().total_waiting()
    }

    /// Waits for a slot.
    pub async fn acquire(self: &Arc<Self>, payer: Payer) -> Result<Slot, PoolError> {
        let slot = self.enqueue(payer)?;
        match tokio::time::timeout(self.max_wait, slot).await {
            Ok(Ok(slot)) => Ok(slot),
            Ok(Err(_)) | Err(_) => Err(self.reject()),
        }
    }

    fn enqueue(self: &Arc<Self>, payer: Payer) -> Result<oneshot::Receiver<Slot>, PoolError> {
        let max_waiting = self.max_waiting.load(Ordering::Relaxed);
        let mut waiters = self.waiters.lock();
        if !waiters.make_room(payer, max_waiting, |waiter| !waiter.is_closed()) {
            return Err(self.reject());
        }
        let (waiter, slot) = oneshot::channel();
        waiters.push(payer, waiter);
        self.dispatch(waiters);
        Ok(slot)
    }

    /// Gives free slots to the next jobs. Jobs of disconnected clients are skipped.
    fn dispatch(self: &Arc<Self>, mut waiters: MutexGuard<'_, Waiters>) {
        let mut started = Vec::new();
        while let Some((payer, waiter)) = waiters.start_next() {
            if waiter.is_closed() {
                waiters.finish(payer);
            } else {
                started.push((payer, waiter));
            }
        }
        // A slot that cannot be sent is dropped, which needs the lock.
        drop(waiters);
        for (payer, waiter) in started {
            drop(waiter.send(Slot { pool: self.clone(), payer }));
        }
    }

    fn reject(&self) -> PoolError {
        metrics::counter!("janua_pool_rejected_total", "pool" => self.name).increment(1);
        PoolError::Overloaded { retry_after: Duration::from_secs(1) }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut waiters = self.pool.waiters.lock();
        waiters.finish(self.payer);
        self.pool.dispatch(waiters);
    }
}
