//! Endpoints for trusted issuers.

use garde::Validate;
use janua_http::call::Call;
use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::endpoint::{Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, StrictJson};
use janua_http::request::json;
use janua_http::request::query::Query;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::pagination::{ListId, PageInfo, PageQuery};
use janua_openid_actors::{Provider, TrustedIssuerFields};
use janua_openid_state::{
    self as records, CreateTrustedIssuer, DeleteTrustedIssuer, UpdateTrustedIssuer,
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use url::Url;
use utoipa::ToSchema;

use super::{READ, WRITE};
use crate::protocol::provider;

const SECTION: &str = records::TrustedIssuer::SECTION;

pub(super) fn endpoints() -> Vec<Endpoint> {
    const ONE: &str = "/trusted-issuers/{issuerId}";
    vec![
        get("/trusted-issuers", READ, Limit::Api, list).describes("List the trusted issuers"),
        post("/trusted-issuers", WRITE, Limit::Api, create)
            .describes("Trust an issuer whose workloads authenticate as clients"),
        get(ONE, READ, Limit::Api, show).describes("Get a trusted issuer"),
        patch(ONE, WRITE, Limit::Api, update)
            .describes("Change a trusted issuer; disabling it ends the tokens of its clients")
            .errors(&[Code::ManagedResource]),
        delete(ONE, WRITE, Limit::Api, remove)
            .describes("Delete a trusted issuer, which ends the tokens of its clients")
            .errors(&[Code::ManagedResource]),
    ]
}

/// The fields of a trusted issuer. Without `jwks` and `jwksUri`, its discovery document names the keys.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[garde(allow_unvalidated)]
#[schema(examples(json!({ "issuer": "https://token.actions.githubusercontent.com" })))]
pub(super) struct TrustedIssuerRequest {
    /// The `iss` of its tokens. A new issuer needs it, and it cannot be changed.
    #[schema(max_length = 2048, example = "https://token.actions.githubusercontent.com")]
    issuer: Option<String>,
    /// Public keys of the issuer, as a JWK Set. Without it and `jwksUri`, the discovery document
    /// names the keys.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(value_type = Option<Object>)]
    jwks: Option<Option<Map<String, Value>>>,
    /// URL of the issuer's JWK Set, instead of `jwks`.
    #[serde(deserialize_with = "json::nullable")]
    #[schema(max_length = 2048, example = "https://ci.example.com/jwks.json")]
    jwks_uri: Option<Option<String>>,
    /// Maximum of `exp - iat` in seconds; 3600 by default.
    #[garde(inner(range(min = 1, max = 31_536_000)))]
    #[schema(minimum = 1, maximum = 31_536_000, example = 3600)]
    max_ttl: Option<u32>,
    /// False rejects its workloads, and ends their tokens; true by default.
    #[schema(example = true)]
    enabled: Option<bool>,
}

impl From<TrustedIssuerRequest> for TrustedIssuerFields {
    fn from(
        TrustedIssuerRequest { issuer, jwks, jwks_uri, max_ttl, enabled }: TrustedIssuerRequest,
    ) -> Self {
        let jwks = jwks.map(|set| set.map(|set| Value::Object(set).to_string()));
        Self { issuer, jwks, jwks_uri, max_ttl, is_enabled: enabled }
    }
}

/// A platform that signs tokens for its workloads.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct TrustedIssuer {
    /// Unique id of the trusted issuer. Workloads of clients name it as `issuerId`.
    #[schema(example = "iss_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// The claim `iss` of its tokens.
    #[schema(example = "https://token.actions.githubusercontent.com")]
    issuer: String,
    /// Public keys of the issuer, as a JWK Set; `null` if Janua fetches them.
    #[schema(value_type = Option<Object>)]
    jwks: Option<Value>,
    /// URL of the issuer's JWK Set; `null` if you have not set one.
    #[schema(example = "https://ci.example.com/jwks.json")]
    jwks_uri: Option<String>,
    /// Maximum lifetime (`exp - iat`) of an accepted token, in seconds.
    #[schema(example = 3600)]
    max_ttl: u32,
    /// True if its workloads can authenticate.
    enabled: bool,
    /// The source of the document that manages it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
    /// Time at which the issuer was added.
    #[schema(format = DateTime)]
    created_at: String,
}

/// One page of trusted issuers.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
struct TrustedIssuers {
    /// Trusted issuers on this page.
    trusted_issuers: Vec<TrustedIssuer>,
    #[serde(flatten)]
    page: PageInfo,
}

impl From<records::TrustedIssuer> for TrustedIssuer {
    fn from(stored: records::TrustedIssuer) -> Self {
        Self {
            id: stored.id.to_string(),
            issuer: stored.issuer,
            jwks: stored.keys.jwks().and_then(|text| serde_json::from_str(text).ok()),
            jwks_uri: stored.keys.jwks_uri().map(String::from),
            max_ttl: stored.max_ttl,
            enabled: stored.is_enabled,
            managed_by: None,
            created_at: stored.created.to_string(),
        }
    }
}

async fn list(call: Call, Query(page): Query<PageQuery>) -> Result<Data<TrustedIssuers>, Error> {
    let list = ListId::new(&call, "trustedIssuers", &());
    let found = provider(&call)?.trusted_issuers(&list.request(page)?).await?;
    let (mut trusted_issuers, page) = list.split::<_, TrustedIssuer>(found);
    let records = call.tenant()?.read().await?;
    for one in &mut trusted_issuers {
        one.managed_by = call.tenant()?.view(&records).managed_by(SECTION, &one.id)?;
    }
    Ok(Data(TrustedIssuers { trusted_issuers, page }))
}

async fn create(
    call: Call,
    StrictJson(body, _): StrictJson<TrustedIssuerRequest, TrustedIssuer>,
) -> Result<Created<TrustedIssuer>, Error> {
    let created = provider(&call)?.create_trusted_issuer(&call.context(), body.into()).await?;
    Ok(Created(created.into()))
}

async fn show(call: Call, _: Empty) -> Result<Data<TrustedIssuer>, Error> {
    let found = provider(&call)?.trusted_issuer(call.parameter("issuerId")?).await?;
    Ok(Data(shown(&call, found).await?))
}

async fn shown(call: &Call, stored: records::TrustedIssuer) -> Result<TrustedIssuer, Error> {
    let mut shown = TrustedIssuer::from(stored);
    shown.managed_by = call.managed_by(SECTION, &shown.id).await?;
    Ok(shown)
}

async fn update(
    call: Call,
    StrictJson(body, _): StrictJson<TrustedIssuerRequest, TrustedIssuer>,
) -> Result<Data<TrustedIssuer>, Error> {
    let provider = provider(&call)?;
    let id = call.parameter("issuerId")?;
    let updated = provider.update_trusted_issuer(&call.context(), id, body.into()).await?;
    Ok(Data(shown(&call, updated).await?))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(DeleteTrustedIssuer { id: call.parameter("issuerId")? }).await?;
    Ok(Done("Trusted issuer deleted successfully"))
}

/// The trusted issuers in the configuration document. One that no document has applied has its host as the key.
pub(super) struct TrustedIssuerSection;

impl Section for TrustedIssuerSection {
    const OUTLINE: Outline = Outline { key_field: None, ..Outline::new(SECTION, 40) };
    type Fields = TrustedIssuerRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for trusted in plan.view().list::<records::TrustedIssuer>(())? {
            let url = Url::parse(&trusted.issuer).ok();
            let shown = TrustedIssuer::from(trusted.clone());
            let host = url.as_ref().and_then(Url::host_str).unwrap_or_default();
            found.extend(plan.resource(trusted.id, &trusted, host, &shown)?);
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: TrustedIssuerRequest,
    ) -> Result<String, Error> {
        let provider = Provider::of(plan.tenant)?;
        let before = match id.and_then(|id| id.parse().ok()) {
            Some(id) => plan.view().get::<records::TrustedIssuer>(id)?,
            None => None,
        };
        let new = provider.prepare_trusted_issuer(before.as_ref(), fields.into()).await?;
        let saved = if let Some(records::TrustedIssuer { id, .. }) = before {
            plan.run(UpdateTrustedIssuer {
                id,
                keys: Some(new.keys),
                max_ttl: Some(new.max_ttl),
                is_enabled: Some(new.is_enabled),
            })?
        } else {
            plan.run(CreateTrustedIssuer(new))?
        };
        Ok(saved.id.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        Ok(plan.run(DeleteTrustedIssuer { id: id.parse().map_err(|_| Error::not_found())? })?)
    }
}
