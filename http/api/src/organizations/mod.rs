//! Organizations: creation, lists, changes and deletion. Submodules have the endpoints for members and invitations.

mod invitations;
mod joining;
mod lists;
mod members;
pub(crate) mod requests;

use garde::Validate;
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post, put};
use janua_http::error::{Code, Error, IN_ORGANIZATION};
use janua_http::limits::visitors::CountedFor;
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::{Created, Data, Done};
use janua_http::response::serialize;
use janua_http::types::fields::{self, FieldValue};
use janua_http::types::pagination::{Filtered, ListId, PageInfo};
use janua_identity::organizations::{AccessToken, OrganizationInfo, Organizations};
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations as storage;
use janua_state::identity::roles::RoleId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use self::lists::OrganizationQuery;
pub use self::members::Member;
use self::requests::{CreateOrganizationRequest, UpdateOrganizationRequest};

const READ: &Permission = &Permission::new("organizations:read");
const WRITE: &Permission = &Permission::new("organizations:write");
const DELETE: &Permission = &Permission::new("organizations:delete");

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "organizations",
    description: "Organizations, their members and invitations",
    segments: &["organizations"],
};

/// The endpoints for organizations.
pub fn capability() -> Capability {
    Capability::new(endpoints())
        .with_tag(TAG)
        .with_path_example("orgId", "org_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("inviteId", "inv_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("token", "inv_1_…")
}

fn endpoints() -> Vec<Endpoint> {
    let organizations = vec![
        get("/organizations", Access::SessionOr(READ), Limit::Api, list).describes(
            "List the organizations of the current user; for a server, all or those of `userId`",
        ),
        post("/organizations", Access::SessionOr(WRITE), Limit::Api, create)
            .describes("Create an organization; the current user becomes its owner")
            .errors(&[Code::SlugTaken, Code::ExternalIdTaken, Code::ReauthenticationRequired]),
        get("/organizations/{orgId}", Access::Organization(READ), Limit::Api, show)
            .describes("Get an organization"),
        put("/organizations/{orgId}", Access::Organization(WRITE), Limit::Api, update)
            .describes("Change an organization; absent fields and settings stay unchanged")
            .errors(&[Code::SlugTaken, Code::ExternalIdTaken]),
        patch("/organizations/{orgId}", Access::Organization(WRITE), Limit::Api, update)
            .describes("Change an organization; the same as PUT")
            .errors(&[Code::SlugTaken, Code::ExternalIdTaken]),
        delete("/organizations/{orgId}", Access::Organization(DELETE), Limit::Api, remove)
            .describes("Delete an organization; its members keep their accounts"),
        post("/organizations/{orgId}/transfer", Access::Organization(DELETE), Limit::Api, transfer)
            .describes("Make another member the owner"),
        post("/organizations/{orgId}/leave", Access::Session, Limit::Api, leave)
            .describes("End the current user's membership")
            .allows_restricted_session()
            .errors(&[Code::OrganizationNotFound, Code::LastOwner, Code::MemberProvisioned]),
        post("/organizations/{orgId}/switch", Access::Session, Limit::Api, switch)
            .with_impersonation(true)
            .counted_for(CountedFor::Session)
            .describes(
                "Select the organization of the current session, and get an access token for it",
            )
            .allows_restricted_session()
            .errors(IN_ORGANIZATION),
    ];
    organizations
        .into_iter()
        .chain(members::member_endpoints())
        .chain(joining::endpoints())
        .chain(invitations::invitation_endpoints())
        .collect()
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<OrganizationQuery>,
) -> Result<Data<OrganizationList>, Error> {
    let caller = call.session().ok();
    let list = ListId::new(&call, "organizations", &(caller.map(|caller| caller.user()), &query));
    let tenant = call.tenant()?;
    let page =
        Organizations::of(tenant).list(caller, query.try_into()?, list.request(page)?).await?;
    let (organizations, page) = list.split_with(page, |info| OrganizationSummary::of(tenant, info));
    let is_allowed = match caller {
        Some(caller) => Organizations::of(&caller.tenant).allows_creation(caller).await?,
        None => true,
    };
    Ok(Data(OrganizationList { organizations, can_create: (!is_allowed).then_some(false), page }))
}

async fn create(
    call: Call,
    Json(body): Json<CreateOrganizationRequest>,
) -> Result<Created<CreatedOrganization>, Error> {
    let owner = body.owner_id.value()?;
    let new = body.try_into()?;
    let created = Organizations::of(call.tenant()?).create(&call.context(), new, owner).await?;
    let role = (created.member_count > 0).then_some(RoleId::OWNER);
    Ok(Created(CreatedOrganization::new(created.organization, created.seats_used, role)))
}

async fn show(call: Call, _: Empty) -> Result<Data<Organization>, Error> {
    let tenant = call.tenant()?;
    let info = Organizations::of(tenant).get(call.organization()?).await?;
    Ok(Data(Organization::of(tenant, info)))
}

async fn update(
    call: Call,
    Json(body): Json<UpdateOrganizationRequest>,
) -> Result<Data<Organization>, Error> {
    let changes = body.try_into()?;
    let tenant = call.tenant()?;
    let info = Organizations::of(tenant).update(&call.context(), changes).await?;
    Ok(Data(Organization::of(tenant, info)))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    Organizations::of(call.tenant()?).delete(&call.context()).await?;
    Ok(Done("Organization deleted successfully"))
}

async fn transfer(
    call: Call,
    Json(body): Json<TransferRequest>,
) -> Result<Data<Organization>, Error> {
    let user = body.user_id.value()?;
    let tenant = call.tenant()?;
    let info = Organizations::of(tenant).transfer(&call.context(), user).await?;
    Ok(Data(Organization::of(tenant, info)))
}

async fn leave(call: Call, _: Empty) -> Result<Done, Error> {
    let caller = call.session()?;
    let organization = organization_of(&call)?;
    Organizations::of(&caller.tenant).leave(&call.context(), caller, organization).await?;
    Ok(Done("You have left the organization"))
}

async fn switch(call: Call, _: Empty) -> Result<Data<SwitchedSession>, Error> {
    let caller = call.session()?;
    let organization = organization_of(&call)?;
    let token =
        Organizations::of(&caller.tenant).switch(&call.context(), caller, organization).await?;
    Ok(Data(token.into()))
}

/// Returns the organization in the path of an endpoint without `Access::Organization`.
fn organization_of(call: &Call) -> Result<OrganizationId, Error> {
    call.parameter("orgId").map_err(|_| Code::OrganizationNotFound.into())
}

/// Request to make another member the owner.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TransferRequest {
    /// Id of the member who becomes the owner. The member must not be suspended.
    #[garde(dive)]
    user_id: fields::UserId,
}

/// A page of organizations.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Organizations)]
pub struct OrganizationList {
    /// Organizations on this page.
    pub organizations: Vec<OrganizationSummary>,
    /// False if the current user may not create an organization. Absent otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = false)]
    pub can_create: Option<bool>,
    #[serde(flatten)]
    pub page: PageInfo,
}

/// An organization in a list.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct OrganizationSummary {
    /// Unique id of the organization.
    #[schema(value_type = String, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: OrganizationId,
    /// Display name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// Name of the organization in URLs, unique in the tenant.
    #[schema(example = "acme")]
    slug: String,
    /// URL of the organization's logo; `null` if none is set.
    #[schema(example = "https://example.com/logo.png")]
    logo: Option<String>,
    /// Name of the subscription plan, which your backend sets; `free` by default.
    #[schema(example = "free")]
    plan: String,
    /// Role of the current user or of `userId`: a system role, or the id of a custom role. `null` without a user.
    #[schema(example = "owner")]
    user_role: Option<String>,
    /// Every role of that user: the main role, and then the additional ones. `null` without a user.
    #[schema(example = json!(["owner"]))]
    user_roles: Option<Vec<String>>,
    /// Every permission of that user in the organization. `null` without a user.
    #[schema(value_type = Option<Vec<String>>, example = json!(["members:read", "content:read"]))]
    user_permissions: Option<Vec<Permission>>,
    /// Time at which the organization was created.
    created_at: Timestamp,
    /// Number of members, including suspended ones.
    #[schema(example = 25)]
    member_count: u32,
    #[serde(flatten)]
    server_fields: ServerFields,
}

impl OrganizationSummary {
    pub(crate) fn of(tenant: &TenantRef, info: OrganizationInfo) -> Self {
        let OrganizationInfo { organization, member_count, seats_used, membership, .. } = info;
        let roles =
            membership.as_ref().map(|one| one.roles.iter().map(|role| role.name()).collect());
        let (role, permissions) = membership.map(|one| (one.role.name(), one.permissions)).unzip();
        Self {
            server_fields: ServerFields::of(&organization, seats_used),
            id: organization.id,
            name: organization.name,
            slug: organization.slug,
            logo: tenant.picture_url(organization.logo),
            plan: organization.plan,
            user_role: role,
            user_roles: roles,
            user_permissions: permissions,
            created_at: organization.created,
            member_count,
        }
    }
}

/// A new organization, or one that the current user has joined.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CreatedOrganization {
    /// Unique id of the organization.
    #[schema(value_type = String, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: OrganizationId,
    /// Display name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// Name of the organization in URLs, unique in the tenant.
    #[schema(example = "acme")]
    slug: String,
    /// Main domain of the organization; `null` if none is set. Setting it does not verify it.
    #[schema(example = "acme.example")]
    domain: Option<String>,
    /// Role of the current user, or of the owner whom a server has named.
    #[schema(example = "owner")]
    user_role: Option<String>,
    /// Time at which the organization was created.
    created_at: Timestamp,
    #[serde(flatten)]
    server_fields: ServerFields,
}

impl CreatedOrganization {
    fn new(organization: storage::Organization, seats_used: u32, role: Option<RoleId>) -> Self {
        Self {
            server_fields: ServerFields::of(&organization, seats_used),
            id: organization.id,
            name: organization.name,
            slug: organization.slug,
            domain: organization.domain,
            user_role: role.map(RoleId::name),
            created_at: organization.created,
        }
    }
}

/// An organization with its settings.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Organization {
    /// Unique id of the organization.
    #[schema(value_type = String, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: OrganizationId,
    /// Display name of the organization.
    #[schema(example = "Acme")]
    name: String,
    /// Name of the organization in URLs, unique in the tenant.
    #[schema(example = "acme")]
    slug: String,
    /// Main domain of the organization; `null` if none is set. Setting it does not verify it.
    #[schema(example = "acme.example")]
    domain: Option<String>,
    /// URL of the organization's logo; `null` if none is set.
    #[schema(example = "https://example.com/logo.png")]
    logo: Option<String>,
    /// Name of the subscription plan, which your backend sets; `free` by default.
    #[schema(example = "free")]
    plan: String,
    /// Rules for the members of the organization.
    settings: OrganizationSettings,
    /// Time at which the organization was created.
    created_at: Timestamp,
    /// Number of members, including suspended ones.
    #[schema(example = 25)]
    member_count: u32,
    /// Status of the subscription, which your backend sets; `active` by default.
    #[schema(example = "active")]
    subscription_status: String,
    /// Maximum size of the organization's records in bytes: its own quota, or the default of the tenant.
    #[schema(example = 33_554_432)]
    storage_quota: u64,
    /// Size of its records in bytes.
    #[schema(example = 18_200)]
    storage_used: u64,
    #[serde(flatten)]
    server_fields: ServerFields,
}

/// The fields of an organization that only a server sets.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ServerFields {
    /// Id in the tenant's application.
    #[schema(example = "cus_9s6XKzkNRiz8i3")]
    external_id: Option<String>,
    /// Custom data that your backend sets. Members can read it.
    #[serde(serialize_with = "serialize::object")]
    #[schema(value_type = Object, example = json!({ "region": "eu" }))]
    metadata: String,
    /// Features of the organization's plan: your own, which begin with `app:`, and those that its members may set up
    /// besides the tenant setting `organizations.selfService`.
    #[schema(example = json!(["sso", "app:reports"]))]
    features: Vec<String>,
    /// Maximum number of members; `null` for no limit.
    #[schema(example = 50)]
    max_members: Option<u32>,
    /// Number of members that count for `maxMembers`: all but those whom the organization's directory has deactivated.
    #[schema(example = 24)]
    seats_used: u32,
}

impl ServerFields {
    fn of(organization: &storage::Organization, seats_used: u32) -> Self {
        Self {
            external_id: organization.external_id.clone(),
            metadata: organization.metadata.clone(),
            features: organization.features.names(),
            max_members: organization.max_members,
            seats_used,
        }
    }
}

/// The rules for the members of an organization.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct OrganizationSettings {
    /// The domains whose addresses may join. Any address may join if there are none.
    #[schema(example = json!(["acme.example"]))]
    allowed_domains: Vec<String>,
    /// True if members, and all email addresses of its verified domains, need single sign-on.
    sso_required: bool,
    /// False if the tenant's providers never count as single sign-on. Absent if they do while no connection is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = false)]
    sso_fallback: Option<bool>,
    /// True if members need a second factor to act in the organization.
    mfa_required: bool,
    /// False if the organization rejects impersonated sessions. Absent if it accepts them.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = false)]
    allow_impersonation: Option<bool>,
    /// Seconds without activity after which the session of a managed member ends, and a guest must sign in again.
    #[schema(example = 3600)]
    session_timeout: Option<u32>,
    /// The address ranges from which members may act. Every address is allowed if there are none.
    #[schema(example = json!(["203.0.113.0/24", "2001:db8::/32"]))]
    allowed_ip_ranges: Vec<String>,
}

impl Organization {
    pub(crate) fn of(tenant: &TenantRef, info: OrganizationInfo) -> Self {
        let OrganizationInfo { organization, member_count, seats_used, storage, .. } = info;
        let settings = organization.settings.clone();
        Self {
            server_fields: ServerFields::of(&organization, seats_used),
            id: organization.id,
            name: organization.name,
            slug: organization.slug,
            domain: organization.domain,
            logo: tenant.picture_url(organization.logo),
            plan: organization.plan,
            settings: OrganizationSettings {
                allowed_domains: settings.allowed_domains,
                sso_required: settings.sso_required,
                sso_fallback: settings.forbids_sso_fallback.then_some(false),
                mfa_required: settings.mfa_required,
                allow_impersonation: settings.forbids_impersonation.then_some(false),
                session_timeout: settings.session_timeout,
                allowed_ip_ranges: settings.allowed_ip_ranges,
            },
            created_at: organization.created,
            member_count,
            subscription_status: organization.subscription_status,
            storage_quota: storage.quota,
            storage_used: storage.used,
        }
    }
}

/// An access token for the selected organization. The refresh token of the session stays valid.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SwitchedSession {
    /// New access token that names the organization. It expires no later than the previous one.
    #[schema(example = "eyJhbGciOiJFUzI1NiIs…")]
    access_token: String,
    /// Expiry time of the access token.
    expires_at: Timestamp,
}

impl From<AccessToken> for SwitchedSession {
    fn from(token: AccessToken) -> Self {
        Self { access_token: token.token, expires_at: token.expires }
    }
}
