//! Quarantine of a bad replica: one that this node cannot repair, or that a majority contradicts. It neither answers,
//! votes, leads nor supplies a backup. It is then removed like any other replica, and its leader sends it again.
//!
//! Invariant: its data is deleted only after a leader has confirmed a quorum without it.

use std::collections::BTreeSet;

use openraft::async_runtime::watch::WatchReceiver;

use super::error::Unavailable;
use super::shard::{Phase, Shard};

impl Shard {
    /// Checks whether a majority of the replicas agrees on other records than this one has.
    pub fn is_contradicted(&self) -> bool {
        let (Some(running), Ok(tree)) = (self.running(), self.core.tree()) else { return false };
        let members: BTreeSet<u64> = {
            let metrics = running.metrics.borrow_watched();
            metrics.membership_config.nodes().map(|(id, _)| *id).collect()
        };
        tree.comparison.lock().is_contradicted(&members)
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
    pub async fn allow_rebuild(&self, node: u64) -> Result<(), Unavailable> {
        let running = self.require_running()?;
        let allowed = running.raft.trigger().allow_next_revert(&node, true).await;
        // A node outside the group needs no permission, and `confirm` detects a lost leadership.
        drop(allowed.map_err(|fatal| Unavailable::new(fatal.to_string()))?);
        super::supervise::confirm_with_quorum(self).await
    }
}
