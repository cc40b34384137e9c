//! Consistent iteration over a tree during concurrent writes, by copy-on-write behind a cursor.
//! Before a record after the cursor changes, its old value is saved. So the iteration returns the
//! records as of one log id.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use janua_base::error::StorageError;
use parking_lot::Mutex;

use super::digest::{self, Digest};
use super::{META, Meta, Record, Tree};
use crate::threads::give_way;

/// Number of records read under one lock, small enough not to delay writes.
const CHUNK: usize = 256;

/// State of a running iteration.
#[derive(Default)]
pub struct Walk {
    prefix: Vec<u8>,
    cursor: Vec<u8>,
    before: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
}

impl Walk {
    /// Saves the old value of a key that is about to change, if the iteration has not reached it.
    pub(super) fn save(&mut self, key: &[u8], value: Option<&[u8]>) {
        let is_ahead = key > self.cursor.as_slice() && key.starts_with(&self.prefix);
        if is_ahead && !self.before.contains_key(key) {
            self.before.insert(key.to_vec(), value.map(<[u8]>::to_vec));
        }
    }

    /// Returns the next records, and true if others follow.
    ///
    /// Invariant: a commit saves the old values before its writes are visible, and the cursor moves only
    /// after the read. Commits continue meanwhile and save only keys after the cursor, so a snapshot could
    /// otherwise mix records of different log positions.
    fn advance(walk: &Mutex<Self>, tree: &Tree) -> Result<(Chunk, bool), StorageError> {
        let cursor = walk.lock().cursor.clone();
        let prefix = walk.lock().prefix.clone();
        let mut now = Vec::with_capacity(CHUNK);
        let mut more = false;
        tree.visit_between_batches(&cursor, &prefix, &mut |key, value| {
            if now.len() == CHUNK {
                more = true;
                return ControlFlow::Break(());
            }
            now.push((key.to_vec(), value.to_vec()));
            ControlFlow::Continue(())
        })?;
        let last = now.last().filter(|_| more).map(|(key, _)| key.clone());
        // Records after the last current one may have been removed meanwhile.
        let is_passed = |key: &Vec<u8>| last.as_ref().is_none_or(|last| key <= last);
        let mut walk = walk.lock();
        while let Some(saved) = walk.before.first_entry().filter(|saved| is_passed(saved.key())) {
            let (key, value) = saved.remove_entry();
            match (now.binary_search_by(|(other, _)| other.cmp(&key)), value) {
                (Ok(index), Some(value)) => now[index].1 = value,
                (Ok(index), None) => drop(now.remove(index)),
                (Err(index), Some(value)) => now.insert(index, (key, value)),
                (Err(_), None) => {}
            }
        }
        walk.cursor = last.unwrap_or_default();
        Ok((now, more))
    }
}

type Chunk = Vec<Record>;

impl Tree {
    /// Iterates over all records as of now, in chunks, while others write. Returns the tree's
    /// metadata as of the start; a sum that does not match is damage.
    pub fn walk(
        &self,
        start: impl FnOnce(&Meta) -> Result<(), StorageError>,
        mut visit: impl FnMut(&Chunk) -> Result<(), StorageError>,
    ) -> Result<Meta, StorageError> {
        let walk = Arc::new(Mutex::new(Walk { cursor: META.to_vec(), ..Walk::default() }));
        let meta = {
            let mut progress = self.progress.lock();
            self.check_usable()?;
            self.space.require_room(self.pending.disk_bytes() + self.stored_bytes())?;
            // The log is purged up to here after the snapshot, so sled must have the data.
            self.write_down(&mut progress)?;
            progress.ranges.push(Arc::downgrade(&walk));
            progress.meta.clone()
        };
        // After a crash, a tree that is older than its snapshot is loaded again. A full disk has no room for that.
        let records = self.records.read().clone();
        self.guard(move || records.flush())?;
        start(&meta)?;
        if self.walk_chunks(&walk, &mut visit)? != meta.digest {
            return Err(self.report_damage("its records do not match its digest"));
        }
        self.check_usable()?;
        Ok(meta)
    }

    fn walk_chunks(
        &self,
        walk: &Mutex<Walk>,
        visit: &mut impl FnMut(&Chunk) -> Result<(), StorageError>,
    ) -> Result<Digest, StorageError> {
        let mut sum = Digest::default();
        loop {
            let (chunk, more) = Walk::advance(walk, self)?;
            for (key, value) in &chunk {
                sum.add(digest::hash(key, value));
            }
            self.space.require_room(0)?;
            visit(&chunk)?;
            if !more {
                return Ok(sum);
            }
            give_way();
        }
    }
}

/// The records with a prefix, as of the time at which the walk was created. Any number of them can run at once.
pub struct RangeWalk {
    tree: Arc<Tree>,
    /// `None` after the last chunk.
    walk: Option<Arc<Mutex<Walk>>>,
}

impl RangeWalk {
    pub(crate) fn new(tree: Arc<Tree>, prefix: Vec<u8>) -> Self {
        let walk = Arc::new(Mutex::new(Walk { cursor: prefix.clone(), prefix, ..Walk::default() }));
        tree.progress.lock().ranges.push(Arc::downgrade(&walk));
        Self { tree, walk: Some(walk) }
    }

    /// Returns the next records; `None` after the last one. It may read from the disk.
    pub fn next_chunk(&mut self) -> Result<Option<Chunk>, StorageError> {
        let Some(walk) = &self.walk else { return Ok(None) };
        let (chunk, more) = Walk::advance(walk, &self.tree)?;
        if !more {
            self.walk = None;
        }
        Ok(Some(chunk))
    }
}
