//! Counters of the simulated users.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::Serialize;

/// Counters that many tasks increase.
#[derive(Debug, Default)]
pub struct Statistics {
    answered: AtomicU64,
    retried: AtomicU64,
    failed: AtomicU64,
    acknowledged: AtomicU64,
    checked: AtomicU64,
    lost: AtomicU64,
    first_loss: OnceLock<String>,
}

/// Snapshot of the counters.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Counts {
    /// Requests that succeeded or were rejected.
    pub answered: u64,
    /// Requests that were sent again, after no response or a temporary error such as 503.
    pub retried: u64,
    /// Requests whose retry has failed as well.
    pub failed: u64,
    /// Writes that succeeded.
    pub acknowledged: u64,
    /// Acknowledged writes that another node confirmed.
    pub checked: u64,
    /// Acknowledged writes that are missing.
    pub lost: u64,
    /// Description of the first lost write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_loss: Option<String>,
}

impl Statistics {
    /// Counts a request that is sent again.
    pub fn retried(&self) {
        increment(&self.retried);
    }

    /// Counts a request after its last attempt.
    pub fn record_request(&self, answered: bool) {
        increment(if answered { &self.answered } else { &self.failed });
    }

    /// Counts an acknowledged write.
    pub fn acknowledged(&self) {
        increment(&self.acknowledged);
    }

    /// Counts a confirmed write.
    pub fn checked(&self) {
        increment(&self.checked);
    }

    /// Counts a lost write; `what` describes it without secrets.
    pub fn lost(&self, what: String) {
        increment(&self.lost);
        // Only the first loss is kept, because later ones often follow from it.
        let _ = self.first_loss.set(what);
    }

    /// Returns a snapshot. `checked` and `lost` are read first, so that they never exceed
    /// `acknowledged`.
    pub fn counts(&self) -> Counts {
        let (checked, lost) = (count(&self.checked), count(&self.lost));
        Counts {
            answered: count(&self.answered),
            retried: count(&self.retried),
            failed: count(&self.failed),
            acknowledged: count(&self.acknowledged),
            checked,
            lost,
            first_loss: self.first_loss.get().cloned(),
        }
    }
}

fn increment(counter: &AtomicU64) {
    counter.fetch_add(1, Ordering::SeqCst);
}

fn count(counter: &AtomicU64) -> u64 {
    counter.load(Ordering::SeqCst)
}
