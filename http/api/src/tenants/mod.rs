//! Tenants: public signing keys for everyone, settings for the operator. The module `current` has the endpoints for a
//! tenant's own servers and administrators.

mod apps;
mod backup;
mod current;
mod domains;
mod export;
mod failures;
mod imported_users;
mod lifecycle;
pub(crate) mod logos;
mod resource;
mod texts;

use std::collections::BTreeMap;

use garde::Validate;
use http::header::{CACHE_CONTROL, IF_MATCH, VARY};
use http::{HeaderValue, StatusCode};
use janua_actors::cluster::load::Loads;
use janua_actors::cluster::moves::Moves;
use janua_actors::error::RequestError;
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_http::browser::cors;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Endpoint, Limit, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::limits::visitors::CountedFor;
use janua_http::request::input::{Empty, Json, Schemas};
use janua_http::request::json;
use janua_http::response::output::{self, Created, Data, Raw, Tagged};
use janua_http::types::fields::{self, FieldValue, RequiredName, Slug, string};
use janua_http::types::pagination::{Filtered, ListId, PageInfo};
use janua_identity::tenants::{
    ListedTenant, LostTenantInfo, NewTenant, TenantChanges, TenantConfiguration, TenantFilter,
    TenantInfo, Tenants,
};
use janua_state::frame::administrator::Role;
use janua_state::identity::tenants::{Configure, host_of};
use janua_state::space::MAX_QUOTA;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, RefOr, Schema};

pub use self::current::capability as current_capability;
use self::resource::Tenant;
use super::tenant_settings;

/// OpenAPI tag of the public keys.
const TAG: Tag = Tag {
    name: "keys",
    description: "Public keys of access tokens, and the files that name your mobile apps",
    segments: &["tenants", ".well-known"],
};

/// The endpoints for tenants.
pub fn capability() -> Capability {
    let endpoints = endpoints()
        .into_iter()
        .chain(apps::endpoints())
        .chain(lifecycle::endpoints())
        .chain(backup::endpoints())
        .chain([export::endpoint(), imported_users::endpoint()]);
    Capability::new(endpoints.collect()).with_tag(TAG).with_path_example("tenantId", "default")
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/.well-known/jwks.json", Access::Public, Limit::Api, jwks)
            .counted_for(CountedFor::NobodyOnReload)
            .describes("Get the public keys of the tenant's access tokens (RFC 7517)")
            .sends(StatusCode::OK, "application/json", key_set),
        get("/tenants/{tenantId}/.well-known/jwks.json", Access::Service, Limit::Api, jwks_of)
            .describes("Get the public keys of a tenant's access tokens (RFC 7517)")
            .sends(StatusCode::OK, "application/json", key_set)
            .errors(&[Code::ResourceNotFound, Code::TenantSuspended]),
        get("/auth/tenant", Access::Public, Limit::Api, identify)
            .counted_for(CountedFor::NobodyOnReload)
            .describes("Get the id and the branding of the tenant that the API key selects"),
        get("/admin/tenants", Access::OperatorOr(Role::Viewer), Limit::Api, list)
            .describes("List or search the tenants; an administrator sees those of the own roles"),
        post("/admin/tenants", Access::Operator, Limit::Api, create)
            .describes("Create a tenant; the response contains its first API keys only once")
            .errors(&[Code::SlugTaken]),
        get("/admin/tenants/{tenantId}", Access::Operator, Limit::Api, show)
            .describes("Get a tenant and its settings"),
        patch("/admin/tenants/{tenantId}", Access::Operator, Limit::Api, configure)
            .describes("Update a tenant's name, domain and storage quota, and its settings with a JSON merge patch")
            .errors(&[Code::PreconditionFailed, Code::ManagedResource])
            .errors(&[Code::IdentifierTaken, Code::DomainInUse]),
        post(
            "/admin/tenants/{tenantId}/signing-keys/rotate",
            Access::Operator,
            Limit::Api,
            rotate_signing_key,
        )
        .describes("Rotate the signing key; the old key stays published until its tokens expire"),
        post(
            "/admin/tenants/{tenantId}/signing-keys/revoke",
            Access::Operator,
            Limit::Api,
            revoke_signing_keys,
        )
        .describes("Replace all signing keys at once; access tokens end, refresh tokens stay valid"),
    ]
}

/// The tenant of a request.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SelectedTenant {
    /// Id of the tenant, as in the claim `tid` and in the parameter `tenant` of hosted pages.
    #[schema(example = "default")]
    id: String,
    /// Name of the product, as the hosted pages show it.
    #[schema(example = "Acme Cloud")]
    name: String,
    /// URL of the product's logo. Absent without a logo.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "https://example.com/logo.svg")]
    logo_url: Option<String>,
    /// URL of the logo for dark mode. Absent without `branding.darkLogoUrl`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "https://example.com/logo-dark.svg")]
    dark_logo_url: Option<String>,
    /// URL at which an organization changes its plan. Absent without `branding.upgradeUrl`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "https://app.example.com/billing")]
    upgrade_url: Option<String>,
    /// The tenant's colour for your own components. Absent without `branding.primaryColor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    colors: Option<TenantColors>,
}

/// The colour of a tenant with its readable variants, as CSS values.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TenantColors {
    /// Background of buttons.
    #[schema(example = "#2f5bd8")]
    accent: String,
    /// Text on that background.
    #[schema(example = "#ffffff")]
    on_accent: String,
    /// Links and focus rings, on a light and on a dark page.
    #[schema(example = "light-dark(#2f5bd8,#7893e6)")]
    link: String,
}

async fn identify(call: Call, _: Empty) -> Result<Data<SelectedTenant>, Error> {
    let tenant = call.tenant()?;
    let settings = tenant.settings().await?;
    let branding = &settings.branding;
    let colors = branding.colour().map(|colour| TenantColors {
        accent: colour.to_string(),
        on_accent: colour.ink().to_string(),
        link: colour.link(),
    });
    let given = |url: &str| (!url.is_empty()).then(|| url.to_owned());
    Ok(Data(SelectedTenant {
        id: tenant.id().to_string(),
        name: settings.brand().into(),
        logo_url: branding.logos().map(|(light, _)| light.into()),
        dark_logo_url: given(&branding.dark_logo_url),
        upgrade_url: branding.upgrade_url.as_deref().and_then(given),
        colors,
    }))
}

async fn jwks(call: Call, _: Empty) -> Result<Raw, Error> {
    let Raw(mut response) = published(call.tenant()?).await?;
    response.headers_mut().insert(VARY, TENANT_HEADERS);
    Ok(Raw(response))
}

async fn jwks_of(call: Call, _: Empty) -> Result<Raw, Error> {
    let tenant = addressed(&call).await?;
    tenant.require_active().await?;
    let Raw(mut response) = published(&tenant).await?;
    // Token verifiers also run in browsers, and the keys are the same for every caller.
    cors::allow_all_origins(response.headers_mut());
    Ok(Raw(response))
}

async fn show(call: Call, _: Empty) -> Result<Tagged<Tenant>, Error> {
    let tenant = match lost(&call).await? {
        Some(lost) => Tenant::with_load(ListedTenant::Lost(lost), &BTreeMap::new()),
        None => described(&addressed(&call).await?).await?,
    };
    Ok(Tagged(tenant.etag.clone(), tenant))
}

/// Returns a tenant as the operator sees it: with its load, and the progress of its move.
async fn described(tenant: &TenantRef) -> Result<Tenant, Error> {
    let info = TenantConfiguration::of(tenant).info().await?;
    let moved_bytes = info.moving_to.map(|_| Moves::of(tenant.node()).moved_bytes(tenant.number()));
    let loads = Loads::of(tenant.node()).by_tenant().await;
    let mut described = Tenant::with_load(ListedTenant::Active(Box::new(info)), &loads);
    described.moved_bytes = moved_bytes;
    Ok(described)
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<TenantQuery>,
) -> Result<Data<TenantList>, Error> {
    let runtime = call.app.runtime()?;
    let list = ListId::new(&call, "tenants", &(&query.search, query.order));
    let loads = Loads::of(runtime.node()).by_tenant().await;
    let by_load = (query.order == Some(TenantOrder::Load)).then(|| loads.clone());
    let filter = TenantFilter { search: query.search, only: granted(&call), by_load };
    let (listed, page) = list.split(Tenants::of(runtime).list(filter, &list.request(page)?).await?);
    let tenants = listed.into_iter().map(|tenant| Tenant::with_load(tenant, &loads)).collect();
    Ok(Data(TenantList { tenants, page }))
}

/// Returns the tenants that the caller may see; `None` for all.
fn granted(call: &Call) -> Option<Vec<(TenantId, TenantNumber)>> {
    let roles = call.administrator().ok()?.roles();
    (!roles.is_operator()).then(|| roles.tenants().cloned().collect())
}

async fn create(
    call: Call,
    Json(body): Json<CreateTenantRequest>,
) -> Result<Created<TenantWithKeys>, Error> {
    let settings = body.settings.unwrap_or_default();
    tenant_settings::check(&settings)?;
    let slug = body.slug.value()?;
    let storage_quota = body.storage_quota.or(call.app.runtime()?.node().default_storage_quota);
    let new = NewTenant {
        id: body.id.value()?,
        name: body.name.value()?.unwrap_or_else(|| slug.clone()),
        slug,
        settings: Value::Object(settings),
        storage_quota,
        shard: body.shard.map(ShardId),
    };
    let made = Tenants::of(call.app.runtime()?).create(&call.context(), new).await?;
    let record = made.tenant;
    Ok(Created(TenantWithKeys {
        id: record.id.to_string(),
        name: record.name,
        slug: record.slug,
        settings: made.settings,
        storage_quota,
        publishable_key: made.publishable_key.expose().into(),
        secret_key: made.secret_key.expose().into(),
    }))
}

async fn configure(
    call: Call,
    Json(body): Json<ConfigureRequest>,
) -> Result<Tagged<Tenant>, Error> {
    let info = body.apply(&call, &addressed(&call).await?).await?;
    Ok(Tagged(info.etag(), info.into()))
}

async fn rotate_signing_key(call: Call, _: Empty) -> Result<Data<SigningKey>, Error> {
    let tenant = addressed(&call).await?;
    let kid = TenantConfiguration::of(&tenant).rotate_signing_key(&call.context()).await?;
    Ok(Data(SigningKey { kid }))
}

async fn revoke_signing_keys(call: Call, _: Empty) -> Result<Data<SigningKey>, Error> {
    let tenant = addressed(&call).await?;
    let kid = TenantConfiguration::of(&tenant).revoke_signing_keys(&call.context()).await?;
    Ok(Data(SigningKey { kid }))
}

/// Returns the tenant whose id or slug is in the path.
pub(crate) async fn addressed(call: &Call) -> Result<TenantRef, Error> {
    call.app.tenant(&call.parameter("tenantId")?).await
}

/// Returns the tenant in the path, if it is lost.
async fn lost(call: &Call) -> Result<Option<LostTenantInfo>, Error> {
    let runtime = call.app.runtime()?;
    let name = call.parameter("tenantId")?;
    let read = match runtime.tenant_by_id(&name).await {
        // After an interrupted restore, a lost tenant is still in memory.
        Ok(Some(tenant)) => tenant.cached().await.map(drop),
        other => other.map(drop),
    };
    match read {
        Err(RequestError::TenantLost) => Ok(Some(Tenants::of(runtime).lost(&name).await?)),
        _ => Ok(None),
    }
}

/// Cache lifetime of the signing keys. A new key is published when it begins to sign. A verifier
/// that receives an unknown `kid` fetches the keys again.
const KEY_CACHING: HeaderValue = HeaderValue::from_static("public, max-age=300");

/// Value of `Vary`. Without it, a cache could return the keys of one tenant to a request for
/// another.
const TENANT_HEADERS: HeaderValue =
    HeaderValue::from_static("authorization, x-api-key, x-tenant-id, x-janua-application-key");

async fn published(tenant: &TenantRef) -> Result<Raw, Error> {
    let mut response = output::json(&tenant.jwks().await?)?;
    response.headers_mut().insert(CACHE_CONTROL, KEY_CACHING);
    Ok(Raw(response))
}

/// Returns the schema of a JWK Set (RFC 7517 §5). Other members of a key depend on its type (RFC
/// 7518 §6).
pub(super) fn key_set(_: &mut Schemas) -> RefOr<Schema> {
    let fields = [
        ("kty", "EC", "Type of the key, which determines its other members (RFC 7518 §6)."),
        ("kid", "1.1.q8Zr2VtLk0E", "Id of the key. A signed token names it in its header `kid`."),
        ("alg", "ES256", "Signature algorithm that the key is used with."),
        ("use", "sig", "Always `sig`: the key verifies signatures."),
    ];
    let key = fields.into_iter().fold(ObjectBuilder::new(), |key, (name, example, description)| {
        key.property(name, string(example).description(Some(description))).required(name)
    });
    let keys = ArrayBuilder::new()
        .items(key)
        .description(Some("Public keys that verify the tenant's signatures, as JWKs (RFC 7517)."));
    ObjectBuilder::new().property("keys", keys).required("keys").build().into()
}

/// Request to create a tenant.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(examples(json!({ "id": "acme", "name": "Acme", "slug": "acme" })))]
pub struct CreateTenantRequest {
    /// Id of the tenant; generated by default.
    #[garde(dive)]
    id: Option<fields::TenantId>,
    /// Name of the tenant; the slug by default.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// Unique short name that is valid as a subdomain. Requests can use it in place of the id.
    #[garde(dive)]
    slug: Slug,
    /// Maximum size of the tenant's records and events in bytes; no limit by default.
    #[garde(inner(range(max = MAX_QUOTA)))]
    #[schema(example = 1_073_741_824, maximum = 9007199254740991_u64)]
    storage_quota: Option<u64>,
    /// The shard for its data; by default the one with the fewest tenants.
    #[garde(skip)]
    #[schema(example = 3, maximum = 65535)]
    shard: Option<u16>,
    /// JSON merge patch (RFC 7396) of the deployment's settings.
    #[garde(skip)]
    #[schema(schema_with = tenant_settings::patch)]
    settings: Option<Map<String, Value>>,
}

/// Changes to a tenant.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(examples(json!({ "name": "Acme", "settings": { "registration": "invite" } })))]
pub struct ConfigureRequest {
    /// New display name of the tenant.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// Maximum size of the tenant's records and events in bytes; `null` for no limit. Only an
    /// operator changes it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(inner(inner(range(max = MAX_QUOTA))))]
    #[schema(example = 1_073_741_824, value_type = Option<u64>, maximum = 9007199254740991_u64)]
    storage_quota: Option<Option<u64>>,
    /// Origin of the tenant's own domain; `null` removes it. Only an operator sets it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(example = "https://login.acme.com", value_type = Option<String>)]
    public_url: Option<Option<String>>,
    /// `/realms/NAME` or `/auth/realms/NAME`, which replaces `/tenants/ID` in the OpenID issuer; `null` removes it.
    /// Only an operator sets it.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(skip)]
    #[schema(example = "/realms/acme", value_type = Option<String>)]
    issuer_path: Option<Option<String>>,
    /// One of `formerHosts`, which then no longer belongs to the tenant. Only an operator releases it.
    #[garde(skip)]
    #[schema(example = "id.acme.com")]
    release_host: Option<String>,
    /// True to change `publicUrl`, `issuerPath` or `webauthn.rpId` even if passkeys, connections or SAML clients stop
    /// working. With another `rpId`, all passkeys are removed, and their users receive an email.
    #[garde(skip)]
    #[schema(example = false)]
    force: Option<bool>,
    /// JSON merge patch (RFC 7396) of the settings. `null` restores the deployment's default.
    #[garde(skip)]
    #[schema(schema_with = tenant_settings::patch)]
    settings: Option<Map<String, Value>>,
}

impl ConfigureRequest {
    /// Changes a tenant, if it has the entity tag of the header `If-Match`.
    async fn apply(self, call: &Call, tenant: &TenantRef) -> Result<TenantInfo, Error> {
        let settings = self.settings.unwrap_or_default();
        tenant_settings::check(&settings)?;
        let name = self.name.value()?;
        let expected = call.entity_tags(&IF_MATCH);
        let Self { public_url: mut url, issuer_path, storage_quota, force, .. } = self;
        let released_host = self.release_host.map(|host| host_of(&host).to_ascii_lowercase());
        if url.is_some() || issuer_path.is_some() || released_host.is_some() {
            Configure::require_operator(call.authorization.principal)?;
        }
        if let Some(Some(url)) = &mut url {
            *url = domains::parse_url(&call.app, url)?;
        }
        if let Some(Some(path)) = &issuer_path {
            domains::check_issuer_path(path)?;
        }
        let is_forced = force == Some(true);
        let changes = TenantChanges {
            name,
            settings,
            storage_quota,
            url,
            issuer_path,
            released_host,
            is_forced,
            expected,
        };
        Ok(TenantConfiguration::of(tenant).change(&call.context(), &changes).await?)
    }
}

/// Filter of the list of tenants.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct TenantQuery {
    /// Part of the name, slug or id, regardless of case.
    #[garde(length(chars, max = 200))]
    #[schema(max_length = 200, example = "acme")]
    search: Option<String>,
    /// `load` lists the tenants with the most requests first; `id` by default.
    #[garde(skip)]
    #[schema(inline)]
    order: Option<TenantOrder>,
}

/// Order of the list of tenants.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum TenantOrder {
    Id,
    Load,
}

/// A newly created tenant with its first API keys.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TenantWithKeys {
    /// Unique id of the tenant.
    #[schema(example = "ten_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Display name of the tenant.
    #[schema(example = "Acme")]
    name: String,
    /// Short name of the tenant, which requests can use in place of the id.
    #[schema(example = "acme")]
    slug: String,
    #[schema(schema_with = tenant_settings::complete)]
    settings: Settings,
    /// Maximum size of the tenant's records and events in bytes. Absent unless the request or
    /// `tenancy.default_storage_quota` has set one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 1_073_741_824, nullable = false)]
    storage_quota: Option<u64>,
    /// Publishable API key: identifies the tenant and is safe in a browser. Returned only in this
    /// response.
    #[schema(example = "jpk_2_…")]
    publishable_key: String,
    /// Secret API key for servers. Returned only in this response.
    #[schema(example = "jsk_2_…")]
    secret_key: String,
}

/// A page of tenants.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Tenants)]
pub struct TenantList {
    /// Tenants on this page. Administrators see only those in which they have a role.
    tenants: Vec<Tenant>,
    #[serde(flatten)]
    page: PageInfo,
}

/// A signing key, identified by the `kid` in its tokens.
#[derive(Serialize, ToSchema)]
pub struct SigningKey {
    /// Id of the new signing key, as in the header `kid` of the tokens that it signs.
    #[schema(example = "1.1.q8Zr2VtLk0E")]
    kid: String,
}
