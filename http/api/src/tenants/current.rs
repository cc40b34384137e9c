//! The tenant of the request, for its own servers and administrators: settings, statistics and signing key.

use garde::Validate;
use janua_actors::settings::Settings;
use janua_base::ids::TenantNumber;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Endpoint, Limit, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Tagged};
use janua_identity::statistics::Statistics;
use janua_identity::tenants::{TenantConfiguration, TenantInfo};
use janua_identity::upstream::{self, ProviderSetup, UpstreamLogins};
use janua_state::frame::permission::Permission;
use janua_state::identity::statistics::{DayCounts, KEPT_DAYS};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{ConfigureRequest, SigningKey, Tenant};
use crate::tenant_settings;

pub(super) const READ: Access = Access::Permission(&Permission::new("tenant:read"));
pub(super) const WRITE: Access = Access::Permission(&Permission::new("tenant:write"));

/// Number of days of the statistics if the request names none.
const USUAL_DAYS: u64 = 30;

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "tenant",
    description: "Settings and statistics of the caller's tenant",
    segments: &["tenant", "configuration.schema.json"],
};

/// The endpoints for the tenant of the request.
pub fn capability() -> Capability {
    let mut endpoints = endpoints();
    endpoints.extend(super::texts::endpoints());
    endpoints.extend(super::logos::endpoints());
    Capability::new(endpoints)
        .with_tag(TAG)
        .with_path_example("language", "en")
        .with_path_example("scheme", "light")
        .with_section::<super::texts::TextSection>()
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/tenant", READ, Limit::Api, show)
            .describes("Get the tenant with its settings, their defaults and its providers"),
        patch("/tenant", WRITE, Limit::Api, configure)
            .describes("Update the tenant's name, and its settings with a JSON merge patch")
            .errors(&[Code::PreconditionFailed, Code::ManagedResource])
            .errors(&[Code::IdentifierTaken, Code::DomainInUse]),
        get("/tenant/stats", READ, Limit::Api, statistics).describes(
            "Get the numbers of users and organizations, and sign-ups and logins by day",
        ),
        get("/tenant/failures", READ, Limit::Api, super::failures::show)
            .describes("Get the external systems that fail, with their causes"),
        post("/tenant/previews", WRITE, Limit::Api, crate::previews::of_rights)
            .describes("List what would end with a change of a member, a role or a role mapping")
            .errors(&[Code::OrganizationNotFound, Code::LastOwner, Code::FeatureNotEnabled])
            .reads(),
        post("/tenant/import", WRITE, Limit::Api, crate::users::import::tenant)
            .describes("Import or update permissions, organizations, roles and users, one JSON object per line"),
        post("/tenant/mail/test", WRITE, Limit::Api, crate::mail::test_own)
            .describes("Send a test mail by the tenant's own delivery"),
        post("/tenant/signing-keys/rotate", WRITE, Limit::Api, rotate_signing_key).describes(
            "Rotate the signing key; the old key stays published until its tokens expire",
        ),
    ]
}

async fn show(call: Call, _: Empty) -> Result<Tagged<CurrentTenant>, Error> {
    CurrentTenant::of(&call, TenantConfiguration::of(call.tenant()?).info().await?).await
}

async fn configure(
    call: Call,
    Json(body): Json<ConfigureRequest>,
) -> Result<Tagged<CurrentTenant>, Error> {
    CurrentTenant::of(&call, body.apply(&call, call.tenant()?).await?).await
}

async fn statistics(
    call: Call,
    Query(query): Query<StatsQuery>,
) -> Result<Data<TenantStats>, Error> {
    let tenant = call.tenant()?;
    let (totals, mut days) = Statistics::of(tenant).read(query.days.unwrap_or(USUAL_DAYS)).await?;
    if call.app.settings.has_sample_figures && tenant.number() == TenantNumber::DEFAULT {
        Statistics::of(tenant).add_sample_figures(&mut days).await?;
    }
    let has_application = Statistics::of(tenant).has_application().await?;
    let days = days.into_iter().map(DayStats::from).collect();
    Ok(Data(TenantStats {
        users: totals.users,
        organizations: totals.organizations,
        has_application,
        days,
    }))
}

async fn rotate_signing_key(call: Call, _: Empty) -> Result<Data<SigningKey>, Error> {
    Ok(Data(SigningKey {
        kid: TenantConfiguration::of(call.tenant()?).rotate_signing_key(&call.context()).await?,
    }))
}

/// The tenant of the request, with the context of its settings.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CurrentTenant {
    #[serde(flatten)]
    tenant: Tenant,
    /// The settings of the deployment.
    #[schema(schema_with = tenant_settings::complete)]
    defaults: Settings,
    /// Paths of the settings that the tenant has set, including secrets. All others have their default.
    #[schema(example = json!(["settings.redirectUrls"]))]
    overrides: Vec<String>,
    /// Identity providers that the tenant can use, enabled or not.
    providers: Vec<TenantProvider>,
    /// State of the deployment's mail server: `none`, `working` or `failing`. It is `own` if the
    /// tenant has its own delivery.
    mail_server: MailServerState,
    /// The setting `mail.smtpUrl` without its password; `null` if the tenant has none.
    #[schema(example = "smtp://apikey@smtp.example.com:587?tls=required")]
    smtp_server: Option<String>,
}

impl CurrentTenant {
    async fn of(call: &Call, info: TenantInfo) -> Result<Tagged<Self>, Error> {
        let tenant = call.tenant()?;
        let providers = UpstreamLogins::of(tenant).provider_setups().await?;
        let mail_server = match call.app.runtime()?.is_mail_server_working() {
            _ if info.settings.mail.has_own_delivery() => MailServerState::Own,
            None => MailServerState::None,
            Some(true) => MailServerState::Working,
            Some(false) => MailServerState::Failing,
        };
        let etag = info.etag();
        let mut current = Self {
            defaults: TenantConfiguration::of(tenant).default_settings()?,
            overrides: info.overrides(),
            providers: providers.into_iter().map(Into::into).collect(),
            mail_server,
            smtp_server: TenantConfiguration::of(tenant).smtp_server().await?,
            tenant: info.into(),
        };
        current.tenant.public_url = Some(call.base_url());
        Ok(Tagged(etag, current))
    }
}

/// State of the deployment's mail server.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum MailServerState {
    /// There is none. Mails are stored for the operator.
    None,
    Working,
    /// The last attempt to reach it has failed.
    Failing,
    /// The tenant uses its own delivery.
    Own,
}

/// An identity provider that the tenant can use.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TenantProvider {
    /// Name of the provider in paths and in the setting `oauth`.
    #[schema(example = "google")]
    id: String,
    /// Display name of the provider.
    #[schema(example = "Google")]
    name: String,
    /// True if users can sign in with it.
    enabled: bool,
    /// Origin of its client id; `null` if it has none.
    source: Option<ProviderSource>,
    /// The redirect URI to register at the provider.
    #[schema(example = "https://id.example.com/auth/oauth/google/callback")]
    callback_url: String,
}

/// Origin of the client id of a provider.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ProviderSource {
    /// The configuration of the deployment.
    Cluster,
    /// The settings of the tenant.
    Tenant,
}

impl From<ProviderSetup> for TenantProvider {
    fn from(provider: ProviderSetup) -> Self {
        let ProviderSetup { id, name, enabled, source, callback_url } = provider;
        let source = source.map(|source| match source {
            upstream::ProviderSource::Cluster => ProviderSource::Cluster,
            upstream::ProviderSource::Tenant => ProviderSource::Tenant,
        });
        Self { id, name, enabled, source, callback_url }
    }
}

/// The period of the statistics.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct StatsQuery {
    /// Number of days up to today; 30 by default.
    #[garde(inner(range(min = 1, max = KEPT_DAYS)))]
    #[schema(minimum = 1, maximum = 90, default = 30, example = 7)]
    days: Option<u64>,
}

/// Statistics of a tenant.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TenantStats {
    /// Current number of users in the tenant.
    #[schema(example = 1250)]
    users: u32,
    /// Current number of organizations in the tenant.
    #[schema(example = 40)]
    organizations: u32,
    /// True if the tenant has a client, or has used an API key other than its initial ones.
    has_application: bool,
    /// Every day of the period, oldest first.
    days: Vec<DayStats>,
}

/// The counts of one day in UTC.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DayStats {
    /// The day in UTC, as `YYYY-MM-DD`.
    #[schema(format = Date, example = "2025-01-15")]
    date: String,
    /// New accounts, without imported ones.
    #[schema(example = 12)]
    sign_ups: u64,
    /// Number of successful logins. A registration does not count as one.
    #[schema(example = 340)]
    logins: u64,
    /// Number of rejected login attempts.
    #[schema(example = 9)]
    failed_logins: u64,
}

impl From<DayCounts> for DayStats {
    fn from(counts: DayCounts) -> Self {
        let DayCounts { start, sign_ups, logins, failed_logins } = counts;
        let mut date = start.to_string();
        date.truncate("YYYY-MM-DD".len());
        Self { date, sign_ups, logins, failed_logins }
    }
}
