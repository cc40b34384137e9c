//! Continuous backup. `tests/long/continuous-backup` repeats the tests at their full size (`TEST_SIZE=full`), and
//! with a bucket of SeaweedFS in place of a directory (`BACKUP_TEST_STORE=s3`).

mod chains;
mod files;
mod losses;
mod order;
mod outages;
mod writes;

use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use janua_base::timestamp::Timestamp;
use janua_services::backup_store::IncrementName;
use janua_services::clock::{Clock, SystemClock};
use janua_storage::restore::exact;
use janua_tests::cluster::Cluster;
use janua_tests::command::Janua;
use janua_tests::network::Network;
use janua_tests::node::client;
use janua_tests::seaweedfs::{BUCKET, KEY_ID, SECRET, SeaweedFs};
use janua_tests::{Node, Setup, wait};
use reqwest::Method;
use serde_json::Value;
use tempfile::TempDir;

/// Maximum difference between the clocks of a node and of the test.
const TOLERANCE: Duration = Duration::from_secs(1);

fn now() -> Timestamp {
    SystemClock::default().now()
}

fn time(value: &Value) -> Timestamp {
    value.as_str().unwrap().parse().unwrap()
}

async fn status(node: &Node) -> Value {
    node.operator(Method::GET, "/admin/cluster", None).await.expect_ok(200).data().clone()
}

/// A store of backups, and their recovery key.
struct Store {
    directory: TempDir,
    server: Option<SeaweedFs>,
    key: OnceLock<String>,
}

impl Store {
    fn in_directory() -> Self {
        Self { directory: tempfile::tempdir().unwrap(), server: None, key: OnceLock::new() }
    }

    /// Creates the kind of store that the environment selects.
    async fn selected() -> Self {
        Self::selected_at(Ipv4Addr::LOCALHOST).await
    }

    /// Does the same with this IP address for a server.
    async fn selected_at(ip: Ipv4Addr) -> Self {
        let is_bucket = std::env::var("BACKUP_TEST_STORE").is_ok_and(|store| store == "s3");
        let server = if is_bucket { Some(SeaweedFs::start_at(ip).await) } else { None };
        Self { server, ..Self::in_directory() }
    }

    fn path(&self) -> PathBuf {
        self.directory.path().join("store")
    }

    fn settings(&self) -> Vec<(&'static str, String)> {
        let Some(server) = &self.server else {
            return vec![("backup.directory", self.path().display().to_string())];
        };
        let settings = [
            ("backup.bucket", BUCKET),
            ("backup.endpoint", &server.endpoint),
            ("backup.access_key_id", KEY_ID),
            ("backup.secret_access_key", SECRET),
        ];
        settings.map(|(key, value)| (key, value.to_owned())).into()
    }

    /// The settings of a node that writes an increment each second.
    fn node_settings(&self) -> Vec<(&'static str, String)> {
        let schedule = [("backup.interval", "24h".into()), ("backup.continuous", "1s".into())];
        self.settings().into_iter().chain(schedule).collect()
    }

    fn node(&self) -> Setup {
        let setup = Node::with("cluster.shards", 2);
        self.node_settings().into_iter().fold(setup, |setup, (key, value)| setup.with(key, value))
    }

    async fn cluster(
        &self,
        network: Option<Network>,
        nodes: usize,
        more: &[(&'static str, &str)],
    ) -> Cluster {
        let mut settings = self.node_settings();
        settings.extend(more.iter().map(|(key, value)| (*key, (*value).to_owned())));
        let base = move || {
            settings.iter().fold(Node::prepare(), |setup, (key, value)| setup.with(key, value))
        };
        Cluster::start(network, nodes, 4, Box::new(base)).await
    }

    /// Takes the recovery key from the node that has created the cluster, and waits for the first increment.
    async fn begin(&self, node: &Node) {
        self.key.get_or_init(|| node.keys().recovery.unwrap());
        wait::until("the first backup is complete", async || {
            node.metric("janua_backup_age_seconds").await
        })
        .await;
        wait::until("the store has an increment", async || {
            (self.list().await["increments"] != 0).then_some(())
        })
        .await;
    }

    /// Prepares a command that reads the store.
    fn command(&self, line: &str) -> Janua {
        let command = Janua::command(line.split(' '));
        let command = command.with("JANUA_RECOVERY_KEY", self.key.get().map_or("", String::as_str));
        self.settings().into_iter().fold(command, |command, (key, value)| {
            command.with(&format!("JANUA_{}", key.replace('.', "__").to_uppercase()), value)
        })
    }

    /// Prepares the restore of the latest state, or of a moment.
    fn restore(&self, moment: Option<Timestamp>, data_dir: &Path) -> Janua {
        let at = moment.map(|moment| format!(" --at {}", exact(moment))).unwrap_or_default();
        self.command(&format!("restore --json --scheduled latest{at} --data-dir")).and(data_dir)
    }

    async fn list(&self) -> Value {
        self.command("restore --list --json").run().await.expect_success().event("backups")
    }

    /// The covered ranges, sorted by time.
    async fn ranges(&self) -> Vec<(Timestamp, Timestamp)> {
        let list = self.list().await;
        let ranges = list["ranges"].as_array().unwrap().iter();
        let mut ranges: Vec<_> =
            ranges.map(|one| (time(&one["from"]), time(&one["until"]))).collect();
        ranges.sort();
        ranges
    }

    /// Waits until an increment ends after the present, and returns its end. Something else has to write meanwhile.
    async fn wait_for_increment(&self) -> Timestamp {
        let present = now().after(TOLERANCE);
        wait::until("an increment covers the present", async || {
            let (from, until) = self.ranges().await.pop()?;
            (until > present.max(from)).then_some(until)
        })
        .await
    }

    /// The increments in the store, sorted by time.
    async fn increments(&self) -> Vec<IncrementName> {
        let paths: Vec<PathBuf> = if let Some(server) = &self.server {
            let list = client().get(format!("{}?limit=100000", server.files));
            let list = list.header("accept", "application/json").send().await.unwrap();
            let list: Value = list.json().await.unwrap();
            let entries = list["Entries"].as_array().into_iter().flatten();
            entries.map(|entry| entry["FullPath"].as_str().unwrap().into()).collect()
        } else {
            fs::read_dir(self.path()).unwrap().map(|entry| entry.unwrap().path()).collect()
        };
        let parse = |path: &PathBuf| IncrementName::parse(path.file_name()?.to_str()?);
        let mut names: Vec<_> = paths.iter().filter_map(parse).collect();
        names.sort();
        names
    }

    async fn read(&self, name: impl ToString) -> Vec<u8> {
        let name = name.to_string();
        let Some(server) = &self.server else { return fs::read(self.path().join(name)).unwrap() };
        let file = client().get(format!("{}{name}", server.files)).send().await.unwrap();
        file.error_for_status().unwrap().bytes().await.unwrap().into()
    }

    /// Replaces the content of a file. `None` deletes the file.
    async fn replace(&self, name: impl ToString, content: Option<Vec<u8>>) {
        let name = name.to_string();
        let Some(server) = &self.server else {
            let path = self.path().join(name);
            return content
                .map_or_else(|| fs::remove_file(&path), |it| fs::write(&path, it))
                .unwrap();
        };
        let url = format!("{}{name}", server.files);
        let request =
            content.map_or_else(|| client().delete(&url), |bytes| client().put(&url).body(bytes));
        request.send().await.unwrap().error_for_status().unwrap();
    }

    /// Copies a backup out of the store, and returns the path of the copy.
    async fn download(&self, name: &str) -> PathBuf {
        let copy = self.directory.path().join(name);
        fs::write(&copy, self.read(name).await).unwrap();
        copy
    }
}
