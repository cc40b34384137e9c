//! The order in which places are displaced.
//!
//! Decision: an idle connection weighs its bytes once more for each idle second. Forgotten connections then leave before
//! an upload does. If idle ones always left first, a flood would close each other connection whose request a busy node
//! has not read yet.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};
use std::sync::Arc;

use janua_base::network::Network;
use tokio::time::Instant;

use super::{Holder, Place};

/// The places that count together.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Group {
    Network(Network),
    /// One connection of a proxy. Together, they would outweigh each client behind that proxy.
    Proxy(u64),
}

/// The position of a place in its group. The highest leaves first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_idle: bool,
    weight: u64,
    age: Reverse<u64>,
}

/// Returns the places. Each belongs to the network that weighs most without the earlier ones.
pub fn heaviest_network_first(places: &[Arc<Place>]) -> impl Iterator<Item = &Place> {
    let now = Instant::now();
    let mut groups: HashMap<Group, Vec<(Rank, &Place)>> = HashMap::new();
    for place in places.iter().map(Arc::as_ref).filter(|place| !place.is_displaced()) {
        let usage = *place.usage.lock();
        let (group, bytes) = match place.holder {
            Holder::Connection(network) | Holder::Request(network) => {
                (Group::Network(network), usage.bytes())
            }
            // With HTTP/2, each of its requests may belong to another client.
            Holder::Proxy => (Group::Proxy(place.id), usage.bytes() / usage.charges.max(1)),
        };
        let idle = place.idle_time(now);
        let weight = bytes as u64 * (1 + idle.unwrap_or_default().as_secs());
        let rank = Rank { is_idle: idle.is_some(), weight, age: Reverse(place.id) };
        groups.entry(group).or_default().push((rank, place));
    }
    let mut totals = BinaryHeap::new();
    for (group, members) in &mut groups {
        members.sort_unstable_by_key(|(rank, _)| *rank);
        let total: u64 = members.iter().map(|(rank, _)| rank.weight).sum();
        totals.extend(members.last().map(|(next, _)| (total, next.age, *group)));
    }
    std::iter::from_fn(move || {
        let (total, _, group) = totals.pop()?;
        let members = groups.get_mut(&group)?;
        let (rank, place) = members.pop()?;
        totals.extend(members.last().map(|(next, _)| (total - rank.weight, next.age, group)));
        Some(place)
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::memory::MemoryPool;

    fn network(number: u8) -> Network {
        Network::of([192, 0, 2, number].into())
    }

    #[tokio::test(start_paused = true)]
    async fn a_forgotten_connection_leaves_before_an_upload_and_a_waiting_one_after_it() {
        let pool = MemoryPool::new(10_000);
        let forgotten = pool.take(Holder::Connection(network(1)), 50);
        tokio::time::advance(Duration::from_secs(60)).await;
        let waiting = pool.take(Holder::Connection(network(2)), 50);
        tokio::time::advance(Duration::from_secs(3)).await;
        let upload = pool.take(Holder::Request(network(3)), 1000);
        let proxy = pool.take(Holder::Proxy, 0);
        let _requests: Vec<_> = (0..100).map(|_| proxy.charge(30)).collect();

        let expected = [forgotten, upload, waiting, proxy];
        let order = heaviest_network_first(&expected).map(|place| place.id);
        assert!(order.eq(expected.iter().map(|place| place.id)));
    }
}
