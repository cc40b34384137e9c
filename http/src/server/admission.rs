//! Limits on the number of connections, in total and for each client network.
//!
//! Decision: a new connection replaces the one that has been idle longest. Browsers keep their connections open, and
//! would otherwise lock out all further clients, and the health checks too.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use ipnet::IpNet;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::buffers::CONNECTION_BYTES;
use crate::limits::key::Network;
use crate::memory::{Holder, MemoryPool, Place};
use crate::settings::Settings;

/// Maximum number of connections that event streams leave to other requests. They leave at most a tenth.
const MAX_RESERVE: usize = 256;

/// The open connections of a listener.
pub struct Admission {
    max: usize,
    max_per_network: usize,
    exempt: Vec<IpNet>,
    memory: Arc<MemoryPool>,
    /// Changed under the lock of `by_network`.
    count: AtomicUsize,
    by_network: Mutex<ByNetwork>,
}

/// The places of each network by their ids, so the oldest is first.
type ByNetwork = HashMap<Network, BTreeMap<u64, Arc<Place>>>;

/// Permit for one connection, released on drop.
pub struct ConnectionPermit {
    admission: Arc<Admission>,
    network: Network,
    /// The connection must end when this place is displaced.
    pub place: Arc<Place>,
}

impl Admission {
    /// Creates a counter with the limits of the settings.
    pub fn new(settings: &Settings, memory: Arc<MemoryPool>) -> Self {
        Self {
            max: settings.connections.total,
            max_per_network: settings.connections.per_address as usize,
            exempt: settings.trusted_proxies.clone(),
            memory,
            count: AtomicUsize::new(0),
            by_network: Mutex::default(),
        }
    }

    /// Returns a permit, or `None` if a limit is reached and no other connection can make room. A trusted proxy serves
    /// many clients, so the limit for a single network does not apply to it.
    pub fn admit(self: &Arc<Self>, peer: IpAddr) -> Option<ConnectionPermit> {
        let peer = peer.to_canonical();
        let network = Network::of(peer);
        let is_proxy = self.exempt.iter().any(|net| net.contains(&peer));
        let mut open = self.by_network.lock();
        let own = open.get(&network).map_or(0, BTreeMap::len);
        if !is_proxy
            && own >= self.max_per_network
            && self.close_idle(&mut open, Some(network), 1) == 0
        {
            return reject("address");
        }
        // Idle connections leave early, because they must not use the room of event streams.
        if self.count() >= self.max - 2 * self.reserve() {
            self.close_idle(&mut open, None, self.reserve() / 2 + 1);
        }
        if self.count() >= self.max {
            let Some((crowded, oldest)) = oldest_of_largest_network(&open, own + 1) else {
                return reject("total");
            };
            self.close(&mut open, crowded, oldest);
        }
        let holder = if is_proxy { Holder::Proxy } else { Holder::Connection(network) };
        let place = self.memory.take(holder, CONNECTION_BYTES);
        open.entry(network).or_default().insert(place.id(), Arc::clone(&place));
        self.count.fetch_add(1, Ordering::Relaxed);
        Some(ConnectionPermit { admission: Arc::clone(self), network, place })
    }

    /// True if a connection may become an event stream. Streams stay open without traffic, and could otherwise take all
    /// connections of the node.
    pub fn allows_stream(&self) -> bool {
        self.count() <= self.max - self.reserve()
    }

    fn count(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    fn reserve(&self) -> usize {
        MAX_RESERVE.min(self.max / 10)
    }

    /// Closes the connections that have been idle longest, in one network or in all. Returns their number.
    fn close_idle(&self, open: &mut ByNetwork, only: Option<Network>, max: usize) -> usize {
        let now = Instant::now();
        let mut idle = Vec::new();
        for (&network, places) in open.iter().filter(|(it, _)| only.is_none_or(|only| only == **it))
        {
            for (&id, place) in places {
                idle.extend(place.idle_time(now).map(|time| (Reverse(time), network, id)));
            }
        }
        idle.sort_unstable();
        idle.truncate(max);
        for &(_, network, id) in &idle {
            self.close(open, network, id);
        }
        idle.len()
    }

    fn close(&self, open: &mut ByNetwork, network: Network, id: u64) {
        if let Some(place) = self.remove(open, network, id) {
            place.displace();
        }
    }

    fn remove(&self, open: &mut ByNetwork, network: Network, id: u64) -> Option<Arc<Place>> {
        let places = open.get_mut(&network)?;
        let place = places.remove(&id)?;
        if places.is_empty() {
            open.remove(&network);
        }
        self.count.fetch_sub(1, Ordering::Relaxed);
        Some(place)
    }
}

/// Returns the oldest connection of the network that has most, if it has more than `count`. Otherwise ten addresses
/// could occupy all connections with slow requests.
fn oldest_of_largest_network(open: &ByNetwork, count: usize) -> Option<(Network, u64)> {
    let larger = open.iter().filter(|(_, places)| places.len() > count);
    let (network, places) = larger.max_by_key(|(_, places)| places.len())?;
    Some((*network, *places.keys().next()?))
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        let mut open = self.admission.by_network.lock();
        self.admission.remove(&mut open, self.network, self.place.id());
    }
}

fn reject(reason: &'static str) -> Option<ConnectionPermit> {
    metrics::counter!("janua_http_connections_refused_total", "reason" => reason).increment(1);
    tracing::debug!(reason, "a connection was refused");
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    fn admission(total: usize, per_address: u32) -> Arc<Admission> {
        let mut settings = Settings::default();
        settings.connections.total = total;
        settings.connections.per_address = per_address;
        settings.trusted_proxies = vec!["10.0.0.0/8".parse().unwrap()];
        Arc::new(Admission::new(&settings, MemoryPool::new(settings.client_memory_bytes)))
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn one_address_cannot_use_all_connections() {
        let admission = admission(10, 2);
        let first = admission.admit(ip("192.0.2.1")).unwrap();
        let _second = admission.admit(ip("192.0.2.1")).unwrap();
        assert!(admission.admit(ip("192.0.2.1")).is_none());
        assert!(admission.admit(ip("192.0.2.2")).is_some());
        drop(first);
        assert!(admission.admit(ip("192.0.2.1")).is_some());
    }

    #[tokio::test(start_paused = true)]
    async fn a_trusted_proxy_counts_only_toward_the_total() {
        let admission = admission(3, 1);
        let permits: Vec<_> = (0..3).map(|_| admission.admit(ip("10.0.0.1")).unwrap()).collect();
        assert!(admission.admit(ip("10.0.0.1")).is_none());
        drop(permits);
        assert!(admission.admit(ip("10.0.0.1")).is_some());
        assert!(admission.by_network.lock().is_empty());
    }
}
