//! Recovery of shards into the data directory of a new cluster of one node. The source is a snapshot
//! and a log for each shard. They come from a backup, or from the directory of a node whose peers are
//! lost.
//!
//! Invariant: the new node is the only member of each shard, so no node of the old cluster can take
//! part. Its vote has a later term than any vote of the old node.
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
use janua_base::transaction::Transaction;
use janua_base::version::NEWEST;
use openraft::EntryPayload;
use openraft::storage::RaftLogStorage;

use super::data_directory::DataDirectory;
use super::error::OpenError;
use super::files::{Disk, RealDisk};
use super::log::Log;
use super::log::store::ShardLog;
use super::payload::payload_of;
use super::raft::{Entry, LogId, Membership, Vote, position};
use super::snapshot::{SnapshotFile, Snapshots, snapshot_timeline};
use super::tree::Tree;
use super::tree::store::Store;
use super::{Logic, Options, Timeline, View};
use crate::backup::archive::Position;

/// Maximum number of entries in one batch.
const RUN: usize = 512;

/// Point at which the log of a shard is cut off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CutOff {
    /// End of the log.
    End,
    /// First entry that is later than this time.
    Time(Timestamp),
    /// Last index to include.
    Index(u64),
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
        let store = Store::open(&state, options.cache_bytes, options.shards)
            .map_err(|error| OpenError::unusable(&state, error))?;
        let (logic, store) = (Arc::new(logic), Arc::new(store));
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
        let (logic, time) = (self.logic.clone(), timeline.now());
        Ok(RecoveringShard { shard, logic, tree, timeline, time, run: Vec::new(), is_cut: false })
    }

    /// Finishes a shard: the new node is its only member, and its log begins after the recovered
    /// state.
    pub async fn finish(
        &self,
        mut target: RecoveringShard,
    ) -> Result<RecoveredShard, StorageError> {
        target.apply_run()?;
        let (shard, tree) = (target.shard, target.tree);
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
    run: Vec<Entry>,
    is_cut: bool,
}

impl RecoveringShard {
    /// Adds the next entry of the log, unless it is beyond `until`.
    pub fn entry(&mut self, bytes: &[u8], until: CutOff) -> Result<(), StorageError> {
        self.take(codec::decode(bytes)?, until)
    }

    /// Returns the records, instead of finishing the shard.
    pub fn into_records(mut self) -> Result<View, StorageError> {
        self.apply_run()?;
        Ok(View(self.tree))
    }

    fn take(&mut self, entry: Entry, until: CutOff) -> Result<(), StorageError> {
        if let Some(payload) = payload_of(&entry) {
            self.timeline.advance(payload)?;
        }
        let time = self.timeline.now();
        self.is_cut |= match until {
            CutOff::End => false,
            CutOff::Time(latest) => time > latest,
            CutOff::Index(last) => entry.log_id.index() > last,
        };
        if self.is_cut {
            return Ok(());
        }
        self.time = time;
        self.run.push(entry);
        if self.run.len() == RUN { self.apply_run() } else { Ok(()) }
    }

    fn apply_run(&mut self) -> Result<(), StorageError> {
        let Some(last) = self.run.last().map(|entry| entry.log_id) else { return Ok(()) };
        let next = self.tree.next_index();
        if self.run[0].log_id.index() != next {
            let shard = self.shard;
            return Err(StorageError::Damaged(format!(
                "log entry {next} of shard {shard} is missing"
            )));
        }
        let mut transaction = Transaction::new(&*self.tree);
        for entry in self.run.drain(..) {
            if let Some(payload) = payload_of(&entry) {
                payload.require_version(NEWEST)?;
                // The replies are not needed.
                drop(self.logic.apply(&mut transaction, payload)?);
            }
        }
        self.tree.commit(&transaction.finish().writes, Some(last), None)?;
        self.tree.flush_if_full()
    }
}

/// Data of a shard in the directory of a stopped node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecoverableShard {
    pub shard: ShardId,
    /// Last entry that this node knew to be acknowledged by a quorum.
    pub committed: Option<Position>,
    /// Last entry of this node.
    pub last: Position,
    /// Shard time at the last entry.
    pub time: Timestamp,
    /// Last entry before the replica was removed from the group, unless it has caught up since.
    pub held: Option<Position>,
    /// Voters as known by this node; during a change, those before and after it.
    pub voters: Vec<BTreeSet<u64>>,
}

impl RecoverableShard {
    /// Checks whether a node votes.
    pub fn has_voter(&self, node: u64) -> bool {
        self.voters.iter().any(|voters| voters.contains(&node))
    }
}

/// Data directory of a stopped node, opened for reading.
pub struct RecoverySource {
    logic: Box<dyn Logic>,
    log: Arc<Log>,
    snapshots: Snapshots,
    _directory: DataDirectory,
}

impl RecoverySource {
    /// Locks and opens the directory. A torn last write is truncated from the log, as at any start.
    pub fn open(options: &Options, logic: impl Logic) -> Result<Self, OpenError> {
        let disk: Arc<dyn Disk> = Arc::new(RealDisk);
        let directory = DataDirectory::open_present(&disk, &options.data_dir, options.shards)?;
        let log = Arc::new(Log::open(options, false, &disk, &Arc::default())?);
        let snapshots = Snapshots::open(&disk, &options.data_dir)?;
        Ok(Self { logic: Box::new(logic), log, snapshots, _directory: directory })
    }

    /// Returns the data of a shard; `None` if this node is not a member of its group.
    pub async fn inspect(&self, shard: ShardId) -> Result<Option<RecoverableShard>, StorageError> {
        let mut log = ShardLog::open(&self.log, shard)?;
        // The replica's removal has begun, and any start would continue it.
        if log.is_removal_pending() {
            return Ok(None);
        }
        let snapshot = self.snapshots.current(shard)?;
        let timeline = snapshot_timeline(&*self.logic, shard, snapshot.as_ref())?;
        let (mut covered, mut summary) = (None, ShardSummary { timeline, voters: Vec::new() });
        if let Some(snapshot) = snapshot {
            let meta = snapshot.meta(shard)?;
            covered = meta.last_log_id;
            summary.voters = meta.last_membership.membership().get_joint_config().clone();
        }
        let committed = log.read_committed().await?.max(covered);
        let Some(last) = log.last().max(covered) else { return Ok(None) };
        summary.read_log(&log, covered.map_or(0, |covered| covered.index() + 1))?;
        let ShardSummary { timeline, voters } = summary;
        let held = log.held().filter(|held| *held > last);
        let (committed, held) = (committed.as_ref().map(position), held.as_ref().map(position));
        let (last, time) = (position(&last), timeline.now());
        Ok(Some(RecoverableShard { shard, committed, last, time, held, voters }))
    }

    /// Recovers a shard with all entries of this node. The last ones may not have been
    /// acknowledged, but this can no longer be determined.
    pub fn recover(
        &self,
        shard: ShardId,
        target: &RecoveryTarget,
    ) -> Result<RecoveringShard, StorageError> {
        let log = ShardLog::open(&self.log, shard)?;
        let snapshot = self.snapshots.current(shard)?.map(|_| self.snapshots.path(shard));
        let mut recovering = target.shard(shard, snapshot.as_deref())?;
        let mut next = recovering.tree.next_index();
        let last = log.last().map_or(0, |last: LogId| last.index());
        while next <= last {
            let entries = log.entries(next, next + RUN as u64)?;
            if entries.is_empty() {
                return Err(StorageError::Damaged(format!(
                    "log entry {next} of shard {shard} is no longer stored"
                )));
            }
            next += entries.len() as u64;
            for entry in entries {
                recovering.take(entry, CutOff::End)?;
            }
        }
        Ok(recovering)
    }
}

/// Time and voters of a shard, read from its snapshot and log.
struct ShardSummary {
    timeline: Box<dyn Timeline>,
    voters: Vec<BTreeSet<u64>>,
}

impl ShardSummary {
    /// Updates the summary with the log entries from an index on.
    fn read_log(&mut self, log: &ShardLog, from: u64) -> Result<(), StorageError> {
        let mut next = from;
        let last = log.last().map_or(0, |last: LogId| last.index());
        while next <= last {
            let entries = log.entries(next, next + RUN as u64)?;
            if entries.is_empty() {
                break;
            }
            next += entries.len() as u64;
            for entry in entries {
                match entry.payload {
                    EntryPayload::Blank => {}
                    EntryPayload::Normal(payload) => self.timeline.advance(&payload)?,
                    EntryPayload::Membership(members) => {
                        self.voters = members.get_joint_config().clone();
                    }
                }
            }
        }
        Ok(())
    }
}
