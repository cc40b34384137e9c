//! The store of backups: extra backups, failures, the data's disk, and drills.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use janua_tests::command::{Backup, Done, Janua};
use janua_tests::node::answer;
use janua_tests::setup::OPERATOR;
use janua_tests::small_disk::SmallDisk;
use janua_tests::{Node, Setup, wait};
use reqwest::Method;
use serde_json::{Value, json};

fn with_store(store: &Path) -> Setup {
    Node::with("backup.directory", store.display()).with("cluster.shards", 2)
}

async fn back_up(node: &Node) -> Done {
    Janua::command(["backup", "--scheduled", "--json"]).against(node).run().await
}

/// Writes a backup, and returns the recovery key. Without a schedule, this backup creates it.
async fn first_backup(node: &Node) -> String {
    let done = back_up(node).await.expect_success();
    let created = || done.event("recoveryKey")["recoveryKey"].as_str().unwrap().into();
    node.keys().recovery.unwrap_or_else(created)
}

/// Prepares a command that reads the store.
fn reading(store: &Path, key: &str, line: &str) -> Janua {
    let command = Janua::command(line.split(' ')).with("JANUA_RECOVERY_KEY", key);
    command.with("JANUA_BACKUP__DIRECTORY", store)
}

/// Restores the latest backup of a node, for a node with the same store and an hourly schedule.
async fn drill(production: &Node, store: &Path, key: &str) -> Setup {
    let setup = with_store(store).with("backup.interval", "1h");
    let restore = reading(store, key, "restore --scheduled latest --data-dir");
    restore.and(setup.data_dir()).run().await.expect_success();
    setup.with(OPERATOR, production.keys().operator)
}

fn files(store: &Path) -> BTreeSet<String> {
    let entries = fs::read_dir(store).unwrap();
    entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

async fn status(node: &Node) -> Value {
    node.operator(Method::GET, "/admin/cluster", None).await.expect_ok(200).data().clone()
}

async fn wait_for_warning(node: &Node, words: &str) {
    wait::until(words, async || status(node).await["warnings"].to_string().find(words)).await;
}

async fn resume(node: &Node) {
    node.operator(Method::POST, "/admin/cluster/resume", None).await.expect_ok(200);
}

async fn wait_until_restorable(store: &Path, key: &str) {
    wait::until("a backup can be restored", async || {
        let check = reading(store, key, "restore --scheduled latest --check").run().await;
        (check.code == Some(0)).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_schedule_alone_writes_backups_and_only_the_first_start_shows_their_key() {
    let directory = tempfile::tempdir_in("/dev/shm").unwrap();
    let node = with_store(directory.path()).with("backup.interval", "1h").start().await;
    let key = node.keys().recovery.unwrap();
    wait_until_restorable(directory.path(), &key).await;
    assert_eq!(status(&node).await["warnings"], json!([]));
    node.restart().await;
    assert_eq!(node.output().event("recoveryKey"), None);
    assert!(!node.log.text().contains(&key));
}

#[tokio::test]
async fn an_existing_cluster_with_a_new_schedule_creates_a_key_only_if_it_can_show_it() {
    let directory = tempfile::tempdir().unwrap();
    let store = directory.path().join("store");
    let node = Node::with("cluster.shards", 2).start().await;
    assert_eq!(node.keys().recovery, None);
    node.stop().await;
    let serve = |secrets: &Path| {
        let serve = ["serve", "--json", "--listen=127.0.0.1:0", "--set=cluster.listen=127.0.0.1:0"];
        let serve = Janua::command(serve).and("--data-dir").and(node.data_dir());
        let serve =
            serve.with("JANUA_BACKUP__INTERVAL", "1h").with("JANUA_BACKUP__DIRECTORY", &store);
        serve.with("JANUA_CLUSTER__SHARDS", "2").and("--secrets-file").and(secrets)
    };
    let missing = directory.path().join("missing/secrets");
    for secrets in [Path::new("/dev/null"), Path::new("/dev/full"), &missing] {
        let refused = serve(secrets).run().await;
        assert!(refused.code == Some(1) && refused.stderr.contains("cannot show"), "{refused:?}");
    }
    let secrets = directory.path().join("secrets");
    let mut process = serve(&secrets).start(directory.path());
    process.wait_for_event("listening").await;
    let written = fs::read_to_string(&secrets).unwrap();
    let key = written.split('"').find(|word| word.starts_with("jrk_")).unwrap();
    wait_until_restorable(&store, key).await;

    let address = process.output.event("listening").unwrap()["address"].take();
    let is_listed = async || {
        let status = Janua::command(["cluster", "status", "--json"]);
        let status = status.with("JANUA_URL", format!("http://{}", address.as_str().unwrap()));
        let status = status.with("JANUA_OPERATOR_TOKEN", node.keys().operator).run().await.json();
        status["warnings"].to_string().contains("contains the recovery key")
    };
    assert!(is_listed().await);
    fs::remove_file(&secrets).unwrap();
    assert!(!is_listed().await);
}

#[tokio::test]
async fn no_cluster_is_created_whose_keys_have_no_directory() {
    let directory = tempfile::tempdir().unwrap();
    let serve = ["serve", "--listen=127.0.0.1:0", "--set=cluster.listen=127.0.0.1:0"];
    let serve = Janua::command(serve).and("--secrets-file=missing/secrets");
    serve.within(directory.path()).run().await.expect_failure(1, "cannot be written");
    assert!(!directory.path().join("data/format").exists());
}

#[tokio::test]
async fn after_a_start_from_an_old_disk_image_the_schedule_waits_for_the_operator() {
    let directory = tempfile::tempdir().unwrap();
    let store = directory.path();
    let node = with_store(store).with("backup.interval", "1s").with("backup.keep", 1).start().await;
    first_backup(&node).await;
    node.stop().await;
    let image = node.directory().join("image");
    let copied = Command::new("cp").arg("-a").args([&node.data_dir(), &image]).status();
    assert!(copied.unwrap().success());
    node.restart().await;
    back_up(&node).await.expect_success();
    node.stop().await;
    let later = files(store);
    fs::remove_dir_all(node.data_dir()).unwrap();
    fs::rename(image, node.data_dir()).unwrap();

    for start in 0..2 {
        node.restart().await;
        wait_for_warning(&node, "old disk image").await;
        // Downloads raise the numbers of the cluster above those in the store.
        for download in 0..4 {
            let file = node.directory().join(format!("download-{start}-{download}"));
            Janua::command(["backup"]).and(file).against(&node).run().await.expect_success();
        }
        assert_eq!(files(store), later);
    }
    back_up(&node).await.expect_success();
    assert!(!status(&node).await["warnings"].to_string().contains("old disk image"));
    wait::until("the schedule continues", async || files(store).is_disjoint(&later).then_some(()))
        .await;
}

#[tokio::test]
async fn each_ending_signal_removes_the_unencrypted_files_of_a_restore() {
    let node = Node::start().await;
    let backup = Backup::of(&node, node.directory()).await;
    let pipe = node.directory().join("pipe");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    for signal in ["HUP", "QUIT"] {
        let scratch = tempfile::tempdir().unwrap();
        // The restore waits for a writer of the pipe.
        let waiting = Backup { file: pipe.clone(), key: backup.key.clone() };
        let restore = waiting.restore_tenant(&node, "default").with("TMPDIR", scratch.path());
        let mut process = restore.start(node.directory());
        wait::until("the restore watches SIGQUIT", async || {
            let status = fs::read_to_string(format!("/proc/{}/status", process.id())).unwrap();
            let mask = status.lines().find_map(|line| line.strip_prefix("SigCgt:"))?;
            (u64::from_str_radix(mask.trim(), 16).unwrap() & 0b101 == 0b101).then_some(())
        })
        .await;
        assert!(!files(scratch.path()).is_empty());
        process.signal(signal);
        assert_eq!(process.wait_for_exit().await.code(), Some(130));
        assert!(files(scratch.path()).is_empty(), "{signal}");
    }
}

#[tokio::test]
async fn extra_backups_displace_none_and_restore_a_tenant() {
    let directory = tempfile::tempdir().unwrap();
    let store = directory.path();
    let node = with_store(store).with("backup.interval", "1h").with("backup.keep", 1).start().await;
    let key = first_backup(&node).await;
    let mut expected = files(store);
    node.create_tenant("acme").await;
    for _ in 0..2 {
        let backup = back_up(&node).await.expect_success().event("backup");
        expected.insert(backup["name"].as_str().unwrap().into());
    }
    let restore = reading(store, &key, "tenant restore acme --scheduled latest --as copy");
    restore.against(&node).run().await.expect_success();
    node.operator(Method::GET, "/admin/tenants/copy", None).await.expect_ok(200);
    assert_eq!(files(store), expected);
}

#[tokio::test]
async fn a_missing_mount_and_a_failure_are_reported_and_mailed_to_operators() {
    let directory = tempfile::tempdir().unwrap();
    let store = directory.path().join("mount");
    let node = with_store(&store).start().await;
    let invite = async |email: &str, grant: Value| {
        let body = json!({ "email": email, "grants": [grant] });
        node.operator(Method::POST, "/admin/administrators", Some(body)).await.expect_ok(201);
    };
    let recipients = async || {
        let mails = node.mails().await.into_iter().filter(|mail| mail.subject.contains("backups"));
        mails.map(|mail| mail.to).collect::<Vec<_>>()
    };
    invite("admin@example.com", json!({ "role": "admin", "tenantId": "default" })).await;
    invite("ada@example.com", json!({ "role": "operator" })).await;
    wait_for_warning(&node, "same disk").await;
    first_backup(&node).await;
    assert_eq!(node.metric("janua_backup_failing").await, Some(0.0));

    fs::remove_dir_all(&store).unwrap();
    back_up(&node).await.expect_success();
    wait_for_warning(&node, "check that its disk is mounted").await;
    wait::until("the operator has a mail", async || recipients().await.pop()).await;

    fs::remove_dir_all(&store).unwrap();
    fs::write(&store, "a file in place of the directory").unwrap();
    back_up(&node).await.expect_failure(1, "mount");
    wait_for_warning(&node, "backup has failed").await;
    assert_eq!(node.metric("janua_backup_failing").await, Some(1.0));
    invite("bob@example.com", json!({ "role": "operator" })).await;
    wait::until("a second mail exists", async || recipients().await.into_iter().nth(1)).await;
    assert_eq!(recipients().await, ["bob@example.com", "ada@example.com"]);

    fs::remove_file(&store).unwrap();
    back_up(&node).await.expect_success();
    wait::until("the warnings end", async || {
        (node.metric("janua_backup_failing").await == Some(0.0)).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_backup_beside_the_data_leaves_the_reserve_and_room_for_registrations() {
    let disk = SmallDisk::of(64);
    let other = tempfile::tempdir().unwrap();
    let store = disk.path().join("backups");
    let node = with_store(&store).with_data_in(disk.path().join("data")).start().await;
    first_backup(&node).await;
    let room = status(&node).await["nodes"][0]["diskRoomBytes"].as_u64().unwrap();
    fs::write(disk.path().join("filler"), vec![1_u8; room as usize - (3 << 20)]).unwrap();

    back_up(&node).await.expect_failure(1, "reserve");
    assert_eq!(files(&store).len(), 1);
    node.register("alice").await;

    fs::remove_dir_all(&store).unwrap();
    std::os::unix::fs::symlink(other.path(), &store).unwrap();
    back_up(&node).await.expect_success();
    assert!(!status(&node).await["warnings"].to_string().contains("same disk"));
}

#[tokio::test]
async fn a_drill_changes_no_file_and_erases_nothing_until_it_is_resumed() {
    let directory = tempfile::tempdir().unwrap();
    let store = directory.path();
    let production = with_store(store).with("backup.interval", "1s").start().await;
    production.configure(json!({ "auditRetentionDays": 1 })).await;
    production.create_tenant("acme").await;
    Janua::command(["tenant", "delete", "acme"]).against(&production).run().await.expect_success();
    let key = first_backup(&production).await;
    let setup = drill(&production, store, &key).await.with_fault_injection();
    setup.faults.as_ref().unwrap().set_clock_ahead(Duration::from_secs(8 * 24 * 3600));
    let copy = setup.start().await;
    copy.restart().await;
    let cluster = status(&copy).await["clusterId"].as_str().unwrap().to_owned();
    // The three effects of an active cluster: a backup, the erased tenant, and the erased events.
    let effects = async || {
        let events = copy.api.request(Method::GET, "/events");
        let events = answer(events.header("X-API-Key", production.keys().secret)).await;
        let tenant = copy.operator(Method::GET, "/admin/tenants/acme", None).await;
        let has_file = files(store).iter().any(|file| file.contains(&cluster));
        [has_file, tenant.status == 404, events.body["data"]["events"][0]["epoch"] != 1]
    };

    wait_for_warning(&copy, "makes no backups").await;
    back_up(&copy).await.expect_failure(1, "janua cluster resume");
    let refused = copy.operator(Method::POST, "/admin/backups", None).await;
    assert_eq!(refused.body["error"]["code"], "backups_disabled");
    let change = Janua::command(["backup", "--scheduled", "--new-recovery-key"]).against(&copy);
    assert_eq!(change.run().await.expect_failure(1, "janua cluster resume").stdout, "");
    let before = files(store);
    wait::until("production's schedule has continued", async || {
        (files(store).difference(&before).count() >= 3).then_some(())
    })
    .await;
    assert_eq!(effects().await, [false; 3]);

    resume(&copy).await;
    // The copy has started eight days after its last write, so it doubts the date.
    copy.operator(Method::POST, "/admin/cluster/time", None).await.expect_ok(200);
    wait::until("the copy is active", async || (effects().await == [true; 3]).then_some(())).await;
}

#[tokio::test]
async fn latest_follows_a_successor_but_does_not_choose_between_overlapping_clusters() {
    let directory = tempfile::tempdir().unwrap();
    let store = directory.path();
    let production = with_store(store).start().await;
    first_backup(&production).await;
    // The restored history then has a backup that is younger than the interval.
    let command = Janua::command(["backup", "--scheduled", "--json", "--new-recovery-key"]);
    let created = command.against(&production).run().await.expect_success().event("recoveryKey");
    let key = created["recoveryKey"].as_str().unwrap();
    let copy = drill(&production, store, key).await.start().await;
    resume(&copy).await;
    let of_copy = wait::until("the resumed cluster has a backup", async || {
        files(store).into_iter().filter(|file| file.ends_with(".backup")).nth(2)
    })
    .await;
    let latest = || reading(store, key, "restore --scheduled latest --check").run();
    assert!(latest().await.expect_success().stdout.contains(&of_copy));
    let tenant = || reading(store, key, "tenant restore default --scheduled latest --as other");
    tenant().against(&production).run().await.expect_failure(2, "overlap");
    tenant().against(&copy).run().await.expect_success();

    let newest = back_up(&production).await.expect_success().event("backup");
    let refused = latest().await.expect_failure(2, "overlap");
    for name in [of_copy.as_str(), newest["name"].as_str().unwrap()] {
        let line = format!("restore --scheduled {name} --check");
        assert!(refused.stderr.contains(&format!("  janua {line}\n")), "{refused:?}");
        reading(store, key, &line).run().await.expect_success();
    }
}
