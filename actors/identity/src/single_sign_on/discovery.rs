//! The connections that pages offer to visitors and members.

use std::net::IpAddr;

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_base::ids::ConnectionId;
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;

use super::Connections;

impl Connections<'_> {
    /// Lists the enabled connections of the caller's organizations, each with the name of its organization.
    pub async fn list_of_member(
        self,
        caller: &SessionCaller,
    ) -> Result<Vec<(ConnectionId, String)>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let mut found = Vec::new();
        for (organization, member) in view.organizations_of(caller.user())? {
            if !member.is_suspended && !view.is_hidden(&member)? {
                let connections = view.connections_of(organization.id)?.into_iter();
                let enabled = connections.filter(|connection| connection.is_enabled);
                found.extend(enabled.map(|connection| (connection.id, organization.name.clone())));
            }
        }
        Ok(found)
    }

    /// Returns the name of a connection's organization, if its `ssoRequired` rejects the caller's session.
    pub async fn required_by(
        self,
        id: ConnectionId,
        caller: &SessionCaller,
        address: IpAddr,
    ) -> Result<Option<String>, RequestError> {
        let Some(connection) = self.find(id).await? else { return Ok(None) };
        match caller.organization(Some(connection.organization), Some(address), None).await {
            Err(RequestError::Rejected(Rejection::SsoRequired, _)) => {
                let listed = self.list_of_member(caller).await?;
                Ok(listed.into_iter().find(|(one, _)| *one == id).map(|(_, name)| name))
            }
            Ok(_) | Err(RequestError::Rejected(..)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Lists the verified domains of the organization of a connection.
    pub(super) async fn verified_domains(
        self,
        connection: &Connection,
    ) -> Result<Vec<String>, RequestError> {
        let records = self.tenant.read().await?;
        let domains = self.tenant.view(&records).domains_of(connection.organization)?.into_iter();
        Ok(domains.filter(|one| one.verified.is_some()).map(|one| one.domain).collect())
    }

    /// Returns the name of an enabled connection for visitors: a verified domain. An owner could give the
    /// organization the name of any other provider.
    pub async fn public_name(self, id: ConnectionId) -> Result<Option<String>, RequestError> {
        let Some(connection) = self.find(id).await?.filter(|one| one.is_enabled) else {
            return Ok(None);
        };
        Ok(self.verified_domains(&connection).await?.into_iter().next())
    }

    /// True if an organization of the tenant has an enabled connection.
    pub async fn has_any(self) -> Result<bool, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).offers_single_sign_on()?)
    }
}
