//! Free space of the data directory, and its reserve.
//!
//! Invariant: sled and snapshots are written only while the disk has room for them, because sled does not survive a
//! failed write. Only the log uses the last bytes, and then waits for space.

mod ballast;
mod monitor;
mod waiting;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering};

use janua_base::error::StorageError;
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use parking_lot::Mutex;
use rustix::io::Errno;
use tokio::sync::{Notify, watch};

use self::ballast::Ballast;
pub(crate) use self::monitor::monitor;
pub(crate) use self::waiting::{Waiting, take_snapshot};
use crate::files::{Disk, DiskSpace};
use crate::{MIB, Options, Shard, Shards};

/// Free bytes below which a disk is full. sled and snapshots leave them to the log.
const FULL_BYTES: u64 = 2 * MIB;
/// Free bytes that proposals leave to votes, markers and the next start.
const LAST_BYTES: u64 = MIB;
/// Ratio of the space that records need to their size: in the database, the log, a snapshot and the reserve.
const BYTES_PER_RECORD_BYTE: u64 = 5;
/// Maximum size of the ballast, which is a third of the minimum reserve.
const MAX_BALLAST: u64 = 1024 * MIB;
/// Maximum age of the measurement that a proposal uses, in milliseconds.
const MAX_AGE_MS: u64 = 20;

/// The room above the reserve of a disk, in bytes.
#[derive(Debug, Clone, Copy)]
pub struct Room {
    /// The part that is left.
    pub left: u64,
    /// The room without any data: the largest that this process has measured.
    pub usable: u64,
    /// Estimate of the size of the records at which no room is left.
    pub record_capacity: u64,
}

/// Space of a node's data directory. By default it is unlimited.
#[derive(Default)]
pub struct Space {
    /// `None` for a disk that reports no size.
    disk: Option<Arc<dyn Disk>>,
    dir: PathBuf,
    /// The part of the reserve that does not depend on the data.
    min_reserve: u64,
    reserve: AtomicU64,
    /// Size of the database that a compaction is writing, which takes its part of the reserve.
    pub(crate) copied_bytes: AtomicU64,
    ballast: Mutex<Ballast>,
    /// See [`Room::usable`].
    usable_bytes: AtomicU64,
    /// Size of the records of all replicas.
    record_bytes: AtomicU64,
    state: watch::Sender<SpaceState>,
    /// Free bytes at the last measurement.
    free_bytes: AtomicU64,
    /// Time of the last proposal that has measured the space.
    measured_ms: AtomicU64,
    /// For each shard, the state that the disks of the other voters impose.
    voter_states: Vec<AtomicU8>,
    /// True from the end of the start to the beginning of the stop.
    allows_waiting: AtomicBool,
    /// Signals writes near the reserve.
    shrunk: Notify,
}

impl Space {
    /// Creates the space of a locked directory, with the ballast of the last run.
    pub(crate) fn open(disk: &Arc<dyn Disk>, options: &Options) -> Self {
        let dir = options.data_dir.clone();
        let min_reserve = options.reserve_bytes;
        Self {
            disk: disk.space(&dir).map(|_| disk.clone()),
            ballast: Mutex::new(Ballast::new(&dir, MAX_BALLAST.min(min_reserve / 3))),
            reserve: min_reserve.into(),
            voter_states: (0..options.shards).map(|_| AtomicU8::new(0)).collect(),
            min_reserve,
            dir,
            ..Self::default()
        }
    }

    /// Returns the data directory.
    pub fn path(&self) -> &Path {
        &self.dir
    }

    /// Returns the free bytes below which the data must not grow.
    pub fn reserve(&self) -> u64 {
        self.reserve.load(Ordering::Relaxed)
    }

    /// Returns the state of the last measurement.
    pub fn state(&self) -> SpaceState {
        *self.state.borrow()
    }

    /// Subscribes to the state.
    pub fn changes(&self) -> watch::Receiver<SpaceState> {
        self.state.subscribe()
    }

    /// Updates the state, and returns the space. The ballast counts as free.
    pub fn measure(&self) -> Option<DiskSpace> {
        self.measure_for(0)
    }

    /// Releases the ballast if a write of this size needs it, and updates the state.
    fn measure_for(&self, bytes: u64) -> Option<DiskSpace> {
        let disk = self.disk.as_ref()?;
        let mut ballast = self.ballast.lock();
        let mut space = disk.space(&self.dir)?;
        let is_short = space.free < bytes.saturating_add(2 * FULL_BYTES);
        let reserve = self.reserve();
        space.free += ballast.bytes();
        let state = next_state(self.state(), space.free, reserve);
        if is_short && space.free >= bytes {
            ballast.release();
        } else if state == SpaceState::Normal {
            ballast.allocate();
        }
        self.free_bytes.store(space.free, Ordering::Relaxed);
        self.usable_bytes.fetch_max(space.free.saturating_sub(reserve), Ordering::Relaxed);
        self.state.send_if_modified(|before| std::mem::replace(before, state) != state);
        Some(space)
    }

    /// True if sled or a snapshot may write this number of bytes.
    pub(crate) fn has_room(&self, bytes: u64) -> bool {
        let Some(DiskSpace { free, .. }) = self.measure_for(bytes) else { return true };
        if self.is_near_reserve(free) {
            self.shrunk.notify_one();
        }
        free >= bytes.saturating_add(FULL_BYTES)
    }

    /// Fails like a full disk, unless [`Self::has_room`].
    pub(crate) fn require_room(&self, bytes: u64) -> io::Result<()> {
        if self.has_room(bytes) { Ok(()) } else { Err(Errno::NOSPC.into()) }
    }

    /// True if a file was not written for lack of space, so that a later attempt may succeed.
    pub(crate) fn is_cause_of(&self, error: &StorageError) -> bool {
        let lack = StorageError::from(io::Error::from(Errno::NOSPC));
        self.disk.is_some() && error.to_string() == lack.to_string()
    }

    /// Sets whether the log waits for space. Otherwise its write fails.
    pub(crate) fn allow_waiting(&self, allows: bool) {
        self.allows_waiting.store(allows && self.disk.is_some(), Ordering::Relaxed);
    }

    /// True if this free space is less than twice the reserve.
    pub(crate) fn is_near_reserve(&self, free: u64) -> bool {
        free / 2 < self.reserve()
    }
}

/// A shortage ends only a fifth above the reserve, so that each purge of the log does not end it.
fn next_state(before: SpaceState, free: u64, reserve: u64) -> SpaceState {
    let margin = if before == SpaceState::Normal { 0 } else { reserve / 5 };
    match free {
        0..FULL_BYTES => SpaceState::Full,
        _ if free < reserve.saturating_add(margin) => SpaceState::Low,
        _ => SpaceState::Normal,
    }
}

impl Options {
    /// Limits the log to a small part of a small disk.
    pub(crate) fn fit_into(&mut self, disk: DiskSpace) {
        let part = (disk.capacity / 64).max(MIB);
        self.log_file_bytes = self.log_file_bytes.min(part / 2);
        self.log_purge_bytes = self.log_purge_bytes.min(part);
        self.snapshot_log_bytes = self.snapshot_log_bytes.min(part);
    }
}

impl Shards {
    /// Returns the space of the data directory.
    pub fn space(&self) -> &Space {
        self.store.space()
    }

    /// Measures the room above the reserve; `None` for a disk that reports no size.
    pub fn room(&self) -> Option<Room> {
        let (log, database) = self.bytes();
        let space = self.space();
        let left = space.measure()?.free.saturating_sub(space.reserve());
        let snapshots: u64 = self.iter().map(|shard| shard.core.snapshot_bytes()).sum();
        let used = log + database + snapshots + space.reserve().saturating_sub(space.min_reserve);
        let usable = space.usable_bytes.fetch_max(left + used, Ordering::Relaxed).max(left + used);
        let records = space.record_bytes.load(Ordering::Relaxed);
        Some(Room { left, usable, record_capacity: records + left / BYTES_PER_RECORD_BYTE })
    }
}

impl Shard {
    /// Returns the state for a proposal of this time: that of this node's disk, or a worse one of the other voters.
    pub fn disk_state(&self, proposed: Timestamp) -> SpaceState {
        let space = self.core.store.space();
        if space.measured_ms.load(Ordering::Relaxed).abs_diff(proposed.unix_ms()) > MAX_AGE_MS {
            space.measure();
            space.measured_ms.store(proposed.unix_ms(), Ordering::Relaxed);
        }
        let of_voters = self.voter_state().map_or(0, |state| state.load(Ordering::Relaxed));
        space.state().max(SpaceState::ALL[usize::from(of_voters)])
    }

    /// True if this node's log can take another proposal.
    pub fn has_log_space(&self) -> bool {
        let space = self.core.store.space();
        space.state() != SpaceState::Full || space.free_bytes.load(Ordering::Relaxed) >= LAST_BYTES
    }

    /// Sets the state that the disks of the other voters impose.
    pub fn set_voter_state(&self, state: SpaceState) {
        if let Some(stored) = self.voter_state() {
            stored.store(state as u8, Ordering::Relaxed);
        }
    }

    fn voter_state(&self) -> Option<&AtomicU8> {
        self.core.store.space().voter_states.get(usize::from(self.id().0))
    }
}

#[cfg(test)]
mod tests {
    use super::SpaceState::{Full, Low, Normal};
    use super::*;

    #[test]
    fn a_shortage_starts_at_the_reserve_and_ends_above_it() {
        let mut state = Normal;
        let states = [50, 49, 3, 1, 0, 59, 60].map(|free| {
            state = next_state(state, free * MIB, 50 * MIB);
            state
        });
        assert_eq!(states, [Normal, Low, Low, Full, Full, Low, Normal]);
    }
}
