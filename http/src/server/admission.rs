//! Limits on the number of connections, in total and for each client network.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use dashmap::DashMap;
use ipnet::IpNet;

use crate::limits::key::Network;
use crate::memory::Holder;
use crate::settings::Settings;

/// Maximum number of connections that event streams leave to other requests. They leave at most a tenth.
const MAX_RESERVE: usize = 256;

/// Counter of open connections.
pub struct Admission {
    max: usize,
    max_per_network: u32,
    exempt: Vec<IpNet>,
    all: AtomicUsize,
    by_network: DashMap<Network, u32>,
}

/// Permit for one connection, released on drop.
pub struct ConnectionPermit {
    admission: Arc<Admission>,
    network: Option<Network>,
}

impl Admission {
    /// Creates a counter with the limits of the settings.
    pub fn new(settings: &Settings) -> Self {
        Self {
            max: settings.connections.total,
            max_per_network: settings.connections.per_address,
            exempt: settings.trusted_proxies.clone(),
            all: AtomicUsize::new(0),
            by_network: DashMap::new(),
        }
    }

    /// Returns a permit, or `None` if a limit is reached. A trusted proxy serves many clients, so
    /// the limit for a single network does not apply to it.
    pub fn admit(self: &Arc<Self>, peer: IpAddr) -> Option<ConnectionPermit> {
        if self.all.fetch_add(1, Ordering::Relaxed) >= self.max {
            self.all.fetch_sub(1, Ordering::Relaxed);
            return reject("total");
        }
        let mut permit = ConnectionPermit { admission: Arc::clone(self), network: None };
        let peer = peer.to_canonical();
        if self.exempt.iter().any(|net| net.contains(&peer)) {
            return Some(permit);
        }
        let network = Network::of(peer);
        let mut open = self.by_network.entry(network).or_insert(0);
        if *open >= self.max_per_network {
            drop(open);
            return reject("address");
        }
        *open += 1;
        permit.network = Some(network);
        drop(open);
        Some(permit)
    }

    /// True if a connection may become an event stream. Streams stay open without traffic, and could otherwise take all
    /// connections of the node.
    pub fn allows_stream(&self) -> bool {
        self.all.load(Ordering::Relaxed) <= self.max - MAX_RESERVE.min(self.max / 10)
    }
}

impl ConnectionPermit {
    /// Returns the party that pays for the memory of the connection.
    pub fn holder(&self) -> Holder {
        self.network.map_or(Holder::Proxy, Holder::Connection)
    }
}

impl Drop for ConnectionPermit {
    fn drop(&mut self) {
        self.admission.all.fetch_sub(1, Ordering::Relaxed);
        let Some(network) = self.network else { return };
        self.admission.by_network.remove_if_mut(&network, |_, open| {
            *open -= 1;
            *open == 0
        });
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
        Arc::new(Admission::new(&settings))
    }

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[test]
    fn one_address_cannot_use_all_connections() {
        let admission = admission(10, 2);
        let first = admission.admit(ip("192.0.2.1")).unwrap();
        let _second = admission.admit(ip("192.0.2.1")).unwrap();
        assert!(admission.admit(ip("192.0.2.1")).is_none());
        assert!(admission.admit(ip("192.0.2.2")).is_some());
        drop(first);
        assert!(admission.admit(ip("192.0.2.1")).is_some());
    }

    #[test]
    fn a_trusted_proxy_counts_only_toward_the_total() {
        let admission = admission(3, 1);
        let permits: Vec<_> = (0..3).map(|_| admission.admit(ip("10.0.0.1")).unwrap()).collect();
        assert!(admission.admit(ip("10.0.0.1")).is_none());
        drop(permits);
        assert!(admission.admit(ip("10.0.0.1")).is_some());
        assert!(admission.by_network.is_empty());
    }
}
