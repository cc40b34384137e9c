//! Fatal state of a node: after a failure of the log thread it acknowledges and serves nothing.

use std::sync::OnceLock;

use tokio::sync::Notify;

/// Reason why the node has stopped permanently, if it has.
#[derive(Debug, Default)]
pub struct FatalState {
    reason: OnceLock<String>,
    changed: Notify,
}

impl FatalState {
    /// Stops the node permanently. Only the first reason is kept, logged and counted.
    pub fn set(&self, reason: &str) {
        if self.reason.set(reason.into()).is_ok() {
            tracing::error!(reason, "storage stops: no write will be acknowledged any more");
            metrics::counter!("janua_storage_poisoned_total").increment(1);
        }
        self.changed.notify_waiters();
    }

    /// Returns the reason, if the node has stopped.
    pub fn reason(&self) -> Option<&str> {
        self.reason.get().map(String::as_str)
    }

    /// Returns once the node has stopped.
    pub async fn stopped(&self) {
        let changed = self.changed.notified();
        if self.reason().is_none() {
            changed.await;
        }
    }
}
