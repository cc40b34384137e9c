//! Backups, for the operator.
//!
//! A backup is one encrypted stream. It contains every write that was acknowledged before the
//! backup began. This module also manages the recovery key that backups are encrypted to.

use bytes::Bytes;
use futures::stream;
use garde::Validate;
use http::header::CONTENT_TYPE;
use http::{HeaderName, HeaderValue, StatusCode};
use janua_engine::backup::recovery_key::{Recipient, RecoveryPublicKey};
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, get, put};
use janua_http::error::{Code, Detail, Error};
use janua_http::input::{Empty, Json, Schemas};
use janua_http::json;
use janua_http::output::{Data, Raw, Response};
use janua_http::stream::{Body, Broken};
use janua_state::command::Rejection;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::schema::{KnownFormat, SchemaFormat, Type};
use utoipa::openapi::{ObjectBuilder, RefOr, Schema};

const RECOVERY_KEY: HeaderName = HeaderName::from_static("x-janua-recovery-key");

/// The endpoints for backups.
pub fn capability() -> Capability {
    Capability::new(endpoints())
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/admin/backup", Access::Operator, Limit::Api, back_up)
            .describes("Create a backup, encrypted to the recovery key")
            .sends(StatusCode::OK, "application/octet-stream", binary)
            .errors(&[Code::RecoveryKeyConflict]),
        get("/admin/backup/recovery-key", Access::Operator, Limit::Api, show)
            .describes("Get the recovery key of backups"),
        put("/admin/backup/recovery-key", Access::Operator, Limit::Api, set)
            .describes("Set the recovery key of backups")
            .errors(&[Code::RecoveryKeyConflict]),
    ]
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

async fn back_up(call: Call, _: Empty) -> Result<Raw, Error> {
    let runtime = call.app.runtime()?;
    if call.is_head {
        let key = runtime.recovery_key().await?.ok_or(Rejection::RecoveryKeyConflict)?;
        return Ok(backup(Body::stream(stream::empty()), key));
    }
    let (archive, key) = runtime.back_up().await?;
    let chunks = stream::unfold(archive, |mut archive| async move {
        let chunk = archive.next().await?;
        Some((chunk.map(Bytes::from).map_err(Broken::from), archive))
    });
    Ok(backup(Body::stream(chunks), key))
}

fn backup(body: Body, key: RecoveryPublicKey) -> Raw {
    let mut response = Response::new(body);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/octet-stream"));
    if let Ok(fingerprint) = HeaderValue::from_str(&key.fingerprint()) {
        headers.insert(RECOVERY_KEY, fingerprint);
    }
    Raw(response)
}

async fn show(call: Call, _: Empty) -> Result<Data<RecoveryKey>, Error> {
    Ok(Data(call.app.runtime()?.recovery_key().await?.into()))
}

async fn set(
    call: Call,
    Json(body): Json<SetRecoveryKeyRequest>,
) -> Result<Data<RecoveryKey>, Error> {
    let wrong = |field| Error::invalid(vec![Detail::new(field, "must be 32 bytes in base64url")]);
    let public = body.public_key.parse().map_err(|_| wrong("publicKey"))?;
    let recipient = Recipient::parse(public, &body.authentication_key)
        .map_err(|_| wrong("authenticationKey"))?;
    let runtime = call.app.runtime()?;
    runtime.set_recovery_key(&call.context(), &recipient, body.replace).await?;
    Ok(Data(Some(public).into()))
}

fn binary(_: &mut Schemas) -> RefOr<Schema> {
    let binary = SchemaFormat::KnownFormat(KnownFormat::Binary);
    ObjectBuilder::new().schema_type(Type::String).format(Some(binary)).build().into()
}
