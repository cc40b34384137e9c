//! Backups through the API. `tests/safety/backup.rs` tests their content.

use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::smtp::{self, MailServer};
use janua_tests::{Node, Response, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

const ONE: &str = "hSDwCYkwp1R0i33ctD73Wg2_Og0mOBr066SpjqqbTmo";
const OTHER: &str = "3p7bfXt9wbTTW2HC7OQ1Nz-DQ8hbeGdNrfx-FG-IK08";
const AUTHENTICATION: &str = "qFSs9BSpLhRhaVqoOQDRmFZ4C2NsgQmWZNJyLZhRxlc";

async fn operator(node: &Node, method: Method, path: &str, body: Value) -> Response {
    let request = node.api.request(method, path).bearer_auth(node.keys().operator);
    answer(if body.is_null() { request } else { request.json(&body) }).await
}

#[tokio::test]
async fn a_recovery_key_is_set_once_and_replaced_on_demand() {
    let node = Node::start().await;
    let path = "/admin/backup/recovery-key";
    let set = async |key: &str, replace: bool| {
        let body =
            json!({ "publicKey": key, "authenticationKey": AUTHENTICATION, "replace": replace });
        operator(&node, Method::PUT, path, body).await
    };
    let none = operator(&node, Method::GET, path, Value::Null).await.expect_ok(200);
    has_exactly(none.data(), &["publicKey", "fingerprint"]);
    assert!(none.data()["publicKey"].is_null());
    let early = operator(&node, Method::GET, "/admin/backup", Value::Null).await;
    early.expect_error(409, "recovery_key_conflict");
    set("short", false).await.expect_error(400, "validation_error");
    let incomplete = json!({ "publicKey": ONE });
    let incomplete = operator(&node, Method::PUT, path, incomplete).await;
    incomplete.expect_error(400, "validation_error");
    set(ONE, false).await.expect_ok(200);
    set(ONE, false).await.expect_ok(200);
    set(OTHER, false).await.expect_error(409, "recovery_key_conflict");
    set(OTHER, true).await.expect_ok(200);
    node.restart().await;
    let shown = operator(&node, Method::GET, path, Value::Null).await.expect_ok(200);
    assert_eq!(shown.text_of("publicKey"), OTHER);
}

#[tokio::test]
async fn a_backup_is_a_stream_for_the_operator_alone() {
    let node = Node::start().await;
    let body = json!({ "publicKey": ONE, "authenticationKey": AUTHENTICATION });
    operator(&node, Method::PUT, "/admin/backup/recovery-key", body).await.expect_ok(200);
    let request = node.api.request(Method::GET, "/admin/backup").bearer_auth(node.keys().operator);
    let response = request.send().await.unwrap();
    assert_eq!(response.status(), 200);
    assert_eq!(response.headers()["content-type"], "application/octet-stream");
    assert_eq!(response.headers()["cache-control"], "no-store");
    assert!(response.bytes().await.unwrap().starts_with(b"JANUABAK"));
    let head = node.api.request(Method::HEAD, "/admin/backup").bearer_auth(node.keys().operator);
    let head = head.send().await.unwrap();
    assert_eq!(head.headers()["content-type"], "application/octet-stream");
    assert!(!head.headers().contains_key("content-length"), "{:?}", head.headers());
    let by_key = node.api.request(Method::GET, "/admin/backup");
    let by_key = answer(by_key.header("X-API-Key", node.keys().secret)).await;
    by_key.expect_error(403, "insufficient_permissions");
    // An aborted download does not block the next one.
    for _ in 0..20 {
        let request = node.api.over_new_connections().request(Method::GET, "/admin/backup");
        let response = request.bearer_auth(node.keys().operator).send().await.unwrap();
        assert_eq!(response.status(), 200);
    }
    let listed = wait::until("no backup runs any more", async || {
        let listed =
            operator(&node, Method::GET, "/admin/backups", Value::Null).await.expect_ok(200);
        (!listed.text.contains("running")).then_some(listed)
    })
    .await;
    assert_eq!(listed.data()["totalCount"], 21);
    let page = operator(&node, Method::GET, "/admin/backups?limit=20", Value::Null).await;
    let rest = format!("/admin/backups?cursor={}", page.text_of("nextCursor"));
    let oldest =
        operator(&node, Method::GET, &rest, Value::Null).await.data()["backups"][0].clone();
    assert_eq!((&oldest["status"], &oldest["actor"]), (&json!("complete"), &json!("operator")));
}

#[tokio::test]
async fn a_piped_backup_has_the_key_of_the_schedule_which_survives_a_failure() {
    let directory = tempfile::tempdir().unwrap();
    let backups = directory.path().join("backups");
    let piped = directory.path().join("piped");
    std::fs::write(&backups, "a file in place of the directory").unwrap();
    let node = Node::with("backup.directory", backups.display())
        .with("backup.interval", "1s")
        .start()
        .await;
    let done =
        Janua::command(["backup", "-", "--json"]).against(&node).writing_to(&piped).run().await;
    let done = done.expect_success();
    let events: Vec<Value> =
        done.stderr.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
    let restore = |source: &[&str]| {
        let command = Janua::command(["restore", "--check"].iter().chain(source));
        let key = node.keys().recovery.unwrap();
        command.with("JANUA_RECOVERY_KEY", key).with("JANUA_BACKUP__DIRECTORY", &backups)
    };
    restore(&[piped.to_str().unwrap()]).run().await.expect_success();
    let newest = async |actor: &str, status: &str| {
        wait::until(&format!("a backup of {actor} is {status}"), async || {
            let listed = operator(&node, Method::GET, "/admin/backups", Value::Null).await;
            let mut all = listed.data()["backups"].as_array()?.iter();
            all.find(|one| one["actor"] == actor && one["status"] == status).cloned()
        })
        .await
    };
    let download = newest("operator", "complete").await;
    assert_eq!(
        (&download["sha256"], &download["bytes"]),
        (&events[0]["sha256"], &events[0]["bytes"])
    );
    assert_eq!(download["keyFingerprint"], events[0]["recoveryKeyFingerprint"]);
    assert!(newest("schedule", "failed").await["error"].as_str().unwrap().contains("backups"));
    assert!(node.api.get("/health/ready").await.text.contains("backup has failed"));
    std::fs::remove_file(&backups).unwrap();
    newest("schedule", "complete").await;
    restore(&["--scheduled", "latest"]).run().await.expect_success();
    restore(&["--scheduled", "other"]).run().await.expect_failure(1, "has no backup other");
}

#[tokio::test]
async fn the_content_and_not_the_name_makes_a_backup_the_latest() {
    let node = Node::start().await;
    let directory = tempfile::tempdir().unwrap();
    let file =
        |year: u16| directory.path().join(format!("janua-{year}0101T000000.000Z-{:032}.backup", 0));
    let back_up = async |year| {
        Janua::command(["backup"]).and(file(year)).against(&node).run().await.expect_success()
    };
    let printed = back_up(2997).await.stdout;
    let key = printed.split_whitespace().find(|word| word.starts_with("jrk_")).unwrap();
    back_up(2001).await;
    std::fs::write(file(2998), "no backup").unwrap();
    let check_latest = async || {
        let command = Janua::command(["restore", "--check", "--scheduled", "latest"]);
        command
            .with("JANUA_RECOVERY_KEY", key)
            .with("JANUA_BACKUP__DIRECTORY", directory.path())
            .run()
            .await
    };
    let done = check_latest().await.expect_success();
    assert!(done.stdout.contains("janua-2001"), "{done:?}");
    assert!(done.stderr.contains("was renamed") && done.stderr.contains("janua-2998"), "{done:?}");

    std::fs::write(file(2999), &std::fs::read(file(2001)).unwrap()[..200]).unwrap();
    let done = check_latest().await;
    assert_eq!(done.code, Some(1));
    assert!(done.stderr.contains("the latest readable backup is janua-2001"), "{done:?}");
}

#[tokio::test]
#[ignore = "needs Python"]
async fn a_restored_copy_sends_nothing_until_it_is_resumed_and_has_a_new_epoch() {
    let receiver = WebhookReceiver::start().await;
    let server = MailServer::start(&smtp::Setup::default()).await;
    let setup = || {
        Node::with("outbound.allow_private_addresses", true).with("mail.smtp_url", server.url(""))
    };
    let original = setup().start().await;
    let keys = original.keys();
    let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
    let webhook =
        answer(original.server(Method::POST, "/webhooks").json(&webhook)).await.text_of("id");
    let before = answer(original.server(Method::GET, "/events")).await;
    assert_eq!(before.data()["epoch"], 1);
    let backup = Backup::of(&original, original.directory()).await;
    let data_dir = original.directory().join("copy");
    let report = backup.restore(&data_dir).run().await.expect_success().event("restored");
    assert!(report["returns"].to_string().contains("SCIM tokens"), "{report}");

    let copy = setup()
        .with_data_in(data_dir)
        .with("bootstrap.operator_token", &keys.operator)
        .start()
        .await;
    let alice = copy.register("alice").await;
    copy.restart().await;
    let as_server = |method: Method, path: &str| {
        answer(copy.api.request(method, path).header("X-API-Key", &keys.secret))
    };
    as_server(Method::POST, &format!("/webhooks/{webhook}/test"))
        .await
        .expect_error(503, "service_unavailable");
    // This reader has passed `tenant.restored`, because the original had continued.
    let position = before.data()["next"].as_u64().unwrap() + 1;
    let page = as_server(Method::GET, &format!("/events?after={position}")).await;
    assert!(page.data()["epoch"].as_u64() > Some(1));
    assert_eq!(page.data()["epoch"], page.data()["events"][0]["epoch"]);
    assert_eq!(as_server(Method::GET, "/events").await.data()["events"][0]["epoch"], 1);
    // The original sends later than the copy would have.
    let bob = original.register("bob").await;
    server.mail_to(&bob.email).await;
    assert_eq!(receiver.call(0).await.body["data"]["object"]["id"], bob.id);
    assert_eq!(operator(&copy, Method::GET, "/admin/mail", Value::Null).await.data()["waiting"], 1);
    assert_eq!(
        (server.mails().len(), copy.metric("janua_deliveries_paused").await),
        (1, Some(1.0))
    );

    Janua::command(["cluster", "resume"]).against(&copy).run().await.expect_success();
    server.mail_to(&alice.email).await;
    assert_eq!(receiver.call(1).await.body["data"]["object"]["id"], alice.id);
    assert_eq!(copy.metric("janua_deliveries_paused").await, Some(0.0));
}

#[tokio::test]
async fn a_recovery_key_in_place_of_its_file_is_not_quoted() {
    let node = Node::start().await;
    let backup = Backup::of(&node, node.directory()).await;
    let restore = backup.restore(&node.directory().join("restored"));
    let refused = restore.and("--recovery-key-file").and(&backup.key).run().await;
    let text = refused.stdout + &refused.stderr;
    assert!(text.contains("takes a path") && !text.contains(&backup.key), "{text}");

    let mistyped = &backup.key[1..];
    let restore = backup.restore(&node.directory().join("restored"));
    let refused = restore.and("--recovery-key-file").and(mistyped).run().await;
    let text = refused.stdout + &refused.stderr;
    assert!(text.contains("cannot be read") && !text.contains(mistyped), "{text}");
}
