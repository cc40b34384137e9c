//! The records of one shard in a sled tree. The tree is never the only copy of any data. If a checksum is wrong,
//! the read fails, and the tree is rebuilt from snapshot and log.
//!
//! A write takes two steps. [`Tree::commit`] adds it to `pending` in memory, where readers see it at once.
//! `write_batch` later writes many commits to sled together.
//!
//! Invariant: records, `last_applied`, membership and digest are written to sled in one batch. Otherwise a crash
//! could leave records that do not match `last_applied`, and the restart would skip entries or apply them twice. A
//! snapshot starts only after that batch is written.
//!
//! Invariant: a tree is marked as damaged or retired before any of its data is removed, and a read is valid only if
//! the mark is absent afterwards. Otherwise a reader could take a removed record, such as a lockout, for one that
//! never existed. The exception is a tree that a newer snapshot has replaced: it keeps its data until its last
//! reader drops it.

mod batch;
mod block;
mod cache;
mod cleaner;
pub mod comparison;
pub mod digest;
mod entry;
mod journal;
mod kinds;
mod meta;
mod mirror;
mod online_verification;
mod pending;
mod sections;
pub mod store;
mod stored;
mod verify;
mod visit;
mod walk;
mod watchdog;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use janua_base::dependencies::Watches;
use parking_lot::{Mutex, RwLock};
use sled::IVec;
use tokio::sync::Notify;

use self::batch::Batch;
use self::cache::{RecordCache, TreeCache};
use self::cleaner::Cleaner;
use self::comparison::Comparison;
use self::digest::Digest;
use self::journal::{Deferred, Destinations, JOURNAL, Journal};
pub use self::meta::{ConvertMeta, Meta};
use self::meta::{META, read_meta, record_bytes, write_meta};
use self::mirror::Mirror;
use self::online_verification::OnlineVerification;
use self::pending::Pending;
use self::sections::{SectionSums, UnverifiedSections};
use self::store::{Store, guarded};
use self::stored::ChangedBlocks;
pub use self::walk::{RangeWalk, Walk};
use janua_base::error::StorageError;
use janua_base::ids::ShardId;

use super::Classify;
use super::raft::{LogId, Membership, SnapshotMeta};
use super::space::Space;
use super::threads::give_way;

/// Maximum time that a batch waits for background work to release its lock. That work has a low priority, and can
/// be descheduled while it holds the lock. A longer wait would delay all writes of the shard.
const MAX_BATCH_WAIT: Duration = Duration::from_millis(2);

/// Key and value.
pub type Record = (Vec<u8>, Vec<u8>);

/// New value of each key; `None` removes it.
pub type Writes = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

#[derive(Default)]
struct Progress {
    meta: Meta,
    /// True if commits have happened since the last batch was written to sled.
    ahead: bool,
    blocks: ChangedBlocks,
    journal: Journal,
    /// Changes of the sums of events since the last batch.
    section_changes: SectionSums,
    ranges: Vec<Weak<Mutex<Walk>>>,
    verification: Option<OnlineVerification>,
}

/// The records of a shard. A rebuild or an installed snapshot replaces the whole `Tree` with a new one.
pub struct Tree {
    shard: ShardId,
    records: RwLock<sled::Tree>,
    classify: Classify,
    cache: TreeCache,
    /// Cache of which kinds of records exist and which are absent.
    kinds: TreeCache,
    cleaner: Arc<Cleaner>,
    pending: Pending,
    pub watches: Watches,
    deferred: RwLock<Deferred>,
    unverified: UnverifiedSections,
    progress: Mutex<Progress>,
    /// Lock that blocks batches, but not commits. Take it after `progress`; the opposite order can deadlock. During
    /// a move to another database it contains the copy there, which receives each batch too.
    batches: Mutex<Option<Mirror>>,
    /// This field and the next three copy values from `progress`, so that readers need not wait for a commit.
    next_index: AtomicU64,
    term: AtomicU64,
    bytes: AtomicU64,
    saved_bytes: AtomicU64,
    pub comparison: Mutex<Comparison>,
    space: Arc<Space>,
    damage: OnceLock<String>,
    damaged: Notify,
    /// Database from which the last reader removes this tree. It is set when a newer tree replaces an intact one.
    replaced_in: OnceLock<Weak<Store>>,
}

impl Drop for Tree {
    fn drop(&mut self) {
        if let Some(store) = self.replaced_in.get().and_then(Weak::upgrade) {
            store.drop_tree(self);
        }
    }
}

impl Tree {
    /// Opens a tree; a new one is empty.
    fn open(
        shard: ShardId,
        records: sled::Tree,
        cache: &Arc<RecordCache>,
        cleaner: Arc<Cleaner>,
        journal_bytes: usize,
        classify: Classify,
    ) -> Result<Self, StorageError> {
        let stored = guarded(|| records.get(META))?;
        let (meta, blocks) = match stored {
            Some(stored) => read_meta(shard, stored)?,
            None if guarded(|| Ok(records.is_empty()))? => Default::default(),
            None => {
                return Err(StorageError::Damaged(format!("no head in tree of shard {shard}")));
            }
        };
        let next_index = AtomicU64::new(meta.next_index());
        let term = AtomicU64::new(meta.term());
        let bytes = AtomicU64::new(meta.bytes);
        let saved_bytes = AtomicU64::new(meta.saved_bytes);
        let (pending, space, damage, damaged) = Default::default();
        let kinds = TreeCache::new(cache);
        let cache = TreeCache::new(cache);
        let (journal, deferred) = Journal::open(&records, blocks, journal_bytes, &cache)?;
        let mut comparison = Comparison::default();
        comparison.advance(&meta);
        let progress = Mutex::new(Progress { meta, journal, ..Progress::default() });
        Ok(Self {
            shard,
            records: RwLock::new(records),
            classify,
            cache,
            kinds,
            cleaner,
            pending,
            watches: Watches::default(),
            deferred: RwLock::new(deferred),
            unverified: UnverifiedSections::default(),
            progress,
            batches: Mutex::default(),
            next_index,
            term,
            bytes,
            saved_bytes,
            comparison: Mutex::new(comparison),
            space,
            damage,
            damaged,
            replaced_in: OnceLock::new(),
        })
    }

    /// Returns the name of the sled tree.
    pub fn name(&self) -> IVec {
        self.records.read().name()
    }

    pub fn meta(&self) -> Meta {
        self.progress.lock().meta.clone()
    }

    /// Checks whether a node is the only voter, according to the applied entries.
    pub fn is_of_one_voter(&self, node: u64) -> bool {
        self.progress.lock().meta.membership.voter_ids().eq([node])
    }

    /// Returns once damage was detected.
    pub async fn damaged(&self) {
        loop {
            let notified = self.damaged.notified();
            if self.damage.get().is_some() {
                return;
            }
            notified.await;
        }
    }

    /// Returns the detected damage, if any.
    pub fn damage(&self) -> Option<&str> {
        self.damage.get().map(String::as_str)
    }

    /// Rejects all further writes, and the reads unless `replaced_in` is set. Returns once no commit is running.
    pub fn retire(&self, why: &str) {
        let _no_commit_or_chunk = (self.progress.lock(), self.batches.lock());
        self.watches.close();
        // An earlier damage has the same effect.
        drop(self.damage.set(format!("tree of shard {}: {why}", self.shard)));
        self.damaged.notify_waiters();
    }

    fn check_usable(&self) -> Result<(), StorageError> {
        self.damage().map_or(Ok(()), |damage| Err(StorageError::Damaged(damage.into())))
    }

    /// Checks whether the tree was replaced, and keeps its records for its remaining readers.
    pub fn is_kept_for_readers(&self) -> bool {
        self.replaced_in.get().is_some()
    }

    fn check_readable(&self) -> Result<(), StorageError> {
        match self.check_usable() {
            Err(_) if self.is_kept_for_readers() => Ok(()),
            checked => checked,
        }
    }

    /// Checks whether no entry was ever applied.
    pub fn is_fresh(&self) -> bool {
        self.progress.lock().meta.last_applied.is_none()
    }

    /// Returns the index of the next entry to apply.
    pub fn next_index(&self) -> u64 {
        self.next_index.load(Ordering::Acquire)
    }

    /// Returns the term of the last applied entry.
    pub fn term(&self) -> u64 {
        self.term.load(Ordering::Acquire)
    }

    /// Returns the size of all records in a snapshot without compression.
    pub fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Returns the size of all records in the database, after compression.
    pub fn stored_bytes(&self) -> u64 {
        self.bytes().saturating_sub(self.saved_bytes.load(Ordering::Relaxed))
    }

    /// True if the disk has room for the pending writes. Until then they stay in memory.
    pub fn has_room(&self) -> bool {
        self.space.has_room(self.pending.disk_bytes())
    }

    /// Makes the writes of a run of entries visible, together with its log position. They stay in memory until the
    /// next batch, unless too much is pending. A crash loses nothing, because the log has the entries.
    pub fn commit(
        &self,
        writes: &Writes,
        last_applied: Option<LogId>,
        membership: Option<Membership>,
    ) -> Result<(), StorageError> {
        let mut progress = self.progress.lock();
        self.check_usable()?;
        let mut digest = progress.meta.digest;
        let mut bytes = progress.meta.bytes;
        let mut verified = progress
            .verification
            .as_ref()
            .map_or_else(Digest::default, |verification| verification.sum);
        let mut run = Vec::with_capacity(writes.len());
        for (key, value) in writes {
            if key.as_slice() <= META || key.as_slice() >= JOURNAL {
                return Err(StorageError::Damaged("a record under the tree's own key".into()));
            }
            // Find the old value: the size and the digest must subtract it.
            let shared_key = IVec::from(key.as_slice());
            let pending = self.pending.get(key);
            // A new value for a cached record goes to the journal, and needs no block.
            let cached = value.as_ref().and_then(|_| self.cache.peek(key));
            let block;
            let before = match (&pending, &cached) {
                (Some(write), _) => write.as_deref(),
                (None, Some(record)) => record.value(),
                (None, None) => {
                    block = progress.blocks.find(self, &shared_key)?;
                    block.as_ref().and_then(|block| block.get(key))
                }
            };
            bytes = (bytes + record_bytes(key, value.as_deref()))
                .saturating_sub(record_bytes(key, before));
            let before_hash = before.map(|value| digest::hash(key, value));
            before_hash.into_iter().for_each(|hash| digest.remove(hash));
            // A running iteration, such as a snapshot, must still return the old value.
            progress.ranges.retain(|range| {
                range.upgrade().map(|walk| walk.lock().save(key, before)).is_some()
            });
            let now = value.as_ref().map(|value| digest::hash(key, value));
            if let Some(verification) = &progress.verification {
                verification.follow(&mut verified, key, before_hash, now);
            }
            now.into_iter().for_each(|hash| digest.add(hash));
            if let Some(prefix) = self.section_of(key) {
                self.verify_sections(key, key)?;
                let change = now.unwrap_or(0).wrapping_sub(before_hash.unwrap_or(0));
                progress.section_changes.of(prefix).add(change);
            }
            run.push((shared_key, value.as_deref().map(IVec::from)));
        }
        // Invalidate cached results before the new values become visible. Otherwise a token check could still
        // succeed from the cache after another request has seen the revocation.
        self.watches.change(writes.keys(), || self.pending.add(run));
        let meta = &mut progress.meta;
        (meta.digest, meta.bytes) = (digest, bytes);
        self.bytes.store(bytes, Ordering::Relaxed);
        meta.last_applied = last_applied.or(meta.last_applied);
        self.term.store(meta.term(), Ordering::Release);
        self.next_index.store(meta.next_index(), Ordering::Release);
        self.comparison.lock().advance(meta);
        if let Some(membership) = membership {
            meta.membership = membership;
        }
        progress.ahead = true;
        if let Some(verification) = &mut progress.verification {
            verification.sum = verified;
        }
        if self.pending.is_overfull(progress.blocks.bytes()) && self.has_room() {
            self.write_down(&mut progress)?;
        }
        Ok(())
    }

    /// Writes all pending data to sled.
    pub fn flush(&self) -> Result<(), StorageError> {
        let mut progress = self.progress.lock();
        self.check_usable()?;
        self.write_down(&mut progress)
    }

    /// Writes the pending data to sled if it is enough for a batch, and no background work delays it.
    pub fn flush_if_full(&self) -> Result<(), StorageError> {
        if !self.pending.is_full() || !self.has_room() {
            return Ok(());
        }
        let mut progress = self.progress.lock();
        self.check_usable()?;
        // If the lock is busy, the data stays pending, and the next run tries again.
        let Some(mut mirror) = self.batches.try_lock_for(MAX_BATCH_WAIT) else { return Ok(()) };
        self.write_batch(&mut progress, &mut mirror)
    }

    fn write_down(&self, progress: &mut Progress) -> Result<(), StorageError> {
        self.write_batch(progress, &mut self.batches.lock())
    }

    fn write_batch(
        &self,
        progress: &mut Progress,
        mirror: &mut Option<Mirror>,
    ) -> Result<(), StorageError> {
        if !progress.ahead {
            return Ok(());
        }
        // Work on copies of the journal and the metadata. They replace the originals only after sled has accepted
        // the batch.
        let mut journal = progress.journal.clone();
        let Destinations { direct, changes } = self.divide_pending(&mut journal);
        let mut meta = progress.meta.clone();
        let changed = std::mem::take(&mut progress.blocks);
        let (mut batch, blocks) = self.merge(&direct, changed, &mut meta.saved_bytes)?;
        journal.append(&changes, &mut batch);
        self.write_sums(&progress.section_changes, &mut batch)?;
        batch.insert(META, write_meta(&meta, journal.blocks.clone())?);
        // A failure of the copy ends only the move to the other database.
        mirror.take_if(|mirror| mirror.apply(&batch).is_err());
        self.guard(|| batch.apply_to(&self.records.read()))?;
        self.saved_bytes.store(meta.saved_bytes, Ordering::Relaxed);
        (progress.journal, progress.meta) = (journal, meta);
        progress.section_changes = SectionSums::default();
        // Readers look in `pending` first, then in the cache, and then in sled and `deferred`. So `pending` is
        // cleared last; otherwise a reader could find an old value in the cache.
        self.deferred.write().extend(&changes);
        for record in changes.into_iter().filter(|change| change.value().is_some()) {
            self.cache.replace(record);
        }
        for (key, value) in &direct {
            self.cache.update(key, value.as_deref());
        }
        self.add_kinds();
        self.pending.clear();
        progress.ahead = false;
        self.cleaner.record_writes(blocks, &self.space)
    }

    /// Fills an empty tree from a snapshot. `next` returns the records in key order, in chunks; an empty chunk
    /// marks the end.
    pub fn load(
        &self,
        meta: &SnapshotMeta,
        digest: Digest,
        mut next: impl FnMut() -> Result<Vec<Record>, StorageError>,
    ) -> Result<(), StorageError> {
        let mut previous = META.to_vec();
        let mut sums = SectionSums::default();
        loop {
            let records = next()?;
            let Some((last, _)) = records.last() else { break };
            let keys = std::iter::once(&previous).chain(records.iter().map(|(key, _)| key));
            if !keys.is_sorted_by(|one, next| one < next) {
                return Err(StorageError::Damaged("snapshot: its records are out of order".into()));
            }
            previous.clone_from(last);
            let bytes = records.iter().map(|(key, value)| record_bytes(key, Some(value))).sum();
            self.bytes.fetch_add(bytes, Ordering::Relaxed);
            for (key, value) in &records {
                if let Some(prefix) = self.section_of(key) {
                    sums.of(prefix).add(digest::hash(key, value));
                }
            }
            let packed = self.pack(&records);
            self.saved_bytes.fetch_add(packed.saved_bytes, Ordering::Relaxed);
            // Insert the blocks one by one, because a sled batch would block the readers of all shards.
            for (key, stored) in packed.blocks {
                self.guard(|| self.records.read().insert(key, stored))?;
                give_way();
            }
        }
        // Write the metadata after the records, because `open` rejects a tree that has records but no metadata.
        let last_applied = meta.last_log_id;
        let membership = meta.last_membership.clone();
        let saved_bytes = self.saved_bytes.load(Ordering::Relaxed);
        let meta = Meta { last_applied, membership, digest, bytes: self.bytes(), saved_bytes };
        let mut batch = Batch::default();
        self.write_sums(&sums, &mut batch)?;
        batch.insert(META, write_meta(&meta, 0..0)?);
        for (key, stored) in batch.into_insertions() {
            self.guard(|| self.records.read().insert(key, stored))?;
        }
        self.term.store(meta.term(), Ordering::Release);
        self.next_index.store(meta.next_index(), Ordering::Release);
        self.comparison.lock().advance(&meta);
        self.progress.lock().meta = meta;
        Ok(())
    }

    /// Opens the tree again from sled, without the pending writes, as after a crash.
    #[cfg(test)]
    pub fn reopen(&self) -> Self {
        let records = self.records.read().clone();
        let cleaner = self.cleaner.clone();
        Self::open(
            self.shard,
            records,
            self.cache.shared(),
            cleaner,
            self.progress.lock().journal.max_bytes,
            self.classify,
        )
        .expect("a whole tree")
    }

    /// Returns the values of sled: the blocks of the records, and those of the journal.
    #[cfg(test)]
    pub fn stored_blocks(&self) -> (Vec<IVec>, Vec<IVec>) {
        let values = |range: sled::Iter| range.values().flatten().collect();
        (
            values(self.records.read().range(&[0, 0][..]..JOURNAL)),
            values(self.records.read().range(JOURNAL..sections::SUMS)),
        )
    }

    /// Checks whether the cache has a record or its absence.
    #[cfg(test)]
    pub fn is_cached(&self, key: &[u8]) -> bool {
        self.cache.find(key).is_some()
    }

    /// Removes the block of a record, as sled can after a crash.
    #[cfg(test)]
    pub fn lose_block(&self, key: &[u8]) {
        self.flush().expect("sled takes it");
        let block = self.search(std::ops::Bound::Included(key)).ok().flatten().expect("a block");
        self.records.read().remove(block.last_key()).expect("sled takes it");
    }

    /// Stores a value with a wrong checksum.
    #[cfg(test)]
    pub fn corrupt(&self, key: &[u8]) {
        self.flush().expect("sled takes it");
        self.records.read().insert(key, b"not what was written").expect("sled takes it");
        self.cache.update(key, None);
    }

    fn guard<T>(&self, work: impl FnOnce() -> sled::Result<T>) -> Result<T, StorageError> {
        guarded(work).map_err(|error| match error {
            StorageError::Io(_) => error,
            error => self.report_damage(&error.to_string()),
        })
    }

    /// Records damage, and wakes the task that reloads the tree.
    fn report_damage(&self, what: &str) -> StorageError {
        let text = format!("tree of shard {}: {what}", self.shard);
        if self.damage.set(text.clone()).is_ok() {
            tracing::error!(shard = self.shard.0, what, "state damaged, it will be rebuilt");
            metrics::counter!("janua_storage_damage_total").increment(1);
        }
        self.damaged.notify_waiters();
        StorageError::Damaged(text)
    }
}
