//! Scheduled backups. The leader of shard 0 writes them, once the cluster has a recovery key.

use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, stream};
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_services::backup_store::{BackupName, BackupStore, StoreError};
use janua_state::cluster::Cluster;
use janua_state::cluster::backups::{Backup, BackupHistory, Scheduled};
use janua_state::cluster::tenant_registry::BackupRecipient;
use janua_state::frame::view::View;
use tokio::sync::Mutex;

use super::{ClusterBackups, reason};
use crate::cluster::recovery::Recovery;
use crate::error::RequestError;
use crate::outbox::millis;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// A backup that is due within this time starts in the present round, so that short intervals are kept.
const LOOK_AHEAD: Duration = Duration::from_secs(1);

const NO_KEY: &str = "scheduled backups wait for a recovery key: run `janua backup FILE` once";
const FAILING: &str =
    "the last scheduled backup has failed: GET /admin/backups and the log have the reason";

/// Configuration of scheduled backups.
pub struct Schedule {
    /// Time between the starts of two backups.
    pub interval: Duration,
    /// Number of backups that are kept.
    pub keep: usize,
    pub store: BackupStore,
    /// Held while a backup is written.
    writing: Mutex<()>,
}

impl Schedule {
    /// Creates a schedule.
    pub fn new(interval: Duration, keep: usize, store: BackupStore) -> Self {
        Self { interval, keep, store, writing: Mutex::default() }
    }
}

/// The records about backups in this node's replica.
struct Records {
    cluster: [u8; 16],
    has_key: bool,
    history: BackupHistory,
}

/// Runs one round: it records interrupted backups, and writes a backup that is due.
pub(crate) async fn run_background_jobs(node: Arc<LocalNode>) {
    let backups = ClusterBackups::of(&node);
    let Some(records) = backups.records() else { return };
    backups.fail_interrupted(&records.history).await;
    let Some(schedule) = backups.schedule() else { return };
    let Ok(_writing) = schedule.writing.try_lock() else { return };
    if let Err(error) = backups.write_if_due(schedule).await {
        tracing::debug!(reason = reason(&error), "a scheduled backup has not started");
    }
}

impl ClusterBackups<'_> {
    fn records(self) -> Option<Records> {
        let records = self.node.shards.of(TenantNumber::CLUSTER).follow().ok()?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        Some(Records {
            cluster: view.get::<Cluster>(()).ok()??.id,
            has_key: view.get::<BackupRecipient>(()).ok()?.is_some(),
            history: view.get::<BackupHistory>(()).ok()?.unwrap_or_default(),
        })
    }

    async fn write_if_due(self, schedule: &Schedule) -> Result<(), RequestError> {
        let leads = self.node.shards.of(TenantNumber::CLUSTER).is_leader();
        let Some(records) = self.records().filter(|records| leads && records.has_key) else {
            return Ok(());
        };
        let due_in = records.history.due_in(schedule.interval, self.node.clock.now());
        let Some(due_in) = due_in.filter(|due_in| *due_in < LOOK_AHEAD) else { return Ok(()) };
        tokio::time::sleep(due_in).await;
        let time = self.node.clock.now();
        let name = BackupName::new(records.cluster, time);
        let location = schedule.store.location(name.as_str());
        let scheduled =
            Scheduled { interval_ms: millis(schedule.interval), location: location.clone(), time };
        let mut backup = self.start(&Context::system(), Some(scheduled)).await?;
        tracing::debug!(location, "writing a scheduled backup");
        let chunks = stream::unfold(&mut backup, |backup| async move {
            let chunk = backup.next().await?;
            Some((chunk.map_err(|error| StoreError(error.to_string())), backup))
        });
        if let Err(StoreError(reason)) = schedule.store.put(&name, chunks.boxed()).await {
            backup.fail(reason).await;
            return Ok(());
        }
        backup.complete().await;
        tracing::info!(location, disputed = ?self.node.shards.disputed(), "a scheduled backup is complete");
        // A node cannot read backups, so any of them may be the last one with a lost tenant.
        if Recovery::of(self.node).may_lack_tenants().await.unwrap_or(true) {
            tracing::warn!("old backups stay, because a tenant may be lost");
            return Ok(());
        }
        let times = [time].into_iter().chain(records.history.scheduled);
        let written: Vec<_> = times.map(|time| BackupName::new(records.cluster, time)).collect();
        let disputes: Vec<_> = self
            .node
            .shards
            .shards()
            .iter()
            .filter_map(|shard| Some(BackupName::new(records.cluster, shard.findings().since()?)))
            .collect();
        if let Err(error) = schedule.store.prune(&written, schedule.keep, &disputes).await {
            tracing::warn!(%error, "old backups were not removed");
        }
        Ok(())
    }

    /// Start of the last complete backup, according to this node's replica.
    pub fn last_complete(self) -> Option<Timestamp> {
        self.records()?.history.last_complete
    }

    pub(crate) fn warning(self) -> Option<&'static str> {
        self.schedule()?;
        let Records { has_key, history, .. } = self.records()?;
        let has_ended = |backup: &&Backup| backup.location.is_some() && backup.end.is_some();
        let is_failing = history.backups.iter().find(has_ended).is_some_and(Backup::has_failed);
        if has_key { is_failing.then_some(FAILING) } else { Some(NO_KEY) }
    }
}
