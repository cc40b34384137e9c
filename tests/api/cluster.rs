//! The cluster API on a single node.

use std::time::Duration;

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::response::unix_seconds;
use janua_tests::users::PASSWORD;
use janua_tests::wait::until;
use reqwest::Method;

#[tokio::test]
async fn a_lone_node_leads_and_holds_everything() {
    let node = Node::with("node.name", "only").without("cluster.shards").start().await;
    let operator = node.keys().operator;
    // The node adds itself to the records as soon as it serves.
    let cluster = until("the node among the nodes", async || {
        let shown = node.api.request(Method::GET, "/admin/cluster").bearer_auth(&operator);
        let cluster = answer(shown).await.expect_ok(200).data().clone();
        (!cluster["nodes"].as_array()?.is_empty()).then_some(cluster)
    })
    .await;
    assert_eq!(cluster["clusterId"].as_str().unwrap().len(), 32);
    assert_eq!(cluster["nodes"].as_array().unwrap().len(), 1);
    let only = &cluster["nodes"][0];
    assert_eq!((&only["name"], &only["state"]), (&"only".into(), &"member".into()));
    assert_eq!(only["httpAddress"], node.api.address());
    assert_eq!(only["leads"].as_array().unwrap().len(), 16);
    let shard = &cluster["shards"][1];
    assert_eq!((&shard["leader"], &shard["tenants"]), (&1.into(), &1.into()));
    assert_eq!(shard["replicas"][0]["role"], "leader");
    assert_eq!(shard["replicas"][0]["lagEntries"], 0);
    assert_eq!((&cluster["health"], &cluster["toleratedFailures"]), (&"healthy".into(), &0.into()));
    assert_eq!(
        (&only["reachable"], &cluster["elections"][0]["cause"]),
        (&true.into(), &"start".into())
    );
    assert!(node.metric("janua_disk_free_bytes").await > Some(0.0));
    let alice = node.register("alice").await;
    node.api.login(&alice.email, "another-password").await.expect_error(401, "invalid_credentials");
    assert_eq!(node.metric("janua_logins_total{outcome=\"failure\"}").await, Some(1.0));
    let successes = async || node.metric("janua_logins_total{outcome=\"success\"}").await.unwrap();
    let before = successes().await;
    node.api.login(&alice.email, PASSWORD).await.expect_ok(200);
    assert_eq!(successes().await, before + 1.0);
}

#[tokio::test]
async fn the_last_node_cannot_be_removed() {
    let node = Node::start().await;
    let operator = node.keys().operator;
    let remove = |id: &str| {
        let path = format!("/admin/cluster/nodes/{id}");
        answer(node.api.request(Method::DELETE, &path).bearer_auth(&operator))
    };
    remove("1").await.expect_error(400, "validation_error");
    remove("9").await.expect_error(404, "resource_not_found");
    remove("nobody").await.expect_error(404, "resource_not_found");
    node.register("alice").await;
}

#[tokio::test]
async fn leaders_are_rebalanced_on_request() {
    let node = Node::start().await;
    let operator = node.keys().operator;
    let request = node.api.request(Method::POST, "/admin/cluster/rebalance").bearer_auth(&operator);
    answer(request).await.expect_ok(200);
    node.register("alice").await;
}

#[tokio::test]
async fn the_operator_resets_the_time_after_a_start_with_a_wrong_clock() {
    const DAY: u64 = 24 * 3600;
    let setup = Node::prepare().with_fault_injection();
    let faults = setup.faults.as_ref().expect("it was prepared for that");
    faults.set_clock_ahead(Duration::from_secs(24 * DAY));
    let node = setup.start().await;
    let operator = node.keys().operator;
    let set_time =
        || answer(node.api.request(Method::POST, "/admin/cluster/time").bearer_auth(&operator));
    let expires = async |email: &str| {
        let registered = node.api.registration(email, PASSWORD).await.expect_ok(201);
        unix_seconds(&registered.data()["session"]["expiresAt"]).unsigned_abs()
    };
    let warnings = async || node.api.get("/health/ready").await.body["warnings"].to_string();
    let wrong = expires("alice@example.com").await;
    node.faults().clear();
    let refused = set_time().await.expect_error(503, "service_unavailable");
    assert!(refused.text.contains("start the node again"), "{}", refused.text);
    node.stop().await;
    node.restart().await;
    assert!(warnings().await.contains("janua cluster set-time"), "{}", warnings().await);
    set_time().await.expect_ok(200);
    assert_eq!(warnings().await, "null");
    let right = expires("bob@example.com").await;
    assert!(wrong > right + 23 * DAY, "{wrong} and {right}");
}
