//! Properties of the shard map, and of every step towards it, for random changes of 3 to 12 nodes.

use std::collections::BTreeMap;

use janua_base::ids::ShardId;
use janua_state::cluster::{Exclusions, Node, NodeState, PlacementSettings};

use super::*;
use crate::membership::placement::tests::{all_there, group, node};
use crate::membership::placement::{Placement, Step, next};

const SHARDS: usize = 16;

/// A linear congruential generator.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) as usize % limit
    }
}

#[derive(Default)]
struct Model {
    nodes: Vec<Node>,
    settings: PlacementSettings,
    map: ShardMap,
}

impl Model {
    /// Adds one node after the other. Each letter is a zone, and `-` is none.
    fn new(zones: &str, replicas: u8) -> Self {
        let mut model = Self::default();
        model.settings.replicas = Some(replicas);
        for zone in zones.chars() {
            model.add(zone);
            model.replan(None);
        }
        model
    }

    fn add(&mut self, zone: char) -> u64 {
        let id = self.nodes.len() as u64 + 1;
        let zone = (zone != '-').then(|| zone.into());
        self.nodes.push(Node { zone, ..node(id, NodeState::Member) });
        id
    }

    fn load(&self, id: u64) -> usize {
        self.map.shards.iter().filter(|shard| shard.voters.contains(&id)).count()
    }

    /// Returns the number of these nodes in each zone.
    fn by_zone<'a>(
        &self,
        nodes: impl IntoIterator<Item = &'a u64>,
    ) -> BTreeMap<&Option<String>, usize> {
        let mut sizes = BTreeMap::new();
        for id in nodes {
            *sizes.entry(&self.nodes[*id as usize - 1].zone).or_default() += 1;
        }
        sizes
    }

    /// Returns the numbers of nodes and of zones whose failure ends the quorum.
    fn fatal_failures(&self, voters: &BTreeSet<u64>, down: Option<u64>) -> [usize; 2] {
        let up = self.by_zone(voters.iter().filter(|id| Some(**id) != down));
        let zones: Vec<usize> = up.into_values().collect();
        [vec![1; zones.iter().sum()], zones].map(|mut sizes| {
            sizes.sort_unstable();
            (1..=sizes.len())
                .filter(|left| 2 * sizes[..*left].iter().sum::<usize>() > voters.len())
                .count()
        })
    }

    /// Plans, checks the map and all steps, and returns the number of new voters.
    fn replan(&mut self, down: Option<u64>) -> usize {
        let map = plan(
            &self.map,
            Topology::new(&self.nodes, self.settings.clone()),
            Exclusions::default(),
            SHARDS,
        );
        assert_eq!(
            plan(&map, map.topology.clone(), Exclusions::default(), SHARDS),
            map,
            "nothing moves without a cause"
        );
        let before = std::mem::replace(&mut self.map, map);
        if self.map.topology.members.len() >= 3 {
            self.map.shards.iter().for_each(|shard| self.check_spread(shard));
            self.check_balance();
        }
        for (shard, from) in (0..).zip(&before.shards) {
            self.check_steps(from, &Placement::new(&self.map, &self.nodes, ShardId(shard)), down);
        }
        let pairs = self.map.shards.iter().zip(&before.shards);
        pairs.map(|(new, old)| new.voters.difference(&old.voters).count()).sum()
    }

    fn check_spread(&self, shard: &ShardPlan) {
        let topology = &self.map.topology;
        let sizes = self.by_zone(topology.members.keys());
        let used = self.by_zone(&shard.voters);
        let members = topology.members.len();
        let replicas = usize::from(self.settings.replicas.unwrap());
        assert_eq!(shard.voters.len(), replicas.min((members - 1) | 1));
        for (zone, size) in &sizes {
            let own = used.get(zone).copied().unwrap_or_default();
            assert!(
                own == *size || used.values().all(|other| *other <= own + 1),
                "{shard:?} {topology:?}"
            );
        }
        let leader = shard.leader.unwrap();
        let has_leader_zone = topology.members.keys().any(|id| topology.is_in_leader_zone(*id));
        assert!(shard.voters.contains(&leader));
        assert_eq!(topology.is_in_leader_zone(leader), has_leader_zone);
        let all = &shard.voters | &shard.learners;
        let copies = match self.settings.read_replicas {
            ReadReplicas::Count(count) => replicas.max(shard.voters.len() + usize::from(count)),
            ReadReplicas::All => members,
            ReadReplicas::Auto => replicas,
        };
        assert!(all.iter().all(|id| topology.members.contains_key(id)));
        assert_eq!(all.len(), copies.min(members));
        assert_eq!(self.by_zone(&all).len(), all.len().min(sizes.len()));
    }

    /// Nodes in zones of the same size and kind have equal shares, and no transfer improves those of leaders.
    fn check_balance(&self) {
        let topology = &self.map.topology;
        let sizes = self.by_zone(topology.members.keys());
        let kind = |id: u64| (sizes[&topology.members[&id]], topology.is_in_leader_zone(id));
        let leads = |id| self.map.shards.iter().filter(|shard| shard.leader == Some(id)).count();
        for &one in topology.members.keys() {
            for &other in topology.members.keys().filter(|id| kind(**id) == kind(one)) {
                assert!(self.load(one) <= self.load(other) + 1, "{:?}", self.map);
            }
        }
        for shard in &self.map.shards {
            let leader = shard.leader.unwrap();
            let mut rivals = shard.voters.iter().filter(|id| kind(**id).1 == kind(leader).1);
            assert!(rivals.all(|id| leads(leader) <= leads(*id) + 1), "{:?}", self.map);
        }
    }

    /// Moves a group to its placement. Whenever it waits, one learner catches up; `down` returns last.
    fn check_steps(&self, from: &ShardPlan, place: &Placement, down: Option<u64>) {
        let ids = |set: &BTreeSet<u64>| set.iter().copied().collect::<Vec<_>>();
        let mut me = from.leader.unwrap();
        let mut members = group(&ids(&from.voters), &ids(&from.learners));
        let mut down = down.filter(|id| *id != me && place.staying.contains(id));
        let planned = self.fatal_failures(&place.voters, None);
        for _ in 0..60 {
            let step = next(me, &members, place, &all_there(&|id| Some(id) != down));
            match step {
                Step::Settled => return assert!(place.is_reached(me, &members)),
                Step::Wait => match members.learners.iter().find(|id| members.lag(**id) > 0) {
                    Some(&id) => members.matched.extend([(id, members.last)]),
                    None => down = None,
                },
                Step::AddLearner(id) => members.learners.extend([id]),
                Step::RemoveLearners(ids) => members.learners = &members.learners - &ids,
                Step::TransferLeadership(to) => me = to,
                Step::SetVoters(voters) => {
                    assert!(voters.contains(&me) && voters.iter().all(|id| members.lag(*id) == 0));
                    for down in [down, None] {
                        let before = self.fatal_failures(&members.voters, down);
                        let after = self.fatal_failures(&voters, down);
                        let is_kept = (0..2).all(|of| after[of] >= before[of].min(planned[of]));
                        assert!(is_kept, "{members:?} to {voters:?} for {place:?}");
                    }
                    members.learners = &(&members.learners | &members.voters) - &voters;
                    (members.established_voters, members.voters) = (voters.clone(), voters);
                }
            }
        }
        panic!("node {me} has not moved {members:?} to {place:?}");
    }
}

#[test]
fn every_map_is_spread_and_balanced_and_no_step_lowers_a_tolerance() {
    for seed in 0..20 {
        let mut random = Random(seed);
        let zones = ["-", "ab", "abc", "abc-", "abcde"][random.below(5)].as_bytes();
        let zone = |random: &mut Random| char::from(zones[random.below(zones.len())]);
        let first: String = (0..3 + seed % 10).map(|_| zone(&mut random)).collect();
        let mut model = Model::new(&first, [3, 3, 5][random.below(3)]);
        for _ in 0..10 {
            let members: Vec<u64> = model.map.topology.members.keys().copied().collect();
            let at = members[random.below(members.len())] as usize - 1;
            let zone = zone(&mut random);
            match random.below(8) {
                0 | 1 if members.len() < 12 => _ = model.add(zone),
                2 | 3 if members.len() > 3 => model.nodes[at].state = NodeState::Draining,
                4 => model.settings.replicas = Some([1, 3, 5][random.below(3)]),
                5 => {
                    model.settings.leader_zones =
                        [zone.into(), "a".into()][random.below(3)..].to_vec()
                }
                6 => {
                    model.settings.read_replicas = match random.below(4) {
                        3 => ReadReplicas::All,
                        count => ReadReplicas::Count(count as u16),
                    }
                }
                _ => model.nodes[at].zone = Some(zone.into()),
            }
            model.replan(members.get(random.below(2 * members.len())).copied());
        }
    }
}

#[test]
fn a_node_that_joins_or_leaves_moves_little_more_than_its_own_replicas() {
    for zones in ["------------", "abcabcabcabc", "abababababab", "abcdabcdabcd"] {
        let mut model = Model::new(&zones[..3], 3);
        for zone in zones[3..].chars() {
            let id = model.add(zone);
            assert_eq!(model.replan(None), model.load(id), "{zones}: node {id} joins");
        }
        for id in [5, 1, 12, 7, 2, 9, 4, 11, 6] {
            let load = model.load(id);
            model.nodes[id as usize - 1].state = NodeState::Draining;
            let moved = model.replan(None);
            assert!(moved <= load + 2, "{zones}: {moved} for the {load} of node {id}");
        }
    }
    assert_eq!(Model::new("-----", 3).load(5), 9);
}

#[test]
fn of_two_nodes_the_older_one_votes_and_of_three_each_leads_in_turn() {
    let alone = ShardPlan { voters: [1].into(), leader: Some(1), learners: [2].into() };
    assert_eq!(Model::new("ab", 3).map.shards, vec![alone; SHARDS]);
    for (shard, leader) in Model::new("---", 3).map.shards.iter().zip((1..=3).cycle()) {
        assert_eq!(shard.leader, Some(leader));
    }
}

/// Plans three replicas on this number of members.
fn plan_for(previous: &ShardMap, members: u64, absent: &[u64], without_room: &[u64]) -> ShardMap {
    let settings = PlacementSettings { replicas: Some(3), ..Default::default() };
    let topology = Topology { members: (1..=members).map(|node| (node, None)).collect(), settings };
    let [absent, without_room] =
        [absent, without_room].map(|nodes| nodes.iter().copied().collect());
    plan(previous, topology, Exclusions { absent, without_room }, SHARDS)
}

fn replicas_on(map: &ShardMap, node: u64) -> usize {
    map.shards.iter().filter(|plan| (&plan.voters | &plan.learners).contains(&node)).count()
}

#[test]
fn an_absent_node_keeps_only_replicas_that_no_other_node_can_take() {
    let three = plan_for(&ShardMap::default(), 3, &[], &[]);
    let six = plan_for(&ShardMap::default(), 6, &[], &[]);
    assert_eq!(plan_for(&three, 3, &[3], &[]).shards, three.shards);
    assert_eq!(plan_for(&three, 4, &[3], &[4]).shards, three.shards);
    let repaired = plan_for(&six, 6, &[2], &[]);
    assert_eq!(replicas_on(&repaired, 2), 0);
    assert!(repaired.shards.iter().all(|plan| plan.voters.len() == 3));
    assert_eq!(replicas_on(&plan_for(&repaired, 6, &[], &[]), 2), replicas_on(&six, 2));
}

#[test]
fn a_node_without_room_keeps_its_replicas_and_receives_none() {
    let two = plan_for(&ShardMap::default(), 2, &[], &[]);
    let three = plan_for(&ShardMap::default(), 3, &[], &[]);
    assert_eq!(plan_for(&two, 3, &[], &[3]).shards, two.shards);
    assert_eq!(plan_for(&three, 4, &[], &[4]).shards, three.shards);
    assert_eq!(plan_for(&three, 3, &[], &[1, 2, 3]).shards, three.shards);
}
