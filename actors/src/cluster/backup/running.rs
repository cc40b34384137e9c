//! Backups that this node is writing, and the records of their results.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::Archive;
use janua_engine::backup::recovery_key::RecoveryPublicKey;
use janua_state::cluster::backups::{BackupHistory, BackupResult, FinishBackup};
use janua_state::cluster::tenant_registry::Location;
use parking_lot::Mutex;

use super::ClusterBackups;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// Time without progress after which a backup fails. Until then, it holds the former copies of tenants.
const MAX_STALL: Duration = Duration::from_secs(300);
const STALLED: &str = "the store or the download of the backup has stalled for five minutes";
const INTERRUPTED: &str = "the backup was interrupted";

/// Ids of the backups that this node is writing, with the time of their last chunk.
#[derive(Default)]
pub(crate) struct ActiveBackups(Mutex<HashMap<u64, Timestamp>>);

/// An entry of [`ActiveBackups`]. A backup that loses it without a result counts as interrupted.
pub(super) struct ActiveBackup {
    node: Arc<LocalNode>,
    pub id: u64,
    /// The locations of tenants at its start, if a full disk has kept it out of the history.
    pub locations: Option<Vec<Location>>,
}

impl ActiveBackup {
    /// Fails if a copy that the backup needed may have been erased: the history has its result, or a tenant has moved
    /// during an unrecorded backup.
    async fn require_running(&self) -> Result<(), StorageError> {
        let backups = ClusterBackups::of(&self.node);
        let is_running = match &self.locations {
            Some(before) => backups.locations().await.map(|now| now == *before),
            None => backups.history().await.map(|history| history.running().contains(&self.id)),
        };
        let is_running = is_running.map_err(|error| StorageError::Io(super::reason(&error)))?;
        if is_running { Ok(()) } else { Err(StorageError::Io(INTERRUPTED.into())) }
    }

    pub async fn fail(self, reason: String) {
        ClusterBackups::of(&self.node).finish(self.id, BackupResult::Failed(reason)).await;
    }
}

impl Drop for ActiveBackup {
    fn drop(&mut self) {
        self.node.active_backups.0.lock().remove(&self.id);
    }
}

/// A backup that is being written.
pub struct RunningBackup {
    active: ActiveBackup,
    archive: Archive,
    /// The key that it is encrypted to.
    pub key: RecoveryPublicKey,
    /// The chunk that is sent once another one follows.
    withheld: Option<Vec<u8>>,
    bytes: u64,
}

impl RunningBackup {
    pub(super) fn new(active: ActiveBackup, archive: Archive, key: RecoveryPublicKey) -> Self {
        Self { active, archive, key, withheld: None, bytes: 0 }
    }

    /// Returns the next chunk, or `None` after the last.
    ///
    /// Invariant: the last chunk is withheld until the backup is known to be valid. A backup that has failed,
    /// for example because a tenant has moved meanwhile, then leaves a truncated file that no restore
    /// accepts.
    pub async fn next(&mut self) -> Option<Result<Vec<u8>, StorageError>> {
        let chunk = loop {
            match self.archive.next().await {
                Some(Ok(next)) => {
                    if let Some(chunk) = self.withheld.replace(next) {
                        break Ok(chunk);
                    }
                }
                Some(Err(error)) => break Err(error),
                None => {
                    let last = self.withheld.take()?;
                    break self.active.require_running().await.map(|()| last);
                }
            }
        };
        self.record_progress();
        if let Ok(bytes) = &chunk {
            self.bytes += bytes.len() as u64;
        }
        Some(chunk)
    }

    pub(super) fn id(&self) -> u64 {
        self.active.id
    }

    /// The checksum of the file, after its last chunk.
    pub(super) fn sha256(&self) -> Option<&str> {
        self.archive.sha256()
    }

    /// Notes progress, so that the backup does not count as stalled.
    pub(super) fn record_progress(&self) {
        let ActiveBackup { node, id, .. } = &self.active;
        node.active_backups.0.lock().insert(*id, node.clock.now());
    }

    /// Records that the receiver has the last chunk.
    pub async fn complete(self) {
        let result = match self.sha256() {
            Some(sha256) => BackupResult::Complete { bytes: self.bytes, sha256: sha256.into() },
            None => BackupResult::Failed(INTERRUPTED.into()),
        };
        ClusterBackups::of(&self.active.node).finish(self.active.id, result).await;
    }

    /// Records a failure.
    pub async fn fail(self, reason: String) {
        self.active.fail(reason).await;
    }
}

impl ClusterBackups<'_> {
    pub(super) fn register(self) -> ActiveBackup {
        let id = u64::from_be_bytes(self.node.clock.random());
        self.node.active_backups.0.lock().insert(id, self.node.clock.now());
        ActiveBackup { node: self.node.clone(), id, locations: None }
    }

    async fn finish(self, id: u64, result: BackupResult) {
        if let BackupResult::Failed(reason) = &result {
            tracing::warn!(reason, "a backup has failed");
        }
        let context = Context::system();
        let finish = FinishBackup { id, result };
        if let Err(error) = self.node.propose_to(TenantNumber::CLUSTER, &context, &finish).await {
            tracing::warn!(%error, "the result of a backup was not recorded");
        }
    }

    /// Fails the backups that stall, or that no node writes. Each node fails its own, and the leader those of unreachable
    /// nodes.
    pub(super) async fn fail_interrupted(self, history: &BackupHistory) {
        let leads = self.node.shards.of(TenantNumber::CLUSTER).is_leader();
        let shards = self.node.shards.shards();
        for backup in history.backups.iter().filter(|backup| backup.end.is_none()) {
            let progress = self.node.active_backups.0.lock().get(&backup.id).copied();
            let is_stalled =
                progress.is_some_and(|at| self.node.clock.now().since(at) >= MAX_STALL);
            let is_interrupted = if backup.node == shards.node_id() {
                progress.is_none()
            } else {
                leads && !shards.link().is_some_and(|link| link.is_up(backup.node))
            };
            if is_interrupted || is_stalled {
                let result =
                    BackupResult::Failed(if is_stalled { STALLED } else { INTERRUPTED }.into());
                let context = Context::system();
                let finish = FinishBackup { id: backup.id, result };
                // The next round repeats a proposal that fails.
                drop(self.node.propose_to(TenantNumber::CLUSTER, &context, &finish).await);
            }
        }
    }
}
