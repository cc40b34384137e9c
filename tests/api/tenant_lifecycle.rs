//! The operator suspends, deletes, moves and exports tenants.

use std::time::Duration;

use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::users::{PASSWORD, User};
use janua_tests::webhook_receiver::WebhookReceiver;
use janua_tests::{Node, Response, wait};
use reqwest::Method;
use serde_json::{Value, json};

async fn run(node: &Node, arguments: &str) -> String {
    Janua::command(arguments.split(' ')).against(node).run().await.expect_success().stdout
}

async fn tenant(node: &Node, name: &str) -> Response {
    node.operator(Method::GET, &format!("/admin/tenants/{name}"), None).await
}

async fn in_tenant(node: &Node, tenant: &str, path: &str) -> Response {
    let request = node.api.request(Method::POST, path).header("X-Tenant-ID", tenant);
    answer(request.json(&json!({ "email": "alice@example.com", "password": PASSWORD }))).await
}

async fn with_webhook() -> (Node, WebhookReceiver) {
    let node = Node::with("outbound.allow_private_addresses", true)
        .with("cluster.shards", 4)
        .start()
        .await;
    let receiver = WebhookReceiver::start().await;
    let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
    answer(node.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    (node, receiver)
}

#[tokio::test]
async fn a_suspended_tenant_serves_only_the_operator_and_continues_afterwards() {
    let (node, receiver) = with_webhook().await;
    let alice = node.register("alice").await;
    run(&node, "tenant create acme").await;
    let other = in_tenant(&node, "acme", "/auth/register").await.text_of("session.refreshToken");
    alice.session.expect_active().await;
    receiver.call(0).await;

    run(&node, "tenant suspend default").await;
    assert_eq!(tenant(&node, "default").await.data()["status"], "suspended");
    for response in [
        alice.session.me().await,
        alice.session.refresh().await,
        node.api.login(&alice.email, PASSWORD).await,
        answer(node.server(Method::GET, "/users")).await,
        node.api.get("/tenants/default/.well-known/jwks.json").await,
    ] {
        response.expect_error(403, "tenant_suspended");
    }
    let page = node.api.get("/ui/sign-in").await;
    assert_eq!(page.status, 403);
    assert!(page.text.contains("is suspended"), "{}", page.text);
    // This request names no tenant, and is not for the default one.
    node.api.refresh(&other).await.expect_ok(200);
    let bob =
        node.operator(Method::POST, "/users", Some(json!({ "email": "bob@example.com" }))).await;
    run(&node, "tenant suspend acme").await;
    node.api.refresh(&other).await.expect_error(403, "tenant_suspended");
    assert_eq!(receiver.received().len(), 1);

    run(&node, "tenant reactivate default").await;
    alice.session.refresh_tokens().await.expect_active().await;
    assert_eq!(
        receiver.call(1).await.body["data"]["object"]["id"],
        bob.expect_ok(201).text_of("id")
    );
    let unknown = Some(json!({ "reason": "unpaid" }));
    node.operator(Method::POST, "/admin/tenants/default/suspend", unknown).await.expect_http(400);
}

#[tokio::test]
async fn a_suspension_closes_the_streams_of_its_tenant_and_ends_no_session() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    run(&node, "tenant create acme").await;
    let watch = || alice.session.request(Method::GET, "/sessions/current/stream");
    // The limit is below the interval at which a stream checks its credential anyway.
    let rest = async |stream: reqwest::Response| {
        assert_eq!(stream.status(), 200);
        let text = tokio::time::timeout(Duration::from_secs(10), stream.text()).await;
        text.expect("the stream ends").expect("a complete body")
    };
    let session = watch().send().await.unwrap();
    let events = node.server(Method::GET, "/events/stream").send().await.unwrap();
    run(&node, "tenant suspend default").await;
    assert!(!rest(session).await.contains("session.ended"));
    rest(events).await;
    answer(watch()).await.expect_error(403, "tenant_suspended");

    run(&node, "tenant reactivate default").await;
    let session = watch().send().await.unwrap();
    run(&node, "tenant suspend acme").await;
    alice.session.log_out().await.expect_ok(200);
    assert!(rest(session).await.contains("logout"));
}

#[tokio::test]
async fn a_deleted_tenant_keeps_its_name_and_can_return() {
    let node = Node::start().await;
    run(&node, "tenant create acme").await;
    in_tenant(&node, "acme", "/auth/register").await.expect_ok(201);
    assert!(run(&node, "tenant delete acme").await.contains("janua tenant reactivate acme"));
    assert!(tenant(&node, "acme").await.data()["purgeAt"].is_string());
    in_tenant(&node, "acme", "/auth/login").await.expect_error(403, "tenant_suspended");
    node.operator(Method::POST, "/admin/tenants", Some(json!({ "slug": "acme" })))
        .await
        .expect_http(409);
    run(&node, "tenant reactivate acme").await;
    assert_eq!(tenant(&node, "acme").await.data()["purgeAt"], Value::Null);
    in_tenant(&node, "acme", "/auth/login").await.expect_ok(200);
    run(&node, "tenant delete acme --purge").await;
    tenant(&node, "acme").await.expect_http(404);
}

#[tokio::test]
async fn a_deleted_tenant_is_erased_after_the_waiting_time_also_in_another_shard() {
    let node = Node::with("tenancy.keep_deleted", "2s").with("cluster.shards", 4).start().await;
    run(&node, "tenant create acme --shard 2").await;
    run(&node, "tenant move acme --shard 3").await;
    run(&node, "tenant delete acme").await;
    wait::until("the name is free", async || {
        let created =
            node.operator(Method::POST, "/admin/tenants", Some(json!({ "slug": "acme" }))).await;
        (created.status == 201).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_moved_tenant_keeps_its_sessions_lockouts_and_webhooks() {
    let (node, receiver) = with_webhook().await;
    let alice = node.register("alice").await;
    let locked = node.register("locked").await;
    while locked.guess("wrong").await.status == 401 {}
    alice.session.expect_active().await;
    for shard in [0, 4] {
        let refused = node
            .operator(Method::POST, "/admin/tenants/default/move", Some(json!({ "shard": shard })))
            .await;
        assert!(refused.expect_error(400, "validation_error").text.contains("from 1 to 3"));
    }
    assert_eq!(run(&node, "tenant move default --shard 3").await, "default is in shard 3.\n");
    alice.session.expect_active().await;
    locked.guess(PASSWORD).await.expect_http(423);
    alice.session.log_out().await.expect_ok(200);
    alice.session.expect_revoked().await;
    let bob = node.register("bob").await;
    wait::until("the event arrives", async || {
        receiver.received().into_iter().find(|call| call.body["data"]["object"]["id"] == bob.id)
    })
    .await;
    node.restart().await;
    bob.session.expect_active().await;
    assert_eq!(tenant(&node, "default").await.data()["shard"], 3);
}

#[tokio::test]
async fn new_tenants_go_to_the_shard_with_the_fewest_and_the_list_shows_their_load() {
    let node = Node::with("cluster.shards", 3).start().await;
    let mut shards = Vec::new();
    for name in ["one", "two", "three"] {
        run(&node, &format!("tenant create {name}")).await;
        shards.push(tenant(&node, name).await.data()["shard"].clone());
    }
    assert_eq!(shards, [2, 1, 2]);
    for _ in 0..6 {
        in_tenant(&node, "two", "/auth/login").await;
    }
    let listed: Value =
        serde_json::from_str(&run(&node, "tenant list --order load --json").await).unwrap();
    let first = &listed["tenants"][0];
    assert_eq!((&first["slug"], &first["requestsPerSecond"]), (&json!("two"), &json!(0.1)));
    assert!(first["writesPerSecond"].as_f64() > Some(0.0));
    assert_eq!(node.metric("janua_shard_requests_total{shard=\"1\"}").await, Some(6.0));
}

#[tokio::test]
async fn exported_users_sign_in_to_another_server_with_password_and_app() {
    let (node, other) = tokio::join!(Node::start(), Node::start());
    let import = async |node: &Node, lines: String| {
        let request = node
            .server(Method::POST, "/users/import")
            .header("Content-Type", "application/x-ndjson");
        answer(request.body(lines)).await.expect_ok(200).data().clone()
    };
    import(
        &node,
        (0..250).map(|number| format!("{{\"email\": \"{number}@example.com\"}}\n")).collect(),
    )
    .await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;

    let lines = run(&node, "users export").await;
    assert_eq!(lines.lines().count(), 251);
    let summary = import(&other, lines).await;
    assert_eq!(summary["imported"], 251, "{summary}");
    let session = User { api: other.api.clone(), ..alice.clone() }.log_in_with(&mut app).await;
    assert_eq!(session.me().await.data()["id"], alice.id);
    answer(node.server(Method::POST, "/admin/tenants/default/users/export")).await.expect_http(403);
}

#[tokio::test]
async fn a_passkey_that_a_reset_has_kept_stays_behind_and_suspends_its_user() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.register_passkey().await;
    let export = async |command: &str| {
        let line: Value = serde_json::from_str(&run(&node, command).await).unwrap();
        json!([line["passkeys"].is_array(), line["suspendFor"]])
    };
    assert_eq!(export("users export").await, json!([true, null]));
    // The first login by mail resets the unverified account.
    let link = node.magic_link(&alice.email).await;
    node.api.post("/auth/magic-link/verify", link).await.expect_ok(200);
    assert_eq!(export("users export").await, json!([false, ["second_factor"]]));
    assert_eq!(export("users export --allow-lost-factors").await, json!([false, null]));
}
