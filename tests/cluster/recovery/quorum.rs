//! `janua cluster recover` in a running cluster.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use futures::future::join_all;
use janua_tests::cluster::{Cluster, Status, is_ready};
use janua_tests::command::{Backup, Janua};
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::json;

use super::{Tenant, listed};

const SHARDS: u64 = 8;

/// A cluster with a tenant in each shard but the first. The ids of its nodes are their numbers.
struct Scene {
    cluster: Cluster,
    tenants: Vec<Tenant>,
    /// Status before the loss.
    status: Status,
}

impl Scene {
    async fn of(nodes: usize) -> Self {
        Self::within(Cluster::with_setup(nodes, SHARDS, Box::new(Node::prepare)).await).await
    }

    async fn within(cluster: Cluster) -> Self {
        let tenants = Tenant::in_each_shard(&cluster).await;
        let status = cluster.wait_until_replicated().await;
        Self { cluster, tenants, status }
    }

    fn voters_of(&self, shard: u64) -> Vec<usize> {
        self.status.voters_of(shard).into_iter().map(|id| id as usize).collect()
    }

    fn has_quorum(&self, shard: u64, lost: &[usize]) -> bool {
        self.voters_of(shard).iter().filter(|voter| !lost.contains(voter)).count() >= 2
    }

    /// Returns two nodes whose loss takes the quorum of some shard, and that of shard 0 as requested.
    fn pair(&self, has_first_shard: bool) -> [usize; 2] {
        let count = self.cluster.nodes().len();
        let mut pairs =
            (1..=count).flat_map(|one| (one + 1..=count).map(move |other| [one, other]));
        let fits = |lost: &[usize; 2]| {
            self.has_quorum(0, lost) != has_first_shard
                && (1..SHARDS).any(|shard| !self.has_quorum(shard, lost))
        };
        pairs.find(fits).expect("a pair")
    }

    /// Kills nodes; returns the numbers of the others.
    fn kill(&self, lost: &[usize]) -> Vec<usize> {
        lost.iter().for_each(|number| self.cluster.node(*number).kill_9());
        (1..=self.cluster.nodes().len()).filter(|number| !lost.contains(number)).collect()
    }

    /// Checks that each user logs in at each node, and that only tenants without a quorum have lost their sessions.
    async fn expect_recovered(&self, remaining: &[usize], lost: &[usize]) {
        for node in remaining.iter().map(|number| self.cluster.node(*number)) {
            for tenant in &self.tenants {
                tenant.log_in(node).await.expect_ok(200);
                tenant.me(node).await.expect_http(if self.has_quorum(tenant.shard, lost) {
                    200
                } else {
                    401
                });
            }
            assert_eq!(listed(node, "active").await.expect("a list").len(), self.tenants.len() + 1);
        }
        let members = remaining.iter().map(|number| *number as u64).collect::<BTreeSet<_>>();
        self.cluster
            .status_when(remaining[0], "the remaining nodes are healthy", |status| {
                status.is_healthy() && status.nodes("member") == members
            })
            .await;
    }
}

async fn survives_the_loss_of_two(nodes: usize, has_first_shard: bool) {
    let scene = Scene::of(nodes).await;
    let cluster = &scene.cluster;
    let lost = scene.pair(has_first_shard);
    let remaining = scene.kill(&lost);
    let coordinator = *remaining.last().expect("a remaining node");
    let (intact, affected): (Vec<_>, Vec<_>) =
        scene.tenants.iter().partition(|tenant| scene.has_quorum(tenant.shard, &lost));
    let without_quorum: BTreeSet<u64> =
        (0..SHARDS).filter(|shard| !scene.has_quorum(*shard, &lost)).collect();

    let is_over = Cell::new(false);
    let other_tenants_work = async {
        let mut users = 0..;
        while !is_over.get() && !intact.is_empty() {
            for (tenant, number) in intact.iter().zip(remaining.iter().cycle()) {
                tenant.me(cluster.node(*number)).await.expect_ok(200);
                let name = format!("user-{}", users.next().expect("a number"));
                tenant.post(cluster.node(*number), "/auth/register", &name).await.expect_ok(201);
                // Limits the load of this client; the test does not wait for anything here.
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
    };
    let the_operator_recovers = async {
        wait::until("the leases have ended", async || {
            (affected[0].me(cluster.node(coordinator)).await.status == 503).then_some(())
        })
        .await;
        for number in remaining.iter().filter(|_| !intact.is_empty()) {
            cluster.node(*number).wait_until_ready().await;
        }
        let report = cluster.recover(coordinator, &[]).and("--json").run().await;
        assert_eq!(report.code, Some(2), "{report:?}");
        let report = report.event("report");
        assert_eq!(report["unreachable"], json!(lost.map(|number| format!("node-{number}"))));
        let shards = report["shards"].as_array().expect("shards");
        assert_eq!(
            BTreeSet::from_iter(shards.iter().map(|loss| loss["shard"].as_u64().expect("a shard"))),
            without_quorum
        );
        assert!(
            shards.iter().all(|loss| loss["lastTime"].is_string() && loss["node"].is_string()),
            "{report}"
        );
        assert!(affected.iter().all(|tenant| report.to_string().contains(&tenant.id)), "{report}");
        cluster.recover(coordinator, &lost).run().await.expect_success();
        is_over.set(true);
    };
    tokio::join!(other_tenants_work, the_operator_recovers);
    scene.expect_recovered(&remaining, &lost).await;

    let returning = lost.map(|number| cluster.node(number));
    returning.iter().for_each(|node| node.restart_unobserved());
    for node in returning {
        assert_eq!(node.wait_for_exit().await, Some(1));
        assert!(node.log.text().contains("has been removed from the cluster"));
    }
    let repeated = cluster.recover(remaining[0], &lost).run().await.expect_success();
    assert!(repeated.stdout.contains("Nothing is left to recover"), "{repeated:?}");
    scene.expect_recovered(&remaining, &lost).await;
    Tenant::create(cluster.node(coordinator), "later", affected[0].shard).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn three_nodes_survive_the_loss_of_two_with_shard_0() {
    survives_the_loss_of_two(3, true).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn four_nodes_survive_the_loss_of_two() {
    survives_the_loss_of_two(4, false).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn four_nodes_survive_the_loss_of_two_with_shard_0() {
    survives_the_loss_of_two(4, true).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn six_nodes_survive_the_loss_of_two() {
    survives_the_loss_of_two(6, false).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn six_nodes_survive_the_loss_of_two_with_shard_0() {
    survives_the_loss_of_two(6, true).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn nine_nodes_survive_the_loss_of_two() {
    survives_the_loss_of_two(9, false).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn nine_nodes_survive_the_loss_of_two_with_shard_0() {
    survives_the_loss_of_two(9, true).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_remaining_nodes_serve_after_a_restart_and_only_the_right_list_is_accepted() {
    let scene = Scene::of(4).await;
    let cluster = &scene.cluster;
    let lost = scene.pair(true);
    let remaining = scene.kill(&lost);
    join_all(remaining.iter().map(|number| cluster.node(*number).restart())).await;
    for node in remaining.iter().map(|number| cluster.node(*number)) {
        for tenant in scene.tenants.iter().filter(|tenant| scene.has_quorum(tenant.shard, &lost)) {
            tenant.me(node).await.expect_ok(200);
            tenant.log_in(node).await.expect_ok(200);
        }
        assert!(is_ready(&node.api).await);
    }
    let printed =
        Janua::command(["cluster", "status"]).against(cluster.node(remaining[0])).run().await;
    assert!(printed.stdout.contains("janua cluster recover"), "{printed:?}");
    let report = cluster.recover(remaining[0], &[]).run().await;
    assert!(
        report.stdout.contains(&format!("--yes --lost node-{},node-{}", lost[0], lost[1])),
        "{report:?}"
    );
    for (list, problem) in [
        (vec![lost[0]], format!("no answer from node-{}", lost[1])),
        (vec![lost[0], lost[1], remaining[1]], format!("node-{} still responds", remaining[1])),
        (vec![lost[0], lost[1], 7], "the cluster has no node node-7".into()),
    ] {
        cluster.recover(remaining[0], &list).run().await.expect_failure(1, &problem);
    }
    // Nothing has changed, so the nodes can return.
    join_all(lost.iter().map(|number| cluster.node(*number).restart())).await;
    for tenant in &scene.tenants {
        tenant.me(cluster.node(lost[0])).await.expect_ok(200);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_replacement_waits_while_the_old_node_could_restore_a_quorum() {
    let mut scene = Scene::of(4).await;
    let lost = scene.pair(false);
    let member = scene.kill(&lost)[0];
    let setup = scene.cluster.next_node();
    let cluster = &scene.cluster;
    let affected = scene.tenants.iter().find(|tenant| !scene.has_quorum(tenant.shard, &lost));
    let affected = affected.expect("a tenant without a quorum");
    wait::until("the quorum is lost", async || {
        (affected.me(cluster.node(member)).await.status == 503).then_some(())
    })
    .await;

    let replacement = setup
        .with("node.name", format!("node-{}", lost[0]))
        .with("cluster.join", &cluster.addresses()[member - 1])
        .with_flag("--replace")
        .start_unobserved();
    replacement.log.wait_for("cannot be replaced while one of its shards has no quorum").await;

    // With the other node, the shards have a quorum again, so the replacement costs no session.
    cluster.node(lost[1]).restart().await;
    replacement.wait_until_ready().await;
    affected.me(&replacement).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_recovery_is_completed_although_its_node_is_killed_at_each_step() {
    let scene = Scene::of(4).await;
    let cluster = &scene.cluster;
    let lost = scene.pair(true);
    let remaining = scene.kill(&lost);
    let coordinator = cluster.node(remaining[0]);
    for step in [
        "the operator recovers the cluster",
        "the lost nodes are banned",
        "a shard continues from its best replica",
        "the removal of the lost nodes is recorded",
        "a shard continues from its best replica",
    ] {
        let count = || coordinator.log.text().matches(step).count();
        let before = count();
        let mut command = cluster.recover(remaining[0], &lost).start(coordinator.directory());
        wait::until(step, async || {
            (count() > before || command.wait_for_exit_within(Duration::ZERO).await.is_some())
                .then_some(())
        })
        .await;
        coordinator.restart().await;
    }
    cluster.recover(remaining[0], &lost).run().await.expect_success();
    scene.expect_recovered(&remaining, &lost).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn tenants_without_any_replica_are_lost_and_keep_their_names() {
    let scene = Scene::of(4).await;
    let cluster = &scene.cluster;
    // The last node never had the replicas that stay on the first three.
    let lost = vec![1, 2, 3];
    let shard = (1..SHARDS).find(|shard| scene.voters_of(*shard) == lost).unwrap();
    let number = scene.kill(&lost)[0];
    let node = cluster.node(number);
    let recovered = cluster.recover(number, &lost).run().await.expect_success();
    assert!(recovered.stdout.contains(&format!("shard {shard}: NO DATA REMAINS")), "{recovered:?}");
    let (gone, kept): (Vec<_>, Vec<_>) =
        scene.tenants.iter().partition(|tenant| scene.voters_of(tenant.shard) == lost);
    for tenant in kept {
        tenant.log_in(node).await.expect_ok(200);
    }
    let ids = listed(node, "lost").await.unwrap();
    let id = &gone[0].id;
    assert!(gone.iter().all(|tenant| ids.contains(&tenant.id)), "{ids:?}");
    assert!(
        gone[0].log_in(node).await.expect_error(503, "service_unavailable").text.contains("lost")
    );
    let sign_out = Janua::command(["tenant", "sign-out", id]).against(node);
    sign_out.run().await.expect_failure(1, "restore or delete it");
    cluster.status_when(number, "the status names the tenant", |status| status.warns(id)).await;
    let backup = Backup::of(node, node.directory()).await;
    let setup = Node::prepare().with("cluster.shards", SHARDS);
    let checked = backup.restore(&setup.data_dir()).and("--check").run().await;
    let named = checked.expect_success().event("checked")["lost"].clone();
    assert_eq!(
        serde_json::from_value::<BTreeSet<String>>(named).unwrap(),
        BTreeSet::from_iter(ids.clone())
    );
    backup.restore(&setup.data_dir()).run().await.expect_success();
    assert_eq!(listed(&setup.start().await, "lost").await, Some(ids));
    let path = format!("/admin/tenants/{id}");
    assert_eq!(
        node.operator(Method::GET, &path, None).await.expect_ok(200).data()["status"],
        "lost"
    );
    node.operator(Method::POST, "/admin/tenants", Some(json!({ "slug": id })))
        .await
        .expect_http(409);
    Janua::command(["tenant", "delete", id]).against(node).run().await.expect_success();
    Tenant::create(node, id, shard).await.log_in(node).await.expect_ok(200);

    // A lost machine joins with an empty directory, and gets an id that no node ever had.
    let returning = cluster.node(*lost.last().unwrap());
    fs::remove_dir_all(returning.data_dir()).unwrap();
    returning
        .restart_with(&["--set", &format!("cluster.join={}", cluster.addresses()[number - 1])])
        .await;
    let status = cluster
        .status_when(number, "it is a member", |status| status.nodes("member").len() == 2)
        .await;
    assert!(status.id_of(*lost.last().unwrap()) > Some(4));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn old_backups_stay_until_the_lost_tenants_are_restored() {
    let store = tempfile::tempdir().unwrap();
    let directory = store.path().display().to_string();
    let setup = move || {
        Node::prepare()
            .with("backup.directory", &directory)
            .with("backup.interval", "1s")
            .with("backup.keep", 1)
    };
    let scene = Scene::within(Cluster::with_setup(4, SHARDS, Box::new(setup)).await).await;
    let node = scene.cluster.node(4);
    let lost = [1, 2, 3];
    let stored = || {
        let files = fs::read_dir(store.path()).unwrap().map(|entry| entry.unwrap().path());
        BTreeSet::from_iter(
            files.filter(|file| file.extension().is_some_and(|end| end == "backup")),
        )
    };
    let key = scene.cluster.node(1).keys().recovery.unwrap();
    // Earlier backups may lack the tenants.
    Janua::command(["backup", "--scheduled"]).against(node).run().await.expect_success();
    scene.kill(&lost);
    let backup = Backup { file: stored().pop_last().unwrap(), key };
    scene.cluster.recover(4, &lost).run().await.expect_success();
    wait::until("later backups accumulate", async || (stored().len() > 3).then_some(())).await;

    for id in listed(node, "lost").await.unwrap() {
        backup.restore_tenant(node, &id).run().await.expect_success();
    }
    for tenant in &scene.tenants {
        tenant.log_in(node).await.expect_ok(200);
    }
    wait::until("the backup is removed", async || (!backup.file.exists()).then_some(())).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_replacement_takes_a_lost_name_during_the_recovery() {
    let cluster = Cluster::of(3).await;
    cluster.wait_until_replicated().await;
    let replaced = cluster.node(3);
    cluster.node(2).kill_9();
    replaced.kill_9();
    fs::remove_dir_all(replaced.data_dir()).unwrap();
    let recover = async || cluster.recover(1, &[2, 3]).run().await.expect_success();
    let replace = async {
        cluster.node(1).log.wait_for("the removal of the lost nodes is recorded").await;
        replaced.restart().await;
    };
    tokio::join!(recover(), replace);
    assert!(recover().await.stdout.contains("Nothing is left to recover"));
    let has_joined = |status: &Status| status.is_healthy() && status.id_of(3) > Some(3);
    cluster.status_when(1, "the replacement is a member", has_joined).await;
}
