//! Verification of a tree before it is in use, by two threads that read from both ends until they meet.
//!
//! Decision: nothing writes to the tree yet, so the threads use iterators of sled. A search for each block would copy
//! its page each time.

use std::ops::{Bound, Range, RangeBounds};
use std::thread;

use janua_base::error::StorageError;
use janua_base::task::panic_text;
use parking_lot::Mutex;
use sled::IVec;

use super::digest::{self, Digest};
use super::entry::Entry;
use super::journal::JOURNAL;
use super::sections::SectionSums;
use super::stored::PAGE_BLOCKS;
use super::{META, Tree};

/// Keys of the blocks that no thread has added yet.
type Gap = (Bound<IVec>, Bound<IVec>);

/// Sums over the records that were read.
#[derive(Default)]
struct Sums {
    total: Digest,
    sections: SectionSums,
}

impl Sums {
    fn add(&mut self, other: Self) {
        self.total.add(other.total.0);
        self.sections.add(other.sections);
    }
}

impl Tree {
    /// Reads every record and compares the sum; a mismatch is damage.
    pub fn verify(&self) -> Result<(), StorageError> {
        self.require_digest(self.add_up_except(&[])?.total)
    }

    /// Like [`Self::verify`], but skips long runs of events. Their sections are verified before their first use.
    pub fn verify_for_start(&self) -> Result<(), StorageError> {
        let mut stored = self.stored_sums()?;
        let (runs, skipped) = stored.long_runs();
        let mut found = self.add_up_except(&runs)?;
        found.total.add(skipped.total().0);
        if found.total == self.meta().digest {
            stored.subtract(&skipped);
            self.unverified.set(skipped);
        } else if !runs.is_empty() {
            tracing::info!(shard = self.shard.0, "the start verifies all events");
            found = self.add_up_except(&[])?;
        }
        self.require_digest(found.total)?;
        // The next batch corrects the sums of the sections that were read.
        found.sections.subtract(&stored);
        self.progress.lock().section_changes = found.sections;
        Ok(())
    }

    fn require_digest(&self, sum: Digest) -> Result<(), StorageError> {
        if sum != self.meta().digest {
            return Err(self.report_damage("its records do not match its digest"));
        }
        Ok(())
    }

    /// Adds up the records outside of some sorted ranges of keys.
    fn add_up_except(&self, skipped: &[Range<Vec<u8>>]) -> Result<Sums, StorageError> {
        let mut sums = Sums::default();
        let mut start = META;
        for range in skipped {
            sums.add(self.add_up(start..&range.start)?);
            start = &range.end;
        }
        sums.add(self.add_up(start..JOURNAL)?);
        Ok(sums)
    }

    fn add_up(&self, keys: Range<&[u8]>) -> Result<Sums, StorageError> {
        let first = if keys.start == META { Bound::Excluded } else { Bound::Included };
        // A block has the key of its last record.
        let last = self.search(Bound::Included(keys.end))?.map(|block| block.last_key().clone());
        let last = last.map_or(Bound::Excluded(JOURNAL.into()), Bound::Included);
        let gap = Mutex::new((first(keys.start.into()), last));
        let (sums, rest) = thread::scope(|scope| {
            let backwards = scope.spawn(|| self.add_up_from_one_end(&keys, &gap, true));
            (self.add_up_from_one_end(&keys, &gap, false), backwards.join())
        });
        let mut sums = sums?;
        sums.add(rest.map_err(|panic| self.report_damage(panic_text(&*panic)))??);
        Ok(sums)
    }

    fn add_up_from_one_end(
        &self,
        keys: &Range<&[u8]>,
        gap: &Mutex<Gap>,
        is_backwards: bool,
    ) -> Result<Sums, StorageError> {
        let range = gap.lock().clone();
        let mut blocks = self.records.read().range(range);
        let mut sums = Sums::default();
        let deferred = self.deferred.read();
        for number in 0_usize.. {
            let next = if is_backwards { sled::Iter::next_back } else { sled::Iter::next };
            let Some((key, stored)) = self.guard(|| next(&mut blocks).transpose())? else { break };
            let block = self.open_block(key, stored)?;
            {
                let mut gap = gap.lock();
                if !gap.contains(block.last_key()) {
                    break;
                }
                let end = if is_backwards { &mut gap.1 } else { &mut gap.0 };
                *end = Bound::Excluded(block.last_key().clone());
            }
            let mut newer = deferred.of_block(&block).peekable();
            block.for_each(|key, value| {
                let newer = newer.next_if(|record| record.key() == key).and_then(Entry::value);
                if !keys.contains(&key) {
                    return;
                }
                let hash = digest::hash(key, newer.unwrap_or(value));
                sums.total.add(hash);
                if let Some(prefix) = self.section_of(key) {
                    sums.sections.of(prefix).add(hash);
                }
            });
            if number.is_multiple_of(PAGE_BLOCKS) {
                self.release_page(&block)?;
            }
        }
        Ok(sums)
    }
}
