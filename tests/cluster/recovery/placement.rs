//! The planner checks each step by its result: dead nodes, nodes without room, and removals.

use janua_tests::clients::Clients;
use janua_tests::cluster::{Cluster, Status, is_ready};
use janua_tests::command::Janua;
use janua_tests::small_disk::SmallDisk;
use serde_json::json;

use super::Tenant;

fn has_replica(status: &Status, cluster: &Cluster, node: u64) -> bool {
    (0..cluster.shards()).any(|shard| status.voters_of(shard).contains(&node))
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn other_nodes_take_the_replicas_of_a_dead_one_until_it_returns() {
    let cluster = Cluster::of(6).await;
    let tenants = Tenant::in_each_shard(&cluster).await;
    let status = cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
    assert_eq!(status.0["repairAfter"], 600);
    let set = Janua::command(["cluster", "repair-after", "5"]).against(cluster.node(1));
    set.run().await.expect_success();
    let clients = Clients::of(&cluster.nodes()[..5], 3).await;
    cluster.node(6).kill_9();
    let status = cluster
        .status_when(1, "the cluster tolerates a failure again", |status| {
            status.warns("node-6 is unreachable") && status.0["toleratedFailures"] == 1
        })
        .await;
    assert!(
        status.nodes("member").contains(&6) && !has_replica(&status, &cluster, 6),
        "{status:?}"
    );
    clients.finish().await;

    cluster.change(1, json!({ "repairAfter": null })).await.expect_ok(200);
    cluster.node(5).kill_9();
    for tenant in &tenants {
        tenant.log_in(cluster.node(1)).await.expect_ok(200);
    }
    tokio::join!(cluster.node(5).restart(), cluster.node(6).restart());
    cluster
        .status_when(1, "it has replicas again", |status| {
            status.is_healthy() && has_replica(status, &cluster, 6)
        })
        .await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_node_without_room_receives_no_replica() {
    let mut cluster = Cluster::of(3).await;
    let tenants = Tenant::in_each_shard(&cluster).await;
    let disk = SmallDisk::of(20);
    let fourth = cluster.next_node().with_data_in(disk.path().join("data")).start().await;
    let status = cluster
        .status_when(1, "the status names it", |status| status.warns("node-4 has no room"))
        .await;
    assert!(!has_replica(&status, &cluster, 4), "{status:?}");
    for tenant in &tenants {
        tenant.post(&fourth, "/auth/register", "bob").await.expect_ok(201);
    }
    Janua::command(["cluster", "remove", "node-4"])
        .against(cluster.node(1))
        .run()
        .await
        .expect_success();
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_last_working_copies_are_removed_only_by_force_and_a_removal_can_end() {
    let cluster = Cluster::of(2).await;
    let first = cluster.node(1);
    let alice = first.register("alice").await;
    let remove = |arguments: &[&str]| {
        Janua::command(["cluster", "remove"].iter().chain(arguments)).against(first).run()
    };
    remove(&["node-2"]).await.expect_failure(1, "--force");
    cluster.node(2).kill_9();
    cluster
        .status_when(1, "the node is missed", |status| status.warns("node-2 is unreachable"))
        .await;
    remove(&["node-1"]).await.expect_failure(1, "--force");
    remove(&["node-1", "--force", "--no-wait"]).await.expect_success();
    cluster.status_when(1, "it is leaving", |status| status.nodes("draining").contains(&1)).await;
    assert!(is_ready(&first.api).await);
    alice.log_in().await;
    remove(&["node-1", "--cancel"]).await.expect_success();
    remove(&["node-2"]).await.expect_success();
    cluster
        .status_when(1, "it is alone", |status| {
            status.is_healthy() && status.nodes("member") == [1].into()
        })
        .await;
    alice.log_in().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_new_node_with_another_public_url_is_refused() {
    let mut cluster = Cluster::with(1, &[("http.public_url", "https://id.example.com")]).await;
    let setup = cluster.next_node().without("http.public_url");
    let mut process = setup.start_process();
    assert_eq!(process.wait_for_exit().await.code(), Some(1));
    assert!(
        process.log.text().contains("start it with --public-url https://id.example.com"),
        "{}",
        process.log.text()
    );
    let _second = setup.with("http.public_url", "https://id.example.com").start().await;
    cluster.status_when(1, "it has joined", |status| status.nodes("member").len() == 2).await;
}
