//! The data of a stopped node can be taken out, also if its files are damaged.

use std::fs;
use std::path::PathBuf;

use janua_tests::command::{Backup, Janua};
use janua_tests::directories::files;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, damage, peak_memory};
use reqwest::Method;
use serde_json::json;

fn contents(node: &Node) -> Vec<(Vec<u8>, PathBuf)> {
    let read = |path: PathBuf| (fs::read(&path).expect("a file"), path);
    files(&node.data_dir()).into_iter().map(read).collect()
}

fn offline(node: &Node, words: &str) -> Janua {
    Janua::command(words.split(' ')).and("--data-dir").and(node.data_dir()).within(node.directory())
}

async fn restore(backup: &Backup) -> Node {
    let setup = Node::prepare();
    backup.restore(&setup.data_dir()).run().await.expect_success();
    setup.start().await
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_backup_of_a_killed_node_has_its_last_write_and_changes_no_file() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    node.kill_9();
    let before = contents(&node);
    let backup = Backup::of_stopped(&node).await;
    assert!(contents(&node) == before, "the directory has changed");
    restore(&backup).await.api.login(&alice.email, PASSWORD).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_follows_no_link_at_the_name_of_its_unfinished_file() {
    let node = Node::start().await;
    assert_eq!(node.stop().await, Some(0));
    let victim = node.directory().join("victim");
    fs::write(&victim, "kept").unwrap();
    std::os::unix::fs::symlink(&victim, node.directory().join("taken.partial")).unwrap();
    offline(&node, "backup taken").run().await.expect_success();
    assert_eq!(fs::read(victim).unwrap(), b"kept");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_and_a_recovery_use_the_database_if_the_log_is_damaged() {
    let node = Node::start().await;
    let key = Backup::of(&node, node.directory()).await.key;
    node.register("alice").await;
    let bob = node.register("bob").await;
    assert_eq!(node.stop().await, Some(0));
    let log = damage::change_log_entry(&node, "alice@").unwrap();
    let mut bytes = fs::read(&log).unwrap();
    let start = bytes.len() / 4;
    bytes.iter_mut().skip(start).take(4096).for_each(|byte| *byte = 0);
    fs::write(log, bytes).unwrap();
    let mut refused = node.setup().start_process();
    assert_eq!(refused.wait_for_exit().await.code(), Some(1));
    refused.log.wait_for("janua backup FILE --data-dir DIR").await;

    let before = contents(&node);
    let taken = offline(&node, "backup damaged").run().await.expect_success().stdout;
    let report = offline(&node, "cluster recover").run().await.stdout;
    for text in [taken, report] {
        let warning = text.lines().find(|line| line.contains("shard 1 is damaged"));
        assert!(warning.is_some_and(|line| line.contains("until 20")), "{text}");
    }
    assert!(contents(&node) == before, "the directory has changed");
    let restored = restore(&Backup { file: node.directory().join("damaged"), key }).await;
    offline(&node, "cluster recover --yes").run().await.expect_success();
    node.restart().await;
    for node in [&restored, &node] {
        node.api.login(&bob.email, PASSWORD).await.expect_ok(200);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_recovery_changes_nothing_if_the_log_ends_before_the_founding() {
    let node = Node::with("cluster.shards", 1).start().await;
    node.register("alice").await;
    node.kill_9();
    fs::remove_dir_all(node.data_dir().join("state")).unwrap();
    let log = node.data_dir().join("log/0000000000000001.raftlog");
    let mut bytes = fs::read(&log).unwrap();
    // Only the first entry stays, which names the voters.
    bytes[240..1024].fill(0);
    fs::write(log, bytes).unwrap();

    let before = contents(&node);
    offline(&node, "cluster recover --yes").run().await.expect_failure(1, "restore a backup");
    assert!(contents(&node) == before, "the directory has changed");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_tenants_of_a_missing_shard_are_named_and_lost() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let path = format!("/admin/tenants/{}", node.create_tenant("acme").await);
    let shard = node.operator(Method::GET, &path, None).await.data()["shard"].clone();
    let key = Backup::of(&node, node.directory()).await.key;
    let operator = node.keys().operator;
    damage::purge_log(&node).await;
    assert_eq!(node.stop().await, Some(0));
    fs::remove_dir_all(node.data_dir().join("state")).unwrap();
    fs::write(node.data_dir().join(format!("snapshots/shard-{shard}.snapshot")), "").unwrap();

    let taken = offline(&node, "backup rest --json").run().await.expect_success().event("backup");
    assert_eq!((&taken["missingShards"], &taken["lost"]), (&json!([shard]), &json!(["acme"])));
    let restored = restore(&Backup { file: node.directory().join("rest"), key }).await;
    restored.api.login(&alice.email, PASSWORD).await.expect_ok(200);
    let tenant = answer(restored.api.request(Method::GET, &path).bearer_auth(operator)).await;
    assert_eq!(tenant.expect_ok(200).data()["status"], "lost");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn no_offline_command_needs_twice_the_memory_of_the_node() {
    let node = Node::start().await;
    let users: String = (0..1000).map(|number| peak_memory::user(number) + "\n").collect();
    let import = node.server(Method::POST, "/users/import").body(users);
    answer(import.header("Content-Type", "application/x-ndjson")).await.expect_ok(200);
    let (of_node, of_commands) = peak_memory::of_offline_commands(&node).await;
    assert!(
        of_commands.iter().all(|(_, peak)| *peak <= 2.0 * of_node),
        "{of_node}: {of_commands:?}"
    );
}
