//! Selection of the next voters of a group.
//!
//! Invariant: no step lowers the number of nodes or zones that may fail, unless the target placement itself
//! tolerates fewer. For example, swapping a working voter for one that is down would let the next failure
//! stop the shard. This is checked for the nodes that work now, and for all nodes.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::slice;

use janua_engine::Members;

use super::{ClusterView, Placement, is_ready};
use crate::membership::monitor::tolerated_failures;

/// Returns voters that are closer to the placement, if a change is safe now. The leader `me` is always
/// among them, since it does not remove itself.
pub fn next(
    me: u64,
    members: &Members,
    place: &Placement,
    view: &ClusterView<'_>,
) -> Option<BTreeSet<u64>> {
    let present = &members.voters;
    let target = &place.voters;
    if present == target {
        return None;
    }
    let works = |id: u64| id == me || is_ready(id, members, view);
    let keeps_tolerance = |voters: &BTreeSet<u64>, is_up: &dyn Fn(u64) -> bool| {
        let before = tolerance(place, present, is_up);
        let after = tolerance(place, voters, is_up);
        let planned = tolerance(place, target, &|_| true);
        after.0 >= before.0.min(planned.0) && after.1 >= before.1.min(planned.1)
    };
    let sizes = present.len().min(target.len())..=present.len().max(target.len());
    let has_valid_size = |voters: &BTreeSet<u64>| match voters.len() {
        // A single voter moves through a group of two.
        2 => target.len() == 1 && present.is_disjoint(target) && voters.is_superset(target),
        size => size % 2 == 1 && sizes.contains(&size),
    };
    let progress = |voters: &BTreeSet<u64>| {
        let leaving = voters.difference(&place.staying).count();
        (voters.intersection(target).count(), Reverse(voters.len()), Reverse(leaving))
    };
    let candidates = present.union(target).copied().filter(|id| present.contains(id) || works(*id));
    let best = groups_with(me, candidates)
        .into_iter()
        .filter(|voters| has_valid_size(voters) && progress(voters) > progress(present))
        .filter(|voters| keeps_tolerance(voters, &works) && keeps_tolerance(voters, &|_| true))
        .max_by_key(progress);
    best.or_else(|| without_lost_nodes(me, members, place, view))
        .filter(|voters| can_finish(me, members, voters, view))
}

/// Returns the tolerated failures of nodes (`None` without a quorum), and those of zones.
fn tolerance(
    place: &Placement,
    voters: &BTreeSet<u64>,
    is_up: &dyn Fn(u64) -> bool,
) -> (Option<usize>, usize) {
    let sets = slice::from_ref(voters);
    (tolerated_failures(sets, is_up), place.zones.tolerated_failures(sets, is_up))
}

/// Returns all groups of these nodes that contain `me`. There are at most ten nodes.
fn groups_with(me: u64, nodes: impl Iterator<Item = u64>) -> Vec<BTreeSet<u64>> {
    let mut groups = vec![BTreeSet::from([me])];
    for node in nodes.filter(|node| *node != me) {
        let larger: Vec<_> = groups.iter().map(|group| group | &BTreeSet::from([node])).collect();
        groups.extend(larger);
    }
    groups
}

/// Returns the voters without failed nodes that leave the cluster, if no successor responds either.
/// The nodes of a lost zone can therefore be removed one after the other.
fn without_lost_nodes(
    me: u64,
    members: &Members,
    place: &Placement,
    view: &ClusterView<'_>,
) -> Option<BTreeSet<u64>> {
    let remains = |id: &u64| {
        *id == me || place.staying.contains(id) || (view.responds)(*id) || (view.has_responded)(*id)
    };
    let voters: BTreeSet<u64> = members.voters.iter().copied().filter(remains).collect();
    let has_successor = place.voters.difference(&members.voters).any(|id| (view.responds)(*id));
    (voters != members.voters && !has_successor).then_some(voters)
}

/// Checks whether a change of the voters can finish: it needs a quorum of both the present and the
/// new ones.
fn can_finish(me: u64, members: &Members, voters: &BTreeSet<u64>, view: &ClusterView<'_>) -> bool {
    let has_quorum = |voters: &BTreeSet<u64>, responds: &dyn Fn(u64) -> bool| {
        2 * voters.iter().filter(|id| **id == me || responds(**id)).count() > voters.len()
    };
    has_quorum(&members.voters, view.has_responded) && has_quorum(voters, view.responds)
}
