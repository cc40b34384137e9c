//! The present rights of a session, for an application that reads them from its access token.

use std::net::IpAddr;

use janua_base::dependencies;
use janua_state::frame::command::Rejection;
use janua_state::identity::organizations::Organization;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::sessions::Claims;

use crate::error::RequestError;
use crate::runtime::SessionCaller;

/// The rights that a refresh would give to a session.
pub struct PresentRights {
    /// The organization in which the session acts.
    pub organization: Option<Organization>,
    /// A token with these rights, if the presented one has others.
    pub access_token: Option<String>,
}

impl SessionCaller {
    /// Compares the caller's access token with the one that a refresh from this IP address would issue.
    ///
    /// Invariant: a replacement expires no later than the presented token. Only a refresh token extends access.
    ///
    /// Decision: a change does not rotate the refresh token. So replicas answer, and older cookies stay valid.
    ///
    /// # Errors
    /// The rejections of a refresh by the rules for logins, and by those of a restricted session's organization.
    pub async fn present_rights(
        &self,
        token: &str,
        address: IpAddr,
    ) -> Result<PresentRights, RequestError> {
        let (tenant, session) = (&self.tenant, &self.active.session);
        let expires = self.token_expires.ok_or(Rejection::InvalidToken)?;
        let (claims, organization) = {
            let records = tenant.read().await?;
            let (view, clock) = (tenant.view(&records), &tenant.node().clock);
            let request = SessionRequest { session, address: Some(address), now: clock.now() };
            session.require_login_rules(&view, request.now)?;
            let claims = Claims::until(&view, request, expires, clock.random())?;
            let organization = claims.organization.map(|id| view.get::<Organization>(id));
            (claims, organization.transpose()?.flatten())
        };
        if tenant.has_claims(token, &claims).await? {
            return Ok(PresentRights { organization, access_token: None });
        }
        // The cache of checks contains no credential.
        dependencies::forbid_reuse();
        let access_token = Some(tenant.access_token(&claims, false).await?);
        Ok(PresentRights { organization, access_token })
    }
}
