//! `janua backup`: writes an encrypted backup of a cluster or of one tenant to a file, or to standard output.

mod scheduled;
mod stopped;

use std::fs;
use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Args;
use janua::BackupFile;
use janua_base::ids::TenantId;
use janua_engine::backup::recovery_key::{Recipient, RecoveryKey, RecoveryPublicKey};
use janua_engine::backup::{Archive, Checksum};
use janua_services::clock::{Clock, SystemClock};
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};

use crate::failure::{Failure, failed};
use crate::offline::block_on;
use crate::output::{print_error, print_result};
use crate::remote::{OperatorClient, Remote, tenant_name};

/// Interval between progress messages.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// The purpose of a recovery key that the cluster does not store.
const ONE_BACKUP: &str = "this backup. Store it apart from the file";

/// `janua backup`
#[derive(Debug, Args)]
#[command(
    after_help = "To back up a stopped node, pass its --data-dir. The command changes nothing in it."
)]
pub struct Backup {
    /// The file to write, which must not exist yet; `-` writes to standard output, and messages to standard error
    #[arg(required_unless_present = "scheduled")]
    file: Option<PathBuf>,
    /// Write the backup to the directory or bucket configured in [backup] now, and verify it
    #[arg(long, conflicts_with_all = ["file", "tenant"])]
    scheduled: bool,
    /// The recovery key that the backup is encrypted to.
    #[command(flatten)]
    key: KeySource,
    /// Use a new recovery key from now on; it is generated and printed unless you supply one
    #[arg(long)]
    new_recovery_key: bool,
    /// Back up only this tenant, and print a separate recovery key for the file, so that you can give both to the customer
    #[arg(long, value_parser = tenant_name, conflicts_with = "new_recovery_key")]
    tenant: Option<TenantId>,
    /// The node to contact.
    #[command(flatten)]
    remote: Remote,
    /// Print one JSON object per event instead of text
    #[arg(long)]
    json: bool,
}

impl Backup {
    /// True if standard output receives the backup, and must receive nothing else.
    pub fn is_piped(&self) -> bool {
        self.file.as_deref() == Some(Path::new("-"))
    }

    fn report(&self, object: &Value, text: &str) -> Result<(), Failure> {
        if !self.is_piped() {
            return print_result(self.json, object, text);
        }
        let text = if self.json { format!("{object}\n") } else { text.into() };
        let written = std::io::stderr().write_all(text.as_bytes());
        written.map_err(|error| failed(format!("standard error cannot be written: {error}")))
    }
}

/// Source of a recovery key: a file, or the variable JANUA_RECOVERY_KEY.
#[derive(Debug, Args)]
pub struct KeySource {
    /// A file with the recovery key (jrk_…); you can also put the key in JANUA_RECOVERY_KEY
    #[arg(long, value_name = "FILE", env = "JANUA_RECOVERY_KEY_FILE", hide_env_values = true)]
    pub recovery_key_file: Option<PathBuf>,
}

impl KeySource {
    /// Reads the key, which must be given.
    pub fn require(&self) -> Result<RecoveryKey, Failure> {
        let missing = "give the recovery key by --recovery-key-file or JANUA_RECOVERY_KEY";
        self.read()?.ok_or_else(|| Failure::Usage(missing.into()))
    }

    /// Reads the key, if one is given.
    pub fn read(&self) -> Result<Option<RecoveryKey>, Failure> {
        let (text, from) = match &self.recovery_key_file {
            Some(path) if path.to_string_lossy().parse::<RecoveryKey>().is_ok() => {
                let message = "--recovery-key-file takes a path; give a key by JANUA_RECOVERY_KEY";
                return Err(Failure::Usage(message.into()));
            }
            Some(path) => {
                let text = fs::read_to_string(path).map_err(|error| {
                    // The value may be a mistyped key.
                    failed(format!("the file of --recovery-key-file cannot be read: {error}"))
                })?;
                (text, path.display().to_string())
            }
            None => match std::env::var("JANUA_RECOVERY_KEY") {
                Ok(text) if !text.is_empty() => (text, "JANUA_RECOVERY_KEY".to_owned()),
                _ => return Ok(None),
            },
        };
        let text = zeroize::Zeroizing::new(text);
        text.parse().map(Some).map_err(|error| Failure::Usage(format!("{from}: {error}")))
    }
}

/// A backup that has begun.
struct PendingBackup<'a> {
    chunks: Chunks<'a>,
    to: RecoveryPublicKey,
    signer: String,
    disputed: Vec<u16>,
}

/// The source of a backup's bytes.
enum Chunks<'a> {
    Download(&'a OperatorClient, Box<Response>),
    Local(Archive),
}

impl<'a> PendingBackup<'a> {
    fn download(node: &'a OperatorClient, to: RecoveryPublicKey, response: Response) -> Self {
        let signer =
            response.headers().get("x-janua-signer").and_then(|signer| signer.to_str().ok());
        let signer = signer.unwrap_or_default().to_owned();
        let disputed = response.headers().get_all("x-janua-disputed-shards").iter();
        let disputed = disputed.filter_map(|shard| shard.to_str().ok()?.parse().ok()).collect();
        Self { chunks: Chunks::Download(node, Box::new(response)), to, signer, disputed }
    }
}

impl Chunks<'_> {
    async fn next(&mut self) -> Result<Option<Vec<u8>>, Failure> {
        match self {
            Self::Download(node, response) => {
                Ok(response.chunk().await.map_err(|error| node.failure(&error))?.map(Vec::from))
            }
            Self::Local(archive) => archive.next().await.transpose().map_err(failed),
        }
    }
}

/// Size, checksum and signer of a complete backup.
struct BackupSummary {
    bytes: u64,
    sha256: String,
    signer: String,
    /// Fingerprint of the recovery key.
    fingerprint: String,
    /// Shards whose replicas differ.
    disputed: Vec<u16>,
}

/// Takes a backup.
pub fn run(command: &Backup) -> Result<(), Failure> {
    let Some(file) = &command.file else { return block_on(scheduled::run(command)) };
    if command.is_piped() && std::io::stdout().is_terminal() {
        return Err(Failure::Usage(
            "standard output is a terminal: redirect it, or name a file".into(),
        ));
    }
    if !command.is_piped() && file.exists() {
        return Err(failed(format!("{} exists already", file.display())));
    }
    let given = command.key.read()?;
    let directory = command.remote.location.data_dir.as_deref().map(Path::new);
    let (object, text) = if directory.is_some_and(janua_engine::is_stopped) {
        block_on(stopped::run(command, file, given))?
    } else {
        let node = command.remote.node()?;
        block_on(save(command, file, request_backup(&node, given, command)))?
    };
    command.report(&object, &text)
}

/// Writes a backup to the file or to standard output, and returns the report as JSON and as text.
async fn save<'a>(
    command: &Backup,
    file: &Path,
    request: impl Future<Output = Result<PendingBackup<'a>, Failure>>,
) -> Result<(Value, String), Failure> {
    let summary = if command.is_piped() {
        let unwritable = |error| failed(format!("standard output cannot be written: {error}"));
        let mut out = std::io::stdout();
        let write =
            |chunk: &[u8]| out.write_all(chunk).and_then(|()| out.flush()).map_err(unwritable);
        copy(request.await?, write).await?
    } else {
        write_backup(file, request).await?
    };
    let BackupSummary { bytes, sha256, signer, fingerprint, disputed } = summary;
    let object = json!({
        "event": "backup",
        "file": file,
        "bytes": bytes,
        "sha256": sha256,
        "signer": signer,
        "disputed": disputed,
        "recoveryKeyFingerprint": fingerprint,
    });
    let text = format!(
        "{}: {bytes} bytes, encrypted to the recovery key {fingerprint}\nsigner {signer}\nSHA-256 {sha256}\n",
        file.display()
    );
    Ok((object, text + &dispute_warnings(disputed)))
}

/// Returns a line for each disputed shard of a backup.
pub fn dispute_warnings(shards: impl IntoIterator<Item = impl std::fmt::Display>) -> String {
    let warning = |shard| {
        format!(
            "Warning: shard {shard} is disputed, and a backup has only one of its differing replicas\n"
        )
    };
    shards.into_iter().map(warning).collect()
}

/// Requests the backup from a running node.
async fn request_backup<'a>(
    node: &'a OperatorClient,
    given: Option<RecoveryKey>,
    command: &Backup,
) -> Result<PendingBackup<'a>, Failure> {
    let Some(tenant) = &command.tenant else {
        return match ensure_recovery_key(node, given, command).await? {
            ClusterRecipient::Stored(to) => {
                let response = node.send(node.request(Method::GET, "/admin/backup")).await?;
                Ok(PendingBackup::download(node, to, response))
            }
            ClusterRecipient::Unstored(to) => request_with_key(node, "/admin/backup", &to).await,
        };
    };
    if given.is_some() {
        print_error("The given recovery key is not used: the backup of a tenant has a new one.");
    }
    let (key, to) = create_recovery_key()?;
    let response = request_with_key(node, &tenant_path(tenant), &to).await?;
    print_recovery_key(command, &key, ONE_BACKUP)?;
    Ok(response)
}

fn tenant_path(tenant: &TenantId) -> String {
    format!("/admin/tenants/{tenant}/backup")
}

async fn request_with_key<'a>(
    node: &'a OperatorClient,
    path: &str,
    to: &Recipient,
) -> Result<PendingBackup<'a>, Failure> {
    let body = json!({ "publicKey": to.public.to_string(), "authenticationKey": *to.authentication_text() });
    let response = node.send_with_retries(|| node.request(Method::POST, path).json(&body)).await?;
    Ok(PendingBackup::download(node, to.public, node.require_success(response).await?))
}

/// Writes the backup of a tenant to a new file, under a given recovery key.
pub async fn save_tenant(
    node: &OperatorClient,
    tenant: &TenantId,
    key: &RecoveryKey,
    file: &Path,
) -> Result<(), Failure> {
    let to = key.recipient().map_err(failed)?;
    write_backup(file, request_with_key(node, &tenant_path(tenant), &to)).await.map(drop)
}

/// The recovery key for a backup of a running cluster.
enum ClusterRecipient {
    Stored(RecoveryPublicKey),
    /// A new key for which the disk has no room.
    Unstored(Recipient),
}

const SAME_KEY: &str = "--new-recovery-key has received the current key: unset JANUA_RECOVERY_KEY and omit \
    --recovery-key-file, so that the command creates a new one";

/// Returns the recovery key of the cluster, and creates one for the first backup.
async fn ensure_recovery_key(
    node: &OperatorClient,
    given: Option<RecoveryKey>,
    command: &Backup,
) -> Result<ClusterRecipient, Failure> {
    let path = "/admin/backup/recovery-key";
    let current: Value = node.data(node.request(Method::GET, path)).await?;
    let current = current["publicKey"].as_str().map(str::parse::<RecoveryPublicKey>).transpose();
    let current = current.map_err(|_| failed("the node returned an invalid recovery key"))?;
    if let Some(current) = current.filter(|_| !command.new_recovery_key) {
        require_same_key(current, given.as_ref())?;
        return Ok(ClusterRecipient::Stored(current));
    }
    let recipient =
        given_or_new_key(command, given, "the cluster's backups. Store it apart from them")?;
    if current == Some(recipient.public) {
        return Err(Failure::Usage(SAME_KEY.into()));
    }
    let body = json!({
        "publicKey": recipient.public.to_string(),
        "authenticationKey": *recipient.authentication_text(),
        "replace": command.new_recovery_key,
    });
    let response = node.send_with_retries(|| node.request(Method::PUT, path).json(&body)).await?;
    if response.status() == StatusCode::INSUFFICIENT_STORAGE {
        print_error(
            "Warning: the node's disk is full, so this recovery key is not stored for later backups.",
        );
        return Ok(ClusterRecipient::Unstored(recipient));
    }
    node.require_success(response).await?;
    Ok(ClusterRecipient::Stored(recipient.public))
}

fn require_same_key(
    current: RecoveryPublicKey,
    given: Option<&RecoveryKey>,
) -> Result<(), Failure> {
    let given = given.map(RecoveryKey::public).transpose().map_err(failed)?;
    let Some(other) = given.filter(|given| *given != current) else { return Ok(()) };
    Err(failed(format!(
        "backups of this cluster are encrypted to the recovery key {}, and {} was given: \
         --new-recovery-key changes that",
        current.fingerprint(),
        other.fingerprint()
    )))
}

/// Returns the given key, or else prints a new one.
fn given_or_new_key(
    command: &Backup,
    given: Option<RecoveryKey>,
    purpose: &str,
) -> Result<Recipient, Failure> {
    if let Some(given) = given {
        return given.recipient().map_err(failed);
    }
    let (key, recipient) = create_recovery_key()?;
    print_recovery_key(command, &key, purpose)?;
    Ok(recipient)
}

fn create_recovery_key() -> Result<(RecoveryKey, Recipient), Failure> {
    let clock: &dyn Clock = &SystemClock::default();
    let key = RecoveryKey::new(clock.random());
    let recipient = key.recipient().map_err(failed)?;
    Ok((key, recipient))
}

/// Prints a new recovery key before the download: without it, the backup could not be decrypted.
fn print_recovery_key(command: &Backup, key: &RecoveryKey, purpose: &str) -> Result<(), Failure> {
    let text = key.expose();
    let fingerprint = key.public().map_err(failed)?.fingerprint();
    let object =
        json!({ "event": "recoveryKey", "recoveryKey": *text, "fingerprint": fingerprint });
    let text =
        format!("This recovery key decrypts {purpose}; it is shown only once:\n\n  {}\n\n", *text);
    command.report(&object, &text)
}

/// Writes into a temporary file, and renames it when it is complete.
///
/// The file is created first: a backup that cannot be written does not change the recovery key.
async fn write_backup<'a>(
    file: &Path,
    request: impl Future<Output = Result<PendingBackup<'a>, Failure>>,
) -> Result<BackupSummary, Failure> {
    let mut out = BackupFile::create(file)?;
    let summary = copy(request.await?, |chunk| Ok(out.write(chunk)?)).await?;
    out.complete()?;
    Ok(summary)
}

async fn copy(
    PendingBackup { mut chunks, to, signer, disputed }: PendingBackup<'_>,
    mut write: impl FnMut(&[u8]) -> Result<(), Failure>,
) -> Result<BackupSummary, Failure> {
    let mut checksum = Checksum::default();
    let mut bytes = 0;
    let mut reported_at = Instant::now();
    let reports_progress = std::io::stderr().is_terminal();
    while let Some(chunk) = chunks.next().await? {
        write(&chunk)?;
        checksum.add(&chunk);
        bytes += chunk.len() as u64;
        if reports_progress && reported_at.elapsed() >= PROGRESS_INTERVAL {
            reported_at = Instant::now();
            print_error(&format!("{} MiB received", bytes >> 20));
        }
    }
    print_error(&format!("{bytes} bytes received"));
    Ok(BackupSummary {
        bytes,
        disputed,
        sha256: checksum.hex(),
        fingerprint: to.fingerprint(),
        signer,
    })
}
