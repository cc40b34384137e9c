//! Backups by command and by schedule, all with the recovery key that the old program has created.

use std::path::Path;
use std::time::Duration;

use janua_tests::command::{Backup, Janua};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Setup, wait};
use reqwest::Method;
use serde_json::Value;
use tempfile::TempDir;

use super::nodes::Nodes;

const INTERVAL: Duration = Duration::from_secs(60);
/// Maximum length of `GET /admin/backups`.
const MAX_HISTORY: usize = 50;

pub struct Backups {
    store: TempDir,
    key: String,
    /// Name of the first scheduled backup.
    first: String,
}

impl Backups {
    /// Configures a node with a schedule that deletes no backup during a run.
    pub fn schedule(setup: Setup, store: &Path) -> Setup {
        let setup = setup.with("backup.directory", store.display()).with("backup.keep", 1_000);
        setup.with("backup.interval", format!("{}s", INTERVAL.as_secs()))
    }

    /// Registers a user, and waits for a scheduled backup with her. An older program needs a first backup by hand.
    pub async fn create(node: &Node, store: TempDir) -> Self {
        node.register("quinn").await;
        let key = match node.keys().recovery {
            Some(key) => key,
            None => Backup::of(node, node.directory()).await.key,
        };
        // A backup that is running may lack her.
        let running = next_scheduled(node, newest_scheduled(node).await).await;
        Self { store, key, first: next_scheduled(node, Some(running)).await }
    }

    /// Takes a backup at one node, and restores it with the program of another one.
    pub async fn back_up_and_restore(&self, nodes: &Nodes, writer: usize, reader: usize) {
        let directory = tempfile::tempdir().expect("a directory");
        let file = directory.path().join("backup");
        nodes.select(writer);
        let command = Janua::command(["backup"]).and(&file).against(nodes.cluster.node(writer));
        command.run().await.expect_success();
        nodes.select(reader);
        let backup = Backup { file, key: self.key.clone() };
        backup.restore(&directory.path().join("data")).run().await.expect_success();
    }

    /// Waits for a further scheduled backup. The new program must list and restore it, and the first one too.
    pub async fn expect_schedule_continues(&self, node: &Node) {
        let last = next_scheduled(node, newest_scheduled(node).await).await;
        let history = history(node).await;
        let has_first = history.iter().any(|it| it["location"].to_string().contains(&self.first));
        assert!(has_first || history.len() == MAX_HISTORY, "{history:?}");
        let listed = self.restore(&["--list"]).run().await.expect_success().stdout;
        for name in [&self.first, &last] {
            assert!(listed.contains(name), "{name} is not in {listed}");
            let restored = Node::prepare().with("node.name", "restored");
            let command =
                self.restore(&["--scheduled", name, "--data-dir"]).and(restored.data_dir());
            command.run().await.expect_success();
            restored.start().await.api.login("quinn@example.com", PASSWORD).await.expect_ok(200);
        }
    }

    fn restore(&self, arguments: &[&str]) -> Janua {
        let command = Janua::command([&["restore"], arguments].concat());
        command
            .with("JANUA_BACKUP__DIRECTORY", self.store.path())
            .with("JANUA_RECOVERY_KEY", &self.key)
    }
}

async fn history(node: &Node) -> Vec<Value> {
    let listed = node.operator(Method::GET, "/admin/backups", None).await.expect_ok(200);
    listed.data()["backups"].as_array().expect("a list").clone()
}

/// Returns the name of the newest complete backup of the schedule.
async fn newest_scheduled(node: &Node) -> Option<String> {
    let mut backups = history(node).await.into_iter();
    let backup = backups.find(|it| it["actor"] == "schedule" && it["status"] == "complete")?;
    backup["location"].as_str()?.rsplit('/').next().map(String::from)
}

async fn next_scheduled(node: &Node, previous: Option<String>) -> String {
    wait::within(INTERVAL + wait::TIMEOUT, "the schedule has written a backup", async || {
        newest_scheduled(node).await.filter(|name| Some(name) != previous.as_ref())
    })
    .await
}
