//! Selection of the organization in which a request or a session acts.

use std::net::IpAddr;

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Organization, access};
use janua_state::identity::sessions::SelectOrganization;

use super::Organizations;

/// Header that selects an organization.
pub const SELECTOR: &str = "X-Organization-ID";

/// An access token without a refresh token.
#[derive(Debug, Clone)]
pub struct AccessToken {
    /// The token: a JWT.
    pub token: String,
    pub expires: Timestamp,
}

impl SessionCaller {
    /// Selects an organization in which the user may act from an address. A request need not name it if the session has
    /// selected one, or if the user is in exactly one.
    pub async fn organization(
        &self,
        named: Option<OrganizationId>,
        address: Option<IpAddr>,
        permission: Option<&Permission>,
    ) -> Result<OrganizationId, RequestError> {
        let records = self.tenant.0.shard.read().await?;
        let view = self.tenant.0.view(&records);
        let id = match named.or(self.active.restriction) {
            Some(id) => id,
            None => {
                match view.default_organization(self.user(), self.active.session.organization)? {
                    Some(id) => id,
                    None if view.rules_of(self.user())?.is_empty() => {
                        return Err(Rejection::OrganizationNotFound.into());
                    }
                    None => return Err(RequestError::missing(SELECTOR)),
                }
            }
        };
        access::authorize(&view, id, self.request_from(address), permission)?;
        Ok(id)
    }

    /// Returns the current request of the session.
    pub(crate) fn request_from(&self, address: Option<IpAddr>) -> SessionRequest<'_> {
        let now = self.tenant.0.node.clock.now();
        SessionRequest { session: &self.active.session, address, now }
    }
}

impl TenantRef {
    /// Selects an organization for a server, whose key is valid for all organizations of the tenant.
    pub async fn organization_for_server(
        &self,
        named: Option<OrganizationId>,
    ) -> Result<OrganizationId, RequestError> {
        let id = named.ok_or_else(|| RequestError::missing(SELECTOR))?;
        let records = self.0.shard.read().await?;
        let found = self.0.view(&records).get::<Organization>(id)?;
        found.map(|organization| organization.id).ok_or(Rejection::OrganizationNotFound.into())
    }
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
