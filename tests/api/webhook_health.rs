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
