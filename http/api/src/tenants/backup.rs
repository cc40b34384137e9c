//! Backup and restore of one tenant. `janua backup --tenant` and `janua tenant restore` are their clients.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::stream;
use garde::Validate;
use http::StatusCode;
use janua_actors::cluster::restore::{Restore, RestoreRequest, RestoredTenant};
use janua_base::codec;
use janua_base::encryption::Key;
use janua_engine::backup::Archive;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, post};
use janua_http::error::{Code, Detail, Error};
use janua_http::request::input::Json;
use janua_http::response::body::{Body, Broken};
use janua_http::response::output::{Data, Raw};
use janua_http::types::fields::{self, FieldValue, RequiredName, Slug};
use janua_state::frame::record;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::addressed;
use crate::backups::{TenantBackupRequest, backup, binary};

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/admin/tenants/{tenantId}/backup", Access::Operator, Limit::Api, back_up)
            .describes("Create a backup of one tenant, encrypted to a recovery key of its own")
            .sends(StatusCode::OK, "application/octet-stream", binary),
        post("/admin/tenant-restores", Access::Operator, Limit::Api, begin)
            .describes(
                "Start the restore of one tenant; `janua tenant restore` sends these requests",
            )
            .errors(&[Code::SlugTaken, Code::MoveInProgress]),
        post("/admin/tenant-restores/continue", Access::Operator, Limit::Api, proceed)
            .describes("Send the next records of a restore, or complete it")
            .takes_document()
            .errors(&[Code::SlugTaken]),
    ]
}

async fn back_up(call: Call, Json(body): Json<TenantBackupRequest>) -> Result<Raw, Error> {
    let to = body.recipient()?;
    let archive = addressed(&call).await?.back_up(&call.context(), &to).await?;
    backup(&call, Body::stream(stream::unfold(archive, next_chunk)), to.public)
}

async fn next_chunk(mut archive: Archive) -> Option<(Result<Bytes, Broken>, Archive)> {
    Some((archive.next().await?.map(Bytes::from).map_err(Broken::from), archive))
}

async fn begin(
    call: Call,
    Json(body): Json<BeginRestoreRequest>,
) -> Result<Data<TenantRestore>, Error> {
    let request = RestoreRequest {
        source: decode("record", &body.record, |bytes| record::decode(&bytes).ok())?,
        key: Key::new(decode("key", &body.key, |bytes| bytes.try_into().ok())?),
        previous_audit_key: body.previous_audit_key,
        cluster: decode("cluster", &body.cluster, |bytes| bytes.try_into().ok())?,
        data_version: body.data_version,
        target: body.target.value()?,
        id: body.id.value()?,
        slug: body.slug.value()?,
        name: body.name.value()?,
        replace: body.replace,
    };
    let restore = Restore::begin(call.app.runtime()?.node(), &call.context(), request).await?;
    Ok(Data(TenantRestore { ticket: STANDARD.encode(restore.ticket()?), done: true, tenant: None }))
}

async fn proceed(
    call: Call,
    Json(body): Json<ContinueRestoreRequest>,
) -> Result<Data<TenantRestore>, Error> {
    let ticket = decode("ticket", &body.ticket, Some)?;
    let mut restore = Restore::resume(call.app.runtime()?.node(), &ticket)?;
    let done = if let Some(records) = body.records {
        restore.add(decode("records", &records, |bytes| codec::decode(&bytes).ok())?).await?
    } else if restore.prepare().await? {
        let tenant = restore.complete(&call.context()).await?.map(RestoreResult::from);
        return Ok(Data(TenantRestore { ticket: body.ticket, done: tenant.is_some(), tenant }));
    } else {
        false
    };
    Ok(Data(TenantRestore { ticket: STANDARD.encode(restore.ticket()?), done, tenant: None }))
}

fn decode<T>(
    field: &str,
    text: &str,
    parse: impl FnOnce(Vec<u8>) -> Option<T>,
) -> Result<T, Error> {
    let invalid =
        || Error::invalid(vec![Detail::new(field, "is not as `janua tenant restore` sends it")]);
    STANDARD.decode(text).ok().and_then(parse).ok_or_else(invalid)
}

/// Request to start the restore of a tenant.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(examples(json!({
    "target": "acme", "id": "acme", "slug": "acme", "name": "Acme", "replace": true,
    "record": "AQRhY21lAgRBY21lBGFjbWUAAnt9AAAAAAAAAAAAAAAAAAAB",
    "key": "n4bQgYhMfWWaL+qgxVrQFaO/TxsrC4Is0V1sFbDwCgg=",
    "cluster": "Wz8PbpodTHuK4vEGxNk3UQ==", "dataVersion": 3,
})))]
pub struct BeginRestoreRequest {
    /// Id or slug of the tenant that the restore replaces, if one exists.
    #[garde(dive)]
    target: fields::TenantId,
    /// Id of the restored tenant.
    #[garde(dive)]
    id: fields::TenantId,
    /// Slug of the restored tenant.
    #[garde(dive)]
    slug: Slug,
    /// Name of the restored tenant.
    #[garde(dive)]
    name: RequiredName,
    /// Replaces the target. It keeps its id, slug, API keys, status and quota.
    #[garde(skip)]
    replace: bool,
    /// The tenant's own record in the backup, in Base64.
    #[garde(skip)]
    #[schema(example = "AQRhY21lAgRBY21lBGFjbWUAAnt9AAAAAAAAAAAAAAAAAAAB")]
    record: String,
    /// The tenant's encryption key: 32 bytes in Base64.
    #[garde(skip)]
    #[schema(example = "n4bQgYhMfWWaL+qgxVrQFaO/TxsrC4Is0V1sFbDwCgg=")]
    key: String,
    /// The former public key of audit heads, if `key` is new.
    #[garde(skip)]
    #[schema(example = "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo")]
    previous_audit_key: Option<String>,
    /// Id of the cluster that wrote the backup: 16 bytes in Base64.
    #[garde(skip)]
    #[schema(example = "Wz8PbpodTHuK4vEGxNk3UQ==")]
    cluster: String,
    /// Version of the records in the backup.
    #[garde(skip)]
    #[schema(example = 1, maximum = 4294967295_u32)]
    data_version: u32,
}

/// Request to continue the restore of a tenant.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ContinueRestoreRequest {
    /// The `ticket` of the last response.
    #[garde(skip)]
    #[schema(example = "AZ9x…")]
    ticket: String,
    /// The next records of the backup, in Base64. Without them, the request completes the restore.
    #[garde(skip)]
    #[schema(example = "AQA=")]
    records: Option<String>,
}

/// State of the restore of a tenant.
#[derive(Serialize, ToSchema)]
pub struct TenantRestore {
    /// Value for the next request, which must follow within a minute.
    #[schema(example = "AZ9x…")]
    ticket: String,
    /// False if the request must be repeated, with the new ticket.
    done: bool,
    /// The result, once the restore is complete.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    tenant: Option<RestoreResult>,
}

/// A restored tenant.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreResult {
    /// Unique id of the tenant.
    #[schema(example = "ten_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// True if the API keys, access keys, SCIM tokens and invitations of the backup have ended.
    credentials_ended: bool,
    /// New publishable API key, if the tenant has kept no API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "jpk_2_…", nullable = false)]
    publishable_key: Option<String>,
    /// New secret API key, if the tenant has kept no API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = "jsk_2_…", nullable = false)]
    secret_key: Option<String>,
}

impl From<RestoredTenant> for RestoreResult {
    fn from(restored: RestoredTenant) -> Self {
        let [publishable_key, secret_key] = restored
            .new_keys
            .map(|keys| keys.map(|key| Some(key.expose().into())))
            .unwrap_or_default();
        let id = restored.tenant.id.to_string();
        let credentials_ended = restored.has_ended_credentials;
        Self { id, credentials_ended, publishable_key, secret_key }
    }
}
