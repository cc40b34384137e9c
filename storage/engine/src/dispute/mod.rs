//! Disputes: replicas of a shard that have different records at the same log position. The operator decides
//! which are right, or a majority of *witnesses* does: replicas that have computed their records
//! independently.
//!
//! Invariant: a replica that has received a snapshot is no witness until its digest has matched that of every
//! other voter. Otherwise a faulty leader could copy its records to one follower, and the two would outvote
//! the correct replica.
//!
//! Decision: nodes exchange their findings in pongs and store them beside their votes, instead of committing
//! them with Raft. The disputed shard may be shard 0 itself, or may be unable to commit until it has sent a
//! snapshot.

mod findings;

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

pub use self::findings::Findings;
use crate::error::Unavailable;
use crate::log::Log;
use crate::members::wait_for_entries;
use crate::shard::Shard;
use crate::tree::comparison::{DigestReport, Verdict};

/// Key of the state in the log.
const KEY: &[u8] = b"dispute";
/// Time within which the replica that the operator keeps must receive all entries.
const CATCH_UP: Duration = Duration::from_secs(2);

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct State {
    findings: Findings,
    /// `None` for a witness.
    copy: Option<UnconfirmedCopy>,
}

/// A replica that has come from a snapshot.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct UnconfirmedCopy {
    /// Position of the snapshot.
    position: u64,
    /// Nodes with which the replica has agreed since.
    agreed: BTreeSet<u64>,
}

/// A node's part of a pong about one shard.
#[derive(Debug, Serialize, Deserialize)]
pub struct ReplicaReport {
    findings: Findings,
    /// `None` for an empty replica, and for a loser.
    digests: Option<DigestReport>,
}

/// Durable state of a shard's disputes on this node.
pub(crate) struct Disputes {
    log: Arc<Log>,
    shard: ShardId,
    state: Mutex<State>,
    /// The last state that the log has accepted.
    stored: Mutex<State>,
}

impl Disputes {
    pub fn open(log: Arc<Log>, shard: ShardId) -> Result<Self, StorageError> {
        let state = log.value(shard, KEY).as_deref().map(codec::decode::<State>).transpose()?;
        let state = state.unwrap_or_default();
        Ok(Self { log, shard, stored: Mutex::new(state.clone()), state: Mutex::new(state) })
    }

    pub fn findings(&self) -> Findings {
        self.state.lock().findings.clone()
    }

    /// Changes the state, and queues its write. Returns `false` if the log is too busy; the next call then repeats it.
    fn update(&self, change: impl FnOnce(&mut State)) -> bool {
        let mut state = self.state.lock();
        let mut stored = self.stored.lock();
        change(&mut state);
        if *state != *stored
            && codec::encode(&*state).is_ok_and(|bytes| self.log.try_put(self.shard, KEY, bytes))
        {
            *stored = state.clone();
        }
        *state == *stored
    }
}

/// Checks whether the nodes that count are a majority of each set of voters.
pub(crate) fn is_majority(voters: &[BTreeSet<u64>], counts: impl Fn(u64) -> bool) -> bool {
    voters.iter().all(|set| 2 * set.iter().filter(|node| counts(**node)).count() > set.len())
}

impl Shard {
    /// Returns the differences between the replicas, as known by this node.
    pub fn findings(&self) -> Findings {
        self.disputes.findings()
    }

    /// Checks whether replicas differ without a decision, or this one has lost and is not deleted yet.
    pub fn is_disputed(&self) -> bool {
        let state = self.disputes.state.lock();
        state.findings.differences().next().is_some()
            || state.findings.losers().contains(&self.core.node)
    }

    /// Checks whether this replica is behind while a dispute withholds snapshots.
    pub fn waits_for_repair(&self) -> bool {
        self.is_disputed() && !self.has_caught_up()
    }

    /// Checks whether this replica counts for an automatic repair.
    pub fn is_witness(&self) -> bool {
        self.disputes.state.lock().copy.is_none()
    }

    /// Decides against the replicas that differ from this one, if it belongs to a majority of two or more witnesses.
    pub fn decide_by_witnesses(&self) {
        if !self.is_disputed() {
            return;
        }
        let me = self.core.node;
        let voters = self.voters();
        self.disputes.update(|State { findings, copy }| {
            let Ok(tree) = self.core.tree() else { return };
            let has_proof = |position: u64| {
                let mut witnesses =
                    &tree.comparison.lock().agreeing_witnesses(position) - &findings.losers();
                // A third node may report a difference before this one has compared again.
                for (pair, _) in findings.differences().filter(|(pair, _)| pair.contains(&me)) {
                    witnesses.retain(|node| !pair.contains(node));
                }
                witnesses.insert(me);
                witnesses.retain(|node| voters.iter().any(|set| set.contains(node)));
                copy.is_none()
                    && witnesses.len() >= 2
                    && is_majority(&voters, |node| witnesses.contains(&node))
            };
            let proven =
                findings.differences().filter(|(pair, at)| pair.contains(&me) && has_proof(*at));
            let losers: BTreeSet<u64> =
                proven.flat_map(|(pair, _)| pair).filter(|node| *node != me).collect();
            if !losers.is_empty() && !findings.losers().contains(&me) {
                tracing::warn!(shard = self.id().0, ?losers, "witnesses have outvoted replicas");
                findings.decide(me, &losers);
            }
        });
    }

    /// Performs the next step of the operator's decision for the replica of a node: it votes, leads, and then wins.
    /// Returns `false` unless this node is elected.
    ///
    /// Invariant: the chosen replica wins an election before the others are discarded. That proves that it
    /// has every committed entry, so no acknowledged write is lost. It need not commit in its new term,
    /// because the other voters may be waiting for a snapshot.
    pub async fn keep_replica(&self, node: u64) -> Result<bool, Unavailable> {
        if self.elected_term().is_none() {
            return Ok(false);
        }
        let me = self.core.node;
        let voters = self.voters();
        if !self.is_disputed() && !self.findings().losers().contains(&node) {
            return Ok(true);
        }
        if !is_majority(&voters, |voter| voter == me || self.has_recent_response(voter)) {
            return Ok(false);
        }
        if node == me {
            let decided = self.store_disputes(|state| self.decide_alone(&mut state.findings)).await;
            decided.map_err(|error| Unavailable::new(error.to_string()))?;
            return Ok(true);
        }
        let running = self.require_running()?;
        wait_for_entries(&running, node, CATCH_UP).await.map_err(|_| {
            Unavailable::new(
                "that node does not run, or lacks committed entries: start it, or keep another one",
            )
        })?;
        let mut voters = voters.last().cloned().unwrap_or_default();
        if voters.insert(node) {
            self.set_voters(voters).await?;
        }
        self.transfer_leadership(node).await.map(|()| true)
    }

    /// Decides against the suspects that do not agree with this replica.
    fn decide_alone(&self, findings: &mut Findings) {
        let Ok(tree) = self.core.tree() else { return };
        let position = findings.differences().map(|(_, at)| at).max().unwrap_or_default();
        let mut losers =
            &findings.suspects(self.core.node) - &tree.comparison.lock().agreeing(position);
        losers.remove(&self.core.node);
        tracing::warn!(shard = self.id().0, ?losers, "the operator keeps the replica of this node");
        findings.decide(self.core.node, &losers);
    }

    /// Ends the disputes with nodes that a recovery gives up.
    pub fn end_disputes_with(&self, lost: &BTreeSet<u64>) {
        self.disputes.update(|state| state.findings.end_differences(lost));
    }

    /// Returns the present term, if this node has won its election.
    pub(crate) fn elected_term(&self) -> Option<u64> {
        let running = self.running()?;
        let metrics = running.metrics.borrow_watched();
        (metrics.state == ServerState::Leader).then_some(metrics.current_term)
    }

    /// Stores that a snapshot with this position is about to replace the replica. Fails during a dispute.
    pub(crate) async fn admit_snapshot(&self, position: u64) -> io::Result<()> {
        if self.is_disputed() {
            return Err(io::Error::other("the shard is disputed"));
        }
        let copy = UnconfirmedCopy { position, agreed: BTreeSet::new() };
        self.store_disputes(|state| state.copy = Some(copy)).await
    }

    /// Records that the replica was deleted.
    pub(crate) fn record_emptied(&self) {
        self.disputes.update(|state| state.findings.record_emptied(self.core.node));
    }

    async fn store_disputes(&self, change: impl FnOnce(&mut State)) -> io::Result<()> {
        if !self.disputes.update(change) {
            return Err(io::Error::other("the log is too busy"));
        }
        self.core.log.flush().await
    }

    /// Returns the report for other nodes, unless it would be empty.
    pub(crate) fn replica_report(&self) -> Option<ReplicaReport> {
        let findings = self.findings();
        let tree = self.core.tree().ok().filter(|_| !findings.losers().contains(&self.core.node));
        // Read after the tree, which a snapshot may have replaced just now.
        let is_witness = self.is_witness();
        let digests = tree.and_then(|tree| tree.comparison.lock().report(is_witness));
        (digests.is_some() || findings != Findings::default())
            .then_some(ReplicaReport { findings, digests })
    }

    /// Adopts the findings of a node, and compares its replica with this one.
    pub(crate) fn compare_with(&self, node: u64, report: Option<&ReplicaReport>, now: Timestamp) {
        let me = self.core.node;
        let shard = self.id().0;
        let voters = if self.is_witness() { Vec::new() } else { self.voters() };
        self.disputes.update(|State { findings, copy }| {
            if let Some(report) = report {
                findings.merge(&report.findings);
            }
            let Ok(tree) = self.core.tree() else { return };
            let mut comparison = tree.comparison.lock();
            let losers = findings.losers();
            losers.iter().for_each(|loser| comparison.forget(*loser));
            // The digests of an earlier round may be those of a replica that is deleted by now.
            let current = report.filter(|report| {
                report.findings.round == findings.round
                    && !losers.contains(&me)
                    && !losers.contains(&node)
            });
            let Some(digests) = current.and_then(|report| report.digests.clone()) else {
                comparison.forget(node);
                return;
            };
            let Some(verdict) = comparison.compare(node, digests) else { return };
            let Verdict { position, differs } = verdict;
            if findings.record([me, node], verdict, now) {
                if differs {
                    tracing::error!(
                        shard,
                        node,
                        position,
                        "the replica differs from that of another node: see `janua cluster repair`"
                    );
                } else {
                    tracing::info!(shard, node, position, "the replicas are equal again");
                }
            }
            if let Some(own) = copy.as_mut().filter(|own| !differs && position >= own.position) {
                own.agreed.extend([me, node]);
                // A side of a dispute may have left the voters.
                let has_all =
                    !voters.is_empty() && voters.iter().all(|set| set.is_subset(&own.agreed));
                if has_all && findings.sides().is_subset(&own.agreed) {
                    tracing::info!(shard, "a replica from a snapshot has become a witness");
                    *copy = None;
                }
            }
        });
    }
}
