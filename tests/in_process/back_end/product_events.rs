//! The product's own events in the audit log of an organization.

use janua_state::identity::audit::ExportVerifier;
use serde_json::{Value, json};

use super::audit_page::{Reader, body};
use super::{Product, data, text};
use crate::support::TestResponse;
use crate::test_server::TestServer;

impl Product {
    async fn record(&self, events: Value) -> TestResponse {
        self.call("POST ~/events", json!({ "events": events })).await
    }

    /// Returns the events of these types as the owner reads them, newest first.
    async fn events_of_type(&self, types: &str) -> Vec<Value> {
        let query = json!({ "eventType": types });
        let found = data(self.send(&self.alice.token, "POST /audit/events", query).await);
        let events = found["events"].as_array().unwrap().clone();
        assert_eq!(found["totalCount"], events.len());
        events
    }

    async fn verify_export(&self) -> String {
        let export = self.call("GET /audit/export", Value::Null).await;
        let mut verifier = ExportVerifier::default();
        for line in body(&export).lines() {
            verifier.take(line).unwrap_or_else(|problem| panic!("{problem}: {line}"));
        }
        verifier.finish().unwrap();
        body(&export).into()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_of_the_product_is_an_ordinary_event() {
    let product = Product::new().await;
    let target = json!({ "type": "invoice", "id": "42", "name": "March" });
    let paid = json!({
        "type": "invoice.paid",
        "userId": product.bob.id,
        "target": target,
        "details": { "amount": 1200 },
        "ipAddress": "203.0.113.7",
    });
    let response = product.record(json!([paid, { "type": "user.login" }])).await;
    assert_eq!(response.status, 201, "{response:?}");
    let ids = data(response)["events"].take();

    let all = product.events_of_type("app.*").await;
    assert_eq!([&all[1]["id"], &all[0]["id"]], [&ids[0]["id"], &ids[1]["id"]]);
    assert_eq!(
        (&all[0]["eventType"], &all[0]["ipAddress"]),
        (&json!("app.user.login"), &json!(null))
    );
    assert_eq!((&all[1]["details"]["target"], &all[1]["ipAddress"]), (&target, &paid["ipAddress"]));
    for types in ["app.invoice.paid", "app.invoice.*", "app.invoice.*,app.invoice.paid,app.none"] {
        assert_eq!(product.events_of_type(types).await, all[1..], "{types}");
    }
    let listed = product.get("/events?types=app.invoice.*").await["events"].take();
    assert_eq!(listed[0]["type"], "app.invoice.paid");
    assert_eq!(listed[0]["data"]["object"]["amount"], 1200);
    assert_eq!(listed[0]["data"]["object"]["userId"], product.bob.id);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_export_verifies_with_any_details_also_after_an_erasure() {
    let product = Product::new().await;
    let details = json!({
        "numbers": [-1, 0.1, 1e21, 1e-7, 2.0, 9_007_199_254_740_991_u64],
        "object": { "digest": "x", "\u{fb33}": null, "\u{1f600}": [[]] },
        "shape": { "digest": "x" },
        "text": "\"\n\u{2028}",
        "email": "customer@example.com",
    });
    let event =
        json!({ "type": "a", "userId": product.bob.id, "userAgent": "Lynx", "details": details });
    data(product.record(json!([event])).await);
    let export = product.verify_export().await;
    let mut verifier = ExportVerifier::default();
    assert!(export.replace("[-1,", "[-2,").lines().any(|line| verifier.take(line).is_err()));

    product.must(&format!("DELETE /users/{}", product.bob.id), Value::Null).await;
    janua_tests::wait::until("the user agent is erased", async || {
        product.events_of_type("app.a").await[0]["userAgent"].is_null().then_some(())
    })
    .await;
    assert!(!product.verify_export().await.contains("Lynx"));
}

#[tokio::test(flavor = "multi_thread")]
async fn one_invalid_event_rejects_the_request() {
    let product = Product::new().await;
    let valid = json!({ "type": "a" });
    for invalid in [
        json!({}),
        json!(["a"]),
        json!({ "type": "A" }),
        json!({ "type": "a".repeat(101) }),
        json!({ "type": "a", "timestamp": "2020-01-01T00:00:00Z" }),
        json!({ "type": "a", "userId": "usr_01jhmz5ajs9p9tbgc0n4d5x9xq" }),
        json!({ "type": "a", "ipAddress": "here" }),
        json!({ "type": "a", "target": { "url": "/" } }),
        json!({ "type": "a", "details": { "actor": "operator" } }),
        json!({ "type": "a", "details": { "large": [u64::MAX] } }),
        json!({ "type": "a", "details": { "text": "x".repeat(4096) } }),
    ] {
        product.record(json!([valid, invalid])).await.expect_error(400, "validation_error");
    }
    for count in [0, 101] {
        product.record(json!(vec![&valid; count])).await.expect_error(400, "validation_error");
    }
    let own = product.send(&product.alice.token, "POST ~/events", json!({ "events": [valid] }));
    own.await.expect_error(403, "insufficient_permissions");
    assert!(product.events_of_type("app.*").await.is_empty());

    let large = json!({ "type": "a", "details": { "text": "x".repeat(4000) } });
    data(product.record(json!(vec![large; 100])).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rate_limit_counts_events_and_no_other_requests() {
    let server = TestServer::with(|settings| {
        settings.rates.clients.insert("events", "5/day".parse().unwrap());
    });
    let product = Product::on(server.await).await;
    let record = async |count| product.record(json!(vec![json!({ "type": "a" }); count])).await;
    assert_eq!(record(3).await.header("x-ratelimit-remaining"), "2");
    record(3).await.expect_error(429, "rate_limit_exceeded");
    data(record(2).await);
    assert_eq!(product.events_of_type("app.a").await.len(), 5);
    product.get("~").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hostile_text_is_harmless_on_the_page_and_in_the_file() {
    let product = Product::new().await;
    let texts =
        json!({ "audit.app.invoice.paid": "{target} ({amount}, {role}) was paid by {user}" });
    product.must("PUT /tenant/texts/en", json!({ "texts": texts })).await;
    let hostile = "=cmd|<script>{user}\r\n;@A1";
    let paid = json!({
        "type": "invoice.paid",
        "userId": product.bob.id,
        "target": { "name": hostile },
        "details": { "amount": 1200, "role": "owner" },
        "userAgent": hostile,
    });
    let sent = json!({ "type": "sent", "userId": product.bob.id, "target": { "id": "42" } });
    let ids = data(product.record(json!([paid, sent])).await)["events"].take();

    let alice = Reader::of(&product, "alice").await;
    let rows = alice.rows("kind=product&lang=de").await;
    assert_eq!(rows.len(), 2);
    assert!(rows[0].starts_with("John (bob@example.com) hat app.sent für 42 "), "{rows:?}");
    let page = alice.open("kind=product").await;
    assert!(!body(&page).contains("<script>{user}") && body(&page).contains("{user}"));
    let row = &alice.rows("kind=product").await[1];
    assert!(row.contains("(1200, owner) was paid by John (bob@example.com)"), "{row}");

    let file = alice.export("kind=product").await;
    let lines: Vec<_> = body(&file).lines().collect();
    assert!(lines.len() == 3 && lines[2].contains(&text(&ids[0]["id"])), "{lines:?}");
    assert_eq!(lines[2].matches("\"'=cmd|<script>{user}  ;'@A1").count(), 2, "{lines:?}");
    assert!(!lines[2].contains(",\"=") && !lines[2].contains(";@"), "{lines:?}");
}
