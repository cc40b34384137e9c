//! The start of scheduled and extra backups. The leader of shard 0 writes both.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use janua_base::ids::TenantNumber;
use janua_base::task;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::recovery_key::RecoveryPublicKey;
use janua_services::backup_store::{BackupName, BackupStore};
use janua_state::cluster::Cluster;
use janua_state::cluster::backup_chain::BackupChain;
use janua_state::cluster::backups::{Backup, BackupHistory};
use janua_state::cluster::tenant_registry::BackupRecipient;
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use tokio::sync::Mutex;

use super::continuous::Continuous;
use super::rollback::Comparison;
use super::upload::Upload;
use super::{ClusterBackups, reason};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// A backup that is due within this time starts in the present round, so that short intervals are kept.
const LOOK_AHEAD: Duration = Duration::from_secs(1);

/// Maximum time for which an extra backup waits for a running one.
const MAX_WAIT: Duration = Duration::from_secs(2);

/// Maximum time for which a round waits for the disk of the store.
const PROBE_TIMEOUT: Duration = Duration::from_millis(200);

/// The store of backups, and their schedule. Clones share their state.
#[derive(Clone)]
pub struct Schedule {
    /// Time between the starts of two backups. Without it, backups start only on request, and none is deleted.
    pub interval: Option<Duration>,
    /// Number of backups that are kept, apart from extra ones.
    pub keep: usize,
    pub store: Arc<BackupStore>,
    pub(super) continuous: Option<Arc<Continuous>>,
    /// Held while a backup is written.
    writing: Arc<Mutex<()>>,
    /// Held while the disk of the store is determined, so that a hanging mount blocks only one thread.
    probing: Arc<Mutex<()>>,
    /// The result of the last such probe.
    pub(super) was_on_data_disk: Arc<AtomicBool>,
    pub(super) comparison: Arc<parking_lot::Mutex<Comparison>>,
    /// Problems of the store after this node's last complete backup.
    pub(super) problems: Arc<parking_lot::Mutex<Vec<String>>>,
}

impl Schedule {
    /// Creates a schedule.
    pub fn new(interval: Option<Duration>, keep: usize, store: BackupStore) -> Self {
        Self {
            interval,
            keep,
            store: Arc::new(store),
            continuous: None,
            writing: Arc::default(),
            probing: Arc::default(),
            was_on_data_disk: Arc::default(),
            comparison: Arc::default(),
            problems: Arc::default(),
        }
    }

    /// Adds increments at an interval.
    pub fn with_increments(self, interval: Option<Duration>) -> Self {
        Self { continuous: interval.map(|interval| Arc::new(Continuous::new(interval))), ..self }
    }

    /// True if the store is on the disk of the node's data. A mount can change this at any time.
    pub(super) async fn is_on_data_disk(&self, node: &LocalNode) -> bool {
        let probing = self.probing.clone().lock_owned().await;
        let store = self.store.clone();
        let data = node.shards.shards().space().path().to_owned();
        let result = self.was_on_data_disk.clone();
        let probe = task::named("backup").spawn_blocking(move || {
            let _probing = probing;
            let is_shared = store.shares_disk_with(&data);
            result.store(is_shared, Ordering::Relaxed);
            is_shared
        });
        probe.await.unwrap_or(true)
    }
}

/// The records about backups in this node's replica.
pub(super) struct BackupRecords {
    pub cluster: [u8; 16],
    /// Fingerprint of the recovery key, if one is set.
    pub key_fingerprint: Option<String>,
    pub history: BackupHistory,
    pub chain: Option<BackupChain>,
}

impl BackupRecords {
    /// The last backup to the store that has ended. Those from before a restore belong to another cluster.
    pub fn last_ended(&self) -> Option<&Backup> {
        let is_own = |location: &str| BackupName::is_of_cluster(location, self.cluster);
        let mut backups = self.history.backups.iter();
        backups
            .find(|backup| backup.end.is_some() && backup.location.as_deref().is_some_and(is_own))
    }

    /// True for a backup of this cluster that is later than its history. A node that has started from an old disk image
    /// finds such backups in the store.
    pub fn is_unrecorded(&self, name: &BackupName) -> bool {
        name.cluster() == self.cluster && name.stamp().number > self.history.highest.number
    }
}

/// Runs one round: it records interrupted backups, warns the operators, and writes a backup that is due.
pub(crate) async fn run_background_jobs(node: Arc<LocalNode>) {
    let backups = ClusterBackups::of(&node);
    let Some(records) = backups.records() else { return };
    backups.fail_interrupted(&records.history).await;
    let Some(schedule) = backups.schedule() else { return };
    // Each node reports its own mount.
    tokio::time::timeout(PROBE_TIMEOUT, schedule.is_on_data_disk(&node)).await.ok();
    if !backups.is_writer() {
        return;
    }
    if let Err(error) = backups.warn_operators().await {
        tracing::debug!(reason = reason(&error), "a mail about failing backups was not sent");
    }
    let has_lost_files = backups.find_lost_files(&schedule.store, &records).await;
    if has_lost_files {
        tracing::warn!("the store has lost a backup or an increment, so a full backup follows");
    }
    let Ok(_writing) = schedule.writing.try_lock() else { return };
    if let Err(error) = backups.write_if_due(schedule, has_lost_files).await {
        tracing::debug!(reason = reason(&error), "a scheduled backup has not started");
    }
}

impl ClusterBackups<'_> {
    /// True if this node writes the backups to the store.
    pub fn is_writer(self) -> bool {
        self.node.shards.of(TenantNumber::CLUSTER).is_leader()
    }

    pub(super) fn records(self) -> Option<BackupRecords> {
        let records = self.node.shards.of(TenantNumber::CLUSTER).follow().ok()?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        let key = view.get::<BackupRecipient>(()).ok()?;
        Some(BackupRecords {
            cluster: view.get::<Cluster>(()).ok()??.id,
            key_fingerprint: key.map(|key| RecoveryPublicKey(key.public).fingerprint()),
            chain: view.get::<BackupChain>(()).ok()?,
            history: view.get::<BackupHistory>(()).ok()?.unwrap_or_default(),
        })
    }

    async fn write_if_due(
        self,
        schedule: &Schedule,
        has_lost_files: bool,
    ) -> Result<(), RequestError> {
        let records = self.records().filter(|records| records.key_fingerprint.is_some());
        let Some(records) = records else { return Ok(()) };
        if schedule.comparison.lock().holds_backups(self.node.clock.now()) {
            return Ok(());
        }
        let due = schedule.interval.and_then(|interval| {
            let interval =
                self.new_chain_delay(&records).map_or(interval, |delay| delay.min(interval));
            // A resumed cluster does not wait for the interval of its original.
            let is_urgent = has_lost_files || records.last_ended().is_none();
            let interval = if is_urgent { Duration::ZERO } else { interval };
            let due_in = records.history.due_in(interval, self.node.clock.now())?;
            (due_in < LOOK_AHEAD).then_some((interval, due_in))
        });
        let Some((interval, due_in)) = due else { return self.compare_if_needed(schedule).await };
        tokio::time::sleep(due_in).await;
        let upload = Upload::start(self.node, schedule, &Context::system(), Some(interval)).await?;
        upload.run().await;
        Ok(())
    }

    /// Starts an extra backup to the store, and returns its id. It is complete once this node has read it back.
    ///
    /// # Errors
    /// `RunInProgress` while another backup is written to the store, and `RecoveryKeyConflict` without a recovery key.
    pub async fn start_extra(
        self,
        schedule: &Schedule,
        context: &Context,
    ) -> Result<u64, RequestError> {
        let shard = self.node.shards.of(TenantNumber::CLUSTER);
        if !shard.is_leader() {
            return Err(shard.not_leader());
        }
        let writing = tokio::time::timeout(MAX_WAIT, schedule.writing.clone().lock_owned()).await;
        let writing = writing.map_err(|_| Rejection::RunInProgress)?;
        let upload = Upload::start(self.node, schedule, context, None).await?;
        let id = upload.id();
        let run = task::named("backup").spawn(async move {
            upload.run_verified().await;
            drop(writing);
        });
        run.detach();
        Ok(id)
    }

    /// Start of the last complete backup, according to this node's replica.
    pub fn last_complete(self) -> Option<Timestamp> {
        self.records()?.history.last_complete
    }
}
