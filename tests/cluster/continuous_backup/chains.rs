//! The start, the end and the deletion of chains, and the status.

use std::fs;
use std::process::Command;
use std::time::{Duration, Instant};

use janua_base::backup_stamp::BackupStamp;
use janua_services::backup_store::BackupName;
use janua_tests::cluster::Status;
use janua_tests::command::Janua;
use janua_tests::size::is_full_size;
use janua_tests::{Node, damage, wait};

use super::writes::{Clients, expect_state_of, users};
use super::{Store, now, status, time};

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_idle_node_writes_only_for_expiries() {
    let store = Store::selected().await;
    let node = store.node().start().await;
    store.begin(&node).await;
    let mut files = Vec::new();
    let mut changed = Instant::now();
    wait::until("three intervals have no increment", async || {
        let present = store.increments().await;
        if present != files || node.metric("janua_backup_lag_seconds").await != Some(0.0) {
            (files, changed) = (present, Instant::now());
        }
        (changed.elapsed() > Duration::from_secs(3)).then_some(())
    })
    .await;

    if is_full_size() {
        tokio::time::sleep(Duration::from_secs(3600)).await;
        let added = store.increments().await.split_off(files.len());
        let minutes = Vec::from_iter(
            added.iter().map(|it| it.until.time.since(files[0].from.time).as_secs() / 60),
        );
        println!("an idle hour has increments at these minutes: {minutes:?}");
        // The link for the first administrator expires after 30 minutes.
        assert!(matches!(minutes[..], [] | [29..=31]));
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_lost_file_or_a_new_key_begins_a_chain() {
    let mut store = Store::in_directory();
    let node = store.node().start().await;
    store.begin(&node).await;
    fs::rename(store.path(), store.path().with_extension("lost")).unwrap();
    fs::create_dir_all(store.path()).unwrap();
    let clients = Clients::start([(&node.api, "default")]);
    store.wait_for_increment().await;
    store.command("restore --scheduled latest --check").run().await.expect_success();

    for backup in store.list().await["backups"].as_array().unwrap() {
        fs::remove_file(store.path().join(backup["name"].as_str().unwrap())).unwrap();
    }
    store.wait_for_increment().await;
    store.command("restore --scheduled latest --check").run().await.expect_success();

    let renew = Janua::command(["backup", "--json", "--new-recovery-key", "download"]);
    let renewed = renew.against(&node).within(node.directory()).run().await.expect_success();
    store.key = renewed.event("recoveryKey")["recoveryKey"].as_str().unwrap().to_owned().into();
    store.wait_for_increment().await;
    let writes = clients.stop().await;
    node.kill_9();
    let restored = node.directory().join("restored");
    let done = store.restore(None, &restored).run().await.expect_success();
    expect_state_of(time(&done.event("restored")["reached"]), &writes, &restored).await;
}

/// A node inspects the store soon after its start, and then every 30 intervals.
#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_inspection_repairs_a_lost_increment_and_reports_another_cluster() {
    let store = Store::in_directory();
    let node = store.node().start().await;
    store.begin(&node).await;
    let clients = Clients::start([(&node.api, "default")]);
    let lost = store.wait_for_increment().await;
    store.wait_for_increment().await;
    clients.stop().await;
    assert_eq!(node.stop().await, Some(0));
    let increments = store.increments().await;
    store.replace(increments.iter().find(|name| name.until.time == lost).unwrap(), None).await;
    let check = async || store.command("restore --scheduled latest --check").run().await;
    check().await.expect_failure(1, "is missing");
    node.restart().await;
    wait::until("the latest state can be restored", async || {
        (check().await.code == Some(0)).then_some(())
    })
    .await;

    assert_eq!(node.stop().await, Some(0));
    let stamp = BackupStamp { number: 1, time: now() };
    store.replace(BackupName::new([7; 16], stamp).as_str(), Some(Vec::new())).await;
    node.restart().await;
    let warns = async || status(&node).await["warnings"].to_string().contains("another cluster");
    wait::until("the status has a warning", async || warns().await.then_some(())).await;
    Janua::command(["backup", "--scheduled"]).against(&node).run().await.expect_success();
    wait::until("the warning ends", async || (!warns().await).then_some(())).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_with_an_old_disk_image_names_the_moment_that_has_the_lost_writes() {
    let store = Store::in_directory();
    let node = store.node().start().await;
    store.begin(&node).await;
    assert_eq!(node.stop().await, Some(0));
    let image = node.directory().join("image");
    assert!(
        Command::new("cp").arg("-a").args([&node.data_dir(), &image]).status().unwrap().success()
    );
    node.restart().await;
    let clients = Clients::start([(&node.api, "default")]);
    store.wait_for_increment().await;
    store.wait_for_increment().await;
    let writes = clients.stop().await;
    assert_eq!(node.stop().await, Some(0));

    fs::remove_dir_all(node.data_dir()).unwrap();
    fs::rename(image, node.data_dir()).unwrap();
    node.restart().await;
    let moment = wait::until("the status names a moment", async || {
        let warnings = status(&node).await["warnings"].to_string();
        warnings.split_once("--at ")?.1.split_once('`')?.0.parse().ok()
    });
    let moment = moment.await;
    let restored = node.directory().join("restored");
    wait::until("a restore warns too", async || {
        let latest = store.command("restore --scheduled latest --check").run().await;
        latest.expect_success().stderr.find("old disk image")
    })
    .await;
    store.restore(Some(moment), &restored).run().await.expect_success();
    expect_state_of(moment, &writes, &restored).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_cut_backup_is_replaced_and_its_error_names_the_increments_of_the_previous_one() {
    let store = Store::in_directory();
    let node = store.node().start().await;
    store.begin(&node).await;
    Janua::command(["backup", "--scheduled"]).against(&node).run().await.expect_success();
    let same_key = store.command("backup --scheduled --new-recovery-key").against(&node);
    same_key.run().await.expect_failure(2, "has received the current key");
    assert_eq!(node.stop().await, Some(0));
    let newest = store.list().await["backups"].as_array().unwrap().last().unwrap()["name"].clone();
    let name = newest.as_str().unwrap();
    let whole = store.read(newest.as_str().unwrap()).await;
    let check = async || {
        let command = store.command("restore --scheduled latest --check");
        command.with("JANUA_STORAGE__KEY_FILE", "/missing/janua.key").run().await
    };
    for length in [100, whole.len() - 1] {
        store.replace(name, Some(whole[..length].to_vec())).await;
        check().await.expect_failure(1, "--check --at ");
    }
    node.restart().await;
    wait::until("the latest state can be restored", async || {
        (check().await.code == Some(0)).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn increments_are_deleted_with_their_backup_and_the_others_stay_usable() {
    let store = Store::in_directory();
    let node = store.node().with("backup.interval", "2s").with("backup.keep", 2).start().await;
    let clients = Clients::start([(&node.api, "default")]);
    store.begin(&node).await;
    let first = store.path().join(store.increments().await[0].to_string());
    wait::until("the first increment is deleted", async || (!first.exists()).then_some(())).await;
    store.wait_for_increment().await;
    let writes = clients.stop().await;
    node.kill_9();

    let restored = node.directory().join("restored");
    let mut ranges = store.ranges().await;
    // A backup after the last increment covers only its own moment.
    ranges.pop_if(|(from, until)| from == until);
    let [(oldest, _)] = ranges[..] else { panic!("{ranges:?}") };
    store.restore(Some(oldest.after_ms(1)), &restored).run().await.expect_success();
    expect_state_of(oldest, &writes, &restored).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_recovery_begins_a_chain() {
    let store = Store::in_directory();
    let cluster = store.cluster(None, 3, &[]).await;
    let node = cluster.node(1);
    store.begin(node).await;
    let alice = node.register("alice").await;
    cluster.wait_until_replicated().await;
    let backups = async || store.list().await["backups"].as_array().unwrap().len();
    let before = backups().await;
    cluster.nodes()[1..].iter().for_each(Node::kill_9);
    cluster.recover(1, &[2, 3]).run().await.expect_success();
    let clients = Clients::start([(&node.api, "default")]);
    clients.wait_for_write().await;
    store.wait_for_increment().await;
    node.kill_9();

    assert!(backups().await > before);
    let restored = node.directory().join("restored");
    store.restore(None, &restored).run().await.expect_success();
    let users = users(&restored).await;
    assert!(users["default"].contains(&alice.email) && users["default"].len() > 1);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn increments_continue_during_a_dispute_and_its_repair_begins_a_chain() {
    let store = Store::in_directory();
    let cluster = store.cluster(None, 3, &[]).await;
    let node = cluster.node(1);
    let falsified = cluster.node(2);
    store.begin(node).await;
    node.register("right-name").await;
    node.register("bob").await;
    cluster.wait_until_replicated().await;
    cluster.node(3).stop().await;
    falsified.stop().await;
    damage::change_text(falsified, 2, cluster.shards(), "right-name", "wrong-name").await;
    falsified.restart().await;
    let is_disputed = |status: &Status| status.warns("differ in shard 1");
    cluster.status_when(1, "the dispute is reported", is_disputed).await;

    let _clients = Clients::start([(&node.api, "default")]);
    let during = store.wait_for_increment().await;
    let chain = store.increments().await.pop().unwrap().chain;
    cluster.repair(1, 1, Some(1)).run().await.expect_success();
    cluster.node(3).restart().await;
    wait::until("a later chain has an increment", async || {
        store.increments().await.pop().filter(|last| last.chain > chain && last.from.time > during)
    })
    .await;
    cluster.nodes().iter().for_each(Node::kill_9);
    let restored = node.directory().join("restored");
    store.restore(None, &restored).run().await.expect_success();
    assert!(users(&restored).await["default"].iter().any(|email| email.contains("right-name")));
}
