//! A customer that saturates a pool of the node harms no other party.

use janua_tests::customers::{self, Customer};
use janua_tests::dns_server::DnsServer;
use janua_tests::flood::{Flood, SilentServer, WEBHOOKS_PER_ORGANIZATION};
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::{Node, Session, Setup, WebhookReceiver, wait};
use reqwest::{Method, RequestBuilder};
use serde_json::json;
use tokio::task::JoinSet;

fn prepare(dns: &DnsServer) -> Setup {
    customers::prepare(dns)
        .with("http.max_connections_per_address", 10_000)
        .with("limits.scim", "1000000/min")
}

#[tokio::test]
async fn passwords_of_a_directory_cause_no_rejection_of_logins() {
    let dns = DnsServer::start().await;
    let costly = prepare(&dns).with("passwords.memory_kib", 19456).with("passwords.iterations", 8);
    let node = costly.start().await;
    let hostile = Customer::create(&node, "hostile").await;
    let alice = node.register("alice").await;
    hostile.publish_and_verify_domain(&dns).await;
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let flood = Flood::of_passwords(&hostile, 32 * cores).await;
    wait::until("the queue is full", async || (flood.rejected() > 0).then_some(())).await;
    for _ in 0..5 {
        alice.log_in().await;
    }
    node.register("bob").await;
}

#[tokio::test]
async fn silent_issuers_of_many_organizations_leave_calls_for_others() {
    let dns = DnsServer::start().await;
    let silent = SilentServer::start().await;
    let node = prepare(&dns).start().await;
    let issuer = Issuer::start().await;
    let hostile = node.register_verified("hostile").await;
    let honest = Customer::create(&node, "acme").await;
    let mut organizations = Vec::new();
    for number in 0..10 {
        organizations.push(hostile.session.creates_organization(&format!("Silent {number}")).await);
    }
    let flood = Flood::of_issuers(&hostile.session, &organizations, &silent, 400);
    wait::until("the share is used", async || (flood.rejected() > 0).then_some(())).await;
    honest.publish_and_verify_domain(&dns).await;
    honest.connect(&issuer, json!({})).await;
}

#[tokio::test]
async fn silent_webhooks_of_many_organizations_delay_no_other_delivery() {
    let dns = DnsServer::start().await;
    let silent = SilentServer::start().await;
    let node = prepare(&dns).start().await;
    let receiver = WebhookReceiver::start().await;
    let hostile = node.register("hostile").await;
    let honest = Customer::create(&node, "acme").await;
    honest.owner.session.creates_webhook(&honest.id, &receiver.url()).await.expect_ok(201);
    for organization in hostile.session.creates_webhooks(&silent.base, 530).await {
        hostile.session.renames(&organization, "Renamed").await;
    }
    wait::until("the share is used", async || (silent.accepted() >= 250).then_some(())).await;
    honest.owner.session.renames(&honest.id, "Renamed").await;
    receiver.call(0).await;
    assert_eq!(silent.closed(), 0, "the delivery has waited for no timeout");
}

#[tokio::test]
async fn an_organization_has_a_limited_number_of_webhooks() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let owner = node.register("alice").await.session;
    let url = "http://127.0.0.1:9/";
    let full = owner.creates_webhooks(url, WEBHOOKS_PER_ORGANIZATION).await.remove(0);
    let rejected = owner.creates_webhook(&full, url).await.expect_error(400, "validation_error");
    assert!(rejected.body.to_string().contains("webhooks (20)"), "{}", rejected.body);
    owner.creates_webhook(&owner.creates_organization("Other").await, url).await.expect_ok(201);
}

fn stream(session: &Session, organization: &str) -> RequestBuilder {
    session.request(Method::GET, "/events/stream").header("X-Organization-ID", organization)
}

async fn open(session: &Session, organization: &str) -> Option<reqwest::Response> {
    let response = stream(session, organization).send().await.expect("a response");
    (response.status() == 200).then_some(response)
}

#[tokio::test]
async fn a_session_has_a_limited_number_of_streams() {
    let node = Node::start().await;
    let Customer { id, owner, .. } = Customer::create(&node, "acme").await;
    let mut streams = Vec::new();
    for _ in 0..10 {
        streams.push(open(&owner.session, &id).await.expect("a stream"));
    }
    assert!(open(&owner.session, &id).await.is_none());
    answer(stream(&owner.session, &id)).await.expect_error(429, "rate_limit_exceeded");
    assert!(open(&owner.log_in().await, &id).await.is_some());
    streams.pop();
    wait::until("the closed stream is replaced", async || open(&owner.session, &id).await).await;
}

#[tokio::test]
async fn a_stranger_causes_ten_lines_of_one_warning_in_a_minute() {
    let node = Node::start().await;
    for number in 0..30 {
        node.api.get(&format!("/ui/sign-in?redirect_uri=https://{number}.example/")).await;
    }
    node.stop().await;
    let lines = || node.log.text().matches("does not list the address").count();
    wait::until("the log is read", async || (lines() >= 10).then_some(())).await;
    assert_eq!(lines(), 10);
}

#[tokio::test]
async fn logins_from_one_network_cause_no_rejection_of_logins_from_another() {
    let costly = Node::with("passwords.memory_kib", 19456).with("passwords.iterations", 8);
    let node = costly.with("http.trusted_proxies", "127.0.0.0/8").start().await;
    let alice = node.register("alice").await;
    let guess = |number| {
        let body = json!({ "email": format!("{number}@example.com"), "password": "wrong" });
        let request = node.api.request(Method::POST, "/auth/login").json(&body);
        request.header("X-Forwarded-For", format!("2001:db8::{number}")).send()
    };
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let mut flood: JoinSet<_> = (0..32 * cores).map(guess).collect();
    while flood.join_next().await.expect("a full queue").unwrap().unwrap().status() != 503 {}
    tokio::join!(alice.log_in(), alice.log_in());
}

#[tokio::test]
async fn a_full_queue_of_writes_slows_imports_and_rejects_no_refresh() {
    let node =
        Node::with("admission.queue_bytes", 1024).with("admission.backlog", "0s").start().await;
    let alice = node.register("alice").await;
    let imports = (0..12).map(|number| {
        let line = |user| json!({ "email": format!("user-{number}-{user}@example.com") });
        let body: String = (0..30).map(|user| line(user).to_string() + "\n").collect();
        let request = node.server(Method::POST, "/users/import");
        answer(request.header("Content-Type", "application/x-ndjson").body(body))
    });
    let session = async { alice.session.refresh_tokens().await.log_out().await.expect_ok(200) };
    let (imported, _) = tokio::join!(futures::future::join_all(imports), session);
    assert!(imported.iter().all(|response| response.status == 200));
    assert_eq!(answer(node.server(Method::GET, "/tenant/stats")).await.data()["users"], 361);
    for class in ["login", "logout", "bulk"] {
        let series = format!("janua_admission_wait_seconds_count{{class=\"{class}\"}}");
        assert!(node.metric(&series).await >= Some(1.0), "{series}");
    }
}
