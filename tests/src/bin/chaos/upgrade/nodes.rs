//! Three nodes with their programs, and the work of their operator.

use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};

use janua_tests::cluster::{Cluster, Status};
use janua_tests::command::{Backup, Janua};
use janua_tests::issuer::Issuer;
use janua_tests::{Node, damage, program, wait};
use serde_json::json;

/// Number of shards.
pub const SHARDS: u64 = 4;

/// The program of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Program {
    Old,
    /// The new program with `cluster.max_data_version = 1`.
    Limited,
    /// The new program without that setting. It does not raise the cluster to its unreleased version.
    WithoutSetting,
    /// The new program with `cluster.max_data_version = 2`.
    New,
}

pub struct Nodes {
    pub cluster: Cluster,
    programs: [Program; 3],
    old: &'static Path,
    new: &'static Path,
}

impl Nodes {
    /// Starts the old program three times. Each node has its own zone, by which the test selects the leader.
    pub async fn start(old: &'static Path, new: &'static Path, issuer: &Issuer) -> Self {
        program::substitute(Some(old));
        let (next, issuer) = (AtomicUsize::new(1), issuer.base().to_owned());
        let setup = move || {
            Issuer::known_at(&issuer, "social", Node::prepare())
                .with("node.zone", zone(next.fetch_add(1, Ordering::Relaxed)))
                .with("outbound.allow_private_addresses", true)
                .with("limits.webhook_delivery", 0)
        };
        let cluster = Cluster::with_setup(3, SHARDS, Box::new(setup)).await;
        Self { cluster, programs: [Program::Old; 3], old, new }
    }

    fn is_old(&self, number: usize) -> bool {
        self.programs[number - 1] == Program::Old
    }

    /// True if nothing prevents the agreement on the new version.
    pub fn is_upgraded(&self) -> bool {
        self.programs == [Program::New; 3]
    }

    pub fn with_other_program(&self, number: usize) -> Option<usize> {
        (1..=3).find(|other| self.is_old(*other) != self.is_old(number))
    }

    /// Selects the program of a node for the next starts and commands; returns its arguments.
    fn select(&self, number: usize) -> &'static [&'static str] {
        program::substitute(Some(if self.is_old(number) { self.old } else { self.new }));
        match self.programs[number - 1] {
            Program::Limited => &["--set", "cluster.max_data_version=1"],
            Program::New => &["--set", "cluster.max_data_version=2"],
            Program::Old | Program::WithoutSetting => &[],
        }
    }

    /// Starts a stopped node, and waits until the cluster is healthy.
    pub async fn restart(&mut self, number: usize, program: Program) {
        self.programs[number - 1] = program;
        self.cluster.node(number).restart_with(self.select(number)).await;
        self.cluster.status_when(number, "the cluster is healthy", Status::is_healthy).await;
    }

    pub async fn purge_log(&self, number: usize) {
        damage::purge_log_with(self.cluster.node(number), self.select(number)).await;
    }

    pub async fn lead_at(&self, number: usize) {
        self.cluster.change(number, json!({ "leaderZones": [zone(number)] })).await.expect_ok(200);
        self.cluster.wait_until_balanced().await;
        let leads_all = |status: &Status| status.led_by(number) as u64 == SHARDS;
        self.cluster.status_when(number, "the node leads all shards", leads_all).await;
    }

    /// Takes a backup at one node, and restores it with the program of another one.
    pub async fn back_up_and_restore(&self, writer: usize, reader: usize) {
        let directory = tempfile::tempdir().expect("a directory");
        let file = directory.path().join("backup");
        self.select(writer);
        let command = Janua::command(["backup", "--json", "--new-recovery-key"]).and(&file);
        let done = command.against(self.cluster.node(writer)).run().await.expect_success();
        let key = done.event("recoveryKey")["recoveryKey"].as_str().expect("a key").to_owned();
        self.select(reader);
        Backup { file, key }.restore(&directory.path().join("data")).run().await.expect_success();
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
        node.restart_with(&[self.select(follower), &["--replace", "--set", &join]].concat()).await;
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
        let version = if self.is_upgraded() { 2 } else { 1 };
        for (number, program) in (1..).zip(self.programs) {
            let is_expected = |status: &Status| {
                status.0["agreedVersion"] == version
                    && status.0["advice"].to_string().contains("unreleased") == self.is_upgraded()
                    && (program != Program::WithoutSetting || !status.warns("data version"))
            };
            self.cluster.status_when(number, "it has the expected version", is_expected).await;
        }
    }

    pub async fn expect_agreement_waits_for(&self, number: usize) {
        let warning = format!("data version 2 waits for node-{number}");
        self.cluster.status_when(number % 3 + 1, &warning, |status| status.warns(&warning)).await;
    }

    /// Starts the old program with upgraded data, and then the new one, which no longer needs the setting.
    pub async fn expect_old_program_refuses(&mut self, number: usize) {
        let node = self.cluster.node(number);
        node.stop().await;
        program::substitute(Some(self.old));
        let mut process = node.setup().start_process();
        let (code, log) = (process.wait_for_exit().await.code(), process.log.text());
        eprintln!("{log}");
        assert!(code == Some(1) && log.contains("start a newer version"), "{code:?}: {log}");
        self.restart(number, Program::WithoutSetting).await;
    }
}

fn zone(number: usize) -> String {
    format!("zone-{number}")
}
