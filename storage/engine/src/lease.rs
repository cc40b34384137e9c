//! Leader lease, which allows a leader to answer reads without a request to the others.
//!
//! Invariant: the lease is checked with a clock reading from after the request's arrival. With an older one,
//! a leader that was paused could answer after it has been replaced. A new leader also waits until it has
//! applied the first entry of its term, because it may lack acknowledged writes until then.
//!
//! Invariant: the lease ends before any other node can be elected. Otherwise the old leader could accept a
//! session that the new one has already revoked.
//!
//! The lease holds only while a quorum of each voter set has an open promise (`promise`), acknowledged in
//! this term. The leader counts a promise from before it sent the request, and the follower from its arrival,
//! so it ends first for the leader. Any election needs the vote of one node of that quorum, which
//! `Shard::release_vote` withholds. This also holds if the duration changes with each request.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use openraft::async_runtime::Instant as _;
use openraft::{RaftMetrics, ServerState, TokioInstant};
use parking_lot::RwLock;

use super::raft::Types;
use super::shard::Shard;
use super::suspend::was_suspended_since;

/// Promise on a local network, which determines the time of a failover.
pub const MIN_PROMISE: Duration = Duration::from_millis(200);
/// Longest promise that a leader requests.
const MAX_PROMISE: Duration = Duration::from_secs(8);
/// Largest round trip of a local network.
const LOCAL_ROUND_TRIP: Duration = Duration::from_millis(10);

/// Returns the promise that keeps a lease without gaps. A heartbeat follows the answer to the
/// previous one, so the lease must last for two round trips; the rest is for delays.
///
/// Decision: on a local network, the promise stays short even if the shard is idle and sends fewer
/// heartbeats. A longer one would delay each failover. The lease then lapses, but confirming the next read
/// with a quorum is cheap there.
pub fn promise_for(round_trip: Duration, idle_allowance: Duration) -> Duration {
    let Some(excess) = round_trip.checked_sub(LOCAL_ROUND_TRIP) else { return MIN_PROMISE };
    (MIN_PROMISE + excess * 4 + idle_allowance * 3 / 2).min(MAX_PROMISE)
}

impl Shard {
    /// Checks whether a read may be answered now. After a leadership transfer another leader may
    /// exist at any time.
    pub(crate) fn has_lease(&self, metrics: &RaftMetrics<Types>) -> bool {
        (self.uses_lease || is_lone_voter(metrics))
            && !self.has_transferred_in(metrics.current_term)
            && self.lease.holds(metrics)
    }
}

/// Acknowledgements that this node has received as the leader of a shard.
pub struct Lease {
    state: RwLock<State>,
    origin: TokioInstant,
    /// Result of the last full check, so that most reads take no lock: milliseconds from `origin`
    /// until which the lease holds, and the log index of the members for which it does.
    checked_until_ms: AtomicU64,
    checked_members: AtomicU64,
}

impl Default for Lease {
    fn default() -> Self {
        let (state, checked_until_ms, checked_members) = Default::default();
        Self { state, origin: TokioInstant::now(), checked_until_ms, checked_members }
    }
}

#[derive(Default)]
struct State {
    term: u64,
    /// Latest acknowledged request of each follower in that term.
    followers: BTreeMap<u64, Acknowledgement>,
}

struct Acknowledgement {
    sent: TokioInstant,
    valid_until: TokioInstant,
}

impl Lease {
    /// Records that a follower has accepted a request with this promise.
    ///
    /// Decision: the leader relies on only three quarters of the promise. If its clock ran slower than the
    /// follower's, the lease would otherwise outlast the promise. A quarter is far more than clocks drift in
    /// that time.
    pub fn record(&self, term: u64, follower: u64, sent: TokioInstant, promise: Duration) {
        let mut state = self.state.write();
        state.advance_to(term);
        let is_latest = state.followers.get(&follower).is_none_or(|known| known.sent <= sent);
        if state.term == term && is_latest {
            let valid_until = sent + promise * 3 / 4;
            state.followers.insert(follower, Acknowledgement { sent, valid_until });
        }
    }

    /// Ends the leases of all earlier terms permanently.
    pub fn end_before(&self, term: u64) {
        let mut state = self.state.write();
        state.advance_to(term);
        self.checked_until_ms.store(0, Ordering::SeqCst);
    }

    fn holds(&self, metrics: &RaftMetrics<Types>) -> bool {
        leads(metrics) && is_voter(metrics) && (is_lone_voter(metrics) || self.is_promised(metrics))
    }

    /// Checks whether a quorum has accepted requests that were sent after a read had arrived
    /// (ReadIndex). The delay of the answers does not matter.
    pub fn confirms(&self, metrics: &RaftMetrics<Types>, arrived: TokioInstant) -> bool {
        leads(metrics) && self.state.read().has_quorum(metrics, |request| request.sent > arrived)
    }

    /// Checks for open promises of a quorum. Concurrent callers have borrowed the same metrics.
    fn is_promised(&self, metrics: &RaftMetrics<Types>) -> bool {
        let now = TokioInstant::now();
        let ms = |time: TokioInstant| (time - self.origin).as_millis() as u64;
        let members = metrics.membership_config.log_id().map_or(0, |entry| entry.index());
        if members == self.checked_members.load(Ordering::SeqCst)
            && ms(now) < self.checked_until_ms.load(Ordering::SeqCst)
            && !was_suspended_since(now - MAX_PROMISE)
        {
            return true;
        }
        let state = self.state.read();
        let is_open = |request: &Acknowledgement| {
            now < request.valid_until && !was_suspended_since(request.sent)
        };
        let open = state.followers.values().filter(|request| is_open(request));
        let until = open.map(|request| ms(request.valid_until)).min();
        let is_promised = state.has_quorum(metrics, is_open);
        if is_promised {
            self.checked_until_ms.store(until.unwrap_or_default(), Ordering::SeqCst);
            self.checked_members.store(members, Ordering::SeqCst);
        }
        is_promised
    }
}

impl State {
    fn advance_to(&mut self, term: u64) {
        if term > self.term {
            *self = Self { term, followers: BTreeMap::new() };
        }
    }

    fn has_quorum(
        &self,
        metrics: &RaftMetrics<Types>,
        counts: impl Fn(&Acknowledgement) -> bool,
    ) -> bool {
        let agrees = |id: &&u64| **id == metrics.id || self.followers.get(*id).is_some_and(&counts);
        let has_majority = |set: &BTreeSet<u64>| set.iter().filter(agrees).count() > set.len() / 2;
        self.term == metrics.current_term
            && metrics.membership_config.get_joint_config().iter().all(has_majority)
    }
}

/// Checks whether this node leads its term and has applied all entries of earlier terms.
pub fn leads(metrics: &RaftMetrics<Types>) -> bool {
    metrics.running_state.is_ok()
        && metrics.state == ServerState::Leader
        && metrics
            .last_applied
            .is_some_and(|applied| applied.leader_id.term == metrics.current_term)
}

/// Checks whether this node votes.
///
/// Decision: a leader that is being removed has no lease. The only remaining member would elect
/// itself at once, whatever it has promised the removed leader.
fn is_voter(metrics: &RaftMetrics<Types>) -> bool {
    let groups = metrics.membership_config.get_joint_config();
    groups.iter().all(|voters| voters.contains(&metrics.id))
}

/// Checks whether a quorum has responded within this time, or is not needed.
pub fn within(metrics: &RaftMetrics<Types>, time: Duration) -> bool {
    is_lone_voter(metrics) || is_fresh(metrics, TokioInstant::now(), time)
}

/// Checks whether this node is the only voter, which needs no acknowledgement by others. While
/// another voter is being added, the old and the new members must both agree. So no other leader
/// can be elected without this node as long as this is true.
fn is_lone_voter(metrics: &RaftMetrics<Types>) -> bool {
    match metrics.membership_config.get_joint_config().as_slice() {
        [voters] => voters.len() == 1 && voters.contains(&metrics.id),
        _ => false,
    }
}

fn is_fresh(metrics: &RaftMetrics<Types>, now: TokioInstant, time: Duration) -> bool {
    let acked = metrics.last_quorum_acked.as_ref();
    acked.is_some_and(|acked| now < **acked + time && !was_suspended_since(**acked))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::raft::{LogId, Membership};

    /// Creates a leader of these voters in term 3, which has applied an entry of `applied_term`.
    fn leader(voters: &[u64], applied_term: u64) -> RaftMetrics<Types> {
        let voters: BTreeSet<u64> = voters.iter().copied().collect();
        let members = openraft::Membership::new_with_defaults(vec![voters], []);
        RaftMetrics {
            current_term: 3,
            state: ServerState::Leader,
            last_applied: Some(LogId::new(applied_term.into(), 7)),
            membership_config: Arc::new(Membership::new(None, members)),
            ..RaftMetrics::new_initial(1)
        }
    }

    /// Creates a lease whose followers have accepted a request of this age in term 3.
    fn acknowledged(followers: &[u64], age: Duration) -> Lease {
        let lease = Lease::default();
        for follower in followers {
            lease.record(3, *follower, TokioInstant::now() - age, MAX_PROMISE);
        }
        lease
    }

    fn fresh() -> Lease {
        acknowledged(&[2, 3], Duration::ZERO)
    }

    #[test]
    fn a_single_voter_is_its_own_quorum() {
        assert!(Lease::default().holds(&leader(&[1], 3)));
        assert!(!Lease::default().holds(&leader(&[2], 3)));
    }

    #[test]
    fn a_lease_ends_before_the_promises_of_a_quorum() {
        let group = leader(&[1, 2, 3], 3);
        assert!(!Lease::default().holds(&group));
        assert!(acknowledged(&[2], MAX_PROMISE / 2).holds(&group));
        assert!(!acknowledged(&[2, 3], MAX_PROMISE * 3 / 4).holds(&group));
    }

    #[test]
    fn only_promises_of_the_present_voters_count() {
        let sets = vec![[1, 2, 3].into(), [1, 4, 5].into()];
        let entry = Some(LogId::new(3.into(), 7));
        let members = Membership::new(entry, openraft::Membership::new_with_defaults(sets, []));
        let joint = RaftMetrics { membership_config: Arc::new(members), ..leader(&[1], 3) };
        let lease = fresh();
        assert!(lease.holds(&leader(&[1, 2, 3], 3)));
        assert!(!lease.holds(&joint));
        assert!(acknowledged(&[2, 4], Duration::ZERO).holds(&joint));
    }

    #[test]
    fn a_vote_ends_the_lease_although_more_answers_arrive() {
        let lease = fresh();
        assert!(lease.holds(&leader(&[1, 2, 3], 3)));
        lease.end_before(4);
        lease.record(3, 2, TokioInstant::now(), MAX_PROMISE);
        assert!(!lease.holds(&leader(&[1, 2, 3], 3)));
    }

    #[test]
    fn a_late_answer_confirms_the_reads_before_its_request() {
        let lease = acknowledged(&[2], MAX_PROMISE);
        let group = leader(&[1, 2, 3], 3);
        assert!(lease.confirms(&group, TokioInstant::now() - MAX_PROMISE * 2));
        assert!(!lease.confirms(&group, TokioInstant::now() - MAX_PROMISE / 2));
    }

    #[test]
    fn a_removed_leader_has_no_lease() {
        assert!(!fresh().holds(&leader(&[2], 3)));
        assert!(!fresh().holds(&leader(&[2, 3], 3)));
    }

    #[test]
    fn a_leader_that_has_not_caught_up_answers_nothing() {
        assert!(!fresh().holds(&leader(&[1], 2)));
        assert!(!fresh().holds(&leader(&[1, 2, 3], 2)));
    }

    #[test]
    fn only_the_leader_answers() {
        for state in [ServerState::Follower, ServerState::Candidate, ServerState::Learner] {
            let metrics = RaftMetrics { state, ..leader(&[1], 3) };
            assert!(!fresh().holds(&metrics));
        }
    }
}
