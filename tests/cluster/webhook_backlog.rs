//! The gauges of the webhooks' backlog.

use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use janua_tests::{WebhookReceiver, wait};
use reqwest::Method;
use serde_json::json;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_backlog_is_counted_once_across_a_change_of_leader_until_its_webhook_is_deleted() {
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[500; 10]);
    let settings = [("outbound.allow_private_addresses", "true"), ("webhooks.retries", "0s,1h")];
    let cluster = Cluster::with(3, &settings).await;
    let first = &cluster.nodes()[0];
    let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
    let created =
        answer(first.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    for name in ["alice", "bob", "carol"] {
        first.register(name).await;
    }
    let until_backlog = async |expected: f64, paused: u32| {
        wait::until("the nodes report the backlog", async || {
            let mut events = 0.0;
            let mut age = 0.0;
            for node in cluster.nodes().iter().filter(|node| node.process_id() != paused) {
                events += node.metric("janua_webhook_backlog_events{owner=\"tenant\"}").await?;
                age += node.metric("janua_webhook_backlog_age_seconds{owner=\"tenant\"}").await?;
            }
            (events == expected && (age > 0.0) == (expected > 0.0)).then_some(())
        })
        .await;
    };
    until_backlog(2.0, 0).await;
    let leader = cluster.node(cluster.leader_of_the_default_tenant().await);
    leader.signal("STOP");
    until_backlog(2.0, leader.process_id()).await;
    leader.signal("CONT");
    until_backlog(2.0, 0).await;
    let path = format!("/webhooks/{}", created.text_of("id"));
    // The resumed node may still be changing its leaders.
    wait::until("the webhook is deleted", async || {
        (answer(first.server(Method::DELETE, &path)).await.status != 503).then_some(())
    })
    .await;
    until_backlog(0.0, 0).await;
}
