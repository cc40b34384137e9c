//! Sections of events, which a start after a crash need not read. A section has the events whose keys differ only in
//! their last byte. The tree stores the sum of each section, in the batch that changes it.
//!
//! Invariant: a section is checked against its sum before a search returns any of its events, and before a
//! commit changes one. Otherwise a reader could receive damaged events, or a commit could change the section
//! so that it no longer matches the sum from the start.
//!
//! Decision: each section has its own sum, and a reader verifies only the sections that it needs. With one
//! sum for all events, the first login after a crash would wait until the node has read them all.
//!
//! Decision: a start uses the sums only if they add up to the digest, because a sum may be damaged too. Otherwise it
//! reads all events, and corrects the sums.

use std::collections::BTreeMap;
use std::ops::{Bound, ControlFlow, Range};
use std::sync::atomic::{AtomicBool, Ordering};

use janua_base::error::StorageError;
use parking_lot::Mutex;
use sled::IVec;

use super::Tree;
use super::batch::Batch;
use super::block::{self, Block};
use super::digest::{self, Digest};
use super::stored::Found;
use crate::RecordClass;

/// Prefix of the keys of the sums in sled. They follow the journal.
pub const SUMS: &[u8] = &[0xff; 6];

/// Minimum number of consecutive sections that a start skips. For fewer, the searches cost more than the reads.
const MIN_SKIPPED: usize = 4;

/// Sums of sections, or changes of such sums. The key is the common prefix of a section's events.
#[derive(Default)]
pub struct SectionSums(BTreeMap<Vec<u8>, Digest>);

impl SectionSums {
    /// Returns the sum of a section.
    pub fn of(&mut self, prefix: &[u8]) -> &mut Digest {
        self.0.entry(prefix.to_vec()).or_default()
    }

    /// Adds other sums.
    pub fn add(&mut self, other: Self) {
        other.0.iter().for_each(|(prefix, sum)| self.of(prefix).add(sum.0));
    }

    /// Subtracts other sums.
    pub fn subtract(&mut self, other: &Self) {
        other.0.iter().for_each(|(prefix, sum)| self.of(prefix).remove(sum.0));
        self.0.retain(|_, sum| *sum != Digest::default());
    }

    /// Returns the sum over all sections.
    pub fn total(&self) -> Digest {
        Digest(self.0.values().fold(0, |total, sum| total.wrapping_add(sum.0)))
    }

    /// Selects the long runs of consecutive sections. Returns their ranges of keys, and their sums.
    pub fn long_runs(&self) -> (Vec<Range<Vec<u8>>>, Self) {
        let sections = self.0.iter().filter_map(|(start, sum)| Some((start, end_of(start)?, *sum)));
        let sections: Vec<_> = sections.collect();
        let mut ranges = Vec::new();
        let mut sums = Self::default();
        for run in sections.chunk_by(|(_, end, _), (start, ..)| end == *start) {
            if let [(start, ..), .., (_, end, _)] = run
                && run.len() >= MIN_SKIPPED
            {
                ranges.push((*start).clone()..end.clone());
                sums.0.extend(run.iter().map(|(prefix, _, sum)| ((*prefix).clone(), *sum)));
            }
        }
        (ranges, sums)
    }
}

/// Returns the next prefix of the same length, if there is one.
fn end_of(prefix: &[u8]) -> Option<Vec<u8>> {
    let position = prefix.iter().rposition(|byte| *byte < u8::MAX)?;
    let mut end = prefix.to_vec();
    end[position] += 1;
    end[position + 1..].fill(0);
    Some(end)
}

#[derive(Clone)]
struct Section {
    prefix: Vec<u8>,
    sum: Digest,
}

/// Sections that the start has skipped, and that nothing has read since.
#[derive(Default)]
pub struct UnverifiedSections {
    /// The key is the end of the section's range.
    sections: Mutex<BTreeMap<Vec<u8>, Section>>,
    /// Copy of the condition that `sections` has entries. Most reads then need no lock.
    has_sections: AtomicBool,
}

impl UnverifiedSections {
    /// Sets the sections of a tree that has no readers yet.
    pub fn set(&self, sums: SectionSums) {
        let entry = |(prefix, sum): (Vec<u8>, _)| Some((end_of(&prefix)?, Section { prefix, sum }));
        let mut sections = self.sections.lock();
        *sections = sums.0.into_iter().filter_map(entry).collect();
        self.has_sections.store(!sections.is_empty(), Ordering::Release);
    }

    /// Returns the first section that ends after a key, and its end.
    fn first_after(&self, key: &[u8]) -> Option<(Vec<u8>, Section)> {
        if !self.has_sections.load(Ordering::Acquire) {
            return None;
        }
        let sections = self.sections.lock();
        let mut later = sections.range::<[u8], _>((Bound::Excluded(key), Bound::Unbounded));
        later.next().map(|(end, section)| (end.clone(), section.clone()))
    }
}

impl Tree {
    /// Returns the prefix of an event's section; `None` for other records.
    pub(super) fn section_of<'a>(&self, key: &'a [u8]) -> Option<&'a [u8]> {
        let (_, prefix) = key.split_last()?;
        ((self.classify)(key) == RecordClass::Event).then_some(prefix)
    }

    /// Checks whether all events that the start has skipped are verified.
    pub fn is_verified(&self) -> bool {
        !self.unverified.has_sections.load(Ordering::Acquire)
    }

    /// Verifies the sections that the start has skipped. `pause` is called after each, and can end the verification.
    pub fn verify_skipped(
        &self,
        mut pause: impl FnMut() -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        while let Some((end, section)) = self.unverified.first_after(b"") {
            self.verify_section(&end, &section)?;
            if pause().is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Verifies the sections that can have keys from `first` to `last`, both included.
    pub(super) fn verify_sections(&self, first: &[u8], last: &[u8]) -> Result<(), StorageError> {
        while let Some((end, section)) = self.unverified.first_after(first)
            && section.prefix.as_slice() <= last
        {
            self.verify_section(&end, &section)?;
        }
        Ok(())
    }

    fn verify_section(&self, end: &[u8], section: &Section) -> Result<(), StorageError> {
        let mut sum = Digest::default();
        let mut start = Bound::Included(section.prefix[..].into());
        while let Some(block) = self.search(start.as_ref().map(IVec::as_ref))? {
            block.for_each(|key, value| {
                if key.starts_with(&section.prefix) {
                    sum.add(digest::hash(key, value));
                }
            });
            self.release_page(&block)?;
            if !block.last_key().starts_with(&section.prefix) {
                break;
            }
            start = Bound::Excluded(block.last_key().clone());
        }
        let mut sections = self.unverified.sections.lock();
        // Another reader may have verified the section meanwhile, and a commit may then have changed it.
        if sum != section.sum && sections.contains_key(end) {
            return Err(self.report_damage("its events do not match their sum"));
        }
        sections.remove(end);
        self.unverified.has_sections.store(!sections.is_empty(), Ordering::Release);
        Ok(())
    }

    /// Returns the blocks of the sums after a key. The caller must exclude batches.
    pub(super) fn blocks_of_sums(&self, after: &[u8]) -> impl Iterator<Item = Found> {
        let range = (Bound::Excluded(after.max(SUMS)), Bound::Unbounded);
        let mut stored = self.records.read().range::<&[u8], _>(range);
        std::iter::from_fn(move || {
            let next = self.guard(|| stored.next().transpose()).transpose()?;
            Some(next.and_then(|(key, stored)| self.open_block(key, stored)))
        })
    }

    /// Reads the sums of all sections. The caller must exclude batches.
    pub(super) fn stored_sums(&self) -> Result<SectionSums, StorageError> {
        let mut sums = SectionSums::default();
        for block in self.blocks_of_sums(SUMS) {
            let block = block?;
            let prefix = block.last_key().strip_prefix(SUMS).unwrap_or_default();
            *sums.of(prefix) = sum_in(&block);
        }
        Ok(sums)
    }

    /// Adds the sums that result from changes to a batch.
    pub(super) fn write_sums(
        &self,
        changes: &SectionSums,
        batch: &mut Batch,
    ) -> Result<(), StorageError> {
        for (prefix, change) in &changes.0 {
            let key = IVec::from([SUMS, prefix].concat());
            let mut sum = *change;
            if let Some(stored) = self.guard(|| self.records.read().get(&key))? {
                sum.add(sum_in(&self.open_block(key.clone(), stored)?).0);
            }
            if sum == Digest::default() {
                batch.remove(key);
            } else {
                let (key, stored) = block::encode(&[(key, sum.0.to_le_bytes())]);
                batch.insert(key, stored);
            }
        }
        Ok(())
    }
}

/// Decodes a sum. An invalid one reads as 0, so the sums do not add up to the digest.
fn sum_in(block: &Block) -> Digest {
    let bytes = block.get(block.last_key()).and_then(|value| value.try_into().ok());
    Digest(bytes.map_or(0, u128::from_le_bytes))
}
