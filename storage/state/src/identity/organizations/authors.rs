//! Authors of invitations, setup links and SCIM tokens.
//!
//! Invariant: such a credential works only while its author could issue it again. Each use checks this with
//! `View::is_backed`. `withdrawal` removes the credential, so that it stays invalid if the author returns.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_provisioning_state::scim::ScimToken;
use janua_provisioning_state::setup_links::SetupLink;
use serde::{Deserialize, Serialize};

use super::members::OWNER;
use super::withdrawal::{Withdrawal, notify_owners};
use super::{Invitation, InvitationId, Member, Organization};
use crate::frame::administrator::AdministratorId;
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::notice::NoticeKind;
use crate::frame::permission::Permission;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::roles::Grants;
use crate::identity::users::{Status, User};

/// A credential that gives access to an organization in the name of its author.
#[derive(Debug, Clone, Copy)]
pub enum Credential<'a> {
    Invitation(&'a Invitation),
    SetupLink(&'a SetupLink),
    /// The token of a directory.
    ScimToken(&'a ScimToken),
}

impl Credential<'_> {
    /// The organization and the author. A credential of a server has no author.
    pub(super) fn source(self) -> (OrganizationId, Option<UserId>) {
        match self {
            Self::Invitation(invitation) => (invitation.organization, invitation.invited_by),
            Self::SetupLink(link) => (link.organization, link.author),
            Self::ScimToken(token) => (token.organization, token.author),
        }
    }
}

/// Entry of the index of invitations by their authors.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthoredInvitation(pub UserId, pub InvitationId);

impl Record for AuthoredInvitation {
    const KIND: u16 = 111;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, (UserId, InvitationId));
}

/// The author of everything that the principal issues: the current user, or the author of the setup link. `None` for a
/// server.
pub fn current(context: &ApplyContext<'_, '_>) -> Result<Option<UserId>, ApplyError> {
    match context.principal {
        Principal::User { user, .. } => Ok(Some(user)),
        Principal::SetupLink(token) => Ok(setup_link(context, token)?.author),
        Principal::ApiKey { .. }
        | Principal::Administrator { .. }
        | Principal::Operator
        | Principal::System => Ok(None),
        Principal::Anonymous | Principal::ScimClient { .. } => {
            Err(Rejection::InsufficientPermissions.into())
        }
    }
}

/// The administrator of the console who is the author of everything that the principal issues, if there is one.
pub(crate) fn administrator(
    context: &ApplyContext<'_, '_>,
) -> Result<Option<AdministratorId>, ApplyError> {
    Ok(match context.principal {
        Principal::Administrator { id, .. } => Some(id),
        Principal::SetupLink(token) => setup_link(context, token)?.administrator,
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

fn setup_link(context: &ApplyContext<'_, '_>, token: SecretHash) -> Result<SetupLink, ApplyError> {
    let link = context.get::<SetupLink>((context.organization()?.id, token))?;
    Ok(link.ok_or(Rejection::InvalidToken)?)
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
        Ok(self.is_backed(Credential::Invitation(&found))?.then_some(found))
    }

    /// The membership and the permissions of an author who can act in the organization now.
    pub(crate) fn active_author(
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

    /// True if a server has issued the credential, or if its author is an active member with the permissions for it.
    pub fn is_backed(&self, credential: Credential<'_>) -> Result<bool, StorageError> {
        let (organization, Some(author)) = credential.source() else { return Ok(true) };
        let Some((member, held)) = self.active_author(organization, author)? else {
            return Ok(false);
        };
        Ok(match credential {
            Credential::Invitation(Invitation { role, permissions, .. }) => {
                held.include(&Permission::new("invites:write"))
                    && self.missing_permission(&held, organization, [*role], permissions)?.is_none()
            }
            Credential::SetupLink(_) => member.role == OWNER,
            Credential::ScimToken(_) => held.include(&Permission::new("scim:write")),
        })
    }
}
