//! API keys of a tenant, managed by its servers or by the operator on its behalf.

mod fields;
mod section;

use garde::Validate;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::limits::rate::Rate;
use janua_http::request::input::{Empty, Json};
use janua_http::request::json;
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{FieldValue, RequiredName};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_identity::api_keys::{ApiKeyChanges, ApiKeyInfo, ApiKeys, CreatedApiKey, NewApiKey};
use janua_state::frame::permission::Permission;
use janua_state::identity::api_keys::{ApiKeyKind, Revoke};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::fields::{Expiry, RateLimit, Scopes};

const SECTION: &str = janua_state::identity::api_keys::ApiKey::SECTION;

const READ: Access = Access::Permission(&Permission::new("api_keys:read"));
const WRITE: Access = Access::Permission(&Permission::new("api_keys:write"));

/// OpenAPI tag of these endpoints.
const TAG: Tag =
    Tag { name: "api-keys", description: "API keys of applications", segments: &["api-keys"] };

/// The endpoints for API keys.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/api-keys", READ, Limit::Api, list).describes("List the tenant's API keys"),
        post("/api-keys", WRITE, Limit::Api, create)
            .describes("Create an API key; the response contains the key only once"),
        get("/api-keys/{keyId}", READ, Limit::Api, show)
            .describes("Get an API key"),
        patch("/api-keys/{keyId}", WRITE, Limit::Api, update)
            .describes("Update an API key's name, scopes, expiry or rate limit").errors(&[Code::ManagedResource]),
        delete("/api-keys/{keyId}", WRITE, Limit::Revocation, revoke)
            .describes("Revoke an API key; its requests in progress fail"),
        post("/api-keys/{keyId}/rotate", WRITE, Limit::Api, rotate)
            .describes("Rotate the secret of an API key; the old secret stays valid for a day and cannot manage API keys"),
    ])
    .with_tag(TAG)
    .with_section::<section::ApiKeySection>()
    .with_path_example("keyId", "key_01jhmz5ajs9p9tbgc0n4d5x9xq")
}

async fn shown(call: &Call, info: ApiKeyInfo) -> Result<ApiKey, Error> {
    let managed_by = call.managed_by(SECTION, &info.key.id.to_string()).await?;
    Ok(ApiKey { managed_by, ..info.into() })
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<ApiKeyList>, Error> {
    let list = ListId::new(&call, "apiKeys", &());
    let (mut api_keys, page) =
        list.split::<_, ApiKey>(ApiKeys::of(call.tenant()?).list(&list.request(page)?).await?);
    let records = call.tenant()?.read().await?;
    for key in &mut api_keys {
        key.managed_by = call.tenant()?.view(&records).managed_by(SECTION, &key.id)?;
    }
    Ok(Data(ApiKeyList { api_keys, page }))
}

fn new_key(body: &CreateApiKeyRequest) -> Result<NewApiKey, Error> {
    Ok(NewApiKey {
        name: body.name.value()?,
        kind: body.r#type,
        scopes: body.scopes.value()?.unwrap_or_default(),
        expires: body.expires_at.value()?,
        rate_limit: body.rate_limit.value()?,
    })
}

async fn create(
    call: Call,
    Json(body): Json<CreateApiKeyRequest>,
) -> Result<Created<NewKey>, Error> {
    let new = new_key(&body)?;
    let tenant = call.tenant()?;
    Ok(Created(ApiKeys::of(tenant).create(&call.context(), new).await?.into()))
}

async fn show(call: Call, _: Empty) -> Result<Data<ApiKey>, Error> {
    let key = ApiKeys::of(call.tenant()?).get(call.parameter("keyId")?).await?;
    Ok(Data(shown(&call, key).await?))
}

async fn update(call: Call, Json(body): Json<UpdateApiKeyRequest>) -> Result<Data<ApiKey>, Error> {
    let changes = ApiKeyChanges {
        name: body.name.value()?,
        scopes: body.scopes.value()?,
        expires: body.expires_at.value()?,
        rate_limit: body.rate_limit.value()?,
    };
    let id = call.parameter("keyId")?;
    let key = ApiKeys::of(call.tenant()?).update(&call.context(), id, changes).await?;
    Ok(Data(shown(&call, key).await?))
}

async fn revoke(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("keyId")?;
    call.propose(Revoke { id }).await?;
    Ok(Done("API key revoked successfully"))
}

async fn rotate(call: Call, _: Empty) -> Result<Data<NewKey>, Error> {
    let id = call.parameter("keyId")?;
    let rotated = ApiKeys::of(call.tenant()?).rotate(&call.context(), id).await?;
    Ok(Data(NewKey {
        info: shown(&call, rotated.info).await?,
        key: rotated.secret.expose().into(),
    }))
}

/// Type of an API key.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ApiKeyType {
    /// Identifies the tenant; safe to publish in a browser.
    Publishable,
    /// Authenticates a server; must stay secret.
    Secret,
}

/// Request to create an API key.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "name": "Billing service",
    "type": "secret",
    "scopes": ["users:read"],
})))]
pub struct CreateApiKeyRequest {
    /// Display name of the key.
    #[garde(dive)]
    name: RequiredName,
    /// Type of the key: `secret` for your backend, or `publishable` for browsers and mobile apps.
    #[garde(skip)]
    #[schema(value_type = ApiKeyType)]
    r#type: ApiKeyKind,
    /// Permissions of the key; only for secret keys.
    #[garde(dive)]
    scopes: Option<Scopes>,
    /// Expiry time; none by default.
    #[garde(dive)]
    expires_at: Option<Expiry>,
    /// Rate limit that replaces the tenant's: "N/second", "N/min", "N/hour", "N/day"; "0" for none.
    /// A number is accepted as requests per hour.
    #[garde(dive)]
    rate_limit: Option<RateLimit>,
}

/// Changes to an API key: absent fields stay unchanged, `null` clears a field.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "name": "Billing service", "rateLimit": "1000/hour" })))]
pub struct UpdateApiKeyRequest {
    /// New display name of the key.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// Permissions of a secret key. They replace the previous ones.
    #[garde(dive)]
    scopes: Option<Scopes>,
    /// New expiry of the key; `null` for none.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    expires_at: Option<Option<Expiry>>,
    /// Rate limit that replaces the tenant's, such as `1000/hour`; `null` removes it. A number
    /// means requests per hour, and `0` no limit.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    rate_limit: Option<Option<RateLimit>>,
}

/// An API key.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApiKey {
    /// Unique id of the key.
    #[schema(example = "key_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Display name of the key.
    #[schema(example = "Billing service")]
    name: String,
    /// Type of the key: `secret` for your backend, or `publishable` for browsers and mobile apps.
    #[schema(value_type = ApiKeyType)]
    r#type: ApiKeyKind,
    /// Permissions of a secret key; empty for a publishable key.
    #[schema(example = json!(["users:read"]))]
    scopes: Vec<String>,
    /// True if a scope of the key can lead to the login of a user. Guard such a key like one with all scopes.
    #[schema(example = false)]
    privileged: bool,
    /// First characters of the key.
    #[schema(example = "jsk_1_Xq3f")]
    prefix: String,
    /// Rate limit that replaces the tenant's, such as `1000/hour`; `null` if the key has none of
    /// its own.
    #[schema(value_type = Option<String>, example = "1000/hour")]
    rate_limit: Option<Rate>,
    /// Time at which the key was created.
    created_at: Timestamp,
    /// Time of the last use, accurate to five minutes; `null` if the key was never used.
    last_used_at: Option<Timestamp>,
    /// Time at which the key expires; `null` if it does not expire.
    expires_at: Option<Timestamp>,
    /// The `source` of the configuration document that manages this resource. Absent if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
}

/// A new API key, including the key itself.
#[derive(Serialize, ToSchema)]
pub struct NewKey {
    #[serde(flatten)]
    info: ApiKey,
    /// The key itself, returned only in this response.
    #[schema(example = "jsk_1_Xq3f…")]
    key: String,
}

/// A page of the tenant's API keys.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = ApiKeys)]
pub struct ApiKeyList {
    /// API keys on this page, without their secrets.
    api_keys: Vec<ApiKey>,
    #[serde(flatten)]
    page: PageInfo,
}

impl From<ApiKeyInfo> for ApiKey {
    fn from(info: ApiKeyInfo) -> Self {
        let ApiKeyInfo { key, usage } = info;
        Self {
            privileged: key.permissions().is_privileged(),
            id: key.id.to_string(),
            name: key.name,
            r#type: key.kind,
            scopes: key.scopes.iter().map(Permission::to_string).collect(),
            prefix: usage.prefix,
            rate_limit: key.rate_limit,
            created_at: key.created,
            last_used_at: usage.last_used,
            expires_at: key.expires,
            managed_by: None,
        }
    }
}

impl From<CreatedApiKey> for NewKey {
    fn from(made: CreatedApiKey) -> Self {
        Self { info: made.info.into(), key: made.secret.expose().into() }
    }
}
