//! Round trips to the other nodes, as the pings measure them, and the margin that they add to
//! timeouts. Each timeout is its value for a local network plus this margin.
//!
//! Invariant: only availability depends on these estimates, because the network can change at any moment. A
//! wrong one may cause a needless election, but never a stale read: leases rely on acknowledged promises.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Weak;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{Instant, sleep_until};

use super::Link;
use crate::shard::Shard;

/// Number of samples that determine the usual round trip: the pings of two seconds.
const SAMPLES: usize = 8;
/// Time that TCP waits, in addition to a round trip, before it repeats a lost packet.
const RETRANSMISSION: Duration = Duration::from_millis(200);
/// Time for which a delay extends the timeouts.
const DELAY_MEMORY: Duration = Duration::from_secs(30);
/// Maximum margin. A silent peer must count as lost before `refusal::REPLACED_PROCESS` has passed.
pub const MAX_MARGIN: Duration = Duration::from_secs(4);

/// Estimate of the round trip to one node.
#[derive(Default)]
pub struct RoundTrip {
    samples: VecDeque<Duration>,
    /// Largest recent delay beyond the usual round trip, and the last time of a similar one.
    delay: Option<(Duration, Instant)>,
}

impl RoundTrip {
    /// Adds a sample, and returns its delay beyond the usual round trip.
    pub fn record(&mut self, sample: Duration) -> Duration {
        self.samples.truncate(SAMPLES - 1);
        self.samples.push_front(sample);
        let usual = self.usual().unwrap_or(sample);
        let delay = sample - usual;
        let known = self.recent_delay();
        if delay >= known / 2 {
            // A process that was stopped for long counts like one lost packet.
            self.delay = Some((delay.max(known).min(usual + RETRANSMISSION), Instant::now()));
        }
        delay
    }

    /// Returns the usual round trip.
    ///
    /// Decision: it is the minimum of the recent samples. A mean would let a busy processor or a
    /// lost packet extend the leases, and with them each failover.
    pub fn usual(&self) -> Option<Duration> {
        self.samples.iter().min().copied()
    }

    /// Returns the margin of timeouts. After one lost packet, a connection survives three in a row.
    pub fn margin(&self) -> Duration {
        ((self.usual().unwrap_or_default() + self.recent_delay()) * 4).min(MAX_MARGIN)
    }

    fn recent_delay(&self) -> Duration {
        let recent = self.delay.filter(|(_, at)| at.elapsed() < DELAY_MEMORY);
        recent.map_or(Duration::ZERO, |(delay, _)| delay)
    }
}

/// Estimates for the members of one shard, which requests read without a lock.
#[derive(Default)]
pub struct ShardLatency {
    round_trip_us: AtomicU64,
    margin_us: AtomicU64,
}

/// Estimates for one peer. Connected peers are ordered first, the nearest before the others.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct PeerLatency {
    is_down: bool,
    round_trip: Duration,
    margin: Duration,
}

impl Link {
    /// Returns the usual round trip to a node; `None` while it is not connected.
    pub fn round_trip(&self, node: u64) -> Option<Duration> {
        if node == self.node {
            return Some(Duration::ZERO);
        }
        self.peers.lock().get(&node).filter(|peer| peer.is_up())?.round_trip.lock().usual()
    }

    /// Returns the time that the network adds to the timeout of a request to a node.
    pub fn margin(&self, node: u64) -> Duration {
        self.peers.lock().get(&node).map_or(Duration::ZERO, |peer| peer.margin())
    }

    /// Derives the estimates of all shards from those of the peers.
    pub(super) fn update_shard_latencies(&self) {
        let mut nodes = BTreeMap::from([(self.node, PeerLatency::default())]);
        for (node, peer) in self.peers.lock().iter() {
            let round_trip = peer.round_trip.lock().usual().unwrap_or_default();
            let is_down = !peer.is_up();
            let margin = peer.margin();
            nodes.insert(*node, PeerLatency { is_down, round_trip, margin });
        }
        for shard in self.shards.get().into_iter().flatten().filter_map(Weak::upgrade) {
            shard.update_latency(&nodes);
        }
    }
}

impl Shard {
    /// Returns the usual round trip from this node to a quorum of the voters; zero without a replica.
    pub fn round_trip(&self) -> Duration {
        Duration::from_micros(self.latency.round_trip_us.load(Ordering::Relaxed))
    }

    /// Returns the time that the network adds to the timeout of a request to any member.
    pub fn margin(&self) -> Duration {
        Duration::from_micros(self.latency.margin_us.load(Ordering::Relaxed))
    }

    /// Returns the result of some work, or `None` after `limit` and the margin.
    pub(crate) async fn timeout<T>(
        &self,
        limit: Duration,
        work: impl Future<Output = T>,
    ) -> Option<T> {
        let start = Instant::now();
        tokio::select! {
            biased;
            result = work => Some(result),
            () = sleep_until_passed(|| start + limit + self.margin()) => None,
        }
    }

    fn update_latency(&self, nodes: &BTreeMap<u64, PeerLatency>) {
        let Some(running) = self.running() else { return };
        let members = running.server_state.borrow_watched().membership_config.clone();
        let sets = members.get_joint_config().iter();
        let round_trip = sets.filter_map(|voters| quorum_round_trip(voters, nodes)).max();
        let margin = members.nodes().filter_map(|(node, _)| Some(nodes.get(node)?.margin)).max();
        let micros = |time: Option<Duration>| time.unwrap_or_default().as_micros() as u64;
        self.latency.round_trip_us.store(micros(round_trip), Ordering::Relaxed);
        self.latency.margin_us.store(micros(margin), Ordering::Relaxed);
    }
}

fn quorum_round_trip(
    voters: &BTreeSet<u64>,
    nodes: &BTreeMap<u64, PeerLatency>,
) -> Option<Duration> {
    let mut known: Vec<_> = voters.iter().filter_map(|voter| nodes.get(voter)).collect();
    known.sort_unstable();
    known.iter().take(voters.len() / 2 + 1).map(|voter| voter.round_trip).max()
}

/// Waits for a deadline that may move later meanwhile.
pub async fn sleep_until_passed(deadline: impl Fn() -> Instant) {
    while Instant::now() < deadline() {
        sleep_until(deadline()).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[tokio::test(start_paused = true)]
    async fn a_delay_extends_the_margin_for_a_while_but_not_the_round_trip() {
        let mut estimate = RoundTrip::default();
        estimate.record(MS * 2);
        estimate.record(MS * 5_000);
        assert_eq!((estimate.usual(), estimate.margin()), (Some(MS * 2), MS * 816));
        tokio::time::advance(DELAY_MEMORY).await;
        assert_eq!(estimate.margin(), MS * 8);
    }

    #[test]
    fn the_nearest_connected_voters_form_the_quorum() {
        let peer = |is_down, ms| PeerLatency { is_down, round_trip: MS * ms, margin: MS };
        for (is_down, expected) in [(false, 2), (true, 300)] {
            let nodes = [(1, peer(false, 0)), (2, peer(false, 300)), (3, peer(is_down, 2))];
            assert_eq!(quorum_round_trip(&[1, 2, 3].into(), &nodes.into()), Some(MS * expected));
        }
    }
}
