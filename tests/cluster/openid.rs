//! The OpenID provider on three nodes: single use, revocation, and logout across a failover.

use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use janua_tests::oauth_client::{ClientKey, DEVICE_GRANT, OAuthClient, part, path};
use janua_tests::proxied_site::ProxiedSite;
use janua_tests::webhook_receiver::NO_RESPONSE;
use janua_tests::{Node, WebhookReceiver, concurrently, wait};
use reqwest::{Method, RequestBuilder};
use serde_json::json;

/// Sends a request 64 times at once, to all nodes. Asserts that one succeeds, and that the others have this error.
async fn expect_single_use(
    cluster: &Cluster,
    error: &str,
    request: impl Fn(&Node) -> RequestBuilder,
) {
    let responses = concurrently(64, |number| answer(request(cluster.node(1 + number % 3)))).await;
    let (accepted, rejected): (Vec<_>, Vec<_>) = responses.iter().partition(|it| it.status == 200);
    assert_eq!(accepted.len(), 1, "{:?}", rejected.first());
    for response in rejected {
        assert_eq!(response.body["error"], error, "{}", response.text);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_code_is_accepted_once_and_a_revocation_is_true_at_every_node() {
    let cluster = Cluster::of(3).await;
    let node = cluster.node(1);
    let grant_types = ["authorization_code", "refresh_token", DEVICE_GRANT];
    let client = OAuthClient::create(node, json!({ "grantTypes": grant_types })).await;
    let mut browser = node.signed_in(&node.register("alice").await).await;
    let code = client.code(&mut browser, &[]).await;
    expect_single_use(&cluster, "invalid_grant", |node| client.at(node).redemption(&code)).await;

    let device = client.post("device_authorization", &[]).await;
    browser.go_to(&path("device")).await;
    browser.submit(&path("device"), &[("user_code", device.member("user_code"))]).await;
    browser.submit("/ui/authorize", &[("decision", "allow")]).await;
    let poll = [("grant_type", DEVICE_GRANT), ("device_code", device.member("device_code"))];
    expect_single_use(&cluster, "invalid_grant", |node| client.at(node).request("token", &poll))
        .await;

    let api = json!({ "name": "API", "identifier": "urn:api" });
    node.manage(Method::POST, "/resource-servers", api).await.expect_ok(201);
    let key = ClientKey::generate("a");
    let fields = json!({
        "authMethod": "private_key_jwt",
        "jwks": { "keys": [key.jwk] },
        "grantTypes": ["client_credentials"],
        "resources": [{ "identifier": "urn:api" }],
    });
    let service = OAuthClient::create(node, fields).await;
    let assertion = key.assertion(&service, &json!({}));
    expect_single_use(&cluster, "invalid_client", |node| {
        service.at(node).with_assertion(&assertion)
    })
    .await;

    for revoking in cluster.nodes() {
        let tokens = client.at(revoking).tokens(&mut browser, "openid").await;
        let access = tokens.member("access_token");
        let refresh = tokens.member("refresh_token");
        for (is_active, status) in [(true, 200), (false, 401)] {
            for client in cluster.nodes().iter().map(|node| client.at(node)) {
                assert_eq!(client.is_active(access).await, is_active);
                assert_eq!(client.userinfo(access).await.status, status);
            }
            assert_eq!(client.at(revoking).post("revoke", &[("token", refresh)]).await.status, 200);
        }
    }

    let leader = cluster.leader_of_the_default_tenant().await;
    let served = cluster.other_than(&[leader]).metric("janua_replica_reads_total").await;
    assert!(served > Some(0.0), "replicas answer");
    let metrics = cluster.node(leader).api.get("/metrics").await.text;
    let signs = |line: &str| line.contains("kind=\"sign\"") && !line.ends_with(" 0");
    assert!(metrics.lines().any(signs), "the receiving nodes sign");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_logout_token_arrives_although_the_leader_dies() {
    let cluster = Cluster::with(3, &[("outbound.allow_private_addresses", "true")]).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let node = cluster.other_than(&[leader]);
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[NO_RESPONSE]);
    let client = OAuthClient::create(node, json!({ "backchannelLogoutUri": receiver.url() })).await;
    let alice = node.register("alice").await;
    let tokens = client.tokens(&mut node.signed_in(&alice).await, "openid").await;
    alice.session.delete("/sessions").await.expect_ok(200);
    receiver.call(0).await;
    cluster.node(leader).kill_9();
    let form = receiver.call(1).await.text;
    let token = form.strip_prefix("logout_token=").expect("a form");
    assert_eq!(part(token, 1)["sid"], part(tokens.member("id_token"), 1)["sid"]);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_replica_answers_forward_authentication_while_it_has_a_quorum() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let replica = cluster.node(leader % 3 + 1);
    let other = cluster.node((leader + 1) % 3 + 1);
    let site = ProxiedSite::create(replica, json!({})).await;
    let mut browser = replica.signed_in(&replica.register("alice").await).await;
    let ended = site.log_in(&mut browser).await;
    let kept = site.log_in(&mut browser).await;
    let before = replica.metric("janua_replica_reads_total").await;
    wait::until("the replica answers", async || {
        site.check("/", &ended, &[]).await.expect_http(200);
        (replica.metric("janua_replica_reads_total").await > before).then_some(())
    })
    .await;
    ProxiedSite::of(other, &site.client_id)
        .check("/.janua/logout", &ended, &[])
        .await
        .expect_http(302);
    site.check("/", &ended, &[]).await.expect_http(401);
    other.kill_9();
    cluster.node(leader).kill_9();
    site.check("/", &kept, &[]).await.expect_http(503);
}
