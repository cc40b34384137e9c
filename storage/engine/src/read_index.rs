//! Linearizable reads at a replica (ReadIndex; Ongaro 2014, §6.4). The leader returns a position in
//! the log, and the replica reads its own records once it has applied that position. The caller
//! carries the messages. A position is the index of the first entry that it does not include.
//!
//! Invariant: a read at a replica is not older than any earlier answer, because the leader's position
//! includes every entry that its readers can have seen. Otherwise a replica could accept a session after its
//! logout has returned.
//!
//! Invariant: it is not newer than any later answer either. A replica can apply an entry before the leader
//! does, so a client could see a change there, and then the old value at the leader. A result is therefore
//! valid only once the leader has returned a position that is at least the replica's `visible_position` after
//! the read.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::timeout;

use super::error::Unavailable;
use super::shard::{Shard, View};

/// Maximum time that a read waits for its replica.
const MAX_LAG: Duration = Duration::from_millis(50);
/// Maximum time that the leader waits for its own state machine.
const MAX_LEADER_LAG: Duration = Duration::from_secs(1);

/// Progress of a shard's state machine.
#[derive(Default)]
pub struct ApplyProgress {
    /// Position up to which readers may see entries.
    started: AtomicU64,
    /// Position up to which entries are in the tree, and observers have received their effects.
    finished: AtomicU64,
    /// Last position for which a read has waited in vain.
    missed: AtomicU64,
    advanced: Notify,
}

impl ApplyProgress {
    /// Records a position before its entries become visible.
    pub fn start(&self, position: u64) {
        self.started.fetch_max(position, Ordering::SeqCst);
    }

    /// Records a position after the observers have invalidated their caches.
    pub fn finish(&self, position: u64) {
        self.finished.store(position, Ordering::SeqCst);
        self.advanced.notify_waiters();
    }
}

impl Shard {
    /// Returns a position whose entries every reader on this node sees.
    pub fn applied_position(&self) -> u64 {
        self.core.progress.finished.load(Ordering::SeqCst)
    }

    /// Returns a position that includes every entry that a reader on this node has seen.
    pub fn visible_position(&self) -> u64 {
        let in_tree = self.core.tree().map_or(0, |tree| tree.next_index());
        in_tree.max(self.core.progress.started.load(Ordering::SeqCst))
    }

    /// Checks whether this replica still lacks a position for which a read has waited in vain.
    pub fn is_lagging(&self) -> bool {
        self.applied_position() < self.core.progress.missed.load(Ordering::Relaxed)
    }

    /// Returns the commit position for the reads of a replica whose `visible_position` is
    /// `at_replica`. It includes every answer that was given before this call, and the leader has
    /// applied it. Only the leader can answer.
    pub async fn read_index(&self, at_replica: u64) -> Result<u64, Unavailable> {
        self.read().await?;
        let position = self.visible_position().max(at_replica);
        self.wait_for_position(position, MAX_LEADER_LAG).await?;
        // Meanwhile this node may have applied entries of a new leader before that leader.
        self.read().await?;
        Ok(position)
    }

    /// Returns the records of this replica once it has applied a position of `read_index`.
    pub async fn read_at(&self, position: u64) -> Result<View, Unavailable> {
        self.wait_for_position(position, MAX_LAG).await
    }

    async fn wait_for_position(&self, position: u64, limit: Duration) -> Result<View, Unavailable> {
        let progress = &self.core.progress;
        let reached = async {
            loop {
                let advanced = progress.advanced.notified();
                let is_applied = self.applied_position() >= position;
                // A reload may have replaced the tree by an older one.
                let view = self.follow()?;
                if is_applied && view.next_index() >= position {
                    return Ok(view);
                }
                advanced.await;
            }
        };
        timeout(limit, reached).await.unwrap_or_else(|_| {
            progress.missed.fetch_max(position, Ordering::Relaxed);
            Err(Unavailable::new("the replica lags"))
        })
    }
}
