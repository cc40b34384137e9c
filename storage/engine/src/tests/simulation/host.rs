//! Simulated machine that is running in this thread. Only one runs at a time, so its code finds
//! here the network and the duration of blocking work.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

use super::network::Network;
use crate::tests::Dice;

/// Maximum duration of a sync or another blocking operation on a healthy disk, in milliseconds.
const USUAL: u64 = 3;

/// Environment of a node on a simulated machine.
pub struct Host {
    /// Number of the machine.
    pub machine: u64,
    /// Network of the machine.
    pub network: Network,
    /// Additional duration of each blocking operation, in milliseconds.
    pub slow_ms: AtomicU64,
    /// Source of random numbers.
    pub dice: Mutex<Dice>,
}

thread_local! {
    static AT_WORK: RefCell<Option<Arc<Host>>> = const { RefCell::new(None) };
}

impl Host {
    /// Runs a function on this machine.
    pub fn work<T>(self: &Arc<Self>, work: impl FnOnce() -> T) -> T {
        AT_WORK.with(|at_work| at_work.replace(Some(self.clone())));
        let done = work();
        AT_WORK.with(|at_work| at_work.take());
        done
    }

    fn pause(&self) -> Duration {
        let usual = self.dice.lock().roll(USUAL);
        let slow = self.slow_ms.load(Ordering::Relaxed);
        let more = if slow > 0 { self.dice.lock().roll(slow) } else { 0 };
        Duration::from_millis(usual + more)
    }
}

fn at_work<T>(read: impl FnOnce(&Host) -> T) -> Option<T> {
    AT_WORK.with(|at_work| at_work.borrow().as_deref().map(read))
}

/// Checks whether the calling thread runs a simulated machine.
pub fn is_simulated() -> bool {
    at_work(|_| ()).is_some()
}

/// Returns the current machine and its network.
pub fn network() -> Option<(u64, Network)> {
    at_work(|host| (host.machine, host.network.clone()))
}

/// Returns the duration of the next blocking operation; `None` outside of a simulation.
pub fn pause() -> Option<Duration> {
    at_work(Host::pause)
}

/// Returns the duration of the next sync of the log.
pub fn sync_pause() -> Duration {
    pause().unwrap_or_default()
}
