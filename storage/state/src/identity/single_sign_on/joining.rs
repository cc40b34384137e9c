//! Joining by domain: a user with a verified address in a verified domain becomes a member, without an invitation.
//!
//! Invariant: any other user gets the same response as for an organization that does not exist. Otherwise
//! anybody could register an unverified address at a company's domain, and learn that the company is a
//! customer.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Domain, domain_of};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::{
    AcceptInvitation, AcceptedInvitation, Member, Organization, access,
};
use crate::identity::users::User;

/// Adds the current user to the organization that has verified the domain of their address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinByDomain {
    pub organization: OrganizationId,
}

impl View<'_> {
    /// The organization that has opened the domain of a user's verified address.
    fn organization_open_to(&self, user: &User) -> Result<Option<Organization>, StorageError> {
        let email = user.profile.email().filter(|_| user.is_verified());
        let (Some(email), Some(id)) = (email, self.organization_by_address(email)?) else {
            return Ok(None);
        };
        let domain = self.get::<Domain>((id, domain_of(email)))?;
        if domain.is_some_and(|domain| domain.allows_joining) { self.get(id) } else { Ok(None) }
    }

    /// The organization that a user may join by their domain. It may lack a free seat, which its owner can change.
    pub fn joinable_organization(
        &self,
        user: &User,
        now: Timestamp,
    ) -> Result<Option<Organization>, StorageError> {
        let Some(organization) = self.organization_open_to(user)? else { return Ok(None) };
        let id = organization.id;
        let email = user.profile.email();
        let is_admitted =
            !self.has_removed(id, email)? || self.invitation_for(user, id, now)?.is_some();
        let is_member = self.contains::<Member>((id, user.profile.id))?;
        let can_join = is_admitted && !is_member && organization.accepts_address(email);
        Ok(can_join.then_some(organization))
    }
}

impl Command for JoinByDomain {
    const NAME: &'static str = "single_sign_on.join_by_domain";
    type Reply = AcceptedInvitation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<AcceptedInvitation, ApplyError> {
        let user = context.user()?;
        let view = context.view();
        let organization = view.organization_open_to(&user)?;
        let organization = organization.filter(|open| open.id == self.organization);
        let organization = organization.ok_or(Rejection::OrganizationNotFound)?;
        // As at a single sign-on, an invitation gives its role, and admits a removed address.
        if let Some(invitation) = view.invitation_for(&user, organization.id, context.now)? {
            return AcceptInvitation { token: invitation.token }.apply(context);
        }
        let User { profile, status, .. } = user;
        view.require_not_removed(organization.id, profile.email())?;
        organization.require_address(profile.email())?;
        access::accept_login(&view, (&context.session()?).into(), context.now)?;
        let role = view.role_mapping(organization.id)?.default_role;
        let mut member = Member::new(organization.id, profile.id, role, context.now);
        member.add(context, &profile)?;
        Ok(AcceptedInvitation { organization, member, profile, status, session: None })
    }
}
