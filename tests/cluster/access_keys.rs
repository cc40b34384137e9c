//! The verification of access keys at replicas, and its rate limit.

use janua_tests::Node;
use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

use crate::replica_reads::from_replica;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn every_node_verifies_an_access_key_and_counts_for_that_key_or_its_sender() {
    let cluster = Cluster::with(3, &[("limits.access_keys", "5/day")]).await;
    let first = cluster.node(1);
    let follower = cluster.other_than(&[cluster.leader_of_the_default_tenant().await]);
    first.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let server = json!({ "name": "API", "type": "secret", "scopes": ["access_keys:read"], "rateLimit": "1/day" });
    let server = first.manage(Method::POST, "/api-keys", server).await.text_of("key");
    let verify = async |node: &Node, key: &str, address: &str| {
        let request =
            node.api.request(Method::POST, "/access-keys/verify").header("X-API-Key", &server);
        answer(request.json(&json!({ "key": key, "ipAddress": address }))).await
    };
    let keys = format!("/users/{}/access-keys", first.register("alice").await.id);
    let create =
        async || first.manage(Method::POST, &keys, json!({ "name": "CI" })).await.text_of("key");
    // A follower that lacks the new key first counts it for the IP address, so this request has its own.
    let verified =
        from_replica(follower, async || verify(follower, &create().await, "192.0.2.3").await).await;
    assert_eq!(verified.data()["valid"], true);

    // The invalid keys use up the limit of the IP address, which does not apply to the valid one.
    for valid in [None, Some(create().await)] {
        for (count, node) in cluster.nodes().iter().cycle().take(8).enumerate() {
            let key = valid.clone().unwrap_or_else(|| format!("jak_{count}"));
            let response = verify(node, &key, "192.0.2.1").await;
            assert_eq!(
                response.status,
                if count < 5 { 200 } else { 429 },
                "{count}: {}",
                response.text
            );
        }
    }
    verify(follower, "jak_0", "192.0.2.2").await.expect_ok(200);
}
