//! Removal of a replica that its group no longer contains. The removed node receives no notice: the
//! leader stops sending as soon as the membership entry is on its way. Without this module the node
//! would keep its records for ever, and would report them as a source for recovery.
//!
//! Invariant: the replica stops first, and is deleted only if the leader then confirms its removal. Otherwise
//! the group could add it again in between, and lose entries that it has acknowledged.
//!
//! The vote stays on disk, so that the node cannot vote twice in one term. A member that was offline during
//! the removal still counts this node as a voter, which `ShardLog::lacks_earlier_entries` makes safe.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::BoxFuture;
use openraft::async_runtime::watch::WatchReceiver;
use tokio::sync::oneshot;

use super::error::Unavailable;
use super::raft::Membership;
use super::raft::machine::Core;
use super::shard::{Phase, Shard};
use super::supervise::{self, Start};
use super::{blocking, lease, tree_loading};

/// Time without a leader, although an election was possible, after which a replica may have been removed.
const SILENT: Duration = Duration::from_secs(3);

/// Request to stop the replica, to confirm its removal, and then to delete its data.
pub(super) struct ReplicaRemoval {
    confirmed: BoxFuture<'static, bool>,
    done: oneshot::Sender<()>,
}

/// Keeps a replica in its group until it is dropped. The leader asks for holds before it removes a node that responds.
#[derive(Clone, Default)]
pub struct ReplicaHold(Arc<()>);

impl Shard {
    /// Delays the planned removal of this node's replica.
    pub fn hold_replica(&self) -> ReplicaHold {
        self.hold.clone()
    }

    /// True while a result of [`Self::hold_replica`] exists.
    pub fn is_replica_held(&self) -> bool {
        Arc::strong_count(&self.hold.0) > 1
    }

    /// Checks whether the group has removed a node, as confirmed by the leader after this call. During a dispute,
    /// every node keeps its replica.
    pub async fn has_removed(&self, node: u64) -> Result<bool, Unavailable> {
        self.read().await?;
        if self.is_disputed() {
            return Ok(false);
        }
        let running = self.require_running()?;
        let metrics = running.metrics.borrow_watched();
        let holds = |members: &Membership| members.nodes().any(|(id, _)| *id == node);
        Ok(lease::leads(&metrics)
            && !holds(&metrics.membership_config)
            && !holds(&metrics.committed_membership_config))
    }

    /// Checks whether this node holds data of a shard that has had no leader for long.
    pub fn is_orphaned(&self) -> bool {
        let holds = || {
            let tree = self.core.tree();
            self.core.log.last().is_some() || tree.is_ok_and(|tree| !tree.is_fresh())
        };
        self.running().is_some()
            && !self.leadership.borrow().leads
            && self.earliest_election().elapsed() > SILENT + self.margin()
            && holds()
    }

    /// Stops the replica, and deletes its data if `confirmed` then returns `true`. Returns when the
    /// shard runs again, or stays in quarantine.
    pub async fn remove_replica(&self, confirmed: BoxFuture<'static, bool>) {
        let (done, over) = oneshot::channel();
        // One removal at a time is enough.
        if self.removals.try_send(ReplicaRemoval { confirmed, done }).is_ok() {
            drop(over.await);
        }
    }
}

/// Performs a removal request. The shard runs again afterwards, with or without its data, unless that stays in
/// quarantine.
pub(super) async fn perform(shard: &Arc<Shard>, start: &Start, removal: ReplicaRemoval) {
    supervise::stop_instance(shard, Phase::WithoutReplica).await;
    let is_closing = || shard.core.closing.load(Ordering::SeqCst);
    let is_removed = !is_closing() && removal.confirmed.await;
    let is_bad = shard.quarantine_reason().is_some();
    if is_closing() || is_bad && !is_removed {
        return;
    }
    let restarted = async {
        if is_removed {
            let emptied = empty(&shard.core, is_bad || shard.has_lost()).await;
            if emptied.is_ok() {
                shard.record_emptied();
            }
            shard.quarantine.write().take();
            emptied.map_err(|error| tree_loading::failed(&shard.core, &error))?;
            tracing::info!(shard = shard.id().0, is_bad, "removed a replica");
        }
        // An emptied shard has no members, and must not create a second group.
        let start = Start { founds: false, ..start.clone() };
        supervise::restart(shard, &start).await
    };
    if let Err(reason) = restarted.await {
        supervise::give_up(shard, start, &reason);
    }
    // The caller may have disconnected.
    removal.done.send(()).ok();
}

/// Deletes records, log and snapshot. The records go first, which cancels work of the stopped
/// instance that is still running, such as a snapshot.
///
/// A bad replica leaves a snapshot for a report, if one can be written.
async fn empty(core: &Arc<Core>, is_bad: bool) -> io::Result<()> {
    if is_bad {
        metrics::counter!("janua_replicas_rebuilt_total").increment(1);
        let own = core.clone();
        drop(blocking::run(move || own.take_snapshot(&*own.tree()?)).await);
    }
    core.exchange(core.fresh_tree().map_err(io::Error::other)?);
    core.log.forget().await?;
    if is_bad {
        core.snapshots.keep_for_report(core.shard);
    }
    core.snapshots.forget(core.shard)?;
    core.log.finish_removal().await
}
