//! Cleaner of sled's file, which makes the space of outdated pages available again.
//!
//! sled reuses a segment of its file after it has moved the last page out of it. It moves one page
//! for each page that it rewrites. That is too slow for writes under random keys: the file would
//! grow with the number of writes.
//!
//! Decision: sled has no call for this work, so writes to a tiny page trigger it. They run in
//! bursts when the file has grown. Most pages of older segments are outdated and need no move.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

use janua_base::error::StorageError;
use janua_base::task;
use parking_lot::Mutex;

use super::block;
use super::store::guarded;
use crate::space::Space;
use crate::threads::{give_way, reset_priority};

/// Name of the tree with the tiny page.
const TREE: &str = "cleaner";
/// Number of writes to the tiny page for each written block. sled rewrites a page at every tenth
/// write. With twice as many, it moves the same pages repeatedly and frees no more space.
const WRITES_PER_BLOCK: u64 = 5;
/// Ratio of the size at the first burst to the growth between two bursts.
const GROWTH_RATIO: u64 = 4;
/// Number of written blocks between two checks of the size, which read a directory.
const CHECK_EVERY: u64 = 1_000;
/// Number of writes of a burst between two checks of the disk, and the room for the pages that they move.
const WRITES_PER_CHECK: u64 = 100;
const MIN_ROOM: u64 = 16 * crate::MIB;

/// Cleaner of a node's database.
pub struct Cleaner {
    /// Size in bytes up to which a file is not cleaned.
    min_bytes: u64,
    state: Mutex<Option<State>>,
}

struct State {
    db: sled::Db,
    /// Number of blocks written since the start of the last burst.
    blocks: u64,
    /// Size in bytes above which the next burst starts.
    next_burst_bytes: u64,
    burst: Option<JoinHandle<Result<(), StorageError>>>,
    is_stopping: Arc<AtomicBool>,
}

impl Cleaner {
    /// Creates a cleaner for files above this size.
    pub fn new(min_bytes: u64) -> Arc<Self> {
        Arc::new(Self { min_bytes, state: Mutex::default() })
    }

    /// Sets the database. The cleaner must be new or stopped.
    pub fn start(&self, db: &sled::Db) {
        *self.state.lock() = Some(State {
            db: db.clone(),
            blocks: 0,
            next_burst_bytes: self.min_bytes,
            burst: None,
            is_stopping: Arc::default(),
        });
    }

    /// Ends a running burst soon. sled closes a tree only while nothing is written.
    pub fn interrupt(&self) {
        if let Some(state) = &*self.state.lock() {
            state.is_stopping.store(true, Ordering::Relaxed);
        }
    }

    /// Ends a running burst and releases the database. Fails if the disk has rejected the burst.
    pub fn stop(&self) -> Result<(), StorageError> {
        let Some(state) = self.state.lock().take() else { return Ok(()) };
        state.is_stopping.store(true, Ordering::Relaxed);
        state.burst.map_or(Ok(()), join)
    }

    /// Counts written blocks, and starts a burst if the file has grown. Fails if the disk has rejected
    /// the last burst.
    pub fn record_writes(&self, blocks: u64, space: &Arc<Space>) -> Result<(), StorageError> {
        let mut state = self.state.lock();
        let Some(state) = state.as_mut() else { return Ok(()) };
        let is_due = state.blocks % CHECK_EVERY + blocks >= CHECK_EVERY;
        state.blocks += blocks;
        if let Some(burst) = state.burst.take_if(|burst| burst.is_finished()) {
            state.next_burst_bytes = state.bytes() + self.min_bytes / GROWTH_RATIO;
            return join(burst);
        }
        if is_due && state.burst.is_none() && state.bytes() > state.next_burst_bytes {
            state.start_burst(space.clone());
        }
        Ok(())
    }
}

impl State {
    fn bytes(&self) -> u64 {
        guarded(|| self.db.size_on_disk()).unwrap_or(self.next_burst_bytes)
    }

    fn start_burst(&mut self, space: Arc<Space>) {
        self.is_stopping.store(false, Ordering::Relaxed);
        let db = self.db.clone();
        let is_stopping = self.is_stopping.clone();
        let writes = self.blocks.min(self.bytes() / block::SIZE as u64) * WRITES_PER_BLOCK;
        let burst = task::named("sled-cleaner").spawn_thread(move || {
            reset_priority();
            guarded(|| write_tiny_page(&db, writes, &space, &is_stopping))
                .inspect_err(|error| tracing::warn!(%error, "the state could not be cleaned"))
        });
        // Without a thread, the next check tries again.
        if let Ok(burst) = burst {
            (self.burst, self.blocks) = (Some(burst), 0);
        }
    }
}

/// Runs a burst on this thread, after a number of blocks were appended in key order. One write for each is enough,
/// because they share their pages.
pub fn clean(db: &sled::Db, blocks: u64, space: &Space) -> Result<(), StorageError> {
    guarded(|| write_tiny_page(db, blocks, space, &AtomicBool::default()))
}

/// Returns an error of the disk. A damaged page is reported by its own tree, at the next read.
fn join(burst: JoinHandle<Result<(), StorageError>>) -> Result<(), StorageError> {
    match burst.join() {
        Ok(Err(error @ StorageError::Io(_))) => Err(error),
        _ => Ok(()),
    }
}

fn write_tiny_page(
    db: &sled::Db,
    writes: u64,
    space: &Space,
    is_stopping: &AtomicBool,
) -> sled::Result<()> {
    let tree = db.open_tree(TREE)?;
    for number in (0..writes).take_while(|_| !is_stopping.load(Ordering::Relaxed)) {
        if number % WRITES_PER_CHECK == 0 && !space.has_room(MIN_ROOM) {
            break;
        }
        // sled skips a write that does not change the value.
        tree.insert(b"", &[number as u8])?;
        give_way();
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use xxhash_rust::xxh3::xxh3_64;

    use super::*;

    /// Overwrites random blocks and appends a few, as logins do. Returns the size of the file.
    fn size_after_writes(cleaner: &Cleaner) -> u64 {
        const BLOCKS: u64 = 10_000;
        let directory = tempfile::tempdir().expect("a directory");
        let config = sled::Config::new().path(directory.path()).flush_every_ms(None);
        let db = config.open().expect("a database");
        cleaner.start(&db);
        for number in BLOCKS..13 * BLOCKS {
            let bytes = number.to_be_bytes();
            let key = if number.is_multiple_of(10) { number } else { xxh3_64(&bytes) % BLOCKS };
            db.insert(key.to_be_bytes(), bytes.repeat(100)).expect("a write");
            if number.is_multiple_of(100) {
                cleaner.record_writes(100, &Arc::default()).expect("a working disk");
                wait_for_burst(cleaner);
            }
        }
        cleaner.stop().expect("a working disk");
        db.size_on_disk().expect("a size")
    }

    fn wait_for_burst(cleaner: &Cleaner) {
        let state = cleaner.state.lock();
        let burst = state.as_ref().and_then(|state| state.burst.as_ref());
        while burst.is_some_and(|burst| !burst.is_finished()) {
            std::thread::yield_now();
        }
    }

    #[test]
    fn the_space_of_overwritten_blocks_is_used_again() {
        let uncleaned = size_after_writes(&Cleaner::new(u64::MAX));
        let cleaned = size_after_writes(&Cleaner::new(32 * 1024 * 1024));
        assert!(cleaned < uncleaned * 2 / 3, "{cleaned} of {uncleaned} bytes");
    }
}
