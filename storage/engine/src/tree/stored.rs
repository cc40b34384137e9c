//! Access to the blocks of a tree in the database.
//!
//! Invariant: in a tree that is in use, each block is found by a search of its own, which sled never runs during a
//! batch. An iterator of sled keeps a copy of its page, and could miss the first half of a split block. Only a reader
//! that excludes batches may use one.

use std::collections::BTreeMap;
use std::ops::{Bound, RangeBounds};

use janua_base::error::StorageError;
use sled::IVec;

use super::batch::Batch;
use super::block::{self, Block, Packed};
use super::journal::JOURNAL;
use super::{META, Tree};
use crate::RecordClass;

/// Number of further accesses to a page that was read.
///
/// Decision: sled removes pages from memory only after 64 accesses to one of its 256 parts. With one
/// access to each page, up to 16,384 unused pages would remain.
const FURTHER_ACCESSES: usize = 3;

/// Typical number of blocks in a page of sled.
pub(super) const PAGE_BLOCKS: usize = 8;

/// A block, or the damage that was found in its place.
pub(super) type Found = Result<Block, StorageError>;

impl Tree {
    /// Returns the blocks from `start` on. Commits may run meanwhile.
    pub(super) fn blocks(&self, start: Bound<&[u8]>) -> impl Iterator<Item = Found> {
        let mut start = start.map(IVec::from);
        std::iter::from_fn(move || {
            let found = self.first_block(start.as_ref().map(AsRef::as_ref)).transpose()?;
            Some(found.inspect(|block| start = Bound::Excluded(block.last_key().clone())))
        })
    }

    /// Returns the blocks after a key, with one search for each page. The caller must hold the lock `batches`.
    pub(super) fn blocks_between_batches(&self, after: &[u8]) -> impl Iterator<Item = Found> {
        let mut previous = IVec::from(after.max(META));
        let range = (Bound::Excluded(&*previous), Bound::Excluded(JOURNAL));
        let mut stored = self.records.read().range::<&[u8], _>(range);
        let mut next = move |number: usize| {
            let found = self.guard(|| stored.next().transpose())?;
            self.verify_sections(&previous, found.as_ref().map_or(JOURNAL, |(key, _)| key))?;
            let Some((key, value)) = found else { return Ok(None) };
            if std::mem::replace(&mut previous, key.clone()) >= key {
                return Err(self.report_damage("its records are out of order"));
            }
            let block = self.open_block(key, value)?;
            if number.is_multiple_of(PAGE_BLOCKS) {
                self.release_page(&block)?;
            }
            Ok(Some(self.deferred.read().update(block)))
        };
        (1..).map_while(move |number| next(number).transpose())
    }

    /// Returns the block with the first record from `start` on, with the values of its deferred records.
    pub(super) fn first_block(&self, start: Bound<&[u8]>) -> Result<Option<Block>, StorageError> {
        let block = self.search(start)?;
        let first = match start {
            Bound::Included(key) | Bound::Excluded(key) => key,
            Bound::Unbounded => META,
        };
        self.verify_sections(first, block.as_ref().map_or(JOURNAL, |block| block.last_key()))?;
        Ok(block)
    }

    /// Like [`Self::first_block`], but verifies no section of events.
    ///
    /// Invariant: the lock on `deferred` is held during the search. Otherwise a sweep could move a new value
    /// from there into its block just after the old block was read, and the reader would get the old value.
    pub(super) fn search(&self, start: Bound<&[u8]>) -> Result<Option<Block>, StorageError> {
        let start = if includes(start, META) { Bound::Excluded(META) } else { start };
        let range = (start, Bound::Excluded(JOURNAL));
        let deferred = self.deferred.read();
        let found =
            self.guard(|| self.records.read().range::<&[u8], _>(range).next().transpose())?;
        let Some((key, stored)) = found else { return Ok(None) };
        // A scan would not terminate.
        if !RangeBounds::<[u8]>::contains(&range, &*key) {
            return Err(self.report_damage("its records are out of order"));
        }
        Ok(Some(deferred.update(self.open_block(key, stored)?)))
    }

    /// Verifies a key and a value of the database.
    pub(super) fn open_block(&self, key: IVec, stored: IVec) -> Result<Block, StorageError> {
        Block::open(key, stored)
            .ok_or_else(|| self.report_damage("a record does not match its checksum"))
    }

    /// Lets sled remove the page of a block from memory sooner.
    pub(super) fn release_page(&self, block: &Block) -> Result<(), StorageError> {
        for _ in 0..FURTHER_ACCESSES {
            self.guard(|| self.records.read().get(block.last_key()))?;
        }
        Ok(())
    }

    /// Reads a record from the database.
    pub(super) fn fetch(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        let Some(block) = self.first_block(Bound::Included(key))? else { return Ok(None) };
        self.release_page(&block)?;
        Ok(block.get(key).map(<[u8]>::to_vec))
    }

    /// Encodes sorted records as blocks.
    pub(super) fn pack(&self, records: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)]) -> Packed {
        block::pack_with_events(records, |key| (self.classify)(key) == RecordClass::Event)
    }

    /// Returns the batch that applies writes to the stored blocks, and the number of its blocks. Updates the number of
    /// bytes that compression saves.
    pub(super) fn merge(
        &self,
        writes: &BTreeMap<IVec, Option<IVec>>,
        mut blocks: ChangedBlocks,
        saved_bytes: &mut u64,
    ) -> Result<(Batch, u64), StorageError> {
        let mut batch = Batch::default();
        let mut written = 0;
        let mut writes = writes.iter().peekable();
        while let Some((first, _)) = writes.peek() {
            let old = blocks.find(self, first)?;
            let mut records = Vec::new();
            if let Some(old) = &old {
                old.for_each(|key, value| records.push((IVec::from(key), value)));
                // A new block with the same key replaces this removal.
                batch.remove(old.last_key().clone());
                *saved_bytes = saved_bytes.saturating_sub(old.saved_bytes());
            }
            let is_in_block = |key: &IVec| old.as_ref().is_none_or(|old| key <= old.last_key());
            while let Some((key, value)) = writes.next_if(|(key, _)| is_in_block(key)) {
                match (records.binary_search_by(|(other, _)| other.cmp(key)), value) {
                    (Ok(index), Some(value)) => records[index].1 = value,
                    (Ok(index), None) => drop(records.remove(index)),
                    (Err(index), Some(value)) => records.insert(index, (key.clone(), value)),
                    (Err(_), None) => {}
                }
            }
            let packed = self.pack(&records);
            *saved_bytes += packed.saved_bytes;
            for (key, stored) in packed.blocks {
                batch.insert(key, stored);
                written += 1;
            }
        }
        Ok((batch, written))
    }
}

/// Checks whether the range from `start` on includes a key.
pub fn includes(start: Bound<&[u8]>, key: &[u8]) -> bool {
    RangeBounds::<[u8]>::contains(&(start, Bound::Unbounded), key)
}

/// Stored blocks that the pending writes will change, so that each is searched only once. They are
/// valid until the database receives the writes.
#[derive(Default)]
pub struct ChangedBlocks {
    /// Result of the search for each key.
    found: BTreeMap<IVec, Option<Block>>,
    bytes: usize,
}

impl ChangedBlocks {
    /// Returns the size of the blocks.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Returns the block to which a key belongs; `None` if the key is after all stored ones.
    pub fn find(&mut self, tree: &Tree, key: &IVec) -> Result<Option<Block>, StorageError> {
        if let Some((_, block)) = self.found.range::<IVec, _>(..=key).next_back()
            && block.as_ref().is_none_or(|block| key <= block.last_key())
        {
            return Ok(block.clone());
        }
        let block = tree.first_block(Bound::Included(key))?;
        self.bytes += block.as_ref().map_or(0, Block::bytes);
        self.found.insert(key.clone(), block.clone());
        Ok(block)
    }
}
