//! Restores after the loss of a disk, after faults of a cluster, and after a mistake.

use std::fs;
use std::net::Ipv4Addr;
use std::time::Duration;

use janua_storage::restore::exact;
use janua_tests::cluster::Cluster;
use janua_tests::command::Janua;
use janua_tests::network::Network;
use janua_tests::node::answer;
use janua_tests::program::workspace;
use janua_tests::random::SeededRandom;
use janua_tests::size::{is_full_size, size};
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::json;

use super::writes::{Clients, expect_state_of, users};
use super::{Store, TOLERANCE, now, time};

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_killed_node_without_its_directory_loses_only_its_last_intervals() {
    let store = Store::selected().await;
    let node = store.node().start().await;
    store.begin(&node).await;
    let mut random = SeededRandom::from_seed(1);
    let mut kept = Vec::new();
    for _ in 0..size(2, 20) {
        let clients = Clients::start([(&node.api, "default")]);
        clients.wait_for_write().await;
        let covered = store.wait_for_increment().await;
        for _ in 0..random.below(size(5, 40) as u64) {
            clients.wait_for_write().await;
        }
        node.kill_9();
        let killed = now();
        let mut writes = clients.stop().await;
        fs::remove_dir_all(node.data_dir()).unwrap();

        let restored = store.restore(None, &node.data_dir()).run().await.expect_success();
        let reached = time(&restored.event("restored")["reached"]);
        assert!(reached >= covered);
        println!("the restore lacks the last {:?}", killed.since(reached));
        // The duration of an increment has no bound on a busy machine.
        assert!(!is_full_size() || killed.since(reached) <= Duration::from_secs(2), "{reached:?}");
        writes.retain(|write| write.acknowledged.is_some_and(|at| at.after(TOLERANCE) < reached));
        kept.extend(writes);
        expect_state_of(reached, &kept, &node.data_dir()).await;
        node.restart().await;
        node.operator(Method::POST, "/admin/cluster/resume", None).await.expect_ok(200);
    }
    assert!(!kept.is_empty());
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_backup_of_a_restored_cluster_has_no_moment_before_its_restore() {
    let store = Store::selected().await;
    let node = store.node().start().await;
    store.begin(&node).await;
    node.kill_9();
    let moment = now();
    fs::remove_dir_all(node.data_dir()).unwrap();
    store.restore(None, &node.data_dir()).run().await.expect_success();
    node.restart().await;
    node.operator(Method::POST, "/admin/cluster/resume", None).await.expect_ok(200);
    let _clients = Clients::start([(&node.api, "default")]);
    store.wait_for_increment().await;

    let list = store.list().await;
    let newest = list["backups"].as_array().unwrap().last().unwrap()["name"].as_str().unwrap();
    let line = format!("restore --check --scheduled {newest} --at {}", exact(moment));
    store.command(&line).run().await.expect_failure(1, "created or restored");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_regular_stop_stores_the_writes_that_a_compaction_has_purged() {
    let store = Store::selected().await;
    let node = store.node().with("backup.continuous", "1h").start().await;
    store.begin(&node).await;
    node.restart_with(&["--set", "storage.purge_within=1s"]).await;
    let compactions = || node.log.text().matches("deleted data was purged").count();
    let mut emails = Vec::new();
    for name in ["alice", "bob"] {
        let before = compactions();
        emails.push(node.register(name).await.email);
        wait::until("a compaction ends", async || (compactions() > before).then_some(())).await;
    }
    emails.push(node.register("carol").await.email);
    assert_eq!(node.stop().await, Some(0));

    let restored = node.directory().join("restored");
    store.restore(None, &restored).run().await.expect_success();
    assert_eq!(Vec::from_iter(users(&restored).await["default"].clone()), emails);
    assert!(!node.log.text().contains("has a gap"));
}

/// Returns the number of the node that leads shard 0.
async fn writer(cluster: &Cluster) -> usize {
    wait::until("shard 0 has a leader", async || {
        let status = cluster.status().await?;
        (1..=4)
            .find(|number| status.id_of(*number).is_some_and(|id| status.leader_of(0) == Some(id)))
    })
    .await
}

/// Moves a tenant to the next shard, and waits until it serves there.
async fn move_to_next_shard(node: &Node, tenant: &str) {
    let path = format!("/admin/tenants/{tenant}");
    let shard =
        async || node.operator(Method::GET, &path, None).await.body["data"]["shard"].as_u64();
    let target = wait::until("the tenant has a shard", shard).await % 3 + 1;
    wait::until("the tenant has moved", async || {
        let line = ["tenant", "move", tenant, "--shard", &target.to_string()];
        let moved = Janua::command(line).against(node).run().await;
        (moved.code == Some(0)).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn every_moment_of_four_nodes_is_restored_despite_kills_pauses_moves_and_snapshots() {
    // Partitions need root, so only the full size has them.
    let network = is_full_size().then(|| Network::of(4));
    let ip = network.as_ref().map_or(Ipv4Addr::LOCALHOST, Network::bridge_address);
    let store = Store::selected_at(ip).await;
    let cluster = store.cluster(network, 4, &[("storage.snapshot_log_bytes", "32768")]).await;
    cluster.node(1).create_tenant("acme").await;
    store.begin(cluster.node(1)).await;
    let apis = cluster.nodes().iter().map(|node| &node.api);
    let clients = Clients::start(apis.zip(["default", "acme"].into_iter().cycle()));
    let start = store.wait_for_increment().await;

    let mut moments = Vec::new();
    for round in 0..size(2, 20) {
        let number = writer(&cluster).await;
        let faulty = cluster.node(number);
        let other = cluster.other_than(&[number]);
        let before = now();
        move_to_next_shard(other, ["acme", "default"][round % 2]).await;
        moments.push(before.after(now().since(before) / 2));
        // A paused or isolated writer continues as a former leader.
        match (round % 3, cluster.network()) {
            (0, _) => {
                faulty.signal("STOP");
                store.wait_for_increment().await;
                faulty.signal("CONT");
            }
            (1, Some(network)) => {
                network.isolate(number);
                store.wait_for_increment().await;
                network.heal();
            }
            _ => {
                faulty.kill_9();
                store.wait_for_increment().await;
                faulty.restart().await;
            }
        }
        cluster.status_when(number, "the node has caught up", |status| status.is_healthy()).await;
    }
    let end = store.wait_for_increment().await;
    let writes = clients.stop().await;
    cluster.nodes().iter().for_each(Node::kill_9);

    let ranges = store.ranges().await;
    assert!(ranges.iter().any(|(from, until)| *from <= start && end <= *until), "{ranges:?}");
    let mut random = SeededRandom::from_seed(2);
    let span = end.since(start).as_millis() as u64;
    moments.extend((0..size(2, 50)).map(|_| start.after_ms(random.below(span))));
    for moment in moments {
        let directory = tempfile::tempdir().unwrap();
        store.restore(Some(moment), directory.path()).run().await.expect_success();
        expect_state_of(moment, &writes, directory.path()).await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_deleted_organization_returns_as_the_guide_says() {
    let store = Store::selected().await;
    let node = store.node().with("cluster.shards", 3).start().await;
    store.begin(&node).await;
    let created = node.server(Method::POST, "/organizations").json(&json!({ "name": "Initech" }));
    let id = answer(created).await.expect_ok(201).text_of("id");
    let clients = Clients::start([(&node.api, "default")]);
    let moment = store.wait_for_increment().await;
    store.wait_for_increment().await;
    answer(node.server(Method::DELETE, &format!("/organizations/{id}"))).await.expect_ok(200);
    clients.stop().await;

    let guide = fs::read_to_string(workspace().join("docs/guides/undo-a-mistake.md")).unwrap();
    let guide = guide.replace("2026-01-15T14:02:00Z", &exact(moment));
    let mut lists = Vec::new();
    for line in guide.lines().filter_map(|line| line.strip_prefix("janua ")) {
        let command = store.command(line).against(&node).within(node.directory());
        let done = command.run().await.expect_success();
        if line.starts_with("organization list") {
            lists.push(done.stdout.contains("Initech"));
        }
    }
    assert_eq!(lists, [false, true, true], "the tenant, its copy, and the replaced tenant");
}
