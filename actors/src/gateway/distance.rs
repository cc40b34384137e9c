//! Time limits that follow the round trip to another node, which the storage engine measures.
//!
//! Decision: each limit is a constant for a local network, plus a number of round trips. A fixed limit would
//! either expire between distant regions, or detect failures late on a local network.

use std::time::Duration;

use tokio::time::sleep;

use super::Gateway;
use crate::runtime::LocalNode;

/// Round trips that extend a time limit. They cover a handshake, or three losses of the same packet.
const ROUND_TRIPS: u32 = 8;

/// Round trip from which a node counts as distant. A request then saves round trips instead of work.
pub(crate) const DISTANT: Duration = Duration::from_millis(10);

impl Gateway {
    /// The usual round trip to a peer. While the peer is silent, it is the last one of the link.
    pub fn round_trip(&self, peer: u64) -> Duration {
        let last = || self.link(peer).map(|link| link.update_round_trip(None));
        self.0.others.round_trip(peer).or_else(last).unwrap_or_default()
    }

    /// The round trip to the most distant peer.
    pub(super) fn max_round_trip(&self) -> Duration {
        let peers = self.responsive_peers().into_iter();
        peers.map(|peer| self.round_trip(peer)).max().unwrap_or_default()
    }

    /// Waits for an event that depends on a peer. Returns false after the extended limit.
    pub(super) async fn arrives_within(
        &self,
        peer: u64,
        limit: Duration,
        event: impl Future,
    ) -> bool {
        let expired = async {
            sleep(limit).await;
            // A new connection may have had no measurement before.
            sleep(self.round_trip(peer) * ROUND_TRIPS).await;
        };
        tokio::select! {
            biased;
            _ = event => true,
            () = expired => false,
        }
    }
}

impl LocalNode {
    /// Extends the time limit of work that may involve any other node.
    pub fn extend_limit(&self, limit: Duration) -> Duration {
        extend(limit, self.gateway.get().map(Gateway::max_round_trip).unwrap_or_default())
    }
}

/// Extends the time limit of a local network for a longer round trip.
pub(crate) fn extend(limit: Duration, round_trip: Duration) -> Duration {
    limit + round_trip * ROUND_TRIPS
}
