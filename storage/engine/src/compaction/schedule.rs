//! Schedule of compactions: before the oldest change reaches a maximum age, and when the database is mostly unused.
//!
//! Invariant: the age of a change counts from its proposal or earlier, not from its arrival on this node.
//! Otherwise a restart or a late replication would keep deleted data on disk beyond the configured time.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::node_clock::NodeClock;
use janua_base::records::Records;
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep};

use super::Compactor;
use crate::blocking;
use crate::files::{read_all, write_durably};
use crate::payload::payload_of;
use crate::raft::machine::Core;

/// Name of the file with the marks of all shards.
const FILE: &str = "compaction";
/// Interval between two checks.
const INTERVAL: Duration = Duration::from_secs(1);
/// Number of intervals for which a starting node waits for the holds on its logs.
const MAX_HOLD_WAITS: u32 = 60;
/// Pause after a failure.
const RETRY: Duration = Duration::from_secs(30);
/// Number of unused bytes that are not worth a rewrite.
const MIN_UNUSED_BYTES: u64 = 16 * 1024 * 1024;
/// The same number on a disk that is nearly full.
const MIN_SCARCE_BYTES: u64 = 4 * 1024 * 1024;
/// Time after the start of a shortage in which space is reclaimed only if the reserve runs out. Otherwise a disk that
/// is filling would accept and reject writes in quick turns.
const SHORTAGE_PAUSE: Duration = Duration::from_secs(60);

/// Checks whether the database has three times the stored size of its records, and a rewrite would make it smaller. Near the
/// reserve, twice the size is enough. All sizes are bytes.
///
/// Decision: a new database already has up to 1.9 times that size, so an earlier rewrite writes much and frees little.
///
/// Decision: the next rewrite waits for more unused bytes, and not for a fixed time. A busy database would
/// grow without a limit during such a pause.
fn is_worth_a_rewrite(
    stored: u64,
    unused: u64,
    unused_after_rewrite: u64,
    is_near_reserve: bool,
) -> bool {
    let tolerated = if is_near_reserve { stored } else { 2 * stored };
    unused > tolerated.max(MIN_UNUSED_BYTES).max(unused_after_rewrite / 4 * 5)
}

/// Position of a shard at the last compaction, and its oldest change since.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Mark {
    /// Index of the first entry that may have changed records since.
    next_index: u64,
    /// Time of the shard. No later entry has an earlier one.
    time: Timestamp,
    /// Earliest expiry of a record. Its removal has this time, also if no leader was running then.
    expiry: Option<Timestamp>,
    changed: Option<Timestamp>,
}

impl Mark {
    fn of(core: &Core, now: Timestamp) -> Result<Self, StorageError> {
        let tree = core.tree()?;
        // The position is read last, so that the times are not later than it.
        let time = core.logic.timeline(&|key| tree.get(key))?.now();
        let expiry = core.logic.next_expiry(&*tree)?;
        let time = if time == Timestamp::default() { now } else { time };
        Ok(Self { next_index: tree.next_index(), time, expiry, changed: None })
    }

    /// Searches the first change.
    fn update(&mut self, core: &Core, now: Timestamp) -> Result<(), StorageError> {
        let end = core.tree()?.next_index();
        while self.changed.is_none() && self.next_index != end {
            match core.log.entries(self.next_index, end.min(self.next_index + 1))?.first() {
                Some(entry) => self.changed = payload_of(entry).map(|payload| payload.proposed),
                // A snapshot has replaced the entry, or the replica was removed.
                None => self.changed = Some(self.time),
            }
            self.next_index += 1;
        }
        // The operator may have set the time back.
        self.changed = self.changed.min(Some(now));
        Ok(())
    }

    /// Checks whether a change is old, or all records with an old expiry have been removed.
    fn is_due(
        &self,
        core: &Core,
        is_old: impl Fn(Timestamp) -> bool,
    ) -> Result<bool, StorageError> {
        let Some(changed) = self.changed else { return Ok(false) };
        Ok(is_old(changed)
            || self.expiry.is_some_and(&is_old)
                && !core.logic.next_expiry(&*core.tree()?)?.is_some_and(&is_old))
    }
}

/// Schedule of a node.
pub struct Schedule {
    compactor: Arc<Compactor>,
    /// Age of a change at which a compaction starts.
    max_age: Duration,
    marks: Vec<Mark>,
    /// Largest size of the records since the last compaction.
    peak_bytes: u64,
    /// Number of writes of the log when the database was last measured. An idle node measures nothing.
    measured_writes: u64,
    /// Start of the present shortage of disk space.
    low_since: Option<Instant>,
}

impl Schedule {
    /// Reads the marks. If they are damaged, a compaction is due.
    pub fn open(compactor: Arc<Compactor>, purge_within: Duration, now: Timestamp) -> Self {
        let count = compactor.shards.len();
        let mut marks = match read_all(&*compactor.disk, &compactor.dir.join(FILE)) {
            Ok(None) => vec![Mark { time: now, ..Mark::default() }; count],
            Ok(Some(bytes)) => codec::decode(&bytes).unwrap_or_default(),
            Err(_) => Vec::new(),
        };
        marks.resize(count, Mark { changed: Some(Timestamp::default()), ..Mark::default() });
        // The rest is the time for the compaction and its repetitions.
        let max_age = purge_within / 7 * 6;
        Self { compactor, max_age, marks, peak_bytes: 0, measured_writes: 0, low_since: None }
    }

    /// Runs until it is aborted.
    pub async fn run(mut self, clock: Arc<NodeClock>) {
        // A compaction ends a provisional hold, and would cause a gap in the increments.
        for _ in 0..MAX_HOLD_WAITS {
            if self.compactor.shards.iter().any(|shard| shard.core.log.hold().is_provisional()) {
                sleep(INTERVAL).await;
            }
        }
        loop {
            sleep(INTERVAL).await;
            let checked = self.check(clock.now()).await;
            metrics::gauge!("janua_storage_compaction_failing").set(u8::from(checked.is_err()));
            if let Err(error) = checked {
                tracing::warn!(%error, "a compaction has failed: deleted data is still on disk");
                sleep(RETRY).await;
            }
        }
    }

    /// Performs the work that is due.
    pub async fn check(&mut self, now: Timestamp) -> Result<(), StorageError> {
        let compactor = self.compactor.clone();
        let mut marks = self.marks.clone();
        let mut is_due = false;
        for (mark, shard) in marks.iter_mut().zip(&compactor.shards) {
            mark.update(&shard.core, now)?;
            is_due |= mark.is_due(&shard.core, |time| now.since(time) >= self.max_age)?;
        }
        self.save(marks).await?;
        let kept = compactor.kept_bytes();
        let writes = compactor.log.progress().writes();
        self.peak_bytes = self.peak_bytes.max(kept);
        if is_due {
            let marks = compactor.shards.iter().map(|shard| Mark::of(&shard.core, now));
            let mut marks = marks.collect::<Result<Vec<_>, _>>()?;
            compactor.compact().await?;
            // Entries that wait for an increment are recent. The next compaction removes them.
            for (mark, shard) in marks.iter_mut().zip(&compactor.shards) {
                mark.changed = shard.core.log.first_held().map(|_| now);
            }
            self.save(marks).await?;
            tracing::info!("deleted data was purged from the data directory");
            self.peak_bytes = kept;
        } else if self.measured_writes != writes && self.reclaim_space(kept).await? {
            self.measured_writes = writes;
        }
        Ok(())
    }

    /// Compacts a full disk after a tenth of its records was deleted. Otherwise purges a long log near the reserve, and
    /// rewrites a database that is mostly unused. Returns false if that has to wait.
    async fn reclaim_space(&mut self, kept: u64) -> Result<bool, StorageError> {
        let compactor = self.compactor.clone();
        let space = self.compactor.store.space();
        let free = space.measure().map_or(u64::MAX, |disk| disk.free);
        let is_low = space.state() != SpaceState::Normal;
        self.low_since = is_low.then(|| self.low_since.unwrap_or_else(Instant::now));
        if is_low && kept < self.peak_bytes / 10 * 9 {
            compactor.compact().await?;
            self.peak_bytes = kept;
            return Ok(true);
        }
        if self.low_since.is_some_and(|since| since.elapsed() < SHORTAGE_PAUSE)
            && free > space.reserve() / 3 * 2
        {
            return Ok(false);
        }
        let (log, unused) =
            blocking::run(move || (compactor.log_bytes(), compactor.unused_bytes())).await?;
        let stored = self.compactor.stored_bytes();
        let slack = stored / 2 + MIN_SCARCE_BYTES;
        if space.is_near_reserve(free) && log > slack {
            self.compactor.purge_log().await?;
        }
        let unused_after_rewrite = self.compactor.unused_after_rewrite.load(Ordering::Relaxed);
        if is_worth_a_rewrite(stored, unused, unused_after_rewrite, space.is_near_reserve(free))
            || (is_low && unused > slack)
        {
            self.compactor.rewrite_state().await?;
        }
        Ok(true)
    }

    async fn save(&mut self, marks: Vec<Mark>) -> Result<(), StorageError> {
        if marks != self.marks {
            let own = self.compactor.clone();
            let bytes = codec::encode(&marks)?;
            blocking::run(move || write_durably(&*own.disk, &own.dir.join(FILE), &bytes)).await??;
            self.marks = marks;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::{Mark, is_worth_a_rewrite};

    const MIB: u64 = 1024 * 1024;

    #[test]
    fn a_database_is_rewritten_at_three_times_its_records() {
        assert!(!is_worth_a_rewrite(100 * MIB, 200 * MIB, 75 * MIB, false));
        assert!(is_worth_a_rewrite(100 * MIB, 201 * MIB, 75 * MIB, false));
    }

    #[test]
    fn a_database_near_the_reserve_is_rewritten_at_twice_its_records() {
        assert!(!is_worth_a_rewrite(100 * MIB, 100 * MIB, 75 * MIB, true));
        assert!(is_worth_a_rewrite(100 * MIB, 101 * MIB, 75 * MIB, true));
    }

    #[test]
    fn a_small_database_is_not_rewritten() {
        assert!(!is_worth_a_rewrite(MIB, 16 * MIB, 0, false));
    }

    #[test]
    fn a_rewrite_that_left_much_unused_is_repeated_only_after_growth() {
        assert!(!is_worth_a_rewrite(100 * MIB, 250 * MIB, 200 * MIB, false));
        assert!(is_worth_a_rewrite(100 * MIB, 251 * MIB, 200 * MIB, false));
    }

    #[test]
    fn the_file_is_read_and_written_alike() {
        let formats = [("marks", Format::of_value::<Vec<Mark>>())];
        golden::check("golden/compaction.txt", &formats);
    }
}
