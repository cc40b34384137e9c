//! The latest state after a wrong clock, a start from an old disk image or a damaged increment.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::{Node, wait};
use reqwest::Method;

use super::writes::users;
use super::{Store, status};

const TWO_DAYS: Duration = Duration::from_secs(2 * 24 * 3600);

async fn back_up(node: &Node) -> String {
    let done = Janua::command(["backup", "--scheduled", "--json"]).against(node).run().await;
    done.expect_success().event("backup")["name"].as_str().unwrap().into()
}

async fn stop(node: &Node) {
    assert_eq!(node.stop().await, Some(0));
}

fn copy(from: &Path, to: &Path) {
    assert!(Command::new("cp").arg("-a").args([from, to]).status().unwrap().success());
}

/// Waits until the latest state in the store has exactly these users.
async fn wait_for_latest(store: &Store, expected: &[&str]) {
    wait::until("the latest state has the last writes", async || {
        let restored = tempfile::tempdir().unwrap();
        let done = store.restore(None, restored.path()).run().await;
        (done.code == Some(0)).then_some(())?;
        let users = users(restored.path()).await;
        let names = users["default"].iter().map(|email| email.split('@').next().unwrap());
        names.eq(expected.iter().copied()).then_some(())
    })
    .await;
}

/// Waits until an increment follows the first backup of a later chain.
async fn wait_for_chain_after(store: &Store, chain: u64) {
    wait::until("a later chain has an increment", async || {
        store.increments().await.pop().filter(|last| last.chain > chain)
    })
    .await;
}

async fn last_chain(store: &Store) -> u64 {
    store.increments().await.pop().unwrap().chain
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_from_a_clock_that_was_ahead_hides_no_later_write() {
    let store = Store::in_directory();
    let node = store.node().with_fault_injection().start().await;
    store.begin(&node).await;
    let alice = node.register("alice").await;
    stop(&node).await;
    node.faults().set_clock_ahead(TWO_DAYS);
    node.restart().await;
    back_up(&node).await;
    stop(&node).await;
    let chain = last_chain(&store).await;

    node.faults().clear();
    node.restart().await;
    node.operator(Method::POST, "/admin/cluster/time", None).await.expect_ok(200);
    wait_for_chain_after(&store, chain).await;
    answer(node.server(Method::DELETE, &format!("/users/{}", alice.id))).await.expect_ok(200);
    node.register("bob").await;
    stop(&node).await;
    wait_for_latest(&store, &["bob"]).await;

    // The entries with the wrong time do not end a restore to a later moment.
    let end = store.increments().await.pop().unwrap().until.time;
    let restored = tempfile::tempdir().unwrap();
    store.restore(Some(end), restored.path()).run().await.expect_success();
    assert_eq!(Vec::from_iter(&users(restored.path()).await["default"]), ["bob@example.com"]);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn increments_continue_after_a_clock_was_set_back_by_seconds() {
    let store = Store::in_directory();
    let node = store.node().with_fault_injection().start().await;
    store.begin(&node).await;
    stop(&node).await;
    node.faults().set_clock_ahead(Duration::from_secs(55));
    node.restart().await;
    node.register("alice").await;
    stop(&node).await;
    node.faults().clear();
    node.restart().await;
    node.register("bob").await;
    stop(&node).await;
    wait_for_latest(&store, &["alice", "bob"]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_backups_of_a_clock_that_is_behind_are_the_latest() {
    let store = Store::in_directory();
    let node = store.node().with_fault_injection().start().await;
    store.begin(&node).await;
    stop(&node).await;
    let chain = last_chain(&store).await;
    node.faults().set_clock_behind(TWO_DAYS);
    node.restart().await;
    wait_for_chain_after(&store, chain).await;
    node.register("alice").await;
    stop(&node).await;
    wait_for_latest(&store, &["alice"]).await;

    // By their times, the backups of the successor precede those of its original.
    fs::remove_dir_all(node.data_dir()).unwrap();
    let chain = last_chain(&store).await;
    store.restore(None, &node.data_dir()).run().await.expect_success();
    node.faults().set_clock_behind(2 * TWO_DAYS);
    node.restart().await;
    node.operator(Method::POST, "/admin/cluster/resume", None).await.expect_ok(200);
    wait::until("the successor has an increment", async || {
        store.increments().await.into_iter().find(|name| name.chain > chain)
    })
    .await;
    store.command("restore --scheduled latest --check").run().await.expect_failure(2, "overlap");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_with_an_old_disk_image_supersedes_later_backups_only_on_request() {
    let store = Store::in_directory();
    let node = store.node().start().await;
    store.begin(&node).await;
    stop(&node).await;
    let image = node.directory().join("image");
    copy(&node.data_dir(), &image);
    node.restart().await;
    node.register("alice").await;
    back_up(&node).await;
    back_up(&node).await;
    node.register("dave").await;
    stop(&node).await;
    let chain = last_chain(&store).await;

    fs::remove_dir_all(node.data_dir()).unwrap();
    fs::rename(image, node.data_dir()).unwrap();
    node.restart().await;
    node.register("bob").await;
    wait::until("the status names a restore with all later changes", async || {
        status(&node).await["warnings"].to_string().find("`--scheduled latest`")
    })
    .await;
    wait_for_latest(&store, &["alice", "dave"]).await;
    back_up(&node).await;
    wait_for_chain_after(&store, chain).await;
    node.register("carol").await;
    stop(&node).await;
    wait_for_latest(&store, &["bob", "carol"]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn latest_does_not_choose_between_backups_with_one_number() {
    let store = Store::in_directory();
    let node = Node::with("backup.directory", store.path().display()).start().await;
    let first = Janua::command(["backup", "--scheduled", "--json"]).against(&node).run().await;
    let created = first.expect_success().event("recoveryKey");
    store.key.get_or_init(|| created["recoveryKey"].as_str().unwrap().into());
    stop(&node).await;
    let image = node.directory().join("image");
    copy(&node.data_dir(), &image);
    node.restart().await;
    let one = back_up(&node).await;
    stop(&node).await;

    // The node from the image does not find the other backup.
    let content = store.read(&one).await;
    store.replace(&one, None).await;
    fs::remove_dir_all(node.data_dir()).unwrap();
    fs::rename(image, node.data_dir()).unwrap();
    node.restart().await;
    let other = back_up(&node).await;
    store.replace(&one, Some(content)).await;
    let latest = || store.command("restore --scheduled latest --check").run();
    let refused = latest().await.expect_failure(2, "2 backups have the number 2");
    assert!(refused.stderr.contains(&one) && refused.stderr.contains(&other), "{refused:?}");

    let next = back_up(&node).await;
    assert!(latest().await.expect_success().stdout.contains(&next));
    store.replace(&next, Some(b"no backup".into())).await;
    let list = store.list().await;
    let backups = list["backups"].as_array().unwrap().iter();
    let unusable = backups.map(|backup| backup["unusable"].is_string());
    assert_eq!(Vec::from_iter(unusable), [false, false, false, true]);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_empty_or_cut_increment_heals_like_a_missing_one() {
    let store = Store::in_directory();
    let node = store.node().start().await;
    store.begin(&node).await;
    let check = async || store.command("restore --scheduled latest --check").run().await;

    // The inspection finds an earlier increment.
    let alice = node.register("alice").await;
    stop(&node).await;
    let empty = store.increments().await.pop().unwrap();
    node.restart().await;
    answer(node.server(Method::DELETE, &format!("/users/{}", alice.id))).await.expect_ok(200);
    stop(&node).await;
    store.replace(empty, Some(Vec::new())).await;
    check().await.expect_failure(1, "the last moment that --at can reach");
    assert!(store.ranges().await.iter().all(|(_, until)| *until < empty.until.time));
    node.restart().await;
    node.register("bob").await;
    wait_for_latest(&store, &["bob"]).await;

    // The writer finds the last one.
    node.register("carol").await;
    stop(&node).await;
    let cut = store.increments().await.pop().unwrap();
    let whole = store.read(cut).await;
    store.replace(cut, Some(whole[..whole.len() - 1].to_vec())).await;
    check().await.expect_failure(1, "cut short");
    node.restart().await;
    node.register("dave").await;
    wait_for_latest(&store, &["bob", "carol", "dave"]).await;
}
