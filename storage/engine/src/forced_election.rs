//! Forced election of a group that has lost its quorum for good. All remaining nodes vote, instead of a majority.
//!
//! 1. Each remaining replica stores a vote in a much higher term. That ends all leases, and no earlier leader can
//!    append to it any more.
//! 2. The replicas are compared again, now that they cannot change.
//! 3. The best one receives two entries in that term: it is the only voter, and a payload of the caller. It then
//!    elects itself.
//!
//! Invariant: the caller first ensures that the remaining nodes no longer connect with the lost ones. A lost
//! node that returns still has the old membership, and could form a second quorum with them.
//!
//! Invariant: a group gets at most one forced voter, because two would each lead alone (split brain). A later
//! attempt either finds that voter, or has a higher term in which the entries of the earlier attempt are
//! rejected. So an attempt may be interrupted, repeated, or run twice at once.
//!
//! Decision: OpenRaft cannot force a membership, so the steps are ordinary Raft requests, under a leader id
//! that belongs to no node. Unlike a rewrite of the log files, this needs no replica to stop.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use futures::future::{BoxFuture, try_join_all};
use janua_base::error::StorageError;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use openraft::vote::RaftLeaderId;
use openraft::{EntryPayload, Membership};
use serde::{Deserialize, Serialize};

use super::backup::archive::Position;
use super::error::Unavailable;
use super::payload::{Payload, payload_of};
use super::raft::{Entry, LogId, Vote, position};
use super::shard::Shard;
use super::votes::NO_NODE;

/// Increase of the term. It exceeds the elections that the lost nodes can have held without the others.
const TERM_INCREASE: u64 = 1_000_000;

/// State of a node's replica, which may be empty.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReplicaState {
    term: u64,
    last: Option<LogId>,
    committed: Option<LogId>,
    /// Last entry before any removal of the replica.
    held: Option<LogId>,
    /// Voters; two sets during a change.
    voters: Vec<BTreeSet<u64>>,
    /// The node leads the group, and a quorum responds.
    pub serves: bool,
    /// Time of the shard at the last entry.
    pub time: Timestamp,
}

impl ReplicaState {
    /// Returns the position of the last entry; `None` without a replica.
    pub fn last(&self) -> Option<Position> {
        self.last.as_ref().map(position)
    }

    fn has_majority(&self, counts: impl Fn(&u64) -> bool) -> bool {
        self.voters
            .iter()
            .all(|set| 2 * set.iter().filter(|voter| counts(voter)).count() > set.len())
    }
}

/// States of one group on all remaining nodes, without replicas in quarantine.
#[derive(Debug, Clone, Default)]
pub struct Survey(pub BTreeMap<u64, ReplicaState>);

impl Survey {
    /// Checks whether the group has a leader, or can elect one by the rules of Raft.
    pub fn has_quorum(&self) -> bool {
        let remains = |voter: &u64| self.0.contains_key(voter);
        self.0.iter().any(|(node, state)| {
            state.serves && state.has_majority(remains) || self.can_win(*node, state)
        })
    }

    fn can_win(&self, node: u64, candidate: &ReplicaState) -> bool {
        let grants = |voter: &u64| {
            self.0.get(voter).is_some_and(|voter| voter.last.max(voter.held) <= candidate.last)
        };
        candidate.voters.iter().any(|voters| voters.contains(&node))
            && grants(&node)
            && candidate.has_majority(grants)
    }

    /// Returns the nodes in the order of their last entries, the latest first.
    pub fn ranking(&self) -> Vec<(u64, &ReplicaState)> {
        let mut all: Vec<_> = self.0.iter().map(|(node, state)| (*node, state)).collect();
        all.sort_by_key(|(_, state)| Reverse(state.last));
        all
    }

    /// Forces an election, unless the group turns out to have a quorum. `call` performs a step on a node.
    ///
    /// # Errors
    ///
    /// A node has not answered, or another election has interfered. The caller starts again with a new survey.
    pub async fn force_election<'a>(
        &self,
        call: impl Fn(u64, Step) -> BoxFuture<'a, Result<ReplicaState, Unavailable>>,
    ) -> Result<(), Unavailable> {
        let term =
            self.0.values().map(|state| state.term).max().unwrap_or_default() + TERM_INCREASE;
        let votes: Vec<_> = self.0.keys().map(|node| call(*node, Step::Vote { term })).collect();
        let fenced = Self(self.0.keys().copied().zip(try_join_all(votes).await?).collect());
        if fenced.0.values().any(|state| state.term != term) {
            return Err(Unavailable::new("another election has interfered"));
        }
        if fenced.has_quorum() {
            return Ok(());
        }
        let committed = fenced.0.values().filter_map(|state| state.committed).max();
        let replicas = fenced.0.iter().filter(|(_, state)| state.last.is_some());
        let members: BTreeSet<u64> = replicas.map(|(node, _)| *node).collect();
        for (node, state) in fenced.ranking() {
            let win = Win { term, last: state.last, committed, members: members.clone() };
            if call(node, Step::Win(win)).await?.last != state.last {
                return Ok(());
            }
        }
        Err(Unavailable::new("no replica has all committed entries"))
    }
}

/// Step of a forced election on one node.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Step {
    /// Stores a vote for no node.
    Vote { term: u64 },
    /// Makes the node the only voter.
    Win(Win),
}

/// Parameters of [`Step::Win`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Win {
    term: u64,
    /// Last entry of the node at its vote.
    last: Option<LogId>,
    /// Latest entry that any replica may have applied. The latest log can lack it (Raft, figure 8), and then declines.
    committed: Option<LogId>,
    /// Nodes with a replica. They stay in the group as learners.
    members: BTreeSet<u64>,
}

impl Shard {
    /// Returns the state of this node's replica. Fails if it does not run.
    pub async fn replica_state(&self) -> Result<ReplicaState, Unavailable> {
        let running = self.require_running()?;
        let serves = self.serves();
        let log = self.core.log.clone();
        let time = self.time_of_last_entry().map_err(unavailable)?;
        let state = running.raft.with_raft_state(move |state| ReplicaState {
            term: state.vote_ref().leader_id.term,
            last: state.log_ids.last().copied(),
            committed: state.local_committed().copied(),
            held: log.held(),
            voters: state.membership_state.effective().get_joint_config().clone(),
            serves,
            time,
        });
        state.await.map_err(unavailable)
    }

    /// Performs a step, and returns the state afterwards. The winner appends the payload.
    pub async fn perform_step(
        &self,
        step: Step,
        payload: impl FnOnce() -> Result<Payload, Unavailable>,
    ) -> Result<ReplicaState, Unavailable> {
        match step {
            Step::Vote { term } => self.vote_for_no_node(term).await?,
            Step::Win(win) if self.has_entry(win.committed)? => self.win(win, payload()?).await?,
            Step::Win(_) => {}
        }
        self.replica_state().await
    }

    async fn vote_for_no_node(&self, term: u64) -> Result<(), Unavailable> {
        let running = self.require_running()?;
        let request = VoteRequest::new(Vote::new(term, NO_NODE), Some(log_id(term, 0)));
        let vote = running.raft.with_raft_state(|state| *state.vote_ref()).await;
        // As in `votes`, a transfer bypasses the fixed time of openraft.
        let leadership_transfer_from = Some(vote.map_err(unavailable)?);
        let bypassing = VoteRequest { leadership_transfer_from, ..request.clone() };
        running.raft.vote(bypassing).await.map_err(unavailable)?;
        self.release_vote(&request).await;
        Ok(())
    }

    async fn win(&self, win: Win, payload: Payload) -> Result<(), Unavailable> {
        let voters = vec![BTreeSet::from([self.core.node])];
        let payloads = [
            EntryPayload::Membership(Membership::new_with_defaults(voters, win.members)),
            EntryPayload::Normal(Payload { data_version: self.data_versions.agreed(), ..payload }),
        ];
        let entries = payloads.into_iter().zip(win.last.map_or(0, |last| last.index + 1)..);
        let request = AppendEntriesRequest {
            vote: Vote::new_committed(win.term, NO_NODE),
            prev_log_id: win.last,
            entries: entries
                .map(|(payload, index)| Entry { log_id: log_id(win.term, index), payload })
                .collect(),
            leader_commit: None,
        };
        let appended = self.require_running()?.raft.append_entries(request).await;
        appended.map_err(unavailable)?.map(drop).map_err(unavailable)
    }

    /// Checks whether this replica has a committed entry, in its log or in its snapshot.
    fn has_entry(&self, committed: Option<LogId>) -> Result<bool, Unavailable> {
        let log = &self.core.log;
        let Some(id) = committed.filter(|id| Some(*id) > log.purged()) else { return Ok(true) };
        let entries = log.entries(id.index, id.index + 1).map_err(unavailable)?;
        Ok(entries.first().is_some_and(|entry| entry.log_id == id))
    }

    fn time_of_last_entry(&self) -> Result<Timestamp, StorageError> {
        let tree = self.core.tree()?;
        let unapplied = self.core.log.entries(tree.next_index(), u64::MAX)?;
        let mut timeline = self.core.logic.timeline(&|key| tree.get(key))?;
        unapplied
            .iter()
            .filter_map(payload_of)
            .try_for_each(|payload| timeline.advance(payload))?;
        Ok(timeline.now())
    }
}

fn log_id(term: u64, index: u64) -> LogId {
    LogId::new(Vote::new(term, NO_NODE).leader_id.to_committed(), index)
}

fn unavailable(error: impl ToString) -> Unavailable {
    Unavailable::new(error.to_string())
}
