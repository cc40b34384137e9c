//! Verification of a tree before it is in use, by two threads that read from both ends until they meet.
//!
//! Decision: nothing writes to the tree yet, so the threads use iterators of sled. A search for each block would copy
//! its page each time.

use std::ops::{Bound, RangeBounds};
use std::thread;

use janua_base::error::StorageError;
use janua_base::task::panic_text;
use parking_lot::Mutex;
use sled::IVec;

use super::digest::{self, Digest};
use super::entry::Entry;
use super::journal::JOURNAL;
use super::stored::PAGE_BLOCKS;
use super::{META, Tree};

/// Keys of the blocks that no thread has added yet.
type Gap = (Bound<IVec>, Bound<IVec>);

impl Tree {
    /// Reads every record and compares the sum; a mismatch is damage.
    pub fn verify(&self) -> Result<(), StorageError> {
        let gap = Mutex::new((Bound::Unbounded, Bound::Unbounded));
        let (sum, rest) = thread::scope(|scope| {
            let backwards = scope.spawn(|| self.add_up(&gap, true));
            (self.add_up(&gap, false), backwards.join())
        });
        let mut sum = sum?;
        sum.add(rest.map_err(|panic| self.report_damage(panic_text(&*panic)))??.0);
        if sum != self.meta().digest {
            return Err(self.report_damage("its records do not match its digest"));
        }
        Ok(())
    }

    fn add_up(&self, gap: &Mutex<Gap>, is_backwards: bool) -> Result<Digest, StorageError> {
        let range = (Bound::Excluded(META), Bound::Excluded(JOURNAL));
        let mut blocks = self.records.read().range::<&[u8], _>(range);
        let (mut sum, deferred) = (Digest::default(), self.deferred.read());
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
                sum.add(digest::hash(key, newer.unwrap_or(value)));
            });
            if number.is_multiple_of(PAGE_BLOCKS) {
                self.release_page(&block)?;
            }
        }
        Ok(sum)
    }
}
