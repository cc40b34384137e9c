//! SeaweedFS as an S3-compatible server with one bucket.

use std::io::Write;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::TempDir;

use crate::node::client;
use crate::ports::free_port;
use crate::process::{Lines, Process};
use crate::program::workspace;
use crate::requirements::{Requirement, require};

/// Name of the bucket.
pub const BUCKET: &str = "example-backups";
/// Id of the only access key.
pub const KEY_ID: &str = "EXAMPLE-KEY-ID";
/// Secret of that key.
pub const SECRET: &str = "EXAMPLE-SECRET";

/// A running server.
pub struct SeaweedFs {
    /// URL of the S3 API.
    pub endpoint: String,
    /// URL of the bucket's files, which needs no signature.
    pub files: String,
    process: Process,
    arguments: Vec<String>,
    /// Address of the master, as `weed shell` takes it.
    master: String,
    /// Sockets that the server creates outside its directory.
    sockets: Vec<String>,
    directory: TempDir,
}

impl SeaweedFs {
    /// Starts a server, and waits until it has the bucket.
    pub async fn start() -> Self {
        Self::start_at(Ipv4Addr::LOCALHOST).await
    }

    /// Does the same at another IP address of this machine.
    pub async fn start_at(ip: Ipv4Addr) -> Self {
        require(Requirement::SeaweedFs);
        let directory = tempfile::tempdir().expect("a temporary directory");
        let fixed = "server -dir=. -s3 -s3.port.iceberg=0 -s3.localSocket=s3.sock \
            -filer.localSocket=filer.sock -master.peers=none -master.telemetry=false \
            -master.volumeSizeLimitMB=64 -volume.max=20";
        let mut arguments: Vec<_> = fixed.split_whitespace().map(str::to_owned).collect();
        arguments.push(format!("-ip={ip}"));
        let mut sockets = Vec::new();
        let [(_, master), _, (filer, _), (endpoint, _)] =
            ["master", "volume", "filer", "s3"].map(|part| {
                let port = free_port();
                let grpc = free_port();
                arguments
                    .extend([format!("-{part}.port={port}"), format!("-{part}.port.grpc={grpc}")]);
                sockets.push(format!("/tmp/seaweedfs-{part}-grpc-{grpc}.sock"));
                (format!("http://{ip}:{port}"), format!("{ip}:{port}.{grpc}"))
            });
        let mut process = run(&arguments, directory.path());
        let files = format!("{filer}/buckets/{BUCKET}/");
        process
            .wait_until("SeaweedFS has the bucket", async || {
                client().get(&endpoint).send().await.ok()?;
                let created = client().post(&files).send().await.ok()?;
                created.status().is_success().then_some(())
            })
            .await;
        Self { endpoint, files, process, arguments, master, sockets, directory }
    }

    /// Sends a signal, such as `STOP`, to the server.
    pub fn signal(&self, name: &str) {
        self.process.signal(name);
    }

    /// Kills the server, and starts it with the same data and ports.
    pub fn restart(&mut self) {
        self.process.kill_9();
        self.process = run(&self.arguments, self.directory.path());
    }

    /// Makes the bucket read-only, as SeaweedFS does above a quota, or writable again.
    pub fn set_full(&self, is_full: bool) {
        let mut shell = Command::new(program());
        shell.args(["shell", "-master", &self.master]).stdin(Stdio::piped());
        let mut shell = shell.spawn().expect("a shell");
        let change = if is_full { "-readOnly" } else { "-delete" };
        let line = format!("fs.configure -locationPrefix=/buckets/{BUCKET}/ {change} -apply\n");
        shell.stdin.take().expect("a pipe").write_all(line.as_bytes()).expect("a command");
        assert!(shell.wait().expect("an exit status").success());
    }
}

fn program() -> PathBuf {
    workspace().join("target/peers/seaweedfs/bin/weed")
}

fn run(arguments: &[String], directory: &Path) -> Process {
    let mut weed = Command::new(program());
    weed.env("AWS_ACCESS_KEY_ID", KEY_ID).env("AWS_SECRET_ACCESS_KEY", SECRET);
    Process::run(weed, Vec::new(), arguments, directory, Lines::default())
}

impl Drop for SeaweedFs {
    fn drop(&mut self) {
        self.process.kill_9();
        self.sockets.iter().for_each(|socket| drop(std::fs::remove_file(socket)));
    }
}
