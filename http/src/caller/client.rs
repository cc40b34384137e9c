//! Clients of protocols: callers with a credential that only their protocol can verify.

use std::any::Any;
use std::sync::Arc;

use futures::future::BoxFuture;
use http::HeaderMap;
use janua_actors::error::VerifiedCredentials;
use janua_actors::session::Usage;
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_state::frame::authorization::Principal;

use super::{Caller, Claims, Credential};
use crate::app::App;
use crate::endpoint::Endpoint;
use crate::error::Error;
use crate::limits::key::{Key, Network};
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// A client that a protocol has authenticated.
pub trait Client: Any + Send + Sync {
    /// Returns the name of the client in idempotency records. It is unique across protocols.
    fn name(&self) -> String;

    /// Returns the key for which the rate limits count the client's requests from a network.
    fn rate_limit_key(&self, network: Network) -> Key;

    /// Returns the principal of the client's operations.
    fn principal(&self) -> Principal;

    /// Returns the only organization in which the client may act, if it belongs to one.
    fn organization(&self) -> Option<OrganizationId> {
        None
    }

    /// Receives the result of a handler. The response is sent when the returned future completes.
    fn observe(
        &self,
        _request: &RequestHead,
        _result: Result<&Response, &Error>,
    ) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}

/// A request that a protocol authenticates.
pub struct ClientRequest<'a> {
    /// The state of the HTTP layer.
    pub app: &'a App,
    pub endpoint: &'a Endpoint,
    pub headers: &'a HeaderMap,
    /// The body; empty unless the protocol has credentials in it.
    pub body: &'a [u8],
    /// The bearer token, the API key and the tenant in the headers.
    pub claims: Claims<'a>,
    pub(super) credentials: VerifiedCredentials,
    pub(super) admitted: bool,
}

impl<'a> ClientRequest<'a> {
    /// Authenticates the request by its access token or API key, if it has one.
    pub fn authenticate_without_client(self) -> BoxFuture<'a, Result<Caller, Error>> {
        Box::pin(async move {
            match self.claims.bearer {
                Some(token) => {
                    super::session(self.app, &self.claims, token, self.credentials, Usage::Activity)
                        .await
                }
                None => super::anonymous(self.app, &self.claims, self.admitted).await,
            }
        })
    }

    /// Returns the tenant that the headers name, or else the default tenant. It serves credentials
    /// that do not identify their tenant.
    pub async fn tenant(&self) -> Result<TenantRef, Error> {
        super::anonymous(self.app, &self.claims, self.admitted).await?.tenant().cloned()
    }

    /// Returns the caller for a client whose credential the protocol has verified.
    pub async fn accept(
        &self,
        tenant: TenantRef,
        client: Arc<dyn Client>,
    ) -> Result<Caller, Error> {
        super::require_same_tenant(&tenant, [self.claims.tenant.as_ref()]).await?;
        let tenant = Some(tenant);
        let credential = Credential::Client(client);
        Ok(Caller { tenant, named_tenant: true, credential, ..Caller::without_credentials() })
    }
}
