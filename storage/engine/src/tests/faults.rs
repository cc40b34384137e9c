//! Failing disks: no write is acknowledged that is not durable, and no request is served
//! afterwards.

use std::sync::atomic::{AtomicBool, Ordering};

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_acknowledged_before_its_sync() {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = MemoryDisk::default();
    let shards = open_on(&disk, dir.path()).await;
    disk.faults().stuck_sync.store(true, Ordering::SeqCst);
    let syncs = disk.syncs();
    let writes: Vec<_> = (0..64)
        .map(|number| {
            let shard = shard(&shards).clone();
            tokio::runtime::Handle::current()
                .spawn(async move { shard.write(proposal(number)).await })
        })
        .collect();
    // The first batch has reached its sync once the log has it in memory.
    while shard(&shards).core.log.last().is_none_or(|last| last.index < 65) {
        tokio::task::yield_now().await;
    }
    assert!(writes.iter().all(|write| !write.is_finished()));
    assert_eq!(numbers(&view(&shards).await), BTreeSet::new());
    disk.faults().stuck_sync.store(false, Ordering::SeqCst);
    for write in futures::future::join_all(writes).await {
        write.expect("a task").expect("a write");
    }
    let used = disk.syncs() - syncs;
    assert!(used < 32, "64 writes took {used} syncs");
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proposal_continues_behind_a_slow_batch_and_without_its_writer() {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = MemoryDisk::default();
    let shards = open_on(&disk, dir.path()).await;
    let shard = shard(&shards);
    disk.faults().stuck_sync.store(true, Ordering::SeqCst);
    let mut writers = Vec::new();
    for number in 0..2 {
        let before = shard.core.log.last();
        let mut writer = Box::pin(shard.write(proposal(number)));
        while shard.core.log.last() == before {
            assert!(futures::poll!(&mut writer).is_pending());
            tokio::task::yield_now().await;
        }
        writers.push(writer);
    }
    drop(writers);
    disk.faults().stuck_sync.store(false, Ordering::SeqCst);
    write(&shards, 2..3).await;
    assert_eq!(numbers(&view(&shards).await), BTreeSet::from([0, 1, 2]));
    shards.close().await;
}

/// Checks that after a fault no write is acknowledged, no read is served, and the reason is
/// reported. After a restart all acknowledged writes exist.
async fn poisons(fault: impl Fn(&MemoryDisk) -> &AtomicBool, reason: &str) {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = MemoryDisk::default();
    let shards = open_on(&disk, dir.path()).await;
    write(&shards, 0..20).await;
    fault(&disk).store(true, Ordering::SeqCst);
    assert!(shard(&shards).write(proposal(20)).await.is_err());
    // Removing the fault has no effect.
    fault(&disk).store(false, Ordering::SeqCst);
    assert!(shard(&shards).write(proposal(21)).await.is_err());
    for shard in shards.iter() {
        assert!(shard.read().await.is_err());
    }
    let reasons = shards.health().reasons;
    assert!(reasons.len() == 1 && reasons[0].contains(reason), "{reasons:?}");
    shards.close().await;
    drop(shards);

    disk.restart(|_| 0).expect("power");
    let shards = open_on(&disk, dir.path()).await;
    let found = numbers(&view(&shards).await);
    assert!(found.is_superset(&(0..20).collect()), "{found:?}");
    write(&shards, 30..40).await;
    shards.close().await;
}

/// Logic that blocks on proposal 0 until it is released.
#[derive(Default)]
struct Stuck {
    reached: AtomicBool,
    released: AtomicBool,
}

impl Logic for Stuck {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        self.reached.store(true, Ordering::SeqCst);
        while number_of(&entry.content) == 0 && !self.released.load(Ordering::SeqCst) {
            std::thread::yield_now();
        }
        Pairs.apply(transaction, entry)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_write_is_answered_although_its_raft_instance_has_ended() {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = MemoryDisk::default();
    let logic = Arc::new(Stuck::default());
    let components =
        Components { disk: Arc::new(disk.clone()), logic: logic.clone(), ..Components::new(Pairs) };
    let shards =
        Shards::open(options(dir.path(), 1), components).await.expect("an open data directory");
    let writer = shard(&shards).clone();
    let waiting =
        tokio::runtime::Handle::current().spawn(async move { writer.write(proposal(0)).await });
    while !logic.reached.load(Ordering::SeqCst) {
        tokio::task::yield_now().await;
    }
    disk.faults().failing_sync.store(true, Ordering::SeqCst);
    assert!(shard(&shards).write(proposal(1)).await.is_err());
    let answer = waiting.await.expect("a task");
    assert!(answer.is_err_and(|error| error.reason.contains("fsync failed")));
    logic.released.store(true, Ordering::SeqCst);
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_fsync_poisons() {
    poisons(|disk| &disk.faults().failing_sync, "fsync failed").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_disk_poisons() {
    poisons(|disk| &disk.faults().full, "log cannot be written").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_torn_write_poisons() {
    poisons(|disk| &disk.faults().torn_writes, "torn write").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_snapshot_that_cannot_be_synced_poisons() {
    let dir = tempfile::tempdir().expect("a directory");
    let disk = MemoryDisk::default();
    let shards = open_on(&disk, dir.path()).await;
    write(&shards, 0..5).await;
    disk.faults().failing_sync.store(true, Ordering::SeqCst);
    let core = shard(&shards).core.clone();
    let taken = tokio::task::spawn_blocking(move || {
        let tree = core.tree().expect("a tree");
        core.take_snapshot(&tree).is_ok()
    });
    assert!(!taken.await.expect("a task"));
    assert!(shard(&shards).read().await.is_err());
    assert!(shards.health().reasons[0].contains("snapshot"), "{:?}", shards.health());
    shards.close().await;
}
