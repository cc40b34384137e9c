//! Operations that run during each other. docs/internals/long-runs.md has the table of all pairs.

use std::cell::Cell;

use janua_tests::cluster::{Cluster, Status};
use janua_tests::command::{Backup, Janua};
use janua_tests::restored_tenant::expect_valid_audit_log;
use janua_tests::{Node, damage, wait};

use super::Tenant;

/// A cluster in which one tenant moves, and another one is restored. Commands go to node 1.
struct Scene {
    cluster: Cluster,
    moved: Tenant,
    restored: Tenant,
}

impl Scene {
    async fn of(nodes: usize, settings: &[(&str, &str)]) -> Self {
        let cluster = Cluster::with(nodes, settings).await;
        let moved = Tenant::create(cluster.node(1), "moved", 1).await;
        let restored = Tenant::create(cluster.node(1), "restored", 2).await;
        cluster.wait_until_replicated().await;
        Self { cluster, moved, restored }
    }

    /// Repeats moves, restores and backups, all at once, until the event is over. Then checks the cluster, and a backup from
    /// the middle of that time. A command may only fail with its remedy.
    async fn work_during(&self, event: impl Future<Output = ()>) {
        let node = self.cluster.node(1);
        let is_over = Cell::new(false);
        let key = Backup::of(node, node.directory()).await.key;
        let file = |round: usize| node.directory().join(format!("backup-{round}"));
        let of_tenant = Backup::of_tenant(node, "restored").await;
        self.restored.post(node, "/auth/register", "late").await.expect_ok(201);
        let move_on = |round: usize| {
            Janua::command(["tenant", "move", "moved", "--shard", ["2", "3", "1"][round % 3]])
                .against(node)
        };
        let restore =
            |_: usize| of_tenant.restore_tenant(node, "restored").and("--replace").and("--no-save");
        let back_up = |round: usize| Janua::command(["backup"]).and(file(round)).against(node);
        let event = async {
            event.await;
            is_over.set(true);
        };
        let (backups, ..) = tokio::join!(
            repeat(&is_over, back_up),
            repeat(&is_over, move_on),
            repeat(&is_over, restore),
            event
        );

        self.cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
        self.moved.me(node).await.expect_ok(200);
        self.restored.post(node, "/auth/login", "late").await.expect_http(401);
        let setup = Node::prepare().with("bootstrap.operator_token", node.keys().operator);
        let setup = setup.with("cluster.shards", self.cluster.shards());
        let backup = Backup { file: file(backups / 2), key };
        backup.restore(&setup.data_dir()).run().await.expect_success();
        for node in [node, &setup.start().await] {
            for tenant in [&self.moved, &self.restored] {
                tenant.log_in(node).await.expect_ok(200);
                expect_valid_audit_log(node, &tenant.id).await;
            }
        }
    }
}

/// Repeats a command until it succeeds after the event. Returns the number of successes.
async fn repeat(is_over: &Cell<bool>, command: impl Fn(usize) -> Janua) -> usize {
    let successes = Cell::new(0);
    wait::until("a command succeeds after the event", async || {
        let done = command(successes.get()).run().await;
        if done.code != Some(0) {
            assert!(done.stderr.contains("`janua cluster "), "{done:?}");
            return None;
        }
        successes.set(successes.get() + 1);
        is_over.get().then_some(successes.get())
    })
    .await
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn moves_restores_and_backups_run_during_snapshots_and_the_removal_of_two_nodes() {
    let scene = Scene::of(5, &[("storage.snapshot_log_bytes", "16384")]).await;
    let cluster = &scene.cluster;
    let has_shrunk =
        |status: &Status| status.nodes("member").len() == 3 && status.nodes("draining").is_empty();
    let removals = async {
        wait::until("each shard has a snapshot", async || {
            let has_snapshot = |shard: u64| {
                let file = format!("snapshots/shard-{shard}.snapshot");
                cluster.nodes().iter().any(|node| node.data_dir().join(&file).exists())
            };
            (1..cluster.shards()).all(has_snapshot).then_some(())
        })
        .await;
        cluster.remove_node(1, 4).await;
        cluster.remove_node(1, 5).await;
        cluster.status_when(1, "both nodes have left", has_shrunk).await;
    };
    scene.work_during(removals).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn moves_restores_and_backups_run_during_the_repair_of_several_shards() {
    let scene = Scene::of(3, &[]).await;
    let cluster = &scene.cluster;
    let third = scene.cluster.node(3);
    third.stop().await;
    damage::change_replicas(third, 3, cluster.shards()).await;
    let repairs = async {
        third.restart().await;
        wait::until("the bad replicas are rebuilt", async || {
            (third.metric("janua_replicas_rebuilt_total").await? >= 3.0).then_some(())
        })
        .await;
    };
    scene.work_during(repairs).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_that_is_being_removed_keeps_the_last_copies_through_a_recovery() {
    let Scene { cluster, moved, .. } = Scene::of(3, &[]).await;
    let node = cluster.node(1);
    let remove = || Janua::command(["cluster", "remove", "node-1"]).against(node);
    // The removal waits for this node.
    cluster.node(2).kill_9();
    cluster
        .status_when(1, "the node is missed", |status| status.warns("node-2 is unreachable"))
        .await;
    remove().and("--force").and("--no-wait").run().await.expect_success();
    cluster.status_when(1, "it is leaving", |status| status.nodes("draining").contains(&1)).await;
    cluster.node(3).kill_9();
    cluster.recover(1, &[2, 3]).run().await.expect_success();
    moved.log_in(node).await.expect_ok(200);
    remove().and("--cancel").run().await.expect_success();
    cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_restore_continues_with_the_target_of_a_move_that_source_and_registry_lack() {
    let Scene { cluster, moved, .. } = Scene::of(1, &[]).await;
    let node = cluster.node(1);
    let setup = Node::prepare().with("cluster.shards", cluster.shards());
    let earlier = Backup::of(node, node.directory()).await;
    Janua::command(["tenant", "move", "moved", "--shard", "2"])
        .against(node)
        .run()
        .await
        .expect_success();
    moved.post(node, "/auth/register", "bob").await.expect_ok(201);
    let backup = Backup { file: node.directory().join("later"), key: earlier.key.clone() };
    Janua::command(["backup"]).and(&backup.file).against(node).run().await.expect_success();

    backup.take_shards_from(&earlier, &[0, 1]);
    backup.restore(&setup.data_dir()).run().await.expect_success();
    moved.post(&setup.start().await, "/auth/login", "bob").await.expect_ok(200);
}
