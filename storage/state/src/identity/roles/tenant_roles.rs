//! Roles that a tenant defines for all its organizations.
//!
//! Decision: no command here visits the organizations, which can be too many for one log entry. Each check
//! reads the present role, so a change still applies at once. A [`TenantWithdrawal`] cleans up afterwards.
//!
//! Invariant: a holder stores the role's revision together with its key. Otherwise a role that is deleted and
//! created again with the same key would return to its former holders.

use std::borrow::Cow;

use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};

use super::records::{FormerPermissions, is_same_name};
use super::{
    CREATED, DELETED, Definitions, RoleId, RoleKey, SystemRole, TenantRole, UPDATED, require_known,
};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::permission::Permissions;
use crate::frame::view::View;
use crate::identity::organizations::Member;
use crate::identity::organizations::credential_withdrawal::TenantWithdrawal;

const MAX_TENANT_ROLES: usize = 100;

/// Creates a tenant role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateTenantRole {
    pub key: RoleKey,
    pub name: String,
    pub description: String,
    pub permissions: Permissions,
}

/// Changes a tenant role. `None` leaves a value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateTenantRole {
    pub key: RoleKey,
    pub name: Option<String>,
    pub description: Option<String>,
    pub permissions: Option<Permissions>,
}

/// Deletes a tenant role. Its holders lose it at once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteTenantRole {
    pub key: RoleKey,
}

impl Command for CreateTenantRole {
    const NAME: &'static str = "roles.create_tenant_role";
    type Reply = TenantRole;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TenantRole, ApplyError> {
        let Self { key, name, description, mut permissions } = self;
        if context.contains::<TenantRole>(key)? {
            return Err(Rejection::RoleKeyTaken.into());
        }
        if context.list::<TenantRole>(())?.len() >= MAX_TENANT_ROLES {
            return Err(Rejection::TooMany.into());
        }
        require_known(context, &mut permissions)?;
        let revision = context.view().definitions()?.revision;
        let created = context.now;
        let role = TenantRole { key, revision, name, description, permissions, created };
        role.save(context, CREATED)?;
        Ok(role)
    }
}

impl Command for UpdateTenantRole {
    const NAME: &'static str = "roles.update_tenant_role";
    type Reply = TenantRole;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TenantRole, ApplyError> {
        let before = context.view().tenant_role(self.key)?.ok_or(Rejection::NotFound)?;
        let mut role = before.clone();
        role.name = self.name.unwrap_or(role.name);
        role.description = self.description.unwrap_or(role.description);
        if let Some(permissions) = self.permissions {
            role.permissions = permissions;
            require_known(context, &mut role.permissions)?;
        }
        if role != before {
            role.save(context, UPDATED)?;
        }
        if role.permissions != before.permissions {
            let former = FormerPermissions { until: context.now, permissions: before.permissions };
            context.put::<FormerPermissions>((role.id(), former.until), &former)?;
            context.queue_job(&TenantWithdrawal::default())?;
        }
        Ok(role)
    }
}

impl Command for DeleteTenantRole {
    const NAME: &'static str = "roles.delete_tenant_role";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let role = context.get::<TenantRole>(self.key)?.ok_or(Rejection::NotFound)?;
        let mut definitions = context.view().definitions()?;
        definitions.revision += 1;
        context.put::<Definitions>((), &definitions)?;
        context.delete::<TenantRole>(self.key);
        context.record(role.event(DELETED));
        Ok(context.queue_job(&TenantWithdrawal::default())?)
    }
}

impl TenantRole {
    fn save(&self, context: &mut ApplyContext<'_, '_>, event: EventType) -> Result<(), ApplyError> {
        if [self.key.as_str(), &self.name].into_iter().any(SystemRole::reserves_in_tenant) {
            return Err(Rejection::RoleNameReserved.into());
        }
        context.put::<Self>(self.key, self)?;
        context.record(self.event(event));
        Ok(())
    }

    /// True for the key and the name of the role, in any case.
    pub(super) fn is_called(&self, name: &str) -> bool {
        is_same_name(self.key.as_str(), name) || is_same_name(&self.name, name)
    }

    pub(super) fn event(&self, event_type: EventType) -> PendingEvent {
        PendingEvent::new(event_type, None).with("roleId", self.id().to_string().as_str())
    }
}

impl View<'_> {
    /// True if a custom role, or else a tenant role, cannot receive this name.
    pub(crate) fn reserves_role_name(
        &self,
        name: &str,
        is_custom: bool,
    ) -> Result<bool, StorageError> {
        if !is_custom {
            return Ok(SystemRole::reserves_in_tenant(name));
        }
        Ok(SystemRole::reserves(name)
            || self.list::<TenantRole>(())?.iter().any(|role| role.is_called(name)))
    }

    /// True if the withdrawal after a change of a tenant role's permissions is unfinished.
    pub fn has_former_permissions(&self) -> Result<bool, StorageError> {
        Ok(self.has_tenant_withdrawal()? && !self.first::<FormerPermissions>((), 1)?.is_empty())
    }

    /// True for the id of a deleted tenant role, also if its key exists again.
    pub(crate) fn is_deleted_tenant_role(&self, id: RoleId) -> Result<bool, StorageError> {
        let RoleId::Tenant(key, _) = id else { return Ok(false) };
        Ok(self.get::<TenantRole>(key)?.is_none_or(|role| role.id() != id))
    }

    /// A member without the deleted tenant roles that the record still has.
    pub fn effective_member<'m>(
        &self,
        member: &'m Member,
    ) -> Result<Cow<'m, Member>, StorageError> {
        for role in member.roles() {
            if self.is_deleted_tenant_role(role)? {
                return Ok(Cow::Owned(self.effective_member(&member.without(role))?.into_owned()));
            }
        }
        Ok(Cow::Borrowed(member))
    }
}
