//! Acknowledged writes exist after a restart.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn a_write_survives_a_restart() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = open(dir.path(), 4).await;
    assert!(shards.health().is_ready(), "{:?}", shards.health());
    write(&shards, 0..100).await;
    assert_eq!(numbers(&view(&shards).await), (0..100).collect());
    shards.close().await;

    let shards = open(dir.path(), 4).await;
    assert_eq!(numbers(&view(&shards).await), (0..100).collect());
    shards.close().await;
}

/// Copies the files that a killed node leaves. Its log receives no further writes; sled's files are
/// copied as they are.
async fn killed(shards: Shards, dir: &Path, left: &Path) {
    for shard in shards.iter() {
        let running = shard.running().expect("an instance");
        running.raft.shutdown().await.expect("an end");
        shard.core.log.flush().await.expect("the log is written");
    }
    for part in ["log", "snapshots"] {
        copy(&dir.join(part), &left.join(part));
    }
    for part in ["format", "state/conf", "state/db"] {
        fs::create_dir_all(left.join("state")).expect("a directory");
        fs::copy(dir.join(part), left.join(part)).expect("a copy");
    }
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_state_of_a_killed_node_is_complete() {
    let mut dir = tempfile::tempdir().expect("a directory");
    let mut written = 0;
    for more in 0..4 {
        let shards = open(dir.path(), 2).await;
        assert_eq!(numbers(&view(&shards).await), (0..written).collect());
        let purged = shard(&shards).core.log.purged();
        while shard(&shards).core.log.purged() == purged {
            write(&shards, written..written + 50).await;
            written += 50;
        }
        write(&shards, written..written + more).await;
        written += more;
        let left = tempfile::tempdir().expect("a directory");
        killed(shards, dir.path(), left.path()).await;
        dir = left;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_read_without_a_lease_asks_the_quorum() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = open(dir.path(), 1).await;
    let confirmations = shard(&shards).confirmations.clone();
    let calls: Vec<_> = (0..100)
        .map(|_| {
            let (sender, confirmed) = tokio::sync::oneshot::channel();
            confirmations.try_send(sender).expect("room");
            confirmed
        })
        .collect();
    for confirmed in calls {
        assert_eq!(confirmed.await.expect("an answer"), Ok(()));
    }
    shards.close().await;
    let (sender, confirmed) = tokio::sync::oneshot::channel();
    // The read is never confirmed, whether it is still received or not.
    drop(confirmations.try_send(sender));
    assert!(!matches!(confirmed.await, Ok(Ok(()))));
}

#[tokio::test(flavor = "multi_thread")]
async fn effects_are_reported_before_the_reply() {
    struct Telling;
    impl Logic for Telling {
        fn apply(
            &self,
            transaction: &mut Transaction<'_>,
            _: &Payload,
        ) -> Result<Vec<u8>, StorageError> {
            transaction.effect("an effect");
            transaction.accept();
            Ok(Vec::new())
        }
    }
    let dir = tempfile::tempdir().expect("a directory");
    let components = Components::new(Telling);
    let shards =
        Shards::open(options(dir.path(), 1), components).await.expect("an open data directory");
    let notified = Arc::new(parking_lot::Mutex::new(0));
    let observer = notified.clone();
    shard(&shards).observe(Arc::new(move |change| {
        if let Change::Applied(effects) = change {
            *observer.lock() += effects.len();
        }
    }));
    for number in 1..=10 {
        shard(&shards).write(proposal(number)).await.expect("a write");
        assert_eq!(*notified.lock(), number as usize);
    }
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fault_in_applying_stops_its_shard_and_no_other() {
    struct Faulty;
    impl Logic for Faulty {
        fn apply(&self, _: &mut Transaction<'_>, entry: &Payload) -> Result<Vec<u8>, StorageError> {
            match number_of(&entry.content) {
                0 => panic!("a bug"),
                _ => Ok(Vec::new()),
            }
        }
    }
    let dir = tempfile::tempdir().expect("a directory");
    let components = Components::new(Faulty);
    let shards =
        Shards::open(options(dir.path(), 2), components).await.expect("an open data directory");
    let failed = shard(&shards).write(proposal(0)).await;
    assert!(failed.is_err(), "{failed:?}");
    let mut leadership = shard(&shards).leadership();
    leadership.wait_for(|now| now.stopped).await.expect("an end");
    assert!(shard(&shards).read().await.is_err());
    assert!(shard(&shards).apply_failure().is_some_and(|reason| reason.contains("a bug")));
    let other = shards.of(ShardKey(2));
    other.write(proposal(1)).await.expect("a write");
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_entry_of_an_unknown_version_stops_its_shard() {
    let dir = tempfile::tempdir().expect("a directory");
    let opened = Shards::open(options(dir.path(), 1), Components::new(Pairs)).await;
    let shards = opened.expect("an open data directory");
    shard(&shards).write(proposal(1)).await.expect("a write");
    let unknown = shards.data_versions().supported() + 1;
    shards.data_versions().record_agreed(unknown);
    assert!(shard(&shards).write(proposal(2)).await.is_err());
    let mut leadership = shard(&shards).leadership();
    leadership.wait_for(|now| now.stopped).await.expect("an end");
    let reasons = shard(&shards).apply_failure().expect("a failure");
    assert!(reasons.contains(&format!("a log entry has version {unknown}")), "{reasons}");
    shards.close().await;
}
