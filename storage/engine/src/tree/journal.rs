//! Journal of new values for cached records. To change a record in its block, sled reads and rewrites
//! a page, which is rarely in memory with many users. The journal appends the value instead, and keeps
//! it in memory. A sweep later moves the values to their blocks in key order, many for each page.
//!
//! Decision: only updates use the journal; insertions and removals go to their blocks at once. The blocks
//! therefore have exactly the existing keys. Otherwise each scan would have to merge in new keys, and skip
//! removed ones.
//!
//! Invariant: each change of `Deferred` is written to the journal in the batch that causes it, and a block of
//! the journal is removed only after a sweep has moved all its records. A restart rebuilds `Deferred` from
//! the journal, and would otherwise return to older values.

use std::collections::{BTreeMap, BTreeSet, btree_set};
use std::ops::{Bound, Range};

use janua_base::caches::Size;
use janua_base::error::StorageError;
use sled::IVec;

use super::Tree;
use super::batch::Batch;
use super::block::{self, Block};
use super::cache::TreeCache;
use super::entry::Entry;
use super::store::guarded;

/// Prefix of the journal's keys in sled; the key of each record is smaller.
pub const JOURNAL: &[u8] = &[0xff; 5];

/// Maximum number of records that a sweep moves in one batch.
const SWEPT_RECORDS: usize = 1024;
/// Number of bytes after which a sweep moves no further record in a batch.
const SWEPT_BYTES: usize = 1024 * 1024;
/// Number of obsolete blocks that a batch removes, besides one for each block that it appends.
const REMOVED_BLOCKS: u64 = 256;

/// Records whose blocks have an older value. They share their memory with the cache.
#[derive(Default)]
pub struct Deferred {
    records: BTreeSet<Entry>,
    bytes: usize,
}

impl Deferred {
    /// Returns the number and the size of the records.
    pub fn size(&self) -> Size {
        Size { entries: self.records.len(), bytes: Some(self.bytes) }
    }

    /// Applies entries of the journal.
    pub fn extend(&mut self, changes: &[Entry]) {
        changes.iter().for_each(|change| self.apply(change.clone()));
    }

    /// Applies one entry. An entry without a value ends the deferral of its record.
    fn apply(&mut self, change: Entry) {
        let old = if change.value().is_some() {
            self.bytes += change.bytes();
            self.records.replace(change)
        } else {
            self.records.take(change.key())
        };
        self.bytes -= old.map_or(0, |old| old.bytes());
    }

    /// Returns a block with the current values of its records.
    pub fn update(&self, block: Block) -> Block {
        let mut newer = self.of_block(&block).peekable();
        if newer.peek().is_none() {
            return block;
        }
        block.with_values(|key| newer.next_if(|record| record.key() == key)?.value())
    }

    /// Returns the records that belong to a block, in order.
    pub fn of_block(&self, block: &Block) -> btree_set::Range<'_, Entry> {
        let keys = (Bound::Included(block.first_key()), Bound::Included(&**block.last_key()));
        self.records.range::<[u8], _>(keys)
    }
}

/// Position of the journal and of its sweep.
#[derive(Clone, Default)]
pub struct Journal {
    /// Numbers of the stored blocks.
    pub blocks: Range<u64>,
    /// Number of the first block that is not obsolete.
    first_needed: u64,
    /// Number of bytes appended since the start of the last sweep.
    bytes: usize,
    /// Value of `bytes` at which a sweep starts, and no further write is deferred until it has.
    pub max_bytes: usize,
    sweep: Option<Sweep>,
}

#[derive(Clone)]
struct Sweep {
    /// Key of the last moved record.
    cursor: Vec<u8>,
    /// Number of the first block that was appended since the start.
    first_block: u64,
}

/// Pending writes, divided by their destination.
pub struct Destinations {
    /// Writes to the blocks of the records.
    pub direct: BTreeMap<IVec, Option<IVec>>,
    /// Entries of the journal.
    pub changes: Vec<Entry>,
}

impl Journal {
    /// Reads the stored blocks. Their records enter the cache.
    pub fn open(
        records: &sled::Tree,
        blocks: Range<u64>,
        max_bytes: usize,
        cache: &TreeCache,
    ) -> Result<(Self, Deferred), StorageError> {
        let mut deferred = Deferred::default();
        let mut bytes = 0;
        for key in blocks.clone().map(key_of) {
            let block = guarded(|| records.get(&key))?.and_then(|stored| Block::open(key, stored));
            let block = block.ok_or_else(|| StorageError::Damaged("journal of a tree".into()))?;
            bytes += block.bytes();
            block.for_each(|key, tail| deferred.apply(cache.entry(key, Entry::value_of(tail))));
        }
        deferred.records.iter().for_each(|record| cache.insert(record.clone()));
        Ok((Self { first_needed: blocks.start, blocks, bytes, max_bytes, sweep: None }, deferred))
    }

    /// Returns the next records of the sweep. A sweep starts if the journal is full or mostly outdated.
    fn sweep<'a>(&mut self, deferred: &'a Deferred) -> Vec<&'a Entry> {
        if self.sweep.is_none() && self.bytes >= self.max_bytes.min(2 * deferred.bytes) {
            self.sweep = Some(Sweep { cursor: Vec::new(), first_block: self.blocks.end });
            self.bytes = 0;
        }
        let Some(sweep) = &mut self.sweep else { return Vec::new() };
        let rest = (Bound::Excluded(sweep.cursor.as_slice()), Bound::Unbounded);
        let mut swept = Vec::new();
        let mut bytes = 0;
        for record in deferred.records.range::<[u8], _>(rest) {
            swept.push(record);
            bytes += record.bytes();
            if swept.len() == SWEPT_RECORDS || bytes >= SWEPT_BYTES {
                sweep.cursor = record.key().to_vec();
                return swept;
            }
        }
        (self.first_needed, self.sweep) = (sweep.first_block, None);
        swept
    }

    /// Adds entries and the removal of obsolete blocks to a batch.
    pub fn append(&mut self, changes: &[Entry], batch: &mut Batch) {
        let mut records = Vec::<(&[u8], &[u8])>::new();
        let mut filled = 0;
        let first = self.blocks.end;
        for (index, change) in changes.iter().enumerate() {
            records.push((change.key(), change.tail()));
            filled += change.bytes();
            if filled >= block::SIZE || index + 1 == changes.len() {
                // The key of a block is that of its last record.
                let key = key_of(self.blocks.end);
                let (key, stored) = block::encode(&[&records[..], &[(&*key, &[][..])]].concat());
                batch.insert(key, stored);
                records.clear();
                self.bytes += std::mem::take(&mut filled);
                self.blocks.end += 1;
            }
        }
        let removed = REMOVED_BLOCKS + self.blocks.end - first;
        let kept = self.first_needed.clamp(self.blocks.start, self.blocks.start + removed);
        (self.blocks.start..kept).for_each(|number| batch.remove(key_of(number)));
        self.blocks.start = kept;
    }
}

impl Tree {
    /// Selects the destination of each pending write, and adds the next records of the sweep.
    pub(super) fn divide_pending(&self, journal: &mut Journal) -> Destinations {
        let writes = self.pending.writes();
        let deferred = self.deferred.read();
        let mut direct = BTreeMap::<IVec, _>::new();
        let mut changes = Vec::new();
        for record in journal.sweep(&deferred) {
            if !writes.contains_key(record.key()) {
                direct.insert(record.key().into(), record.value().map(IVec::from));
                changes.push(self.cache.entry(record.key(), None));
            }
        }
        let has_room = journal.bytes < journal.max_bytes;
        for (key, value) in writes.iter() {
            if has_room && value.is_some() && self.cache.peek(key).is_some() {
                changes.push(self.cache.entry(key, value.as_deref()));
                continue;
            }
            direct.insert(key.clone(), value.clone());
            if deferred.records.contains(&**key) {
                changes.push(self.cache.entry(key, None));
            }
        }
        Destinations { direct, changes }
    }
}

fn key_of(number: u64) -> IVec {
    [JOURNAL, &number.to_be_bytes()].concat().into()
}
