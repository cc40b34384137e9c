//! Compaction of the data directory. Afterwards no file contains data that was deleted or replaced before it.
//! It takes a snapshot of each changed shard, purges the log, and replaces the files of log and database.
//!
//! Decision: every change counts as a deletion, at the cost of one compaction in each period. If commands had
//! to mark their deletions, one forgotten mark would leave personal data on disk. Each node compacts by
//! itself, also without a quorum.

mod schedule;

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use janua_base::error::StorageError;
use openraft::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use tokio::time::sleep;

pub use self::schedule::Schedule;
use crate::files::Disk;
use crate::log::Log;
use crate::tree::store::Store;
use crate::{Shard, Shards, blocking};

/// Interval at which the requests for a snapshot and a purge are repeated. openraft drops some of them.
const POLL: Duration = Duration::from_millis(50);
/// Number of these requests, while no snapshot is being written, after which a compaction fails.
const MAX_POLLS: u32 = 600;
/// Time in which followers can still fetch the entries that will be purged, instead of a snapshot.
const GRACE: Duration = Duration::from_millis(500);
/// Free space in bytes for the buffers of a copy.
const MIN_FREE_BYTES: u64 = 2 * 1024 * 1024;

/// Parts of a node that a compaction replaces.
pub struct Compactor {
    pub shards: Vec<Arc<Shard>>,
    pub log: Arc<Log>,
    pub store: Arc<Store>,
    pub disk: Arc<dyn Disk>,
    /// Data directory.
    pub dir: PathBuf,
    /// A damaged file of the log that no purge has removed yet.
    pub damaged_file: Mutex<Option<PathBuf>>,
    /// Unused bytes of the database directly after its last rewrite. Zero before the first one.
    pub unused_after_rewrite: AtomicU64,
}

impl Shards {
    /// Returns a damaged file of the log, until snapshots have replaced it.
    pub fn damaged_log_file(&self) -> Option<PathBuf> {
        self.compactor.damaged_file.lock().clone()
    }

    /// Returns the size of the records in all replicas of this node.
    pub fn kept_bytes(&self) -> u64 {
        self.compactor.kept_bytes()
    }

    /// Returns that size, less what compression saves.
    pub fn stored_bytes(&self) -> u64 {
        self.compactor.stored_bytes()
    }
}

impl Compactor {
    /// Purges the log, and rewrites the database. A step fails if the disk has no room for its copy.
    pub async fn compact(self: &Arc<Self>) -> Result<(), StorageError> {
        for shard in &self.shards {
            shard.core.snapshots.remove_report(shard.id())?;
        }
        self.purge_log().await?;
        self.rewrite_state().await
    }

    /// Replaces all applied entries by snapshots, and deletes their files.
    pub async fn purge_log(&self) -> Result<(), StorageError> {
        let ends = self.shards.iter().map(|shard| Ok(shard.core.tree()?.next_index()));
        let ends = ends.collect::<Result<Vec<_>, StorageError>>()?;
        // Writes of the log would wait behind one that finds no space.
        self.require_room(0)?;
        let last_file = self.log.rotate().await?;
        sleep(GRACE).await;
        let mut result = Ok(());
        for (shard, end) in self.shards.iter().zip(ends).filter(|(_, end)| *end > 0) {
            result = result.and(self.purge_shard(shard, end - 1).await);
        }
        result?;
        Ok(self.log.discard(last_file).await?)
    }

    async fn purge_shard(&self, shard: &Shard, last: u64) -> Result<(), StorageError> {
        let core = &shard.core;
        let mut polls = 0;
        let failed = || StorageError::Io(format!("the log of shard {} was not purged", shard.id()));
        while core.log.purged().is_none_or(|purged| purged.index() < last) {
            let running = shard.running().filter(|_| polls < MAX_POLLS).ok_or_else(failed)?;
            let covered = running.metrics.borrow_watched().snapshot;
            if covered.is_some_and(|covered| covered.index() >= last) {
                running.raft.trigger().purge_log(last).await.map_err(|_| failed())?;
                polls += 1;
            } else if !core.snapshotting.is_locked() {
                self.require_room(core.tree()?.stored_bytes())?;
                shard.snapshot();
                polls += 1;
            }
            sleep(POLL).await;
        }
        // The copy of a held entry would fail in a damaged file.
        let is_damaged = self.damaged_file.lock().is_some();
        if is_damaged || !core.log.hold().outlasts_compaction() {
            core.log.release_purged();
        }
        Ok(core.log.trim().await?)
    }

    async fn rewrite_state(self: &Arc<Self>) -> Result<(), StorageError> {
        self.require_room(self.stored_bytes())?;
        let trees = self.shards.iter().map(|shard| shard.core.tree());
        let trees = trees.collect::<Result<Vec<_>, _>>()?;
        let own = self.clone();
        let rewrite =
            move || own.store.rewrite(&trees, || own.require_room(0)).map(|()| own.unused_bytes());
        self.unused_after_rewrite.store(blocking::run(rewrite).await??, Ordering::Relaxed);
        metrics::counter!("janua_storage_compactions_total").increment(1);
        Ok(())
    }

    fn kept_bytes(&self) -> u64 {
        let trees = self.shards.iter().filter_map(|shard| shard.core.tree().ok());
        trees.map(|tree| tree.bytes()).sum()
    }

    fn stored_bytes(&self) -> u64 {
        self.shards.iter().map(|shard| shard.stored_bytes()).sum()
    }

    /// Returns the size of the database less the stored size of its records.
    fn unused_bytes(&self) -> u64 {
        self.store.bytes().saturating_sub(self.stored_bytes())
    }

    /// Returns the size of the log's files. raft-engine counts a file that has ended early with its maximum size.
    pub fn log_bytes(&self) -> u64 {
        let files = self.disk.list(&self.dir.join("log")).unwrap_or_default();
        files.iter().filter_map(|path| self.disk.open(path).ok()?.size().ok()).sum()
    }

    /// Fails if the disk has no room for a copy of records of this size.
    fn require_room(&self, bytes: u64) -> Result<(), StorageError> {
        Ok(self.store.space().require_room(bytes + bytes / 4 + MIN_FREE_BYTES)?)
    }
}
