//! A node that starts with a date far in the future.

use std::fs;
use std::time::Duration;

use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::{Value, json};

const DAY: Duration = Duration::from_secs(24 * 3600);
const YEAR: Duration = Duration::from_secs(365 * 24 * 3600);

/// Starts a node with the event of a registration, and a deleted tenant.
async fn node_with_history(setup: janua_tests::Setup) -> Node {
    let node = setup.with("cluster.shards", 1).with_fault_injection().start().await;
    node.register("alice").await;
    node.create_tenant("acme").await;
    Janua::command(["tenant", "delete", "acme"]).against(&node).run().await.expect_success();
    node
}

async fn restart_ahead(node: &Node, by: Duration) {
    node.stop().await;
    node.faults().set_clock_ahead(by);
    node.restart().await;
}

async fn warnings(node: &Node) -> String {
    node.operator(Method::GET, "/admin/cluster", None).await.data()["warnings"].to_string()
}

/// Returns true for the event and for the tenant, if each still exists.
async fn kept(node: &Node) -> [bool; 2] {
    let query = json!({ "eventType": "user.created" });
    let events = answer(node.server(Method::POST, "/audit/events").json(&query)).await;
    let tenant = node.operator(Method::GET, "/admin/tenants/acme", None).await;
    [events.expect_ok(200).data()["totalCount"] == 1, tenant.status == 200]
}

/// Waits for a round of removals, which a dropped mail proves. The outbox keeps one for a week.
async fn wait_for_removals(node: &Node) {
    wait::until("the outbox is empty", async || {
        let outbox = node.operator(Method::GET, "/admin/outbox", None).await;
        (outbox.data()["totalCount"] == 0).then_some(())
    })
    .await;
}

async fn set_time(node: &Node) {
    node.operator(Method::POST, "/admin/cluster/time", None).await.expect_ok(200);
}

#[tokio::test]
async fn a_start_in_the_next_year_erases_nothing_until_the_date_is_confirmed() {
    let node = node_with_history(Node::prepare()).await;
    restart_ahead(&node, YEAR).await;
    wait_for_removals(&node).await;
    assert_eq!(kept(&node).await, [true; 2]);

    // The shard has the wrong date by now.
    node.restart().await;
    let warning = warnings(&node).await;
    assert!(warning.contains("jumped ahead by 365 days") && warning.contains("24 h"), "{warning}");
    assert_eq!(kept(&node).await, [true; 2]);

    set_time(&node).await;
    assert_eq!(warnings(&node).await, "[]");
    wait::until("both are erased", async || (kept(&node).await == [false; 2]).then_some(())).await;
}

#[tokio::test]
async fn a_directory_without_a_stored_time_is_protected_by_its_last_write() {
    let node = node_with_history(Node::prepare()).await;
    node.stop().await;
    fs::remove_file(node.data_dir().join("last-time")).unwrap();
    node.faults().set_clock_ahead(YEAR);
    node.restart().await;
    wait_for_removals(&node).await;
    assert_eq!(kept(&node).await, [true; 2]);
}

#[tokio::test]
async fn a_shard_that_is_still_ahead_erases_no_event_that_is_due_later() {
    let store = tempfile::tempdir().unwrap();
    let setup = Node::with("backup.directory", store.path().display()).with("backup.keep", 1000);
    let setup = setup.with("backup.interval", "1s").with("cluster.shards", 1);
    let node = setup.with_fault_injection().start().await;
    node.configure(json!({ "auditRetentionDays": 1 })).await;
    restart_ahead(&node, DAY / 2).await;
    node.register("alice").await;
    restart_ahead(&node, YEAR).await;
    wait_for_removals(&node).await;

    // The first events are due by the corrected clock, and Alice's only by the time of the shard.
    restart_ahead(&node, DAY + DAY / 4).await;
    let warning = warnings(&node).await;
    assert!(warning.contains("the time of shard 0") && !warning.contains("jumped"), "{warning}");
    let backups = || fs::read_dir(store.path()).unwrap().count();
    let before = backups();
    wait::until("background jobs have run", async || (backups() > before + 1).then_some(())).await;
    set_time(&node).await;
    wait::until("the first event is erased", async || {
        let events = answer(node.server(Method::GET, "/events")).await;
        (events.data()["events"][0]["sequence"] != 1).then_some(())
    })
    .await;
    assert!(kept(&node).await[0]);
}

#[tokio::test]
async fn a_start_in_the_next_year_deletes_no_backup() {
    let store = tempfile::tempdir().unwrap();
    let setup = Node::with("backup.directory", store.path().display()).with("backup.keep", 1);
    let node = node_with_history(setup.with("backup.interval", "1h")).await;
    let back_up = || Janua::command(["backup", "--scheduled", "--json"]).against(&node).run();
    let before: Value = back_up().await.expect_success().event("backup");
    restart_ahead(&node, YEAR).await;
    node.log.wait_for("old backups stay").await;
    assert!(fs::exists(before["file"].as_str().unwrap()).unwrap());
}

#[tokio::test]
async fn setting_the_time_back_ends_the_sessions_of_the_wrong_date_and_says_so_first() {
    let node = Node::with("cluster.shards", 2).with_fault_injection().start().await;
    restart_ahead(&node, YEAR).await;
    let alice = node.register("alice").await;
    let keys = async || node.api.get("/.well-known/jwks.json").await.body["keys"][0]["kid"].take();
    let former_key = keys().await;
    restart_ahead(&node, Duration::ZERO).await;
    let set_time = || Janua::command(["cluster", "set-time"]).against(&node);
    set_time().run().await.expect_failure(2, "all sessions");
    assert!(warnings(&node).await.contains("the time of shard"));

    set_time().and("--yes").run().await.expect_success();
    wait::until("the signing key has ended", async || (keys().await != former_key).then_some(()))
        .await;
    let sessions = answer(node.server(Method::GET, &format!("/users/{}/sessions", alice.id))).await;
    assert_eq!(sessions.expect_ok(200).data()["sessions"], json!([]));
    node.api.login(&alice.email, &alice.password).await.expect_ok(200);
}
