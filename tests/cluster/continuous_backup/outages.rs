//! A store that fails, hangs or is full, and a full disk of the data.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::Duration;

use janua_tests::node::answer;
use janua_tests::size::is_full_size;
use janua_tests::small_disk::SmallDisk;
use janua_tests::{Node, wait};
use reqwest::Method;

use super::writes::{Clients, expect_state_of, users};
use super::{Store, status, time};

/// Maximum time for which a call to a store that hangs delays the end of the warning.
const MAX_HANG: Duration = Duration::from_secs(360);

#[derive(Clone, Copy)]
enum Outage {
    Failure,
    Hang,
    Full,
}

impl Store {
    /// Lets the path of the store lead to a file or a directory beside it.
    fn mount(&self, name: &str) {
        let link = self.directory.path().join("link");
        symlink(Path::new(name), &link).and_then(|()| fs::rename(&link, self.path())).unwrap();
    }

    fn begin_outage(&self, outage: Outage, node: &Node) {
        match (&self.server, outage) {
            (None, Outage::Failure) => self.mount("file"),
            (None, Outage::Hang) => node.faults().slow_disk(MAX_HANG / 3),
            (None, Outage::Full) => node.faults().fill_disk(),
            (Some(server), Outage::Failure) => server.signal("KILL"),
            (Some(server), Outage::Hang) => server.signal("STOP"),
            (Some(server), Outage::Full) => server.set_full(true),
        }
    }

    fn end_outage(&mut self, outage: Outage, node: &Node) {
        match (&mut self.server, outage) {
            (None, Outage::Failure) => self.mount("disk"),
            (None, _) => node.faults().clear(),
            (Some(server), Outage::Failure) => server.restart(),
            (Some(server), Outage::Hang) => server.signal("CONT"),
            (Some(server), Outage::Full) => server.set_full(false),
        }
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_outage_beyond_a_compaction_fails_no_request_and_leaves_a_gap() {
    survive(Outage::Failure).await;
    if is_full_size() {
        survive(Outage::Full).await;
        survive(Outage::Hang).await;
    }
}

async fn survive(outage: Outage) {
    let mut store = Store::selected().await;
    let disk = store.directory.path().join("disk");
    fs::create_dir(&disk).unwrap();
    fs::write(store.directory.path().join("file"), "a file in place of the directory").unwrap();
    store.mount("disk");
    let node =
        store.node().with("storage.purge_within", "2s").with_faulty_disk(&disk).start().await;
    store.begin(&node).await;
    let compactions = || node.log.text().matches("deleted data was purged").count();

    let clients = Clients::start([(&node.api, "default")]);
    store.begin_outage(outage, &node);
    wait::until("the status has a warning", async || {
        status(&node).await["warnings"].to_string().find("continuous backup lacks")
    })
    .await;
    assert!(status(&node).await["backupLagSeconds"].as_u64() >= Some(6));
    assert!(node.metric("janua_backup_lag_seconds").await >= Some(6.0));
    assert_eq!(node.metric("janua_backup_failing").await, Some(1.0));
    let before = compactions();
    wait::until("the log is gone", async || (compactions() > before + 1).then_some(())).await;
    store.end_outage(outage, &node);
    wait::within(MAX_HANG, "the warning ends", async || {
        (node.metric("janua_backup_failing").await == Some(0.0)).then_some(())
    })
    .await;
    store.wait_for_increment().await;
    let writes = clients.stop().await;
    assert!(writes.iter().all(|write| write.acknowledged.is_some()));
    println!("all {} requests have succeeded", writes.len());
    assert_eq!(node.stop().await, Some(0));

    assert!(store.command("restore --list").run().await.stdout.contains("(gap)"));
    let restored = node.directory().join("restored");
    let (_, end) = store.ranges().await[0];
    let uncovered = store.restore(Some(end.after_ms(1)), &restored).run().await;
    uncovered.expect_failure(1, "the nearest moments are");
    let done = store.restore(None, &restored).run().await.expect_success();
    expect_state_of(time(&done.event("restored")["reached"]), &writes, &restored).await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_removal_on_a_full_disk_reaches_the_store() {
    let store = Store::in_directory();
    let disk = SmallDisk::of(64);
    let node = store.node().with_data_in(disk.path().join("data")).start().await;
    store.begin(&node).await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    disk.leave_free(&alice, 1024).await;
    wait::until("the disk is full", async || {
        (status(&node).await["nodes"][0]["diskState"] == "full").then_some(())
    })
    .await;

    answer(node.server(Method::DELETE, &format!("/users/{}", alice.id))).await.expect_ok(200);
    assert_eq!(node.stop().await, Some(0));
    let restored = node.directory().join("restored");
    store.restore(None, &restored).run().await.expect_success();
    assert_eq!(Vec::from_iter(&users(&restored).await["default"]), [&bob.email]);
}
