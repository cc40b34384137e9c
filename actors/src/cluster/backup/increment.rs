//! One increment, and the start of a chain. The leader of shard 0 writes both.

use std::time::Duration;

use futures::future::try_join_all;
use janua_base::backup_stamp::BackupStamp;
use janua_base::ids::TenantNumber;
use janua_engine::backup::archive::{IncrementHead, Position};
use janua_engine::backup::{Archive, FirstWrite, PartChunk};
use janua_services::backup_store::{BackupName, BackupStore, IncrementName, StoreError};
use janua_state::cluster::backup_chain::{BackupChain, RecordBackupChain};
use janua_state::cluster::backups::BackupHistory;
use janua_state::cluster::tenant_registry::Location;
use janua_state::frame::view::View;
use tokio::sync::mpsc;

use super::continuous::{Continuous, first_write};
use super::schedule::BackupRecords;
use super::upload::require_room;
use super::{ClusterBackups, Schedule, reason};
use crate::error::RequestError;
use crate::gateway::backup::position_of;
use crate::gateway::log_pages::PageReader;

/// Maximum time by which another node's clock may have been ahead. Beyond it, the operator has set the time back.
const MAX_SKEW: Duration = Duration::from_secs(60);
/// Number of attempts to read the positions of all shards while tenants move.
const TRIES: usize = 3;
/// Number of pages that wait for the writer of the archive.
const WAITING: usize = 2;
/// Maximum size of an increment. It is in memory before its upload, because its name has its size and its digest.
const MAX_BYTES: usize = 64 << 20;

/// Reason why no increment was written.
enum Failure {
    /// The cluster cannot answer now.
    Request(RequestError),
    Store(StoreError),
    /// No increment can follow the last file, for this reason.
    Gap(String),
}

impl From<RequestError> for Failure {
    fn from(error: RequestError) -> Self {
        Self::Request(error)
    }
}

impl From<StoreError> for Failure {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

/// Positions in all shards that cover the writes that were acknowledged before the time of a stamp.
struct Cut {
    stamp: BackupStamp,
    positions: Vec<Position>,
}

fn stored_form(positions: &[Position]) -> Vec<(u64, u64)> {
    positions.iter().map(|position| (position.term, position.index)).collect()
}

/// Checks that the store has the last file of a chain. An increment must also have the size in its name.
async fn require_last_file(
    store: &BackupStore,
    cluster: [u8; 16],
    chain: &BackupChain,
) -> Result<(), Failure> {
    let first = || BackupName::new(cluster, chain.until).as_str().to_owned();
    let file = chain.last_increment.clone().unwrap_or_else(first);
    let expected = IncrementName::parse(&file).map(|name| name.bytes);
    let size = store.size(&file).await?;
    if size.is_some_and(|size| expected.is_none_or(|expected| size == expected)) {
        return Ok(());
    }
    Err(Failure::Gap(format!("{} is missing or incomplete", store.location(&file))))
}

/// Reads an increment into memory.
async fn collect(mut archive: Archive) -> Result<Vec<u8>, Failure> {
    let mut content = Vec::new();
    while let Some(chunk) = archive.next().await {
        content.extend(chunk.map_err(|error| StoreError(error.to_string()))?);
        if content.len() > MAX_BYTES {
            return Err(Failure::Gap("the new entries are too large for an increment".into()));
        }
    }
    Ok(content)
}

/// Checks whether the store has any backup of a chain. It lists the backups only if it lacks the newest one.
async fn has_backup(
    store: &BackupStore,
    records: &BackupRecords,
    chain: &BackupChain,
) -> Result<bool, StoreError> {
    if let Some(newest) = records.history.scheduled.first()
        && store.size(BackupName::new(records.cluster, *newest).as_str()).await?.is_some()
    {
        return Ok(true);
    }
    let is_of_chain = |name: &BackupName| {
        name.cluster() == records.cluster && name.stamp().number >= chain.number
    };
    Ok(store.names().await?.iter().any(is_of_chain))
}

impl ClusterBackups<'_> {
    /// Prepares the chain that begins with the next backup, unless there is a usable one. The caller adds its id.
    /// If the store is ahead of the cluster, no chain is usable.
    ///
    /// Invariant: the log positions of the chain are read before the backup reads the shards. In the opposite
    /// order, a write between the two reads would be neither in the backup nor in the first increment.
    pub(super) async fn prepare_chain(
        self,
        begun: BackupStamp,
        key_fingerprint: String,
        is_store_ahead: bool,
    ) -> Option<BackupChain> {
        let records = self.records()?;
        self.active_continuous(&records)?;
        if !is_store_ahead && self.usable_chain(&records).is_some() {
            return None;
        }
        let repairs = self.repairs();
        let lacking_since = self.oldest_lacking(&records);
        // The backup reports a shard that does not answer.
        let positions = self.positions().await.ok()?;
        Some(BackupChain {
            number: begun.number,
            backup: 0,
            key_fingerprint,
            repairs,
            last_increment: None,
            until: begun,
            positions: stored_form(&positions),
            has_ended: false,
            lacking_since: lacking_since.unwrap_or(begun.time),
        })
    }

    /// Records a state of the chain. After a failure, a later round repeats the work.
    pub(super) async fn record_chain(self, chain: BackupChain) {
        let record = RecordBackupChain(chain);
        if let Err(error) = self.node.propose_as_leader(TenantNumber::CLUSTER, &record).await {
            tracing::debug!(reason = reason(&error), "the chain of backups was not recorded");
        }
    }

    /// Writes an increment if there are new entries. Returns false if the next round should try again.
    pub(super) async fn attempt_increment(self, continuous: &Continuous) -> bool {
        let leads = self.node.shards.of(TenantNumber::CLUSTER).is_leader();
        let records = leads.then(|| self.records()).flatten();
        let records = records.filter(|records| self.active_continuous(records).is_some());
        let Some((schedule, records)) = self.schedule().zip(records) else {
            let mut progress = continuous.progress.lock();
            (progress.behind_since, progress.failure) = (None, None);
            return false;
        };
        let now = self.node.clock.now();
        let chain = self.usable_chain(&records);
        let Some(chain) = chain.filter(|chain| records.incomplete_start(chain).is_none()) else {
            continuous.progress.lock().behind_since.get_or_insert(now);
            return false;
        };
        let (problem, counts) = match self.extend(schedule, continuous, &records, &chain).await {
            Ok(()) => {
                let mut progress = continuous.progress.lock();
                (progress.behind_since, progress.failure) = (None, None);
                return true;
            }
            Err(Failure::Gap(reason)) => {
                tracing::warn!(
                    reason,
                    "continuous backup has a gap, and begins with a full backup"
                );
                let lacking_since = self.oldest_lacking(&records).unwrap_or(now);
                self.record_chain(BackupChain { has_ended: true, lacking_since, ..chain }).await;
                return true;
            }
            Err(Failure::Store(StoreError(problem))) => (problem, true),
            Err(Failure::Request(error)) => (reason(&error), false),
        };
        let mut progress = continuous.progress.lock();
        progress.behind_since.get_or_insert(now);
        if progress.failure.as_ref() != Some(&problem) {
            tracing::warn!(reason = problem, "an increment has failed");
        }
        progress.failure = Some(problem);
        counts
    }

    async fn extend(
        self,
        schedule: &Schedule,
        continuous: &Continuous,
        records: &BackupRecords,
        chain: &BackupChain,
    ) -> Result<(), Failure> {
        let cut = self.cut(chain.until).await?;
        let stored = chain.positions.iter().map(|&(term, index)| Position { term, index });
        let ranges: Vec<_> = stored.zip(cut.positions.iter().copied()).collect();
        if ranges.iter().any(|(after, last)| after.index > last.index) {
            return Err(Failure::Gap("a log has become shorter".into()));
        }
        if !self.has_writes(&ranges).await {
            return Ok(());
        }
        continuous.progress.lock().behind_since.get_or_insert(cut.stamp.time);
        let is_own = continuous.progress.lock().written.as_ref() == Some(chain);
        self.check_store(&schedule.store, records, chain, is_own).await?;
        let until = cut.stamp;
        let content = self.encode(records.cluster, chain, until, ranges).await?;
        let content = if schedule.is_on_data_disk(self.node).await {
            require_room(self.node, content)?
        } else {
            content
        };
        let name = IncrementName::new(records.cluster, chain.number, chain.until, until, &content);
        schedule.store.put_increment(&name, &content).await?;
        let positions = stored_form(&cut.positions);
        let last_increment = Some(name.to_string());
        let chain = BackupChain { last_increment, until, positions, ..chain.clone() };
        continuous.progress.lock().written = Some(chain.clone());
        self.record_chain(chain).await;
        self.renew_holds().await;
        Ok(())
    }

    /// Checks that an increment can follow the files in the store. `is_own` is true if this process wrote the last one.
    ///
    /// Decision: a bucket is not checked while the same process keeps writing the increments, because
    /// providers charge for each request. The regular inspection (`inspection`) finds files that the bucket
    /// has lost.
    async fn check_store(
        self,
        store: &BackupStore,
        records: &BackupRecords,
        chain: &BackupChain,
        is_own: bool,
    ) -> Result<(), Failure> {
        if is_own && matches!(store, BackupStore::Bucket(_)) {
            return Ok(());
        }
        require_last_file(store, records.cluster, chain).await?;
        if !has_backup(store, records, chain).await? {
            return Err(Failure::Gap(
                "the store has no backup that the increments continue".into(),
            ));
        }
        if is_own {
            return Ok(());
        }
        let stored = store.names().await?;
        // The records are read again, because a backup may have been written meanwhile.
        let is_store_ahead = self
            .records()
            .is_some_and(|records| stored.iter().any(|name| records.is_unrecorded(name)));
        if is_store_ahead {
            return Err(Failure::Gap("the store has a later backup than the cluster".into()));
        }
        Ok(())
    }

    /// True if the ranges have more than the records of increments.
    async fn has_writes(self, ranges: &[(Position, Position)]) -> bool {
        let Some(((after, _), others)) = ranges.split_first() else { return false };
        let first = self.node.shards.of(TenantNumber::CLUSTER).id();
        let first = self.node.shards.shards().shard(first).clone();
        others.iter().any(|(after, last)| after != last)
            || first_write(first, after.index).await != FirstWrite::Absent
    }

    /// Reads the positions of all shards. As in a backup, the registry of tenants comes first.
    async fn positions(self) -> Result<Vec<Position>, RequestError> {
        let mut positions =
            vec![position_of(self.node, self.node.shards.of(TenantNumber::CLUSTER)).await?];
        let others: Vec<_> =
            self.node.shards.iter().skip(1).map(|shard| position_of(self.node, shard)).collect();
        positions.extend(try_join_all(others).await?);
        Ok(positions)
    }

    /// Finds the end of the increment that follows a stamp.
    ///
    /// Invariant: no tenant changes its location while the positions are read. Otherwise they could lie
    /// before the tenant's arrival in one shard and after its erasure in the other, and a restore would lose
    /// it. The check suffices because the erasure always follows the change of the location.
    ///
    /// Invariant: the stamp is not earlier than the start of any backup that may lack entries up to these
    /// positions. A restore skips the increments that end before its backup, and would lose those entries.
    async fn cut(self, after: BackupStamp) -> Result<Cut, Failure> {
        let first = self.node.shards.of(TenantNumber::CLUSTER);
        let read = async || -> Result<(Vec<Location>, BackupStamp), RequestError> {
            let records = first.read().await?;
            let view = View::new(&records, TenantNumber::CLUSTER);
            let history = view.get::<BackupHistory>(())?.unwrap_or_default();
            Ok((view.list(())?, history.highest))
        };
        for _ in 0..TRIES {
            let (before, backup) = read().await?;
            let now = self.node.clock.now();
            // A clock that is a little behind must not stop the increments until it has caught up.
            let time = now.max(after.time.after_ms(1)).max(backup.time);
            if time.since(now) > MAX_SKEW {
                return Err(Failure::Gap("the time was set back".into()));
            }
            if time > now {
                // With a right clock, the previous stamp is from this millisecond, so `time` is the next one. Positions
                // that are read before it could lack a write that the stamp claims to cover.
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            let positions = self.positions().await?;
            if read().await? == (before, backup) {
                return Ok(Cut { stamp: BackupStamp { number: backup.number, time }, positions });
            }
        }
        Err(RequestError::unavailable("tenants move between shards").into())
    }

    /// Returns the content of the next increment of a chain.
    async fn encode(
        self,
        cluster: [u8; 16],
        chain: &BackupChain,
        until: BackupStamp,
        ranges: Vec<(Position, Position)>,
    ) -> Result<Vec<u8>, Failure> {
        let node = self.node;
        let to = self.recipient().await?;
        if to.public.fingerprint() != chain.key_fingerprint {
            return Err(Failure::Gap("the recovery key is new".into()));
        }
        let data_version = node.agreed_version().into();
        let head =
            IncrementHead { cluster, data_version, chain: chain.number, from: chain.until, until };
        let (sender, pages) = mpsc::channel(WAITING);
        let random = node.clock.random();
        let archive =
            Archive::of_increment(head, ranges.clone(), pages, &to, self.signer()?, &random);
        let content = collect(archive.map_err(RequestError::from)?);
        let (sent, content) = tokio::join!(self.send_pages(&ranges, sender), content);
        sent.and(content)
    }

    /// Sends the entries of all shards to the writer of the archive. After an error, the archive fails.
    async fn send_pages(
        self,
        ranges: &[(Position, Position)],
        to: mpsc::Sender<PartChunk>,
    ) -> Result<(), Failure> {
        let mut reader = PageReader::new(self.node)?;
        for (shard, (after, last)) in self.node.shards.iter().zip(ranges) {
            let mut end = *after;
            while end.index < last.index {
                let Some((reached, page)) = reader.read(shard, end.index + 1, last.index).await?
                else {
                    let index = end.index + 1;
                    let shard = shard.id();
                    return Err(Failure::Gap(format!(
                        "no node has entry {index} of shard {shard}"
                    )));
                };
                end = reached;
                if to.send(PartChunk::Bytes(page)).await.is_err() {
                    // The archive has ended, and its reader reports the cause.
                    return Ok(());
                }
            }
            drop(to.send(PartChunk::End).await);
        }
        Ok(())
    }
}
