//! Selection of the organization in which a session acts.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_state::identity::sessions::SelectOrganization;

use super::Organizations;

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
        let context = context.by(caller).in_organization(organization);
        let selected = self.tenant.propose_with(&context, async {
            let ttl = self.tenant.settings().await?.tokens.access_ttl;
            PreparedCommand::new(&SelectOrganization { access: self.tenant.access_grant(ttl) })
        });
        let mut claims = selected.await?.reply;
        if let Some(presented) = caller.token_expires {
            claims.expires = claims.expires.min(presented);
        }
        let token = self.tenant.access_token(&claims, context.idempotency.is_some()).await?;
        Ok(AccessToken { token, expires: claims.expires })
    }
}
