//! Leader lease, which allows a leader to answer reads without a request to the others.
//!
//! Invariant: the clock is read after the request arrived. Only the leader of the current term
//! answers a read, once that term's first entry was applied. With it, everything that earlier terms
//! acknowledged was applied. The lease ends before any other node can be elected.

use std::time::Duration;

use openraft::async_runtime::Instant as _;
use openraft::{RaftMetrics, ServerState, TokioInstant};

use super::raft::{ELECTION_MIN, Types};
use super::suspend::was_suspended_since;

/// Duration of the lease after the last acknowledgement by a quorum.
///
/// Decision: openraft's voters reject other candidates for `ELECTION_MAX` after a message of the
/// leader. The lease lasts eight tenths of `ELECTION_MIN`, which is about three quarters of that. The rest
/// is far more than clocks can drift apart meanwhile.
pub const LEASE: Duration = Duration::from_millis(ELECTION_MIN.as_millis() as u64 * 8 / 10);

/// Checks whether this node leads its term and has applied all entries of earlier terms.
pub fn leads(metrics: &RaftMetrics<Types>) -> bool {
    metrics.running_state.is_ok()
        && metrics.state == ServerState::Leader
        && metrics
            .last_applied
            .is_some_and(|applied| applied.leader_id.term == metrics.current_term)
}

/// Checks whether a read may be answered now.
pub fn holds(metrics: &RaftMetrics<Types>) -> bool {
    leads(metrics) && is_voter(metrics) && within(metrics, LEASE)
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
    use std::collections::BTreeSet;
    use std::sync::Arc;

    use openraft::metrics::SerdeInstant;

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

    fn acknowledged(before: Duration, mut metrics: RaftMetrics<Types>) -> RaftMetrics<Types> {
        metrics.last_quorum_acked = Some(SerdeInstant::new(TokioInstant::now() - before));
        metrics
    }

    #[test]
    fn a_single_voter_is_its_own_quorum() {
        assert!(holds(&leader(&[1], 3)));
        assert!(!holds(&leader(&[2], 3)));
    }

    #[test]
    fn a_lease_lasts_while_a_quorum_responds() {
        let group = || leader(&[1, 2, 3], 3);
        assert!(!holds(&group()));
        assert!(holds(&acknowledged(LEASE / 2, group())));
        assert!(!holds(&acknowledged(LEASE, group())));
    }

    #[test]
    fn a_removed_leader_has_no_lease() {
        assert!(!holds(&acknowledged(Duration::ZERO, leader(&[2], 3))));
        assert!(!holds(&acknowledged(Duration::ZERO, leader(&[2, 3], 3))));
    }

    #[test]
    fn a_leader_that_has_not_caught_up_answers_nothing() {
        assert!(!holds(&leader(&[1], 2)));
        assert!(!holds(&acknowledged(Duration::ZERO, leader(&[1, 2, 3], 2))));
    }

    #[test]
    fn only_the_leader_answers() {
        for state in [ServerState::Follower, ServerState::Candidate, ServerState::Learner] {
            let metrics = RaftMetrics { state, ..leader(&[1], 3) };
            assert!(!holds(&metrics));
        }
    }
}
