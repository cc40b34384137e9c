//! Deliveries to webhooks while the leader of the shard changes.

use std::collections::BTreeSet;

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::{answer, send};
use janua_tests::users::PASSWORD;
use janua_tests::{WebhookReceiver, wait};
use reqwest::Method;
use serde_json::json;

/// Number of healthy endpoints.
const ENDPOINTS: usize = 5;

/// Number of new users before and after each failure.
const USERS: usize = 15;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn each_endpoint_receives_every_event_in_order_across_fail_over() {
    let settings = [("outbound.allow_private_addresses", "true"), ("limits.webhook_delivery", "0")];
    let cluster = Cluster::with(3, &settings).await;
    let receiver = WebhookReceiver::start().await;
    let closed = "http://127.0.0.1:9/".to_owned();
    let urls = (0..ENDPOINTS).map(|number| receiver.url_of(&number.to_string()));
    for url in urls.chain([closed]) {
        let request = cluster.node(1).api.request(Method::POST, "/webhooks");
        let request = request.bearer_auth(OPERATOR_TOKEN).header("X-Tenant-ID", "default");
        let body = json!({ "url": url, "events": ["user.created"] });
        answer(request.json(&body)).await.expect_ok(201);
    }
    let mut expected = Vec::new();
    for round in 0..3 {
        let leader = cluster.leader_of_the_default_tenant().await;
        let other = cluster.other_than(&[leader]);
        for number in 0..2 * USERS {
            if number == USERS {
                cluster.node(leader).kill_9();
            }
            let email = format!("user-{round}-{number}@example.com");
            let body = json!({ "email": email, "password": PASSWORD });
            wait::until("the user exists", async || {
                let request = other.api.request(Method::POST, "/auth/register").json(&body);
                matches!(send(request).await.ok()?.status, 201 | 409).then_some(())
            })
            .await;
            expected.push(email);
        }
        cluster.node(leader).restart().await;
        cluster.wait_until_balanced().await;
    }
    for number in 0..ENDPOINTS {
        let path = format!("/{number}");
        wait::until("every event has arrived", async || {
            let mut seen = BTreeSet::new();
            let mut order = Vec::new();
            for call in receiver.received().into_iter().filter(|call| call.path == path) {
                if seen.insert(call.headers["webhook-id"].clone()) {
                    let email = call.body["data"]["object"]["email"].as_str();
                    order.push(email.expect("an address").to_owned());
                }
            }
            assert!(expected.starts_with(&order), "{path} received {order:?}");
            (order.len() == expected.len()).then_some(())
        })
        .await;
    }
}
