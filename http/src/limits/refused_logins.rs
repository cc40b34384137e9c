//! The networks whose logins a rate limit has refused lately, for the tenant's administrators.
//!
//! The people of one office share an IP address. No event reports their 429, because a refused request must cost no write.

use std::time::Duration;

use dashmap::DashMap;
use janua_base::timestamp::Timestamp;

use super::key::Network;

/// Time after its last refusal for which a network is listed.
const LISTED_FOR: Duration = Duration::from_secs(3600);

/// Maximum number of networks of one tenant.
const MAX_NETWORKS: usize = 10;

/// The refused logins of one network.
#[derive(Debug, Clone, Copy)]
pub struct RefusedNetwork {
    pub network: Network,
    /// Number of refused requests since the network was listed.
    pub count: u32,
    /// Time of the last one.
    pub last: Timestamp,
}

/// The networks of each tenant, by its number.
#[derive(Default)]
pub(super) struct RefusedLogins(DashMap<u32, Vec<RefusedNetwork>>);

impl RefusedLogins {
    /// Counts a refusal. In a full list, a new network replaces the one with the fewest.
    pub fn add(&self, tenant: u32, network: Network, now: Timestamp) {
        let mut listed = self.0.entry(tenant).or_default();
        if let Some(known) = listed.iter_mut().find(|known| known.network == network) {
            known.count = known.count.saturating_add(1);
            known.last = now;
        } else {
            listed.sort_by_key(|known| std::cmp::Reverse(known.count));
            listed.truncate(MAX_NETWORKS - 1);
            listed.push(RefusedNetwork { network, count: 1, last: now });
        }
    }

    pub fn of(&self, tenant: u32) -> Vec<RefusedNetwork> {
        self.0.get(&tenant).map(|listed| listed.clone()).unwrap_or_default()
    }

    pub fn tidy(&self, now: Timestamp) {
        self.0.retain(|_, listed| {
            listed.retain(|known| known.last.after(LISTED_FOR) > now);
            !listed.is_empty()
        });
    }
}
