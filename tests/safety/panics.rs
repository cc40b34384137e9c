//! Planted panics in background work. The work continues without a restart, and the status names the panic.
//!
//! The nodes run in this process. Its log subscriber plants the panics, so the product needs no switch for them.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs;
use std::net::SocketAddr;
use std::sync::{LazyLock, Mutex};

use axum::Router;
use axum::extract::ConnectInfo;
use janua::{Builder, Node};
use janua_tests::node::{Api, answer};
use janua_tests::oauth_client::{CALLBACK, OAuthClient};
use janua_tests::pebble::{self, Pebble};
use janua_tests::smtp::{self, MailServer};
use janua_tests::visitor::Visitor;
use janua_tests::{Response, User, WebhookReceiver, wait};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusHandle};
use reqwest::Method;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::net::TcpListener;
use tracing::field::Field;
use tracing::{Event, Metadata, Subscriber};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

/// The number of remaining panics for each log message.
static PLANTED: Mutex<BTreeMap<&str, usize>> = Mutex::new(BTreeMap::new());

static METRICS: LazyLock<PrometheusHandle> = LazyLock::new(|| {
    tracing::subscriber::set_global_default(tracing_subscriber::registry().with(Planter)).unwrap();
    PrometheusBuilder::new().install_recorder().unwrap()
});

struct Planter;

impl<S: Subscriber> Layer<S> for Planter {
    fn enabled(&self, metadata: &Metadata<'_>, _: Context<'_, S>) -> bool {
        metadata.target().starts_with("janua")
    }

    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        event.record(&mut |_: &Field, value: &dyn Debug| {
            let mut planted = PLANTED.lock().unwrap();
            if let Some(remaining @ 1..) = planted.get_mut(&*format!("{value:?}")) {
                *remaining -= 1;
                drop(planted);
                panic!("a planted secret");
            }
        });
    }
}

/// Makes the code that logs this message panic.
fn plant(message: &'static str, times: usize) {
    LazyLock::force(&METRICS);
    PLANTED.lock().unwrap().insert(message, times);
}

struct TestNode {
    node: Node,
    api: Api,
    _directory: TempDir,
}

impl TestNode {
    async fn start(builder: Builder) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let builder = builder
            .set("node.data_dir", directory.path().join("data").display())
            .set("cluster.listen", "127.0.0.1:0")
            .set("cluster.shards", 1)
            .set("limits.authentication", 0)
            .set("passwords.memory_kib", 64)
            .set("outbound.allow_private_addresses", true);
        builder.init_cluster().unwrap();
        let node = builder.start().await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let api = Api::new(&format!("http://{}", listener.local_addr().unwrap()));
        let router = Router::new().fallback_service(node.service::<ConnectInfo<SocketAddr>>());
        let service = router.into_make_service_with_connect_info::<SocketAddr>();
        tokio::spawn(axum::serve(listener, service).into_future());
        Self { node, api, _directory: directory }
    }

    fn operator_token(&self) -> &str {
        self.node.keys().unwrap().operator_token()
    }

    async fn get(&self, path: &str) -> Value {
        let request = self.api.request(Method::GET, path).bearer_auth(self.operator_token());
        answer(request).await.expect_ok(200).data().clone()
    }

    async fn create(&self, path: &str, body: Value) -> Response {
        let request = self.api.request(Method::POST, path).bearer_auth(self.operator_token());
        answer(request.header("X-Tenant-ID", "default").json(&body)).await.expect_ok(201)
    }

    async fn expect_report(&self, failure: &str, metric: &str) {
        let status = self.get("/admin/cluster").await;
        let warnings = status["warnings"].to_string();
        assert!(warnings.contains(failure) && !warnings.contains("planted"), "{warnings}");
        assert_eq!(status["health"], "degraded");
        // In a library, a series begins with its first event.
        assert!(METRICS.render().contains(metric));
    }

    async fn expect_panic_of(&self, task: &str) {
        self.expect_report(&format!("the task `{task}` has panicked"), "janua_task_panics_total")
            .await;
    }
}

#[tokio::test]
#[ignore = "needs Python"]
async fn mail_continues_after_more_panics_than_a_tenant_has_slots() {
    const MAILS: usize = 12;
    plant("sending a mail", MAILS);
    let server = MailServer::start(&smtp::Setup::default()).await;
    let node = TestNode::start(Node::builder().set("mail.smtp_url", server.url(""))).await;
    for number in 0..MAILS {
        User::register(node.api.clone(), &format!("user-{number}")).await;
    }
    wait::until("all mails have arrived", async || (server.mails().len() == MAILS).then_some(()))
        .await;
    node.expect_panic_of("mail delivery").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_webhook_continues_after_a_panic() {
    plant("sending an event", 1);
    let receiver = WebhookReceiver::start().await;
    let node = TestNode::start(Node::builder()).await;
    node.create("/webhooks", json!({ "url": receiver.url(), "events": ["user.created"] })).await;
    let alice = User::register(node.api.clone(), "alice").await;
    assert!(receiver.call(0).await.body.to_string().contains(&alice.id));
    node.expect_report("the actor `webhook` has failed", "janua_actor_failures_total").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_logout_continues_after_a_panic() {
    plant("sending a logout token", 1);
    let receiver = WebhookReceiver::start().await;
    let node = TestNode::start(Node::builder().set("openid.logout_retries", "1s")).await;
    let client = json!({
        "name": "App",
        "redirectUris": [CALLBACK],
        "firstParty": true,
        "requireVerifiedEmail": false,
        "backchannelLogoutUri": receiver.url(),
    });
    let client = node.create("/clients", client).await;
    let id = client.text_of("clientId");
    let secret = client.text_of("secret");
    let alice = User::register(node.api.clone(), "alice").await;
    let mut browser = Visitor::of(&node.api, "/ui/sign-in").await;
    browser.submit("/ui/sign-in", &[("email", &alice.email), ("password", &alice.password)]).await;
    OAuthClient { api: node.api.clone(), id, secret }.tokens(&mut browser, "openid").await;
    alice.session.delete("/sessions").await.expect_ok(200);
    receiver.call(0).await;
    node.expect_panic_of("back-channel logout").await;
}

#[tokio::test]
#[ignore = "needs Pebble"]
async fn a_certificate_is_issued_after_a_panic() {
    const HOST: &str = "id.example.com";
    plant("ordering a certificate", 1);
    let pebble = Pebble::start(pebble::Options::default()).await;
    let builder = Node::builder()
        .listen(true)
        .set("acme.enabled", true)
        .set("acme.email", "operator@example.com")
        .set("acme.directory", &pebble.directory_url)
        .set("acme.ca_file", pebble.ca_file.display())
        .set("http.public_url", format!("https://{HOST}"))
        .set("http.listen", format!("127.0.0.1:{}", pebble.tls_port));
    let node = TestNode::start(builder).await;
    let has_failed =
        async || node.get("/admin/certificates").await.to_string().contains("panicked");
    wait::until("the order has failed", async || has_failed().await.then_some(())).await;
    // This ends the pause after a failed order.
    let renewal = node.api.request(Method::POST, &format!("/admin/certificates/{HOST}/renew"));
    answer(renewal.bearer_auth(node.operator_token())).await.expect_ok(200);
    let client = pebble.client(HOST);
    let url = format!("https://{HOST}:{}/health/live", pebble.tls_port);
    wait::until("the certificate is served", async || client.get(&url).send().await.ok()).await;
    node.expect_panic_of("certificate order").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn scheduled_backups_continue_after_a_panic() {
    plant("writing a scheduled backup", 1);
    let store = tempfile::tempdir().unwrap();
    let builder = Node::builder().set("backup.directory", store.path().display());
    let node = TestNode::start(builder.set("backup.interval", "1s")).await;
    wait::until("a scheduled backup is complete", async || {
        let list = node.get("/admin/backups").await;
        let mut backups = list["backups"].as_array()?.iter();
        let complete =
            backups.find(|one| one["status"] == "complete" && one["location"].is_string())?;
        fs::metadata(complete["location"].as_str()?).ok()
    })
    .await;
    node.expect_panic_of("backup").await;
}
