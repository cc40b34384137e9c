//! Past events, which webhooks reveal to a member only with `audit:read`.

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
async fn a_key_reads_past_events_with_the_scopes_of_webhooks() {
    let (node, receiver) = start().await;
    let body = json!({ "url": receiver.url(), "events": ["user.created"] });
    let created = answer(node.server(Method::POST, "/webhooks").json(&body)).await;
    let webhook = created.expect_ok(201).text_of("id");
    node.register("alice").await;
    let key = json!({ "name": "Webhooks", "type": "secret", "scopes": WEBHOOKS });
    let key = node.manage(Method::POST, "/api-keys", key).await.text_of("key");
    let request = |method, path: &str| node.api.request(method, path).header("X-API-Key", &key);
    expect_history(history(&webhook, request).await, true);
}

#[tokio::test]
async fn a_member_reads_past_events_only_with_audit_read() {
    let (node, receiver) = start().await;
    let owner = node.register("alice").await.session;
    let member = node.register("bob").await;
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
async fn a_member_without_audit_read_cannot_redirect_a_replay() {
    let (node, receiver) = start().await;
    let stranger = WebhookReceiver::start().await;
    let owner = node.register("alice").await.session;
    let member = node.register("bob").await;
    let acme = owner.creates_organization("Acme").await;
    let create_role = async |name: &str| {
        let role = json!({ "name": name, "permissions": WEBHOOKS });
        owner.post("/roles", role).await.expect_ok(201).text_of("id")
    };
    create_role("First").await;
    node.adds_member(&acme, &member, &create_role("Second").await).await;
    let body = json!({ "url": receiver.url(), "events": ["role.created"], "ordering": "none" });
    let path = format!("/webhooks/{}", owner.post("/webhooks", body).await.text_of("id"));
    receiver.will_answer(&[NO_RESPONSE]);
    owner.post(&format!("{path}/replay"), all_time()).await.expect_ok(200);
    receiver.call(0).await;
    let redirect = member.session.request(Method::PATCH, &path);
    answer(redirect.json(&json!({ "url": stranger.url() }))).await.expect_ok(200);
    // A replay would continue between the two new events.
    for (index, name) in ["Third", "Fourth"].into_iter().enumerate() {
        let role = create_role(name).await;
        assert_eq!(stranger.call(index).await.body["data"]["object"]["id"], role);
    }
}

#[tokio::test]
async fn a_member_without_audit_read_redirects_no_backlog() {
    let (node, receiver) = start().await;
    receiver.will_answer(&[500]);
    let owner = node.register("alice").await.session;
    let member = node.register("bob").await;
    let acme = owner.creates_organization("Acme").await;
    let create_role = async |name: &str| {
        let role = json!({ "name": name, "permissions": WEBHOOKS });
        owner.post("/roles", role).await.expect_ok(201).text_of("id")
    };
    node.adds_member(&acme, &member, &create_role("Integrator").await).await;
    let body = json!({ "url": receiver.url(), "events": ["role.created"], "active": false });
    let id = owner.post("/webhooks", body).await.text_of("id");
    let path = format!("/webhooks/{id}");
    create_role("Retried").await;
    create_role("Waiting").await;
    owner.patch(&path, json!({ "active": true })).await.expect_ok(200);
    wait::until("the first delivery has failed", async || {
        owner.get(&format!("{path}/deliveries")).await.text.find("retrying")
    })
    .await;
    member.session.patch(&path, json!({ "url": receiver.url_of("member") })).await.expect_ok(200);
    let role = create_role("New").await;
    assert_eq!(receiver.call(1).await.body["data"]["object"]["id"], role);
}

#[tokio::test]
async fn a_member_without_audit_read_obtains_no_events_that_a_disabled_webhook_has_missed() {
    let (node, receiver) = start().await;
    let owner = node.register("alice").await.session;
    let member = node.register("bob").await;
    let acme = owner.creates_organization("Acme").await;
    let create_role = async |name: &str| {
        let role = json!({ "name": name, "permissions": WEBHOOKS });
        owner.post("/roles", role).await.expect_ok(201).text_of("id")
    };
    node.adds_member(&acme, &member, &create_role("Integrator").await).await;
    let enable = json!({ "active": true });
    let redirect = json!({ "url": receiver.url_of("member") });
    for (index, change) in [&enable, &redirect].into_iter().enumerate() {
        let body = json!({ "url": receiver.url(), "events": ["role.created"], "active": false });
        let path = format!("/webhooks/{}", owner.post("/webhooks", body).await.text_of("id"));
        create_role(&format!("Missed {index}")).await;
        member.session.patch(&path, change.clone()).await.expect_ok(200);
        owner.patch(&path, enable.clone()).await.expect_ok(200);
        let role = create_role(&format!("New {index}")).await;
        assert_eq!(receiver.call(index).await.body["data"]["object"]["id"], role);
        answer(owner.request(Method::DELETE, &path)).await.expect_ok(200);
    }
}
