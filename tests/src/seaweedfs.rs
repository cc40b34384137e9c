//! SeaweedFS as an S3-compatible server with one bucket.

use std::process::Command;

use tempfile::TempDir;

use crate::node::client;
use crate::ports::free_port;
use crate::process::{Lines, Process};
use crate::program::workspace;
use crate::requirements::{Requirement, require};
use crate::wait;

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
    process: Process,
    /// Sockets that the server creates outside its directory.
    sockets: Vec<String>,
    _directory: TempDir,
}

impl SeaweedFs {
    /// Starts a server, and waits until it has the bucket.
    pub async fn start() -> Self {
        require(Requirement::SeaweedFs);
        let directory = tempfile::tempdir().expect("a temporary directory");
        let fixed = "server -dir=. -ip=127.0.0.1 -s3 -s3.port.iceberg=0 -s3.localSocket=s3.sock \
            -filer.localSocket=filer.sock -master.peers=none -master.telemetry=false \
            -master.volumeSizeLimitMB=64 -volume.max=20";
        let mut arguments: Vec<_> = fixed.split_whitespace().map(str::to_owned).collect();
        let mut sockets = Vec::new();
        let [_, _, filer, endpoint] = ["master", "volume", "filer", "s3"].map(|part| {
            let (port, grpc) = (free_port(), free_port());
            arguments.extend([format!("-{part}.port={port}"), format!("-{part}.port.grpc={grpc}")]);
            sockets.push(format!("/tmp/seaweedfs-{part}-grpc-{grpc}.sock"));
            format!("http://127.0.0.1:{port}")
        });
        let mut weed = Command::new(workspace().join("target/peers/seaweedfs/bin/weed"));
        weed.env("AWS_ACCESS_KEY_ID", KEY_ID).env("AWS_SECRET_ACCESS_KEY", SECRET);
        let process =
            Process::run(weed, Vec::new(), &arguments, directory.path(), Lines::default());
        wait::until("SeaweedFS has the bucket", async || {
            client().get(&endpoint).send().await.ok()?;
            let created = client().post(format!("{filer}/buckets/{BUCKET}/")).send().await.ok()?;
            created.status().is_success().then_some(())
        })
        .await;
        Self { endpoint, process, sockets, _directory: directory }
    }
}

impl Drop for SeaweedFs {
    fn drop(&mut self) {
        self.process.kill_9();
        self.sockets.iter().for_each(|socket| drop(std::fs::remove_file(socket)));
    }
}
