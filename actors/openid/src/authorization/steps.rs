//! The conditions of an authorization, in the order in which the user meets them.
//!
//! Invariant: every page of a request checks all conditions again, against the current session. Otherwise a
//! user could skip a step, such as the second factor, by opening the URL of a later page.

use std::net::IpAddr;
use std::ops::ControlFlow;

use janua_actors::runtime::SessionCaller;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_identity::organizations::steps::OrganizationStep;
use janua_openid_state::{AccessReason, Client, Grant};
use janua_services::upstream::LoginDemand;
use janua_state::identity::applications::AccessStep;
use janua_state::identity::organizations::Organization;
use janua_state::identity::organizations::access::SessionRequest;

use super::{AuthorizationRequest, organization, rule};
use crate::{ErrorCode, OAuthError, Provider};

/// The next step of a request.
#[derive(Debug)]
pub enum Step {
    /// The user must sign in again.
    Login,
    /// The client does not admit the user, or needs a factor or a verified email address.
    Access(AccessStep),
    /// The user must select an organization, or meet its rules.
    Organization(OrganizationStep),
    /// The user must allow the access, in this organization.
    Consent(Option<Box<Organization>>),
    /// The user must allow the access before the client receives this error.
    ConsentBeforeError(OAuthError),
    /// The user lacks the value by which a SAML application identifies users.
    MissingNameId,
    /// The SAML attribute with this name is too large, or has a character that XML cannot carry.
    UnsendableAttribute(String),
    /// No page is necessary.
    Ready(Option<OrganizationId>),
}

impl Step {
    /// Returns the error of a request with `prompt=none`; `None` if the step needs no page.
    pub fn error_without_page(&self) -> Option<OAuthError> {
        let (code, reason) = match self {
            Self::Ready(_) => return None,
            Self::Access(AccessStep::Denied(_))
            | Self::MissingNameId
            | Self::UnsendableAttribute(_) => {
                return Some(OAuthError::new(
                    ErrorCode::AccessDenied,
                    "The user has no access to this client",
                ));
            }
            Self::Access(AccessStep::SetUpFactor | AccessStep::SetUpPasskey) => {
                (ErrorCode::InteractionRequired, "The user must set up a second factor")
            }
            Self::Login | Self::Access(AccessStep::UseSecondFactor | AccessStep::UsePasskey) => {
                (ErrorCode::LoginRequired, "The user must sign in")
            }
            Self::Consent(_) | Self::ConsentBeforeError(_) => {
                (ErrorCode::ConsentRequired, "The user must give consent")
            }
            Self::Organization(OrganizationStep::Select(_)) => {
                (ErrorCode::InteractionRequired, "The user must select an organization")
            }
            Self::Organization(_) => {
                (ErrorCode::InteractionRequired, "The organization requires another login method")
            }
            Self::Access(AccessStep::VerifyEmail) => {
                (ErrorCode::InteractionRequired, "The user must verify the email address")
            }
        };
        Some(OAuthError::new(code, format!("{reason}; repeat the request without prompt=none")))
    }
}

impl Provider {
    /// Returns the first condition of a request that the browser's session does not meet.
    pub async fn next_step(
        &self,
        request: &AuthorizationRequest,
        client: &Client,
        caller: &SessionCaller,
        address: IpAddr,
    ) -> Result<Step, OAuthError> {
        let active = &caller.active;
        let now = self.now();
        if needs_login(request, caller, now)? {
            return Ok(Step::Login);
        }
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let session = SessionRequest { session: &active.session, address: Some(address), now };
        let diagnosis =
            client.diagnose(&view, &active.user, Some((&active.session, Some(address))))?;
        match rule::step(&view, request, client, (&active.user, &active.session), &diagnosis)? {
            Some(AccessStep::UseSecondFactor) => return Ok(Step::Login),
            Some(step) => return Ok(Step::Access(step)),
            None => {}
        }
        let selection = organization::select(&view, request, client, &active.user, session);
        let grant = view.get::<Grant>((caller.user(), client.id))?;
        let is_granted = grant.is_some_and(|grant| match &selection {
            Ok(ControlFlow::Continue(selected)) => {
                grant.covers(&request.access, selected.as_ref().map(|it| it.id))
            }
            // The consent for one organization reveals nothing about the membership in another.
            _ if client.is_self_registered() => organization::named(&view, request, client)
                .is_ok_and(|named| grant.covers(&request.access, named)),
            _ => grant.covers(&request.access, None),
        });
        let needs_consent = needs_consent(request, client, is_granted);
        // Invariant: with `prompt=none`, missing consent is reported before any error about the organization.
        // Otherwise a client could name organizations, and learn from the error which ones the user belongs
        // to.
        if request.prompt.none
            && needs_consent
            && let Some(error) = Step::Consent(None).error_without_page()
        {
            return Err(error);
        }
        if active.restriction.is_some_and(|only| client.settings.organization != Some(only)) {
            let reason = "The session of a guest authorizes only the clients of its organization";
            return Err(OAuthError::new(ErrorCode::AccessDenied, reason));
        }
        let organization = match selection {
            Ok(ControlFlow::Continue(organization)) => organization,
            Ok(ControlFlow::Break(step)) => return Ok(step),
            // Invariant: a self-registered client receives this error only after the consent page. Anybody
            // can register one, and could otherwise test whether a visitor is a member of an organization.
            Err(error @ OAuthError::Rejected(..))
                if needs_consent && client.is_self_registered() =>
            {
                return Ok(Step::ConsentBeforeError(error));
            }
            Err(error) => return Err(error),
        };
        if diagnosis.refusals.contains(&AccessReason::EmailNotVerified) {
            return Ok(Step::Access(AccessStep::VerifyEmail));
        }
        if needs_consent {
            return Ok(Step::Consent(organization));
        }
        Ok(Step::Ready(organization.map(|organization| organization.id)))
    }
}

fn needs_consent(request: &AuthorizationRequest, client: &Client, is_granted: bool) -> bool {
    // Anybody can send a user the code of a device.
    let Some(callback) = request.callback() else { return true };
    if client.settings.is_first_party {
        return false;
    }
    // Any program on the user's device can receive such a redirect (RFC 8252 §8.6). The code goes only to the URI
    // of this request, so the client's other URIs do not matter.
    let can_be_impersonated = client.is_public() && !callback.redirect_uri.starts_with("https:");
    request.prompt.consent || can_be_impersonated || !is_granted
}

fn needs_login(
    request: &AuthorizationRequest,
    caller: &SessionCaller,
    now: Timestamp,
) -> Result<bool, OAuthError> {
    let required = &request.login;
    let session = &caller.active.session;
    let is_new = session.authenticated > request.started;
    if required.user.is_some_and(|user| user != session.user) {
        let reason = "Another user than that of id_token_hint has signed in";
        return if is_new {
            Err(OAuthError::new(ErrorCode::LoginRequired, reason))
        } else {
            Ok(true)
        };
    }
    let is_too_old = required.max_age.is_some_and(|max| now.since(session.auth_time) >= max);
    // The browser may have reached the upstream provider without the demand for a new login.
    let is_repeated = is_new && !LoginDemand(request.started).is_ignored(Some(session.auth_time));
    Ok(is_too_old && !is_repeated)
}
