//! `janua backup --scheduled`: the cluster writes a backup to its store, and reads it back.

use std::time::{Duration, Instant};

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use tokio::time::sleep;

use super::{Backup, dispute_warnings, ensure_recovery_key};
use crate::failure::{Failure, failed};
use crate::output::{print_error, printable};
use crate::remote::OperatorClient;
use crate::reply::Envelope;
use crate::table::text;

const PATH: &str = "/admin/backups";

/// Bounds of the pause between two requests.
const MIN_PAUSE: Duration = Duration::from_millis(100);
const MAX_PAUSE: Duration = Duration::from_secs(2);

/// The part of the list of backups that names their store.
#[derive(Deserialize)]
struct Destination {
    store: Option<String>,
}

/// The part of the cluster's status that shows the pause after a restore.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Deliveries {
    deliveries_paused_at: Option<String>,
}

/// The reply to the start of a backup.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct StartedBackup {
    id: String,
    signer: String,
    disputed_shards: Vec<u16>,
}

/// A backup in the cluster's list.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct BackupRun {
    id: String,
    status: String,
    bytes: u64,
    sha256: Option<String>,
    key_fingerprint: String,
    location: Option<String>,
    error: Option<String>,
}

/// Starts the backup, and waits for its result.
pub(super) async fn run(command: &Backup) -> Result<(), Failure> {
    let given = command.key.read()?;
    let node = command.remote.node()?;
    // A command that cannot succeed must not change the recovery key.
    if node.call::<Destination>(Method::GET, PATH, None).await?.store.is_none() {
        let problem =
            "the node has no store: set backup.directory or backup.bucket, or name a file";
        return Err(Failure::Usage(problem.into()));
    }
    let cluster: Deliveries = node.call(Method::GET, "/admin/cluster", None).await?;
    if cluster.deliveries_paused_at.is_some() {
        return Err(failed("a restored cluster writes no backups until `janua cluster resume`"));
    }
    ensure_recovery_key(&node, given, command).await?;
    let started = start(&node).await?;
    let backup = wait_for_end(&node, &started.id).await?;
    if let Some(reason) = &backup.error {
        return Err(failed(format!("the backup has failed: {}", printable(reason))));
    }
    let file = backup.location.unwrap_or_default();
    let sha256 = backup.sha256.unwrap_or_default();
    let bytes = backup.bytes;
    let fingerprint = backup.key_fingerprint;
    let signer = text(&started.signer);
    let object = json!({
        "event": "backup",
        "file": file,
        "name": file.rsplit('/').next(),
        "bytes": bytes,
        "sha256": sha256,
        "signer": signer,
        "disputed": started.disputed_shards,
        "recoveryKeyFingerprint": fingerprint,
    });
    let disputes = dispute_warnings(started.disputed_shards);
    let lines = format!(
        "{file}: {bytes} bytes, written and read back, encrypted to the recovery key {fingerprint}\n\
         signer {signer}\nSHA-256 {sha256}\n{disputes}"
    );
    command.report(&object, &lines)
}

/// Starts a backup once no other one runs. A running one may lack the latest writes.
async fn start(node: &OperatorClient) -> Result<StartedBackup, Failure> {
    let mut is_waiting = false;
    loop {
        let response = node.send_with_retries(|| node.request(Method::POST, PATH)).await?;
        let status = response.status();
        if status.is_success() {
            return node.data_of(response).await;
        }
        let body = Envelope::read(response).await;
        if body.code() != Some("run_in_progress") {
            return Err(node.rejection(status, &body));
        }
        if !std::mem::replace(&mut is_waiting, true) {
            print_error("waiting for the end of another backup");
        }
        sleep(MIN_PAUSE).await;
    }
}

async fn wait_for_end(node: &OperatorClient, id: &str) -> Result<BackupRun, Failure> {
    let begun = Instant::now();
    loop {
        sleep((begun.elapsed() / 4).clamp(MIN_PAUSE, MAX_PAUSE)).await;
        let backups: Vec<BackupRun> = node.list(PATH, &[], None).await?.items;
        let backup = backups.into_iter().find(|backup| backup.id == id);
        let backup = backup.ok_or_else(|| failed("the cluster no longer lists the backup"))?;
        if backup.status != "running" {
            return Ok(backup);
        }
    }
}
