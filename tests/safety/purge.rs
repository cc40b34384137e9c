//! Erased data leaves the data directory and new backups.

use std::time::Duration;

use janua_tests::command::Backup;
use janua_tests::{Node, directories, wait};
use reqwest::Method;
use serde_json::{Value, json};

fn is_on_disk(node: &Node, text: &str) -> bool {
    directories::contains(&node.data_dir(), text)
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn after_a_week_no_file_and_no_new_backup_has_a_deleted_account() {
    let node = Node::prepare().with_fault_injection().start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    // After the compaction, only an event has this text. It repeats itself, so no compressed form shows it.
    let planted = "planted ".repeat(8);
    for note in [planted.as_str(), ""] {
        let change = json!({ "metadata": { "note": note } });
        node.manage(Method::PATCH, &format!("/users/{}", bob.id), change).await.expect_ok(200);
    }
    let before = alice.log_in().await.list().await[0]["createdAt"].as_str().unwrap().to_owned();
    let request = json!({ "password": alice.password, "confirmation": "DELETE" });
    alice.session.delete_with("/users/me", request).await.expect_ok(200);
    node.stop().await;
    assert!(is_on_disk(&node, &alice.email));

    node.faults().set_clock_ahead(Duration::from_secs(7 * 24 * 3600));
    node.restart().await;
    node.log.wait_for("deleted data was purged").await;
    wait::until("the address is gone", async || (!is_on_disk(&node, &alice.email)).then_some(()))
        .await;
    assert!(is_on_disk(&node, &bob.email));
    for part in ["state", "snapshots"] {
        assert!(directories::contains(&node.data_dir().join(part), &planted), "{part}");
    }
    let backup = Backup::of(&node, node.directory()).await;
    let restore = backup.restore(&node.directory().join("restored")).and("--at").and(&before);
    restore.run().await.expect_failure(1, "it reaches back to");
    node.api.login(&bob.email, &bob.password).await.expect_ok(200);
    assert!(node.metric(r#"janua_cache_bytes{cache="records"}"#).await > Some(0.0));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_reports_the_damaged_snapshot_that_it_replaces() {
    let node = Node::with("storage.purge_within", "2s").start().await;
    let path = format!("/users/{}", node.register("alice").await.id);
    node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    node.log.wait_for("deleted data was purged").await;
    let snapshot = node.data_dir().join("snapshots/shard-1.snapshot");
    let mut content = std::fs::read(&snapshot).expect("a snapshot");
    let middle = content.len() / 2;
    content[middle] ^= 1;
    std::fs::write(&snapshot, content).expect("a flipped bit");

    Backup::of(&node, node.directory()).await;
    node.log.wait_for("a snapshot is damaged").await;
    assert!(node.metric("janua_storage_damage_total").await > Some(0.0));
}
