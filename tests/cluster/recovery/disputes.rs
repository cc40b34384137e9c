//! Replicas that differ without a majority of witnesses.

use std::collections::BTreeSet;
use std::fs;

use janua_tests::cluster::{Cluster, Status};
use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use janua_tests::users::User;
use janua_tests::{Node, Response, damage, directories, wait};
use reqwest::Method;
use serde_json::json;

use super::Tenant;

const RIGHT: &str = "Right Name";
const WRONG: &str = "Wrong Name";
const DISPUTE: &str = "the replicas of node-1 and node-2 differ in shard 1";

/// Registers a user with the right name in shard 1.
async fn named_user(cluster: &Cluster) -> User {
    let user = cluster.node(1).register("alice").await;
    let request = user.session.request(Method::PUT, "/users/me");
    answer(request.json(&json!({ "firstName": RIGHT }))).await.expect_ok(200);
    cluster.node(1).register("bob").await;
    cluster.wait_until_replicated().await;
    user
}

/// Gives that user the wrong name in the replica of one node.
async fn falsify(cluster: &Cluster, number: usize) {
    let node = cluster.node(number);
    node.stop().await;
    damage::change_text(node, number as u64, cluster.shards(), RIGHT, WRONG).await;
    node.restart().await;
}

/// Stops node 3, and falsifies the replica of node 2, the preferred leader of shard 1.
async fn start_dispute(cluster: &Cluster) {
    cluster.node(3).stop().await;
    falsify(cluster, 2).await;
    expect_dispute(cluster).await;
}

async fn expect_dispute(cluster: &Cluster) -> Status {
    let is_disputed = |status: &Status| status.warns(DISPUTE) && status.0["health"] != "healthy";
    cluster.status_when(1, "the dispute is reported", is_disputed).await
}

/// Starts node 3 after the others have purged the entries that it lacks.
async fn return_after_a_purge(cluster: &Cluster) {
    cluster.node(1).register("carol").await;
    for number in [2, 1] {
        damage::purge_log(cluster.node(number)).await;
    }
    cluster.node(3).restart().await;
}

async fn expect_right_name(cluster: &Cluster, user: &User, numbers: &[usize]) {
    for number in numbers {
        let session = user.session.at(cluster.node(*number));
        session.wait_until_accepted().await;
        assert!(session.me().await.text.contains(RIGHT), "node {number}");
    }
}

async fn expect_repaired(cluster: &Cluster, user: &User) {
    cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
    expect_right_name(cluster, user, &Vec::from_iter(1..=cluster.nodes().len())).await;
}

fn has_wrong_name(node: &Node, extension: &str) -> bool {
    let file = node.data_dir().join("snapshots/shard-1").with_extension(extension);
    directories::contains(&file, WRONG)
}

async fn start_move(node: &Node, tenant: &str, shard: u64) -> Response {
    let path = format!("/admin/tenants/{tenant}/move");
    node.operator(Method::POST, &path, Some(json!({ "shard": shard }))).await
}

/// Starts a dispute while a tenant moves back to shard 1. The absence of node 3 holds that move up until then.
async fn start_dispute_during_a_move(cluster: &Cluster) {
    let first = cluster.node(1);
    Tenant::create(first, "acme", 1).await;
    cluster.node(3).stop().await;
    start_move(first, "acme", 2).await.expect_ok(202);
    wait_until_in(first, 2).await;
    start_move(first, "acme", 1).await.expect_ok(202);
    falsify(cluster, 2).await;
    expect_waiting_move(cluster).await;
}

async fn expect_waiting_move(cluster: &Cluster) {
    let warning = "the move of tenant acme waits for the end of the dispute in shard 1";
    cluster.status_when(1, "the move waits", |status| status.warns(warning)).await;
}

async fn wait_until_in(node: &Node, shard: u64) {
    wait::until("the tenant has moved", async || {
        let tenant = node.operator(Method::GET, "/admin/tenants/acme", None).await;
        (tenant.body["data"]["shard"] == shard).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_returning_node_receives_no_disputed_snapshot_until_the_operator_decides() {
    let cluster = Cluster::of(3).await;
    let alice = named_user(&cluster).await;
    cluster.repair(1, 1, Some(1)).run().await.expect_failure(2, "has no dispute");
    start_dispute_during_a_move(&cluster).await;
    return_after_a_purge(&cluster).await;
    assert!(has_wrong_name(cluster.node(2), "snapshot"));
    let dave = cluster.node(3).register("dave").await;
    dave.session.me().await.expect_ok(200);

    cluster.repair(1, 1, Some(3)).run().await.expect_failure(1, "lacks committed entries");
    let status = expect_dispute(&cluster).await;
    assert!(
        status.0["health"] == "degraded" && status.warns("node-3 is behind in shard 1"),
        "{status:?}"
    );
    cluster.node(3).api.get("/health/ready").await.expect_http(200);
    let report = cluster.repair(3, 1, None).and("--json").run().await.expect_success().json();
    let user = json!({ "tenant": "default", "kind": "User", "records": 1 });
    assert!(report["differences"].as_array().unwrap().contains(&user), "{report}");
    expect_waiting_move(&cluster).await;

    let remote = || {
        Janua::command(["cluster", "repair", "1", "--keep", "node-1", "--json"])
            .against(cluster.node(3))
    };
    assert_eq!(remote().run().await.expect_success().json()["sides"], report["sides"]);
    expect_dispute(&cluster).await;
    remote().and("--yes").run().await.expect_success();
    expect_repaired(&cluster, &alice).await;
    assert!(has_wrong_name(cluster.node(2), "report"));
    assert!(!cluster.nodes().iter().any(|node| has_wrong_name(node, "snapshot")));
    dave.session.expect_active().await;
    wait_until_in(cluster.node(1), 1).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_dispute_outlasts_restarts_and_a_lost_side_and_a_waiting_voter_counts_for_its_repair() {
    let cluster = Cluster::of(3).await;
    let alice = named_user(&cluster).await;
    start_dispute(&cluster).await;
    return_after_a_purge(&cluster).await;
    cluster.node(2).kill_9();
    cluster.node(3).kill_9();
    cluster
        .status_when(1, "no shard serves", |status| {
            status.warns("no leader serves shards 0, 1, 2, 3")
        })
        .await;
    cluster.repair(1, 1, Some(1)).run().await.expect_failure(1, "a majority");
    tokio::join!(cluster.node(1).restart(), cluster.node(3).restart());
    expect_dispute(&cluster).await;
    cluster.repair(3, 1, Some(1)).run().await.expect_success();
    expect_right_name(&cluster, &alice, &[1, 3]).await;
    cluster.node(2).restart().await;
    expect_repaired(&cluster, &alice).await;
    assert!(has_wrong_name(cluster.node(2), "report"));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_waiting_node_a_move_and_a_removal_continue_once_the_sides_agree() {
    let mut cluster = Cluster::of(3).await;
    let alice = named_user(&cluster).await;
    start_dispute_during_a_move(&cluster).await;
    // Node 2 keeps its log, from which it later builds a sound replica.
    cluster.node(2).stop().await;
    cluster.node(1).stop().await;
    fs::write(cluster.node(1).data_dir().join("compaction"), "").unwrap();
    cluster.node(1).restart_unobserved();
    cluster.node(1).log.wait_for("deleted data was purged").await;
    tokio::join!(cluster.node(1).wait_until_ready(), cluster.node(3).restart());
    cluster.add_node().await;
    cluster.remove_node(1, 2).await;
    expect_dispute(&cluster).await;
    fs::remove_dir_all(cluster.node(2).data_dir().join("state")).unwrap();
    cluster.node(2).restart_unobserved();
    cluster
        .status_when(1, "node 2 has left", |status| {
            status.is_healthy() && status.id_of(2).is_none()
        })
        .await;
    expect_right_name(&cluster, &alice, &[1, 3, 4]).await;
    wait_until_in(cluster.node(1), 1).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_planner_keeps_both_sides_until_the_repair() {
    let cluster = Cluster::of(3).await;
    let alice = named_user(&cluster).await;
    start_dispute(&cluster).await;
    return_after_a_purge(&cluster).await;
    cluster.set_replicas(1, 1).await.expect_ok(200);
    let has_shrunk =
        |status: &Status| [0, 2, 3].iter().all(|shard| status.voters_of(*shard).len() == 1);
    let status = cluster.status_when(1, "the other shards have one voter", has_shrunk).await;
    assert_eq!(status.voters_of(1).len(), 3);
    cluster.repair(1, 1, Some(1)).run().await.expect_success();
    cluster.status_when(1, "shard 1 has one voter", |status| status.voters_of(1).len() == 1).await;
    expect_repaired(&cluster, &alice).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_operator_can_keep_a_replica_without_a_vote_also_of_the_first_shard() {
    let cluster = Cluster::of(2).await;
    let alice = named_user(&cluster).await;
    cluster.node(1).stop().await;
    damage::change_replicas(cluster.node(1), 1, cluster.shards()).await;
    cluster.node(1).restart().await;
    expect_dispute(&cluster).await;
    for shard in 0..2 {
        cluster.repair(1, shard, Some(2)).run().await.expect_success();
        assert!(
            cluster.node(1).data_dir().join(format!("snapshots/shard-{shard}.report")).exists()
        );
    }
    expect_repaired(&cluster, &alice).await;
    cluster.wait_until_balanced().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_recovery_ends_the_dispute_with_a_lost_node() {
    let cluster = Cluster::of(3).await;
    let alice = named_user(&cluster).await;
    start_dispute(&cluster).await;
    cluster.status_when(2, "both sides have the dispute", |status| status.warns(DISPUTE)).await;
    cluster.node(2).stop().await;
    let of_stopped = cluster.recover(2, &[]).and("--json").run().await.event("survived");
    let dispute = json!({ "shard": 1, "sides": ["node-1", "node-2"], "losers": ["node-1"] });
    assert_eq!(of_stopped["disputes"], json!([dispute]));
    let report = cluster.recover(1, &[2, 3]).run().await.expect_success().stdout;
    assert!(report.contains(DISPUTE) && report.contains("dispute against node-2"), "{report}");
    cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
    assert!(alice.log_in().await.me().await.text.contains(RIGHT));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_dispute_refuses_moves_and_marks_backups_and_spares_the_last_earlier_one() {
    let store = tempfile::tempdir().unwrap();
    let directory = ("backup.directory", store.path().to_str().unwrap());
    let cluster =
        Cluster::with(3, &[directory, ("backup.interval", "1s"), ("backup.keep", "1")]).await;
    let alice = named_user(&cluster).await;
    let first = cluster.node(1);
    Tenant::create(first, "acme", 2).await;
    let key = first.keys().recovery.unwrap();
    let stored = || {
        let files = fs::read_dir(store.path()).unwrap().map(|entry| entry.unwrap().path());
        BTreeSet::from_iter(
            files.filter(|file| file.extension().is_some_and(|end| end == "backup")),
        )
    };
    let check = |file| Backup { file, key: key.clone() }.restore(first.directory()).and("--check");
    wait::until("a scheduled backup exists", async || stored().pop_first()).await;
    start_dispute(&cluster).await;

    start_move(first, "default", 2).await.expect_error(409, "shard_disputed");
    start_move(first, "acme", 1).await.expect_error(409, "shard_disputed");
    start_move(first, "acme", 3).await.expect_ok(202);
    let backup = Backup::of_tenant(first, "default").await;
    let replace = backup.restore_tenant(first, "default").and("--replace");
    replace.run().await.expect_failure(1, "janua cluster repair 1");
    let file = first.directory().join("disputed");
    let of_tenant = backup.restore(first.directory()).and("--check");
    let taken = Janua::command(["backup"]).and(&file).against(first).run().await.expect_success();
    assert!(taken.stdout.contains("shard 1 is disputed"), "{}", taken.stdout);
    for command in [check(file), of_tenant] {
        assert_eq!(command.run().await.expect_success().json()["disputed"], json!([1]));
    }
    let mut seen = BTreeSet::new();
    let spared = wait::until("later backups have replaced each other", async || {
        let mut now = stored();
        seen.extend(now.clone());
        now.pop_first().filter(|_| seen.len() > 4 && now.len() == 1)
    })
    .await;
    assert_eq!(check(spared.clone()).run().await.expect_success().json()["disputed"], json!([]));

    // The two sides are the only voters that run.
    cluster.repair(2, 1, Some(1)).run().await.expect_success();
    expect_right_name(&cluster, &alice, &[1, 2]).await;
    cluster.move_default_tenant(1, 2).await;
    wait::until("the spared backup is removed", async || (!spared.exists()).then_some(())).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_cluster_that_grew_by_snapshots_repairs_a_bad_replica_without_a_command() {
    let mut cluster = Cluster::of(1).await;
    damage::purge_log(cluster.node(1)).await;
    cluster.add_node().await;
    cluster.add_node().await;
    cluster.wait_until_balanced().await;
    for node in &cluster.nodes()[1..] {
        let witnesses = || node.log.text().matches("has become a witness").count() as u64;
        wait::until("the copies are witnesses", async || {
            (witnesses() >= cluster.shards()).then_some(())
        })
        .await;
    }
    let alice = named_user(&cluster).await;
    falsify(&cluster, 1).await;
    wait::until("the bad replica is deleted", async || {
        has_wrong_name(cluster.node(1), "report").then_some(())
    })
    .await;
    expect_repaired(&cluster, &alice).await;
}
