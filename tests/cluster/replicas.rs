//! Number of replicas per shard, which the operator can change during use.

use std::collections::BTreeSet;

use janua_base::version::NEWEST;
use janua_tests::clients::Clients;
use janua_tests::cluster::Cluster;
use janua_tests::command::Janua;

/// Waits until one node reports this number of replicas for every shard.
async fn every_shard_has(cluster: &Cluster, replicas: usize) {
    cluster.wait_until_balanced().await;
    let status = cluster.status().await.expect("a status");
    let voters: BTreeSet<usize> =
        (0..cluster.shards()).map(|shard| status.voters_of(shard).len()).collect();
    assert_eq!(voters, [replicas].into(), "{status:?}");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn replicas_are_made_and_removed_under_a_running_cluster() {
    let cluster = Cluster::with(3, &[("cluster.replicas", "1")]).await;
    let alice = cluster.node(3).register("alice").await;
    every_shard_has(&cluster, 1).await;

    let command = |replicas: &str| Janua::command(["cluster", "replicas", replicas, "--json"]);
    let changed = command("3").against(cluster.node(2)).run().await.expect_success();
    assert_eq!(changed.json()["replicas"], 3);
    every_shard_has(&cluster, 3).await;
    // The recorded value overrides the configuration of a node, also after a restart.
    let leader = cluster.leader_of_the_default_tenant().await;
    cluster.node(leader).kill_9();
    alice.session.at(cluster.other_than(&[leader])).wait_until_accepted().await;
    cluster.node(leader).restart().await;
    every_shard_has(&cluster, 3).await;

    let shown = Janua::command(["cluster", "status"]).against(cluster.node(1)).run().await;
    assert!(shown.expect_success().stdout.contains(&format!(", version {NEWEST}, 3 replicas")));
    cluster.set_replicas(1, 2).await.expect_error(400, "validation_error");
    assert_eq!(command("4").against(cluster.node(1)).run().await.code, Some(2));

    command("1").against(cluster.node(1)).run().await.expect_success();
    every_shard_has(&cluster, 1).await;
    alice.session.at(cluster.node(2)).expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn five_replicas_tolerate_two_failures_without_failed_requests() {
    let cluster = Cluster::of(5).await;
    let clients = Clients::of(cluster.nodes(), 4).await;
    cluster.set_replicas(2, 5).await.expect_ok(200);
    every_shard_has(&cluster, 5).await;
    clients.finish().await;

    let alice = cluster.node(1).register("alice").await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let other = if leader == 5 { 4 } else { 5 };
    cluster.node(leader).kill_9();
    cluster.node(other).kill_9();
    let living = cluster.other_than(&[leader, other]);
    // With three replicas per shard, removing another node could lose the quorum.
    alice.session.at(living).wait_until_accepted().await;
    living.register("bob").await;

    for number in [leader, other] {
        cluster.node(number).restart().await;
    }
    cluster.set_replicas(leader, 3).await.expect_ok(200);
    every_shard_has(&cluster, 3).await;
    alice.session.at(cluster.node(other)).expect_active().await;
}
