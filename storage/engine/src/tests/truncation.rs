//! Entries that a truncation has invalidated remain invalid after later writes and restarts.

use std::sync::atomic::{AtomicBool, Ordering};

use janua_base::ids::ShardId;
use openraft::EntryPayload;
use openraft::storage::{RaftLogStorage, RaftLogStorageExt};

use super::*;
use crate::fatal_state::FatalState;
use crate::log::Log;
use crate::log::store::ShardLog;
use crate::raft::{Entry, LogId};

pub(super) fn open(dir: &Path) -> (Arc<Log>, ShardLog) {
    let disk: Arc<dyn Disk> = Arc::new(RealDisk);
    let options =
        Options { log_file_bytes: 64 * 1024, log_purge_bytes: 128 * 1024, ..Options::new(dir) };
    let log = Arc::new(
        Log::open(&options, false, &disk, &Arc::new(FatalState::default())).expect("a log"),
    );
    let shard = ShardLog::open(&log, ShardId(0)).expect("a shard");
    (log, shard)
}

pub(super) fn id(term: u64, index: u64) -> LogId {
    LogId::new(term.into(), index)
}

fn entries(term: u64, indexes: std::ops::RangeInclusive<u64>) -> Vec<Entry> {
    let blank = |index| Entry { log_id: id(term, index), payload: EntryPayload::Blank };
    indexes.map(blank).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entries_can_be_read_while_others_are_purged() {
    let dir = tempfile::tempdir().expect("a directory");
    let (_log, mut shard) = open(dir.path());
    let reader = shard.clone();
    let is_over = Arc::new(AtomicBool::new(false));
    let stop = is_over.clone();
    let reading = std::thread::spawn(move || {
        while !stop.load(Ordering::Relaxed) {
            reader.entries(0, u64::MAX).expect("what is left of the log");
        }
    });
    // More than the log keeps in memory.
    for first in (0..120_000).step_by(600) {
        shard.blocking_append(entries(1, first..=first + 599)).await.expect("a write");
        shard.purge(id(1, first + 550)).await.expect("a write");
    }
    is_over.store(true, Ordering::Relaxed);
    reading.join().expect("a reader that met no damage");
}

#[tokio::test(flavor = "multi_thread")]
async fn entries_that_were_voided_do_not_come_back_behind_a_snapshot() {
    let dir = tempfile::tempdir().expect("a directory");
    let (log, mut shard) = open(dir.path());
    shard.blocking_append(entries(1, 1..=20)).await.expect("a write");
    shard.truncate_after(Some(id(1, 10))).await.expect("a write");
    // A snapshot of the leader extends beyond the valid entries.
    shard.purge(id(2, 15)).await.expect("a write");
    drop(shard);
    assert!(log.close());

    let (log, mut shard) = open(dir.path());
    assert_eq!((shard.purged(), shard.last()), (Some(id(2, 15)), Some(id(2, 15))));
    assert!(shard.entries(0, u64::MAX).expect("entries").is_empty());
    shard.blocking_append(entries(2, 16..=17)).await.expect("a write");
    drop(shard);
    assert!(log.close());

    let (_log, shard) = open(dir.path());
    assert_eq!(shard.last(), Some(id(2, 17)));
    assert_eq!(shard.entries(0, u64::MAX).expect("entries").len(), 2);
}
