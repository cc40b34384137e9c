//! Selection of the organization in which a session acts.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::view::View;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Organization, access};
use janua_state::identity::sessions::{Claims, SelectOrganization};

use super::steps::visible_organizations;
use super::{MembershipInfo, Organizations};

/// The relation of a session to its selected organization.
#[derive(Debug)]
pub enum Standing {
    /// The session acts in this organization.
    Member(Box<Organization>, MembershipInfo),
    /// A rule of this organization rejects the session, such as `mfaRequired`.
    Rejected(OrganizationId, Rejection),
    /// The user must create, join or select an organization.
    Unselected,
    /// The organization does not admit the session, and the session can act in no other.
    Excluded,
    /// A rule for logins rejects the session, as it would reject a refresh. Only its logout remains.
    LoginRejected,
}

/// An access token without a refresh token.
#[derive(Debug, Clone)]
pub struct AccessToken {
    /// The token: a JWT.
    pub token: String,
    pub expires: Timestamp,
}

impl Organizations<'_> {
    /// Selects the organization in which the caller's session acts from now on. Returns an access token for it.
    ///
    /// Invariant: the new token does not outlive the presented one. A thief could otherwise renew it without a refresh.
    pub async fn switch(
        self,
        context: &Context,
        caller: &SessionCaller,
        organization: OrganizationId,
    ) -> Result<AccessToken, RequestError> {
        let mut claims = self.select(&context.by(caller), organization).await?;
        if let Some(presented) = caller.token_expires {
            claims.expires = claims.expires.min(presented);
        }
        let token = self.tenant.access_token(&claims, context.idempotency.is_some()).await?;
        Ok(AccessToken { token, expires: claims.expires })
    }

    /// Selects the organization in which the session of `context` acts from now on.
    pub async fn select(
        self,
        context: &Context,
        organization: OrganizationId,
    ) -> Result<Claims, RequestError> {
        let context = context.in_organization(organization);
        let selected = self.tenant.propose_with(&context, async {
            let ttl = self.tenant.settings().await?.tokens.access_ttl;
            PreparedCommand::new(&SelectOrganization { access: self.tenant.access_grant(ttl) })
        });
        Ok(selected.await?.reply)
    }

    /// Returns the current rights of a session in the organization that its access token has `named`, else in its
    /// selected one.
    ///
    /// Invariant: a session never moves to another organization by itself. A user's only organization is
    /// therefore stored as the selection at its first use. Otherwise a user who loses that membership and
    /// gains another would continue in the other one without choosing it.
    pub async fn standing(
        self,
        context: &Context,
        caller: &SessionCaller,
        named: Option<OrganizationId>,
    ) -> Result<Standing, RequestError> {
        let standing = {
            let records = self.tenant.read().await?;
            let request = caller.request_from(context.ip);
            read_standing(&self.tenant.view(&records), request, caller.active.restriction, named)?
        };
        if let Standing::Member(organization, _) = &standing
            && named.is_none()
            && caller.active.session.organization.is_none()
        {
            match Box::pin(self.select(&context.for_step().by(caller), organization.id)).await {
                Ok(_) => {}
                Err(RequestError::Rejected(..)) => return Ok(Standing::Unselected),
                Err(error) => return Err(error),
            }
        }
        Ok(standing)
    }
}

fn read_standing(
    view: &View<'_>,
    request: SessionRequest<'_>,
    restriction: Option<OrganizationId>,
    named: Option<OrganizationId>,
) -> Result<Standing, ApplyError> {
    let session = request.session;
    match session.require_login_rules(view, request.now) {
        Err(ApplyError::Rejected(_)) => return Ok(Standing::LoginRejected),
        checked => checked?,
    }
    let selected = view
        .default_organization(session.user, session.organization)?
        .filter(|id| !session.is_personal && session.organization.is_none_or(|own| own == *id));
    let Some(id) = restriction.or(named).or(selected) else { return Ok(Standing::Unselected) };
    match access::authorize(view, id, request, None) {
        Ok(member) => {
            let organization =
                view.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?;
            let membership = MembershipInfo::new(view, &member, &view.known_permissions()?)?;
            Ok(Standing::Member(Box::new(organization), membership))
        }
        Err(ApplyError::Rejected(
            rule @ (Rejection::MfaRequired
            | Rejection::SsoRequired
            | Rejection::SessionTimedOut
            | Rejection::IpNotAllowed),
        )) => Ok(Standing::Rejected(id, rule)),
        Err(ApplyError::Rejected(_)) if restriction.is_some() => Ok(Standing::Excluded),
        Err(ApplyError::Rejected(_)) => {
            let has_other = visible_organizations(view, session.user)?.iter().any(|it| it.id != id);
            Ok(if has_other { Standing::Unselected } else { Standing::Excluded })
        }
        Err(error) => Err(error),
    }
}
