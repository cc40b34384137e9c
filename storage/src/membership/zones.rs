//! Zones as failure domains: the failures that a group tolerates, and the warnings about them.
//!
//! Decision: all nodes without a zone count as one zone, because nothing shows that they fail separately.
//! Otherwise the status could promise to survive the loss of a zone while they all share one rack.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use janua_state::cluster::Node;

/// The zones of the nodes that have one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Zones(BTreeMap<u64, String>);

impl Zones {
    pub fn new<'a>(nodes: impl IntoIterator<Item = &'a Node>) -> Self {
        Self(nodes.into_iter().filter_map(|node| Some((node.id, node.zone.clone()?))).collect())
    }

    /// Returns the number of named zones.
    pub fn count(&self) -> usize {
        self.0.values().collect::<BTreeSet<_>>().len()
    }

    /// Returns the number of further zones that may fail, whichever they are. During a change both sets
    /// of voters need a quorum.
    pub fn tolerated_failures(
        &self,
        voters: &[BTreeSet<u64>],
        is_up: impl Fn(u64) -> bool,
    ) -> usize {
        let tolerated = |set: &BTreeSet<u64>| {
            let sizes = self.sizes(set.iter().copied().filter(|node| is_up(*node)));
            let left = |lost: usize| sizes[lost..].iter().map(|(_, size)| size).sum::<usize>();
            (1..sizes.len()).take_while(|lost| 2 * left(*lost) > set.len()).count()
        };
        voters.iter().map(tolerated).min().unwrap_or_default()
    }

    /// Returns the named zone that holds a majority of the voters.
    pub fn majority(&self, voters: &[BTreeSet<u64>]) -> Option<&str> {
        voters.iter().find_map(|set| {
            let (zone, size) = *self.sizes(set.iter().copied()).first()?;
            zone.filter(|_| 2 * size > set.len())
        })
    }

    /// Returns the number of these nodes in each zone, largest first.
    fn sizes(&self, nodes: impl Iterator<Item = u64>) -> Vec<(Option<&str>, usize)> {
        let mut sizes = BTreeMap::new();
        for node in nodes {
            *sizes.entry(self.0.get(&node).map(String::as_str)).or_default() += 1;
        }
        let mut sizes: Vec<(_, usize)> = sizes.into_iter().collect();
        sizes.sort_by_key(|(_, size)| Reverse(*size));
        sizes
    }
}

/// Returns the problems with the zones of these nodes, given the voters of each shard.
pub fn warnings<'a>(
    nodes: &[Node],
    shards: impl IntoIterator<Item = &'a Vec<BTreeSet<u64>>>,
    leader_zones: &[String],
) -> Vec<String> {
    let zones = Zones::new(nodes);
    let mut majorities = BTreeMap::<&str, usize>::new();
    for zone in shards.into_iter().filter_map(|voters| zones.majority(voters)) {
        *majorities.entry(zone).or_default() += 1;
    }
    let majorities = majorities.into_iter().map(|(zone, count)| {
        format!(
            "zone {zone} holds a majority of the voters in {count} of the shards: only three zones \
             and at least three replicas survive its loss"
        )
    });
    let unnamed = nodes.iter().filter(|node| node.zone.is_none() && !zones.0.is_empty());
    let unnamed = unnamed.map(|node| format!("{} has no zone: set node.zone", node.name));
    let empty = leader_zones.iter().filter(|zone| !zones.0.values().any(|known| known == *zone));
    let empty = empty.map(|zone| format!("the leader zone {zone} has no node: change leaderZones"));
    majorities.chain(unnamed).chain(empty).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_zones_fail_first() {
        // One letter for each voter; `-` has no zone.
        let of = |letters: &str, down: &[u64]| {
            let named = (1..).zip(letters.chars()).filter(|(_, zone)| *zone != '-');
            let zones = Zones(named.map(|(node, zone)| (node, zone.into())).collect());
            let voters = [(1..=letters.len() as u64).collect()];
            let tolerated = zones.tolerated_failures(&voters, |node| !down.contains(&node));
            (tolerated, zones.majority(&voters).is_some())
        };
        assert_eq!(of("abc", &[]), (1, false));
        assert_eq!(of("abc", &[3]), (0, false));
        assert_eq!(of("aab", &[]), (0, true));
        assert_eq!(of("a--", &[]), (0, false));
        assert_eq!(of("aabc", &[]), (0, false));
        assert_eq!(of("aabbc", &[]), (1, false));
        assert_eq!(of("aabbc", &[5]), (0, false));
        assert_eq!(of("abcde", &[]), (2, false));
    }
}
