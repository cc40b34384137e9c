//! Quarantine of a bad replica: one that this node cannot repair, or that has lost a dispute. It neither answers,
//! votes, leads nor supplies a backup. It is then removed like any other replica, and its leader sends it again.
//!
//! Invariant: its data is deleted only after a leader has confirmed a quorum without it. Until then, it may
//! have the only copy of a committed entry. For the loser of a dispute, an undisputed leader of its own or a
//! later term suffices, because the two may be the only voters that run.

use super::dispute::is_majority;
use super::error::Unavailable;
use super::link::Link;
use super::shard::{Phase, Shard};

impl Shard {
    /// Checks whether this replica has lost a dispute, and the shard has or can elect a leader that replaces it.
    pub fn is_replaceable_loser(&self, link: &Link) -> bool {
        let losers = self.findings().losers();
        let is_better = |node: u64| !losers.contains(&node) && link.is_up(node);
        self.has_lost()
            && self.running().is_some()
            && (self.known_leader().is_some_and(|(_, leader)| is_better(leader))
                || is_majority(&self.voters(), is_better))
    }

    pub(crate) fn has_lost(&self) -> bool {
        self.findings().losers().contains(&self.core.node)
    }

    /// Returns the term of this node's last vote.
    pub fn voted_term(&self) -> u64 {
        self.core.log.voted_term()
    }

    /// Puts the replica into quarantine. It stops with the next call of [`Self::remove_replica`], and runs again only
    /// after a confirmed removal.
    pub fn quarantine(&self, reason: String) {
        tracing::error!(shard = self.id().0, reason, "a replica is bad and serves nothing");
        *self.quarantine.write() = Some(reason);
    }

    /// Puts a replica into quarantine that cannot start.
    pub(crate) fn quarantine_stopped(&self, reason: String) {
        self.quarantine(reason);
        *self.phase.lock() = Phase::WithoutReplica;
    }

    /// Returns the reason why the replica is in quarantine, if it is.
    pub fn quarantine_reason(&self) -> Option<String> {
        self.quarantine.read().clone()
    }

    pub(crate) fn check_quarantine(&self) -> Result<(), Unavailable> {
        self.quarantine_reason().map_or(Ok(()), |reason| Err(Unavailable::new(reason)))
    }

    /// Checks whether the replica is missing or older than one that this node once had.
    pub fn is_outdated(&self) -> bool {
        self.running().is_none() || self.core.log.lacks_earlier_entries()
    }

    /// Allows a node to delete its stopped replica. Only the leader can answer, and sends all entries again.
    pub async fn allow_rebuild(&self, node: u64, voted_term: u64) -> Result<(), Unavailable> {
        if self.is_disputed() {
            return Err(Unavailable::new("the shard is disputed"));
        }
        let running = self.require_running()?;
        let allowed = running.raft.trigger().allow_next_revert(&node, true).await;
        // A node outside the group needs no permission, and `confirm` detects a lost leadership.
        drop(allowed.map_err(|fatal| Unavailable::new(fatal.to_string()))?);
        if self.findings().losers().contains(&node) && self.elected_term() >= Some(voted_term) {
            // The dispute was about this tree. Its snapshot file may be the origin of the loser's records.
            if self.core.log.purged().is_some() {
                self.snapshot();
            }
            return Ok(());
        }
        super::supervise::confirm_with_quorum(self).await
    }
}
