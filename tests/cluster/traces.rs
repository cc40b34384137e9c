//! Traces across nodes, to other servers and to a collector.

use std::process::Command;

use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use janua_tests::process::{Lines, Process};
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";
const PARENT: &str = "00f067aa0ba902b7";
const PRIVATE: (&str, &str) = ("outbound.allow_private_addresses", "true");

async fn subscribe(node: &Node) -> WebhookReceiver {
    let receiver = WebhookReceiver::start().await;
    let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
    answer(node.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    receiver
}

/// Registers a user, and returns the `traceparent` of the event's delivery.
async fn register(node: &Node, receiver: &WebhookReceiver, traceparent: &str) -> Option<String> {
    let number = receiver.received().len();
    let user = json!({ "email": format!("user-{number}@example.com"), "password": PASSWORD });
    let request =
        node.api.request(Method::POST, "/auth/register").header("traceparent", traceparent);
    answer(request.header("tracestate", "a=b").json(&user)).await.expect_ok(201);
    let delivery =
        wait::until("the event arrives", async || receiver.received().get(number).cloned()).await;
    assert!(!delivery.headers.contains_key("tracestate"));
    delivery.headers.get("traceparent").cloned()
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_trace_is_logged_and_passed_on_without_a_collector() {
    let breaches = WebhookReceiver::start().await;
    let cluster = Cluster::with(3, &[PRIVATE, ("passwords.breach_url", &breaches.url())]).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = cluster.other_than(&[leader]);
    let receiver = subscribe(&cluster.nodes()[0]).await;
    cluster.nodes()[0].configure(json!({ "passwords": { "breachCheck": true } })).await;
    let sent = format!("00-{TRACE}-{PARENT}-01");
    assert_eq!(register(follower, &receiver, &sent).await.as_ref(), Some(&sent));
    let headers = &breaches.received()[0].headers;
    assert_eq!((&headers["traceparent"], headers.get("tracestate")), (&sent, None));
    follower.log.wait_for(TRACE).await;
    cluster.node(leader).log.wait_for(TRACE).await;
    assert_eq!(register(follower, &receiver, &sent.to_uppercase()).await, None);
}

#[tokio::test]
#[ignore = "needs Python"]
async fn a_collector_receives_the_spans_of_both_nodes_and_of_the_delivery() {
    require(Requirement::Pip);
    let peer = workspace().join("target/peers/otlp");
    let python = Command::new(peer.join("venv/bin/python"));
    let mut collector =
        Process::run(python, Vec::new(), &["collector.py".into()], &peer, Lines::default());
    let listening = collector.wait_for_event("listening").await;
    let cluster =
        Cluster::with(3, &[PRIVATE, ("log.otlp_endpoint", listening["url"].as_str().unwrap())])
            .await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = cluster.other_than(&[leader]);
    let receiver = subscribe(&cluster.nodes()[0]).await;
    let delivered = register(follower, &receiver, &format!("00-{TRACE}-{PARENT}-01")).await;
    // A node sends its remaining spans when it stops.
    follower.stop().await;
    let child_of = async |parent: &Value| {
        wait::until("the collector has the span", async || {
            let text = collector.output.text();
            let mut spans =
                text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
            spans.find(|span| span["trace"] == TRACE && span["parent"] == *parent)
        })
        .await
    };
    let received = child_of(&json!(PARENT)).await;
    let forwarded = child_of(&received["id"]).await;
    let delivery = child_of(&forwarded["id"]).await;
    assert_eq!(received["name"], "POST /auth/register");
    assert_eq!(received["resource"]["service.name"], "janua");
    assert_ne!(received["resource"], forwarded["resource"]);
    let attributes = json!({
        "http.request.method": "POST", "http.route": "/auth/register", "http.response.status_code": 201,
    });
    assert_eq!(received["attributes"], attributes);
    assert_eq!(delivered.unwrap(), format!("00-{TRACE}-{}-01", delivery["id"].as_str().unwrap()));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_silent_collector_prevents_neither_requests_nor_the_stop() {
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", silent.local_addr().unwrap());
    let setup = Node::prepare().with_variable("OTEL_EXPORTER_OTLP_ENDPOINT", &url);
    let setup = setup.with_variable("OTEL_EXPORTER_OTLP_TIMEOUT", "3600000");
    let node = setup.with_variable("OTEL_BSP_SCHEDULE_DELAY", "10").start().await;
    node.register("alice").await;
    let _export = silent.accept().await.unwrap();
    node.register("bob").await;
    assert_eq!(node.stop().await, Some(0));
}
