//! Webhooks: management, and deliveries to a real receiver.

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::webhook_receiver::{NO_RESPONSE, Received};
use janua_tests::{Node, Response, Setup, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

/// Times of the attempts in most tests.
const RETRIES: &str = "100ms,200ms,300ms";

fn local() -> Setup {
    Node::with("outbound.allow_private_addresses", true).with("webhooks.retries", RETRIES)
}

/// Requests of the tenant's server.
trait Webhooks {
    async fn send(&self, method: Method, path: &str, body: Value) -> Response;
    async fn create_webhook(&self, url: String, options: Value) -> Response;
    async fn deliveries(&self, webhook: &str) -> Vec<Value>;
    async fn delivery_with(&self, webhook: &str, status: &str) -> Value;
}

impl Webhooks for Node {
    async fn send(&self, method: Method, path: &str, body: Value) -> Response {
        answer(self.server(method, path).json(&body)).await
    }

    /// Creates a webhook for new users, with other options.
    async fn create_webhook(&self, url: String, options: Value) -> Response {
        let mut body = json!({ "url": url, "events": ["user.created"] });
        let options = options.as_object().expect("an object").clone();
        body.as_object_mut().expect("an object").extend(options);
        self.send(Method::POST, "/webhooks", body).await.expect_ok(201)
    }

    async fn deliveries(&self, webhook: &str) -> Vec<Value> {
        let path = format!("/webhooks/{webhook}/deliveries");
        let page = answer(self.server(Method::GET, &path)).await.expect_ok(200);
        has_exactly(page.data(), &["deliveries", "totalCount", "hasMore"]);
        page.data()["deliveries"].as_array().expect("a list").clone()
    }

    /// Waits for a delivery in a state.
    async fn delivery_with(&self, webhook: &str, status: &str) -> Value {
        wait::until("there is a delivery in that state", async || {
            let all = self.deliveries(webhook).await;
            all.into_iter().find(|delivery| delivery["status"] == status)
        })
        .await
    }
}

/// The addresses of the new users in received events.
fn addresses(received: &[Received]) -> Vec<&str> {
    let addresses = received.iter().map(|call| call.body["data"]["object"]["email"].as_str());
    addresses.map(|address| address.expect("an address")).collect()
}

async fn received(receiver: &WebhookReceiver, count: usize) -> Vec<Received> {
    receiver.call(count - 1).await;
    receiver.received()
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn an_event_arrives_with_signatures_that_all_libraries_accept() {
    let receiver = WebhookReceiver::start().await;
    let node = local().start().await;
    let created = node.create_webhook(receiver.url(), json!({})).await;
    let id = created.text_of("id");
    let secret = created.text_of("secret");
    assert!(id.starts_with("wh_") && secret.starts_with("whsec_"), "{}", created.text);
    let alice = node.register("alice").await;

    let call = receiver.call(0).await;
    let fields =
        ["id", "type", "data", "organizationId", "timestamp", "apiVersion", "sequence", "epoch"];
    has_exactly(&call.body, &fields);
    assert_eq!(call.body["type"], "user.created");
    assert_eq!(call.body["data"]["object"]["id"], alice.id);
    assert_eq!(call.headers["webhook-id"], call.body["id"].as_str().expect("an id"));
    assert_eq!(call.headers["content-type"], "application/json");
    assert!(call.is_valid_by_reference(&secret) && call.is_valid_by_standard(&secret));
    let other = "whsec_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";
    assert!(!call.is_valid_by_reference(other) && !call.is_valid_by_standard(other));

    let verify = |signature: &str, timestamp: Value| {
        let body = json!({
            "payload": call.text, "signature": signature, "timestamp": timestamp, "webhookId": id,
        });
        let request = node.server(Method::POST, "/webhooks/verify").json(&body);
        answer(request)
    };
    let timestamp: u64 = call.timestamp.parse().expect("seconds");
    for timestamp in [json!(call.timestamp), json!(timestamp)] {
        let verified = verify(&call.signature, timestamp).await.expect_ok(200);
        assert_eq!(verified.data(), &json!({ "valid": true }));
    }
    for (signature, timestamp) in [("sha256=00", timestamp), (&*call.signature, timestamp + 1)] {
        let refused = verify(signature, json!(timestamp)).await;
        refused.expect_error(400, "webhook_verification_failed");
    }
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn during_a_rotation_both_secrets_are_valid() {
    let receiver = WebhookReceiver::start().await;
    let node = local().start().await;
    let created = node.create_webhook(receiver.url(), json!({ "secret": "whsec_abc123..." })).await;
    assert_eq!(created.data().get("secret"), None, "only a generated secret is returned");
    let path = format!("/webhooks/{}/rotate-secret", created.text_of("id"));
    let first = node.send(Method::POST, &path, json!({})).await.expect_ok(200).text_of("secret");
    let second = node.send(Method::POST, &path, json!({})).await.expect_ok(200).text_of("secret");
    node.register("alice").await;
    let call = receiver.call(0).await;
    assert!(call.is_valid_by_standard(&first) && call.is_valid_by_standard(&second));
    assert!(call.is_signed_with(&second) && !call.is_signed_with(&first));
}

#[tokio::test]
async fn later_events_wait_until_a_failed_one_has_arrived() {
    let receiver = WebhookReceiver::start().await;
    // A redirect is not followed, and counts as a failure.
    receiver.will_answer(&[500, 302, 200]);
    let node = local().start().await;
    let webhook = node.create_webhook(receiver.url(), json!({})).await.text_of("id");
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let calls = received(&receiver, 4).await;
    let alice = alice.email.as_str();
    let bob = bob.email.as_str();
    assert_eq!(addresses(&calls), [alice, alice, alice, bob]);
    let ids: Vec<_> = calls.iter().map(|call| call.headers["webhook-id"].clone()).collect();
    assert!(ids[0] == ids[1] && ids[1] == ids[2] && ids[2] != ids[3], "{ids:?}");
    let all = wait::until("both are recorded", async || {
        let all = node.deliveries(&webhook).await;
        (all.len() == 2).then_some(all)
    });
    let attempts: Vec<_> = all.await.iter().map(|one| one["attempts"].as_u64()).collect();
    assert_eq!(attempts, [Some(1), Some(3)]);
}

#[tokio::test]
async fn a_dead_delivery_is_listed_and_can_be_sent_again() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[503, 503, 503, 503]);
    let node = local().start().await;
    let webhook = node.create_webhook(receiver.url(), json!({})).await.text_of("id");
    let alice = node.register("alice").await;
    let dead = node.delivery_with(&webhook, "dead").await;
    assert_eq!((&dead["attempts"], &dead["nextAttemptAt"]), (&json!(4), &Value::Null));
    assert_eq!(dead["response"], json!({ "status": 503, "body": "" }));
    assert_eq!(dead["request"]["url"], receiver.url());
    assert_eq!(dead["request"]["body"], receiver.call(0).await.body);

    let bob = node.register("bob").await;
    let id = dead["id"].as_str().expect("an id");
    let path = format!("/webhooks/{webhook}/deliveries/{id}/redeliver");
    receiver.call(4).await;
    node.send(Method::POST, &path, json!({})).await.expect_ok(200);
    let calls = received(&receiver, 6).await;
    assert_eq!(addresses(&calls[4..]), [&*bob.email, &*alice.email]);
    assert_eq!(calls[5].headers["webhook-id"], calls[0].headers["webhook-id"]);
    wait::until("both were delivered", async || {
        let all = node.deliveries(&webhook).await;
        all.iter().all(|one| one["status"] == "delivered").then_some(())
    })
    .await;
    let foreign = path.replace("dlv_0", "dlv_1");
    let refused = node.send(Method::POST, &foreign, json!({})).await;
    refused.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn a_replay_sends_the_events_of_a_time_span_again() {
    let receiver = WebhookReceiver::start().await;
    let node = local().start().await;
    let webhook = node.create_webhook(receiver.url(), json!({})).await.text_of("id");
    for name in ["alice", "bob", "carol"] {
        node.register(name).await;
    }
    let first = received(&receiver, 3).await;
    let replay = async |from: &str, to: &str| {
        let path = format!("/webhooks/{webhook}/replay");
        node.send(Method::POST, &path, json!({ "from": from, "to": to })).await
    };
    replay("2020-01-01T00:00:00Z", "2020-01-02T00:00:00Z").await.expect_ok(200);
    replay("2020-01-01T00:00:00Z", "2100-01-01T00:00:00Z").await.expect_ok(200);
    let again = received(&receiver, 6).await;
    let ids = |calls: &[Received]| -> Vec<_> {
        calls.iter().map(|call| call.body["id"].clone()).collect()
    };
    assert_eq!(ids(&again[3..]), ids(&first));
    let refused = replay("2100-01-01T00:00:00Z", "2020-01-01T00:00:00Z").await;
    assert_eq!(refused.expect_error(400, "validation_error").fields_at_fault(), ["to"].into());
}

#[tokio::test]
async fn an_endpoint_that_never_responds_delays_no_other() {
    let silent = WebhookReceiver::start().await;
    let prompt = WebhookReceiver::start().await;
    silent.will_answer(&[NO_RESPONSE; 5]);
    let node = local().start().await;
    node.create_webhook(silent.url(), json!({})).await;
    node.create_webhook(prompt.url(), json!({})).await;
    for name in ["alice", "bob", "carol"] {
        node.register(name).await;
    }
    assert_eq!(received(&prompt, 3).await.len(), 3);
    assert!(silent.received().len() <= 1);
}

#[tokio::test]
async fn the_events_of_an_inactive_webhook_wait_until_it_is_enabled() {
    let receiver = WebhookReceiver::start().await;
    let node = local().start().await;
    let created = node.create_webhook(receiver.url(), json!({ "active": false })).await;
    assert_eq!(created.data()["active"], false);
    let path = format!("/webhooks/{}", created.text_of("id"));
    let alice = node.register("alice").await;
    assert_eq!(answer(node.server(Method::GET, &path)).await.data()["backlog"], 1);
    assert!(receiver.received().is_empty());
    node.send(Method::PATCH, &path, json!({ "active": true })).await.expect_ok(200);
    let bob = node.register("bob").await;
    assert_eq!(addresses(&received(&receiver, 2).await), [&*alice.email, &*bob.email]);
    answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
    answer(node.server(Method::GET, &path)).await.expect_error(404, "resource_not_found");
    node.create_webhook(receiver.url(), json!({})).await;
    let carol = node.register("carol").await;
    assert_eq!(addresses(&received(&receiver, 3).await)[2..], [&*carol.email]);
}

#[tokio::test]
async fn an_enabled_webhook_continues_with_its_retries_and_its_backlog() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[500]);
    let node = local().with("webhooks.retries", "3s").start().await;
    let webhook = node.create_webhook(receiver.url(), json!({})).await.text_of("id");
    let path = format!("/webhooks/{webhook}");
    let alice = node.register("alice").await;
    node.delivery_with(&webhook, "retrying").await;
    node.send(Method::PATCH, &path, json!({ "active": false })).await.expect_ok(200);
    let bob = node.register("bob").await;
    node.send(Method::PATCH, &path, json!({ "active": true })).await.expect_ok(200);
    let calls = received(&receiver, 3).await;
    assert_eq!(addresses(&calls), [&*alice.email, &*alice.email, &*bob.email]);
}

#[tokio::test]
async fn the_server_verifies_only_a_signature_of_the_last_minutes() {
    const SECRET: &str = "whsec_abc123...";
    let receiver = WebhookReceiver::start().await;
    let node = local().start().await;
    let id = node.create_webhook(receiver.url(), json!({ "secret": SECRET })).await.text_of("id");
    let now = std::time::UNIX_EPOCH.elapsed().expect("a time").as_secs();
    for (timestamp, status) in [(now - 60, 200), (now - 400, 400), (now + 400, 400)] {
        let signature = janua_services::outbound::signature(SECRET.as_bytes(), timestamp, "{}");
        let body = json!({
            "payload": "{}", "signature": signature, "timestamp": timestamp, "webhookId": id,
        });
        assert_eq!(node.send(Method::POST, "/webhooks/verify", body).await.status, status);
    }
}

#[tokio::test]
async fn waiting_events_survive_a_crash_of_the_node() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[500]);
    let node = local().with("webhooks.retries", "2s").start().await;
    node.create_webhook(receiver.url(), json!({})).await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    receiver.call(0).await;
    node.restart().await;
    wait::until("both have arrived in order", async || {
        let calls = receiver.received();
        let mut found = addresses(&calls);
        found.dedup();
        (found == [&*alice.email, &*bob.email]).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_test_event_returns_the_response_and_counts_for_the_limit() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[418]);
    let node = local().with("limits.webhook_delivery", "2/day").start().await;
    let webhook = node.create_webhook(receiver.url(), json!({})).await.text_of("id");
    let path = format!("/webhooks/{webhook}/test");
    let failed = node.send(Method::POST, &path, json!({})).await.expect_ok(200);
    assert_eq!(
        (&failed.data()["status"], &failed.data()["response"]["status"]),
        (&json!("dead"), &json!(418))
    );
    assert_eq!(failed.header("x-ratelimit-bucket"), "webhook_delivery");
    assert_eq!(failed.header("x-ratelimit-remaining"), "1");
    let call = receiver.call(0).await;
    assert_eq!(call.body["type"], "webhook.test");
    assert_eq!(failed.data()["request"]["body"], call.body);
    assert_eq!(node.deliveries(&webhook).await[0]["request"]["body"], call.body);
    let sent = node.send(Method::POST, &path, json!({})).await.expect_ok(200);
    assert_eq!(sent.data()["status"], "delivered");
    let refused = node.send(Method::POST, &path, json!({})).await;
    let refused = refused.expect_error(429, "rate_limit_exceeded");
    assert_eq!(refused.header("x-ratelimit-bucket"), "webhook_delivery");
    assert_eq!(node.deliveries(&webhook).await.len(), 2);
}

#[tokio::test]
async fn a_member_manages_the_webhooks_of_their_organization_only() {
    let receiver = WebhookReceiver::start().await;
    let node = local().start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    let of_tenant = node.create_webhook(receiver.url_of("tenant"), json!({})).await.text_of("id");
    let body = json!({ "url": receiver.url_of("acme"), "events": ["organization.*"] });
    let created = alice.session.post("/webhooks", body.clone()).await.expect_ok(201);
    assert_eq!(created.text_of("organizationId"), acme);
    let foreign = alice.session.get(&format!("/webhooks/{of_tenant}")).await;
    foreign.expect_error(404, "resource_not_found");
    let own = alice.session.get("/webhooks").await.expect_ok(200);
    assert_eq!(own.data()["totalCount"], 1);

    // An event of another organization, then one of this organization.
    bob.session.creates_organization("Bolt").await;
    node.adds_member(&acme, &bob, "viewer").await;
    let call = receiver.call(0).await;
    assert_eq!((&*call.path, &call.body["type"]), ("/acme", &json!("organization.member_added")));
    assert_eq!(call.body["organizationId"], acme);
    let refused = bob.session.within(&acme, Method::POST, "/webhooks", Some(body)).await;
    refused.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn a_webhook_must_not_lead_to_a_private_address() {
    let node = Node::start().await;
    for url in [
        "http://api.example.com/",
        "https://localhost/",
        "https://127.0.0.1/",
        "https://2130706433/",
        "https://0x7f.1/",
        "https://017700000001/",
        "https://10.0.0.7/",
        "https://169.254.169.254/latest/meta-data",
        "https://[::1]/",
        "https://[::ffff:10.0.0.7]/",
        "https://user:password@api.example.com/",
        "nonsense",
    ] {
        let body = json!({ "url": url, "events": ["*"] });
        let refused = node.send(Method::POST, "/webhooks", body).await;
        let refused = refused.expect_error(400, "validation_error");
        assert_eq!(refused.fields_at_fault(), ["url"].into(), "{url}");
    }
}

#[tokio::test]
async fn names_of_events_must_exist() {
    let node = Node::start().await;
    let create = async |events: Value| {
        let body = json!({ "url": "https://hooks.invalid/", "events": events });
        node.send(Method::POST, "/webhooks", body).await
    };
    create(json!(["*"])).await.expect_ok(201);
    let created = create(json!(["user.*", "auth.login"])).await.expect_ok(201);
    let path = format!("/webhooks/{}/replay", created.text_of("id"));
    let unbounded = node.send(Method::POST, &path, json!({ "from": "2025-01-15T10:30:00Z" })).await;
    let unbounded = unbounded.expect_error(400, "validation_error");
    assert_eq!(
        unbounded.body["error"]["details"],
        json!([{ "field": "to", "message": "is required" }])
    );
    let refused = create(json!(["user.created", "user.eaten", "nobody.*"])).await;
    let refused = refused.expect_error(400, "validation_error");
    assert_eq!(refused.fields_at_fault(), ["events[1]", "events[2]"].into());
    assert_eq!(
        create(json!([])).await.expect_error(400, "validation_error").fields_at_fault(),
        ["events"].into()
    );
    let list = answer(node.server(Method::GET, "/webhooks?limit=1")).await.expect_ok(200);
    assert_eq!((&list.data()["totalCount"], &list.data()["hasMore"]), (&json!(2), &json!(true)));
}
