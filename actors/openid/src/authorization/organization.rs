//! The organization of a request, and its rules.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_openid_state::{Client, scopes};
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Admission, Organization, SlugOwner, access};
use janua_state::identity::users::User;

use super::{AuthorizationRequest, Step};
use crate::{ErrorCode, OAuthError};

/// Result of the selection.
pub(super) enum Selection {
    /// The session may act in this organization, or the request has none.
    Done(Option<Box<Organization>>),
    /// The user must take a step first.
    Needs(Step),
}

/// Selects the organization of a request, and applies its rules.
pub(super) fn select(
    view: &View<'_>,
    request: &AuthorizationRequest,
    client: &Client,
    user: &User,
    session: SessionRequest<'_>,
) -> Result<Selection, OAuthError> {
    if let Some(id) = named(view, request, client)? {
        let organization = view.get::<Organization>(id)?.ok_or_else(no_member)?;
        return apply_rules(view, organization, user, session, true);
    }
    if let Some(id) = view.default_organization(user.profile.id, session.session.organization)?
        && let Some(default) = view.get::<Organization>(id)?
    {
        // Invariant: an owner cannot keep a guest from a client that has no use for the organization.
        let is_used = request.access.has(scopes::ORGANIZATION);
        if !is_used && !view.manages(default.id, &user.profile.email)? {
            let has_groups = request.access.has(scopes::GROUPS)
                && access::authorize(view, default.id, session, None).is_ok();
            return Ok(Selection::Done(has_groups.then(|| Box::new(default.clone()))));
        }
        return apply_rules(view, default, user, session, false);
    }
    if !request.access.has(scopes::ORGANIZATION) {
        return Ok(Selection::Done(None));
    }
    let memberships = view.organizations_of(user.profile.id)?;
    let visible =
        memberships.into_iter().filter(|(_, member)| member.admission != Admission::Hidden);
    let choices: Vec<_> = visible.map(|(organization, _)| organization).collect();
    if !choices.is_empty() {
        return Ok(Selection::Needs(Step::SelectOrganization(choices)));
    }
    Ok(Selection::Done(None))
}

/// Returns the organization that the request or the client names.
pub(super) fn named(
    view: &View<'_>,
    request: &AuthorizationRequest,
    client: &Client,
) -> Result<Option<OrganizationId>, OAuthError> {
    let own = client.settings.organization;
    let Some(text) = &request.organization else { return Ok(own) };
    let found = find(view, text)?;
    if own.is_some() && found != own {
        return Err(denied(
            "The client belongs to another organization; omit the parameter organization",
        ));
    }
    found.map(Some).ok_or_else(no_member)
}

fn find(view: &View<'_>, id_or_slug: &str) -> Result<Option<OrganizationId>, StorageError> {
    match id_or_slug.parse() {
        Ok(id) => Ok(Some(id)),
        Err(_) => Ok(view.get::<SlugOwner>(id_or_slug)?.map(|SlugOwner(id)| id)),
    }
}

/// Applies the rules of an organization. `is_named` is false if it is only the default of the session.
///
/// Decision: a suspension, `ssoRequired` and `sessionTimeout` do not keep a guest from other clients. Unless the
/// organization is named, the request continues without it, as a session token does.
fn apply_rules(
    view: &View<'_>,
    organization: Organization,
    user: &User,
    session: SessionRequest<'_>,
    is_named: bool,
) -> Result<Selection, OAuthError> {
    let rejection = match access::authorize(view, organization.id, session, None) {
        Ok(_) => return Ok(Selection::Done(Some(Box::new(organization)))),
        Err(ApplyError::Rejected(rejection) | ApplyError::FailedAttempt(rejection)) => rejection,
        Err(ApplyError::Storage(error)) => return Err(error.into()),
    };
    let step = match rejection {
        Rejection::IpNotAllowed => {
            return Err(denied("The organization does not allow the user's IP address"));
        }
        Rejection::MfaRequired if user.profile.mfa_enabled => Step::Login,
        Rejection::MfaRequired => Step::SetUpSecondFactor(organization.name),
        Rejection::SsoRequired if view.manages(organization.id, &user.profile.email)? => {
            Step::Login
        }
        _ if !is_named => return Ok(Selection::Done(None)),
        Rejection::SsoRequired => Step::SingleSignOn(organization.name),
        Rejection::SessionTimedOut | Rejection::SessionExpired => Step::Login,
        _ => return Err(no_member()),
    };
    Ok(Selection::Needs(step))
}

/// The error is the same for an unknown organization.
fn no_member() -> OAuthError {
    denied("The user is no active member of the organization")
}

fn denied(reason: &'static str) -> OAuthError {
    OAuthError::new(ErrorCode::AccessDenied, reason)
}
