//! Failover: nodes fail, and the others continue without losing data.

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN, is_ready};
use janua_tests::node::answer;
use janua_tests::wait;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_killed_leader_is_replaced_and_rejoins() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let alice = cluster.node(leader).register("alice").await;
    let over = alice.log_in().await;
    over.log_out().await;
    cluster.node(leader).kill_9();
    let other = cluster.other_than(&[leader]);
    alice.session.at(other).wait_until_accepted().await;
    over.at(other).expect_revoked().await;
    let bob = other.register("bob").await;
    cluster.node(leader).restart().await;
    bob.session.at(cluster.node(leader)).wait_until_accepted().await;
    cluster.wait_until_balanced().await;
    alice.session.at(cluster.node(leader)).expect_active().await;
    // The log contains no messages of libraries.
    for node in cluster.nodes() {
        let log = node.log.text();
        assert!(!log.contains("ractor") && !log.contains("raft_engine"), "{log}");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_suspended_leader_is_replaced_and_serves_no_stale_data() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let alice = cluster.node(leader).register("alice").await;
    let session = alice.log_in().await;
    cluster.node(leader).signal("STOP");
    let other = cluster.other_than(&[leader]);
    session.at(other).wait_until_accepted().await;
    session.at(other).log_out().await;
    cluster.node(leader).signal("CONT");
    // From now on, it may never accept the session.
    for _ in 0..20 {
        assert_ne!(session.me().await.status, 200);
    }
    wait::until("the node rejects the session", async || {
        (session.me().await.status == 401).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn without_a_quorum_requests_are_rejected() {
    let short = [("http.request_timeout", "3s"), ("http.body_timeout", "2s")];
    let cluster = Cluster::with(3, &short).await;
    let alice = cluster.node(1).register("alice").await;
    cluster.node(2).kill_9();
    cluster.node(3).kill_9();
    let alone = &cluster.node(1).api;
    wait::until("the node is not ready", async || (!is_ready(alone).await).then_some(())).await;
    assert_eq!(alice.session.at(cluster.node(1)).me().await.status, 503);
    cluster.node(2).restart().await;
    alice.session.at(cluster.node(1)).wait_until_accepted().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_page_can_read_that_the_service_is_unavailable() {
    let short = [("http.request_timeout", "2s"), ("http.body_timeout", "1s")];
    let cluster = Cluster::with(3, &short).await;
    let page = "https://app.example.com";
    let settings = json!({ "settings": { "allowedOrigins": [page] } });
    let patch = cluster.node(1).api.request(Method::PATCH, "/admin/tenants/default");
    answer(patch.bearer_auth(OPERATOR_TOKEN).json(&settings)).await.expect_ok(200);
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = cluster.other_than(&[leader]);
    let asks =
        |origin: &str| follower.api.request(Method::GET, "/passkeys").header("Origin", origin);
    let allowed = "access-control-allow-origin";
    wait::until("the page may read there", async || {
        (answer(asks(page)).await.header(allowed) == page).then_some(())
    })
    .await;
    for node in cluster.nodes().iter().filter(|node| !std::ptr::eq(*node, follower)) {
        node.kill_9();
    }
    wait::until("the node is not ready", async || (!is_ready(&follower.api).await).then_some(()))
        .await;
    let unavailable = answer(asks(page)).await;
    assert_eq!((unavailable.status, unavailable.header(allowed)), (503, page));
    let foreign = answer(asks("https://evil.example")).await;
    assert_eq!((foreign.status, foreign.header(allowed)), (503, ""));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_stopping_node_transfers_its_leaderships() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let alice = cluster.node(leader).register("alice").await;
    assert_eq!(cluster.node(leader).stop().await, Some(0));
    let other = cluster.other_than(&[leader]);
    alice.session.at(other).me().await.expect_ok(200);
    assert!(!cluster.node(leader).log.text().contains("was not transferred"));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_cluster_starts_again_after_all_its_nodes_were_killed() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    for number in 1..=3 {
        cluster.node(number).kill_9();
    }
    let first = cluster.node(1);
    let second = cluster.node(2);
    let third = cluster.node(3);
    tokio::join!(first.restart(), second.restart(), third.restart());
    alice.session.at(cluster.node(3)).expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn without_read_leases_a_leader_answers_only_with_its_quorum() {
    let cluster = Cluster::with(3, &[("cluster.read_leases", "false")]).await;
    let number = cluster.leader_of_the_default_tenant().await;
    let alice = cluster.node(number).register("alice").await;
    let followers = || (1..=3).filter(|other| *other != number).map(|other| cluster.node(other));
    alice.session.expect_active().await;
    followers().for_each(|follower| follower.signal("STOP"));
    alice.session.me().await.expect_error(503, "service_unavailable");
    followers().for_each(|follower| follower.signal("CONT"));
    alice.session.wait_until_accepted().await;
}
