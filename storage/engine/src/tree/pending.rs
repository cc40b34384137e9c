//! Committed writes that are not in the database yet. Several runs of entries are written as one
//! batch. Records that change repeatedly are then written once, and each batch wakes every thread
//! of the database. A crash loses no data: the log contains it, and the tree stores its position.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};

use parking_lot::{RwLock, RwLockReadGuard};
use sled::IVec;
use xxhash_rust::xxh3::xxh3_64;

/// Number of records after which the batch is written.
const RECORDS: usize = 512;
/// Number of bytes after which the batch is written.
const BYTES: usize = 256 * 1024;
/// Number of bytes that a commit writes itself, to limit the memory.
const TOO_MANY_BYTES: usize = 4 * 1024 * 1024;

/// Key and value; `None` removes the record.
pub type Write = (IVec, Option<IVec>);

/// Pending writes, at most one for each key. Only one thread at a time changes them.
#[derive(Default)]
pub struct Pending {
    writes: RwLock<BTreeMap<IVec, Option<IVec>>>,
    /// One bit for the hash of each key. Most reads then need neither the lock nor a search.
    ///
    /// Invariant: a bit is set before its write is visible, and cleared only after the database and the cache
    /// have the write. A reader that finds no bit skips the pending writes, and would otherwise get the old
    /// value.
    filter: [AtomicU64; 32],
    bytes: AtomicUsize,
}

impl Pending {
    /// Returns the pending write of a key.
    pub fn get(&self, key: &[u8]) -> Option<Option<IVec>> {
        let (word, bit) = self.filter_bit(key);
        if word.load(Ordering::SeqCst) & bit == 0 {
            return None;
        }
        self.writes.read().get(key).cloned()
    }

    fn filter_bit(&self, key: &[u8]) -> (&AtomicU64, u64) {
        let hash = xxh3_64(key);
        (&self.filter[(hash / 64) as usize % self.filter.len()], 1 << (hash % 64))
    }

    /// Returns the pending writes of the keys with a prefix, from `start` on, in order.
    pub fn from(&self, start: Bound<&[u8]>, prefix: &[u8]) -> Vec<Write> {
        let writes = self.writes.read();
        let further = writes.range::<[u8], _>((start, Bound::Unbounded));
        let ours = further.take_while(|(key, _)| key.starts_with(prefix));
        ours.map(|(key, value)| (key.clone(), value.clone())).collect()
    }

    /// Checks whether the key of any pending write has this prefix.
    pub fn contains_prefix(&self, prefix: &[u8]) -> bool {
        let writes = self.writes.read();
        let first = writes.range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded)).next();
        first.is_some_and(|(key, _)| key.starts_with(prefix))
    }

    /// Adds the writes of a run of entries. Readers see all of them or none.
    pub fn add(&self, run: Vec<Write>) {
        let size = |(key, value): &Write| key.len() + value.as_ref().map_or(0, |value| value.len());
        self.bytes.fetch_add(run.iter().map(size).sum(), Ordering::Relaxed);
        for (key, _) in &run {
            let (word, bit) = self.filter_bit(key);
            word.fetch_or(bit, Ordering::SeqCst);
        }
        self.writes.write().extend(run);
    }

    /// Checks whether there is enough for a batch.
    pub fn is_full(&self) -> bool {
        self.bytes.load(Ordering::Relaxed) >= BYTES || self.writes.read().len() >= RECORDS
    }

    /// Checks whether the batch must be written at once, given the size of the blocks that it changes.
    pub fn is_overfull(&self, block_bytes: usize) -> bool {
        self.bytes.load(Ordering::Relaxed) + block_bytes >= TOO_MANY_BYTES
    }

    /// Returns an upper estimate of the bytes that sled writes for the batch.
    pub fn disk_bytes(&self) -> u64 {
        2 * self.bytes.load(Ordering::Relaxed) as u64
    }

    /// Returns all writes.
    pub fn writes(&self) -> RwLockReadGuard<'_, BTreeMap<IVec, Option<IVec>>> {
        self.writes.read()
    }

    /// Removes the writes, once the database has them.
    pub fn clear(&self) {
        self.writes.write().clear();
        self.filter.iter().for_each(|word| word.store(0, Ordering::SeqCst));
        self.bytes.store(0, Ordering::Relaxed);
    }
}
