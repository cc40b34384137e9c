//! Three nodes with their programs, and the work of their operator.

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use janua_base::version::{NEWEST, RELEASED};
use janua_tests::cluster::{Cluster, Status};
use janua_tests::issuer::Issuer;
use janua_tests::{Node, damage, program, wait};
use serde_json::json;

use super::backups::Backups;

/// Number of shards.
pub const SHARDS: u64 = 4;
/// Data version of the new program, in which it counts as released.
const NEXT: u16 = NEWEST + 1;

/// The program of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Program {
    /// The old program, with its data version as `cluster.max_data_version`.
    Old,
    /// The new program with the same setting.
    Limited,
    /// The new program without the setting.
    Finished,
}

pub struct Nodes {
    pub cluster: Cluster,
    programs: [Program; 3],
    old: &'static Path,
    new: &'static Path,
    old_version: u64,
}

impl Nodes {
    /// Starts the old program three times. Each node has its own zone, by which the test selects the leader.
    pub async fn start(
        old: &'static Path,
        new: &'static Path,
        issuer: &Issuer,
        store: &Path,
    ) -> Self {
        program::substitute(Some(old));
        let next = AtomicUsize::new(1);
        let issuer = issuer.base().to_owned();
        let store = store.to_owned();
        let setup = move || {
            Issuer::known_at(&issuer, "social", Backups::schedule(Node::prepare(), &store))
                .with("node.zone", zone(next.fetch_add(1, Ordering::Relaxed)))
                .with("outbound.allow_private_addresses", true)
                .with("limits.webhook_delivery", 0)
        };
        let cluster = Cluster::with_setup(3, SHARDS, Box::new(setup)).await;
        let status = cluster.status().await.expect("a status");
        let old_version = status.0["agreedVersion"].as_u64().expect("a version");
        assert!(old_version < NEXT.into(), "the old program must have an older data version");
        Self { cluster, programs: [Program::Old; 3], old, new, old_version }
    }

    pub fn is_old(&self, number: usize) -> bool {
        self.programs[number - 1] == Program::Old
    }

    /// True if nothing prevents the agreement on the new version.
    pub fn is_upgraded(&self) -> bool {
        self.programs == [Program::Finished; 3]
    }

    pub fn with_other_program(&self, number: usize) -> Option<usize> {
        (1..=3).find(|other| self.is_old(*other) != self.is_old(number))
    }

    /// Selects the program of a node for the next starts and commands.
    pub fn select(&self, number: usize) {
        program::substitute(Some(if self.is_old(number) { self.old } else { self.new }));
    }

    /// Returns the argument for a node's `cluster.max_data_version`.
    fn limit(&self, number: usize) -> Option<String> {
        let is_limited = self.programs[number - 1] != Program::Finished;
        is_limited.then(|| format!("--set=cluster.max_data_version={}", self.old_version))
    }

    /// Starts a stopped node, and waits until the cluster is healthy.
    pub async fn restart(&mut self, number: usize, program: Program) {
        self.programs[number - 1] = program;
        self.select(number);
        self.cluster.node(number).restart_with(self.limit(number).as_deref().as_slice()).await;
        self.cluster.status_when(number, "the cluster is healthy", Status::is_healthy).await;
    }

    pub async fn purge_log(&self, number: usize) {
        self.select(number);
        let limit = self.limit(number);
        damage::purge_log_with(self.cluster.node(number), limit.as_deref().as_slice()).await;
    }

    pub async fn lead_at(&self, number: usize) {
        self.cluster.change(number, json!({ "leaderZones": [zone(number)] })).await.expect_ok(200);
        self.cluster.wait_until_balanced().await;
        let leads_all = |status: &Status| status.led_by(number) as u64 == SHARDS;
        self.cluster.status_when(number, "the node leads all shards", leads_all).await;
    }

    /// Replaces the disk of a follower. The leader has purged its log, so it sends snapshots.
    /// Each new replica becomes a witness once its digest equals those of both other nodes.
    pub async fn send_snapshots(&self, leader: usize, follower: usize) {
        self.expect_no_difference();
        let node = self.cluster.node(follower);
        node.stop().await;
        let witnesses = || node.log.text().matches("has become a witness").count() as u64;
        let expected = witnesses() + SHARDS;
        fs::remove_dir_all(node.data_dir()).expect("a data directory");
        let join = format!("cluster.join={}", self.cluster.addresses()[leader - 1]);
        let limit = self.limit(follower);
        self.select(follower);
        node.restart_with(&[limit.as_deref().as_slice(), &["--replace", "--set", &join]].concat())
            .await;
        self.cluster.wait_until_balanced().await;
        wait::until("all digests are equal", async || (witnesses() >= expected).then_some(()))
            .await;
    }

    /// Nodes compare their digests all the time, and log each difference.
    pub fn expect_no_difference(&self) {
        for node in self.cluster.nodes() {
            assert!(!node.log.text().contains("the replica differs"), "replicas have differed");
        }
    }

    /// Checks the agreed version in the status of each node, with its advice and warnings.
    pub async fn expect_agreed_version(&self) {
        let version = if self.is_upgraded() { NEXT.into() } else { self.old_version };
        // An old program between two releases may have an unreleased version.
        let is_released = self.is_upgraded() || version <= u64::from(RELEASED);
        for number in 1..=3 {
            let is_expected = |status: &Status| {
                status.0["agreedVersion"] == version
                    && !(is_released && status.0["advice"].to_string().contains("unreleased"))
                    && !(self.is_upgraded() && status.warns("data version"))
            };
            self.cluster.status_when(number, "it has the expected version", is_expected).await;
        }
    }

    pub async fn expect_agreement_waits_for(&self, number: usize) {
        let warning = format!("data version {NEXT} waits for node-{number}");
        self.cluster.status_when(number % 3 + 1, &warning, |status| status.warns(&warning)).await;
    }

    /// Starts the old program with upgraded data, and then the new one, which no longer needs the setting.
    pub async fn expect_old_program_refuses(&self, number: usize) {
        let node = self.cluster.node(number);
        node.stop().await;
        program::substitute(Some(self.old));
        let mut process = node.setup().start_process();
        let code = process.wait_for_exit().await.code();
        let log = process.log.text();
        eprintln!("{log}");
        assert!(code == Some(1) && log.contains("start a newer version"), "{code:?}: {log}");
        self.select(number);
        node.restart().await;
        self.cluster.status_when(number, "the cluster is healthy", Status::is_healthy).await;
    }
}

fn zone(number: usize) -> String {
    format!("zone-{number}")
}
