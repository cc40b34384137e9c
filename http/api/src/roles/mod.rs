//! Roles of an organization, the permission catalogue and permission checks.

mod checks;
mod permissions;
mod resources;
mod tenant_roles;

use garde::Validate;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{self, FieldValue, Permissions, RequiredName};
use janua_identity::roles::{NewRole, RoleChanges, RoleInfo, Roles};
use janua_state::frame::permission::Permission;
use janua_state::identity::roles::RoleId;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::organizations::Member;

const READ_ROLES: &Permission = &Permission::new("roles:read");
const WRITE_ROLES: &Permission = &Permission::new("roles:write");
const READ: Access = Access::Organization(READ_ROLES);
const WRITE: Access = Access::Organization(WRITE_ROLES);

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag {
    name: "roles",
    description: "Roles, permissions and permission checks",
    segments: &["roles", "permissions"],
};

/// The endpoints for roles and permissions.
pub fn capability() -> Capability {
    let all = [
        endpoints(),
        checks::endpoints(),
        permissions::endpoints(),
        resources::endpoints(),
        tenant_roles::endpoints(),
    ];
    Capability::new(all.into_iter().flatten().collect())
        .with_tag(TAG)
        .with_section::<permissions::PermissionSection>()
        .with_section::<tenant_roles::RoleSection>()
        .with_path_example("key", "accountant")
        .with_path_example("roleId", "role_01jhmz5ajs9p9tbgc0n4d5x9xq")
        .with_path_example("permissionId", "projects:read")
        .with_path_example("resourceId", "project-42")
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/roles", READ, Limit::Api, list).describes("List the roles of the organization"),
        post("/roles", WRITE, Limit::Api, create)
            .describes("Create a role; nobody can grant a permission that they do not hold")
            .errors(&[Code::RoleNameReserved]),
        get("/roles/{roleId}", READ, Limit::Api, show).describes("Get a role"),
        patch("/roles/{roleId}", WRITE, Limit::Api, update)
            .describes("Change a role; the change applies to its members at once")
            .errors(&[Code::RoleNameReserved]),
        delete("/roles/{roleId}", WRITE, Limit::Api, remove)
            .describes("Delete a role; its members lose it at once"),
        post("/roles/{roleId}/members", WRITE, Limit::Api, assign)
            .describes(
                "Give a member a role: a system role replaces all roles and direct permissions, a custom one is added",
            )
            .errors(&[Code::ManagedByDirectory, Code::LastOwner]),
        delete("/roles/{roleId}/members/{userId}", WRITE, Limit::Api, unassign)
            .describes("Take a role from a member; a member without a main role becomes a viewer")
            .errors(&[Code::ManagedByDirectory, Code::LastOwner]),
    ]
}

async fn list(call: Call, _: Empty) -> Result<Data<RoleList>, Error> {
    let roles = Roles::of(call.tenant()?).list(call.organization()?).await?;
    Ok(Data(RoleList { roles: roles.into_iter().map(Role::from).collect() }))
}

async fn create(call: Call, Json(body): Json<CreateRoleRequest>) -> Result<Created<Role>, Error> {
    let new = NewRole {
        name: body.name.value()?,
        description: body.description.unwrap_or_default(),
        permissions: body.permissions.value()?.unwrap_or_default(),
    };
    let created = Role::from(Roles::of(call.tenant()?).create(&call.context(), new).await?);
    Ok(Created(Role { member_count: None, ..created }))
}

async fn show(call: Call, _: Empty) -> Result<Data<Role>, Error> {
    let id = call.parameter("roleId")?;
    Ok(Data(Roles::of(call.tenant()?).get(call.organization()?, id).await?.into()))
}

async fn update(call: Call, Json(body): Json<UpdateRoleRequest>) -> Result<Data<Role>, Error> {
    let organization = call.organization()?;
    let id = call.parameter("roleId")?;
    let changes = RoleChanges {
        name: body.name.value()?,
        description: body.description,
        permissions: body.permissions.value()?,
    };
    let changed =
        Roles::of(call.tenant()?).update(&call.context(), organization, id, changes).await?;
    Ok(Data(changed.into()))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameter("roleId")?;
    Roles::of(call.tenant()?).delete(&call.context(), id).await?;
    Ok(Done("Role deleted successfully"))
}

async fn assign(call: Call, Json(body): Json<AssignRoleRequest>) -> Result<Data<Member>, Error> {
    let role = call.parameter("roleId")?;
    let user = body.user_id.value()?;
    let tenant = call.tenant()?;
    let info = Roles::of(tenant).assign(&call.context(), role, user).await?;
    Ok(Data(Member::of(tenant, info)))
}

async fn unassign(call: Call, _: Empty) -> Result<Data<Member>, Error> {
    let role = call.parameter("roleId")?;
    let user = call.parameter("userId")?;
    let tenant = call.tenant()?;
    let info = Roles::of(tenant).unassign(&call.context(), role, user).await?;
    Ok(Data(Member::of(tenant, info)))
}

/// Request to create a role.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({ "name": "Editor", "permissions": ["content:read", "content:write"] })))]
pub struct CreateRoleRequest {
    /// Display name of the role. It cannot be that of a system role or a tenant role.
    #[garde(dive)]
    name: RequiredName,
    /// Note on the purpose of the role; empty by default.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "Writes and publishes articles")]
    description: Option<String>,
    /// Permissions that the role grants; none by default. Wildcards such as `content:*` are
    /// allowed.
    #[garde(dive)]
    permissions: Option<Permissions>,
}

/// Changes to a role: absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "name": "Editor", "permissions": ["content:read", "content:write"] })))]
pub struct UpdateRoleRequest {
    /// New display name of the role. It cannot be that of a system role or a tenant role.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// New note on the purpose of the role.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "Writes and publishes articles")]
    description: Option<String>,
    /// Permissions that the role grants. They replace the previous ones.
    #[garde(dive)]
    permissions: Option<Permissions>,
}

/// Request to give a member a role.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AssignRoleRequest {
    /// Id of the member who receives the role.
    #[garde(dive)]
    user_id: fields::UserId,
}

/// A list of roles.
#[derive(Serialize, ToSchema)]
#[schema(as = Roles)]
pub struct RoleList {
    /// System roles, tenant roles and custom roles, in this order.
    roles: Vec<Role>,
}

/// A role.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Role {
    /// Id of the role. System roles have fixed ids, such as `role_admin`.
    #[schema(example = "role_admin")]
    id: String,
    /// Key of a tenant role, as `role` fields and claims name it. Absent for other roles.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "accountant")]
    key: Option<String>,
    /// Display name of the role.
    #[schema(example = "Admin")]
    name: String,
    /// Note on the purpose of the role. It may be empty.
    #[schema(example = "Manages members and settings")]
    description: String,
    /// Permissions that the role grants. A custom role shows wildcards as you entered them.
    #[schema(value_type = Vec<String>, example = json!(["content:read", "content:write"]))]
    permissions: Vec<Permission>,
    /// True for the four built-in roles. They cannot be changed.
    is_system: bool,
    /// True for a role that the tenant defines for all organizations. Absent otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_tenant_role: bool,
    /// Number of members with the role. Absent for a new role, and at `/tenant/roles`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 25, nullable = false)]
    member_count: Option<u32>,
    /// At `/tenant/roles`: the `source` of the configuration document that manages the role. Absent if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
}

impl From<RoleInfo> for Role {
    fn from(role: RoleInfo) -> Self {
        let is_tenant_role = matches!(role.id, RoleId::Tenant(..));
        Self {
            id: role.id.to_string(),
            key: is_tenant_role.then(|| role.id.name()),
            name: role.name,
            description: role.description,
            permissions: role.permissions,
            is_system: role.id.is_system(),
            is_tenant_role,
            member_count: Some(role.member_count),
            managed_by: None,
        }
    }
}
