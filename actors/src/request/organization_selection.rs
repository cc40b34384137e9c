//! Selection of the organization in which a request acts.

use std::net::IpAddr;

use janua_base::ids::OrganizationId;
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permission;
use janua_state::identity::organizations::access::SessionRequest;
use janua_state::identity::organizations::{Organization, access};

use crate::error::RequestError;
use crate::runtime::SessionCaller;
use crate::tenant::TenantRef;

/// Header that selects an organization.
pub const SELECTOR: &str = "X-Organization-ID";

impl SessionCaller {
    /// Selects an organization in which the user may act from an address. A request need not name it if the session has
    /// selected one, or if the user is in exactly one.
    pub async fn organization(
        &self,
        named: Option<OrganizationId>,
        address: Option<IpAddr>,
        permission: Option<&Permission>,
    ) -> Result<OrganizationId, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.0.view(&records);
        let id = match named.or(self.active.restriction) {
            Some(id) => id,
            None => {
                match view.default_organization(self.user(), self.active.session.organization)? {
                    Some(id) => id,
                    None if view.rules_of(self.user())?.is_empty() => {
                        return Err(Rejection::OrganizationNotFound.into());
                    }
                    None => return Err(Rejection::OrganizationRequired.into()),
                }
            }
        };
        access::authorize(&view, id, self.request_from(address), permission)?;
        Ok(id)
    }

    /// Returns the current request of the session.
    pub fn request_from(&self, address: Option<IpAddr>) -> SessionRequest<'_> {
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
        let id = named.ok_or(Rejection::OrganizationRequired)?;
        let records = self.read().await?;
        let found = self.0.view(&records).get::<Organization>(id)?;
        found.map(|organization| organization.id).ok_or(Rejection::OrganizationNotFound.into())
    }
}
