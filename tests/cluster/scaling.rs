//! Changes of a cluster during use, without failed requests.

use janua_tests::clients::Clients;
use janua_tests::cluster::{Cluster, SECRET, is_ready};
use janua_tests::command::Janua;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, wait};

/// Waits until a node has removed the replicas that were moved to other nodes.
async fn wait_until_replicas_are_removed(cluster: &Cluster, number: usize, count: usize) {
    let log = &cluster.node(number).log;
    wait::until("it gives up what has its place elsewhere", async || {
        (log.text().matches("removed a replica").count() >= count).then_some(())
    })
    .await;
}

async fn are_ready(cluster: &Cluster, numbers: &[usize]) {
    for number in numbers {
        let api = &cluster.node(*number).api;
        let ready = api.get("/health/ready").await;
        assert_eq!(ready.status, 200, "node {number}: {}", ready.text);
    }
}

async fn remove_and_wait(cluster: &Cluster, number: usize, by: usize) {
    cluster.remove_node(by, number).await;
    wait::until("the node has left", async || {
        let status = cluster.status_from(by).await?;
        let present = status.nodes("draining").len() + status.nodes("member").len();
        (!status.nodes("member").contains(&(number as u64))
            && present == status.nodes("member").len())
        .then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_cluster_grows_and_shrinks_without_failed_requests() {
    let mut cluster = Cluster::of(3).await;
    let clients = Clients::of(cluster.nodes(), 4).await;
    for number in [4, 5] {
        cluster.add_node().await;
        clients.add(cluster.node(number));
        cluster.wait_until_balanced().await;
    }
    // Four shards with three replicas each need twelve places on five nodes.
    for (number, given_up) in [(1, 1), (2, 1), (3, 1)] {
        wait_until_replicas_are_removed(&cluster, number, given_up).await;
    }
    are_ready(&cluster, &[1, 2, 3, 4, 5]).await;
    for number in [1, 2] {
        // A load balancer sends no more requests to a node that leaves.
        clients.remove(cluster.node(number));
        remove_and_wait(&cluster, number, 3).await;
        assert_eq!(cluster.node(number).stop().await, Some(0));
        cluster.wait_until_balanced().await;
    }
    for number in [3, 4, 5] {
        let api = &cluster.node(number).api;
        wait::until("it is ready", async || is_ready(api).await.then_some(())).await;
    }
    clients.finish().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_rolling_restart_fails_no_request() {
    let cluster = Cluster::of(3).await;
    let clients = Clients::of(cluster.nodes(), 4).await;
    for number in 1..=3 {
        let node = cluster.node(number);
        assert_eq!(node.stop().await, Some(0));
        node.restart().await;
    }
    clients.finish().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_load_balancer_notices_each_stop_and_removal_before_a_request_fails() {
    let cluster = Cluster::with(3, &[("http.shutdown_delay", "3s")]).await;
    let clients = Clients::behind_load_balancer(cluster.nodes(), 4).await;
    for number in 1..=3 {
        let node = cluster.node(number);
        node.signal("TERM");
        wait::until("it is not ready", async || (!is_ready(&node.api).await).then_some(())).await;
        // It still serves.
        node.api
            .over_new_connections()
            .registration(&format!("late-{number}@example.com"), PASSWORD)
            .await
            .expect_ok(201);
        assert_eq!(node.wait_for_exit().await, Some(0));
        node.restart().await;
    }
    let third = cluster.node(3);
    cluster.remove_node(1, 3).await;
    wait::until("it is leaving", async || {
        let ready = third.api.get("/health/ready").await;
        ready.text.contains("the node is leaving the cluster").then_some(())
    })
    .await;
    third.register("alice").await;
    wait::until("it has left", async || {
        let ready = third.api.get("/health/ready").await;
        ready.text.contains("removed from the cluster").then_some(())
    })
    .await;
    let refused = third
        .manage(reqwest::Method::GET, "/users", serde_json::Value::Null)
        .await
        .expect_http(503);
    assert!(refused.text.contains("removed from the cluster"), "{}", refused.text);
    assert!(!third.api.get("/health/ready").await.text.contains("quorum"));
    assert_eq!(third.metric("janua_cluster_shards_without_quorum").await, Some(0.0));
    let status = Janua::command(["cluster", "status"]).against(third);
    status.run().await.expect_failure(1, "has left the cluster");
    assert_eq!(third.stop().await, Some(0));
    clients.finish().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_secret_rotation_fails_no_request() {
    const NEXT: &str = "what-the-members-know-from-now-on-0123";
    let base = || Node::prepare().with_secrets(SECRET, "");
    let mut cluster = Cluster::with_setup(3, 4, Box::new(base)).await;
    let clients = Clients::of(cluster.nodes(), 4).await;
    for (secret, previous) in [(SECRET, NEXT), (NEXT, SECRET), (NEXT, "")] {
        for number in 1..=3 {
            cluster.node(number).reload_secrets(secret, previous).await;
        }
        // New clients connect only to the nodes that are members now.
        let node = cluster.node(2);
        assert_eq!(node.stop().await, Some(0));
        node.restart().await;
    }
    let stranger = cluster.next_node();
    let mut late = stranger.start_process();
    assert_eq!(late.wait_for_exit().await.code(), Some(1));
    assert!(late.log.text().contains("cluster.secret"), "{}", late.log.text());
    clients.finish().await;
    let newcomer = cluster.next_node().with("cluster.secret", NEXT).start().await;
    newcomer.register("alice").await;
}
