//! Authority of administrators. An extension has their accounts, and registers them as [`Administrators`].
//!
//! Without that extension, no request is accepted as an administrator's.

use std::sync::Arc;

use futures::future::BoxFuture;
use janua_base::ids::{SessionId, TenantNumber};
use janua_base::rate::Rate;
use janua_base::secret::{Secret, SecretHash};
use janua_state::frame::administrator::{AdministratorId, Grant, Role, Roles};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;

use crate::error::RequestError;
use crate::runtime::{LocalNode, Runtime};
use crate::session::Usage;
use crate::settings::Settings;
use crate::tenant::TenantRef;

/// An administrator and their session, as of the current request.
#[derive(Debug, Clone)]
pub struct AdministratorCaller {
    pub id: AdministratorId,
    pub grants: Vec<Grant>,
    pub session: SessionId,
    /// Hash of the presented cookie.
    pub cookie: SecretHash,
    /// True within `console.fresh` after the last login or confirmation. Afterwards the session only reads.
    pub has_recent_login: bool,
    /// Rate limit of the session.
    pub rate: Rate,
}

impl AdministratorCaller {
    /// The roles that the grants give.
    pub fn roles(&self) -> Roles<'_> {
        Roles(&self.grants)
    }
}

/// Accounts and sessions of administrators. Each read is linearizable on any node, unless it names the replica.
pub trait Administrators: Send + Sync {
    /// Authenticates an administrator by the cookie.
    fn authenticate<'a>(
        &'a self,
        node: &'a Arc<LocalNode>,
        cookie: &'a Secret,
        usage: Usage,
    ) -> BoxFuture<'a, Result<AdministratorCaller, RequestError>>;

    /// True if this node's replica has a valid session for the cookie. It needs no quorum, and may miss a revocation.
    fn has_session_in_replica(&self, node: &LocalNode, cookie: &Secret) -> bool;

    /// Reads the grants of an administrator. Rejects a session that has ended.
    fn grants_of_session<'a>(
        &'a self,
        node: &'a Arc<LocalNode>,
        id: AdministratorId,
        session: SessionId,
    ) -> BoxFuture<'a, Result<Vec<Grant>, RequestError>>;

    /// Reads the grants of an administrator. A removed one has none.
    fn grants<'a>(
        &'a self,
        node: &'a Arc<LocalNode>,
        id: AdministratorId,
    ) -> BoxFuture<'a, Result<Vec<Grant>, RequestError>>;

    /// The email addresses of a tenant's admins, from this node's replica. Operators stand in while none can sign in.
    /// The contacts of the tenant `console` are therefore the operators.
    fn contacts(&self, tenant: &TenantRef) -> Result<Vec<String>, RequestError>;

    /// The URL of a tenant's page in the console.
    fn link(&self, tenant: &TenantRef, page: &str) -> String;

    /// Returns the settings of the tenant `console`. They follow the configuration, and no request changes them.
    fn tenant_settings(&self, defaults: &Settings) -> Settings;
}

impl Runtime {
    /// Returns the tenant `console`: the records of the cluster, with its audit log.
    ///
    /// Invariant: only this function returns that tenant; a lookup by id, key or token never finds it.
    /// Otherwise the endpoints for ordinary tenants could be used on the records of the cluster and its
    /// administrators.
    pub async fn cluster_tenant(&self) -> Result<TenantRef, RequestError> {
        let tenant = self.tenant_or_console(TenantNumber::CLUSTER).await?;
        tenant.ok_or_else(|| RequestError::unavailable("the console does not exist"))
    }
}

impl LocalNode {
    /// The registered accounts of administrators.
    pub fn administrators(&self) -> Result<&dyn Administrators, RequestError> {
        let found = self.extensions().iter().find_map(|extension| extension.administrators());
        found.ok_or_else(|| RequestError::unavailable("no extension registers administrators"))
    }

    /// Rejects an administrator whose session or role in a tenant has ended, for a read that continues after its request.
    pub(crate) async fn verify_administrator(
        self: &Arc<Self>,
        principal: Principal,
        tenant: TenantNumber,
    ) -> Result<(), RequestError> {
        let Principal::Administrator { id, session, .. } = principal else { return Ok(()) };
        let grants = self.administrators()?.grants_of_session(self, id, session).await?;
        // Every role may read.
        Roles(&grants).in_tenant(tenant).ok_or(Rejection::NotFound)?;
        Ok(())
    }

    /// Rejects a write of an administrator who has lost the role while the body of the request arrived.
    pub(crate) async fn require_role(
        self: &Arc<Self>,
        id: AdministratorId,
        role: Role,
        tenant: TenantNumber,
    ) -> Result<(), RequestError> {
        // The commands of the console read the role themselves.
        if tenant != TenantNumber::CLUSTER {
            let grants = self.administrators()?.grants(self, id).await?;
            if Roles(&grants).in_tenant(tenant) < Some(role) {
                return Err(Rejection::InsufficientPermissions.into());
            }
        }
        Ok(())
    }
}
