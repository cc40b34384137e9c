//! The current rights of a session, for an application that holds its access token or its refresh token.

use std::net::IpAddr;

use janua_base::dependencies;
use janua_base::ids::OrganizationId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::Organization;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::sessions::{Claims, LogOut, Session, TokenUse};

use super::Usage;
use crate::error::RequestError;
use crate::proposal::PreparedCommand;
use crate::request::context::Context;
use crate::runtime::SessionCaller;
use crate::tenant::TenantRef;

/// The rights that a refresh would give to a session.
pub struct PresentRights {
    /// The organization in which the session acts.
    pub organization: Option<Organization>,
    /// A token with these rights, if the presented one has others.
    pub access_token: Option<String>,
}

/// All rights of a session in one organization, with a token for them.
pub struct SessionRights {
    /// The organization in which the session acts.
    pub organization: Option<Organization>,
    /// The permissions in that organization, also if they are too long for the token.
    pub permissions: Vec<Permission>,
    pub access_token: String,
    /// Expiry of the access token.
    pub expires: Timestamp,
}

impl TenantRef {
    /// Authenticates the session of a refresh token for an authenticated server, and rotates nothing.
    ///
    /// Decision: the token is not rotated, because the server also authenticates with its own credential. RFC
    /// 9700 §4.14.2 requires rotation only for public clients.
    ///
    /// # Errors
    /// `TokenUsed` as for a refresh, which also ends the session, and the rejections of an ended session.
    pub async fn authenticate_refresh_token(
        &self,
        context: &Context,
        token: &Secret,
    ) -> Result<SessionCaller, RequestError> {
        let token = self.refresh_token(token)?.presented();
        let now = self.node().clock.now();
        let stored = self.view(&self.read().await?).session_of_token(&token)?;
        if stored.token_use(&token, None, now) == TokenUse::Reused {
            // A server may only check for an hour, while a thief refreshes. A logout with this token records the reuse.
            let log_out = async {
                Ok(PreparedCommand::new(&LogOut { token: Some(token) })?.sent_by(token.user))
            };
            Box::pin(self.propose_with(&context.for_step(), log_out)).await?;
            return Err(Rejection::TokenUsed.into());
        }
        let active = self.check(token.user, token.session, Usage::Activity).await?;
        Ok(SessionCaller { tenant: self.clone(), active, token_expires: None })
    }

    /// Reads the claims that a refresh from this IP address would give, and the organization that they name.
    async fn present_claims(
        &self,
        session: &Session,
        address: IpAddr,
        expires: Timestamp,
    ) -> Result<(Claims, Option<Organization>), RequestError> {
        let records = self.read().await?;
        let view = self.view(&records);
        let clock = &self.node().clock;
        let request = SessionRequest { session, address: Some(address), now: clock.now() };
        session.require_login_rules(&view, request.now)?;
        let claims = Claims::until(&view, request, expires, clock.random())?;
        let organization = claims.organization.map(|id| view.get::<Organization>(id));
        Ok((claims, organization.transpose()?.flatten()))
    }
}

impl SessionCaller {
    /// Returns all rights of the session for a request from this IP address.
    ///
    /// Invariant: with a `named` organization, the result has the rights in that organization or in none,
    /// never in a fallback. The application selects its data by `named`, so an owner of another organization
    /// would otherwise act as an owner of this one.
    ///
    /// Invariant: the new token expires no later than a presented access token. Otherwise its thief could renew it for ever.
    ///
    /// # Errors
    /// Those of [`Self::present_rights`].
    pub async fn rights(
        &self,
        named: Option<OrganizationId>,
        address: IpAddr,
    ) -> Result<SessionRights, RequestError> {
        let tenant = &self.tenant;
        let mut session = self.active.session.clone();
        if named.is_some() {
            if self.active.restriction.is_some() && self.active.restriction != named {
                return Err(Rejection::RestrictedSession.into());
            }
            (session.organization, session.is_personal) = (named, false);
        }
        let now = tenant.node().clock.now();
        let expires = now.after_ms(tenant.settings().await?.tokens.access_ttl * 1000);
        let expires = self.token_expires.map_or(expires, |presented| presented.min(expires));
        let (mut claims, mut organization) =
            tenant.present_claims(&session, address, expires).await?;
        if named.is_some() && claims.organization != named {
            session.is_personal = true;
            (claims, organization) = tenant.present_claims(&session, address, expires).await?;
        }
        let permissions =
            claims.grants.expand(&tenant.view(&tenant.read().await?).known_permissions()?);
        let access_token = tenant.access_token(&claims, false).await?;
        Ok(SessionRights { organization, permissions, access_token, expires: claims.expires })
    }

    /// Compares the caller's access token with the one that a refresh from this IP address would issue.
    ///
    /// Invariant: a replacement expires no later than the presented token. Otherwise the thief of an access
    /// token could keep extending it without the refresh token.
    ///
    /// Decision: a replacement does not rotate the refresh token. A rotation is a write, so replicas could
    /// not answer this request, and it would make the session's older cookies invalid.
    ///
    /// # Errors
    /// The rejections of a refresh by the rules for logins, and by those of a restricted session's organization.
    pub async fn present_rights(
        &self,
        token: &str,
        address: IpAddr,
    ) -> Result<PresentRights, RequestError> {
        let tenant = &self.tenant;
        let session = &self.active.session;
        let expires = self.token_expires.ok_or(Rejection::InvalidToken)?;
        let (claims, organization) = tenant.present_claims(session, address, expires).await?;
        if tenant.has_claims(token, &claims).await? {
            return Ok(PresentRights { organization, access_token: None });
        }
        // The cache of checks contains no credential.
        dependencies::forbid_reuse();
        let access_token = Some(tenant.access_token(&claims, false).await?);
        Ok(PresentRights { organization, access_token })
    }
}
