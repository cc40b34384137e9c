//! One tenant returns from a backup, while the others serve.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use janua_tests::restored_tenant::{Customer, expect_valid_audit_log};
use janua_tests::users::{PASSWORD, User};
use janua_tests::webhook_receiver::WebhookReceiver;
use janua_tests::{Node, Response, wait};
use reqwest::Method;
use serde_json::{Value, json};

async fn start(shards: u16) -> Node {
    Node::with("outbound.allow_private_addresses", true)
        .with("cluster.shards", shards)
        .start()
        .await
}

async fn run(node: &Node, arguments: &str) -> Value {
    Janua::command(arguments.split(' '))
        .and("--json")
        .against(node)
        .run()
        .await
        .expect_success()
        .json()
}

async fn users_by(node: &Node, key: &Value) -> Response {
    answer(
        node.api.request(Method::GET, "/users").header("X-API-Key", key.as_str().expect("a key")),
    )
    .await
}

#[tokio::test]
async fn an_erased_tenant_returns_from_the_backup_of_its_cluster_with_its_keys() {
    let node = start(4).await;
    let key = run(&node, "tenant create acme").await["secretKey"].take();
    let (acme, other) = (node.api.for_tenant("acme"), node.register("other").await);
    let mut customer = Customer::of(&acme).await;
    run(&node, "tenant move acme --shard 3").await;
    let backup = Backup::of(&node, node.directory()).await;
    let late = User::register(acme.clone(), "late").await;
    run(&node, "tenant delete acme --purge").await;

    backup.restore_tenant(&node, "nobody").run().await.expect_failure(1, "it has no tenant nobody");
    let restored = backup.restore_tenant(&node, "acme").run().await.expect_success().json();
    assert_eq!((restored.get("secretKey"), restored.get("paused")), (None, None));
    customer.user.session.refresh().await.expect_error(401, "session_revoked");
    customer.expect_logins(&acme).await;
    acme.login(&late.email, PASSWORD).await.expect_error(401, "invalid_credentials");
    users_by(&node, &key).await.expect_ok(200);
    expect_valid_audit_log(&node, "acme").await;
    other.session.expect_active().await;
    backup.restore_tenant(&node, "acme").run().await.expect_failure(1, "--replace");
    node.restart().await;
    users_by(&node, &key).await.expect_ok(200);
}

#[tokio::test]
async fn a_copy_runs_beside_its_original_and_calls_no_receiver_until_it_is_resumed() {
    let (node, receiver) = (start(4).await, WebhookReceiver::start().await);
    let mut customer = Customer::of(&node.api).await;
    let organization = customer.user.session.creates_organization("Acme").await;
    node.invites(&organization, "guest@example.com", "member").await;
    let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
    answer(node.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    let backup = Backup::of_tenant(&node, "default").await;

    let copy = backup
        .restore_tenant(&node, "default")
        .and("--as=staging")
        .run()
        .await
        .expect_success()
        .json();
    assert_eq!(
        copy["ended"],
        json!({ "apiKeys": 2, "accessKeys": 0, "scimTokens": 0, "invitations": 1 })
    );
    assert_eq!((&copy["id"], &copy["paused"]), (&json!("staging"), &json!(true)));
    let staging = node.api.for_tenant("staging");
    customer.expect_logins(&staging).await;
    let tester = User::register(staging, "tester").await;
    assert!(users_by(&node, &copy["secretKey"]).await.expect_ok(200).text.contains(&tester.id));
    expect_valid_audit_log(&node, "staging").await;
    customer.user.session.expect_active().await;
    let bob = node.register("bob").await;
    assert_eq!(receiver.call(0).await.body["data"]["object"]["id"], bob.id);

    assert_eq!(run(&node, "tenant resume staging").await.get("paused"), None);
    assert_eq!(receiver.call(1).await.body["data"]["object"]["id"], tester.id);
}

#[tokio::test]
async fn a_tenant_goes_to_another_cluster_in_a_file_that_restores_no_cluster() {
    let (node, other) = tokio::join!(start(4), start(2));
    let key = run(&node, "tenant create acme").await["secretKey"].take();
    let mut customer = Customer::of(&node.api.for_tenant("acme")).await;
    let backup = Backup::of_tenant(&node, "acme").await;
    backup
        .restore(&other.directory().join("new"))
        .run()
        .await
        .expect_failure(1, "janua tenant restore");
    let earlier = backup.restore_tenant(&other, "acme").and("--at=2030-01-01T00:00:00Z");
    earlier.run().await.expect_failure(1, "no log for --at");
    let whole = std::fs::read(&backup.file).unwrap();
    std::fs::write(&backup.file, &whole[..whole.len() - 1]).unwrap();
    backup.restore_tenant(&other, "acme").run().await.expect_failure(1, "cut short");
    other.operator(Method::GET, "/admin/tenants/acme", None).await.expect_http(404);
    std::fs::write(&backup.file, whole).unwrap();

    let restored = backup.restore_tenant(&other, "acme").run().await.expect_success().json();
    customer.expect_logins(&other.api.for_tenant("acme")).await;
    expect_valid_audit_log(&other, "acme").await;
    users_by(&other, &restored["secretKey"]).await.expect_ok(200);
    users_by(&other, &key).await.expect_http(401);
}

#[tokio::test]
async fn a_replaced_tenant_keeps_its_present_keys_and_status_with_or_without_a_second_shard() {
    for shards in [4, 1] {
        let (node, receiver) = (start(shards).await, WebhookReceiver::start().await);
        let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
        answer(node.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
        let revoked = run(&node, "key create --type secret --name old --scope users:read").await;
        let mut customer = Customer::of(&node.api).await;
        let shop =
            run(&node, "client create Shop --client-id shop --sdk https://shop.example").await;
        let backup = Backup::of_tenant(&node, "default").await;
        let rotated = run(&node, "client rotate-secret shop").await;
        let late = node.register("late").await;
        let created = run(&node, "key create --type secret --name new --scope users:read").await;
        let path = format!("/api-keys/{}", revoked["id"].as_str().unwrap());
        answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
        run(&node, "tenant delete default").await;

        let restored = backup
            .restore_tenant(&node, "default")
            .and("--replace")
            .run()
            .await
            .expect_success()
            .json();
        assert_eq!(
            (&restored["status"], &restored["purgeAt"]),
            (&json!("suspended"), &Value::Null)
        );
        run(&node, "tenant reactivate default").await;
        customer.expect_logins(&node.api).await;
        late.session.me().await.expect_http(401);
        node.api.login(&late.email, PASSWORD).await.expect_http(401);
        users_by(&node, &created["key"]).await.expect_ok(200);
        users_by(&node, &revoked["key"]).await.expect_http(401);
        // The key of an application returns with its client.
        users_by(&node, &shop["secretKey"]).await.expect_http(403);
        users_by(&node, &rotated["secretKey"]).await.expect_http(401);
        expect_valid_audit_log(&node, "default").await;
        let revoked =
            answer(node.server(Method::GET, "/events?after=0&types=session.revoked")).await;
        let events = revoked.expect_ok(200).data()["events"].clone();
        let last = events.as_array().and_then(|events| events.last()).expect("an ended session");
        assert!(last["epoch"].as_u64() > Some(1), "a consumer skips no revocation");
        let next = node.register("next").await;
        wait::until("the webhook continues", async || {
            receiver
                .received()
                .into_iter()
                .find(|call| call.body["data"]["object"]["id"] == next.id)
        })
        .await;
    }
}

#[tokio::test]
async fn only_the_name_in_the_command_selects_the_tenant_that_a_file_replaces() {
    let (other, node) = (start(4).await, start(4).await);
    let misleading = json!({ "id": "victim", "slug": "acme", "name": "Acme" });
    other.operator(Method::POST, "/admin/tenants", Some(misleading)).await.expect_ok(201);
    let backup = Backup::of_tenant(&other, "acme").await;
    run(&node, "tenant create victim").await;
    let user = User::register(node.api.for_tenant("victim"), "ada").await;

    let replace = || backup.restore_tenant(&node, "acme").and("--replace").run();
    replace().await.expect_failure(1, "taken");
    let id = run(&node, "tenant create acme").await["id"].take();
    assert_eq!(replace().await.expect_success().json()["id"], id);
    user.session.expect_active().await;
}

#[tokio::test]
async fn a_restore_with_unreadable_records_changes_nothing_and_keeps_no_name() {
    let node = start(4).await;
    let post = async |path: &str, body| {
        node.operator(Method::POST, &format!("/admin/tenant-restores{path}"), Some(body)).await
    };
    let record =
        [b"\x01\x04acme\x02\x04Acme\x04acme\x00\x02{}".as_slice(), &[0; 14], &[1]].concat();
    let [record, key, cluster] =
        [&record[..], &[7; 32], &[7; 16]].map(|bytes| STANDARD.encode(bytes));
    let begin = json!({
        "target": "acme", "id": "acme", "slug": "acme", "name": "Acme", "replace": false,
        "record": record, "key": key, "cluster": cluster, "dataVersion": 1,
    });
    let ticket = post("", begin).await.expect_ok(200).text_of("ticket");
    // One record of a webhook's cursor, whose value has ended early.
    let records = STANDARD.encode([1, 1, 5, 0, 0, 0, 2, 92, 1, 1]);
    let refused = post("/continue", json!({ "ticket": ticket, "records": records })).await;
    assert!(refused.expect_error(400, "validation_error").text.contains("cannot be read"));
    post("/continue", json!({ "ticket": ticket })).await.expect_error(400, "validation_error");
    post("/continue", json!({ "ticket": "AAAA" })).await.expect_error(400, "validation_error");
    run(&node, "tenant create acme").await;
}
