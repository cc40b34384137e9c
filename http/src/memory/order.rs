//! The order in which places are displaced.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};
use std::sync::Arc;

use janua_base::network::Network;
use tokio::time::Instant;

use super::{Holder, MIN_IDLE, Place};

/// The places that count together.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Group {
    Network(Network),
    /// One connection of a proxy. Together, they would outweigh each client behind that proxy.
    Proxy(u64),
}

/// Returns the idle connections with their labels, beginning with the one that has been idle longest.
pub fn longest_idle_first<'a, L>(
    places: impl Iterator<Item = (L, &'a Place)>,
) -> impl Iterator<Item = (L, &'a Place)> {
    let now = Instant::now();
    let idle_since = |(label, place): (L, &'a Place)| {
        let usage = *place.usage.lock();
        let is_connection = !matches!(place.holder, Holder::Request(_));
        let is_idle = is_connection && usage.charges == 0 && usage.since + MIN_IDLE <= now;
        is_idle.then_some((usage.since, label, place))
    };
    let mut idle: Vec<_> = places.filter_map(idle_since).collect();
    idle.sort_unstable_by_key(|(since, ..)| *since);
    idle.into_iter().map(|(_, label, place)| (label, place))
}

/// Returns the places. Each is the largest of the network that holds most without the earlier ones.
pub fn largest_network_first(places: &[Arc<Place>]) -> impl Iterator<Item = &Place> {
    let mut groups: HashMap<Group, Vec<(usize, Reverse<Instant>, &Place)>> = HashMap::new();
    for place in places.iter().map(Arc::as_ref).filter(|place| !place.is_displaced()) {
        let usage = *place.usage.lock();
        let (group, weight) = match place.holder {
            Holder::Connection(network) | Holder::Request(network) => {
                (Group::Network(network), usage.bytes())
            }
            // With HTTP/2, each of its requests may belong to another client.
            Holder::Proxy => (Group::Proxy(place.id), usage.bytes() / usage.charges.max(1)),
        };
        groups.entry(group).or_default().push((weight, Reverse(usage.since), place));
    }
    let mut totals = BinaryHeap::new();
    for (group, members) in &mut groups {
        members.sort_unstable_by_key(|(weight, age, _)| (*weight, *age));
        let total: usize = members.iter().map(|(weight, ..)| weight).sum();
        totals.extend(members.last().map(|(_, age, _)| (total, *age, *group)));
    }
    std::iter::from_fn(move || {
        let (total, _, group) = totals.pop()?;
        let members = groups.get_mut(&group)?;
        let (weight, _, place) = members.pop()?;
        totals.extend(members.last().map(|(_, age, _)| (total - weight, *age, group)));
        Some(place)
    })
}
