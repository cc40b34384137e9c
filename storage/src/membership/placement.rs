//! Placement of shards on nodes. It is a function of the nodes alone, so it needs no agreement. The
//! leader of a shard moves its own group there, one step at a time.

use std::collections::BTreeSet;

use janua_base::ids::ShardId;
use janua_engine::Members;
use janua_state::capability::cluster::{Node, NodeState};

/// Maximum number of missing entries with which a replica may vote and lead.
const CLOSE: u64 = 512;

/// Placement of a shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Placement {
    /// Nodes that vote.
    pub voters: BTreeSet<u64>,
    /// Preferred leader.
    pub leader: Option<u64>,
    /// Nodes that replicate without a vote.
    pub learners: BTreeSet<u64>,
    /// Nodes that may continue to vote while one of the voters is unavailable.
    pub staying: BTreeSet<u64>,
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
    /// Leadership has not changed for a while.
    pub is_stable: bool,
    /// This node must not lead.
    pub must_not_lead: bool,
}

impl Placement {
    /// Checks whether a node has a replica.
    pub fn holds(&self, node: u64) -> bool {
        self.voters.contains(&node) || self.learners.contains(&node)
    }
}

/// Returns the placement of a shard: the wanted number of nodes, or all if there are fewer. Each
/// shard starts at another node. A node that has not connected with its id yet gets no voter.
///
/// Decision: the number of voters is odd. One more would tolerate no further failure, and a group of
/// two stops when either node fails. Of two nodes the older one votes in every shard, so that the
/// other one can be thrown away. It has a copy of all data.
pub fn place(nodes: &[Node], shard: ShardId, replicas: usize) -> Placement {
    let in_state = |state: NodeState| move |node: &&Node| node.state == state;
    let members = nodes.iter().filter(in_state(NodeState::Member));
    let mut staying: Vec<u64> = members.map(|node| node.id).collect();
    staying.sort_unstable();
    let count = staying.len();
    let first = if count == 2 { 0 } else { usize::from(shard.0) };
    let nth = |number: usize| staying[(first + number) % count];
    let copies = replicas.min(count);
    let votes = if copies.is_multiple_of(2) { copies.saturating_sub(1) } else { copies };
    let voters: BTreeSet<u64> = (0..votes).map(nth).collect();
    let present = nodes.iter().filter(|node| node.state != NodeState::Removed);
    let learners = match shard.0 {
        // Every node replicates the cluster's own records.
        0 => present.map(|node| node.id).filter(|id| !voters.contains(id)).collect(),
        _ => (votes..copies).map(nth).collect(),
    };
    let leader = (count > 0).then(|| nth(0));
    Placement { leader, voters, learners, staying: staying.into_iter().collect() }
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
    let may_lead = |id: &u64| {
        *id != me && (view.responds)(*id) && (view.can_lead)(*id) && members.lag(*id) <= CLOSE
    };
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
    let voters = voters(me, members, place, view);
    if members.voters != voters {
        let is_safe = is_safe(me, members, &voters, view);
        return if is_safe { Step::SetVoters(voters) } else { Step::Wait };
    }
    if view.must_not_lead || !place.voters.contains(&me) {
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
    let settled = missing.is_empty() && voters == place.voters;
    match place.leader.filter(|leader| *leader != me) {
        None if settled => Step::Settled,
        Some(leader)
            if view.is_stable
                && members.voters.contains(&leader)
                && may_lead(&leader)
                && members.voters.iter().all(|id| (view.responds)(*id)) =>
        {
            Step::TransferLeadership(leader)
        }
        _ => Step::Wait,
    }
}

/// Returns the voters for now. They are the placed nodes that respond and have caught up, and
/// current voters in place of the missing ones. The leader is always among them, since it does not
/// remove itself.
fn voters(me: u64, members: &Members, place: &Placement, view: &ClusterView<'_>) -> BTreeSet<u64> {
    let is_ready =
        |id: &u64| members.voters.contains(id) || (view.responds)(*id) && members.lag(*id) <= CLOSE;
    let mut voters: BTreeSet<u64> = place.voters.iter().copied().filter(is_ready).collect();
    let lacking = place.voters.len() - voters.len();
    let others = members.voters.intersection(&place.staying).filter(|id| !voters.contains(id));
    let others: Vec<u64> = others.copied().take(lacking).collect();
    voters.extend(others);
    voters.insert(me);
    // A group does not grow to an even number of voters while another new one is missing.
    let grows = members.voters.len() % 2 == 1 && members.voters.is_subset(&voters);
    if voters.len().is_multiple_of(2) && grows && voters.len() < place.voters.len() {
        members.voters.clone()
    } else {
        voters
    }
}

/// Checks whether a change of the voters can finish: it needs a quorum of both the present and the
/// new ones.
fn is_safe(me: u64, members: &Members, voters: &BTreeSet<u64>, view: &ClusterView<'_>) -> bool {
    let has_quorum = |voters: &BTreeSet<u64>, responds: &dyn Fn(u64) -> bool| {
        2 * voters.iter().filter(|id| **id == me || responds(**id)).count() > voters.len()
    };
    has_quorum(&members.voters, view.has_responded) && has_quorum(voters, view.responds)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use janua_base::timestamp::Timestamp;
    use janua_state::capability::cluster::Version;

    use super::*;

    fn node(id: u64, state: NodeState) -> Node {
        Node {
            id,
            name: format!("node-{id}"),
            http_address: String::new(),
            cluster_address: String::new(),
            state,
            version: Version { protocol: 1, data: 1, program: [0, 1, 0] },
            incarnation: 1,
            joined: Timestamp(0),
            ticket: None,
        }
    }

    fn nodes(count: u64) -> Vec<Node> {
        (1..=count).map(|id| node(id, NodeState::Member)).collect()
    }

    fn set(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    /// Creates a view in which all responding nodes can lead and leadership is stable.
    fn all_there(responds: &dyn Fn(u64) -> bool) -> ClusterView<'_> {
        let (has_responded, can_lead) = (responds, responds);
        ClusterView { responds, has_responded, can_lead, is_stable: true, must_not_lead: false }
    }

    /// Creates a group that has caught up.
    fn group(voters: &[u64], learners: &[u64]) -> Members {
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

    #[test]
    fn leaders_and_replicas_are_spread_evenly() {
        let nodes = nodes(5);
        let (mut leads, mut holds) = (BTreeMap::new(), BTreeMap::new());
        for shard in 0..15 {
            let place = place(&nodes, ShardId(shard), 3);
            *leads.entry(place.leader.expect("a leader")).or_insert(0) += 1;
            for voter in &place.voters {
                *holds.entry(*voter).or_insert(0) += 1;
            }
        }
        assert_eq!(leads.into_values().collect::<Vec<_>>(), [3; 5]);
        assert_eq!(holds.into_values().collect::<Vec<_>>(), [9; 5]);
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
        let (all, only_2, nobody) = (|_| true, |id| id == 2, |_| false);
        let view = ClusterView { can_lead: &only_2, ..all_there(&all) };
        assert_eq!(next(3, &group(&[1, 2], &[3]), &place, &view), Step::TransferLeadership(2));
        let view = ClusterView { can_lead: &nobody, ..all_there(&all) };
        assert_eq!(next(3, &group(&[1, 2], &[3]), &place, &view), Step::Wait);
    }

    #[test]
    fn a_leaving_node_does_not_wait_for_absent_nodes() {
        let mut nodes = nodes(4);
        nodes[0].state = NodeState::Draining;
        let place = place(&nodes, ShardId(1), 3);
        assert_eq!(place.voters, set(&[2, 3, 4]));
        let without_4 = |id| id != 4;
        let view = all_there(&without_4);
        let step = next(2, &group(&[1, 2, 3], &[]), &place, &view);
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
        let view = ClusterView { is_stable: false, must_not_lead: true, ..all_there(&|_| true) };
        assert_eq!(next(1, &group(&[1, 2, 3], &[]), &place, &view), Step::TransferLeadership(2));
    }
}
