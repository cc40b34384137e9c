//! Damaged log entries, and replicas that differ.

use janua_tests::clients::Clients;
use janua_tests::cluster::{Cluster, Status};
use janua_tests::command::Janua;
use janua_tests::{damage, directories, wait};

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_replica_that_the_majority_contradicts_is_rebuilt() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    cluster.status_when(1, "all have caught up", Status::is_healthy).await;
    let third = cluster.node(3);
    assert_eq!(third.stop().await, Some(0));
    damage::change_replicas(third, 3, cluster.shards()).await;
    let clients = Clients::of(&cluster.nodes()[..2], 2).await;
    third.restart().await;
    third.log.wait_for("a replica is bad and serves nothing").await;
    let report = third.data_dir().join("snapshots/shard-1.report");
    wait::until("a snapshot remains for a report", async || report.exists().then_some(())).await;
    clients.finish().await;
    cluster
        .status_when(1, "the cluster is healthy", |status| {
            status.is_healthy() && !status.warns("differ")
        })
        .await;
    assert_eq!(third.metric("janua_replicas_differing").await, Some(0.0));
    assert!(third.metric("janua_replicas_rebuilt_total").await > Some(0.0));
    assert!(!cluster.node(1).log.text().contains("a replica is bad"));
    // The new replicas vote.
    cluster.node(1).kill_9();
    alice.session.at(third).wait_until_accepted().await;
    third.register("bob").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn replicas_that_differ_without_a_majority_are_reported_until_a_second_witness_returns() {
    let mut cluster = Cluster::of(3).await;
    cluster.node(1).register("alice").await;
    cluster.status_when(1, "all have caught up", Status::is_healthy).await;
    let first = cluster.node(1);
    let third = cluster.node(3);
    assert_eq!(third.stop().await, Some(0));
    damage::change_replicas(third, 3, cluster.shards()).await;
    cluster.node(2).kill_9();
    third.restart().await;

    let error = "error: the replicas of node-1 and node-3 differ in shard";
    // The shards of node 2 are unavailable until their elections.
    let is_reported = |status: &Status| status.warns(error) && status.0["health"] == "degraded";
    let status = cluster.status_when(1, "the difference is reported", is_reported).await;
    assert!(status.warns("janua cluster repair"), "{status:?}");
    let printed = Janua::command(["cluster", "status"]).against(first).run().await;
    assert!(printed.stdout.lines().any(|line| line.starts_with(error)), "{}", printed.stdout);
    assert!(first.metric("janua_replicas_differing").await > Some(0.0));
    assert!([first, third].iter().all(|node| !node.log.text().contains("a replica is bad")));

    third.kill_9();
    cluster.node(2).restart().await;
    cluster.replace_node(3).await;
    cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_damaged_log_entry_is_found_and_replaced_by_a_snapshot() {
    let cluster = Cluster::of(1).await;
    let node = cluster.node(1);
    let alice = node.register("alice").await;
    node.register("bob").await;
    let file = damage::change_log_entry(node, &alice.email).expect("an entry");
    node.log.wait_for("a log file is damaged").await;
    wait::until("the file is gone", async || (!file.exists()).then_some(())).await;
    assert!(node.metric("janua_storage_damage_total").await > Some(0.0));
    node.restart().await;
    alice.log_in().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn nodes_join_although_an_applied_log_entry_is_damaged() {
    let mut cluster = Cluster::of(1).await;
    let alice = cluster.node(1).register("alice").await;
    cluster.node(1).register("bob").await;
    damage::change_log_entry(cluster.node(1), &alice.email).expect("an entry");
    cluster.add_node().await;
    cluster.add_node().await;
    cluster.wait_until_balanced().await;
    cluster.node(1).kill_9();
    alice.session.at(cluster.node(3)).wait_until_accepted().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_replica_that_cannot_start_because_of_its_log_is_rebuilt() {
    let cluster = Cluster::of(3).await;
    let third = cluster.node(3);
    // The damage affects a whole batch of the log, which must not contain the last entry of any shard.
    let stored = async |text: &str| {
        let log = third.data_dir().join("log");
        wait::until(text, async || directories::contains(&log, text).then_some(())).await;
        cluster.wait_until_replicated().await;
    };
    cluster.wait_until_replicated().await;
    let alice = third.register("alice").await;
    // Only one entry has this name. Background work can repeat an email address in the last batch.
    alice.session.creates_organization("Damaged Ltd").await;
    stored("Damaged Ltd").await;
    stored(&third.register("bob").await.email).await;
    third.create_tenant("later-tenant").await;
    stored("later-tenant").await;
    third.kill_9();
    damage::change_log_entry(third, "Damaged Ltd").expect("an entry");
    std::fs::remove_dir_all(third.data_dir().join("state")).unwrap();
    third.restart().await;
    third.log.wait_for("a replica is bad and serves nothing").await;
    cluster.status_when(3, "the cluster is healthy", Status::is_healthy).await;
    cluster.node(1).kill_9();
    alice.session.wait_until_accepted().await;
}
