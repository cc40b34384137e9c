//! The records that a stopped node has applied, read from its database without replaying its log. A migration needs
//! them in this way, because the program lacks the rules of the entries.
//!
//! Invariant: the directory is never modified, so that the old program can still use it. raft-engine and sled write to
//! their files when they open them, so they open a copy.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use openraft::EntryPayload;

use crate::backup::archive::Position;
use crate::data_directory::CLEAN;
use crate::dispute::Disputes;
use crate::files::{Disk, RealDisk};
use crate::log::Log;
use crate::log::store::ShardLog;
use crate::raft::position;
pub use crate::raft::{LogId, Membership};
use crate::recovery::CACHE_BYTES;
use crate::stopped_node::Scratch;
use crate::tree::store::Store;
use crate::tree::{ConvertMeta, Tree};
use crate::{OpenError, Options, View};

/// The database and the log in the copy of a data directory.
pub struct StoppedDatabase {
    log: Arc<Log>,
    store: Store,
    convert_meta: ConvertMeta,
    _copy: Scratch,
}

impl StoppedDatabase {
    /// Checks whether the node of a directory has closed its log and its database at its last stop.
    pub fn was_closed(dir: &Path) -> bool {
        dir.join(CLEAN).exists()
    }

    /// Copies the files of a locked directory into `scratch`, which is removed on drop.
    pub fn open(
        options: &Options,
        scratch: &Path,
        convert_meta: ConvertMeta,
    ) -> Result<Self, OpenError> {
        let dir = &options.data_dir;
        let copy = Scratch::copy_of(dir, &["log", "state"], scratch)?;
        let disk: Arc<dyn Disk> = Arc::new(RealDisk);
        let of_copy = Options { data_dir: scratch.into(), ..options.clone() };
        let log = Log::open(&of_copy, Self::was_closed(dir), &disk, &Arc::default());
        let log = log.map_err(|error| OpenError::unusable(dir, error))?;
        let store = Store::open(&scratch.join("state"), CACHE_BYTES, options.shards)
            .map_err(|error| OpenError::unusable(scratch, error))?;
        Ok(Self { log: Arc::new(log), store, convert_meta, _copy: copy })
    }

    /// Opens the replica of a shard. Call it once for each shard.
    pub fn replica(&self, shard: ShardId) -> Result<AppliedReplica, StorageError> {
        self.store.convert_meta(shard, self.convert_meta)?;
        let findings = Disputes::open(self.log.clone(), shard)?.findings();
        Ok(AppliedReplica {
            is_disputed: !findings.sides().is_empty() || !findings.losers().is_empty(),
            tree: self.store.tree(shard)?,
            log: ShardLog::open(&self.log, shard)?,
        })
    }
}

impl Drop for StoppedDatabase {
    fn drop(&mut self) {
        // The threads of both must not write into the copy while it is removed.
        drop(self.store.close());
        self.log.close();
    }
}

/// The applied records of one shard on a stopped node, and its log.
pub struct AppliedReplica {
    /// True if the node knows of replicas that differ, or that have lost a decision and still exist.
    pub is_disputed: bool,
    tree: Arc<Tree>,
    log: ShardLog,
}

impl AppliedReplica {
    /// Returns the last applied entry; `None` without a replica.
    pub fn applied(&self) -> Option<Position> {
        self.last_applied().as_ref().map(position)
    }

    /// The database may still have the records of a replica whose removal has begun.
    pub(crate) fn last_applied(&self) -> Option<LogId> {
        self.tree.meta().last_applied.filter(|_| !self.log.is_removal_pending())
    }

    /// Returns the voters at the last applied entry; during a change, those before and after it.
    pub fn voters(&self) -> Vec<BTreeSet<u64>> {
        self.tree.meta().membership.membership().get_joint_config().clone()
    }

    /// Checks whether the node once had entries that it has deleted with its replica, and not received again.
    pub fn has_lost_entries(&self) -> bool {
        self.log.lacks_earlier_entries()
    }

    /// Checks whether a snapshot has replaced an entry after a position.
    pub fn has_purged_after(&self, applied: Position) -> bool {
        self.log.purged().is_some_and(|purged| purged.index() > applied.index)
    }

    /// Lists the entries after a position that change the records or the members.
    pub fn changes_after(&self, applied: Position) -> Result<Vec<Position>, StorageError> {
        const CHUNK: u64 = 1000;
        let end = self.log.last().map_or(0, |last| last.index() + 1);
        let mut changes = Vec::new();
        for from in (applied.index + 1..end).step_by(CHUNK as usize) {
            let mut entries = self.log.entries(from, from + CHUNK)?;
            entries.retain(|entry| !matches!(entry.payload, EntryPayload::Blank));
            changes.extend(entries.iter().map(|entry| position(&entry.log_id)));
        }
        Ok(changes)
    }

    /// Returns the size of all records.
    pub fn bytes(&self) -> u64 {
        self.tree.bytes()
    }

    /// Verifies all records against the digest of the tree, and returns them.
    pub fn verified_records(&self) -> Result<View, StorageError> {
        self.tree.verify()?;
        Ok(View(self.tree.clone()))
    }
}
