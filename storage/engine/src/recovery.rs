//! Recovery of shards into the data directory of a new cluster of one node. The source is a snapshot
//! and a log for each shard. They come from a backup, or from the directory of a node whose peers are
//! lost.
//!
//! Invariant: the new node is the only member of each shard, and its vote has a later term than any vote of
//! the old node. With the old membership, it would wait for a quorum of lost nodes, or a surviving one could
//! overwrite its log.
//!
//! Invariant: the recovered state contains no node of the old cluster. New nodes get the same numbers,
//! and would otherwise take an old record for their own while they catch up.

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::{Overlay, Transaction};
use janua_base::version::NEWEST;
use openraft::storage::RaftLogStorage;

use super::data_directory::DataDirectory;
use super::error::OpenError;
use super::files::{Disk, RealDisk};
use super::log::Log;
use super::log::store::ShardLog;
use super::payload::payload_of;
use super::raft::{Entry, Membership, Vote, position};
use super::snapshot::{SnapshotFile, Snapshots};
use super::stopped_database::AppliedReplica;
use super::tree::Tree;
use super::tree::store::Store;
use super::{Logic, Options, Timeline, View};
use crate::backup::archive::Position;

/// Maximum size of the cache of records. A node needs a large one only for its requests.
pub(crate) const CACHE_BYTES: u64 = 16 * crate::MIB;

/// Point at which the log of a shard is cut off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CutOff {
    /// End of the log.
    End,
    /// First entry that is later than this time.
    Time(Timestamp),
}

/// Data directory that is being created.
pub struct RecoveryTarget {
    node: u64,
    logic: Arc<dyn Logic>,
    disk: Arc<dyn Disk>,
    directory: DataDirectory,
    log: Arc<Log>,
    store: Arc<Store>,
    snapshots: Arc<Snapshots>,
}

impl RecoveryTarget {
    /// Starts in a directory, which must be empty.
    pub fn begin(options: &Options, logic: impl Logic) -> Result<Self, OpenError> {
        let disk: Arc<dyn Disk> = Arc::new(RealDisk);
        let dir = &options.data_dir;
        let directory = DataDirectory::open(&disk, dir, options.shards)?;
        let log = Arc::new(Log::open(options, false, &disk, &Arc::default())?);
        let snapshots = Arc::new(Snapshots::open(&disk, dir)?);
        let state = dir.join("state");
        let store = Store::open(&state, options.cache_bytes.min(CACHE_BYTES), options.shards)
            .map_err(|error| OpenError::unusable(&state, error))?;
        let store = store.with_classifier(logic.classifier());
        let logic = Arc::new(logic);
        let store = Arc::new(store);
        Ok(Self { node: options.node, logic, disk, directory, log, store, snapshots })
    }

    /// Starts a shard with its snapshot, if it has one.
    pub fn shard(
        &self,
        shard: ShardId,
        snapshot: Option<&Path>,
    ) -> Result<RecoveringShard, StorageError> {
        let tree = self.store.fresh(shard)?;
        if let Some(path) = snapshot {
            SnapshotFile::open(&*self.disk, path)?.load(shard, &tree)?;
        }
        let timeline = self.logic.timeline(&|key| tree.get(key))?;
        let logic = self.logic.clone();
        let time = timeline.now();
        Ok(RecoveringShard { shard, logic, tree, timeline, time, withheld: Vec::new() })
    }

    /// Finishes a shard: the new node is its only member, and its log begins after the recovered
    /// state.
    pub async fn finish(&self, target: RecoveringShard) -> Result<RecoveredShard, StorageError> {
        let shard = target.shard;
        let tree = target.tree;
        let last = tree.meta().last_applied;
        let last = last.ok_or_else(|| StorageError::Damaged(format!("shard {shard} is empty")))?;
        let voters = vec![BTreeSet::from([self.node])];
        let alone = openraft::Membership::new_with_defaults(voters, []);
        let deleted = self.logic.node_keys(&*tree)?.into_iter().map(|key| (key, None)).collect();
        tree.commit(&deleted, None, Some(Membership::new(Some(last), alone)))?;
        self.snapshots.take(shard, &tree, None, &AtomicBool::new(false), || true)?;
        let mut log = ShardLog::open(&self.log, shard)?;
        log.save_vote(&Vote::new(last.leader_id.term + 1, self.node)).await?;
        log.purge(last).await?;
        Ok(RecoveredShard { shard, last: position(&last), time: target.time })
    }

    /// Writes everything to disk and unlocks the directory.
    pub fn close(self) -> io::Result<()> {
        self.store.close()?;
        let whole = self.log.close();
        drop(self.directory);
        if whole { Ok(()) } else { Err(io::Error::other("the log could not be written")) }
    }
}

/// Final position of a recovered shard.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecoveredShard {
    pub shard: ShardId,
    /// Position of the last entry.
    pub last: Position,
    /// Shard time at that entry.
    pub time: Timestamp,
}

/// Shard that is being recovered.
pub struct RecoveringShard {
    shard: ShardId,
    logic: Arc<dyn Logic>,
    tree: Arc<Tree>,
    timeline: Box<dyn Timeline>,
    /// Shard time at the last entry before the cut.
    time: Timestamp,
    /// The entries from the first one beyond the cut. They apply after all if the time is set back before the cut.
    withheld: Vec<Entry>,
}

impl RecoveringShard {
    /// Adds the next entry of the log, unless it is beyond `until`.
    pub fn entry(&mut self, bytes: &[u8], until: CutOff) -> Result<(), StorageError> {
        self.take(&codec::decode::<Entry>(bytes)?, until)
    }

    /// Does the same for an entry of an increment. Its first entries may be in the backup too.
    pub fn later_entry(&mut self, bytes: &[u8], until: CutOff) -> Result<(), StorageError> {
        let entry = codec::decode::<Entry>(bytes)?;
        let next = self.tree.next_index() + self.withheld.len() as u64;
        if entry.log_id.index() < next { Ok(()) } else { self.take(&entry, until) }
    }

    /// Returns the records after the entries so far.
    pub fn records(&self) -> View {
        View(self.tree.clone())
    }

    /// Writes records without a log entry.
    pub fn write(&self, writes: &Overlay) -> Result<(), StorageError> {
        self.tree.commit(writes, None, None)?;
        self.tree.flush_if_full()
    }

    /// Takes the log position of the replica whose records were written, so that the new log continues it.
    pub fn continue_after(&self, replica: &AppliedReplica) -> Result<(), StorageError> {
        self.tree.commit(&Overlay::new(), replica.last_applied(), None)
    }

    pub(crate) fn take(&mut self, entry: &Entry, until: CutOff) -> Result<(), StorageError> {
        if let Some(payload) = payload_of(entry) {
            self.timeline.advance(payload)?;
        }
        let time = self.timeline.now();
        if matches!(until, CutOff::Time(latest) if time > latest) {
            self.withheld.push(entry.clone());
            return Ok(());
        }
        // A clock was ahead for these entries. Without them, the restore would stop before the requested time.
        for earlier in std::mem::take(&mut self.withheld) {
            self.apply(&earlier)?;
        }
        self.time = time;
        self.apply(entry)
    }

    /// Applies one log entry.
    ///
    /// Decision: each entry has a transaction of its own. One entry of an import writes thousands of records,
    /// so a shared transaction could grow very large. The tree collects small commits into batches of a
    /// bounded size.
    fn apply(&self, entry: &Entry) -> Result<(), StorageError> {
        let shard = self.shard;
        let next = self.tree.next_index();
        if entry.log_id.index() != next {
            return Err(StorageError::Damaged(format!(
                "log entry {next} of shard {shard} is missing"
            )));
        }
        let mut transaction = Transaction::new(&*self.tree);
        if let Some(payload) = payload_of(entry) {
            payload.require_version(NEWEST)?;
            // The reply is not needed.
            drop(self.logic.apply(&mut transaction, payload)?);
        }
        self.tree.commit(&transaction.finish().writes, Some(entry.log_id), None)?;
        self.tree.flush_if_full()
    }
}
