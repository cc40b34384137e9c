//! Past events, which webhooks reveal only with `audit:read`.

use janua_tests::node::answer;
use janua_tests::webhook_receiver::NO_RESPONSE;
use janua_tests::{Node, Response, WebhookReceiver, wait};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

const WEBHOOKS: [&str; 2] = ["webhooks:read", "webhooks:write"];

fn all_time() -> Value {
    json!({ "from": "2020-01-01T00:00:00Z", "to": "2099-01-01T00:00:00Z" })
}

async fn start() -> (Node, WebhookReceiver) {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    (node, WebhookReceiver::start().await)
}

async fn key_with(node: &Node, scopes: &[&str]) -> String {
    let key = json!({ "name": "Webhooks", "type": "secret", "scopes": scopes });
    answer(node.server(Method::POST, "/api-keys").json(&key)).await.expect_ok(201).text_of("key")
}

/// Returns the first delivery, and the responses to its redelivery and to a replay.
async fn history(
    webhook: &str,
    request: impl Fn(Method, &str) -> RequestBuilder,
) -> (Value, [Response; 2]) {
    let path = format!("/webhooks/{webhook}");
    let delivery = wait::until("a delivery is listed", async || {
        let listed = answer(request(Method::GET, &format!("{path}/deliveries"))).await;
        listed.expect_ok(200).data()["deliveries"].get(0).cloned()
    })
    .await;
    let id = delivery["id"].as_str().expect("an id");
    let again = answer(request(Method::POST, &format!("{path}/deliveries/{id}/redeliver"))).await;
    let replay = answer(request(Method::POST, &format!("{path}/replay")).json(&all_time())).await;
    (delivery, [again, replay])
}

fn expect_history((delivery, responses): (Value, [Response; 2]), is_allowed: bool) {
    assert_eq!(delivery["request"]["body"].is_object(), is_allowed, "{delivery}");
    for response in responses {
        if is_allowed {
            response.expect_ok(200);
        } else {
            response.expect_error(403, "insufficient_permissions");
        }
    }
}

#[tokio::test]
async fn a_key_reads_past_events_only_with_audit_read() {
    let (node, receiver) = start().await;
    let body = json!({ "url": receiver.url(), "events": ["user.created"] });
    let created = answer(node.server(Method::POST, "/webhooks").json(&body)).await;
    let webhook = created.expect_ok(201).text_of("id");
    node.register("alice").await;
    for (more, is_allowed) in [("users:read", false), ("audit:read", true)] {
        let key = key_with(&node, &[WEBHOOKS[0], WEBHOOKS[1], more]).await;
        let request = |method, path: &str| node.api.request(method, path).header("X-API-Key", &key);
        expect_history(history(&webhook, request).await, is_allowed);
    }
}

#[tokio::test]
async fn a_member_reads_past_events_only_with_audit_read() {
    let (node, receiver) = start().await;
    let (owner, member) = (node.register("alice").await.session, node.register("bob").await);
    let acme = owner.creates_organization("Acme").await;
    let body = json!({ "url": receiver.url(), "events": ["role.created"] });
    let webhook = owner.post("/webhooks", body).await.expect_ok(201).text_of("id");
    let role = json!({ "name": "Integrator", "permissions": WEBHOOKS });
    let role = owner.post("/roles", role).await.expect_ok(201).text_of("id");
    node.adds_member(&acme, &member, &role).await;
    // A secret key beside the token grants nothing.
    let request = |method, path: &str| {
        member.session.request(method, path).header("X-API-Key", node.keys().secret)
    };
    expect_history(history(&webhook, request).await, false);
    expect_history(history(&webhook, |method, path| owner.request(method, path)).await, true);
}

#[tokio::test]
async fn a_key_without_audit_read_cannot_redirect_a_replay() {
    let (node, receiver) = start().await;
    let stranger = WebhookReceiver::start().await;
    node.register("alice").await;
    node.register("bob").await;
    let body = json!({ "url": receiver.url(), "events": ["user.created"], "ordering": "none" });
    let created = answer(node.server(Method::POST, "/webhooks").json(&body)).await;
    let path = format!("/webhooks/{}", created.expect_ok(201).text_of("id"));
    let key = key_with(&node, &[WEBHOOKS[1], "users:read"]).await;
    receiver.will_answer(&[NO_RESPONSE]);
    let replay = node.server(Method::POST, &format!("{path}/replay")).json(&all_time());
    answer(replay).await.expect_ok(200);
    receiver.call(0).await;
    let redirect = node.api.request(Method::PATCH, &path).header("X-API-Key", key);
    answer(redirect.json(&json!({ "url": stranger.url() }))).await.expect_ok(200);
    // A replay would continue between the two new events.
    for (index, name) in ["carol", "dave"].into_iter().enumerate() {
        let user = node.register(name).await;
        assert_eq!(stranger.call(index).await.body["data"]["object"]["id"], user.id);
    }
}
