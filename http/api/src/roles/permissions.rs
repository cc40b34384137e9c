//! The permission catalogue, and the permissions that a tenant defines.

use garde::Validate;
use janua_http::call::Call;
use janua_http::configuration::{Outline, Plan, Resource, Section};
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Error, IN_ORGANIZATION};
use janua_http::request::input::{Empty, Json};
use janua_http::request::json;
use janua_http::response::output::{Created, Data, Done};
use janua_http::steps::access;
use janua_http::types::fields::{FieldValue, Name, RequiredName, SinglePermission, SystemRoles};
use janua_identity::roles::Roles;
use janua_state::frame::permission::Permission;
use janua_state::identity::roles::{
    DefinePermission, DeletePermission, PermissionDefinition, SystemRole, UpdatePermission,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{READ_ROLES, WRITE_ROLES};

const WRITE: Access = Access::Permission(WRITE_ROLES);

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/permissions", Access::SessionOr(READ_ROLES), Limit::Api, permissions)
            .describes(
                "List all permissions: those of every tenant, and those that the tenant defines",
            )
            .allows_restricted_session()
            .errors(IN_ORGANIZATION),
        post("/permissions", WRITE, Limit::Api, define)
            .describes("Define a permission of the tenant's application")
            .errors(&[Code::PermissionAlreadyExists]),
        patch("/permissions/{permissionId}", WRITE, Limit::Api, update)
            .describes("Change a permission; its roles apply in every organization at once")
            .errors(&[Code::ManagedResource]),
        delete("/permissions/{permissionId}", WRITE, Limit::Api, remove)
            .describes("Delete a permission; all its grants end at once")
            .errors(&[Code::ManagedResource]),
    ]
}

async fn permissions(call: Call, _: Empty) -> Result<Data<PermissionList>, Error> {
    let tenant = call.tenant()?;
    // The list is the same in every organization, but a request that names one requires access to it.
    if let Some(organization) = access::organization_header(&call.headers)? {
        match call.session() {
            Ok(caller) => {
                caller.organization(Some(organization), Some(call.client), Some(READ_ROLES)).await?
            }
            Err(_) => tenant.organization_for_server(Some(organization)).await?,
        };
    }
    let known = Roles::of(tenant).permissions().await?;
    let predefined = known
        .predefined
        .into_iter()
        .map(|one| DefinedPermission { roles: None, ..DefinedPermission::from(one) });
    let mut permissions: Vec<_> = predefined.collect();
    let records = tenant.read().await?;
    for definition in known.defined {
        let managed_by = tenant
            .view(&records)
            .managed_by(PermissionDefinition::SECTION, definition.permission.as_str())?;
        permissions.push(DefinedPermission { managed_by, ..definition.into() });
    }
    Ok(Data(PermissionList { permissions }))
}

async fn define(
    call: Call,
    Json(body): Json<DefinePermissionRequest>,
) -> Result<Created<DefinedPermission>, Error> {
    let definition = body.into_definition()?;
    Ok(Created(call.propose(DefinePermission { definition }).await?.into()))
}

async fn update(
    call: Call,
    Json(body): Json<UpdatePermissionRequest>,
) -> Result<Data<DefinedPermission>, Error> {
    let update = UpdatePermission {
        permission: addressed(&call)?,
        name: body.name.value()?,
        description: body.description,
        category: body.category.value()?.map(or_default_category),
        roles: body.roles.value()?,
    };
    let managed_by =
        call.managed_by(PermissionDefinition::SECTION, update.permission.as_str()).await?;
    let updated = call.propose(update).await?;
    Ok(Data(DefinedPermission { managed_by, ..updated.into() }))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    call.propose(DeletePermission { permission: addressed(&call)? }).await?;
    Ok(Done("Permission deleted successfully"))
}

fn or_default_category(category: Option<String>) -> String {
    category.unwrap_or_else(|| PermissionDefinition::DEFAULT_CATEGORY.into())
}

/// Returns the permission in the path.
fn addressed(call: &Call) -> Result<Permission, Error> {
    Permission::parse_any(&call.parameter::<String>("permissionId")?)
        .map_err(|_| Error::not_found())
}

/// Request to define a permission.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "id": "projects:read",
    "name": "Read projects",
    "category": "Projects",
})))]
pub struct DefinePermissionRequest {
    /// The permission, such as `projects:read`, `org:invoices:create` or `reports.view`.
    #[garde(dive)]
    id: SinglePermission,
    /// Display name of the permission.
    #[garde(dive)]
    name: RequiredName,
    /// Explanation of what the permission allows; empty by default.
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "View the projects of an organization")]
    description: Option<String>,
    /// Group in which the permission is listed; `Application` by default.
    #[garde(dive)]
    category: Option<Name>,
    /// System roles that have the permission in every organization, with the higher ones; `admin` by default.
    #[garde(dive)]
    roles: Option<SystemRoles>,
}

impl DefinePermissionRequest {
    fn into_definition(self) -> Result<PermissionDefinition, Error> {
        Ok(PermissionDefinition {
            permission: self.id.value()?,
            name: self.name.value()?,
            description: self.description.unwrap_or_default(),
            category: or_default_category(self.category.value()?),
            roles: self.roles.value()?.unwrap_or_else(|| vec![SystemRole::Admin]),
        })
    }
}

/// Changes to a permission: absent fields stay unchanged.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
#[schema(examples(json!({ "name": "Read projects", "roles": ["viewer"] })))]
pub struct UpdatePermissionRequest {
    /// New display name of the permission.
    #[garde(dive)]
    name: Option<RequiredName>,
    /// Explanation of what the permission allows; `null` clears it.
    #[serde(deserialize_with = "json::clearable")]
    #[garde(length(chars, max = 500))]
    #[schema(max_length = 500, example = "View the projects of an organization")]
    description: Option<String>,
    /// New group in which the permission is listed; `null` restores `Application`.
    #[serde(deserialize_with = "json::nullable")]
    #[garde(dive)]
    category: Option<Option<Name>>,
    /// System roles that have the permission, with the higher ones; at least one.
    #[garde(dive)]
    roles: Option<SystemRoles>,
}

/// All permissions.
#[derive(Serialize, ToSchema)]
pub struct PermissionList {
    /// Built-in permissions, followed by those that the tenant has defined.
    permissions: Vec<DefinedPermission>,
}

/// A permission.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DefinedPermission {
    /// The permission, as roles and checks name it.
    #[schema(value_type = String, example = "users:read")]
    id: Permission,
    /// Display name of the permission.
    #[schema(example = "Read users")]
    name: String,
    /// Explanation of what the permission allows. It may be empty.
    #[schema(example = "View the users of the tenant")]
    description: String,
    /// Group in which the permission is listed.
    #[schema(example = "Users")]
    category: String,
    /// True if a secret key with this scope can obtain the login of a user. Absent otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    privileged: bool,
    /// The system roles that have it, with the higher ones. Absent for the permissions of every tenant.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = json!(["member"]))]
    roles: Option<Vec<&'static str>>,
    /// The `source` of the configuration document that manages this resource. Absent if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, example = "git")]
    managed_by: Option<String>,
}

impl From<PermissionDefinition> for DefinedPermission {
    fn from(definition: PermissionDefinition) -> Self {
        let PermissionDefinition { permission, name, description, category, roles } = definition;
        let roles = Some(roles.into_iter().map(|role| role.name()).collect());
        let privileged = permission.is_privileged();
        Self { id: permission, name, description, category, privileged, roles, managed_by: None }
    }
}

/// The tenant's own permissions in the configuration document.
pub(super) struct PermissionSection;

impl Section for PermissionSection {
    const OUTLINE: Outline =
        Outline { key_field: Some("id"), ..Outline::new(PermissionDefinition::SECTION, 20) };
    type Fields = DefinePermissionRequest;

    fn list(plan: &Plan<'_>) -> Result<Vec<Resource>, Error> {
        let mut found = Vec::new();
        for stored in plan.view().list::<PermissionDefinition>(())? {
            let id = stored.permission.as_str();
            let shown = DefinedPermission::from(stored.clone());
            found.extend(plan.resource::<PermissionDefinition>(id, &stored, id, &shown)?);
        }
        Ok(found)
    }

    async fn save(
        plan: &mut Plan<'_>,
        _: &str,
        id: Option<&str>,
        fields: DefinePermissionRequest,
    ) -> Result<String, Error> {
        let definition = fields.into_definition()?;
        let saved = match id {
            None => plan.run(DefinePermission { definition })?,
            Some(_) => plan.run(UpdatePermission {
                permission: definition.permission,
                name: Some(definition.name),
                description: Some(definition.description),
                category: Some(definition.category),
                roles: Some(definition.roles),
            })?,
        };
        Ok(saved.permission.to_string())
    }

    fn delete(plan: &mut Plan<'_>, id: &str) -> Result<(), Error> {
        let permission = Permission::parse_any(id).map_err(|_| Error::not_found())?;
        Ok(plan.run(DeletePermission { permission })?)
    }
}
