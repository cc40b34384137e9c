//! The tokens of a provider that a tenant stores for its backend.

use futures::future::join_all;
use janua_tests::browser::{location, parameter};
use janua_tests::command::Backup;
use janua_tests::issuer::{CLIENT, Issuer, SECRET};
use janua_tests::node::answer;
use janua_tests::webhook_receiver::WebhookReceiver;
use janua_tests::{Browser, Node, Response, directories, wait};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PAGE, alice, post_form, session_of, sign_in};

/// A text that each token contains.
const MARK: &str = "q7Zk3xW9";

fn tokens(name: &str, seconds: u32) -> Value {
    json!({
        "access_token": format!("{name}-{MARK}"),
        "refresh_token": format!("{name}-refresh-{MARK}"),
        "expires_in": seconds,
    })
}

struct Scene {
    node: Node,
    issuer: Issuer,
    /// Path of Alice.
    user: String,
}

impl Scene {
    /// Signs Alice in, with the token `first` that needs a refresh.
    async fn start() -> Self {
        let node = Node::with("outbound.allow_private_addresses", true).start().await;
        let mut scene = Self { node, issuer: Issuer::start().await, user: String::new() };
        scene.enable().await;
        scene.user = format!("/users/{}", scene.log_in(tokens("first", 30)).await);
        scene
    }

    async fn enable(&self) {
        let acme = json!({
            "enabled": true, "issuer": self.issuer.base(), "clientId": CLIENT, "clientSecret": SECRET,
            "storeTokens": true, "scopes": ["calendar"],
        });
        self.node.configure(json!({ "redirectUrls": [PAGE], "oauth": { "acme": acme } })).await;
    }

    async fn log_in(&self, tokens: Value) -> String {
        self.issuer.set_tokens(tokens);
        sign_in(&self.node, &self.issuer, &alice()).await.expect_ok(200).text_of("user.id")
    }

    fn path(&self) -> String {
        format!("{}/identities/acme/token", self.user)
    }

    async fn read(&self) -> Response {
        answer(self.node.server(Method::GET, &self.path())).await
    }

    async fn expect(&self, name: &str) -> Value {
        let read = self.read().await.expect_ok(200);
        assert_eq!(read.text_of("accessToken"), format!("{name}-{MARK}"));
        read.data().clone()
    }

    async fn expect_none(&self) {
        self.read().await.expect_error(409, "reauthorization_required");
    }

    fn expect_refreshes(&self, names: &[&str]) {
        let expected: Vec<_> = names.iter().map(|name| format!("{name}-refresh-{MARK}")).collect();
        assert_eq!(self.issuer.refreshes(), expected);
    }

    async fn wait_for_refresh(&self, count: usize) {
        wait::until("a refresh arrives", async || {
            (self.issuer.refreshes().len() >= count).then_some(())
        })
        .await;
    }

    async fn manage(&self, method: Method, path: &str) {
        self.node.manage(method, &format!("{}{path}", self.user), Value::Null).await.expect_ok(200);
    }
}

#[tokio::test]
async fn a_request_adds_the_scopes_and_asks_for_a_refresh_token() {
    let scene = Scene::start().await;
    let node = &scene.node;
    for invalid in [json!({ "storeTokens": true }), json!({ "scopes": ["a b"] })] {
        node.try_configure(json!({ "oauth": { "google": invalid } })).await.expect_http(400);
    }
    let stored = json!({ "enabled": true, "clientId": "1", "storeTokens": true });
    let gitlab = json!({ "enabled": true, "clientId": "1", "scopes": ["api"] });
    node.configure(json!({ "oauth": { "google": stored, "x": stored, "gitlab": gitlab } })).await;
    for (start, expected) in [
        ("acme?", ["openid email profile calendar offline_access", "", ""]),
        ("acme?scope=calendar&", ["openid calendar offline_access", "consent", ""]),
        ("google?scope=drive&", ["openid drive", "consent", "offline"]),
        ("x?", ["users.read tweet.read users.email offline.access", "", ""]),
        ("gitlab?scope=email&", ["openid email api", "", ""]),
    ] {
        let url = location(
            &Browser::new(&node.api)
                .visit(&format!("/auth/oauth/{start}redirect_uri={PAGE}"))
                .await,
        );
        assert_eq!(["scope", "prompt", "access_type"].map(|name| parameter(&url, name)), expected);
    }
}

#[tokio::test]
async fn new_tokens_replace_the_stored_ones_unless_they_have_fewer_scopes() {
    let scene = Scene::start().await;
    let only = |name: &str, scope: &str| json!({ "access_token": format!("{name}-{MARK}"), "scope": scope });
    scene.issuer.set_tokens(only("wide", "openid,drive"));
    let start = format!("/auth/oauth/acme?scope=drive&redirect_uri={PAGE}");
    let url = location(&Browser::new(&scene.node.api).visit(&start).await);
    post_form(&scene.node, &scene.issuer.approve(&url, &alice())).await.expect_ok(200);
    scene.log_in(only("plain", "openid calendar")).await;
    scene.issuer.set_tokens(only("narrow", "openid"));
    let session = session_of(&scene.node, &scene.issuer, &alice()).await;
    let read = scene.expect("wide").await;
    assert_eq!(json!([read["expiresAt"], read["scopes"]]), json!([null, ["openid", "drive"]]));
    session.get(&scene.path()).await.expect_http(403);

    scene.issuer.set_tokens(json!({ "access_token": "linked", "expires_in": "30" }));
    scene.issuer.link(&session, "acme", &alice()).await;
    scene.issuer.set_tokens(tokens("second", 3600));
    let requested = json!(["openid", "email", "profile", "calendar", "drive", "offline_access"]);
    assert_eq!(scene.expect("second").await["scopes"], requested);
    scene.expect_refreshes(&["first"]);
}

#[tokio::test]
async fn a_login_stores_its_tokens_only_after_the_second_factor() {
    let mut scene = Scene::start().await;
    let user = scene.node.register_verified("ann").await;
    let mut app = user.enrol_app().await;
    scene.user = format!("/users/{}", user.id);
    scene.issuer.set_tokens(tokens("second", 3600));
    let claims = json!({ "sub": "ann-1", "email": user.email, "email_verified": true });
    let challenge = sign_in(&scene.node, &scene.issuer, &claims).await.expect_ok(200);
    scene.read().await.expect_http(404);
    let token = challenge.text_of("tempToken");
    scene.node.api.send_code(&token, &app.code().await).await.expect_ok(200);
    scene.expect("second").await;
}

#[tokio::test]
async fn a_login_with_fewer_scopes_replaces_an_unusable_token() {
    let scene = Scene::start().await;
    scene.manage(Method::DELETE, "/identities/acme").await;
    scene.log_in(json!({ "expires_in": 0 })).await;
    scene.expect_none().await;
    scene.log_in(json!({ "access_token": format!("narrow-{MARK}"), "scope": "openid" })).await;
    scene.expect("narrow").await;
}

#[tokio::test]
async fn concurrent_reads_share_one_refresh_and_one_event() {
    let scene = Scene::start().await;
    scene.issuer.set_tokens(tokens("second", 3600));
    join_all((0..64).map(|_| scene.expect("second"))).await;
    scene.expect_refreshes(&["first"]);
    let query = json!({ "eventType": "user.provider_token_read" });
    let events = scene.node.manage(Method::POST, "/audit/events", query).await.expect_ok(200);
    assert_eq!(events.data()["events"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn only_an_invalid_grant_erases_the_tokens() {
    let scene = Scene::start().await;
    for failure in
        [json!({ "error": "invalid_client" }), json!({ "error": {} }), json!({ "id_token": "i" })]
    {
        scene.issuer.set_tokens(failure);
        scene.read().await.expect_http(503);
    }
    scene.issuer.set_tokens(tokens("second", 30));
    scene.expect("second").await;
    scene.issuer.set_tokens(json!({ "error": "invalid_grant" }));
    scene.expect_none().await;
    scene.issuer.set_tokens(tokens("third", 30));
    scene.expect_none().await;
    scene.log_in(json!({ "expires_in": 0 })).await;
    scene.expect_none().await;
}

#[tokio::test]
async fn a_token_needs_its_identity_and_an_active_user() {
    let scene = Scene::start().await;
    scene.manage(Method::DELETE, "/identities/acme").await;
    scene.read().await.expect_http(404);
    scene.log_in(json!({ "expires_in": 0 })).await;
    scene.expect_none().await;
    scene.manage(Method::POST, "/suspend").await;
    scene.read().await.expect_error(403, "account_suspended");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_caller_that_hangs_up_loses_no_rotated_token() {
    let scene = Scene::start().await;
    scene.issuer.set_tokens(tokens("second", 3600));
    scene.issuer.hold_refreshes(true);
    tokio::select! {
        read = scene.read() => panic!("{}", read.text),
        () = scene.wait_for_refresh(1) => {}
    }
    scene.manage(Method::GET, "").await;
    scene.issuer.hold_refreshes(false);
    scene.expect("second").await;
    scene.expect_refreshes(&["first"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_response_brings_back_nothing_that_has_ended() {
    let scene = Scene::start().await;
    let issuer = json!({ "issuer": "https://other.example", "clientSecret": "other" });
    let changes =
        [json!({ "storeTokens": false }), json!({ "clientId": "other" }), issuer, Value::Null];
    for (count, change) in (1..).zip(changes.map(Some).into_iter().chain([None])) {
        scene.log_in(tokens("first", 30)).await;
        scene.issuer.hold_refreshes(true);
        let end = async {
            scene.wait_for_refresh(count).await;
            if let Some(change) = change {
                scene.node.configure(json!({ "oauth": { "acme": change } })).await;
                scene.enable().await;
            } else {
                scene.manage(Method::DELETE, "/identities/acme").await;
                scene.log_in(json!({ "expires_in": 0 })).await;
            }
            scene.issuer.hold_refreshes(false);
        };
        tokio::join!(scene.expect_none(), end);
        scene.expect_none().await;
    }
}

#[tokio::test]
async fn no_token_is_in_a_log_event_webhook_or_export_or_on_the_disk() {
    let scene = Scene::start().await;
    let receiver = WebhookReceiver::start().await;
    let node = &scene.node;
    let webhook = json!({ "url": receiver.url(), "events": ["user.provider_token_read"] });
    node.manage(Method::POST, "/webhooks", webhook).await.expect_ok(201);
    let session = session_of(node, &scene.issuer, &alice()).await;
    scene.issuer.set_tokens(json!({ "error": format!("bad first-refresh-{MARK}") }));
    let mut texts = vec![scene.read().await.expect_http(503).text];
    scene.issuer.set_tokens(tokens("second", 3600));
    scene.expect("second").await;
    texts.push(wait::until("the webhook is called", async || receiver.received().pop()).await.text);
    texts.push(session.get("/users/me/export").await.expect_http(200).text);
    for (method, path) in
        [(Method::GET, "/audit/export"), (Method::POST, "/admin/tenants/default/users/export")]
    {
        texts.push(node.manage(method, path, Value::Null).await.expect_http(200).text);
    }
    node.stop().await;
    texts.push(node.log.text());
    assert_eq!(texts.iter().find(|text| text.contains(MARK)), None);
    let search = |text: &str| directories::contains(&node.data_dir(), text);
    assert_eq!(["calendar", MARK].map(search), [true, false]);
}

#[tokio::test]
async fn a_restore_with_a_new_key_keeps_the_tokens_and_a_copy_omits_them() {
    let mut scene = Scene::start().await;
    let backup = Backup::of(&scene.node, scene.node.directory()).await;
    let copy = backup.restore_tenant(&scene.node, "default").and("--as").and("copy");
    let copy = copy.run().await.expect_success();
    let request = scene.node.api.for_tenant("copy").request(Method::GET, &scene.path());
    let read = answer(request.bearer_auth(scene.node.keys().operator)).await;
    assert_eq!(read.code(), "reauthorization_required", "{}", copy.stdout);

    let other = Node::start().await;
    let restore = backup.import_tenant(&scene.node, &other, "default").await.and("--replace");
    let report = restore.and("--new-key").run().await.expect_success().json();
    assert_eq!(report["exposed"]["providerTokens"], 1);
    scene.node = other;
    scene.issuer.set_tokens(tokens("second", 3600));
    scene.read().await.expect_http(503);
    scene
        .node
        .manage(Method::POST, "/admin/tenants/default/resume", Value::Null)
        .await
        .expect_ok(200);
    scene.expect("second").await;
    scene.expect_refreshes(&["first"]);
}
