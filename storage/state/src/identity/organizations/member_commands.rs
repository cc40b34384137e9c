//! Commands that change the members of an organization.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::members::member;
use super::records::RoleHolder;
use super::{Member, Organization, access, find};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permissions;
use crate::identity::roles::{self, RoleId, SystemRole};
use crate::identity::users::{Status, User};

/// Adds a user to the organization of the request, without an invitation.
///
/// Decision: only the backend may do this; members must invite. Otherwise any owner could add users without
/// their consent, read their profiles, and subject them to the organization's rules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddMember {
    pub user: UserId,
    /// The main role.
    pub role: RoleId,
    /// Permissions that no role grants.
    pub permissions: Permissions,
}

/// Changes the main role and the permissions of a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRole {
    /// The member.
    pub user: UserId,
    /// The main role, which replaces all roles and direct permissions; `None` leaves them.
    pub role: Option<RoleId>,
    /// Permissions that no role grants. They replace the present ones.
    pub permissions: Option<Permissions>,
}

/// Removes a member from the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveMember {
    pub user: UserId,
}

/// Removes the current user from an organization.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Leave {
    pub organization: OrganizationId,
}

/// Makes another member the owner. The owner who acts becomes an administrator. If a server acts, the only owner does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// The new owner.
    pub user: UserId,
}

impl Command for AddMember {
    const NAME: &'static str = "organizations.add_member";
    type Reply = Member;

    fn apply(mut self, context: &mut ApplyContext<'_, '_>) -> Result<Member, ApplyError> {
        if context.user_session().is_ok() {
            return Err(Rejection::InsufficientPermissions.into());
        }
        let organization = context.organization()?;
        let user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        organization.require_address(user.profile.email())?;
        self.role = roles::require_role(context, organization.id, self.role)?;
        roles::require_known(context, &mut self.permissions)?;
        roles::require_grantable(context, organization.id, [self.role], &self.permissions)?;
        let mut member = Member::new(organization.id, self.user, self.role, context.now);
        member.permissions = self.permissions;
        member.add(context, &user.profile)?;
        Ok(member)
    }
}

impl Command for SetRole {
    const NAME: &'static str = "organizations.set_role";
    type Reply = Member;

    /// The caller must hold everything that the member has before and after the change. An administrator therefore
    /// cannot demote an owner.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Member, ApplyError> {
        let id = context.organization()?.id;
        let before = member(context, id, self.user)?;
        if self.role != Some(RoleId::OWNER) {
            before.require_manual_roles()?;
        }
        let mut after = match self.role {
            Some(role) => before.with_only_role(roles::require_role(context, id, role)?),
            None => before.clone(),
        };
        if let Some(permissions) = self.permissions {
            after.permissions = permissions;
            roles::require_known(context, &mut after.permissions)?;
        }
        roles::require_grantable(context, id, before.roles(), &before.permissions)?;
        roles::require_grantable(context, id, after.roles(), &after.permissions)?;
        after.require_owner_besides(context, &before)?;
        Ok(after.replace_by_hand(context, &before)?)
    }
}

impl Command for RemoveMember {
    const NAME: &'static str = "organizations.remove_member";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let id = context.organization()?.id;
        let member = member(context, id, self.user)?;
        roles::require_grantable(context, id, member.roles(), &member.permissions)?;
        if context.user_session().is_ok_and(|(user, _)| user == self.user) {
            require_may_leave(context, id)?;
        }
        member.end(context)
    }
}

impl Command for Leave {
    const NAME: &'static str = "organizations.leave";
    const CLASS: Class = Class::Removal;
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let view = context.view();
        let session = context.session()?;
        let id = self.organization;
        let user = session.user;
        if access::restriction(&view, user, session.connection)?.is_some_and(|only| only != id) {
            return Err(Rejection::RestrictedSession.into());
        }
        let organization = find(context, id)?;
        let member = context.get::<Member>((id, user))?.ok_or(Rejection::OrganizationNotFound)?;
        require_may_leave(context, id)?;
        if is_locked_out(context, &organization, &member)? {
            return member.end_regardless(context);
        }
        member.end(context)
    }
}

/// Rejects a current user whom the directory of the organization manages.
fn require_may_leave(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<(), ApplyError> {
    let directory = context.view().directory_of(&context.user()?.profile)?;
    if directory == Some(organization) { Err(Rejection::ProvisionedMember.into()) } else { Ok(()) }
}

/// True if the rules of an organization reject the current session.
///
/// Invariant: a last owner whom the rules lock out may leave. They can neither appoint a successor nor change
/// the rules, so anybody could otherwise trap a user by transferring such an organization to them.
pub(super) fn is_locked_out(
    context: &ApplyContext<'_, '_>,
    organization: &Organization,
    member: &Member,
) -> Result<bool, ApplyError> {
    let session = context.session()?;
    Ok(!access::meets_rules(&context.view(), organization, member, context.request_of(&session))?)
}

impl Command for Transfer {
    const NAME: &'static str = "organizations.transfer";
    type Reply = Organization;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Organization, ApplyError> {
        let organization = context.organization()?;
        let id = organization.id;
        roles::require_grantable(context, id, [RoleId::OWNER], &Permissions::default())?;
        let previous = match context.user_session() {
            Ok((user, _)) => Some(user),
            Err(_) => only_owner(context, id)?,
        };
        let is_own = context.user_session().is_ok_and(|(user, _)| user == self.user);
        if is_own && context.version()? >= 4 {
            return Err(Rejection::TransferToSelf.into());
        }
        let target = member(context, id, self.user)?;
        let account = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        // An organization whose only owner is suspended could not be managed.
        if target.is_suspended || account.status != Status::Active {
            return Err(Rejection::AccountSuspended.into());
        }
        target.with_only_role(RoleId::OWNER).replace(context, &target)?;
        if let Some(previous) = previous.filter(|previous| *previous != self.user) {
            let previous = member(context, id, previous)?;
            let administrator = RoleId::System(SystemRole::Admin);
            previous.with_only_role(administrator).replace_by_hand(context, &previous)?;
        }
        Ok(organization)
    }
}

/// The owner of an organization, if there is exactly one.
fn only_owner(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<Option<UserId>, StorageError> {
    let owners = context.view().first::<RoleHolder>((organization, RoleId::OWNER), 2)?;
    Ok(match &*owners {
        [(_, RoleHolder(only))] => Some(*only),
        _ => None,
    })
}
