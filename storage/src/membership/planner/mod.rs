//! Planning of the shard map from the previous one. The goals, in this order:
//!
//! 1. The voters of each shard are spread evenly over as many zones as possible, one of them a leader zone.
//! 2. The nodes have equal shares.
//! 3. Few replicas move.
//!
//! Leaders and learners follow the same goals, after the voters.

mod assignment;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use janua_base::ids::ShardId;
use janua_state::cluster::{Exclusions, ReadReplicas, ShardMap, ShardPlan, Topology};

use self::assignment::{Demand, assign};

/// Returns the map of `shards` shards for a topology. It has the large shards of `previous`.
///
/// Decision: the number of voters is odd. One more would tolerate no further failure, and a group of
/// two stops when either node fails. Of two nodes the older one votes in every shard, so that the
/// other one can be thrown away. It has a copy of all data.
pub fn plan(
    previous: &ShardMap,
    topology: Topology,
    exclusions: Exclusions,
    shards: usize,
) -> ShardMap {
    let large_shards = previous.large_shards.clone();
    let mut previous = previous.shards.clone();
    previous.resize(shards, ShardPlan::default());
    let groups: Vec<_> =
        previous.iter().map(|before| Group::new(before, &topology, &exclusions)).collect();

    let voters = previous.iter().zip(&groups).map(|(before, group)| Demand {
        count: group.votes,
        candidates: group.voter_candidates(&topology),
        // A group that shrinks to one voter keeps its leader.
        preferred: if group.votes == 1 {
            BTreeSet::from_iter(before.leader)
        } else {
            before.voters.clone()
        },
        fixed: BTreeSet::new(),
    });
    let voters = assign(&topology, voters.collect());

    let leaders = previous.iter().zip(&voters).enumerate().map(|(shard, (before, voters))| {
        // After a change of the size, consecutive shards have different leaders: so have the first tenants.
        let in_turn = voters.iter().copied().cycle().nth(shard);
        let leader = if before.voters.len() == voters.len() { before.leader } else { in_turn };
        let preferred = BTreeSet::from_iter(leader);
        Demand { count: 1, candidates: voters.clone(), preferred, fixed: BTreeSet::new() }
    });
    let leaders = assign(&topology, leaders.collect());

    let learners = previous.iter().zip(&groups).zip(&voters).zip(0..);
    let learners = learners.map(|(((before, group), voters), shard)| {
        let mut candidates = &group.candidates - voters;
        let wanted = match (topology.settings.read_replicas, large_shards.get(&ShardId(shard))) {
            (ReadReplicas::Count(count), _) => usize::from(count),
            (ReadReplicas::All, _) => candidates.len(),
            (ReadReplicas::Auto, Some(with_room)) if !candidates.is_disjoint(with_room) => {
                candidates = &candidates & with_room;
                candidates.len()
            }
            (ReadReplicas::Auto, _) => 0,
        };
        Demand {
            count: wanted.max(group.copies - group.votes),
            candidates,
            preferred: &before.learners | &before.voters,
            fixed: voters.clone(),
        }
    });
    let learners = assign(&topology, learners.collect());

    let shards =
        voters.into_iter().zip(leaders).zip(learners).map(|((voters, leader), learners)| {
            ShardPlan { voters, leader: leader.first().copied(), learners }
        });
    ShardMap { shards: shards.collect(), topology, exclusions, large_shards }
}

/// The nodes that can hold the replicas of one shard, and the size of its group.
struct Group {
    candidates: BTreeSet<u64>,
    copies: usize,
    votes: usize,
}

impl Group {
    fn new(before: &ShardPlan, topology: &Topology, exclusions: &Exclusions) -> Self {
        let members = topology.members.keys().copied();
        let wanted = topology.settings.replicas.map_or(1, usize::from);
        let holds = |node: &u64| before.voters.contains(node) || before.learners.contains(node);
        let available = members.clone().filter(|node| {
            !exclusions.absent.contains(node)
                && (holds(node) || !exclusions.without_room.contains(node))
        });
        let mut candidates: BTreeSet<u64> = available.collect();
        // A group does not shrink for an absent node, which may return.
        let holders = before.voters.iter().chain(&before.learners);
        let absent = holders.filter(|node| exclusions.absent.contains(node));
        candidates.extend(absent.take(wanted.saturating_sub(candidates.len())));
        if candidates.is_empty() {
            candidates.extend(members);
        }
        let copies = wanted.min(candidates.len());
        let votes = if copies.is_multiple_of(2) { copies.saturating_sub(1) } else { copies };
        Self { candidates, copies, votes }
    }

    fn voter_candidates(&self, topology: &Topology) -> BTreeSet<u64> {
        let is_pair = self.copies == 2 || topology.members.len() == 2;
        self.candidates.iter().copied().take(if is_pair { 1 } else { usize::MAX }).collect()
    }
}
