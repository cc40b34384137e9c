//! Reads of entries before the log thread has written them, although they exceed the log's memory.
//! The thread is simulated: it writes only while the test awaits.

use openraft::EntryPayload;
use openraft::storage::{IOFlushed, RaftLogStorage, RaftLogStorageExt};
use parking_lot::Mutex;
use tokio::runtime::Builder;

use super::simulation::host::Host;
use super::simulation::network::Network;
use super::truncation::{id, open};
use super::*;
use crate::log::store::ShardLog;
use crate::raft::Entry;

/// Size of an entry. Two of them exceed the memory of the log.
const ENTRY_BYTES: usize = 700_000;

fn on_a_simulated_host(test: impl AsyncFnOnce(ShardLog)) {
    let host =
        Host { machine: 1, network: Network::new(1), slow_ms: 0.into(), dice: Mutex::new(Dice(1)) };
    let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
    let runtime = runtime.expect("a runtime");
    Arc::new(host).work(|| {
        runtime.block_on(async {
            let dir = tempfile::tempdir().expect("a directory");
            let (_log, shard) = open(dir.path());
            test(shard).await;
        });
    });
}

fn large(term: u64, indexes: std::ops::Range<u64>) -> Vec<Entry> {
    let entry = |index| {
        let payload = EntryPayload::Normal(large_proposal(index, ENTRY_BYTES));
        Entry { log_id: id(term, index), payload }
    };
    indexes.map(entry).collect()
}

/// Appends without waiting for the sync.
async fn append(shard: &mut ShardLog, entries: Vec<Entry>) {
    shard.append(entries, IOFlushed::noop()).await.expect("a place in the queue");
}

#[track_caller]
fn has(shard: &ShardLog, term: u64, indexes: std::ops::Range<u64>) {
    for index in indexes {
        let entries = shard.entries(index, index + 1).expect("a readable log");
        let found: Vec<_> = entries.iter().map(|entry| entry.log_id).collect();
        assert_eq!(found, [id(term, index)]);
    }
}

#[test]
fn the_first_entries_are_readable_before_their_sync() {
    on_a_simulated_host(async |mut shard| {
        append(&mut shard, large(1, 0..4)).await;
        has(&shard, 1, 0..4);
        shard.flush().await.expect("a write");
        has(&shard, 1, 0..4);
    });
}

#[test]
fn entries_after_a_truncation_are_readable_before_their_sync() {
    on_a_simulated_host(async |mut shard| {
        append(&mut shard, large(1, 0..8)).await;
        shard.truncate_after(Some(id(1, 2))).await.expect("a write");
        append(&mut shard, large(2, 3..6)).await;
        has(&shard, 1, 0..3);
        has(&shard, 2, 3..6);
        shard.truncate_after(None).await.expect("a write");
        append(&mut shard, large(3, 0..4)).await;
        has(&shard, 3, 0..4);
    });
}

#[test]
fn the_first_entries_of_a_replica_that_was_removed_are_readable_before_their_sync() {
    on_a_simulated_host(async |mut shard| {
        shard.blocking_append(large(1, 0..2)).await.expect("a write");
        append(&mut shard, large(1, 2..6)).await;
        shard.forget().await.expect("a write");
        append(&mut shard, large(2, 0..4)).await;
        has(&shard, 2, 0..4);
    });
}
