//! Roles of organizations, and the permissions that they grant.

mod check;
mod resources;

pub use check::{
    DenialReason, HeldPermissions, PermissionCheck, PermissionQuery, PermissionResult,
};
use janua_actors::error::{Detail, RequestError};
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::{self, Permission, Permissions};
use janua_state::frame::view::View;
use janua_state::identity::roles::{
    AssignRole, CreateRole, CustomRoleId, DeleteRole, Grants, PermissionDefinition, Role, RoleId,
    SystemRole, TenantRole, UnassignRole, UpdateRole,
};

use crate::organizations::{MemberInfo, Members};

/// A role of an organization.
#[derive(Debug, Clone)]
pub struct RoleInfo {
    pub id: RoleId,
    /// Display name of the role.
    pub name: String,
    pub description: String,
    /// The permissions that it grants.
    pub permissions: Vec<Permission>,
    /// The number of members who have it.
    pub member_count: u32,
}

/// The permissions of a tenant.
#[derive(Debug, Clone)]
pub struct KnownPermissions {
    /// The permissions of the catalogue that the tenant has kept.
    pub predefined: Vec<PermissionDefinition>,
    /// The permissions that the tenant defines.
    pub defined: Vec<PermissionDefinition>,
}

/// A new custom role.
#[derive(Debug, Clone)]
pub struct NewRole {
    /// Display name of the role.
    pub name: String,
    pub description: String,
    /// The permissions that it grants.
    pub permissions: Permissions,
}

/// Changes of a custom role. `None` leaves a value.
#[derive(Debug, Clone, Default)]
pub struct RoleChanges {
    /// Display name of the role.
    pub name: Option<String>,
    pub description: Option<String>,
    /// The permissions that it grants.
    pub permissions: Option<Permissions>,
}

impl RoleInfo {
    /// The permissions of a system role include those that the tenant defines.
    fn of_system(
        view: &View<'_>,
        role: SystemRole,
        member_count: u32,
    ) -> Result<Self, StorageError> {
        Ok(Self {
            id: RoleId::System(role),
            name: role.title().into(),
            description: role.description().into(),
            permissions: Grants::of_role(role, &view.definitions()?)
                .expand(&view.known_permissions()?),
            member_count,
        })
    }

    /// Describes a tenant role, with its number of members in one organization.
    pub fn of_tenant(role: TenantRole, member_count: u32) -> Self {
        Self {
            id: role.id(),
            name: role.name,
            description: role.description,
            permissions: role.permissions.iter().cloned().collect(),
            member_count,
        }
    }

    fn of_custom(role: Role, member_count: u32) -> Self {
        Self {
            id: RoleId::Custom(role.id),
            name: role.name,
            description: role.description,
            permissions: role.permissions.iter().cloned().collect(),
            member_count,
        }
    }
}

/// Returns the id of a role that can be changed.
pub async fn custom_role_id(tenant: &TenantRef, id: RoleId) -> Result<CustomRoleId, RequestError> {
    let message = match id {
        RoleId::Custom(id) => return Ok(id),
        RoleId::System(_) => "is a system role, which cannot be changed",
        RoleId::Tenant(key, _) => {
            let records = tenant.read().await?;
            tenant.view(&records).tenant_role(key)?.ok_or(Rejection::RoleNotFound)?;
            "is a tenant role, which only /tenant/roles can change"
        }
    };
    let detail = Detail::new("roleId", message);
    Err(RequestError::Rejected(Rejection::InsufficientPermissions, vec![detail]))
}

/// The roles of a tenant's organizations, and the permissions that they can grant.
#[derive(Clone, Copy)]
pub struct Roles<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Roles<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the roles of an organization: system roles, tenant roles, and then custom roles in the order of their creation.
    pub async fn list(self, organization: OrganizationId) -> Result<Vec<RoleInfo>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let counts = view.member_counts(organization)?;
        let mut roles = Vec::new();
        let definitions = view.definitions()?;
        for role in SystemRole::ALL {
            roles.push(RoleInfo::of_system(&view, role, counts.with_role(RoleId::System(role)))?);
        }
        for role in view.tenant_roles()? {
            let count = counts.with_role(role.id());
            roles.push(RoleInfo::of_tenant(role, count));
        }
        for mut role in view.list::<Role>(organization)? {
            definitions.remove_deleted(&mut role.permissions);
            let count = counts.with_role(RoleId::Custom(role.id));
            roles.push(RoleInfo::of_custom(role, count));
        }
        Ok(roles)
    }

    /// Reads a role of an organization.
    pub async fn get(
        self,
        organization: OrganizationId,
        id: RoleId,
    ) -> Result<RoleInfo, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let id = view.resolve_role(id)?.ok_or(Rejection::RoleNotFound)?;
        let count = view.member_counts(organization)?.with_role(id);
        match id {
            RoleId::System(role) => Ok(RoleInfo::of_system(&view, role, count)?),
            RoleId::Tenant(key, _) => Ok(RoleInfo::of_tenant(
                view.tenant_role(key)?.ok_or(Rejection::RoleNotFound)?,
                count,
            )),
            RoleId::Custom(_) => {
                let role = view.role(organization, id)?.ok_or(Rejection::RoleNotFound)?;
                Ok(RoleInfo::of_custom(role, count))
            }
        }
    }

    /// Returns the display names of roles, without those that were deleted.
    pub async fn names(
        self,
        organization: OrganizationId,
        ids: &[RoleId],
    ) -> Result<Vec<(RoleId, String)>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let mut names = Vec::new();
        for &id in ids {
            names.extend(view.role_name(organization, id)?.map(|name| (id, name)));
        }
        Ok(names)
    }

    /// Creates a role in the organization of the request.
    pub async fn create(self, context: &Context, new: NewRole) -> Result<RoleInfo, RequestError> {
        let (ms, random) = self.tenant.node().clock.id_bits();
        let role = Role {
            id: CustomRoleId::new(ms, random),
            name: new.name,
            description: new.description,
            permissions: new.permissions,
            created: Timestamp::from_unix_ms(ms),
        };
        let role = self.tenant.propose(context, CreateRole { role }).await?;
        Ok(RoleInfo::of_custom(role, 0))
    }

    /// Changes a role of the organization of the request. The change applies to all members with the role at once.
    pub async fn update(
        self,
        context: &Context,
        organization: OrganizationId,
        id: RoleId,
        changes: RoleChanges,
    ) -> Result<RoleInfo, RequestError> {
        let RoleChanges { name, description, permissions } = changes;
        let update = UpdateRole {
            id: custom_role_id(self.tenant, id).await?,
            name,
            description,
            permissions,
        };
        let role = self.tenant.propose(context, update).await?;
        let records = self.tenant.read().await?;
        let counts = self.tenant.view(&records).member_counts(organization)?;
        Ok(RoleInfo::of_custom(role, counts.with_role(id)))
    }

    /// Deletes a role of the organization of the request.
    pub async fn delete(self, context: &Context, id: RoleId) -> Result<(), RequestError> {
        let id = custom_role_id(self.tenant, id).await?;
        self.tenant.propose(context, DeleteRole { id }).await
    }

    /// Gives a member a role: a system role replaces everything that the member has, a custom one is added.
    pub async fn assign(
        self,
        context: &Context,
        role: RoleId,
        user: UserId,
    ) -> Result<MemberInfo, RequestError> {
        let member = self.tenant.propose(context, AssignRole { role, user }).await?;
        Members::of(self.tenant).describe(member).await
    }

    /// Takes a role from a member. A member without its main role becomes a viewer.
    pub async fn unassign(
        self,
        context: &Context,
        role: RoleId,
        user: UserId,
    ) -> Result<MemberInfo, RequestError> {
        let member = self.tenant.propose(context, UnassignRole { role, user }).await?;
        Members::of(self.tenant).describe(member).await
    }

    /// Lists the tenant roles, in the order of their keys.
    pub async fn tenant_roles(self) -> Result<Vec<TenantRole>, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).tenant_roles()?)
    }

    /// Lists the permissions that roles can grant.
    pub async fn permissions(self) -> Result<KnownPermissions, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let definitions = view.definitions()?;
        let known = permission::catalogue().iter().map(|entry| PermissionDefinition {
            permission: Permission::new(entry.id),
            name: entry.name.into(),
            description: entry.description.into(),
            category: entry.category.into(),
            roles: Vec::new(),
        });
        let predefined = known.filter(|one| definitions.is_predefined(&one.permission)).collect();
        Ok(KnownPermissions { predefined, defined: view.list::<PermissionDefinition>(())? })
    }
}
