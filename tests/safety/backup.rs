//! Backup and restore. A backup contains everything that was acknowledged before its start, also
//! during writes. A restored cluster has a new identity and no sessions. An invalid backup changes
//! nothing.

use std::fs;
use std::path::Path;

use janua_tests::audit::{export, verify_chain};
use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::write_records::Writers;
use janua_tests::{Node, concurrently};
use reqwest::Method;
use serde_json::{Value, json};

/// A restored directory, and the report of the restore.
struct Restored {
    directory: tempfile::TempDir,
    report: Value,
}

impl Restored {
    async fn of(backup: &Backup) -> Self {
        Self::at(backup, &[]).await
    }

    async fn at(backup: &Backup, more: &[&str]) -> Self {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let command = backup.restore(&directory.path().join("data"));
        let command = more.iter().fold(command, |command, argument| command.and(argument));
        let report = command.run().await.expect_success().event("restored");
        Self { directory, report }
    }

    fn data_dir(&self) -> std::path::PathBuf {
        self.directory.path().join("data")
    }

    async fn start_restored(&self) -> Node {
        Node::prepare().with_data_in(self.data_dir()).start().await
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn a_backup_under_load_contains_all_earlier_writes() {
    // Snapshots are created and removed at the same time.
    let node = Node::with("storage.snapshot_log_bytes", 32 * 1024).start().await;
    let before = concurrently(64, |number| {
        let api = node.api.over_new_connections();
        async move { janua_tests::User::register(api, &format!("before-{number}")).await }
    })
    .await;
    let writers = Writers::start(&node.api, "during", 64);
    writers.write_beyond(64, std::time::Duration::from_secs(1)).await;
    let just_before = writers.acknowledged();
    let backup = Backup::of(&node, node.directory()).await;
    assert!(writers.acknowledged().len() > just_before.len(), "no write ended during the backup");
    let after = node.register("after").await;
    node.kill_9();
    writers.records().await;

    let held = checked(&backup).await;
    let of_tenant = &held["shards"][1];
    assert!(of_tenant["first"].as_u64() > Some(0), "it begins with a snapshot: {of_tenant}");
    let directory = tempfile::tempdir().unwrap();
    let too_early =
        backup.restore(&directory.path().join("data")).and("--at").and("2001-01-01T00:00:00Z");
    too_early.run().await.expect_failure(1, "it reaches back to");
    let check = Janua::command(["restore", "--check"]).and(&backup.file);
    let printed = check.with("JANUA_RECOVERY_KEY", &backup.key).run().await.stdout;
    assert!(printed.contains("earliest time for --at"), "{printed}");

    let restored = Restored::of(&backup).await;
    let new = restored.start_restored().await;
    for user in &before {
        let token = &user.session.access_token;
        assert_eq!(new.api.me(token).await.status, 401, "an access token of before is accepted");
        let refreshed = new.api.refresh(&user.session.refresh_token).await;
        refreshed.expect_error(401, "session_revoked");
        let login = new.api.login(&user.email, PASSWORD).await.expect_ok(200);
        assert_eq!(login.text_of("user.id"), user.id);
    }
    for email in &just_before {
        let login = new.api.login(email, PASSWORD).await;
        assert_eq!(login.status, 200, "{email} is missing from the backup: {}", login.text);
    }
    new.api.login(&after.email, PASSWORD).await.expect_error(401, "invalid_credentials");
    new.register("someone-new").await.session.expect_active().await;
    assert_eq!(new.stop().await, Some(0));
    assert!(verify_chain(&new.data_dir()).await > 64);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_restored_cluster_is_another_one_with_keys_of_its_own() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let kids = async |node: &Node| {
        let keys = node.api.get("/.well-known/jwks.json").await;
        let keys = keys.body["keys"].as_array().unwrap().clone();
        keys.iter().map(|key| key["kid"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    let old_kids = kids(&node).await;
    let backup = Backup::of(&node, node.directory()).await;
    let checked = Janua::command(["restore", "--check", "--json"]).and(&backup.file);
    let checked = checked.with("JANUA_RECOVERY_KEY", &backup.key).run().await.expect_success();
    let restored = Restored::of(&backup).await;
    assert_ne!(restored.report["cluster"], checked.event("checked")["cluster"]);
    let new = restored.start_restored().await;
    let new_kids = kids(&new).await;
    assert_eq!(new_kids.len(), 1);
    assert!(!old_kids.contains(&new_kids[0]), "{old_kids:?} and {new_kids:?}");
    let with_key = new.api.request(reqwest::Method::POST, "/auth/login");
    let with_key = with_key.header("X-API-Key", node.keys().publishable);
    let login = serde_json::json!({ "email": alice.email, "password": PASSWORD });
    janua_tests::node::answer(with_key.json(&login)).await.expect_ok(200);
    assert_eq!(new.stop().await, Some(0));
    let lines = export(&new.data_dir()).await;
    let restored = lines.iter().find(|line| line.contains("tenant.restored")).expect("an event");
    let event: Value = serde_json::from_str(restored).unwrap();
    assert!(event["details"]["epoch"].as_u64() > Some(1), "the chain goes on in another epoch");
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_earlier_time_can_be_restored_and_a_time_of_day_is_rejected() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    // The command line accepts times with a precision of one second.
    let then = janua_tests::response::unix_seconds(&alice.session.me().await.data()["createdAt"]);
    let first = Backup::of(&node, node.directory()).await;
    let mut ticks = 0;
    janua_tests::wait::until("the next second but one", async || {
        ticks += 1;
        let me = node.register(&format!("tick-{ticks}")).await.session.me().await;
        let now = janua_tests::response::unix_seconds(&me.data()["createdAt"]);
        (now > then + 1).then_some(())
    })
    .await;
    node.register("bob").await;
    let second = Backup { file: node.directory().join("second"), key: first.key.clone() };
    let taken = Janua::command(["backup", "--json"]).and(&second.file).against(&node).run().await;
    assert!(!taken.expect_success().stdout.contains("jrk_"), "the recovery key is shown once");
    let then = time::OffsetDateTime::from_unix_timestamp(then + 1).unwrap();
    let then = then.format(&time::format_description::well_known::Rfc3339).unwrap();
    let restored = Restored::at(&second, &["--at", &then]).await;
    let new = restored.start_restored().await;
    new.api.login(&alice.email, PASSWORD).await.expect_ok(200);
    new.api.login("bob@example.com", PASSWORD).await.expect_error(401, "invalid_credentials");
    let directory = tempfile::tempdir().unwrap();
    let again = second.restore(&directory.path().join("again")).and("--at").and(&then);
    let announced = format!("as of {}", then.replace('Z', ".000Z"));
    assert!(again.run().await.expect_success().stderr.contains(&announced));
    let time_of_day = second.restore(&directory.path().join("data")).and("--at").and("14:02");
    time_of_day.run().await.expect_failure(2, "such as 2026-01-15T14:02:00Z");
    assert!(!directory.path().join("data").exists());
    let early =
        second.restore(&directory.path().join("data")).and("--at").and("2001-01-01T00:00:00Z");
    early.run().await.expect_failure(1, "the log ends before the cluster was created");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_invalid_backup_changes_nothing() {
    let node = Node::start().await;
    node.register("alice").await;
    let backup = Backup::of(&node, node.directory()).await;
    let whole = fs::read(&backup.file).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let data_dir = directory.path().join("data");
    let nothing_was_made = || assert!(!data_dir.exists());

    let wrong = Backup { key: format!("jrk_{}", "A".repeat(43)), file: backup.file.clone() };
    wrong.restore(&data_dir).run().await.expect_failure(1, "recovery key");
    nothing_was_made();
    let none = Backup { key: "jrk_short".into(), file: backup.file.clone() };
    none.restore(&data_dir).run().await.expect_failure(2, "JANUA_RECOVERY_KEY");
    let unkeyed = Janua::command(["restore"]).and(&backup.file).and("--data-dir").and(&data_dir);
    unkeyed.run().await.expect_failure(2, "recovery key");
    nothing_was_made();

    let damaged = directory.path().join("damaged");
    let damaged = Backup { file: damaged, key: backup.key.clone() };
    let flipped = |at: usize| {
        let mut bytes = whole.clone();
        bytes[at] ^= 1;
        bytes
    };
    let mut newer = whole.clone();
    newer[11] = 9;
    for (bytes, words) in [
        (whole[..whole.len() - 1].to_vec(), "cut short"),
        (whole[..whole.len() / 2].to_vec(), "cut short"),
        (whole[..40].to_vec(), "cut short"),
        (flipped(whole.len() / 2), "damaged"),
        (flipped(whole.len() - 1), "damaged"),
        ([&whole[..], b"more"].concat(), "damaged"),
        (newer, "newer version"),
        (b"no backup at all".to_vec(), "not a backup"),
        (Vec::new(), "not a backup"),
    ] {
        fs::write(&damaged.file, bytes).unwrap();
        damaged.restore(&data_dir).run().await.expect_failure(1, words);
        nothing_was_made();
    }

    fs::create_dir(&data_dir).unwrap();
    fs::write(data_dir.join("mine"), "keep me").unwrap();
    backup.restore(&data_dir).run().await.expect_failure(1, "not empty");
    assert_eq!(fs::read_to_string(data_dir.join("mine")).unwrap(), "keep me");
    backup.restore(&node.data_dir()).run().await.expect_failure(1, "not empty");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_that_another_cluster_encrypted_to_the_same_recovery_key_is_rejected() {
    let (node, forger) = tokio::join!(Node::start(), Node::start());
    let genuine = Backup::of(&node, node.directory()).await;
    let path = "/admin/backup/recovery-key";
    let public = async |node: &Node, method: Method, body: Value| {
        let request = node.api.request(method, path).bearer_auth(node.keys().operator);
        answer(request.json(&body)).await.expect_ok(200).text_of("publicKey")
    };
    let public_key = public(&node, Method::GET, Value::Null).await;
    let invented = json!({ "publicKey": public_key, "authenticationKey": "A".repeat(43) });
    public(&forger, Method::PUT, invented).await;
    let forged = Backup { file: node.directory().join("forged"), key: genuine.key.clone() };
    let command = Janua::command(["backup", "--json"]).and(&forged.file).against(&forger);
    command.run().await.expect_success();

    let check = Janua::command(["restore", "--check"]).and(&forged.file);
    let check = check.with("JANUA_RECOVERY_KEY", &forged.key).run().await;
    check.expect_failure(1, "restore another backup");
    let directory = tempfile::tempdir().unwrap();
    let data_dir = directory.path().join("data");
    forged.restore(&data_dir).run().await.expect_failure(1, "not authentic");
    assert!(!data_dir.exists());
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_restored_cluster_makes_backups_for_the_same_recovery_key() {
    let node = Node::start().await;
    let first = Backup::of(&node, node.directory()).await;
    let restored = Restored::of(&first).await;
    assert_eq!(restored.report["backup"]["cluster"], checked(&first).await["cluster"]);
    let new = restored.start_restored().await;
    let second = Backup { file: new.directory().join("second"), key: first.key.clone() };
    let command = Janua::command(["backup", "--json"]).and(&second.file);
    let command = command.with("JANUA_URL", new.api.base());
    command.with("JANUA_OPERATOR_TOKEN", node.keys().operator).run().await.expect_success();
    assert_eq!(checked(&second).await["cluster"], restored.report["cluster"]);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_shows_no_secret_and_neither_does_the_log() {
    let level = "trace,hyper=trace,sled=info,openraft=info,raft_engine=info";
    let node = Node::with("log.level", level).start().await;
    node.register("alice-in-the-backup").await;
    let backup = Backup::of(&node, node.directory()).await;
    let bytes = fs::read(&backup.file).unwrap();
    let text = String::from_utf8_lossy(&bytes);
    assert!(!text.contains("alice-in-the-backup"), "a backup in clear");
    assert_eq!(mode(&backup.file), 0o600);
    node.stop().await;
    for secret in [&backup.key, &node.keys().operator] {
        assert!(!node.log.text().contains(secret.as_str()));
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_uses_the_given_key_only() {
    let node = Node::start().await;
    node.register("alice").await;
    let first = Backup::of(&node, node.directory()).await;
    let unwritable = Janua::command(["backup", "--new-recovery-key"]).against(&node);
    let unwritable = unwritable.and(node.directory().join("absent/backup")).run().await;
    let unwritten = unwritable.expect_failure(1, "cannot be written");
    assert_eq!(unwritten.stdout, "", "the recovery key is unchanged");
    let file = node.directory().join("other");
    let other = format!("jrk_{}", "B".repeat(42) + "A");
    let with_other = || {
        let command = Janua::command(["backup", "--json"]).and(&file).against(&node);
        command.with("JANUA_RECOVERY_KEY", &other)
    };
    with_other().run().await.expect_failure(1, "--new-recovery-key");
    assert!(!file.exists());
    let taken = with_other().and("--new-recovery-key").run().await.expect_success();
    assert!(!taken.stdout.contains("jrk_"), "a given key is not printed");
    let with_wrong = Backup { file: file.clone(), key: first.key.clone() };
    let directory = tempfile::tempdir().unwrap();
    with_wrong
        .restore(&directory.path().join("data"))
        .run()
        .await
        .expect_failure(1, "recovery key");
    let with_right = Backup { file: file.clone(), key: other };
    let restored = Restored::of(&with_right).await;
    restored.start_restored().await.api.login("alice@example.com", PASSWORD).await.expect_ok(200);
    let again = Janua::command(["backup"]).and(&file).against(&node).run().await;
    again.expect_failure(1, "exists already");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn one_remaining_node_becomes_a_new_cluster() {
    let node = Node::prepare().without("cluster.shards").start().await;
    let alice = node.register("alice").await;
    node.kill_9();
    let recover = || Janua::command(["cluster", "recover", "--data-dir"]).and(node.data_dir());
    let preview = recover().run().await;
    assert_eq!(preview.code, Some(2));
    assert!(
        preview.stdout.contains("--yes") && preview.stdout.contains("shard 0"),
        "{}",
        preview.stdout
    );
    assert!(
        preview.stdout.contains(", until 20") && !preview.stdout.contains("1970"),
        "{}",
        preview.stdout
    );
    assert!(!preview.stdout.contains("no vote"), "{}", preview.stdout);
    node.restart().await;
    alice.session.expect_active().await;
    assert_eq!(node.stop().await, Some(0));
    let recovered = recover().and("--yes").and("--json").run().await.expect_success();
    let done = recovered.event("recovered");
    let survived = recovered.event("survived");
    assert_eq!((&done["tenants"], &done["removed"]), (&1.into(), &0.into()));
    assert!(done["ended"].as_u64() > Some(0), "{done}");
    let shards = survived["shards"].as_array().unwrap();
    assert_eq!(shards.len(), 16);
    for shard in shards {
        assert_eq!((&shard["votes"], &shard["held"]), (&true.into(), &Value::Null));
        assert_eq!(done["positions"][shard["shard"].to_string()], shard["last"]);
    }
    // Most shards are empty.
    assert!(shards[0]["lastTime"].is_string() && shards[15]["lastTime"].is_null(), "{survived}");
    node.restart().await;
    assert_eq!(alice.session.me().await.status, 401);
    alice.session.refresh().await.expect_error(401, "session_revoked");
    alice.log_in().await.expect_active().await;
    assert!(node.data_dir().join("before-recovery/log").exists());
    assert_eq!(node.stop().await, Some(0));
    verify_chain(&node.data_dir()).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_interrupted_restore_is_not_served() {
    let node = Node::start().await;
    assert_eq!(node.stop().await, Some(0));
    fs::create_dir(node.data_dir().join(".unfinished")).unwrap();
    let mut process = Node::prepare().with_data_in(node.data_dir()).start_process();
    assert_eq!(process.wait_for_exit().await.code(), Some(1));
    assert!(process.log.text().contains("is incomplete"), "{}", process.log.text());
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_lost_operator_token_is_replaced_by_the_directory_of_a_node() {
    let node = Node::start().await;
    let reset = || {
        let command = Janua::command(["operator-token", "reset", "--json", "--data-dir"]);
        command.and(node.data_dir())
    };
    let token = async || {
        let reset = reset().run().await.expect_success().event("operatorToken");
        reset["operatorToken"].as_str().unwrap().to_owned()
    };
    let first = token().await;
    assert_eq!(node.stop().await, Some(0));
    let token = token().await;
    node.restart().await;
    let as_operator = async |token: &str| {
        let request = node.api.request(reqwest::Method::GET, "/admin/tenants");
        janua_tests::node::answer(request.bearer_auth(token)).await
    };
    as_operator(&token).await.expect_ok(200);
    as_operator(&node.keys().operator).await.expect_error(401, "invalid_token");
    as_operator(&first).await.expect_error(401, "invalid_token");
    let nowhere = node.directory().join("nowhere");
    let absent =
        Janua::command(["operator-token", "reset", "--data-dir"]).and(&nowhere).run().await;
    absent.expect_failure(1, "nowhere");
    assert!(!nowhere.exists());
}

async fn checked(backup: &Backup) -> Value {
    let check = Janua::command(["restore", "--check", "--json"]).and(&backup.file);
    check.with("JANUA_RECOVERY_KEY", &backup.key).run().await.expect_success().event("checked")
}

fn mode(path: &Path) -> u32 {
    use std::os::unix::fs::PermissionsExt;
    path.metadata().expect("a file").permissions().mode() & 0o777
}
