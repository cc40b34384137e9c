//! Continuous backup: its rounds, the hold on the logs, and the lag of the store. Each node follows the chain that
//! shard 0 records. The leader of that shard writes the increments.

use std::sync::Arc;
use std::time::Duration;

use janua_base::codec;
use janua_base::ids::TenantNumber;
use janua_base::task;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::FirstWrite;
use janua_engine::{Payload, Shard};
use janua_state::cluster::backup_chain::{BackupChain, RecordBackupChain};
use janua_state::cluster::backups::Backup;
use janua_state::frame::command::{Command, Proposal};
use tokio::sync::Mutex;

use super::ClusterBackups;
use super::inspection::Inspection;
use super::schedule::BackupRecords;
use crate::runtime::LocalNode;

/// Number of intervals after which the store counts as failing.
const OVERDUE_INTERVALS: u32 = 6;
/// Lag from which a node warns, however long the interval is.
const MAX_LAG: Duration = Duration::from_secs(300);
/// An increment that is due within this time starts in the present round, so that the interval is kept.
const LOOK_AHEAD: Duration = Duration::from_millis(500);
/// Maximum time for which the last increment delays a stop.
const MAX_STOP_DELAY: Duration = Duration::from_secs(10);

/// The continuous backup of a node.
pub struct Continuous {
    /// The setting `backup.continuous`.
    pub(super) interval: Duration,
    /// Held while an increment is written. It has the start of the last attempt that counts for the interval.
    writing: Mutex<Timestamp>,
    /// Held while the holds are renewed.
    watching: Mutex<()>,
    pub(super) progress: parking_lot::Mutex<Progress>,
}

/// The state of the store, as far as shard 0 does not have it.
#[derive(Default)]
pub(super) struct Progress {
    /// The chain after this node's last increment. A full disk may have rejected its record.
    pub written: Option<BackupChain>,
    /// Time of the oldest write that this node's replicas have, and the store lacks.
    oldest_local: Option<Timestamp>,
    /// Time since which the leader knows of entries that the store lacks, in any shard.
    pub behind_since: Option<Timestamp>,
    /// Reason why the last increment has failed.
    pub failure: Option<String>,
    pub inspection: Inspection,
}

impl Continuous {
    pub(super) fn new(interval: Duration) -> Self {
        let (writing, watching, progress) = Default::default();
        Self { interval, writing, watching, progress }
    }

    fn overdue(&self) -> Duration {
        self.interval.saturating_mul(OVERDUE_INTERVALS)
    }

    /// The recorded chain, or its continuation by this node.
    fn chain(&self, records: &BackupRecords) -> Option<BackupChain> {
        let recorded = records.chain.as_ref()?;
        let written = self.progress.lock().written.clone();
        written.filter(|written| written.continues(recorded)).or_else(|| Some(recorded.clone()))
    }
}

/// True unless an entry only records an increment. Otherwise each increment would cause the next one.
fn is_write(payload: &Payload) -> bool {
    let proposal = codec::decode::<Proposal>(&payload.content);
    !proposal.is_ok_and(|proposal| proposal.command.name == RecordBackupChain::NAME)
}

/// Finds the first write in a replica after the entry with an index.
pub(super) async fn first_write(shard: Arc<Shard>, stored: u64) -> FirstWrite {
    let read =
        task::named("backup").spawn_blocking(move || shard.first_write(stored + 1, is_write));
    read.await.unwrap_or(FirstWrite::Unknown)
}

/// Runs one round: it renews the holds, and writes an increment that is due.
pub(crate) async fn run_continuous_backup(node: Arc<LocalNode>) {
    let backups = ClusterBackups::of(&node);
    let Some(continuous) = backups.continuous() else { return };
    backups.renew_holds().await;
    let (Ok(mut attempted), now) = (continuous.writing.try_lock(), node.clock.now()) else {
        return;
    };
    if now.distance(*attempted) + LOOK_AHEAD >= continuous.interval
        && backups.attempt_increment(continuous).await
    {
        *attempted = now;
    }
}

impl BackupRecords {
    /// The first backup of a chain without increments, if it runs or has failed.
    pub fn incomplete_start(&self, chain: &BackupChain) -> Option<&Backup> {
        let first = self.history.backups.iter().find(|backup| backup.id == chain.backup);
        first.filter(|first| {
            chain.last_increment.is_none() && (first.end.is_none() || first.has_failed())
        })
    }
}

impl<'a> ClusterBackups<'a> {
    fn continuous(self) -> Option<&'a Continuous> {
        self.schedule()?.continuous.as_deref()
    }

    /// The continuous backup, if it is configured and the cluster can write it.
    pub(super) fn active_continuous(self, records: &BackupRecords) -> Option<&'a Continuous> {
        let has_key = records.key_fingerprint.is_some();
        self.continuous().filter(|_| has_key && !self.node.is_passive())
    }

    /// The number of repairs in all shards. A backup from before a repair may have the replica that has lost.
    pub(super) fn repairs(self) -> u64 {
        self.node.shards.shards().iter().map(|shard| shard.findings().repairs()).sum()
    }

    /// The chain, unless a new one has to begin.
    pub(super) fn usable_chain(self, records: &BackupRecords) -> Option<BackupChain> {
        self.continuous()?.chain(records).filter(|chain| {
            !chain.has_ended
                && records.key_fingerprint.as_ref() == Some(&chain.key_fingerprint)
                && chain.repairs >= self.repairs()
                && !records.incomplete_start(chain).is_some_and(Backup::has_failed)
        })
    }

    /// The time between the last backup and the first one of a new chain, if a chain has to begin.
    pub(super) fn new_chain_delay(self, records: &BackupRecords) -> Option<Duration> {
        let continuous = self.active_continuous(records)?;
        let has_failed = records.last_ended().is_some_and(Backup::has_failed);
        let delay = if has_failed { continuous.overdue() } else { continuous.interval };
        self.usable_chain(records).is_none().then_some(delay)
    }

    /// Holds the entries that the store lacks in this node's logs, and finds the oldest write among them.
    pub(crate) async fn renew_holds(self) {
        let Some(continuous) = self.continuous() else { return };
        let Ok(_watching) = continuous.watching.try_lock() else { return };
        let Some(records) = self.records() else { return };
        let chain = continuous.chain(&records);
        let mut oldest = Vec::new();
        let shards = self.node.shards.shards();
        for (number, shard) in shards.iter().enumerate() {
            let Some(&(_, stored)) = chain.as_ref().and_then(|chain| chain.positions.get(number))
            else {
                shard.hold_log(None, false);
                continue;
            };
            let is_recent = match first_write(shard.clone(), stored).await {
                FirstWrite::At(time) => {
                    oldest.push(time);
                    self.node.clock.now().since(time) < continuous.overdue()
                }
                FirstWrite::Absent => true,
                FirstWrite::Unknown => false,
            };
            let is_needed = chain.as_ref().is_some_and(|chain| !chain.has_ended);
            shard.hold_log(is_needed.then_some(stored + 1), is_recent);
        }
        continuous.progress.lock().oldest_local = oldest.into_iter().min();
        for shard in shards.iter() {
            // A failed write of the log stops the node.
            drop(shard.trim_log().await);
        }
    }

    /// The time of the oldest write that the store lacks.
    pub(super) fn oldest_lacking(self, records: &BackupRecords) -> Option<Timestamp> {
        let continuous = self.continuous()?;
        let chain = continuous.chain(records);
        let stopped = chain.filter(|one| one.has_ended || records.incomplete_start(one).is_some());
        let leads = self.node.shards.of(TenantNumber::CLUSTER).is_leader();
        let progress = continuous.progress.lock();
        let of_leader = progress.behind_since.filter(|_| leads);
        let times = [stopped.map(|chain| chain.lacking_since), progress.oldest_local, of_leader];
        times.into_iter().flatten().min()
    }

    /// The age of the oldest write that the store lacks, or zero. `None` while there is no continuous backup.
    pub fn lag(self) -> Option<Duration> {
        let records = self.continuous().and_then(|_| self.records())?;
        self.active_continuous(&records)?;
        let oldest = self.oldest_lacking(&records);
        Some(oldest.map_or(Duration::ZERO, |oldest| self.node.clock.now().since(oldest)))
    }

    /// The warning about a store that lags.
    pub(super) fn lag_warning(self) -> Option<String> {
        let continuous = self.continuous()?;
        let lag = self.lag()?;
        let failure = continuous.progress.lock().failure.clone();
        // The lag alone decides, because a store that hangs reports no failure.
        let is_late = lag >= continuous.overdue().min(MAX_LAG);
        let cause =
            failure.unwrap_or_else(|| "check the store, and the quorum of all shards".into());
        is_late.then(|| {
            format!(
                "continuous backup lacks the writes of the last {} seconds: {cause}",
                lag.as_secs()
            )
        })
    }

    /// Writes the last increment of a node that stops, if it leads shard 0.
    pub async fn write_last_increment(self) {
        let leads = self.node.shards.of(TenantNumber::CLUSTER).is_leader();
        let Some(continuous) = self.continuous().filter(|_| leads) else { return };
        let write = async {
            let _writing = continuous.writing.lock().await;
            self.attempt_increment(continuous).await
        };
        if tokio::time::timeout(MAX_STOP_DELAY, write).await.is_err() {
            tracing::warn!("the node stops before the store has its last increment");
        }
    }
}
