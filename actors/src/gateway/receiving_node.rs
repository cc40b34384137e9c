//! The node that received a request, while another node processes it. Hashing, the most expensive
//! work, is sent back there. Each node thus pays for its own clients, and they cannot overload a
//! leader. While the connection is down, the leader hashes instead, so that the request does not fail.
//!
//! The plaintext came from that node over the same link. The node is stored in the task's context,
//! so that the code that hashes needs no parameter for it.

use std::time::{Duration, Instant};

use super::Gateway;

tokio::task_local! {
    static ORIGIN: ReceivingNode;
}

/// The node that received a request, and the deadline of its client.
#[derive(Clone)]
pub(crate) struct ReceivingNode {
    pub(super) gateway: Gateway,
    pub(super) peer: u64,
    deadline: Instant,
}

impl ReceivingNode {
    pub(super) fn new(gateway: Gateway, peer: u64, within: Duration) -> Self {
        Self { gateway, peer, deadline: Instant::now() + within }
    }

    /// Runs `work` with this node as the origin of its request.
    pub(super) async fn scope<T>(self, work: impl Future<Output = T>) -> T {
        ORIGIN.scope(self, work).await
    }

    /// Passes the origin of the current request to work that runs in another task.
    pub(crate) fn inherit<F: Future>(work: F) -> impl Future<Output = F::Output> {
        let origin = Self::current();
        async move {
            match origin {
                Some(origin) => origin.scope(work).await,
                None => work.await,
            }
        }
    }

    /// The node that received the current request, if it is another one.
    pub(super) fn current() -> Option<Self> {
        ORIGIN.try_with(Self::clone).ok()
    }

    pub(super) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}
