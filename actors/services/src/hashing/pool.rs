//! Thread pools for passwords: one hashes, and one checks new passwords.

use std::collections::HashMap;
use std::num::NonZeroUsize;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use janua_base::ids::TenantNumber;
use janua_base::password::Password;
use parking_lot::Mutex;

use super::duration::MAX_DURATION;
use super::workers::Workers;
use super::{Cost, HashingError, Memory, PasswordCheck, Plaintext};
use crate::clock::SharedClock;
use crate::fair::PoolError;
use janua_base::payer::Payer;

/// Initial estimate for one pass over a MiB, before any measurement.
const FIRST_GUESS_US: u64 = 750;

/// Estimate for the check of a new password. A measured one would let the long passwords of one tenant shorten the queues
/// of all others.
const CHECK_US: u64 = 1000;

/// Threads that hash passwords. Clones share the same threads.
#[derive(Clone)]
pub struct HashingPool {
    hashing: Arc<Workers>,
    checking: Arc<Workers>,
    /// Duration of the slowest recent foreign hash of each tenant. Only faster foreign hashes reduce it. If it
    /// expired in between, the next negative result of such a hash would be distinguishable.
    slowest: Arc<Mutex<HashMap<TenantNumber, Duration>>>,
    clock: SharedClock,
    cost: Cost,
}

impl HashingPool {
    /// Creates the pools. One tenant can use every core.
    pub fn new(cost: Cost, clock: SharedClock) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        Self {
            hashing: Workers::new("hashing", cores, initial_estimate(cost)),
            checking: Workers::new("checking", 1, CHECK_US),
            slowest: Arc::default(),
            clock,
            cost,
        }
    }

    /// Runs the check of a new password.
    ///
    /// Decision: the check has its own pool. Registration is open to anyone, and such requests
    /// must not keep the hashing threads from logins.
    pub async fn check<T: Send + 'static>(
        &self,
        payer: Payer,
        check: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, PoolError> {
        self.checking.run(payer, |_| check()).await
    }

    /// Estimates the time until all waiting hashes have started.
    pub fn backlog(&self) -> Duration {
        self.hashing.backlog()
    }

    /// Returns the PHC string of a new password.
    pub fn hash(
        &self,
        payer: Payer,
        password: Plaintext,
    ) -> BoxFuture<'_, Result<String, HashingError>> {
        Box::pin(async move {
            let cost = self.cost;
            let salt = self.clock.random();
            self.run(payer, move |memory| cost.hash(&password, &salt, memory)).await
        })
    }

    /// Verifies `password` against the stored one. Without a stored password, it does the same work
    /// and returns false.
    ///
    /// Decision: hashes of other systems and of older parameters take their own time. A negative
    /// result of such a hash takes at least as long as a native one. All other negative results
    /// take at least as long as the tenant's slowest recent foreign hash. Otherwise the response time would
    /// reveal which addresses have such a hash. The caller waits for the delay.
    pub fn verify(
        &self,
        payer: Payer,
        password: Plaintext,
        stored: Option<Password>,
    ) -> BoxFuture<'_, Result<PasswordCheck, HashingError>> {
        Box::pin(async move {
            let cost = self.cost;
            let salt = self.clock.random();
            let is_foreign = stored.as_ref().is_some_and(|stored| !cost.wrote(stored));
            let work = move |memory: &mut Memory| {
                let begun = Instant::now();
                let verified = cost.verify(&password, stored.as_ref(), &salt, memory)?;
                Ok((verified, begun.elapsed()))
            };
            let (mut verified, took) = self.run(payer, work).await?;
            if !verified.matches {
                // The duration of a rejection must not tell if the account exists, or which hash it has.
                let minimum_duration =
                    self.minimum_duration(payer.tenant, is_foreign.then_some(took));
                verified.delay = minimum_duration.saturating_sub(took);
            }
            Ok(verified)
        })
    }

    async fn run<T: Send + 'static>(
        &self,
        payer: Payer,
        work: impl FnOnce(&mut Memory) -> Result<T, HashingError> + Send + 'static,
    ) -> Result<T, HashingError> {
        let workers = self.hashing.clone();
        let timed = move |memory: &mut Memory| {
            let begun = Instant::now();
            let filled = memory.fills;
            let result = work(memory);
            // Rejected jobs and foreign hashes say nothing about the cost of a native hash.
            if memory.fills == filled + 1 {
                workers.update_estimate(begun.elapsed());
            }
            result
        };
        self.hashing.run(payer, timed).await?
    }

    /// Minimum duration of a negative result; `foreign` is the duration of a foreign hash.
    fn minimum_duration(&self, tenant: TenantNumber, foreign: Option<Duration>) -> Duration {
        let mut of_tenants = self.slowest.lock();
        let slowest = of_tenants.get(&tenant).copied().unwrap_or_default();
        let Some(took) = foreign else { return slowest };
        of_tenants.insert(tenant, took.min(MAX_DURATION).max(slowest - slowest / 64));
        slowest.max(Duration::from_micros(self.hashing.cost_us()))
    }
}

/// The initial estimate in microseconds; at least 1.
fn initial_estimate(cost: Cost) -> u64 {
    1 + u64::from(cost.memory_kib) * u64::from(cost.iterations) * FIRST_GUESS_US / 1024
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use futures::future::join_all;

    use super::*;
    use crate::clock::SystemClock;

    #[test]
    fn a_slow_hash_delays_only_the_failed_logins_of_its_tenant() {
        let pool = HashingPool::new(Cost::default(), Arc::new(SystemClock::default()));
        pool.minimum_duration(TenantNumber(1), Some(MAX_DURATION));
        assert_eq!(pool.minimum_duration(TenantNumber(1), None), MAX_DURATION);
        assert_eq!(pool.minimum_duration(TenantNumber(2), None), Duration::ZERO);
    }

    #[tokio::test]
    async fn checks_of_new_passwords_do_not_delay_hashing() {
        let cost = Cost { memory_kib: 32, iterations: 1, parallelism: 1 };
        let pool = HashingPool::new(cost, Arc::new(SystemClock::default()));
        let payer = Payer::of_backend(TenantNumber::DEFAULT);
        let cores = std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let (ends, waiting): (Vec<_>, Vec<_>) = (0..=cores).map(|_| mpsc::channel::<()>()).unzip();
        let check = |ended: mpsc::Receiver<()>| {
            pool.check(payer, move || {
                // Returns once the other end is dropped.
                let _ = ended.recv();
            })
        };
        let hash = async {
            let hashed = pool.hash(payer, Plaintext::new("password").expect("a password"));
            let hashed = tokio::time::timeout(Duration::from_secs(30), hashed).await;
            drop(ends);
            hashed.expect("a free thread")
        };
        let (checked, hashed) = tokio::join!(join_all(waiting.into_iter().map(check)), hash);
        hashed.expect("a hash");
        assert!(checked.iter().all(Result::is_ok));
    }
}
