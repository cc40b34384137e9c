//! A limit on the number of writes of test clients. It bounds the data of a long run without slowing the clients.

use std::sync::Arc;
use std::sync::atomic::AtomicIsize;
use std::sync::atomic::Ordering::Relaxed;

/// Number of writes that a group of clients may still send. They continue to read afterwards.
#[derive(Clone)]
pub struct WriteBudget(Arc<AtomicIsize>);

impl WriteBudget {
    /// Creates a budget without a limit.
    pub fn unlimited() -> Self {
        Self(Arc::new(AtomicIsize::new(isize::MAX)))
    }

    /// Replaces the number of remaining writes.
    pub fn set(&self, writes: isize) {
        self.0.store(writes, Relaxed);
    }

    /// Allows any number of writes, until the next [`Self::set`].
    pub fn remove_limit(&self) {
        self.set(isize::MAX);
    }

    /// Counts a write; returns false if none remains.
    pub(crate) fn try_spend(&self) -> bool {
        self.0.fetch_sub(1, Relaxed) > 0
    }
}
