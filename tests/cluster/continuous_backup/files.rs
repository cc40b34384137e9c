//! Restores from increments that are missing, damaged or many.

use std::time::Instant;

use janua_base::backup_stamp::BackupStamp;
use janua_base::encryption::Key;
use janua_base::ids::ShardId;
use janua_engine::backup::archive::{IncrementHead, Position};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::backup::signer::Signer;
use janua_engine::backup::{Archive, LogPage, PartChunk};
use janua_services::backup_store::IncrementName;
use janua_services::clock::{Clock, SystemClock};
use janua_storage::restore::{exact, inspect};
use janua_tests::size::size;
use janua_tests::{audit, peak_memory, wait};
use tokio::sync::mpsc;

use super::Store;
use super::writes::{Clients, expect_state_of, users};

/// Creates an increment from the end of its predecessor and the new entries of each shard.
async fn increment(
    head: IncrementHead,
    shards: Vec<(Position, Option<LogPage>)>,
    key: &RecoveryKey,
    cluster_key: [u8; 32],
) -> Vec<u8> {
    let (sender, pages) = mpsc::channel(2 * shards.len() + 1);
    let mut ranges = Vec::new();
    for (after, page) in shards {
        if let Some(LogPage::Entries { last, content }) = page {
            sender.send(PartChunk::Bytes(content)).await.ok().unwrap();
            ranges.push((after, last));
        } else {
            ranges.push((after, after));
        }
        sender.send(PartChunk::End).await.ok().unwrap();
    }
    let to = key.recipient().unwrap();
    let signer = Signer::of(&Key::new(cluster_key)).unwrap();
    let random = (&SystemClock::default() as &dyn Clock).random();
    let mut archive = Archive::of_increment(head, ranges, pages, &to, signer, &random).unwrap();
    let mut bytes = Vec::new();
    while let Some(chunk) = archive.next().await {
        bytes.extend(chunk.unwrap());
    }
    bytes
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_missing_cut_edited_or_replaced_increment_fails_the_restore_before_it_writes() {
    let store = Store::selected().await;
    let node = store.node().start().await;
    store.begin(&node).await;
    let clients = Clients::start([(&node.api, "default")]);
    let covered = store.wait_for_increment().await;
    let later = async || {
        let mut files = store.increments().await;
        files.retain(|file| file.from.time >= covered);
        (files.len() >= 2).then_some(files)
    };
    let files = wait::until("two further increments exist", later).await;
    node.kill_9();
    let writes = clients.stop().await;

    let name = files[0];
    let restored = node.directory().join("restored");
    let whole = store.read(name).await;
    let mut edited = whole.clone();
    edited[whole.len() / 2] ^= 1;
    let key = store.key.get().unwrap().parse().unwrap();
    let IncrementName { cluster, chain, until, from, .. } = name;
    let head = IncrementHead { cluster, data_version: 2, chain, from, until };
    let remedy = format!("the last moment that --at can reach is {}", exact(name.from.time));
    for (content, problem) in [
        (Some(whole[..whole.len() - 1].to_vec()), "cut short"),
        (Some(Vec::new()), ".increment: it is"),
        (Some(edited), "damaged"),
        (Some(store.read(files[1]).await), "another increment"),
        (Some(increment(head, Vec::new(), &key, [7; 32]).await), "its signature is invalid"),
        (None, "is missing"),
    ] {
        store.replace(name, content).await;
        let failed = store.restore(None, &restored).run().await;
        failed.expect_failure(1, problem).expect_failure(1, &remedy);
        assert!(!restored.exists(), "{problem}");
    }
    store.restore(Some(name.from.time), &restored).run().await.expect_success();
    expect_state_of(name.from.time, &writes, &restored).await;

    // A name, or a file, has no increments unless --at needs them.
    let backup = store.list().await["backups"][0]["name"].as_str().unwrap().to_owned();
    let alone = store.command(&format!("restore --check --json --scheduled {backup}")).run().await;
    assert_eq!(alone.expect_success().event("checked")["increments"], 0);
    let late = format!("restore --check --at {}", exact(name.from.time));
    let of_file = store.command(&late).and(store.download(&backup).await).run().await;
    of_file.expect_failure(1, "the last moment that --at can reach");
    store.command(&format!("{late} --scheduled {backup}")).run().await.expect_success();
}

/// A node writes at most one increment a second, so this test divides a log itself.
#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn many_increments_are_restored() {
    let store = Store::selected().await;
    let count = size(5, 5_000);
    let node = store.node().with("backup.continuous", "1h").start().await;
    store.begin(&node).await;
    for number in 0..count {
        node.register(&format!("user-{number}")).await;
    }
    assert_eq!(node.stop().await, Some(0));
    for name in store.increments().await {
        store.replace(name, None).await;
    }

    let key = store.key.get().unwrap().parse().unwrap();
    let list = store.list().await;
    let newest = list["backups"].as_array().unwrap().last().unwrap()["name"].as_str().unwrap();
    let backup = inspect(&store.download(newest).await, &key).unwrap();
    let cluster = backup.cluster.cluster;
    let chain = backup.cluster.number;
    let shards = audit::open(&node.data_dir()).await;
    let mut end = backup.shards[1].last;
    let mut from = backup.cluster.stamp();
    let page = |index| shards.shard(ShardId(1)).log_page(index, index).unwrap();
    while let next @ LogPage::Entries { last, .. } = page(end.index + 1) {
        let until = BackupStamp { time: from.time.after_ms(1), ..from };
        let head = IncrementHead { cluster, data_version: 2, chain, from, until };
        let parts = vec![(backup.shards[0].last, None), (end, Some(next))];
        let content = increment(head, parts, &key, backup.cluster.key).await;
        let name = IncrementName::new(cluster, chain, from, until, &content);
        store.replace(name, Some(content)).await;
        (end, from) = (last, name.until);
    }
    shards.close().await;

    let restored = node.directory().join("restored");
    let started = Instant::now();
    let peak = peak_memory::of_command(store.restore(None, &restored), &node).await;
    println!(
        "{:?} and {peak:.0} MiB for {} increments",
        started.elapsed(),
        store.increments().await.len()
    );
    assert_eq!(users(&restored).await["default"].len(), count);
}
