//! Authors of invitations and registered credentials.
//!
//! Invariant: such a credential works only while its author could issue it again. Otherwise a member could
//! prepare an invitation, and use it to return after a removal. Each use checks `View::active_author`.
//! `credential_withdrawal` also removes the credential, so that it stays invalid if the author returns.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;

use super::credential_withdrawal::{TenantWithdrawal, Withdrawal, notify_owners};
use super::{Invitation, InvitationId, Member, Organization};
use crate::frame::administrator::AdministratorId;
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::notice::NoticeKind;
use crate::frame::permission::{Permission, Permissions};
use crate::frame::view::View;
use crate::identity::roles::{Grants, RoleId, SystemRole};
use crate::identity::users::{Status, User};

/// The author of everything that the principal issues: the current user, or the author of the setup link. `None` for a
/// server.
pub fn current(context: &ApplyContext<'_, '_>) -> Result<Option<UserId>, ApplyError> {
    match context.principal {
        Principal::User { user, .. } => Ok(Some(user)),
        Principal::Credential { .. } => {
            Ok(context.credential_author()?.ok_or(Rejection::InvalidToken)?.member)
        }
        Principal::ApiKey { .. }
        | Principal::Administrator { .. }
        | Principal::Operator
        | Principal::System => Ok(None),
        Principal::Anonymous => Err(Rejection::InsufficientPermissions.into()),
    }
}

/// The administrator of the console who is the author of everything that the principal issues, if there is one.
pub fn administrator(
    context: &ApplyContext<'_, '_>,
) -> Result<Option<AdministratorId>, ApplyError> {
    Ok(match context.principal {
        Principal::Administrator { id, .. } => Some(id),
        Principal::Credential { .. } => {
            context.credential_author()?.ok_or(Rejection::InvalidToken)?.administrator
        }
        _ => None,
    })
}

/// Mails the owners a list of the things that a former member has set up and that continue, such as connections.
pub(super) fn report_remaining(
    context: &mut ApplyContext<'_, '_>,
    former: &Member,
) -> Result<(), StorageError> {
    let Some(organization) = context.get::<Organization>(former.organization)? else {
        return Ok(());
    };
    let items = context.list_authored(former)?;
    if items.is_empty() {
        return Ok(());
    }
    notify_owners(context, &organization, (NoticeKind::AuthorLeft, &items), None)
}

impl View<'_> {
    /// An invitation whose author still has the authority for it.
    pub fn invitation(
        &self,
        organization: OrganizationId,
        id: InvitationId,
    ) -> Result<Option<Invitation>, StorageError> {
        let Some(mut found) = self.get::<Invitation>((organization, id))? else { return Ok(None) };
        self.definitions()?.remove_deleted(&mut found.permissions);
        Ok(self.is_backed(&found)?.then_some(found))
    }

    /// An invitation as responses show it; `None` if it has ended with a change that concerns all organizations.
    pub fn shown_invitation(
        &self,
        mut invitation: Invitation,
    ) -> Result<Option<Invitation>, StorageError> {
        if self.has_tenant_withdrawal()? && !self.is_backed(&invitation)? {
            return Ok(None);
        }
        if self.is_deleted_tenant_role(invitation.role)? {
            invitation.role = RoleId::System(SystemRole::Viewer);
        }
        Ok(Some(invitation))
    }

    /// True while any organization may still store credentials that have ended with a change of roles.
    pub fn has_tenant_withdrawal(&self) -> Result<bool, StorageError> {
        Ok(self.job::<TenantWithdrawal>(())?.is_some())
    }

    /// The membership and the permissions of an author who can act in the organization now.
    pub fn active_author(
        &self,
        organization: OrganizationId,
        author: UserId,
    ) -> Result<Option<(Member, Grants)>, StorageError> {
        let Some(member) = self.get::<Member>((organization, author))? else { return Ok(None) };
        let is_active = !member.is_suspended
            && self.get::<User>(author)?.is_some_and(|user| user.status == Status::Active);
        if !is_active || Withdrawal::is_pending_for(self, organization, author)? {
            return Ok(None);
        }
        let held = self.grants(&member)?;
        Ok(Some((member, held)))
    }

    /// True if a server has issued the invitation, or if its author is an active member with the permissions for it.
    pub(super) fn is_backed(&self, invitation: &Invitation) -> Result<bool, StorageError> {
        let Invitation { organization, role, permissions, created, .. } = invitation;
        let Some(author) = invitation.invited_by else { return Ok(true) };
        let granted = self.definitions()?.effective(permissions.clone());
        let mut needed: Permissions =
            granted.iter().cloned().chain([Permission::new("invites:write")]).collect();
        needed.revision = granted.revision;
        self.keeps_authority(*organization, author, *created, *role, &needed)
    }

    /// True if an author is an active member, and has been able to grant a role and permissions since a time.
    pub fn keeps_authority(
        &self,
        organization: OrganizationId,
        author: UserId,
        since: Timestamp,
        role: RoleId,
        needed: &Permissions,
    ) -> Result<bool, StorageError> {
        let Some((member, held)) = self.active_author(organization, author)? else {
            return Ok(false);
        };
        Ok(self.refusal_to_grant(&held, organization, [role], needed)?.is_none()
            && self.was_grantable(&member, since, role, needed)?)
    }
}
