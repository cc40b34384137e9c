//! Backlog and last results of a webhook.

use janua_tests::node::answer;
use janua_tests::{Node, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn the_backlog_counts_the_events_that_wait_behind_a_failed_one() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[500]);
    let setup = Node::with("outbound.allow_private_addresses", true).with("webhooks.retries", "1h");
    let node = setup.start().await;
    let webhook = json!({ "url": receiver.url(), "events": ["user.created", "user.deleted"] });
    let created =
        answer(node.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    let path = format!("/webhooks/{}", created.text_of("id"));
    let get = async |path: &str| answer(node.server(Method::GET, path)).await.expect_ok(200);
    // Waits for a backlog, and for the presence of both times.
    let until = async |expected: Value| {
        wait::until("the webhook has this health", async || {
            let webhook = get("/webhooks").await.data()["webhooks"][0].clone();
            let [success, failure] =
                ["lastSuccessAt", "failingSince"].map(|at| webhook[at].is_string());
            (json!([webhook["backlog"], success, failure]) == expected).then_some(webhook)
        })
        .await
    };
    until(json!([0, false, false])).await;
    for name in ["alice", "bob", "carol"] {
        node.register(name).await;
    }
    let failing = until(json!([2, false, true])).await;
    assert_eq!(get(&path).await.data(), &failing);

    let deliveries = get(&format!("{path}/deliveries")).await;
    let failed = deliveries.data()["deliveries"][0]["id"].as_str().expect("an id");
    let redeliver = format!("{path}/deliveries/{failed}/redeliver");
    answer(node.server(Method::POST, &redeliver)).await.expect_ok(200);
    until(json!([0, true, false])).await;
}

#[tokio::test]
async fn the_webhook_of_an_organization_receives_and_counts_the_events_of_the_product() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[500]);
    let setup = Node::with("outbound.allow_private_addresses", true).with("webhooks.retries", "1h");
    let node = setup.start().await;
    let owner = node.register("alice").await.session;
    let acme = owner.creates_organization("Acme").await;
    let globex = owner.creates_organization("Globex").await;
    let webhook = json!({ "url": receiver.url(), "events": ["app.invoice.*"] });
    let created = owner.within(&acme, Method::POST, "/webhooks", Some(webhook)).await;
    let path = format!("/webhooks/{}", created.expect_ok(201).text_of("id"));
    for organization in [&globex, &acme] {
        let events = ["login", "invoice.paid", "invoice.sent", "logout"];
        let events = json!({ "events": events.map(|name| json!({ "type": name })) });
        let request = node.server(Method::POST, &format!("/organizations/{organization}/events"));
        answer(request.json(&events)).await.expect_ok(201);
    }
    let first =
        wait::until("an event arrives", async || receiver.received().into_iter().next()).await.body;
    assert_eq!(first["type"], "app.invoice.paid");
    assert_eq!(first["organizationId"], acme);
    wait::until("the second invoice waits", async || {
        let webhook = owner.within(&acme, Method::GET, &path, None).await;
        (webhook.data()["backlog"] == 1).then_some(())
    })
    .await;
}
