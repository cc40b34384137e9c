//! One tenant returns from a backup, while the others serve.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_base::version::OLDEST;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::backup::stream::{Decryptor, Encryptor};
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
    let acme = node.api.for_tenant("acme");
    let other = node.register("other").await;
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
    let node = start(4).await;
    let receiver = WebhookReceiver::start().await;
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

    let status = run(&node, "cluster status").await;
    let signer = status["signer"].as_str().unwrap();
    backup.restore_tenant(&other, "acme").run().await.expect_failure(2, signer);
    backup.restore_tenant(&other, "acme").and("--signer=00").run().await.expect_failure(2, signer);
    let restored =
        backup.import_tenant(&node, &other, "acme").await.run().await.expect_success().json();
    customer.expect_logins(&other.api.for_tenant("acme")).await;
    expect_valid_audit_log(&other, "acme").await;
    users_by(&other, &restored["secretKey"]).await.expect_ok(200);
    users_by(&other, &key).await.expect_http(401);
}

#[tokio::test]
async fn a_replaced_tenant_keeps_its_present_keys_and_status_with_or_without_a_second_shard() {
    for shards in [4, 1] {
        let node = start(shards).await;
        let receiver = WebhookReceiver::start().await;
        let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
        answer(node.server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
        let revoked = run(&node, "key create --type secret --name old --scope users:read").await;
        let mut customer = Customer::of(&node.api).await;
        let shop =
            run(&node, "client create Shop --client-id shop --sdk https://shop.example").await;
        let blog =
            run(&node, "client create Blog --client-id blog --sdk https://blog.example").await;
        let backup = Backup::of_tenant(&node, "default").await;
        answer(node.server(Method::DELETE, "/clients/blog")).await.expect_ok(200);
        let wiki =
            run(&node, "client create Wiki --client-id wiki --sdk https://wiki.example").await;
        let listed = Janua::command(["client", "list"]).against(&node).run().await.stdout;
        assert!(listed.contains(" wiki "), "{listed}");
        let in_grace = run(&node, "client rotate-secret shop").await;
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
        // A valid key of an application lacks the scope of this request.
        for (application, status) in
            [(&shop, 401), (&in_grace, 403), (&rotated, 403), (&blog, 401), (&wiki, 401)]
        {
            users_by(&node, &application["secretKey"]).await.expect_http(status);
        }
        for id in ["shop", "blog"] {
            let next = run(&node, &format!("client rotate-secret {id}")).await;
            users_by(&node, &next["secretKey"]).await.expect_http(403);
        }
        for ended in [&shop, &in_grace, &blog] {
            users_by(&node, &ended["secretKey"]).await.expect_http(401);
        }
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
async fn a_file_replaces_its_copy_but_no_unrelated_tenant() {
    let node = start(4).await;
    let backup = Backup::of_tenant(&node, "default").await;
    run(&node, "tenant create globex").await;
    let user = User::register(node.api.for_tenant("globex"), "ada").await;
    let replace =
        |name| backup.restore_tenant(&node, "default").and("--replace").and("--as").and(name);

    replace("globex").run().await.expect_failure(2, "choose a free name with --as");
    user.session.expect_active().await;
    assert_eq!(replace("staging").run().await.expect_success().json().get("saved"), None);
    assert!(replace("staging").run().await.expect_success().json()["saved"].is_string());
    let unsaved = replace("staging").and("--no-save").run().await.expect_success();
    assert_eq!(unsaved.json().get("saved"), None);
}

#[tokio::test]
async fn a_replaced_tenant_is_saved_first_and_the_printed_command_brings_it_back() {
    let node = start(1).await;
    let backup = Backup::of_tenant(&node, "default").await;
    let late = node.register("late").await;
    let shop = run(&node, "client create Shop --sdk https://shop.example").await;
    let replace = || backup.restore_tenant(&node, "default").and("--replace");
    replace().and("--save").and(&backup.file).run().await.expect_failure(1, "exists already");
    replace().and("--save=missing/file").run().await.expect_failure(1, "cannot be written");
    late.session.expect_active().await;

    let restored = replace().run().await.expect_success().json();
    node.api.login(&late.email, PASSWORD).await.expect_http(401);
    let undo = Janua::command(restored["undo"].as_str().unwrap().split(' ').skip(1));
    undo.and("--no-save")
        .against(&node)
        .with("JANUA_RECOVERY_KEY", &backup.key)
        .run()
        .await
        .expect_success();
    node.api.login(&late.email, PASSWORD).await.expect_ok(200);
    users_by(&node, &shop["secretKey"]).await.expect_http(403);
}

/// Changes one letter of a text in a backup, as the holder of its recovery key can.
fn edit(backup: &Backup, text: &str) {
    let key: RecoveryKey = backup.key.parse().expect("a key");
    let file = std::fs::read(&backup.file).expect("a file");
    let mut decryptor = Decryptor::new(file.as_slice(), &key).expect("a backup");
    let mut content = Vec::new();
    let mut byte = [0_u8];
    while decryptor.take(&mut byte).is_ok() {
        content.push(byte[0]);
    }
    let at =
        content.windows(text.len()).position(|part| part == text.as_bytes()).expect("the text");
    content[at] ^= 1;
    let (mut encryptor, mut edited) =
        Encryptor::new(&key.recipient().expect("a key"), &[7; 32]).expect("a head");
    encryptor.push(&content, &mut edited).expect("encryption");
    encryptor.finish(&mut edited).expect("encryption");
    std::fs::write(&backup.file, edited).expect("a file");
}

#[tokio::test]
async fn both_restores_refuse_an_edited_file() {
    let node = start(4).await;
    let user = node.register("brigitte").await;
    let whole = Backup::of(&node, node.directory()).await;
    let own = Backup::of_tenant(&node, "default").await;
    for backup in [&whole, &own] {
        edit(backup, "brigitte");
        backup
            .restore_tenant(&node, "default")
            .and("--replace")
            .run()
            .await
            .expect_failure(1, "it was edited");
        backup
            .restore(node.directory())
            .and("--check")
            .run()
            .await
            .expect_failure(1, "it was edited");
    }
    whole.restore(&node.directory().join("new")).run().await.expect_failure(1, "it was edited");
    user.session.expect_active().await;
}

#[tokio::test]
async fn two_clusters_from_one_backup_keep_its_signer_and_differ_in_their_epochs() {
    let node = Node::start().await;
    let signer = run(&node, "cluster status").await["signer"].take();
    let backup = Backup::of(&node, node.directory()).await;
    let second = node.directory().join("second");
    assert_eq!(run(&node, &format!("backup {}", second.display())).await["signer"], signer);
    for backup in [&backup, &Backup::of_tenant(&node, "default").await] {
        let checked = backup.restore(&second).and("--check").run().await.expect_success();
        assert_eq!(checked.json()["signer"], signer);
    }
    let mut epochs = Vec::new();
    for setup in [Node::prepare(), Node::prepare()] {
        backup.restore(&setup.data_dir()).run().await.expect_success();
        let restored = setup.start().await;
        let get = |path| restored.api.request(Method::GET, path).bearer_auth(node.keys().operator);
        assert_eq!(answer(get("/admin/cluster")).await.data()["signer"], signer);
        let events = answer(get("/events").header("X-Tenant-ID", "default")).await;
        epochs.push(events.data()["epoch"].as_u64().unwrap());
    }
    assert!(epochs[0] < epochs[1], "{epochs:?}");
}

#[tokio::test]
async fn a_stream_does_not_continue_across_a_restore() {
    let node = start(4).await;
    let backup = Backup::of_tenant(&node, "default").await;
    backup.restore_tenant(&node, "default").and("--replace").run().await.expect_success();
    let stream =
        |last: &str| node.server(Method::GET, "/events/stream").header("Last-Event-ID", last);
    for last in ["1-1", "1-1000"] {
        answer(stream(last)).await.expect_error(400, "epoch_changed");
    }
    let epoch = answer(node.server(Method::GET, "/events")).await.data()["epoch"].clone();
    for last in [format!("{epoch}-1"), "1".into()] {
        let mut response = stream(&last).send().await.unwrap();
        let mut text = String::new();
        while !text.contains("tenant.restored") {
            text += &String::from_utf8_lossy(&response.chunk().await.unwrap().unwrap());
        }
        assert!(text.contains(&format!("id: {epoch}-2\n")), "also an earlier event: {text}");
    }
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
        "record": record, "key": key, "cluster": cluster, "dataVersion": OLDEST,
    });
    let mut older = begin.clone();
    older["dataVersion"] = (OLDEST - 1).into();
    post("", older).await.expect_error(400, "validation_error");
    let ticket = post("", begin).await.expect_ok(200).text_of("ticket");
    // One record of a webhook's cursor, whose value has ended early.
    let records = STANDARD.encode([1, 1, 5, 0, 0, 0, 2, 92, 1, 1]);
    let refused = post("/continue", json!({ "ticket": ticket, "records": records })).await;
    assert!(refused.expect_error(400, "validation_error").text.contains("cannot be read"));
    post("/continue", json!({ "ticket": ticket })).await.expect_error(400, "validation_error");
    post("/continue", json!({ "ticket": "AAAA" })).await.expect_error(400, "validation_error");
    run(&node, "tenant create acme").await;
}

#[tokio::test]
async fn a_replacement_says_if_it_takes_the_keys_of_the_backup() {
    let node = start(1).await;
    run(&node, "tenant create acme").await;
    let backup = Backup::of(&node, node.directory()).await;
    let key = node.directory().join("key");
    std::fs::write(&key, &backup.key).unwrap();
    run(&node, "tenant delete acme --purge").await;
    for is_absent in [true, false] {
        let words = "tenant restore acme --replace --no-save --recovery-key-file";
        let restore = Janua::command(words.split(' ')).and(&key).and(&backup.file).against(&node);
        let report = restore.run().await.expect_success().stdout;
        assert_eq!(report.contains("no keys to keep"), is_absent, "{report}");
    }
}
