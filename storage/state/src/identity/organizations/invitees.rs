//! Invitations by their address.
//!
//! Invariant: an email address has at most one open invitation to an organization, and joining in any way
//! ends it. Otherwise a removed member could return with a link that was left over.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{MessageId, OrganizationId};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    AcceptInvitation, AcceptedInvitation, DeliveryError, Invitation, InvitationId, Invitee, Member,
    Organization,
};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::OneTimeToken;
use crate::frame::outbox::FailedAttempt;
use crate::frame::pagination::{Page, PageBuilder, PageRequest};
use crate::frame::record;
use crate::frame::subject_index::Subject;
use crate::frame::view::View;
use crate::identity::users::User;

/// Maximum number of invitations that one page reads. Strangers can send any number to an address.
const MAX_READ: usize = 200;

pub(super) fn key(email: &str, organization: OrganizationId) -> ([u8; 17], OrganizationId) {
    (Subject::Invitee(email).to_bytes(), organization)
}

/// Revokes the invitation of an address, if it has one.
pub(crate) fn revoke(
    context: &mut ApplyContext<'_, '_>,
    email: &str,
    organization: OrganizationId,
) -> Result<(), StorageError> {
    let Some(Invitee(_, id)) = context.get(key(email, organization))? else { return Ok(()) };
    context.get::<Invitation>((organization, id))?.map_or(Ok(()), |found| found.revoke(context))
}

/// Marks the invitation whose mail is given up, unless a later mail has replaced that one.
pub(crate) fn record_delivery_error(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    mail: MessageId,
    attempt: &FailedAttempt,
) -> Result<(), StorageError> {
    if let Some(Invitee(_, id)) = context.get::<Invitee>(key(&attempt.email, organization))?
        && let Some(mut invitation) = context.get::<Invitation>((organization, id))?
        && invitation.mail.is_none_or(|last| last == mail)
    {
        invitation.delivery_error =
            Some(DeliveryError { at: context.now, status_code: attempt.status_code });
        context.put::<Invitation>((organization, id), &invitation)?;
    }
    Ok(())
}

impl View<'_> {
    /// The invitation that a user can accept without its link. The address of the user must be verified.
    pub(crate) fn invitation_for(
        &self,
        user: &User,
        organization: OrganizationId,
        now: Timestamp,
    ) -> Result<Option<Invitation>, StorageError> {
        let Some(email) = user.profile.email() else { return Ok(None) };
        let entry = self.get::<Invitee>(key(email, organization))?;
        let Some(Invitee(_, id)) = entry.filter(|_| user.is_verified()) else { return Ok(None) };
        let Some(invitation) = self.open_invitation(organization, id, now)? else {
            return Ok(None);
        };
        let member = self.get::<Member>((organization, user.profile.id))?;
        Ok(member.is_none().then_some(invitation))
    }

    /// True if a normalized email address has an open invitation to any organization.
    pub(crate) fn is_invited(&self, email: &str, now: Timestamp) -> Result<bool, StorageError> {
        let invitee = Subject::Invitee(email).to_bytes();
        for Invitee(organization, id) in self.list_after::<Invitee>(invitee, None, MAX_READ)? {
            if self.open_invitation(organization, id, now)?.is_some() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn open_invitation(
        &self,
        organization: OrganizationId,
        id: InvitationId,
        now: Timestamp,
    ) -> Result<Option<Invitation>, StorageError> {
        let Some(invitation) = self.invitation(organization, id)? else { return Ok(None) };
        let token = self.get::<OneTimeToken>(invitation.token)?;
        let is_open = token.is_some_and(|token| token.unused(now).is_ok())
            && self.get::<Organization>(organization)?.is_some();
        Ok(is_open.then_some(invitation))
    }

    /// One page of the selected organizations that have an invitation for a normalized address.
    pub fn inviting_organizations(
        &self,
        email: &str,
        request: &PageRequest,
        select: impl Fn(&Organization) -> bool,
    ) -> Result<Page<Organization>, StorageError> {
        let range = record::range::<Invitee>(self.tenant, Subject::Invitee(email).to_bytes());
        self.page_of_range(&range, PageBuilder::new(request, MAX_READ), |value| {
            let Invitee(organization, id) = record::decode(value)?;
            let is_open = self.invitation(organization, id)?.is_some();
            let found = self.get::<Organization>(organization)?;
            Ok(ControlFlow::Continue(found.filter(|found| is_open && select(found))))
        })
    }

    /// One page of the invitations that a user can accept without their links.
    pub fn invitations_for(
        &self,
        user: &User,
        request: &PageRequest,
        now: Timestamp,
    ) -> Result<Page<Invitation>, StorageError> {
        // No invitation names a username.
        let address = Subject::Invitee(user.profile.login_name()).to_bytes();
        let range = record::range::<Invitee>(self.tenant, address);
        self.page_of_range(&range, PageBuilder::new(request, MAX_READ), |value| {
            let Invitee(organization, _) = record::decode(value)?;
            Ok(ControlFlow::Continue(self.invitation_for(user, organization, now)?))
        })
    }
}

/// Accepts an invitation of the current user without its link.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptListedInvitation {
    pub organization: OrganizationId,
    /// The invitation that the user has seen. One that has replaced it may have another role.
    pub id: InvitationId,
}

impl Command for AcceptListedInvitation {
    const NAME: &'static str = "organizations.accept_listed_invitation";
    type Reply = AcceptedInvitation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<AcceptedInvitation, ApplyError> {
        let found =
            context.view().invitation_for(&context.user()?, self.organization, context.now)?;
        let invitation = found.filter(|found| found.id == self.id).ok_or(Rejection::NotFound)?;
        AcceptInvitation { token: invitation.token }.apply(context)
    }
}
