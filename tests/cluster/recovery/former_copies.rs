//! The former copy of a moved tenant stays until no recovery and no backup can need it.

use std::fs;
use std::time::Duration;

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN, Status};
use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use janua_tests::restored_tenant::expect_valid_audit_log;
use janua_tests::{Node, SeededRandom, wait};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Tenant, listed};

const SOURCE: u64 = 1;
const TARGET: u64 = 2;
const PATH: &str = "/admin/tenants/acme";
const MOVE_WAITS: &str = "cancel the move with `janua tenant move acme --shard 2`";
const BACKUP_HOLDS: &str = "former copy of tenant acme in shard 1 waits for the end of backup";

/// A cluster with the tenant `acme`. The ids of its nodes are their numbers.
struct Scene {
    cluster: Cluster,
    acme: Tenant,
    /// A node that keeps running, and has a replica of the source.
    entry: usize,
    /// The voters of the target. The first is no voter of the source, if there is such a node.
    voters: Vec<usize>,
}

impl Scene {
    /// Frequent snapshots purge the log that a backup reads, and make the backup larger than its buffers.
    async fn of(nodes: usize) -> Self {
        let setup =
            || Node::prepare().with_fault_injection().with("storage.snapshot_log_bytes", 10_000);
        let cluster = Cluster::with_setup(nodes, 3, Box::new(setup)).await;
        let acme = Tenant::create(cluster.node(1), "acme", SOURCE).await;
        let status = cluster.wait_until_replicated().await;
        let [source, mut voters] = [SOURCE, TARGET]
            .map(|shard| Vec::from_iter(status.voters_of(shard).into_iter().map(|id| id as usize)));
        voters.sort_by_key(|voter| source.contains(voter));
        let entry = source.into_iter().find(|node| !voters.contains(node)).unwrap_or(nodes);
        Self { cluster, acme, entry, voters }
    }

    /// Moves the tenant while the first voter of the target is down.
    async fn with_absent_voter(nodes: usize) -> Self {
        let scene = Self::of(nodes).await;
        scene.absent().kill_9();
        scene.move_to(TARGET).await;
        scene
            .wait_for_warning(&format!("run `janua cluster remove node-{}`", scene.voters[0]))
            .await;
        scene
    }

    /// Moves the tenant during a download that nobody reads, and starts the move back.
    async fn with_stalled_backup(nodes: usize) -> (Self, Backup, reqwest::Response) {
        let scene = Self::of(nodes).await;
        let node = scene.cluster.node(1);
        let mut random = SeededRandom::from_seed(1);
        let users = (0..3000).map(|number| {
            let email = format!("user-{number}@example.com");
            json!({ "email": email, "metadata": { "note": random.letters(1000) } }).to_string()
                + "\n"
        });
        let import = node
            .server(Method::POST, "/users/import")
            .header("Content-Type", "application/x-ndjson");
        answer(import.body(String::from_iter(users))).await.expect_ok(200);
        let backup = Backup::of(node, node.directory()).await;
        let download = scene.start_download().await;
        scene.move_to(TARGET).await;
        scene.wait_for_warning(BACKUP_HOLDS).await;
        scene.start_move_back().await;
        (scene, backup, download)
    }

    /// The small window keeps the backup out of the buffers of the connection.
    async fn start_download(&self) -> reqwest::Response {
        let client = reqwest::Client::builder()
            .no_proxy()
            .http2_prior_knowledge()
            .http2_initial_stream_window_size(4096);
        let request =
            self.node().api.request(Method::GET, "/admin/backup").bearer_auth(OPERATOR_TOKEN);
        let response =
            client.build().expect("a client").execute(request.build().expect("a request")).await;
        response.and_then(reqwest::Response::error_for_status).expect("a download")
    }

    fn node(&self) -> &Node {
        self.cluster.node(self.entry)
    }

    fn absent(&self) -> &Node {
        self.cluster.node(self.voters[0])
    }

    async fn start_move(&self, shard: u64) -> Value {
        let path = format!("{PATH}/move");
        let body = json!({ "shard": shard });
        self.node().operator(Method::POST, &path, Some(body)).await.expect_ok(202).data().clone()
    }

    async fn move_to(&self, shard: u64) {
        self.start_move(shard).await;
        self.wait_until_in(shard).await;
    }

    async fn start_move_back(&self) {
        self.start_move(SOURCE).await;
        self.wait_for_warning(MOVE_WAITS).await;
        self.acme.log_in(self.node()).await.expect_ok(200);
    }

    async fn wait_until_in(&self, shard: u64) {
        wait::until("the tenant has moved", async || {
            (self.node().operator(Method::GET, PATH, None).await.data()["shard"] == shard)
                .then_some(())
        })
        .await;
    }

    async fn wait_for_warning(&self, text: &str) {
        self.cluster.status_when(self.entry, text, |status| status.warns(text)).await;
    }

    fn is_erased(&self) -> bool {
        self.cluster
            .nodes()
            .iter()
            .any(|node| node.log.text().contains("a former copy of a tenant is erased"))
    }

    async fn wait_until_erased(&self) {
        wait::until("the former copy is erased", async || self.is_erased().then_some(())).await;
        let is_quiet = |status: &Status| !status.warns("former copy");
        self.cluster.status_when(self.entry, "nothing waits", is_quiet).await;
    }

    /// Loses the voters that have the moved tenant, and recovers the cluster with the one that has missed the move.
    async fn expect_return_to_the_former_copy(&self) {
        let node = self.node();
        let lost = &self.voters[1..];
        self.acme.post(node, "/auth/register", "bob").await.expect_ok(201);
        lost.iter().for_each(|number| self.cluster.node(*number).kill_9());
        self.absent().restart_unobserved();
        let report = wait::until("the remaining nodes answer", async || {
            let report =
                self.cluster.recover(self.entry, &[]).and("--json").run().await.event("report");
            (report["unreachable"].as_array()?.len() == lost.len()).then_some(report)
        })
        .await;
        let former = &report["formerCopies"][0];
        assert!(former["tenant"] == "acme" && former["time"].is_string(), "{report}");
        let recovered = self.cluster.recover(self.entry, lost).run().await.expect_success();
        assert!(recovered.stdout.contains("Tenant acme goes back"), "{recovered:?}");
        for node in [node, self.absent()] {
            node.wait_until_ready().await;
            self.acme.log_in(node).await.expect_ok(200);
            self.acme.me(node).await.expect_http(401);
            self.acme.post(node, "/auth/login", "bob").await.expect_http(401);
            assert_eq!(listed(node, "lost").await, Some(Vec::new()));
        }
        expect_valid_audit_log(node, "acme").await;
        self.move_to(TARGET).await;
        self.acme.log_in(node).await.expect_ok(200);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_tenant_returns_to_its_former_copy_if_the_voters_with_the_new_one_are_lost() {
    let scene = Scene::with_absent_voter(4).await;
    // Longer than the minimum time for which a copy is kept.
    tokio::time::sleep(Duration::from_secs(22)).await;
    assert!(!scene.is_erased());
    scene.expect_return_to_the_former_copy().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_tenant_that_returns_to_a_shard_with_a_quorum_ends_only_its_own_sessions() {
    let mut scene = Scene::of(5).await;
    let neighbour = Tenant::create(scene.node(), "neighbour", SOURCE).await;
    // The absent voter belongs to both shards, so the source loses one voter at most.
    scene.voters.reverse();
    scene.absent().kill_9();
    scene.move_to(TARGET).await;
    scene.expect_return_to_the_former_copy().await;
    neighbour.me(scene.node()).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_move_back_and_a_restore_wait_until_the_absent_voter_returns() {
    let scene = Scene::with_absent_voter(3).await;
    let backup = Backup::of_tenant(scene.node(), "acme").await;
    let restore = || backup.restore_tenant(scene.node(), "acme").and("--replace").and("--no-save");
    let refused = restore().run().await;
    assert!(
        refused.code != Some(0) && refused.stderr.contains("janua cluster status"),
        "{refused:?}"
    );
    assert!(!refused.stderr.contains("being moved"), "{refused:?}");
    scene.start_move_back().await;
    scene.absent().restart().await;
    scene.wait_until_in(SOURCE).await;
    scene.acme.me(scene.absent()).await.expect_ok(200);
    restore().run().await.expect_success();
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_operator_cancels_a_move_back_and_frees_the_copy_by_removing_the_dead_voter() {
    let scene = Scene::with_absent_voter(4).await;
    scene.start_move_back().await;
    assert_eq!(scene.start_move(TARGET).await["movingTo"], Value::Null);
    let remove = Janua::command(["cluster", "remove", &format!("node-{}", scene.voters[0])]);
    remove.against(scene.node()).run().await.expect_success();
    scene.wait_until_erased().await;
    scene.acme.me(scene.node()).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_purge_erases_the_former_copy_although_a_voter_is_absent() {
    let scene = Scene::with_absent_voter(3).await;
    scene.node().operator(Method::DELETE, &format!("{PATH}?purge=true"), None).await.expect_ok(200);
    scene.wait_until_erased().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_slow_backup_contains_a_tenant_that_moves_away_and_back_and_a_later_one_holds_nothing() {
    let (scene, backup, download) = Scene::with_stalled_backup(1).await;
    let _later = scene.start_download().await;
    fs::write(&backup.file, download.bytes().await.unwrap()).unwrap();
    scene.wait_until_in(SOURCE).await;

    let setup = Node::prepare().with("cluster.shards", 3);
    let checked = backup.restore(&setup.data_dir()).and("--check").run().await;
    assert_eq!(checked.expect_success().event("checked")["lost"], json!([]));
    backup.restore(&setup.data_dir()).run().await.expect_success();
    let restored = setup.start().await;
    assert_eq!(listed(&restored, "active").await.unwrap(), ["acme", "default"]);
    scene.acme.log_in(&restored).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_stopped_reader_frees_the_former_copy() {
    let (scene, _, download) = Scene::with_stalled_backup(1).await;
    drop(download);
    scene.wait_until_in(SOURCE).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_fails_once_its_reader_has_stalled_for_five_minutes() {
    let (scene, _, download) = Scene::with_stalled_backup(3).await;
    // A single node would not accept the jump of its clock.
    for node in scene.cluster.nodes() {
        node.faults().set_clock_ahead(Duration::from_secs(300));
    }
    scene.wait_until_in(SOURCE).await;
    assert!(download.bytes().await.is_err());
    let history = scene.node().operator(Method::GET, "/admin/backups", None).await;
    assert!(history.text.contains("stalled for five minutes"), "{}", history.text);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_restore_whose_target_precedes_a_move_continues_with_the_former_copy() {
    let scene = Scene::of(1).await;
    let node = scene.node();
    let earlier = Backup::of(node, node.directory()).await;
    let backup = Backup { file: node.directory().join("later"), key: earlier.key.clone() };
    let setup = Node::prepare().with("cluster.shards", 3);
    Tenant::create(node, "later", TARGET).await;
    scene.move_to(TARGET).await;
    fs::write(&backup.file, scene.start_download().await.bytes().await.unwrap()).unwrap();

    backup.take_shards_from(&earlier, &[TARGET as usize]);
    backup.restore(&setup.data_dir()).run().await.expect_success();
    let restored = setup.start().await;
    scene.acme.log_in(&restored).await.expect_ok(200);
    scene.acme.me(&restored).await.expect_http(401);
    assert_eq!(listed(&restored, "lost").await.unwrap(), ["later"]);
}
