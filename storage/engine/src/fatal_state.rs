//! Fatal state of a node: after a failure of the log thread it acknowledges and serves nothing.

use std::sync::{Arc, OnceLock};

use janua_base::task::{Builder, Task, TaskError};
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

    /// Starts a task that storage needs, and that cannot begin again. Its panic stops the node, so that others take over.
    pub fn spawn_essential(
        self: &Arc<Self>,
        task: Builder,
        work: impl Future<Output = ()> + Send + 'static,
    ) -> Task {
        let state = self.clone();
        task.spawn_reporting(work, move |end| state.stop_on_panic(end))
    }

    /// Stops the node if an essential task has ended with a panic.
    pub fn stop_on_panic(&self, end: Result<(), TaskError>) {
        if let Err(error) = end {
            self.set(&format!("{error}: start the node again"));
        }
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

#[cfg(test)]
mod tests {
    use janua_base::task;

    use super::*;

    #[tokio::test]
    async fn only_a_panic_of_an_essential_task_stops_the_node() {
        let state = Arc::<FatalState>::default();
        state.spawn_essential(task::named("test"), async {}).await.unwrap();
        assert_eq!(state.reason(), None);
        state.spawn_essential(task::named("test"), async { panic!("planted") }).await.unwrap();
        assert_eq!(state.reason(), Some("the task `test` has panicked: start the node again"));
    }
}
