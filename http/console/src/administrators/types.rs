//! Requests and responses about administrators.

use std::collections::HashSet;

use garde::Validate;
use janua_actors::runtime::Runtime;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_console_actors::SetupLink;
use janua_console_state::{Account, MAX_GRANTS, RequestedGrant};
use janua_http::error::{Detail, Error};
use janua_http::preconditions::entity_tag;
use janua_http::response::serialize;
use janua_http::types::fields::{Email, FieldValue, RequiredName, TenantId, string};
use janua_http::types::pagination::PageInfo;
use janua_http::types::resources::LastMail;
use janua_identity::tenants::Tenants;
use janua_state::frame::administrator::{Grant, Role};
use janua_state::identity::authorship;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::{Array, ArrayBuilder, Object};

/// Filter of the list.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct AdministratorFilter {
    /// Selects the administrator with this address.
    #[garde(dive)]
    pub email: Option<Email>,
}

/// Request to invite an administrator.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(examples(json!({
    "email": "ada@example.com", "name": "Ada", "grants": [{ "role": "support", "tenantId": "default" }]
})))]
pub struct InviteAdministratorRequest {
    /// Email address to invite. An existing administrator receives the grants, and no link.
    #[serde(default)]
    #[garde(dive)]
    #[schema(required = true)]
    pub email: Email,
    /// Name of a new account; by default, the local part of the address.
    #[garde(dive)]
    pub name: Option<RequiredName>,
    /// Each grant replaces the role in its tenant.
    #[garde(length(min = 1, max = MAX_GRANTS), dive)]
    #[schema(min_items = 1, max_items = 1000)]
    pub grants: Vec<GrantRequest>,
    /// If true, an address that already has a role in one of these tenants, or is an operator's, is rejected.
    #[garde(skip)]
    pub keep_roles: Option<bool>,
}

/// Changes to an administrator.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "grants": [{ "role": "viewer", "tenantId": "default" }] })))]
pub struct UpdateAdministratorRequest {
    /// New display name of the administrator.
    #[garde(dive)]
    pub name: Option<RequiredName>,
    /// Replaces all grants that the caller can see.
    #[garde(length(max = MAX_GRANTS), dive)]
    #[schema(max_items = 1000)]
    pub grants: Option<Vec<GrantRequest>>,
}

/// A role to grant.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GrantRequest {
    #[garde(skip)]
    #[schema(schema_with = role)]
    role: Role,
    /// Id or slug of the tenant. Only the role `operator` has none.
    #[garde(dive)]
    tenant_id: Option<TenantId>,
}

/// Converts the grants of a request. Each tenant occurs at most once.
pub async fn parse_grants(
    runtime: &Runtime,
    sent: &[GrantRequest],
) -> Result<Vec<RequestedGrant>, Error> {
    let mut grants = Vec::new();
    let mut tenants = HashSet::new();
    for (index, GrantRequest { role, tenant_id }) in sent.iter().enumerate() {
        let tenant = match tenant_id.value()? {
            Some(name) => Some(Tenants::of(runtime).id_of(name).await?),
            None => None,
        };
        let field = format!("grants[{index}].tenantId");
        let detail = match (*role == Role::Operator, &tenant) {
            (true, Some(_)) => Detail::new(field, "must be absent for the role operator"),
            (false, None) => Detail::missing(field),
            _ if !tenants.insert(tenant.clone()) => Detail::new(field, "must occur only once"),
            _ => {
                grants.push(RequestedGrant { role: *role, tenant });
                continue;
            }
        };
        return Err(Error::invalid(vec![detail]));
    }
    Ok(grants)
}

/// An administrator of the console.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Administrator {
    /// Unique id of the administrator.
    #[schema(example = "adm_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Email address with which the administrator signs in.
    #[schema(example = "ada@example.com")]
    email: String,
    /// Display name of the administrator.
    #[schema(example = "Ada")]
    name: String,
    #[schema(schema_with = status)]
    status: &'static str,
    /// Roles of the administrator. An `admin` sees only the grants for their own tenants.
    grants: Vec<AdministratorGrant>,
    #[schema(schema_with = methods)]
    methods: Vec<&'static str>,
    /// Time at which the account was created.
    created_at: Timestamp,
    /// Time of the last login to the console; `null` if there was none.
    last_login_at: Option<Timestamp>,
    /// Version of the name and the grants. With it as `If-Match`, an update overwrites no other one.
    #[schema(example = "\"q8Zr2VtLk0E\"")]
    pub(super) etag: String,
    /// In the list: the last email to an administrator who is `invited`. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) last_mail: Option<LastMail>,
    /// True in `GET /admin/me` of a node that runs with `janua serve --dev`. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) dev_server: Option<bool>,
}

impl From<Account> for Administrator {
    fn from(account: Account) -> Self {
        let grants = Vec::from_iter(account.grants.into_iter().map(AdministratorGrant::from));
        Self {
            etag: entity_tag(&(&account.name, &grants)),
            last_mail: None,
            id: account.id.to_string(),
            email: account.email,
            name: account.name,
            status: if account.is_active { "active" } else { "invited" },
            grants,
            methods: account.methods.into_iter().map(|method| method.name()).collect(),
            created_at: account.created,
            last_login_at: account.last_login,
            dev_server: None,
        }
    }
}

/// A role of an administrator.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AdministratorGrant {
    #[schema(schema_with = role)]
    role: Role,
    /// The tenant; `null` for the role `operator`.
    #[schema(example = "default")]
    tenant_id: Option<String>,
}

impl From<Grant> for AdministratorGrant {
    fn from(grant: Grant) -> Self {
        Self { role: grant.role, tenant_id: grant.tenant.map(|(id, _)| id.to_string()) }
    }
}

/// An invited administrator.
#[derive(Serialize, ToSchema)]
pub struct InvitedAdministrator {
    #[serde(flatten)]
    pub administrator: Administrator,
    /// The mailed link of a new account. Only an operator receives it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub link: Option<AdministratorLink>,
}

impl From<(Account, Option<SetupLink>)> for InvitedAdministrator {
    fn from((account, link): (Account, Option<SetupLink>)) -> Self {
        Self { administrator: account.into(), link: link.map(Into::into) }
    }
}

/// A single-use link that sets the login methods of an administrator.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AdministratorLink {
    /// URL of the page that sets up the login methods. It works once.
    #[serde(serialize_with = "serialize::secret")]
    #[schema(value_type = String, example = "https://id.example.com/console/setup?token=adl_0_…")]
    url: Secret,
    /// Time at which the link expires.
    expires_at: Timestamp,
}

impl From<SetupLink> for AdministratorLink {
    fn from(link: SetupLink) -> Self {
        Self { url: link.url, expires_at: link.expires }
    }
}

/// The result of a removal. The invitations and setup links of the administrator have ended.
#[derive(Serialize, ToSchema)]
pub struct RemovedAdministrator {
    /// The keys, tokens and other resources of the administrator that still work. Rotate or review them.
    pub remaining: Vec<RemainingAccess>,
}

/// A resource whose secret or URL a removed administrator has received or chosen.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemainingAccess {
    /// Id of the tenant that contains the resource.
    #[schema(example = "default")]
    tenant_id: String,
    /// `api_key`, `access_key`, `scim_token`, `setup_link`, `invitation`, `client`, `trusted_issuer`, `webhook`, `hook`, `connection` or `settings`.
    #[serde(rename = "type")]
    #[schema(example = "api_key")]
    kind: String,
    /// Id of the resource; for a SCIM token, a setup link or an invitation, that of its organization.
    #[schema(example = "key_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
}

impl From<authorship::RemainingAccess> for RemainingAccess {
    fn from(access: authorship::RemainingAccess) -> Self {
        Self { tenant_id: access.tenant, kind: access.kind, id: access.id }
    }
}

/// A page of administrators.
#[derive(Serialize, ToSchema)]
pub struct Administrators {
    /// Administrators on this page.
    pub administrators: Vec<Administrator>,
    #[serde(flatten)]
    pub page: PageInfo,
}

fn role() -> Object {
    let description = "Role in the console. `operator` covers the cluster; `admin`, `support` \
        and `viewer` cover one tenant.";
    string("support")
        .enum_values(Some(Role::ALL.map(Role::name)))
        .description(Some(description))
        .build()
}

fn status() -> Object {
    string("active")
        .enum_values(Some(["invited", "active"]))
        .description(Some("State of the account: `invited` until it is set up, then `active`."))
        .build()
}

fn methods() -> Array {
    let method = string("passkey").enum_values(Some(["passkey", "password", "totp"]));
    ArrayBuilder::new()
        .items(method)
        .description(Some("Login methods that the administrator has set up."))
        .build()
}
