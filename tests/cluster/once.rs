//! A request runs once and its answer is true, although its response is lost or its tenant moves.
//! `tests/long/chaos operations` and `tests/long/lost-responses` are the long runs.

use std::time::Duration;

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::operations::{self, Customer, PROVIDER};
use janua_tests::partial_request::PartialRequest;
use janua_tests::setup::LOSE_RESPONSES;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, Setup, wait};
use reqwest::Method;
use serde_json::{Value, json};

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

async fn as_operator(node: &Node, method: Method, path: &str, body: Value) -> Response {
    let mut request = node.api.request(method, path).bearer_auth(OPERATOR_TOKEN);
    if !path.starts_with("/admin/") {
        request = request.header("X-Tenant-ID", "default");
    }
    answer(if body.is_null() { request } else { request.json(&body) }).await
}

/// Returns the number of events of a type in an audit log.
async fn count_events(node: &Node, log: &str, event_type: &str) -> usize {
    let found = as_operator(node, Method::POST, log, json!({})).await.expect_ok(200);
    let events = found.data()["events"].as_array().expect("events");
    events.iter().filter(|event| event["eventType"] == event_type).count()
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn each_command_takes_effect_once_although_its_reply_is_lost() {
    let issuer = Issuer::start().await;
    let cluster = start(&issuer, || Node::prepare().with_variable(LOSE_RESPONSES, "1")).await;
    let node = cluster.node(2);
    let tenant = json!({ "name": "Acme", "slug": "acme" });
    as_operator(node, Method::POST, "/admin/tenants", tenant).await.expect_ok(201);
    as_operator(node, Method::DELETE, "/admin/tenants/acme?purge=true", Value::Null)
        .await
        .expect_ok(200);
    let rebalanced = as_operator(node, Method::POST, "/admin/cluster/rebalance", Value::Null).await;
    assert!(rebalanced.status < 300, "{}", rebalanced.text);
    for event_type in ["tenant.deleted", "cluster.rebalanced"] {
        assert_eq!(count_events(node, "/admin/audit/events", event_type).await, 1, "{event_type}");
    }

    node.api.registration("ada@example.com", PASSWORD).await.expect_ok(201);
    cluster.node(1).configure(json!({ "requireVerifiedEmail": true })).await;
    assert_eq!(node.api.login("ada@example.com", PASSWORD).await.status, 403);
    assert_eq!(count_events(node, "/audit/events", "user.login_failed").await, 1);
}

/// Starts a cluster in which each shard has one replica.
async fn start_without_followers(issuer: &Issuer, setup: fn() -> Setup) -> Cluster {
    let cluster = start(issuer, setup).await;
    cluster.change(1, json!({ "replicas": 1, "readReplicas": 0 })).await.expect_ok(200);
    cluster.wait_until_balanced().await;
    cluster
}

/// Moves the default tenant to a shard of which its leader has no replica.
async fn move_to_another_node(cluster: &Cluster) {
    let status = cluster.status().await.expect("a status");
    let is_elsewhere = |shard: &u64| status.leader_of(*shard) != status.leader_of(1);
    cluster.move_default_tenant(1, (2..4).find(is_elsewhere).expect("a shard")).await;
}

/// Starts a login whose provider takes four seconds, and causes `event` meanwhile.
async fn sign_in_during(event: impl AsyncFn(&Cluster)) {
    let issuer = Issuer::start().await;
    issuer.set_delay(Duration::from_secs(4));
    let cluster = start_without_followers(&issuer, Node::prepare).await;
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
async fn the_move_of_a_tenant_waits_for_a_running_login_and_admits_others_meanwhile() {
    sign_in_during(async |cluster| {
        let leader = cluster.node(cluster.leader_of_the_default_tenant().await);
        let registering = async {
            leader.log.wait_for("the move of a tenant waits for a slow request").await;
            leader.api.registration("ada@example.com", PASSWORD).await.expect_ok(201);
        };
        tokio::join!(move_to_another_node(cluster), registering);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn the_move_of_a_tenant_waits_for_no_stalled_upload() {
    let setup = || Node::with("http.body_timeout", "100s").with("http.request_timeout", "110s");
    let cluster = start_without_followers(&Issuer::start().await, setup).await;
    let leader = cluster.node(cluster.leader_of_the_default_tenant().await);
    let user = json!({ "email": "ada@example.com", "password": PASSWORD });
    let registration = leader.api.request(Method::POST, "/auth/register").json(&user);
    let stalled = PartialRequest::begin(registration, 5).await;
    move_to_another_node(&cluster).await;
    stalled.finish().await.expect_ok(201);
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
