//! Hooks across a failover.

use janua_tests::WebhookReceiver;
use janua_tests::cluster::Cluster;
use janua_tests::webhook_receiver::NO_RESPONSE;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_new_leader_repeats_the_call_of_a_hook_with_its_id() {
    let cluster = Cluster::with(3, &[("outbound.allow_private_addresses", "true")]).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let node = cluster.other_than(&[leader]);
    let backend = WebhookReceiver::start().await;
    backend.will_answer(&[NO_RESPONSE]);
    backend.respond_with(|_| json!({ "decision": "allow" }));
    let hook = json!({ "url": backend.url(), "timeoutMs": 5000 });
    node.manage(Method::PUT, "/hooks/login", hook).await.expect_ok(200);
    let kill = async {
        backend.call(0).await;
        cluster.node(leader).kill_9();
    };
    let (alice, ()) = tokio::join!(node.register("alice"), kill);
    assert_eq!(alice.log_in().await.list().await.len(), 2);
    let ids: Vec<_> =
        backend.received().iter().map(|call| call.headers["webhook-id"].clone()).collect();
    assert!(ids[0] == ids[1] && ids.last() != ids.first(), "{ids:?}");
}
