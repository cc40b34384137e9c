//! Free space of the data directory, and its reserve.
//!
//! Invariant: sled and snapshots are written only while the disk has room for them, because sled does not survive a
//! failed write. Only the log uses the last bytes, and then waits for space.

mod ballast;
mod monitor;
mod shares;
mod waiting;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering};

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use parking_lot::Mutex;
use rustix::io::Errno;
use tokio::sync::{Notify, watch};

use self::ballast::Ballast;
pub(crate) use self::monitor::monitor;
use self::shares::Shares;
pub(crate) use self::waiting::{Waiting, take_snapshot};
use crate::files::{Disk, DiskSpace};
use crate::{MIB, Options, Shard, Shards};

/// Free bytes that the logins leave.
const SCARCE_BYTES: u64 = 4 * MIB;
/// Free bytes that strangers, sled and snapshots leave to the log.
const CRITICAL_BYTES: u64 = 2 * MIB;
/// Free bytes that all other parties leave to the operator.
const FINAL_BYTES: u64 = MIB + MIB / 4;
/// Free bytes that proposals leave to votes, markers and the next start.
const FULL_BYTES: u64 = MIB;
/// Maximum size of the ballast, which is a third of the minimum reserve.
const MAX_BALLAST: u64 = 1024 * MIB;
/// Maximum age of the measurement that a proposal uses, in milliseconds.
const MAX_AGE_MS: u64 = 20;

/// State of a disk, from good to bad. The cluster stores the position of a variant.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum SpaceLevel {
    #[default]
    Sufficient,
    /// Only the reserve is left. The data must not grow.
    Low,
    /// The reserve is used up. The log has room for a few urgent entries.
    Scarce,
    /// The rest of the log belongs to administrators.
    Critical,
    /// The rest belongs to the operator, so that no other party prevents a revocation.
    Final,
    /// No entry may be proposed.
    Full,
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
    shares: Mutex<Shares>,
    level: watch::Sender<SpaceLevel>,
    /// Copy of `level != Sufficient`, for proposals.
    is_low: AtomicBool,
    /// Time of the last proposal that has measured the space.
    measured_ms: AtomicU64,
    /// For each shard, the level that the disks of the other voters impose.
    voter_levels: Vec<AtomicU8>,
    /// True from the end of the start to the beginning of the stop.
    allows_waiting: AtomicBool,
    /// Signals writes near the reserve.
    shrunk: Notify,
}

impl Space {
    /// Creates the space of a locked directory, with the ballast of the last run.
    pub(crate) fn open(disk: &Arc<dyn Disk>, options: &Options) -> Self {
        let (dir, min_reserve) = (options.data_dir.clone(), options.reserve_bytes);
        Self {
            disk: disk.space(&dir).map(|_| disk.clone()),
            ballast: Mutex::new(Ballast::new(&dir, MAX_BALLAST.min(min_reserve / 3))),
            reserve: min_reserve.into(),
            voter_levels: (0..options.shards).map(|_| AtomicU8::new(0)).collect(),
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

    /// Returns the level of the last measurement.
    pub fn level(&self) -> SpaceLevel {
        *self.level.borrow()
    }

    /// Subscribes to the level.
    pub fn changes(&self) -> watch::Receiver<SpaceLevel> {
        self.level.subscribe()
    }

    /// Updates the level, and returns the space. The ballast counts as free.
    pub fn measure(&self) -> Option<DiskSpace> {
        self.measure_for(0)
    }

    /// Releases the ballast if a write of this size needs it, and updates the level.
    fn measure_for(&self, bytes: u64) -> Option<DiskSpace> {
        let (disk, mut ballast) = (self.disk.as_ref()?, self.ballast.lock());
        let mut space = disk.space(&self.dir)?;
        let (is_short, reserve) =
            (space.free < bytes.saturating_add(2 * CRITICAL_BYTES), self.reserve());
        space.free += ballast.bytes();
        let level = self.level().after(space.free, reserve);
        if is_short && space.free >= bytes {
            ballast.release();
        } else if level == SpaceLevel::Sufficient {
            ballast.allocate();
        }
        self.shares.lock().update(level, space.free, reserve);
        self.is_low.store(level != SpaceLevel::Sufficient, Ordering::Relaxed);
        self.level.send_if_modified(|before| std::mem::replace(before, level) != level);
        Some(space)
    }

    /// True if sled or a snapshot may write this number of bytes.
    pub(crate) fn has_room(&self, bytes: u64) -> bool {
        let Some(DiskSpace { free, .. }) = self.measure_for(bytes) else { return true };
        if self.is_near_reserve(free) {
            self.shrunk.notify_one();
        }
        free >= bytes.saturating_add(CRITICAL_BYTES)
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

impl SpaceLevel {
    const ALL: [Self; 6] =
        [Self::Sufficient, Self::Low, Self::Scarce, Self::Critical, Self::Final, Self::Full];

    /// Returns the next level. A shortage ends only a fifth above the reserve, so that each purge of the log does not
    /// end it.
    fn after(self, free: u64, reserve: u64) -> Self {
        let margin = if self == Self::Sufficient { 0 } else { reserve / 5 };
        match free {
            0..FULL_BYTES => Self::Full,
            FULL_BYTES..FINAL_BYTES => Self::Final,
            FINAL_BYTES..CRITICAL_BYTES => Self::Critical,
            CRITICAL_BYTES..SCARCE_BYTES => Self::Scarce,
            _ if free < reserve.saturating_add(margin) => Self::Low,
            _ => Self::Sufficient,
        }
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
}

impl Shard {
    /// Returns the level for a party's proposal of this time: that of this node, or a worse one of the other voters.
    pub fn space_level(&self, party: u32, proposed: Timestamp) -> SpaceLevel {
        let space = self.core.store.space();
        if space.measured_ms.load(Ordering::Relaxed).abs_diff(proposed.unix_ms()) > MAX_AGE_MS {
            space.measure();
            space.measured_ms.store(proposed.unix_ms(), Ordering::Relaxed);
        }
        let of_voters = self.voter_level().map_or(0, |level| level.load(Ordering::Relaxed));
        let of_voters = SpaceLevel::ALL[usize::from(of_voters)];
        if space.is_low.load(Ordering::Relaxed) {
            space.shares.lock().level_of(party, proposed).max(of_voters)
        } else {
            of_voters
        }
    }

    /// True if a party has used half of the space above the reserve in a day. Its proposer decides the consequence.
    pub fn has_used_share(&self, party: u32, now: Timestamp) -> bool {
        self.core.store.space().shares.lock().level_of(party, now) > SpaceLevel::Sufficient
    }

    /// Counts the bytes of a party's entry for its share of the disk.
    pub fn charge_space(&self, party: u32, accepted_at: SpaceLevel, bytes: usize) {
        let space = self.core.store.space();
        if space.disk.is_some() {
            space.shares.lock().charge(party, accepted_at, bytes);
        }
    }

    /// Sets the level that the disks of the other voters impose.
    pub fn set_voter_level(&self, level: SpaceLevel) {
        if let Some(stored) = self.voter_level() {
            stored.store(level as u8, Ordering::Relaxed);
        }
    }

    fn voter_level(&self) -> Option<&AtomicU8> {
        self.core.store.space().voter_levels.get(usize::from(self.id().0))
    }
}

#[cfg(test)]
mod tests {
    use super::SpaceLevel::{Final, Full, Low, Scarce, Sufficient};
    use super::*;

    #[test]
    fn a_shortage_starts_at_the_reserve_and_ends_above_it() {
        let mut level = Sufficient;
        let levels = [50, 49, 3, 1, 0, 59, 60].map(|free| {
            level = level.after(free * MIB, 50 * MIB);
            level
        });
        assert_eq!(levels, [Sufficient, Low, Scarce, Final, Full, Low, Sufficient]);
    }
}
