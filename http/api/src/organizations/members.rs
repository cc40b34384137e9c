//! Members of an organization.

use garde::Validate;
use janua_actors::tenant::TenantRef;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{self, FieldValue, Permissions, Role};
use janua_http::types::pagination::{Filtered, ListId, PageInfo};
use janua_http::types::resources::UserStatus;
use janua_identity::organizations::{MemberInfo, Members};
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations;
use janua_state::identity::roles::{RoleId, SystemRole};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::lists::ListQuery;
use super::organization_of;

const READ: &Permission = &Permission::new("members:read");
const WRITE: &Permission = &Permission::new("members:write");

pub(super) fn member_endpoints() -> Vec<Endpoint> {
    let path = "/organizations/{orgId}/members";
    vec![
        get(path, Access::Organization(READ), Limit::Api, list)
            .describes("List the members of an organization"),
        // A user who could add others would subject them to the rules of the organization.
        post(path, Access::Permission(WRITE), Limit::Api, add)
            .describes("Add a user to an organization without an invitation")
            .errors(&[
                Code::OrganizationNotFound,
                Code::MemberAlreadyExists,
                Code::MemberLimitReached,
                Code::EmailDomainNotAllowed,
            ]),
        get(
            "/organizations/{orgId}/members/{userId}",
            Access::Organization(READ),
            Limit::Api,
            show,
        )
        .describes("Get a member of an organization"),
        post(
            "/organizations/{orgId}/members/{userId}/role",
            Access::Organization(WRITE),
            Limit::Api,
            set_role,
        )
        .describes("Change the role and the permissions of a member")
        .errors(&[Code::ManagedByDirectory, Code::LastOwner]),
        delete(
            "/organizations/{orgId}/members/{userId}",
            Access::Organization(WRITE),
            Limit::Api,
            remove,
        )
        .describes("Remove a member from an organization")
        .errors(&[Code::MemberProvisioned, Code::LastOwner]),
    ]
}

async fn list(
    call: Call,
    Filtered(query, page): Filtered<ListQuery>,
) -> Result<Data<MemberList>, Error> {
    let list = ListId::new(&call, "members", &query);
    let organization = call.organization()?;
    let filter = query.try_into()?;
    let tenant = call.tenant()?;
    let found = Members::of(tenant).list(organization, &filter, &list.request(page)?).await?;
    let (members, page) = list.split_with(found, |info| Member::of(tenant, info));
    Ok(Data(MemberList { members, page }))
}

async fn show(call: Call, _: Empty) -> Result<Data<Member>, Error> {
    let organization = call.organization()?;
    let user = call.parameter("userId")?;
    let tenant = call.tenant()?;
    let info = Members::of(tenant).get(organization, user).await?;
    Ok(Data(Member::of(tenant, info)))
}

async fn add(call: Call, Json(body): Json<AddMemberRequest>) -> Result<Created<Member>, Error> {
    let organization = organization_of(&call)?;
    let user = body.user_id.value()?;
    let role = body.role.value()?;
    let role = role.unwrap_or(RoleId::System(SystemRole::Member));
    let permissions = body.permissions.value()?.unwrap_or_default();
    let added = Members::of(call.tenant()?)
        .add(&call.context(), organization, user, role, permissions)
        .await?;
    Ok(Created(Member::of(call.tenant()?, added)))
}

async fn set_role(call: Call, Json(body): Json<MemberRoleRequest>) -> Result<Data<Member>, Error> {
    let user = call.parameter("userId")?;
    let role = body.role.value()?;
    let permissions = body.permissions.value()?;
    let changed =
        Members::of(call.tenant()?).set_role(&call.context(), user, role, permissions).await?;
    Ok(Data(Member::of(call.tenant()?, changed)))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let user = call.parameter("userId")?;
    Members::of(call.tenant()?).remove(&call.context(), user).await?;
    Ok(Done("Member removed successfully"))
}

/// Request to add a user to an organization.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AddMemberRequest {
    /// Id of the user who becomes a member.
    #[garde(dive)]
    user_id: fields::UserId,
    /// Main role; `member` by default.
    #[garde(dive)]
    role: Option<Role>,
    /// Permissions that no role grants.
    #[garde(dive)]
    permissions: Option<Permissions>,
}

/// Changes to the role and the direct permissions of a member. If groups decide them, only the role `owner` is accepted.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct MemberRoleRequest {
    /// Main role: `owner`, `admin`, `member`, `viewer` or the id of a custom role. It replaces all roles of the member,
    /// and the direct permissions that the request does not repeat.
    #[garde(dive)]
    role: Option<Role>,
    /// Permissions that no role grants. They replace the previous ones.
    #[garde(dive)]
    permissions: Option<Permissions>,
}

/// A page of members.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(as = Members)]
pub struct MemberList {
    /// Members of the organization on this page.
    members: Vec<Member>,
    #[serde(flatten)]
    page: PageInfo,
}

/// A member of an organization.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Member {
    /// Id of the user. It identifies the member within the organization.
    #[schema(value_type = String, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: UserId,
    /// Email address of the user; `null` if the account has only a username.
    #[schema(required, example = "alice@example.com")]
    email: Option<String>,
    /// Username, unique in the tenant. Absent if the user has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "alice")]
    username: Option<String>,
    /// Given name of the user; `null` if none is set.
    #[schema(example = "Alice")]
    first_name: Option<String>,
    /// Family name of the user; `null` if none is set.
    #[schema(example = "Smith")]
    last_name: Option<String>,
    /// URL of the profile picture; `null` if none is set.
    #[schema(example = "https://example.com/alice.png")]
    avatar: Option<String>,
    /// Main role: `owner`, `admin`, `member`, `viewer` or the id of a custom role.
    #[schema(example = "member")]
    role: String,
    /// Every role of the member: the main role, and then the additional ones.
    #[schema(example = json!(["member"]))]
    roles: Vec<String>,
    #[schema(inline)]
    role_source: RoleSource,
    /// Every permission that a role grants or that was granted directly.
    #[schema(value_type = Vec<String>, example = json!(["content:read", "content:write"]))]
    permissions: Vec<Permission>,
    #[schema(inline)]
    status: UserStatus,
    /// Time at which the user joined the organization.
    joined_at: Timestamp,
    /// Time of the user's last activity, accurate to one hour.
    last_active_at: Timestamp,
}

/// The party that decides the roles of a member: `groups` for the role mapping, or `manual` for members and your backend.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
enum RoleSource {
    Groups,
    Manual,
}

impl Member {
    pub(crate) fn of(tenant: &TenantRef, info: MemberInfo) -> Self {
        let MemberInfo { member, user, permissions } = info;
        let is_suspended = member.is_suspended;
        Self {
            id: member.user,
            email: user.profile.email,
            username: user.profile.username,
            first_name: user.profile.first_name,
            last_name: user.profile.last_name,
            avatar: tenant.picture_url(user.profile.avatar),
            role: member.role.name(),
            roles: member.roles().map(RoleId::name).collect(),
            role_source: match member.role_source {
                organizations::RoleSource::Manual => RoleSource::Manual,
                organizations::RoleSource::Groups => RoleSource::Groups,
            },
            permissions,
            status: if is_suspended { UserStatus::Suspended } else { user.status.into() },
            joined_at: member.joined,
            last_active_at: user.profile.last_active,
        }
    }
}
