//! The steps that organizations add between a login and its application: an OpenID client, or one with an SDK.

use std::net::IpAddr;

use janua_actors::error::RequestError;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, SessionId, UserId};
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Admission, Organization, SlugOwner, access};
use janua_state::identity::sessions::Session;
use janua_state::identity::users::User;

use super::Organizations;

/// A step that has a page.
#[derive(Debug)]
pub enum OrganizationStep {
    /// The user must select one of these organizations.
    Select(Vec<Organization>),
    /// The organization with this name requires a second factor, and the user has none.
    SetUpSecondFactor(String),
    /// The organization with this name requires a guest to sign in through its connection.
    SingleSignOn(String),
}

/// Result of the selection.
#[derive(Debug)]
pub enum Selection {
    /// The session may act in this organization, or the request has none.
    Done(Option<Box<Organization>>),
    /// The user must take a step first.
    Needs(OrganizationStep),
    /// The user must sign in again.
    NeedsLogin,
    IpNotAllowed,
    /// The user is no active member. The result is the same for an unknown organization.
    NoMember,
}

/// Returns the id for the parameter `organization`. The organization need not exist.
pub fn find(view: &View<'_>, id_or_slug: &str) -> Result<Option<OrganizationId>, StorageError> {
    match id_or_slug.parse() {
        Ok(id) => Ok(Some(id)),
        Err(_) => Ok(view.get::<SlugOwner>(id_or_slug)?.map(|SlugOwner(id)| id)),
    }
}

pub(super) fn visible_organizations(
    view: &View<'_>,
    user: UserId,
) -> Result<Vec<Organization>, StorageError> {
    let memberships = view.organizations_of(user)?.into_iter();
    let visible = memberships.filter(|(_, member)| member.admission != Admission::Hidden);
    Ok(visible.map(|(organization, _)| organization).collect())
}

/// Lets a user choose one of their organizations.
pub fn offer_choice(view: &View<'_>, user: UserId) -> Result<Selection, StorageError> {
    let choices = visible_organizations(view, user)?;
    if choices.is_empty() {
        return Ok(Selection::Done(None));
    }
    Ok(Selection::Needs(OrganizationStep::Select(choices)))
}

/// Applies the rules of an organization. `is_named` is false if it is only the default of the session.
///
/// Decision: if the request does not name the organization, a suspension, `ssoRequired` or `sessionTimeout`
/// only drops it from the login. Otherwise the owner of one organization could lock a guest out of the whole
/// application.
pub fn apply_rules(
    view: &View<'_>,
    id: OrganizationId,
    user: &User,
    session: SessionRequest<'_>,
    is_named: bool,
) -> Result<Selection, StorageError> {
    let Some(organization) = view.get::<Organization>(id)? else { return Ok(Selection::NoMember) };
    let rejection = match access::authorize(view, id, session, None) {
        Ok(_) => return Ok(Selection::Done(Some(Box::new(organization)))),
        Err(ApplyError::Rejected(rejection) | ApplyError::FailedAttempt(rejection)) => rejection,
        Err(ApplyError::Storage(error)) => return Err(error),
    };
    Ok(match rejection {
        Rejection::IpNotAllowed => Selection::IpNotAllowed,
        Rejection::MfaRequired if user.profile.mfa_enabled => Selection::NeedsLogin,
        Rejection::MfaRequired => {
            Selection::Needs(OrganizationStep::SetUpSecondFactor(organization.name))
        }
        Rejection::SsoRequired if view.manages(id, user.profile.email())? => Selection::NeedsLogin,
        _ if !is_named => Selection::Done(None),
        Rejection::SsoRequired => {
            Selection::Needs(OrganizationStep::SingleSignOn(organization.name))
        }
        Rejection::SessionTimedOut | Rejection::SessionExpired => Selection::NeedsLogin,
        _ => Selection::NoMember,
    })
}

impl Organizations<'_> {
    /// Offers all organizations of a user, even the only one. The choice is empty if the user needs a first one.
    pub async fn choices_of(self, user: UserId) -> Result<Selection, RequestError> {
        let choices = visible_organizations(&self.tenant.view(&self.tenant.read().await?), user)?;
        Ok(Selection::Needs(OrganizationStep::Select(choices)))
    }

    /// Selects the organization in which an application with an SDK receives the login of a browser.
    pub async fn select_for_application(
        self,
        user: UserId,
        session: SessionId,
        address: IpAddr,
        named: Option<&str>,
    ) -> Result<Selection, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        if named.is_none() && view.rules_of(user)?.is_empty() {
            return Ok(Selection::Done(None));
        }
        let session = view.get::<Session>((user, session))?.ok_or(Rejection::SessionRevoked)?;
        let account = view.get::<User>(user)?.ok_or(Rejection::SessionRevoked)?;
        let now = self.tenant.node().clock.now();
        session.require_renewable(&view, now)?;
        let request = SessionRequest { session: &session, address: Some(address), now };
        if let Some(named) = named {
            return Ok(match find(&view, named)? {
                // Invariant: a login URL cannot select a membership from before the user's first login
                // by email. An attacker may have registered the account and joined it to their own
                // organization. With such a URL, they could make the user enter confidential data there.
                Some(id) if view.default_organization(user, Some(id))? == Some(id) => {
                    apply_rules(&view, id, &account, request, true)?
                }
                _ => Selection::NoMember,
            });
        }
        if let Some(id) = view.default_organization(user, session.organization)? {
            match apply_rules(&view, id, &account, request, false)? {
                Selection::Done(None) | Selection::IpNotAllowed => {}
                selection => return Ok(selection),
            }
            let is_only = view.default_organization(user, None)?.is_some();
            if is_only {
                return Ok(Selection::Done(None));
            }
        }
        Ok(offer_choice(&view, user)?)
    }
}
