//! One backup to the store, and the deletion of old ones after it.
//!
//! Invariant: only an [`Upload`] and an increment change the store, and a restored cluster starts neither
//! until it is resumed. Otherwise a recovery drill would write to the production store, and `latest` would
//! later select the backup of the drill.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt, stream};
use janua_base::backup_stamp::BackupStamp;
use janua_engine::backup::Checksum;
use janua_services::backup_store::{BackupName, BackupRetention, BackupStore, StoreError};
use janua_state::cluster::backup_chain::BackupChain;
use janua_state::cluster::backups::Scheduled;

use super::schedule::BackupRecords;
use super::{ClusterBackups, RunningBackup, Schedule};
use crate::cluster::recovery::Recovery;
use crate::error::RequestError;
use crate::outbox::millis;
use crate::request::context::Context;
use crate::runtime::LocalNode;

const NO_ROOM: &str = "the backup would use the reserve of the data's disk: move backup.directory to another disk, \
    or delete old backups and lower backup.keep";

/// Time limit for the list of backups before a new one. Without it, a store that hangs would cause no failed backup.
const MAX_LIST_TIME: Duration = Duration::from_secs(20);

/// A backup to the store whose start is recorded.
pub(super) struct Upload {
    destination: Destination,
    backup: RunningBackup,
    /// Reason why the store could not be listed. The backup then fails, because its number may be too low.
    list_failure: Option<StoreError>,
}

/// The place of a new backup, among the earlier ones.
struct Destination {
    node: Arc<LocalNode>,
    schedule: Schedule,
    /// The records before the start.
    records: BackupRecords,
    name: BackupName,
}

/// Lists the backups before a new one. The first backup creates a missing directory.
pub(super) async fn earlier_backups(
    store: &BackupStore,
) -> Result<BTreeSet<BackupName>, StoreError> {
    let list = async {
        if matches!(store, BackupStore::Directory(_)) && store.size("").await?.is_none() {
            return Ok(BTreeSet::new());
        }
        store.names().await
    };
    list_in_time(store, list).await
}

/// Limits the time for a list of the store.
pub(super) async fn list_in_time<T>(
    store: &BackupStore,
    list: impl Future<Output = Result<T, StoreError>>,
) -> Result<T, StoreError> {
    let listed = tokio::time::timeout(MAX_LIST_TIME, list).await;
    listed.map_err(|_| StoreError(format!("{} does not answer", store.location(""))))?
}

impl Upload {
    /// Records the start. A backup without an interval is an extra one.
    ///
    /// Invariant: the number is higher than any in the history and in the store. The history alone is not enough after a
    /// start from an old disk image, and the store alone is not enough while its disk is not mounted.
    ///
    /// # Errors
    /// `RunInProgress` while the previous backup runs, and `Stale` if it is younger than `interval`. A scheduled backup
    /// also fails while the store has a later state than the cluster.
    pub async fn start(
        node: &Arc<LocalNode>,
        schedule: &Schedule,
        context: &Context,
        interval: Option<Duration>,
    ) -> Result<Self, RequestError> {
        let backups = ClusterBackups::of(node);
        let Some(mut records) = backups.records().filter(|_| !node.is_passive()) else {
            return Err(RequestError::unavailable("the cluster is passive"));
        };
        let listed = earlier_backups(&schedule.store).await;
        let mut list_failure = listed.as_ref().err().cloned();
        let stored = listed.unwrap_or_default();
        // This read waits for a quorum. A backup whose name had an earlier time could pass for one from before a dispute.
        let recipient = backups.recipient().await?;
        records.history = backups.history().await?;
        if interval.is_some() && list_failure.is_none() {
            match backups.compare(schedule, &stored, &records).await {
                Ok(None) => {}
                Ok(Some(warning)) => return Err(RequestError::unavailable(warning)),
                Err(error) => list_failure = Some(error),
            }
        }
        let highest_stored = stored.last().map(BackupName::stamp).unwrap_or_default();
        let stamp = records.history.highest.max(highest_stored).next(node.clock.now());
        let is_store_ahead = stored.iter().any(|name| records.is_unrecorded(name));
        let name = BackupName::new(records.cluster, stamp);
        let location = schedule.store.location(name.as_str());
        let scheduled = Scheduled { interval_ms: millis(interval.unwrap_or_default()), location };
        let fingerprint = recipient.public.fingerprint();
        let chain = backups.prepare_chain(stamp, fingerprint, is_store_ahead).await;
        let backup = backups.start_for(context, recipient, stamp, Some(scheduled)).await?;
        if let Some(chain) = chain {
            backups.record_chain(BackupChain { backup: backup.id(), ..chain }).await;
            backups.renew_holds().await;
        }
        let node = node.clone();
        let schedule = schedule.clone();
        let destination = Destination { node, schedule, records, name };
        Ok(Self { destination, backup, list_failure })
    }

    pub fn id(&self) -> u64 {
        self.backup.id()
    }

    /// Writes the backup, and records its result.
    pub async fn run(mut self) {
        let result = self.write().await;
        self.finish(result).await;
    }

    /// Writes the backup, reads it back, and records its result.
    pub async fn run_verified(mut self) {
        let mut result = self.write().await;
        if result.is_ok() {
            result = self.verify().await;
        }
        self.finish(result).await;
    }

    async fn write(&mut self) -> Result<(), StoreError> {
        if let Some(error) = self.list_failure.take() {
            return Err(error);
        }
        let Destination { node, schedule, name, .. } = &self.destination;
        tracing::debug!(file = name.as_str(), "writing a scheduled backup");
        let is_on_data_disk = schedule.is_on_data_disk(node).await;
        let chunks = stream::unfold(&mut self.backup, |backup| async move {
            let chunk = match backup.next().await? {
                Ok(chunk) if is_on_data_disk => require_room(node, chunk),
                chunk => chunk.map_err(|error| StoreError(error.to_string())),
            };
            Some((chunk, backup))
        });
        schedule.store.put(name, chunks.boxed()).await
    }

    /// Compares the stored file with the written bytes. A node cannot decrypt it.
    async fn verify(&self) -> Result<(), StoreError> {
        let store = self.destination.store();
        let name = &self.destination.name;
        let mut checksum = Checksum::default();
        let mut add = |chunk: &[u8]| {
            checksum.add(chunk);
            self.backup.record_progress();
        };
        let read = store.read(name.as_str(), &mut add).await;
        read.map_err(|error| StoreError(format!("the backup cannot be read back: {error}")))?;
        if self.backup.sha256() == Some(checksum.hex().as_str()) {
            return Ok(());
        }
        // A restore detects the damage if the file stays.
        drop(store.remove(name).await);
        let location = store.location(name.as_str());
        Err(StoreError(format!("{location} had other content when it was read back")))
    }

    async fn finish(self, result: Result<(), StoreError>) {
        let Self { destination, backup, .. } = self;
        if let Err(StoreError(reason)) = result {
            backup.fail(reason).await;
            return;
        }
        backup.complete().await;
        destination.schedule.comparison.lock().warning = None;
        let location = destination.store().location(destination.name.as_str());
        tracing::info!(location, disputed = ?destination.node.shards.disputed(), "a scheduled backup is complete");
        let problems = destination.maintain().await;
        for problem in &problems {
            tracing::warn!("{problem}");
        }
        *destination.schedule.problems.lock() = problems;
    }
}

/// Returns a chunk if the data's disk can take it. A fifth of the reserve stays free above it, for the next requests.
pub(super) fn require_room(node: &LocalNode, chunk: Vec<u8>) -> Result<Vec<u8>, StoreError> {
    let space = node.shards.shards().space();
    let needed = space.reserve().saturating_add(space.reserve() / 5 + chunk.len() as u64);
    let has_room = space.measure().is_none_or(|disk| disk.free >= needed);
    if has_room { Ok(chunk) } else { Err(StoreError(NO_ROOM.into())) }
}

impl Destination {
    fn store(&self) -> &BackupStore {
        &self.schedule.store
    }

    /// Deletes old backups, and returns the problems of the store.
    async fn maintain(&self) -> Vec<String> {
        let describe = |error: StoreError| format!("old backups cannot be deleted: {error}");
        let stored = match self.store().names().await {
            Ok(stored) => stored,
            Err(error) => return vec![describe(error)],
        };
        let failure = self.prune(&stored).await.err().map(describe);
        [self.missing_predecessor(&stored), failure].into_iter().flatten().collect()
    }

    /// Describes the loss of the previous backup, if this node has completed it in this store.
    fn missing_predecessor(&self, stored: &BTreeSet<BackupName>) -> Option<String> {
        let previous = self.records.last_ended()?;
        let location = previous.location.as_deref()?;
        let name = BackupName::parse(location.strip_prefix(&self.store().location(""))?)?;
        let is_own = previous.node == self.node.shards.shards().node_id();
        (is_own && !previous.has_failed() && !stored.contains(&name)).then(|| {
            format!("the previous backup {location} is missing: check that its disk is mounted, and that nobody deletes backups")
        })
    }

    async fn prune(&self, stored: &BTreeSet<BackupName>) -> Result<(), StoreError> {
        let Some(interval) = self.schedule.interval else { return Ok(()) };
        if self.node.clock.has_jumped() {
            tracing::warn!("old backups stay, because the date has jumped");
            return Ok(());
        }
        // A node cannot read backups, so any of them may be the last one with a lost tenant.
        if Recovery::of(&self.node).may_lack_tenants().await.unwrap_or(true) {
            tracing::warn!("old backups stay, because a tenant may be lost");
            return Ok(());
        }
        let shards = self.node.shards.shards();
        let retention = BackupRetention {
            cluster: self.records.cluster,
            written: [self.name.stamp()]
                .iter()
                .chain(&self.records.history.scheduled)
                .copied()
                .collect(),
            keep: self.schedule.keep,
            interval,
            disputes: shards.iter().filter_map(|shard| shard.findings().since()).collect(),
        };
        let pruned = self.store().prune(stored, &retention).await;
        pruned.and(self.prune_increments().await)
    }

    /// Deletes the increments of deleted backups. The last file of the chain stays, because the next one needs it.
    async fn prune_increments(&self) -> Result<(), StoreError> {
        let backups = ClusterBackups::of(&self.node);
        let Some(records) = backups.records().filter(|records| records.chain.is_some()) else {
            return Ok(());
        };
        let spared = backups.usable_chain(&records).map_or(BackupStamp::MAX, |chain| chain.until);
        self.store().prune_increments(records.cluster, spared).await
    }
}
