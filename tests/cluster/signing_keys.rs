//! Revocation of signing keys on all nodes.

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::answer;
use reqwest::Method;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn no_node_accepts_or_publishes_a_revoked_signing_key() {
    // One of the four nodes has no replica of the tenant.
    let cluster = Cluster::of(4).await;
    let change_keys = async |number: usize, action: &str| {
        let path = format!("/admin/tenants/default/signing-keys/{action}");
        let request = cluster.node(number).api.request(Method::POST, &path);
        answer(request.bearer_auth(OPERATOR_TOKEN)).await.expect_ok(200).text_of("kid")
    };
    let alice = cluster.node(1).register("alice").await;
    change_keys(2, "rotate").await;
    let bob = cluster.node(1).register("bob").await;
    let unused = cluster.node(1).register("carol").await;
    // Each node caches the keys, and the tokens of both.
    for node in cluster.nodes() {
        alice.session.at(node).expect_active().await;
        bob.session.at(node).expect_active().await;
    }
    // This follower misses the revocation.
    let leader = cluster.leader_of_the_default_tenant().await;
    let voters = cluster.agreed_voters().await;
    let late = (1..=4).find(|number| *number != leader && voters.contains(&(*number as u64)));
    let late = cluster.node(late.expect("a follower"));
    late.signal("STOP");
    let kid = change_keys(leader, "revoke").await;
    late.signal("CONT");

    for node in [late].into_iter().chain(cluster.nodes()) {
        for user in [&unused, &alice, &bob] {
            user.session.at(node).me().await.expect_error(401, "invalid_token");
        }
        let published = node.api.get("/.well-known/jwks.json").await;
        let keys = published.body["keys"].as_array().expect("keys");
        assert_eq!(keys.iter().map(|key| &key["kid"]).collect::<Vec<_>>(), [&kid]);
    }
    let refreshed = alice.session.refresh_tokens().await;
    for node in cluster.nodes() {
        refreshed.at(node).expect_active().await;
    }
    let events = cluster.node(1).server(Method::GET, "/events?types=tenant.signing_keys_revoked");
    let events = answer(events).await.expect_ok(200);
    assert_eq!(events.data()["events"].as_array().map(Vec::len), Some(1));
}
