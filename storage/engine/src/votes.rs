//! Votes and pre-votes of this node.
//!
//! Decision: openraft rejects candidates for a fixed time after a message of the leader. That time
//! cannot follow the round trip, so this module bypasses it and applies the promises instead.

use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::Fatal;
use openraft::raft::{TransferLeaderRequest, VoteRequest, VoteResponse};
use tokio::time::{Instant, sleep_until};

use super::lease;
use super::link::Link;
use super::raft::{Raft, Types};
use super::shard::{Running, Shard};

/// Time for which a connected leader may be silent. It covers a round trip that suddenly rises by
/// 400 ms, before any ping has measured that.
const LEADER_SILENCE: Duration = Duration::from_millis(550);
/// Raft id that no node has.
pub(crate) const NO_NODE: u64 = 0;

impl Shard {
    /// Answers a pre-vote, which changes no state.
    pub(crate) async fn pre_vote(
        &self,
        running: &Running,
        link: &Link,
        request: VoteRequest<Types>,
    ) -> Result<VoteResponse<Types>, String> {
        self.check_candidate(running, link, &request)?;
        let vote = running.raft.with_raft_state(|state| *state.vote_ref()).await;
        let vote = vote.map_err(|fatal| fatal.to_string())?;
        let last = self.core.log.last();
        Ok(VoteResponse::new(vote, last, request.last_log_id >= last && request.vote >= vote))
    }

    /// Answers a request for a vote.
    pub(crate) async fn vote(
        &self,
        running: &Running,
        link: &Link,
        request: VoteRequest<Types>,
    ) -> Result<VoteResponse<Types>, String> {
        self.check_candidate(running, link, &request)?;
        // openraft skips its fixed time for a transfer from the leader that this node follows.
        let vote = running.raft.with_raft_state(|state| *state.vote_ref()).await;
        let vote = vote.map_err(|fatal| fatal.to_string())?;
        let bypassing = VoteRequest { leadership_transfer_from: Some(vote), ..request };
        let answer = running.raft.vote(bypassing).await.map_err(|fatal| fatal.to_string())?;
        if answer.vote_granted {
            self.liveness.record_message(self.liveness.now());
            self.release_vote(&request).await;
        }
        Ok(answer)
    }

    /// Returns once a vote that Raft has stored, for this node or another, may leave this node.
    ///
    /// Invariant: no vote is sent while a lease of an earlier term relies on this node's promise. Otherwise a
    /// new leader could accept writes while the old one still answers reads.
    ///
    /// The wait also covers an append that arrived during the vote: Raft accepts no more requests of earlier
    /// terms, and each accepted one has added its promise before. A transfer needs no wait: its leader has
    /// given up the lease, and was itself elected after all earlier leases had ended.
    pub(crate) async fn release_vote(&self, request: &VoteRequest<Types>) {
        self.lease.end_before(request.vote.leader_id.term);
        let end = self.promises.end();
        if request.leadership_transfer_from.is_none() && Instant::now() < end {
            sleep_until(end).await;
        }
    }

    /// Returns the time from which this node may start an election.
    pub(crate) fn earliest_election(&self) -> Instant {
        self.liveness.instant(self.liveness.next_leader_from()).max(self.promises.end())
    }

    /// Returns the time until which this node waits for a message of a leader; `None` if the
    /// connection to it was lost.
    ///
    /// Decision: this timeout adds only half of the usual margin for network delays, which makes a failover
    /// faster. One follower that gives up too early does no harm, because an election needs a quorum that
    /// misses the leader at the same time.
    pub(crate) fn leader_deadline(&self, link: &Link, leader: u64) -> Option<Instant> {
        let last = self.liveness.last_message();
        let silence = LEADER_SILENCE + self.liveness.idle_allowance() + link.margin(leader) / 2;
        (!link.is_lost_since(leader, last)).then_some(last + silence)
    }

    fn check_candidate(
        &self,
        running: &Running,
        link: &Link,
        request: &VoteRequest<Types>,
    ) -> Result<(), &'static str> {
        // This includes the entries of a deleted replica.
        if request.last_log_id < self.core.log.held() {
            return Err("the candidate lacks log entries that this node has acknowledged");
        }
        if request.leadership_transfer_from.is_some() {
            return Ok(());
        }
        if self.has_other_leader(running, link, request.vote.leader_id.voted_for) {
            return Err("the shard has a leader");
        }
        if Instant::now() < self.promises.end() {
            return Err("a leader may still have a lease");
        }
        Ok(())
    }

    /// Checks whether a leader other than the candidate works. Without this check, one returning
    /// node or one delayed connection could replace it.
    fn has_other_leader(&self, running: &Running, link: &Link, candidate: u64) -> bool {
        let leader = {
            let metrics = running.metrics.borrow_watched();
            if metrics.state == ServerState::Leader {
                return !self.has_transferred_in(metrics.current_term)
                    && lease::within(&metrics, self.lost_after());
            }
            metrics.current_leader.filter(|leader| *leader != candidate)
        };
        let deadline = leader.and_then(|leader| self.leader_deadline(link, leader));
        deadline.is_some_and(|deadline| Instant::now() < deadline)
    }
}

/// Starts a pre-vote. A candidate starts one only with `over_another`.
pub async fn start_pre_vote(raft: &Raft, over_another: bool) -> Result<(), Fatal<Types>> {
    // The state is read through the instance's queue. An instance that is busy with an election,
    // for example with the sync of its vote, must not start another one.
    let (state, vote) = raft.with_raft_state(|now| (now.server_state, *now.vote_ref())).await?;
    if state == ServerState::Candidate && !over_another {
        return Ok(());
    }
    // A local notice of a transfer to no node only ends the fixed time of openraft.
    raft.handle_transfer_leader(TransferLeaderRequest::new(vote, NO_NODE, None)).await?.ok();
    raft.trigger().elect(true).await
}
