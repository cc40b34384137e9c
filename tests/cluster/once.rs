//! A request runs once and its answer is true, although its response is lost or its tenant moves.
//! `tests/long/chaos operations` and `tests/long/lost-responses` are the long runs.

use std::time::Duration;

use janua_tests::cluster::Cluster;
use janua_tests::issuer::Issuer;
use janua_tests::operations::{self, Customer, PROVIDER};
use janua_tests::setup::LOSE_RESPONSES;
use janua_tests::{Node, Setup, wait};
use serde_json::json;

async fn start(issuer: &Issuer, setup: fn() -> Setup) -> Cluster {
    let base = issuer.base().to_owned();
    let setup = move || Issuer::known_at(&base, PROVIDER, setup());
    let cluster = Cluster::with_setup(3, 4, Box::new(setup)).await;
    operations::prepare(cluster.node(1)).await;
    cluster
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn each_operation_succeeds_once_although_every_response_is_lost() {
    let issuer = Issuer::start().await;
    let cluster = start(&issuer, || Node::prepare().with_variable(LOSE_RESPONSES, "1")).await;
    let follower = cluster.other_than(&[cluster.leader_of_the_default_tenant().await]);
    let customer = Customer { api: follower.api.clone(), name: "acme".into() };
    customer.found_organization().await.expect("no 503");
    customer.sign_in_at(&issuer).await.expect("no 503");
    assert_eq!(issuer.exchanges(), 1);
}

/// Starts a login whose provider takes two seconds, and causes `event` meanwhile. Each shard has one replica.
async fn sign_in_during(event: impl AsyncFn(&Cluster)) {
    let issuer = Issuer::start().await;
    issuer.set_delay(Duration::from_secs(2));
    let cluster = start(&issuer, Node::prepare).await;
    cluster.change(1, json!({ "replicas": 1, "readReplicas": 0 })).await.expect_ok(200);
    cluster.wait_until_balanced().await;
    let leader = cluster.node(cluster.leader_of_the_default_tenant().await);
    let customer = Customer { api: leader.api.clone(), name: "acme".into() };
    let moving = async {
        wait::until("the provider has the code", async || (issuer.exchanges() > 0).then_some(()))
            .await;
        event(&cluster).await;
    };
    tokio::join!(customer.sign_in_at(&issuer), moving).0.expect("no 503");
    assert_eq!(issuer.exchanges(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn the_move_of_a_tenant_waits_for_a_running_login() {
    sign_in_during(async |cluster| {
        let status = cluster.status().await.expect("a status");
        let is_elsewhere = |shard: &u64| status.leader_of(*shard) != status.leader_of(1);
        cluster.move_default_tenant(1, (2..4).find(is_elsewhere).expect("a shard")).await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn the_move_of_a_replica_waits_for_a_running_login() {
    sign_in_during(async |cluster| {
        let leader = cluster.leader_of_the_default_tenant().await;
        cluster.remove_node(leader % 3 + 1, leader).await;
    })
    .await;
}
