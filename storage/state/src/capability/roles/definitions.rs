//! Permissions that a tenant defines for its own application.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::PERMISSION_CREATED;
use crate::command::{ApplyError, Command, Rejection, Reply};
use crate::event::PendingEvent;
use crate::permission::{Permission, Permissions};
use crate::record::Record;
use crate::state_machine::ApplyContext;
use crate::view::View;

/// Maximum number of permissions that a tenant may define.
const MAX_DEFINITIONS: usize = 500;

/// A permission of a tenant's application.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PermissionDefinition {
    pub permission: Permission,
    /// Display name of the permission.
    pub name: String,
    pub description: String,
    /// The group in which it is listed.
    pub category: String,
}

impl Record for PermissionDefinition {
    const KIND: u8 = 31;
    type Key<'a> = &'a str;
}

impl Reply for PermissionDefinition {
    fn user(&self) -> Option<UserId> {
        None
    }
}

/// Defines a permission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefinePermission {
    pub definition: PermissionDefinition,
}

impl Command for DefinePermission {
    const NAME: &'static str = "roles.define_permission";
    type Reply = PermissionDefinition;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<PermissionDefinition, ApplyError> {
        let id = self.definition.permission.as_str();
        let is_known = Permission::predefined().any(|known| known.as_str() == id)
            || context.contains::<PermissionDefinition>(id)?;
        if is_known {
            return Err(Rejection::PermissionAlreadyExists.into());
        }
        if context.list::<PermissionDefinition>(())?.len() >= MAX_DEFINITIONS {
            return Err(Rejection::TooMany.into());
        }
        context.put::<PermissionDefinition>(id, &self.definition)?;
        context.record(PendingEvent::new(PERMISSION_CREATED, None).with("permission", id));
        Ok(self.definition)
    }
}

impl View<'_> {
    /// The permissions of the catalogue, and those that the tenant defines.
    pub fn known_permissions(&self) -> Result<Vec<Permission>, StorageError> {
        let defined = self.list::<PermissionDefinition>(())?;
        let defined = defined.into_iter().map(|definition| definition.permission);
        Ok(Permission::predefined().chain(defined).collect())
    }

    /// True if a permission is in the catalogue or defined by the tenant, or is a wildcard over such permissions.
    pub fn is_known(&self, permission: &Permission) -> Result<bool, StorageError> {
        if Permission::predefined().any(|known| permission.covers(&known)) {
            return Ok(true);
        }
        if !permission.is_wildcard() {
            return Ok(self.get::<PermissionDefinition>(permission.as_str())?.is_some());
        }
        let defined = self.list::<PermissionDefinition>(())?;
        Ok(defined.iter().any(|known| permission.covers(&known.permission)))
    }
}

/// Rejects permissions that neither the catalogue nor the tenant defines.
pub(crate) fn require_known(
    context: &ApplyContext<'_, '_>,
    permissions: &Permissions,
) -> Result<(), ApplyError> {
    for permission in permissions.iter() {
        if !context.view().is_known(permission)? {
            return Err(Rejection::UnknownPermission(permission.clone()).into());
        }
    }
    Ok(())
}
