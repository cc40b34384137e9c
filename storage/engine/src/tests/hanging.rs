//! An entry that does not end stops no other shard, also at the start.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use super::*;

/// Logic that does not finish proposal 0.
enum Endless {
    /// It follows a record that refers to itself.
    Cycle,
    /// It keeps its thread until the flag is set.
    Blocked(Arc<AtomicBool>),
}

impl Logic for Endless {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        match self {
            _ if number_of(&entry.content) != 0 => {}
            Self::Cycle => {
                transaction.put(Vec::new(), Vec::new());
                while transaction.get(&[])?.is_some() {}
            }
            Self::Blocked(is_released) => {
                while !is_released.load(Ordering::SeqCst) {
                    std::thread::park_timeout(Duration::from_millis(10));
                }
            }
        }
        Pairs.apply(transaction, entry)
    }
}

async fn open_with(dir: &Path, logic: Endless) -> Shards {
    Shards::open(options(dir, 2), Components::new(logic)).await.expect("an open data directory")
}

/// Returns a directory whose next start applies proposal 0 again.
async fn directory_with_entry() -> tempfile::TempDir {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = open(dir.path(), 2).await;
    write(&shards, 0..1).await;
    shard(&shards).store_commit_position().await;
    crash(shards, dir.path()).await;
    fs::remove_dir_all(dir.path().join("state")).expect("a removed state");
    dir
}

async fn expect_one_failed_shard(shards: &Shards, reason: &str) {
    assert!(shard(shards).write(proposal(0)).await.is_err());
    while !shard(shards).apply_failure().is_some_and(|failure| failure.contains(reason)) {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    shards.of(ShardKey(2)).write(proposal(1)).await.expect("a write");
    assert_eq!(shards.health().reasons, [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cycle_of_records_stops_only_its_shard() {
    for dir in [tempfile::tempdir().expect("a directory"), directory_with_entry().await] {
        let shards = open_with(dir.path(), Endless::Cycle).await;
        expect_one_failed_shard(&shards, "endless loop").await;
        shards.close().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hanging_shard_is_reported_and_continues_when_its_entry_ends() {
    for dir in [tempfile::tempdir().expect("a directory"), directory_with_entry().await] {
        let is_released = Arc::new(AtomicBool::new(false));
        let shards = open_with(dir.path(), Endless::Blocked(is_released.clone())).await;
        expect_one_failed_shard(&shards, "hangs").await;
        is_released.store(true, Ordering::SeqCst);
        while shard(&shards).write(proposal(1)).await.is_err() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        assert_eq!(numbers(&view(&shards).await), BTreeSet::from([0, 1]));
        shards.close().await;
    }
}
