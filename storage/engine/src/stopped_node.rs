//! The replicas in the data directory of a stopped node, for a backup or a recovery. Each is read as a snapshot and the
//! sound log entries after it. A database that is ahead of them becomes the snapshot, if its digest is right.
//!
//! Invariant: the directory is never modified, because it may be the last copy of the data. raft-engine and
//! sled write to their files when they open them, so they open a copy.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use openraft::EntryPayload;

use crate::backup::archive::Position;
use crate::data_directory::{CLEAN, lock_for_reading};
use crate::dispute::Disputes;
use crate::files::{Disk, RealDisk, private_dir};
use crate::log::store::ShardLog;
use crate::log::{Log, tail};
use crate::raft::{Entry, LogId, position};
use crate::recovery::{CACHE_BYTES, CutOff, RecoveringShard, RecoveryTarget};
use crate::snapshot::{SnapshotFile, Snapshots, snapshot_timeline};
use crate::tree::Tree;
use crate::tree::store::Store;
use crate::{Findings, Logic, OpenError, Options};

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
    /// Differences between the replicas, as known by this node.
    pub findings: Findings,
    /// True if its log or snapshot is damaged. The node may then have had later entries.
    pub is_damaged: bool,
}

impl RecoverableShard {
    /// Checks whether a node votes.
    pub fn has_voter(&self, node: u64) -> bool {
        self.voters.iter().any(|voters| voters.contains(&node))
    }
}

/// The sound files of a shard.
#[derive(Clone)]
pub struct StoppedReplica {
    pub summary: RecoverableShard,
    pub(crate) snapshot: Option<SnapshotFile>,
    /// Position of the snapshot, and the shard time there.
    pub(crate) start: Option<LogId>,
    pub(crate) start_time: Timestamp,
    log: Option<ShardLog>,
}

impl StoppedReplica {
    /// Applies all entries. The last ones may not have been acknowledged, but this can no longer be determined.
    pub fn recover(&self, target: &RecoveryTarget) -> Result<RecoveringShard, StorageError> {
        let snapshot = self.snapshot.as_ref().map(SnapshotFile::path);
        let mut recovering = target.shard(self.summary.shard, snapshot)?;
        self.visit_entries(|entry| recovering.take(&entry, CutOff::End))?;
        Ok(recovering)
    }

    /// Visits the entries from the snapshot to the last one.
    pub(crate) fn visit_entries(
        &self,
        mut visit: impl FnMut(Entry) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let mut previous = self.start;
        while previous.as_ref().map(position) != Some(self.summary.last) {
            let unreadable = || StorageError::Io("the copy of the log cannot be read".into());
            let entry = entry_after(self.log.as_ref(), previous).ok_or_else(unreadable)?;
            previous = Some(entry.log_id);
            visit(entry)?;
        }
        Ok(())
    }
}

/// Locked data directory of a stopped node.
pub struct StoppedNode {
    /// The replica of each shard, in order; `None` if the node has no sound data of it.
    pub replicas: Vec<Option<StoppedReplica>>,
    _copy: Scratch,
    _lock: Option<File>,
}

impl StoppedNode {
    /// Copies the files into the directory `scratch`, and verifies them. That directory is removed on drop.
    pub fn open(options: &Options, logic: &dyn Logic, scratch: &Path) -> Result<Self, OpenError> {
        let dir = &options.data_dir;
        let lock = lock_for_reading(dir)?;
        let copy = Scratch::copy_of(dir, &["log", "snapshots", "state"], scratch)?;
        let of_copy = Options { data_dir: scratch.into(), ..options.clone() };
        let is_clean = dir.join(CLEAN).exists();
        let files = CopiedFiles::open(&of_copy, is_clean)?;
        let mut replicas = Vec::new();
        for shard in (0..options.shards).map(ShardId) {
            let replica = files.replica(shard, logic);
            replicas.push(replica.map_err(|error| OpenError::unusable(scratch, error))?);
        }
        // After a crash, an empty database is no damage: a small node may have its writes only in the log.
        let is_usable = |replica: &StoppedReplica| !is_clean || files.has_records(replica);
        if files.is_log_cut && !replicas.iter().flatten().any(is_usable) {
            let problem =
                "its log is damaged, and it has no sound database or snapshot: restore a backup";
            return Err(OpenError::unusable(dir, problem));
        }
        // The snapshots have all that is needed of the database, which may be too damaged to close.
        drop(files.store.close());
        drop(fs::remove_dir_all(scratch.join("state")));
        Ok(Self { replicas, _copy: copy, _lock: lock })
    }
}

/// Log, snapshots and database in the copy of a directory.
struct CopiedFiles {
    log: Arc<Log>,
    /// True if the log did not open, and now ends before its damage.
    is_log_cut: bool,
    snapshots: Snapshots,
    store: Store,
}

impl CopiedFiles {
    fn open(options: &Options, is_clean: bool) -> Result<Self, OpenError> {
        let disk: Arc<dyn Disk> = Arc::new(RealDisk);
        let dir = &options.data_dir;
        let unusable = |error: io::Error| OpenError::unusable(dir, error);
        let open_log = |is_clean| Log::open(options, is_clean, &disk, &Arc::default());
        let mut log = open_log(is_clean);
        let is_log_cut = matches!(log, Err(OpenError::LogDamaged { .. }));
        if is_log_cut {
            // After a crash, a shard with few writes has them only in the log.
            tail::cut_at_damage(&*disk, &dir.join("log")).map_err(unusable)?;
            log = open_log(false);
        }
        if matches!(log, Err(OpenError::LogDamaged { .. })) {
            fs::remove_dir_all(dir.join("log")).map_err(unusable)?;
            log = open_log(false);
        }
        let log = Arc::new(log?);
        let snapshots = Snapshots::open(&disk, dir)?;
        let store =
            Store::open(&dir.join("state"), CACHE_BYTES, options.shards).map_err(unusable)?;
        Ok(Self { log, is_log_cut, snapshots, store })
    }

    fn replica(
        &self,
        shard: ShardId,
        logic: &dyn Logic,
    ) -> Result<Option<StoppedReplica>, StorageError> {
        let log = ShardLog::open(&self.log, shard).ok();
        let whole_log = log.as_ref().filter(|_| !self.is_log_cut);
        // The replica's removal has begun, and any start would continue it.
        if whole_log.is_some_and(ShardLog::is_removal_pending) {
            return Ok(None);
        }
        let snapshot = self.snapshots.current(shard)?.filter(|file| file.is_sound(shard));
        let replica = self.follow_log(shard, logic, snapshot, log.as_ref())?;
        // After a crash, the database may still have the records of a removed replica.
        if whole_log.is_some_and(ShardLog::lacks_earlier_entries) {
            return Ok(replica);
        }
        let next = replica.as_ref().map_or(0, |replica| replica.summary.last.index + 1);
        let snapshot = match self.snapshot_of_database(shard, next) {
            Ok(None) | Err(StorageError::Damaged(_)) => return Ok(replica),
            snapshot => snapshot?,
        };
        let mut replica = self.follow_log(shard, logic, snapshot, log.as_ref())?;
        if let Some(replica) = &mut replica {
            replica.summary.is_damaged = true;
        }
        Ok(replica)
    }

    /// Checks whether a replica has more than the beginning of its log.
    fn has_records(&self, replica: &StoppedReplica) -> bool {
        let is_sound = |tree: Arc<Tree>| tree.bytes() > 0 && tree.verify().is_ok();
        replica.snapshot.is_some() || self.store.tree(replica.summary.shard).is_ok_and(is_sound)
    }

    /// Writes a snapshot, if the database has applied this entry. A wrong digest is damage.
    fn snapshot_of_database(
        &self,
        shard: ShardId,
        min_index: u64,
    ) -> Result<Option<SnapshotFile>, StorageError> {
        let tree = self.store.tree(shard)?;
        if tree.next_index() <= min_index {
            return Ok(None);
        }
        let (_, file) =
            self.snapshots.take(shard, &tree, None, &AtomicBool::new(false), || true)?;
        Ok(Some(file))
    }

    /// Reads the log from a snapshot on, as far as it is sound.
    fn follow_log(
        &self,
        shard: ShardId,
        logic: &dyn Logic,
        snapshot: Option<SnapshotFile>,
        log: Option<&ShardLog>,
    ) -> Result<Option<StoppedReplica>, StorageError> {
        let mut timeline = snapshot_timeline(logic, shard, snapshot.as_ref())?;
        let mut start = None;
        let mut voters = Vec::new();
        if let Some(snapshot) = &snapshot {
            let meta = snapshot.meta(shard)?;
            start = meta.last_log_id;
            voters = meta.last_membership.membership().get_joint_config().clone();
        }
        let mut last = start;
        let start_time = timeline.now();
        while let Some(entry) = entry_after(log, last) {
            last = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank => {}
                EntryPayload::Normal(payload) => timeline.advance(&payload)?,
                EntryPayload::Membership(members) => voters = members.get_joint_config().clone(),
            }
        }
        let Some(last) = last else { return Ok(None) };
        let summary = RecoverableShard {
            shard,
            committed: log.and_then(ShardLog::committed).max(start).as_ref().map(position),
            last: position(&last),
            time: timeline.now(),
            held: log.and_then(ShardLog::held).filter(|held| *held > last).as_ref().map(position),
            voters,
            findings: Disputes::open(self.log.clone(), shard)?.findings(),
            is_damaged: self.is_log_cut || log.and_then(ShardLog::last) != Some(last),
        };
        Ok(Some(StoppedReplica { summary, snapshot, start, start_time, log: log.cloned() }))
    }
}

/// Reads the next entry, if it is sound. A cut log may end with entries that a later leader has replaced.
fn entry_after(log: Option<&ShardLog>, previous: Option<LogId>) -> Option<Entry> {
    let next = previous.map_or(0, |id| id.index() + 1);
    log?.entries(next, next + 1).ok()?.pop().filter(|entry| Some(entry.log_id) > previous)
}

/// A directory that is removed on drop.
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    /// Copies these subdirectories of `dir` to `path`.
    pub(crate) fn copy_of(dir: &Path, names: &[&str], path: &Path) -> Result<Self, OpenError> {
        Self::copy(dir, names, path).map_err(|error| {
            if error.kind() == io::ErrorKind::StorageFull {
                return OpenError::unusable(path, error);
            }
            OpenError::unusable(dir, format!("its copy in {} has failed: {error}", path.display()))
        })
    }

    fn copy(dir: &Path, names: &[&str], path: &Path) -> io::Result<Self> {
        // An interrupted command may have left its copy.
        drop(fs::remove_dir_all(path));
        let scratch = Self(path.into());
        for name in names {
            if dir.join(name).try_exists()? {
                copy_directory(&dir.join(name), &path.join(name))?;
            }
        }
        Ok(scratch)
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        drop(fs::remove_dir_all(&self.0));
    }
}

/// Copies the regular files without their permissions, which may forbid writing.
fn copy_directory(from: &Path, to: &Path) -> io::Result<()> {
    private_dir(to)?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        let kind = entry.file_type()?;
        let target = to.join(entry.file_name());
        if kind.is_dir() {
            copy_directory(&entry.path(), &target)?;
        } else if kind.is_file() {
            io::copy(&mut File::open(entry.path())?, &mut File::create_new(target)?)?;
        }
    }
    Ok(())
}
