//! A full disk stops growth, and the node continues to serve.

use std::sync::atomic::{AtomicUsize, Ordering};

use janua_tests::cluster::Cluster;
use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use janua_tests::oauth_client::OAuthClient;
use janua_tests::random::SeededRandom;
use janua_tests::small_disk::SmallDisk;
use janua_tests::users::{PASSWORD, User};
use janua_tests::write_records::{self, Writers};
use janua_tests::{Node, Response, wait};
use reqwest::Method;
use serde_json::{Value, json};

async fn as_operator(node: &Node, path: &str) -> Response {
    answer(node.api.request(Method::GET, path).bearer_auth(node.keys().operator))
        .await
        .expect_ok(200)
}

async fn applied_entries(node: &Node) -> u64 {
    let status = as_operator(node, "/admin/cluster").await;
    let shards = status.data()["shards"].as_array().expect("a list");
    shards.iter().map(|shard| shard["appliedIndex"].as_u64().expect("a position")).sum()
}

/// Registers users until a registration has this status.
async fn wait_for_registration(node: &Node, status: u16) {
    static NEXT: AtomicUsize = AtomicUsize::new(0);
    wait::until("the status of registrations changes", async || {
        let email = format!("user-{}@example.com", NEXT.fetch_add(1, Ordering::Relaxed));
        (node.api.registration(&email, PASSWORD).await.status == status).then_some(())
    })
    .await;
}

/// Returns 16,000 letters that do not compress.
fn filler(seed: u64) -> String {
    SeededRandom::from_seed(seed).letters(16_000)
}

async fn expect_service(user: &User) {
    user.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    let session = user.log_in().await.refresh_tokens().await;
    session.expect_active().await;
    session.log_out().await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_disk_that_the_data_fills_stops_growth_and_nothing_else() {
    let disk = SmallDisk::of(36);
    let node = Node::prepare().with_data_in(disk.path().join("data")).start().await;
    let alice = node.register("alice").await;
    for number in 0.. {
        let user = json!({ "email": format!("{number}@example.com"), "metadata": { "a": filler(number) } });
        let created = answer(node.server(Method::POST, "/users").json(&user)).await;
        if created.status != 201 {
            assert!(number > 10, "{number}");
            created.expect_error(507, "insufficient_storage");
            break;
        }
    }
    let before = applied_entries(&node).await;
    for _ in 0..50 {
        let user = json!({ "email": "0@example.com", "metadata": { "a": "x".repeat(2000) } });
        assert_eq!(answer(node.server(Method::POST, "/users").json(&user)).await.status, 409);
    }
    assert!(applied_entries(&node).await < before + 50, "rejected commands have used the reserve");
    expect_service(&alice).await;
    node.configure(json!({ "auditRetentionDays": 30 })).await;
    Backup::of(&node, node.directory()).await;
    node.kill_9();
    node.restart().await;
    expect_service(&alice).await;
    answer(node.server(Method::DELETE, &format!("/users/{}", alice.id))).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs root"]
async fn one_figure_drives_the_warning_and_the_rejection_also_beside_another_tenant() {
    let disk = SmallDisk::of(96);
    let node = Node::prepare().with_data_in(disk.path().join("data")).start().await;
    node.create_tenant("other").await;
    let status = async || as_operator(&node, "/admin/cluster").await.data().clone();
    let figure = |status: &Value, name: &str| status["nodes"][0][name].as_u64().expect("bytes");
    let empty = status().await;
    let mut room_at_warning = None;
    assert_eq!(
        (&empty["warnings"].to_string().contains("disk"), &empty["nodes"][0]["diskState"]),
        (&false, &json!("normal"))
    );
    for number in 0.. {
        let user = json!({ "email": format!("{number}@example.com"), "metadata": { "a": filler(number) } });
        if node.manage(Method::POST, "/users", user).await.status == 507 {
            break;
        }
        let present = status().await;
        if present["warnings"].to_string().contains("half of its room") {
            room_at_warning.get_or_insert(figure(&present, "diskRoomBytes"));
        }
    }
    let low = status().await;
    let usable = figure(&empty, "diskRoomBytes");
    assert!(
        room_at_warning.is_some_and(|room| (usable / 3..usable * 2 / 3).contains(&room)),
        "{room_at_warning:?} of {usable}"
    );
    assert_eq!(
        (&low["health"], &low["nodes"][0]["diskState"]),
        (&json!("degraded"), &json!("low"))
    );
    let estimate = figure(&empty, "recordCapacityBytes");
    let stored = figure(&low, "recordCapacityBytes");
    assert!((estimate * 2 / 3..estimate * 3 / 2).contains(&stored), "{stored} of {estimate}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root"]
async fn a_node_outlasts_a_file_that_takes_the_last_byte() {
    let disk = SmallDisk::of(64);
    let node = Node::prepare().with_data_in(disk.path().join("data")).start().await;
    let alice = node.register("alice").await;
    let status = as_operator(&node, "/admin/cluster").await;
    assert_eq!(status.data()["nodes"][0]["diskPath"], json!(node.data_dir()));
    assert_eq!(node.stop().await, Some(0));
    disk.fill();
    node.restart().await;
    node.api
        .registration("late@example.com", PASSWORD)
        .await
        .expect_error(507, "insufficient_storage");
    assert_eq!(node.metric("janua_disk_full").await, Some(1.0));
    expect_service(&alice).await;

    // The file also takes the space of the ballast, and all that the node reclaims.
    wait::until("logins end", async || {
        disk.fill();
        (alice.guess(PASSWORD).await.status == 507).then_some(())
    })
    .await;
    alice.session.me().await.expect_ok(200);
    // An attempt that cannot be counted reveals nothing.
    for guess in [PASSWORD, "Wrong-river-11!"] {
        disk.fill();
        let change = json!({ "currentPassword": guess, "newPassword": "a" });
        alice
            .session
            .post("/users/me/change-password", change)
            .await
            .expect_error(507, "insufficient_storage");
    }
    assert_eq!(node.api.get("/.well-known/jwks.json").await.status, 200);
    disk.remove_filler();
    wait_for_registration(&node, 201).await;

    let writers = Writers::start(&node.api, "writer", 8);
    expect_service(&alice).await;
    disk.fill();
    wait::until("the ballast is used", async || {
        (!node.data_dir().join("ballast").exists()).then_some(())
    })
    .await;
    disk.fill();
    assert_eq!(node.stop().await, Some(0));
    let mut answered = writers.records().await;
    answered.retain(|record| record.registered.is_some());
    disk.fill();
    let mut refused = node.setup().start_process();
    assert_eq!(refused.wait_for_exit().await.code(), Some(1));
    refused.log.wait_for("its disk is full").await;
    let rescue = Janua::command(["backup", "-", "--data-dir"]).and(node.data_dir());
    rescue.with("TMPDIR", disk.path()).run().await.expect_failure(1, "TMPDIR");
    disk.remove_filler();
    node.restart().await;
    write_records::verify(&node.api, &answered).await;
}

/// Fills the disk and its ballast except for some kilobytes, and waits for the warning of that level.
async fn leave_free(disk: &SmallDisk, node: &Node, user: &User, kilobytes: usize, warning: &str) {
    disk.leave_free(user, kilobytes).await;
    wait::until("the node reports the last space", async || {
        as_operator(node, "/admin/cluster").await.text.contains(warning).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_reused_refresh_token_ends_its_session_when_refreshes_have_no_space() {
    let disk = SmallDisk::of(64);
    let node = Node::prepare().with_data_in(disk.path().join("data")).start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let thief = alice.session.refresh_tokens().await.refresh_tokens().await;
    leave_free(&disk, &node, &bob, 1800, "is full").await;
    thief.refresh().await.expect_http(507);
    alice.session.refresh().await.expect_http(401);
    thief.me().await.expect_http(401);
}

#[tokio::test]
#[ignore = "needs root"]
async fn the_last_space_of_a_disk_remains_for_logouts_and_for_removals_by_the_backend() {
    let disk = SmallDisk::of(64);
    let node = Node::prepare().with_data_in(disk.path().join("data")).start().await;
    let stranger = node.register("stranger").await;
    let client = OAuthClient::create(&node, json!({})).await;
    leave_free(&disk, &node, &stranger, 1800, "is full").await;
    let body = json!({ "password": PASSWORD, "confirmation": "DELETE" });
    let deletion = stranger.session.delete_with("/users/me", body).await;
    deletion.expect_error(507, "insufficient_storage");
    stranger.session.log_out().await.expect_ok(200);
    node.configure(json!({ "auditRetentionDays": 30 })).await;
    let client = format!("/clients/{}", client.id);
    answer(node.server(Method::PATCH, &client).json(&json!({ "enabled": false })))
        .await
        .expect_error(507, "insufficient_storage");
    answer(node.server(Method::DELETE, &client)).await.expect_ok(200);
    for (action, status) in [("suspend", 200), ("reactivate", 507)] {
        let path = format!("/users/{}/{action}", stranger.id);
        assert_eq!(answer(node.server(Method::POST, &path)).await.status, status);
    }
    for path in ["/sessions", ""] {
        answer(node.server(Method::DELETE, &format!("/users/{}{path}", stranger.id)))
            .await
            .expect_ok(200);
    }
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_full_disk_gives_backups_and_exports_and_logs_them() {
    for has_recovery_key in [false, true] {
        let disk = SmallDisk::of(64);
        let node = Node::prepare().with_data_in(disk.path().join("data")).start().await;
        let first =
            if has_recovery_key { Some(Backup::of(&node, node.directory()).await) } else { None };
        let alice = node.register("alice").await;
        leave_free(&disk, &node, &alice, 256, "is full").await;

        let file = node.directory().join("full");
        let taken = Janua::command(["backup", "--json"])
            .and(&file)
            .against(&node)
            .run()
            .await
            .expect_success();
        Backup::of_tenant(&node, "default").await;
        Janua::command(["export"]).against(&node).run().await.expect_success();
        let users = Janua::command(["users", "export"]).against(&node).run().await;
        assert!(users.expect_success().stdout.contains(&alice.email));
        for operation in ["a backup of the cluster", "a backup of tenant default", "an export"] {
            node.log.wait_for(&format!("no event records {operation}")).await;
        }

        let printed = || taken.event("recoveryKey")["recoveryKey"].as_str().unwrap().to_owned();
        let key = first.map_or_else(printed, |first| first.key);
        let setup = Node::prepare();
        Backup { file, key }.restore(&setup.data_dir()).run().await.expect_success();
        setup.start().await.api.login(&alice.email, PASSWORD).await.expect_ok(200);
    }
}

#[tokio::test]
#[ignore = "needs root"]
async fn the_full_disk_of_a_follower_stops_growth_while_it_runs() {
    let disks = [64; 3].map(SmallDisk::of);
    let paths = disks.each_ref().map(|disk| disk.path().join("data"));
    let next = AtomicUsize::new(0);
    let base = move || Node::prepare().with_data_in(&paths[next.fetch_add(1, Ordering::Relaxed)]);
    let cluster = Cluster::with_setup(3, 4, Box::new(base)).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let node = cluster.node(leader);
    let follower = leader % 3 + 1;
    let alice = node.register("alice").await;
    disks[follower - 1].fill();
    wait_for_registration(node, 507).await;
    expect_service(&alice).await;
    let status = cluster.status().await.expect("a status").0;
    let warning =
        format!("node-{follower}: the disk of {}", cluster.node(follower).data_dir().display());
    assert!(
        status["health"] == "degraded" && status["warnings"].to_string().contains(&warning),
        "{status}"
    );
    assert_eq!(cluster.node(follower).stop().await, Some(0));
    wait_for_registration(node, 201).await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_start_on_a_full_disk_fails_with_one_line() {
    let disk = SmallDisk::of(16);
    disk.fill();
    let setup = Node::prepare().with_data_in(disk.path().join("data"));
    let mut process = setup.start_process();
    assert_eq!(process.wait_for_exit().await.code(), Some(1));
    let log = process.log.text();
    assert_eq!(log.lines().filter(|line| line.starts_with("janua: ")).count(), 1, "{log}");
}
