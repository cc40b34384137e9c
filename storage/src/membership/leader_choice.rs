//! Choice of a shard's leader among its voters. In this order: no node on probation, a node in a leader
//! zone, no node that is much slower than another one, the planned node.

use std::time::Duration;

use janua_engine::link::Link;
use janua_engine::{Members, Shard};
use tokio::time::Instant;

use super::placement::{ClusterView, Placement};

/// Time without a change of the leader before leadership is transferred.
const CALM: Duration = Duration::from_secs(2);
/// Time for which a successor must stay the same. The other nodes report its probation meanwhile.
const STEADY: Duration = Duration::from_millis(200);
/// The same time if the leader is slow. It outlasts a burst, and a change that some links measure earlier.
const STEADY_IF_SLOW: Duration = Duration::from_secs(4);
/// A leader is slow if its commits take twice as long as those of the fastest candidate, plus this time.
const SLOW_MARGIN: Duration = Duration::from_millis(50);

/// Voter that could lead now.
#[derive(Debug, Clone, Copy)]
struct Candidate {
    node: u64,
    is_in_leader_zone: bool,
    commit_time: Duration,
}

/// Candidate that should lead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Choice {
    node: u64,
    replaces_slow_leader: bool,
}

/// The choice of a leader during its term.
pub(super) struct LeaderChoice {
    term_start: Instant,
    /// Another node that should lead, and the time of that choice.
    successor: Option<(Choice, Instant)>,
}

impl LeaderChoice {
    pub fn new() -> Self {
        Self { term_start: Instant::now(), successor: None }
    }

    /// Checks whether another node should lead soon.
    pub fn has_successor(&self) -> bool {
        self.successor.is_some()
    }

    /// Returns the node that should lead now, which may be this one; `None` if no voter qualifies.
    pub fn update(
        &mut self,
        link: &Link,
        shard: &Shard,
        members: &Members,
        place: &Placement,
        view: &ClusterView<'_>,
        is_urgent: bool,
    ) -> Option<u64> {
        let me = link.node();
        let qualifies = |node: &u64| {
            if *node == me {
                !view.must_not_lead
            } else {
                view.may_lead(*node) && link.probation(*node).is_none()
            }
        };
        let voters = members.voters.intersection(&place.voters).copied();
        let candidates = voters.filter(qualifies).filter_map(|node| {
            let commit_time = link.commit_time(node, &members.voters)?;
            Some(Candidate {
                node,
                is_in_leader_zone: place.in_leader_zones.contains(&node),
                commit_time,
            })
        });
        // An even distribution is not worth an election in a group that misses a voter.
        let planned = place.leader.filter(|_| members.voters.iter().all(|id| (view.responds)(*id)));
        let before = self.successor.take();
        let choice = choose(me, planned, candidates.collect(), usize::from(shard.id().0))?;
        if choice.node == me {
            return Some(me);
        }
        let before = before.filter(|(before, _)| *before == choice);
        let (_, since) = self.successor.insert(before.unwrap_or((choice, Instant::now())));
        let steady = if choice.replaces_slow_leader { STEADY_IF_SLOW } else { STEADY };
        let is_due = self.term_start.elapsed() >= CALM && since.elapsed() >= steady;
        let may_stay = !view.must_not_lead && place.voters.contains(&me);
        if may_stay && !is_due && !is_urgent {
            return Some(me);
        }
        if choice.replaces_slow_leader {
            tracing::warn!(
                shard = shard.id().0,
                successor = choice.node,
                "this leader is much slower than another node"
            );
            link.record_own_loss();
        }
        Some(choice.node)
    }
}

/// Chooses among the candidates. `spread` distributes the shards of one leader over equal successors.
///
/// Invariant: a node receives leadership only within half of the delay at which it gives it up (hysteresis).
/// With a single limit, measurements that vary around it would move leadership back and forth.
fn choose(
    me: u64,
    planned: Option<u64>,
    mut candidates: Vec<Candidate>,
    spread: usize,
) -> Option<Choice> {
    if candidates.iter().any(|candidate| candidate.is_in_leader_zone) {
        candidates.retain(|candidate| candidate.is_in_leader_zone);
    }
    let is_candidate = candidates.iter().any(|candidate| candidate.node == me);
    let fastest = candidates.iter().map(|candidate| candidate.commit_time).min()?;
    let max_delay = fastest.saturating_add(SLOW_MARGIN);
    candidates.retain(|candidate| {
        candidate.commit_time - fastest
            <= if candidate.node == me { max_delay } else { max_delay / 2 }
    });
    let is_fast = |node: &u64| candidates.iter().any(|candidate| candidate.node == *node);
    let preferred = planned.into_iter().chain([me]).find(is_fast);
    let node = preferred.unwrap_or(candidates[spread % candidates.len()].node);
    Some(Choice { node, replaces_slow_leader: is_candidate && !is_fast(&me) })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the choice of a leader among nodes 1 to 3 with these commit times. Node 1 is planned.
    fn next(me: u64, milliseconds: [u64; 3], in_leader_zones: &[u64]) -> u64 {
        let candidates = (1..).zip(milliseconds).map(|(node, time)| Candidate {
            node,
            is_in_leader_zone: in_leader_zones.contains(&node),
            commit_time: Duration::from_millis(time),
        });
        choose(me, Some(1), candidates.collect(), 0).expect("a choice").node
    }

    #[test]
    fn a_slow_leader_gives_way_until_it_is_fast_again() {
        assert_eq!([1, 2, 3].map(|me| next(me, [200, 2, 2], &[])), [2, 2, 3]);
        assert_eq!([1, 2, 3].map(|me| next(me, [40, 2, 2], &[])), [1, 2, 3]);
        assert_eq!([1, 2, 3].map(|me| next(me, [10, 2, 2], &[])), [1, 1, 1]);
    }

    #[test]
    fn similar_latencies_move_nothing() {
        for times in [[9, 1, 1], [150, 80, 80], [400, 400, 400], [600, 400, 400]] {
            assert_eq!(next(1, times, &[]), 1);
        }
    }

    #[test]
    fn leader_zones_win_unless_no_node_there_can_lead() {
        assert_eq!([1, 2, 3].map(|me| next(me, [200, 2, 2], &[1])), [1, 1, 1]);
        assert_eq!(next(1, [200, 2, 2], &[1, 3]), 3);
        assert_eq!(next(1, [200, 2, 2], &[4]), 2);
    }
}
