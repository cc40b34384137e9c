//! Backups, for the operator.
//!
//! A backup is one encrypted stream. It contains every write that was acknowledged before the
//! backup began. This module also lists the last backups, and manages their recovery key.

use bytes::Bytes;
use futures::stream;
use garde::Validate;
use http::header::CONTENT_TYPE;
use http::{HeaderName, HeaderValue, StatusCode};
use janua_actors::cluster::backup::{ClusterBackups, RunningBackup};
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_engine::backup::recovery_key::{Recipient, RecoveryPublicKey};
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Limit, get, post, put};
use janua_http::error::{Code, Detail, Error};
use janua_http::request::input::{Empty, Json, Schemas};
use janua_http::request::json;
use janua_http::request::query::Query;
use janua_http::response::body::{Body, Broken};
use janua_http::response::output::{Data, Raw, Response};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_state::cluster::backups::BackupResult;
use janua_state::cluster::{DeliveryPause, backups};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::Page;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::schema::{KnownFormat, SchemaFormat, Type};
use utoipa::openapi::{ObjectBuilder, RefOr, Schema};

const RECOVERY_KEY: HeaderName = HeaderName::from_static("x-janua-recovery-key");
const DISPUTED: HeaderName = HeaderName::from_static("x-janua-disputed-shards");
const SIGNER: HeaderName = HeaderName::from_static("x-janua-signer");

/// The endpoints for backups.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/admin/backup", Access::Operator, Limit::Api, back_up)
            .describes("Create a backup, encrypted to the recovery key")
            .with_recent_login(true)
            .sends(StatusCode::OK, "application/octet-stream", binary)
            .errors(&[Code::RecoveryKeyConflict]),
        post("/admin/backup", Access::Operator, Limit::Api, back_up_with_key)
            .describes("Create a backup, encrypted to a recovery key that is not stored")
            .sends(StatusCode::OK, "application/octet-stream", binary),
        get("/admin/backups", Access::Operator, Limit::Api, list)
            .describes("List the last 50 backups, newest first"),
        post("/admin/backups", Access::Operator, Limit::Api, start)
            .describes("Start a backup to the store; the list shows its result")
            .answers(StatusCode::ACCEPTED)
            .errors(&[Code::BackupsDisabled, Code::RecoveryKeyConflict, Code::RunInProgress]),
        get("/admin/backup/recovery-key", Access::Operator, Limit::Api, show)
            .describes("Get the recovery key of backups"),
        put("/admin/backup/recovery-key", Access::Operator, Limit::Api, set)
            .describes("Set the recovery key of backups")
            .errors(&[Code::RecoveryKeyConflict]),
    ])
}

/// Request to set the recovery key of the cluster.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SetRecoveryKeyRequest {
    /// Public key: 32 bytes (RFC 7748), base64url without padding.
    #[garde(skip)]
    #[schema(
        min_length = 43,
        max_length = 43,
        pattern = "^[A-Za-z0-9_-]{43}$",
        example = "hSDwCYkwp1R0i33ctD73Wg2_Og0mOBr066SpjqqbTmo"
    )]
    public_key: String,
    /// Key that authenticates backups to the holder of the recovery key. It has 32 bytes, base64url
    /// without padding; `janua backup` derives it from the recovery key. No response contains it.
    #[garde(skip)]
    #[schema(
        min_length = 43,
        max_length = 43,
        pattern = "^[A-Za-z0-9_-]{43}$",
        example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg"
    )]
    authentication_key: String,
    /// True if the request may replace a different recovery key.
    #[garde(skip)]
    #[serde(default, deserialize_with = "json::or_default")]
    #[schema(nullable)]
    replace: bool,
}

/// The recovery key of one backup, of a tenant or of all tenants.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TenantBackupRequest {
    /// Public key: 32 bytes (RFC 7748), base64url without padding.
    #[garde(skip)]
    #[schema(
        min_length = 43,
        max_length = 43,
        pattern = "^[A-Za-z0-9_-]{43}$",
        example = "hSDwCYkwp1R0i33ctD73Wg2_Og0mOBr066SpjqqbTmo"
    )]
    public_key: String,
    /// Key that authenticates the backup, in the same form. `janua backup` derives it from the recovery key.
    #[garde(skip)]
    #[schema(
        min_length = 43,
        max_length = 43,
        pattern = "^[A-Za-z0-9_-]{43}$",
        example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg"
    )]
    authentication_key: String,
}

impl TenantBackupRequest {
    pub(crate) fn recipient(&self) -> Result<Recipient, Error> {
        recipient(&self.public_key, &self.authentication_key)
    }
}

/// The recovery key that backups are encrypted to.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RecoveryKey {
    /// Public key; null before the first backup.
    #[schema(example = "hSDwCYkwp1R0i33ctD73Wg2_Og0mOBr066SpjqqbTmo")]
    public_key: Option<String>,
    /// Short fingerprint, for people to compare recovery keys.
    #[schema(example = "300c9c9603b92a4b")]
    fingerprint: Option<String>,
}

impl From<Option<RecoveryPublicKey>> for RecoveryKey {
    fn from(key: Option<RecoveryPublicKey>) -> Self {
        Self {
            public_key: key.map(|key| key.to_string()),
            fingerprint: key.map(|key| key.fingerprint()),
        }
    }
}

/// A page of backups.
#[derive(Serialize, ToSchema)]
pub struct Backups {
    /// Backups on this page, newest first.
    backups: Vec<Backup>,
    /// Configuration of scheduled backups; `null` if none are scheduled.
    schedule: Option<BackupSchedule>,
    /// Directory or bucket of backups; `null` if none is configured.
    #[schema(example = "s3://backups/janua/")]
    store: Option<String>,
    #[serde(flatten)]
    page: PageInfo,
}

/// Configuration of scheduled backups.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct BackupSchedule {
    /// Time between two scheduled backups, in seconds.
    #[schema(example = 3600)]
    interval_seconds: u64,
    /// Number of backups that are kept, apart from extra ones.
    #[schema(example = 24)]
    keep: usize,
    /// Directory or bucket.
    #[schema(example = "s3://backups/janua/")]
    location: String,
}

/// A backup.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Backup {
    /// Unique id of the backup.
    #[schema(example = "9f86d081884c7d65")]
    id: String,
    /// Time at which the backup began.
    started_at: Timestamp,
    /// Time at which the backup completed or failed; `null` while it is running.
    finished_at: Option<Timestamp>,
    /// State of the backup: `running`, `complete` or `failed`.
    status: BackupStatus,
    /// Size of a complete backup; otherwise 0.
    #[schema(example = 48213)]
    bytes: u64,
    /// Checksum of a complete backup.
    #[schema(example = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08")]
    sha256: Option<String>,
    /// Fingerprint of the recovery key.
    #[schema(example = "300c9c9603b92a4b")]
    key_fingerprint: String,
    /// `schedule`, `operator`, or the id of an administrator.
    #[schema(example = "schedule")]
    actor: String,
    /// Id of the node that wrote the backup.
    #[schema(example = 1)]
    node: u64,
    /// File or object of a scheduled backup, which may have been removed since; null for a download.
    #[schema(example = "s3://backups/janua/janua-20260115T103000.000Z-00000042-5b3f0f6e….backup")]
    location: Option<String>,
    /// Reason of a failure.
    #[schema(example = "the backup was interrupted")]
    error: Option<String>,
}

/// A backup to the store that has begun.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct StartedBackup {
    /// Id of the backup in the list. It is `complete` there once the node has read it back.
    #[schema(example = "9f86d081884c7d65")]
    id: String,
    /// Fingerprint of the key that signs the backup.
    #[schema(example = "7d1a54127b222502f5b79b5fb0803061")]
    signer: String,
    /// Shards whose replicas differ. The backup has one replica of each.
    #[schema(example = json!([3]))]
    disputed_shards: Vec<u16>,
}

/// State of a backup.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum BackupStatus {
    Running,
    Complete,
    Failed,
}

impl From<backups::Backup> for Backup {
    fn from(backup: backups::Backup) -> Self {
        let id = backup.public_id();
        let backups::Backup { node, actor, key_fingerprint, location, started, end, .. } = backup;
        let (finished_at, result) = end.unzip();
        let (status, bytes, sha256, error) = match result {
            None => (BackupStatus::Running, 0, None, None),
            Some(BackupResult::Complete { bytes, sha256 }) => {
                (BackupStatus::Complete, bytes, Some(sha256), None)
            }
            Some(BackupResult::Failed(error)) => (BackupStatus::Failed, 0, None, Some(error)),
        };
        Self {
            id,
            started_at: started,
            finished_at,
            status,
            bytes,
            sha256,
            key_fingerprint,
            actor,
            node,
            location,
            error,
        }
    }
}

async fn back_up(call: Call, _: Empty) -> Result<Raw, Error> {
    let backups = ClusterBackups::of(call.app.runtime()?.node());
    if call.is_head {
        let key = backups.recovery_key().await?.ok_or(Rejection::RecoveryKeyConflict)?;
        return backup(&call, Body::stream(stream::empty()), key);
    }
    download(&call, backups.start_download(&call.context()).await?)
}

async fn back_up_with_key(call: Call, Json(body): Json<TenantBackupRequest>) -> Result<Raw, Error> {
    let backups = ClusterBackups::of(call.app.runtime()?.node());
    let to = body.recipient()?;
    download(&call, backups.start_download_for(&call.context(), to).await?)
}

fn download(call: &Call, running: RunningBackup) -> Result<Raw, Error> {
    let key = running.key;
    backup(call, Body::stream(stream::unfold(Some(running), next_chunk)), key)
}

/// Returns the next chunk of a download. Its result is recorded before the response ends.
async fn next_chunk(
    running: Option<RunningBackup>,
) -> Option<(Result<Bytes, Broken>, Option<RunningBackup>)> {
    let mut running = running?;
    match running.next().await {
        Some(Ok(chunk)) => Some((Ok(chunk.into()), Some(running))),
        Some(Err(error)) => {
            running.fail(error.to_string()).await;
            Some((Err(error.into()), None))
        }
        None => {
            running.complete().await;
            None
        }
    }
}

async fn start(call: Call, _: Empty) -> Result<Data<StartedBackup>, Error> {
    let node = call.app.runtime()?.node();
    let backups = ClusterBackups::of(node);
    let schedule = backups.schedule().ok_or(Code::BackupsDisabled)?;
    if node.get_anywhere::<DeliveryPause>(TenantNumber::CLUSTER, ()).await?.is_some() {
        let message = "A restored cluster writes no backups until `janua cluster resume`";
        return Err(Error::new(Code::BackupsDisabled, message));
    }
    let disputed_shards = node.shards.disputed().into_iter().map(|shard| shard.0).collect();
    let id = backups.start_extra(schedule, &call.context()).await?;
    Ok(Data(StartedBackup { id: format!("{id:016x}"), signer: signer(&call)?, disputed_shards }))
}

async fn list(call: Call, Query(query): Query<PageQuery>) -> Result<Data<Backups>, Error> {
    let node = call.app.runtime()?.node();
    let list = ListId::new(&call, "backups", &());
    let position = |backup: &backups::Backup| (u64::MAX - backup.started.unix_ms(), backup.id);
    let mut all = ClusterBackups::of(node).history().await?.backups;
    all.sort_by_key(position);
    let (backups, page) = list.split(Page::of(all, &list.request(query)?, position));
    let schedule = ClusterBackups::of(node).schedule();
    let store = schedule.map(|schedule| schedule.store.location(""));
    let schedule = schedule.and_then(|schedule| {
        let interval_seconds = schedule.interval?.as_secs();
        Some(BackupSchedule { interval_seconds, keep: schedule.keep, location: store.clone()? })
    });
    Ok(Data(Backups { backups, schedule, store, page }))
}

pub(crate) fn backup(call: &Call, body: Body, key: RecoveryPublicKey) -> Result<Raw, Error> {
    let mut response = Response::new(body);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    for (name, fingerprint) in [(RECOVERY_KEY, key.fingerprint()), (SIGNER, signer(call)?)] {
        if let Ok(fingerprint) = HeaderValue::from_str(&fingerprint) {
            headers.insert(name, fingerprint);
        }
    }
    for shard in call.app.runtime()?.node().shards.disputed() {
        headers.append(DISPUTED, shard.0.into());
    }
    Ok(Raw(response))
}

/// The fingerprint of the cluster's signer.
pub(crate) fn signer(call: &Call) -> Result<String, Error> {
    Ok(ClusterBackups::of(call.app.runtime()?.node()).signer()?.fingerprint())
}

async fn show(call: Call, _: Empty) -> Result<Data<RecoveryKey>, Error> {
    Ok(Data(ClusterBackups::of(call.app.runtime()?.node()).recovery_key().await?.into()))
}

async fn set(
    call: Call,
    Json(body): Json<SetRecoveryKeyRequest>,
) -> Result<Data<RecoveryKey>, Error> {
    let recipient = recipient(&body.public_key, &body.authentication_key)?;
    let backups = ClusterBackups::of(call.app.runtime()?.node());
    backups.set_recovery_key(&call.context(), &recipient, body.replace).await?;
    Ok(Data(Some(recipient.public).into()))
}

/// Parses the fields `publicKey` and `authenticationKey`.
fn recipient(public: &str, authentication: &str) -> Result<Recipient, Error> {
    let wrong = |field| Error::invalid(vec![Detail::new(field, "must be 32 bytes in base64url")]);
    let public = public.parse().map_err(|_| wrong("publicKey"))?;
    Recipient::parse(public, authentication).map_err(|_| wrong("authenticationKey"))
}

pub(crate) fn binary(_: &mut Schemas) -> RefOr<Schema> {
    let binary = SchemaFormat::KnownFormat(KnownFormat::Binary);
    ObjectBuilder::new().schema_type(Type::String).format(Some(binary)).build().into()
}
