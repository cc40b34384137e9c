//! Custom roles of organizations.

use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::records::is_same_name;
use super::{
    CREATED, CustomRoleId, DELETED, Role, RoleId, SystemRole, TenantRole, UPDATED,
    require_grantable, require_known,
};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::job::Job;
use crate::frame::permission::Permissions;
use crate::frame::snapshot::Snapshot;
use crate::identity::organizations::{self, Member, RoleHolder, SetRole};

/// Maximum number of custom roles of an organization.
const MAX_ROLES: usize = 100;

/// The number of members that lose a deleted role in one command, so that others do not wait long.
const CHANGED_AT_ONCE: usize = 200;

/// Maximum number of further roles of one member.
pub(crate) const MAX_ADDITIONAL_ROLES: usize = 20;

/// A deleted role that members still refer to. It grants nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletedRole {
    pub(crate) organization: OrganizationId,
    pub(crate) id: RoleId,
}

impl Job for DeletedRole {
    const KIND: u8 = 12;
    type Key = (OrganizationId, RoleId);

    fn key(&self) -> Self::Key {
        (self.organization, self.id)
    }

    fn payer(&self) -> Option<OrganizationId> {
        Some(self.organization)
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let holders = (self.organization, self.id);
        let holders = context.view().first::<RoleHolder>(holders, CHANGED_AT_ONCE)?;
        let is_last_step = holders.len() < CHANGED_AT_ONCE;
        for (_, RoleHolder(user)) in holders {
            if !context.has_room() {
                return Ok(false);
            }
            if let Some(member) = context.get::<Member>((self.organization, user))? {
                member.without(self.id).replace(context, &member)?;
            }
        }
        Ok(is_last_step)
    }
}

/// Creates a role in the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateRole {
    pub role: Role,
}

/// Changes a role. `None` leaves a value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateRole {
    pub id: CustomRoleId,
    /// Display name of the role.
    pub name: Option<String>,
    pub description: Option<String>,
    /// The permissions that it grants.
    pub permissions: Option<Permissions>,
}

/// Deletes a role. Its members lose it at once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteRole {
    pub id: CustomRoleId,
}

/// Gives a member a role: a system role replaces everything that the member has, a custom one is added.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignRole {
    pub role: RoleId,
    /// The member.
    pub user: UserId,
}

/// Takes a role from a member. A member who loses the main role becomes a viewer, and keeps nothing else.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnassignRole {
    pub role: RoleId,
    /// The member.
    pub user: UserId,
}

impl Command for CreateRole {
    const NAME: &'static str = "roles.create";
    type Reply = Role;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Role, ApplyError> {
        let organization = context.organization()?.id;
        if context.list::<Role>(organization)?.len() >= MAX_ROLES {
            return Err(Rejection::TooMany.into());
        }
        let mut role = Role { created: context.now, ..self.role };
        require_known(context, &mut role.permissions)?;
        role.save(context, organization)?;
        record(context, CREATED, organization, role.id);
        Ok(role)
    }
}

impl Role {
    fn save(
        &self,
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<(), ApplyError> {
        require_grantable(context, organization, [], &self.permissions)?;
        // A role that is older than a tenant role keeps its name.
        let before = context.get::<Self>((organization, self.id))?;
        let is_new_name = before.is_none_or(|before| !is_same_name(&before.name, &self.name));
        let is_taken = is_new_name
            && context.list::<TenantRole>(())?.iter().any(|role| role.is_called(&self.name));
        if is_taken || SystemRole::reserves(&self.name) {
            return Err(Rejection::RoleNameReserved.into());
        }
        // Lists and invitations show only the name, so nobody could tell two such roles apart. An import
        // keeps those that its source has, because members would otherwise lose a role.
        if is_new_name && !context.is_import && context.version()? >= 4 {
            let others = context.list::<Self>(organization)?;
            if others.iter().any(|other| is_same_name(&other.name, &self.name)) {
                return Err(Rejection::RoleNameTaken.into());
            }
        }
        Ok(context.put::<Self>((organization, self.id), self)?)
    }
}

/// Returns the stored id for the field `role` of a request. Rejects a role that does not exist.
pub fn require_role(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    role: RoleId,
) -> Result<RoleId, ApplyError> {
    let view = context.view();
    let role = view.resolve_role(role)?.ok_or_else(|| Rejection::UnknownRole("role".into()))?;
    if view.has_role(organization, role)? { Ok(role) } else { Err(Rejection::RoleNotFound.into()) }
}

pub(super) fn record(
    context: &mut ApplyContext<'_, '_>,
    event_type: EventType,
    organization: OrganizationId,
    role: CustomRoleId,
) {
    context.record(event(event_type, organization, role));
}

fn event(event_type: EventType, organization: OrganizationId, role: CustomRoleId) -> PendingEvent {
    organizations::event(event_type, None, organization).with("roleId", role.to_string().as_str())
}

/// Reads a role that exists.
fn find(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    id: CustomRoleId,
) -> Result<Role, ApplyError> {
    Ok(context.view().role(organization, RoleId::Custom(id))?.ok_or(Rejection::RoleNotFound)?)
}

impl Command for UpdateRole {
    const NAME: &'static str = "roles.update";
    type Reply = Role;

    /// The caller must hold the permissions of the role before and after the change.
    fn apply(mut self, context: &mut ApplyContext<'_, '_>) -> Result<Role, ApplyError> {
        let organization = context.organization()?.id;
        let before = find(context, organization, self.id)?;
        require_grantable(context, organization, [], &before.permissions)?;
        if let Some(permissions) = &mut self.permissions {
            require_known(context, permissions)?;
        }
        let role = Role {
            name: self.name.unwrap_or(before.name),
            description: self.description.unwrap_or(before.description),
            permissions: self.permissions.unwrap_or(before.permissions),
            ..before
        };
        role.save(context, organization)?;
        record(context, UPDATED, organization, role.id);
        organizations::credential_withdrawal::after_role_change(context, organization)?;
        Ok(role)
    }
}

impl Command for DeleteRole {
    const NAME: &'static str = "roles.delete";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let organization = context.organization()?.id;
        let role = find(context, organization, self.id)?;
        require_grantable(context, organization, [], &role.permissions)?;
        if context.view().member_counts(organization)?.with_role(RoleId::Custom(self.id)) > 0 {
            // Its holders may become viewers.
            require_grantable(context, organization, [RoleId::VIEWER], &Permissions::default())?;
        }
        context.delete::<Role>((organization, self.id));
        let name = Snapshot::default().with("name", role.name);
        context.record(event(DELETED, organization, self.id).with_snapshot(name));
        organizations::credential_withdrawal::after_role_change(context, organization)?;
        Ok(context.queue_job(&DeletedRole { organization, id: RoleId::Custom(self.id) })?)
    }
}

impl Command for AssignRole {
    const NAME: &'static str = "roles.assign";
    type Reply = Member;

    fn apply(mut self, context: &mut ApplyContext<'_, '_>) -> Result<Member, ApplyError> {
        if self.role.is_system() {
            let set = SetRole { user: self.user, role: Some(self.role), permissions: None };
            return set.apply(context);
        }
        let organization = context.organization()?.id;
        self.role = context.view().resolve_role(self.role)?.ok_or(Rejection::RoleNotFound)?;
        require_role(context, organization, self.role)?;
        require_grantable(context, organization, [self.role], &Permissions::default())?;
        let member = organizations::member(context, organization, self.user)?;
        member.require_manual_roles()?;
        if member.roles().any(|role| role == self.role) {
            return Ok(member);
        }
        if member.further_roles.len() >= MAX_ADDITIONAL_ROLES {
            return Err(Rejection::TooMany.into());
        }
        let mut changed = member.clone();
        changed.further_roles.push(self.role);
        changed.replace(context, &member)?;
        Ok(changed)
    }
}

impl Command for UnassignRole {
    const NAME: &'static str = "roles.unassign";
    const CLASS: Class = Class::Removal;
    type Reply = Member;

    fn apply(mut self, context: &mut ApplyContext<'_, '_>) -> Result<Member, ApplyError> {
        self.role = context.view().resolve_role(self.role)?.ok_or(Rejection::RoleNotFound)?;
        let organization = context.organization()?.id;
        let member = organizations::member(context, organization, self.user)?;
        member.require_manual_roles()?;
        if member.role == self.role {
            let set = SetRole { user: self.user, role: Some(RoleId::VIEWER), permissions: None };
            return set.apply(context);
        }
        if !member.further_roles.contains(&self.role) {
            return Err(Rejection::NotFound.into());
        }
        require_grantable(context, organization, [self.role], &Permissions::default())?;
        let changed = member.without(self.role);
        changed.replace(context, &member)?;
        Ok(changed)
    }
}
