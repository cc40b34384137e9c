//! The node that received a request, while another node processes it. Hashing, the most expensive
//! work, is sent back there. Each node thus pays for its own clients, and they cannot overload a
//! leader. While the connection is down, the leader hashes instead, so that the request does not fail.
//!
//! Decision: a distant node receives work only if the leader's queue is longer than the round trip. A login then takes
//! two round trips: to the leader, and to its quorum. Under load it takes three, and uses the cores of all nodes.
//! The receiving node cannot hash in advance, because rate limits and lockouts at the leader must come first.
//!
//! The plaintext came from that node over the same link. The node is stored in the task's context,
//! so that the code that hashes needs no parameter for it.

use std::time::{Duration, Instant};

use super::Gateway;
use super::distance::DISTANT;

/// Longest queue to which the work of another node is added. Pools accept several times as much.
const MAX_BACKLOG: Duration = Duration::from_millis(200);

tokio::task_local! {
    static ORIGIN: ReceivingNode;
}

/// The node that received a request, and the deadline of its client.
#[derive(Clone)]
pub struct ReceivingNode {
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
    pub fn inherit<F: Future>(work: F) -> impl Future<Output = F::Output> {
        let origin = Self::current();
        async move {
            match origin {
                Some(origin) => origin.scope(work).await,
                None => work.await,
            }
        }
    }

    /// The id of the node that has forwarded the current request. Its connection has proven that.
    pub fn id() -> Option<u64> {
        ORIGIN.try_with(|origin| origin.peer).ok()
    }

    /// The node that received the current request, if it is another one.
    fn current() -> Option<Self> {
        ORIGIN.try_with(Self::clone).ok()
    }

    /// The node that has to run a job of the current request, if it is another one. `backlog` returns the time that
    /// the job would wait here.
    pub(super) fn for_job(backlog: impl FnOnce() -> Duration) -> Option<Self> {
        Self::current().filter(|origin| {
            let round_trip = origin.gateway.round_trip(origin.peer);
            round_trip < DISTANT || backlog() > round_trip.min(MAX_BACKLOG)
        })
    }

    pub(super) fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}
