//! Verification of a tree before it is in use, by two threads that read from both ends until they meet.

use std::ops::{Bound, RangeBounds};
use std::thread;

use janua_base::error::StorageError;
use parking_lot::Mutex;
use sled::IVec;

use super::Tree;
use super::digest::{self, Digest};
use crate::log::writer::panic_text;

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
        let (mut sum, mut position) = (Digest::default(), Bound::<IVec>::Unbounded);
        loop {
            let from = position.as_ref().map(|key| &**key);
            let next = if is_backwards { self.last_block(from) } else { self.first_block(from) };
            let Some(block) = next? else { return Ok(sum) };
            position = Bound::Excluded(block.last_key().clone());
            {
                let mut gap = gap.lock();
                if !gap.contains(block.last_key()) {
                    return Ok(sum);
                }
                let end = if is_backwards { &mut gap.1 } else { &mut gap.0 };
                *end = position.clone();
            }
            block.for_each(|key, value| sum.add(digest::hash(key, value)));
        }
    }
}
