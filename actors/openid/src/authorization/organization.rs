//! The organization of a request, and its rules.

use std::ops::ControlFlow;

use janua_base::ids::OrganizationId;
use janua_identity::organizations::steps::{Selection, apply_rules, find, offer_choice};
use janua_openid_state::{Client, scopes};
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Organization, access};
use janua_state::identity::users::User;

use super::{AuthorizationRequest, Step};
use crate::{ErrorCode, OAuthError};

/// The organization in which the session may act, if the request has one; or the step that comes first.
type Progress = ControlFlow<Step, Option<Box<Organization>>>;

/// Selects the organization of a request, and applies its rules.
pub(super) fn select(
    view: &View<'_>,
    request: &AuthorizationRequest,
    client: &Client,
    user: &User,
    session: SessionRequest<'_>,
) -> Result<Progress, OAuthError> {
    let is_used = request.access.has(scopes::ORGANIZATION);
    let default = view.default_organization(user.profile.id, session.session.organization)?;
    let selection = match (named(view, request, client)?, default) {
        (Some(id), _) => apply_rules(view, id, user, session, true)?,
        (None, Some(id)) if is_used || view.manages(id, user.profile.email())? => {
            apply_rules(view, id, user, session, false)?
        }
        // Invariant: if the client does not use the organization, its rules can only remove it from the
        // result, and never stop the login. Otherwise an owner could lock a guest out of unrelated clients.
        (None, Some(id))
            if request.access.has(scopes::GROUPS)
                && access::authorize(view, id, session, None).is_ok() =>
        {
            Selection::Done(view.get::<Organization>(id)?.map(Box::new))
        }
        (None, None) if is_used => offer_choice(view, user.profile.id)?,
        (None, _) => Selection::Done(None),
    };
    match selection {
        Selection::Done(organization) => Ok(ControlFlow::Continue(organization)),
        Selection::Needs(step) => Ok(ControlFlow::Break(Step::Organization(step))),
        Selection::NeedsLogin => Ok(ControlFlow::Break(Step::Login)),
        Selection::IpNotAllowed => {
            Err(denied("The organization does not allow the user's IP address"))
        }
        Selection::NoMember => Err(no_member()),
    }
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

/// The error is the same for an unknown organization.
fn no_member() -> OAuthError {
    denied("The user is no active member of the organization")
}

fn denied(reason: &'static str) -> OAuthError {
    OAuthError::new(ErrorCode::AccessDenied, reason)
}
