//! Lookups that recognize a login through a connection, before its request is counted.

use janua_base::email::EmailAddress;
use janua_base::ids::ConnectionId;
use janua_base::secret::{Purpose, Secret};
use janua_state::features::upstream::LoginCode;
use janua_state::frame::one_time_token::OneTimeToken;
use janua_state::frame::view::View;
use janua_state::identity::sessions::{Login, SessionTransfer};
use janua_state::identity::single_sign_on::Discovery;

use crate::error::RequestError;
use crate::runtime::Runtime;
use crate::tenant::TenantRef;

impl TenantRef {
    /// Finds the connection for an email address. The result depends only on the domain.
    pub async fn discover(&self, email: &EmailAddress) -> Result<Option<Discovery>, RequestError> {
        let records = self.read().await?;
        Ok(self.view(&records).discover(email.as_str())?)
    }
}

impl Runtime {
    /// True if an unused code or temporary token continues a login through a connection.
    ///
    /// Decision: this reads the local replica, because the result selects the rate limit. A request that
    /// names no tenant is counted on the node that receives it, before it is forwarded to the leader.
    pub fn is_of_connection(&self, token: &Secret, purpose: Purpose) -> Result<bool, RequestError> {
        let Some(tenant) = token.tenant(purpose) else { return Ok(false) };
        let node = self.node();
        let Ok(records) = node.shards.of(tenant).follow() else { return Ok(false) };
        let found = View::new(&records, tenant).get::<OneTimeToken>(token.hash())?;
        let Some(found) = found.and_then(|found| found.unused(node.clock.now()).ok()) else {
            return Ok(false);
        };
        if let Some(transfer) = found.payload::<SessionTransfer>()? {
            return Ok(transfer.connection.is_some());
        }
        let provider = match found.payload::<LoginCode>()? {
            Some(code) => code.login.provider,
            None => found.payload::<Login>()?.and_then(|login| login.provider),
        };
        Ok(provider.is_some_and(|name| name.parse::<ConnectionId>().is_ok()))
    }
}
