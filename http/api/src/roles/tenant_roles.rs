//! Roles that a tenant defines for all its organizations.

use garde::Validate;
use janua_actors::error::RequestError;
use janua_http::call::Call;
use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Empty, Json};
use janua_http::request::json;
use janua_http::response::output::{Created, Data, Done};
use janua_http::types::fields::{FieldValue, Permissions, RequiredName, TenantRoleKey};
use janua_identity::roles::{RoleInfo, Roles};
use janua_state::identity::roles::{
    CreateTenantRole, DeleteTenantRole, RoleKey, TenantRole, UpdateTenantRole,
};
use serde::Deserialize;
use utoipa::ToSchema;

use super::{READ_ROLES, Role, RoleList, WRITE_ROLES};

const WRITE: Access = Access::Permission(WRITE_ROLES);

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/tenant/roles", Access::Permission(READ_ROLES), Limit::Api, list)
            .describes("List the tenant roles, which every organization has"),
        post("/tenant/roles", WRITE, Limit::Api, create)
            .describes("Create a tenant role; the owners of every organization can give it")
            .errors(&[Code::RoleNameReserved]),
        patch("/tenant/roles/{key}", WRITE, Limit::Api, update)
            .describes("Change a tenant role; the change applies in every organization at once")
            .errors(&[Code::RoleNameReserved, Code::ManagedResource]),
        delete("/tenant/roles/{key}", WRITE, Limit::Api, remove)
            .describes("Delete a tenant role; all its grants end at once")
            .errors(&[Code::ManagedResource]),
    ]
}

async fn list(call: Call, _: Empty) -> Result<Data<RoleList>, Error> {
    let mut roles = Vec::new();
    for role in Roles::of(call.tenant()?).tenant_roles().await? {
        let managed_by = call.managed_by(TenantRole::SECTION, role.key.as_str()).await?;
        roles.push(Role { managed_by, ..Role::from(role) });
    }
    Ok(Data(RoleList { roles }))
}

async fn create(
    call: Call,
    Json(body): Json<CreateTenantRoleRequest>,
) -> Result<Created<Role>, Error> {
    let create = body.into_command()?;
    Ok(Created(call.propose(create).await?.into()))
}

async fn update(
    call: Call,
    Json(body): Json<UpdateTenantRoleRequest>,
) -> Result<Data<Role>, Error> {
    let key: RoleKey = call.parameter("key")?;
    if body.key.value()?.is_some_and(|sent| sent != key) {
        return Err(RequestError::field("key", "cannot be changed").into());
    }
    let update = UpdateTenantRole {
        key,
        name: body.name.value()?,
        description: body.description,
        permissions: body.permissions.value()?,
    };
    let managed_by = call.managed_by(TenantRole::SECTION, key.as_str()).await?;
    let role = call.propose(update).await?;
    Ok(Data(Role { managed_by, ..Role::from(role) }))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let key = call.parameter("key")?;
    call.propose(DeleteTenantRole { key }).await?;
    Ok(Done("Role deleted successfully"))
}

/// Request to create a tenant role.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[schema(examples(json!({ "key": "accountant", "name": "Accountant", "permissions": ["billing:read"] })))]
pub struct CreateTenantRoleRequest {
    /// Permanent name of the role in `role` fields and claims. Its id is `role_<key>`.
    #[garde(dive)]
    key: TenantRoleKey,
    /// Display name of the role. Like the key, it cannot be that of a system role.
    #[garde(dive)]
    name: RequiredName,
    /// Note on the purpose of the role, which members see; empty by default.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "Reads and pays invoices")]
    description: Option<String>,
    /// Permissions that the role grants; none by default. Wildcards such as `billing:*` are allowed.
    #[garde(dive)]
    permissions: Option<Permissions>,
}

impl CreateTenantRoleRequest {
    fn into_command(self) -> Result<CreateTenantRole, Error> {
        Ok(CreateTenantRole {
            key: self.key.value()?,
            name: self.name.value()?,
            description: self.description.unwrap_or_default(),
            permissions: self.permissions.value()?.unwrap_or_default(),
        })
    }
}

/// Changes to a tenant role: absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
#[schema(examples(json!({ "permissions": ["billing:read", "billing:write"] })))]
pub struct UpdateTenantRoleRequest {
    /// A request may repeat the key, but not change it.
    #[garde(dive)]
    key: Option<TenantRoleKey>,
    /// New display name of the role. It cannot be that of a system role.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// New note on the purpose of the role; `null` clears it.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "Reads and pays invoices")]
    description: Option<String>,
    /// Permissions that the role grants. They replace the previous ones.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(dive)]
    permissions: Option<Permissions>,
}

impl From<TenantRole> for Role {
    fn from(role: TenantRole) -> Self {
        Self { member_count: None, ..Self::from(RoleInfo::of_tenant(role, 0)) }
    }
}

/// The tenant roles in the configuration document.
pub(super) struct RoleSection;

impl Section for RoleSection {
    const OUTLINE: Outline =
        Outline { key_field: Some("key"), ..Outline::new(TenantRole::SECTION, 25) };
    type Fields = CreateTenantRoleRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        let definitions = plan.view().definitions()?;
        for stored in plan.view().list::<TenantRole>(())? {
            let mut shown = stored.clone();
            definitions.remove_deleted(&mut shown.permissions);
            let key = stored.key;
            let shown = Role::from(shown);
            found.extend(plan.resource::<TenantRole>(key, &stored, key.as_str(), &shown)?);
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: CreateTenantRoleRequest,
    ) -> Result<String, Error> {
        let create = fields.into_command()?;
        let saved = match id {
            None => plan.run(create)?,
            Some(_) => plan.run(UpdateTenantRole {
                key: create.key,
                name: Some(create.name),
                description: Some(create.description),
                permissions: Some(create.permissions),
            })?,
        };
        Ok(saved.key.as_str().into())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        let key = id.parse().map_err(|_| Error::not_found())?;
        Ok(plan.run(DeleteTenantRole { key })?)
    }
}
