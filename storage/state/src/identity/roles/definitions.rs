//! Permissions that a tenant defines for its own application.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::{
    Definitions, PERMISSION_CREATED, PERMISSION_DELETED, PERMISSION_UPDATED, PermissionDefinition,
    Role, SystemRole, UPDATED, catalogue, custom,
};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::job::Job;
use crate::frame::permission::Permission;
use crate::frame::record;
use crate::identity::organizations::Organization;
use crate::identity::organizations::credential_withdrawal::TenantWithdrawal;

/// The number of custom roles that one step of a [`PermissionRemoval`] reads.
const READ_AT_ONCE: usize = 200;

/// Defines a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefinePermission {
    pub definition: PermissionDefinition,
}

/// Changes a permission that the tenant defines. `None` leaves a value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdatePermission {
    pub permission: Permission,
    pub name: Option<String>,
    pub description: Option<String>,
    pub category: Option<String>,
    pub roles: Option<Vec<SystemRole>>,
}

/// Deletes a permission that the tenant defines, or an optional one of the catalogue. All its grants end at once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletePermission {
    pub permission: Permission,
}

impl Command for DefinePermission {
    const NAME: &'static str = "roles.define_permission";
    type Reply = PermissionDefinition;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<PermissionDefinition, ApplyError> {
        let permission = &self.definition.permission;
        if permission.is_of_servers() || context.view().definitions()?.is_known(permission) {
            return Err(Rejection::PermissionAlreadyExists.into());
        }
        self.definition.save(context, PERMISSION_CREATED)?;
        Ok(self.definition)
    }
}

impl UpdatePermission {
    pub(crate) fn merge_into(self, before: PermissionDefinition) -> PermissionDefinition {
        PermissionDefinition {
            name: self.name.unwrap_or(before.name),
            description: self.description.unwrap_or(before.description),
            category: self.category.unwrap_or(before.category),
            roles: self.roles.unwrap_or(before.roles),
            ..before
        }
    }
}

impl Command for UpdatePermission {
    const NAME: &'static str = "roles.update_permission";
    type Reply = PermissionDefinition;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<PermissionDefinition, ApplyError> {
        let before = find(context, &self.permission)?;
        let after = self.merge_into(before.clone());
        if after != before {
            after.save(context, PERMISSION_UPDATED)?;
        }
        if after.roles != before.roles {
            context.run_job(TenantWithdrawal::default())?;
        }
        Ok(after)
    }
}

impl Command for DeletePermission {
    const NAME: &'static str = "roles.delete_permission";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let id = self.permission.as_str();
        let mut definitions = context.view().definitions()?;
        if !(catalogue::is_optional(&self.permission)
            && definitions.is_predefined(&self.permission))
        {
            find(context, &self.permission)?;
        }
        let mut changed_roles = context.view().tenant_roles()?;
        changed_roles.retain(|role| role.permissions.iter().any(|one| *one == self.permission));
        definitions.delete(&self.permission);
        context.put::<Definitions>((), &definitions)?;
        context.delete::<PermissionDefinition>(id);
        context.record(PendingEvent::new(PERMISSION_DELETED, None).with("permission", id));
        for role in changed_roles {
            context.record(role.event(UPDATED));
        }
        context.run_job(PermissionRemoval { after: None })
    }
}

impl PermissionDefinition {
    /// Defines the permission, also in place of an optional one of the catalogue.
    pub(crate) fn define_or_take_over(
        self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        let mut definitions = context.view().definitions()?;
        if !(catalogue::is_optional(&self.permission)
            && definitions.is_predefined(&self.permission))
        {
            return DefinePermission { definition: self }.apply(context).map(drop);
        }
        definitions.take_over(&self.permission);
        context.put::<Definitions>((), &definitions)?;
        self.save(context, PERMISSION_CREATED)?;
        context.run_job(TenantWithdrawal::default())
    }

    fn save(&self, context: &mut ApplyContext<'_, '_>, event: EventType) -> Result<(), ApplyError> {
        let id = self.permission.as_str();
        let mut definitions = context.view().definitions()?;
        definitions.set(self)?;
        context.put::<Definitions>((), &definitions)?;
        context.put::<Self>(id, self)?;
        let roles: Vec<_> = self.roles.iter().map(|role| role.name()).collect();
        let event = PendingEvent::new(event, None).with("permission", id);
        context.record(event.with("systemRoles", roles.join(",").as_str()));
        Ok(())
    }
}

/// Reads a permission that the tenant defines. Those of the catalogue cannot be changed.
fn find(
    context: &ApplyContext<'_, '_>,
    permission: &Permission,
) -> Result<PermissionDefinition, ApplyError> {
    if permission.is_of_servers() || context.view().definitions()?.is_predefined(permission) {
        return Err(Rejection::PredefinedPermission.into());
    }
    Ok(context.get::<PermissionDefinition>(permission.as_str())?.ok_or(Rejection::NotFound)?)
}

/// Removal of deleted permissions from the custom roles, so that each changed role has an event.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PermissionRemoval {
    /// Key of the last role that was read.
    after: Option<Vec<u8>>,
}

impl Job for PermissionRemoval {
    const KIND: u8 = 13;
    type Key = ();

    fn key(&self) {}

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let definitions = context.view().definitions()?;
        let roles = context.view().next::<Role>((), self.after.as_deref(), READ_AT_ONCE)?;
        let is_last_step = roles.len() < READ_AT_ONCE;
        context.reads += roles.len();
        for (key, mut role) in roles {
            if definitions.remove_deleted(&mut role.permissions)
                && let Some(organization) = organization_of(context, &key)?
            {
                context.put::<Role>((organization, role.id), &role)?;
                custom::record(context, UPDATED, organization, role.id);
            }
            self.after = Some(key);
        }
        Ok(is_last_step)
    }
}

/// The organization in the key of a role, unless it was deleted.
fn organization_of(
    context: &ApplyContext<'_, '_>,
    key: &[u8],
) -> Result<Option<OrganizationId>, StorageError> {
    let Some(id) = record::rest_of(key).first_chunk() else { return Ok(None) };
    let id = OrganizationId::from_bytes(*id);
    Ok(context.contains::<Organization>(id)?.then_some(id))
}
