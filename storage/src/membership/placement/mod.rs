//! Steps towards the placement of a shard, which the shard map contains (`planner`). The leader of a
//! shard moves its own group there, one step at a time.

mod voters;

use std::collections::BTreeSet;

use janua_base::ids::ShardId;
use janua_engine::Members;
use janua_state::cluster::{Node, NodeState, ShardMap, ShardPlan};

use super::zones::Zones;

/// Placement of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Placement {
    /// Nodes that vote.
    pub voters: BTreeSet<u64>,
    /// Preferred leader: the planned one, until `leader_choice` replaces it.
    pub leader: Option<u64>,
    /// Nodes that replicate without a vote.
    pub learners: BTreeSet<u64>,
    /// Nodes that may continue to vote while one of the voters is unavailable.
    pub staying: BTreeSet<u64>,
    /// Members in the leader zones.
    pub in_leader_zones: BTreeSet<u64>,
    zones: Zones,
}

/// Next step of a leader towards the placement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// The group matches its placement.
    Settled,
    /// No step is possible before something else happens.
    Wait,
    /// Adds this node as a learner.
    AddLearner(u64),
    SetVoters(BTreeSet<u64>),
    RemoveLearners(BTreeSet<u64>),
    /// Transfers leadership to this node.
    TransferLeadership(u64),
}

/// State of the other nodes, as known by the leader of a group.
pub struct ClusterView<'a> {
    /// Returns `true` if a node responds.
    pub responds: &'a dyn Fn(u64) -> bool,
    /// Returns `true` if a node's replica has recently responded to this leader.
    pub has_responded: &'a dyn Fn(u64) -> bool,
    /// Returns `true` if a node's replica could lead: it runs, and has not recently failed to take
    /// over.
    pub can_lead: &'a dyn Fn(u64) -> bool,
    /// Returns `true` if a node's replica has caught up.
    pub has_caught_up: &'a dyn Fn(u64) -> bool,
    /// This node must not lead.
    pub must_not_lead: bool,
}

impl ClusterView<'_> {
    /// Checks whether another node could take over now.
    pub fn may_lead(&self, node: u64) -> bool {
        (self.responds)(node) && (self.can_lead)(node) && (self.has_caught_up)(node)
    }
}

impl Placement {
    /// Returns the placement of a shard. It has no voters before the first map.
    pub fn new(map: &ShardMap, nodes: &[Node], shard: ShardId) -> Self {
        let ShardPlan { voters, leader, mut learners } =
            map.shards.get(usize::from(shard.0)).cloned().unwrap_or_default();
        if shard.0 == 0 {
            // Every node replicates the cluster's own records.
            let present = nodes.iter().filter(|node| node.state != NodeState::Removed);
            learners = present.map(|node| node.id).filter(|id| !voters.contains(id)).collect();
        }
        let members = map.topology.members.keys().copied();
        let in_leader_zones =
            members.clone().filter(|id| map.topology.is_in_leader_zone(*id)).collect();
        Self {
            voters,
            leader,
            learners,
            staying: members.collect(),
            in_leader_zones,
            zones: Zones::new(nodes),
        }
    }

    /// Checks whether a group with this leader needs no further step.
    pub fn is_reached(&self, leader: u64, members: &Members) -> bool {
        self.leader == Some(leader)
            && members.voters == self.voters
            && members.established_voters == self.voters
            && members.learners == self.learners
    }

    /// Changes the placement so that a group keeps its replicas, its voters and its leader.
    pub fn keep(&mut self, members: &Members) {
        self.learners = &(&self.learners | &members.learners) - &members.voters;
        self.voters.clone_from(&members.voters);
        self.leader = None;
    }

    /// Checks whether a node has a replica.
    pub fn holds(&self, node: u64) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }
}

/// Returns the next step of the leader `me` of a group. An unavailable node delays only its own
/// addition.
pub fn next(me: u64, members: &Members, place: &Placement, view: &ClusterView<'_>) -> Step {
    if place.voters.is_empty() {
        return Step::Settled;
    }
    // A change in progress is finished first, even if the placement has changed meanwhile.
    if let Some(next) = &members.changing {
        return Step::SetVoters(next.clone());
    }
    let may_lead = |id: &u64| *id != me && view.may_lead(*id);
    // A change that another leader began has removed this node. It makes no further change.
    if !members.voters.contains(&me) {
        let successor = members.voters.iter().find(|id| may_lead(id));
        return successor.map_or(Step::Wait, |successor| Step::TransferLeadership(*successor));
    }
    let wanted: BTreeSet<u64> = place.voters.union(&place.learners).copied().collect();
    let present: BTreeSet<u64> = members.voters.union(&members.learners).copied().collect();
    let missing: BTreeSet<u64> = wanted.difference(&present).copied().collect();
    if let Some(new) = missing.iter().find(|id| (view.responds)(**id)) {
        return Step::AddLearner(*new);
    }
    if let Some(voters) = voters::next(me, members, place, view) {
        return Step::SetVoters(voters);
    }
    // A leader that stays in the cluster continues until a node can take its vote.
    let mut new_voters = place.voters.difference(&members.voters).peekable();
    let is_replaceable =
        new_voters.peek().is_none() || new_voters.any(|id| is_ready(*id, members, view));
    let gives_way = !place.voters.contains(&me) && (is_replaceable || !place.staying.contains(&me));
    if view.must_not_lead || gives_way {
        let successors = place.leader.iter().chain(&place.voters);
        // A draining leader accepts any node that stays.
        let others = if place.staying.contains(&me) { None } else { Some(&place.staying) };
        let others = others.into_iter().flatten();
        let mut successors = successors.chain(others).filter(|id| members.voters.contains(id));
        if let Some(successor) = successors.find(|id| may_lead(id)) {
            return Step::TransferLeadership(*successor);
        }
    }
    let extra: BTreeSet<u64> = members.learners.difference(&wanted).copied().collect();
    if !extra.is_empty() {
        return Step::RemoveLearners(extra);
    }
    let settled = missing.is_empty() && members.voters == place.voters;
    match place.leader.filter(|leader| *leader != me) {
        None if settled => Step::Settled,
        Some(leader) if members.voters.contains(&leader) && may_lead(&leader) => {
            Step::TransferLeadership(leader)
        }
        _ => Step::Wait,
    }
}

/// Checks whether another node responds and has caught up.
fn is_ready(node: u64, members: &Members, view: &ClusterView<'_>) -> bool {
    (view.responds)(node) && members.matched.contains_key(&node) && (view.has_caught_up)(node)
}

#[cfg(test)]
pub(super) mod tests {
    use janua_base::timestamp::Timestamp;
    use janua_state::cluster::{PlacementSettings, Topology, Version};

    use super::*;
    use crate::membership::planner::plan;

    pub fn node(id: u64, state: NodeState) -> Node {
        Node {
            id,
            name: format!("node-{id}"),
            zone: None,
            http_address: String::new(),
            cluster_address: String::new(),
            state,
            version: Version { protocol: 1, data: 1, program: [0, 1, 0] },
            incarnation: 1,
            joined: Timestamp::MIN,
            ticket: None,
        }
    }

    fn nodes(count: u64) -> Vec<Node> {
        (1..=count).map(|id| node(id, NodeState::Member)).collect()
    }

    fn set(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    /// Creates a view in which all responding nodes can lead.
    pub fn all_there(responds: &dyn Fn(u64) -> bool) -> ClusterView<'_> {
        let has_responded = responds;
        let can_lead = responds;
        ClusterView {
            responds,
            has_responded,
            can_lead,
            has_caught_up: &|_| true,
            must_not_lead: false,
        }
    }

    /// Creates a group that has caught up.
    pub fn group(voters: &[u64], learners: &[u64]) -> Members {
        Members {
            term: 1,
            voters: set(voters),
            established_voters: set(voters),
            learners: set(learners),
            changing: None,
            matched: voters.iter().chain(learners).map(|id| (*id, 10)).collect(),
            last: 10,
            applied: 10,
        }
    }

    /// Places a shard on consecutive members, from the one at its own number.
    fn place(nodes: &[Node], shard: ShardId, replicas: u8) -> Placement {
        let settings = PlacementSettings { replicas: Some(replicas), ..Default::default() };
        let topology = Topology::new(nodes, settings);
        let mut members = topology.members.keys().copied().cycle().skip(shard.0.into());
        let voters = members.clone().take(replicas.into()).collect();
        let shards = vec![ShardPlan { voters, leader: members.next(), learners: set(&[]) }];
        let mut map =
            plan(&ShardMap { shards, ..Default::default() }, topology, Default::default(), 1);
        map.shards = vec![map.shards[0].clone(); usize::from(shard.0) + 1];
        Placement::new(&map, nodes, shard)
    }

    #[test]
    fn all_shards_follow_shard_0_until_it_has_moved() {
        let mut nodes = nodes(5);
        nodes[3].state = NodeState::Draining;
        nodes[4].state = NodeState::Removed;
        assert_eq!(place(&nodes, ShardId(0), 3).learners, set(&[4]));
        assert_eq!(place(&nodes, ShardId(1), 3).learners, set(&[]));
    }

    /// Performs steps until the group is settled; returns the leader and the voters.
    fn settle(mut me: u64, voters: &[u64], place: &Placement) -> (u64, BTreeSet<u64>) {
        let mut members = group(voters, &[]);
        for _ in 0..20 {
            members.matched = members.voters.union(&members.learners).map(|id| (*id, 10)).collect();
            match next(me, &members, place, &all_there(&|_| true)) {
                Step::Settled => return (me, members.voters),
                Step::Wait => panic!("nothing to wait for: {members:?}"),
                Step::AddLearner(id) => drop(members.learners.insert(id)),
                Step::SetVoters(voters) => {
                    let all: BTreeSet<u64> =
                        members.voters.union(&members.learners).copied().collect();
                    assert!(voters.is_subset(&all) && voters.contains(&me));
                    members.learners = all.difference(&voters).copied().collect();
                    members.voters = voters;
                }
                Step::RemoveLearners(ids) => members.learners.retain(|id| !ids.contains(id)),
                Step::TransferLeadership(to) => me = to,
            }
        }
        panic!("never settled: {members:?}");
    }

    #[test]
    fn a_change_that_was_interrupted_is_finished_before_another_begins() {
        let members = Members { changing: Some(set(&[1, 2])), ..group(&[1, 2], &[]) };
        let place = place(&nodes(3), ShardId(2), 3);
        let step = next(1, &members, &place, &all_there(&|_| true));
        assert_eq!(step, Step::SetVoters(set(&[1, 2])));
        let members = Members { changing: None, ..members };
        let step = next(1, &members, &place, &all_there(&|_| true));
        assert_eq!(step, Step::AddLearner(3));
    }

    #[test]
    fn a_group_grows_and_shrinks_step_by_step() {
        let three = place(&nodes(3), ShardId(1), 3);
        assert_eq!(settle(1, &[1], &three), (2, set(&[1, 2, 3])));
        let mut left = nodes(4);
        left[0].state = NodeState::Draining;
        let without_1 = place(&left, ShardId(0), 3);
        assert_eq!(settle(1, &[1, 2, 3], &without_1), (2, set(&[2, 3, 4])));
    }

    #[test]
    fn a_second_node_votes_only_beside_a_third() {
        for shard in 0..4 {
            let two = place(&nodes(2), ShardId(shard), 3);
            assert_eq!((&two.voters, &two.learners, two.leader), (&set(&[1]), &set(&[2]), Some(1)));
            let three = place(&nodes(3), ShardId(shard), 3);
            let without_3 = |id| id != 3;
            let step = next(1, &group(&[1], &[2, 3]), &three, &all_there(&without_3));
            assert_eq!(step, Step::Wait, "the third one is not there yet");
            assert_eq!(settle(1, &[1], &three).1, set(&[1, 2, 3]));
        }
        assert_eq!(place(&nodes(4), ShardId(1), 5).voters.len(), 3);
        let two = place(&nodes(2), ShardId(1), 3);
        assert_eq!(settle(2, &[1, 2, 3], &two), (1, set(&[1])));
    }

    #[test]
    fn a_group_follows_the_number_of_replicas() {
        let nodes = nodes(5);
        let of = |replicas| place(&nodes, ShardId(1), replicas);
        assert_eq!(settle(2, &[2], &of(3)), (2, set(&[2, 3, 4])));
        assert_eq!(settle(2, &[2, 3, 4], &of(5)), (2, set(&[1, 2, 3, 4, 5])));
        assert_eq!(settle(4, &[1, 2, 3, 4, 5], &of(1)), (2, set(&[2])));
    }

    #[test]
    fn a_removed_leader_transfers_its_leadership_and_changes_nothing() {
        let place = place(&nodes(3), ShardId(2), 3);
        let all = |_| true;
        let only_2 = |id| id == 2;
        let nobody = |_| false;
        let view = ClusterView { can_lead: &only_2, ..all_there(&all) };
        assert_eq!(next(3, &group(&[1, 2], &[3]), &place, &view), Step::TransferLeadership(2));
        let view = ClusterView { can_lead: &nobody, ..all_there(&all) };
        assert_eq!(next(3, &group(&[1, 2], &[3]), &place, &view), Step::Wait);
    }

    #[test]
    fn a_leaving_node_waits_for_an_absent_successor_unless_it_has_failed() {
        let mut nodes = nodes(4);
        nodes[0].state = NodeState::Draining;
        let place = place(&nodes, ShardId(1), 3);
        assert_eq!(place.voters, set(&[2, 3, 4]));
        let without_4 = |id| id != 4;
        let view = all_there(&without_4);
        let step = next(2, &group(&[1, 2, 3], &[]), &place, &view);
        assert_eq!(step, Step::TransferLeadership(3));
        assert_eq!(next(3, &group(&[1, 2, 3], &[]), &place, &view), Step::Wait);
        let step = next(2, &group(&[1, 2, 3], &[]), &place, &all_there(&|id| id == 3));
        assert_eq!(step, Step::SetVoters(set(&[2, 3])));
        let step = next(1, &group(&[1, 2, 3], &[]), &place, &view);
        assert_eq!(step, Step::TransferLeadership(3));
        // The placement is not reached yet, but the removal does not wait for it.
        let step = next(2, &group(&[2, 3], &[1]), &place, &view);
        assert_eq!(step, Step::RemoveLearners(set(&[1])));
        assert_eq!(next(2, &group(&[2, 3], &[]), &place, &view), Step::TransferLeadership(3));
        assert_eq!(next(3, &group(&[2, 3], &[]), &place, &view), Step::Wait);
    }

    #[test]
    fn a_node_stays_if_its_removal_would_leave_a_minority() {
        let mut nodes = nodes(3);
        nodes[0].state = NodeState::Draining;
        let place = place(&nodes, ShardId(0), 3);
        let alone = |_| false;
        let step = next(1, &group(&[1, 2, 3], &[]), &place, &all_there(&alone));
        assert_eq!(step, Step::Wait);
        let step = next(2, &group(&[1, 2, 3], &[]), &place, &all_there(&alone));
        assert_eq!(step, Step::Wait);
    }

    #[test]
    fn a_replica_that_stays_votes_until_the_one_that_takes_its_place_is_there() {
        let place = place(&nodes(4), ShardId(2), 3);
        assert_eq!(place.voters, set(&[1, 3, 4]));
        let without_4 = |id| id != 4;
        let step = next(3, &group(&[1, 2, 3], &[]), &place, &all_there(&without_4));
        assert_eq!(step, Step::Wait);
        let step = next(3, &group(&[1, 2, 3], &[4]), &place, &all_there(&|_| true));
        assert_eq!(step, Step::SetVoters(set(&[1, 3, 4])));
    }

    #[test]
    fn leadership_moves_only_to_running_replicas() {
        let place = place(&nodes(3), ShardId(1), 3);
        let view = ClusterView { can_lead: &|id| id != 2, ..all_there(&|_| true) };
        assert_eq!(next(1, &group(&[1, 2, 3], &[]), &place, &view), Step::Wait);
        let view = all_there(&|_| true);
        assert_eq!(next(1, &group(&[1, 2, 3], &[]), &place, &view), Step::TransferLeadership(2));
    }

    #[test]
    fn a_node_that_was_never_connected_receives_no_replicas() {
        let mut nodes = nodes(4);
        nodes[3].state = NodeState::Joining;
        assert_eq!(place(&nodes, ShardId(2), 3).voters, set(&[1, 2, 3]));
        assert!(place(&nodes, ShardId(0), 3).holds(4));
    }

    #[test]
    fn a_node_that_must_not_lead_transfers_its_leadership_at_once() {
        let place = place(&nodes(3), ShardId(0), 3);
        assert_eq!(place.leader, Some(1));
        let view = ClusterView { must_not_lead: true, ..all_there(&|_| true) };
        assert_eq!(next(1, &group(&[1, 2, 3], &[]), &place, &view), Step::TransferLeadership(2));
    }
}
