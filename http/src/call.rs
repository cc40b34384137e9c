//! Request data that a handler receives.

use std::net::IpAddr;
use std::str::FromStr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::BoxFuture;
use http::header::USER_AGENT;
use http::{HeaderMap, HeaderName, HeaderValue};
use janua_actors::error::RequestError;
use janua_actors::request::administrators::AdministratorCaller;
use janua_actors::request::context::{ClientIdempotencyKey, Context, Operation};
use janua_actors::request::run::Run;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{OrganizationId, TenantId};
use janua_base::payer::Party;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_state::cluster::hosts::TenantHost;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{Command, Rejection};
use janua_state::identity::email_verification::AccountProof;
use parking_lot::Mutex;

use crate::app::{App, Listener};
use crate::caller::{self, Caller, Credential};
use crate::endpoint::router::Parameters;
use crate::error::{Code, Error};
use crate::limits::RateLimitSubject;
use crate::limits::callbacks::CallbackPermit;
use crate::limits::key::Network;
use crate::request::input::RawRequest;
use crate::request::lines::Chunks;
use crate::response::document::Document;
use crate::response::output::Response;

/// The header with a proof of work.
const PROOF: HeaderName = HeaderName::from_static("x-janua-proof");

/// A request that has passed the pipeline.
pub struct Call {
    /// The state of the HTTP layer.
    pub app: Arc<App>,
    /// The listener that received the request.
    pub listener: Listener,
    /// The verified caller.
    pub caller: Caller,
    /// The authorization for the operation that the request performs.
    pub authorization: Authorization,
    /// True for a `HEAD` request, which needs only the headers of the response.
    pub is_head: bool,
    /// The request's headers.
    pub headers: Arc<HeaderMap>,
    /// The tenant's host at which the client has sent the request; `None` after forwarding too.
    pub(crate) host: Option<Arc<TenantHost>>,
    /// The path parameters.
    pub parameters: Parameters,
    /// The query string, without the question mark.
    pub query: String,
    /// The client's address.
    pub client: IpAddr,
    /// True if that is the address of a server with a secret key.
    pub(crate) is_from_backend: bool,
    /// True if a page of any other site can have caused the request.
    pub(crate) is_foreign: bool,
    pub request_id: HeaderValue,
    /// Time until the rate limit permits a request, if this one has exceeded `Limit::Revocation`.
    pub(crate) limited_for: Option<Duration>,
    /// The body, for handlers that read it as a stream.
    pub(crate) chunks: Mutex<Option<Chunks>>,
    /// The `Idempotency-Key` of a `POST`, or the key that replaces it between nodes.
    pub idempotency: Option<ClientIdempotencyKey>,
    /// Cluster-wide unique id of the request, if there are several nodes.
    pub operation: Option<Operation>,
    /// The run of the request; `None` while the node starts.
    pub(crate) run: Option<Run>,
    /// True if the endpoint accepts impersonated sessions.
    pub(crate) allows_impersonation: bool,
    /// The tenant that the body or the URL names, set when the handler has resolved it. `None` if
    /// no tenant issued the secret in the request.
    pub(crate) named: Arc<OnceLock<Option<TenantRef>>>,
}

impl Call {
    /// Returns the parts from which the input of the handler is decoded.
    pub fn raw(&self) -> RawRequest<'_> {
        RawRequest {
            query: &self.query,
            headers: &self.headers,
            settings: &self.app.settings,
            chunks: &self.chunks,
        }
    }

    /// Parses a path parameter. A malformed value results in 404.
    pub fn parameter<T: FromStr>(&self, name: &str) -> Result<T, Error> {
        let text = self.parameters.get(name).ok_or_else(Error::not_found)?;
        text.parse().map_err(|_| Error::not_found())
    }

    /// Returns the entity tags in a conditional header; `None` if the request has no such header.
    pub fn entity_tags(&self, name: &HeaderName) -> Option<Vec<String>> {
        self.headers.get(name)?;
        let values = self.headers.get_all(name).iter().filter_map(|value| value.to_str().ok());
        Some(values.flat_map(|value| value.split(',')).map(|tag| tag.trim().to_owned()).collect())
    }

    /// Returns the context of the request for the actors.
    pub fn context(&self) -> Context {
        // Some applications send their name in UTF-8.
        let text = |value: &HeaderValue| String::from_utf8_lossy(value.as_bytes()).into_owned();
        Context {
            authorization: self.authorization.clone(),
            request: self.request_id.to_str().ok().and_then(|id| id.parse().ok()),
            ip: Some(self.client),
            has_backend_address: self.is_from_backend || self.caller.lacks_visitor_address,
            user_agent: self.headers.get(USER_AGENT).map(text),
            languages: crate::browser::language::accepted(&self.headers)
                .into_iter()
                .map(Into::into)
                .collect(),
            idempotency: self.idempotency.clone(),
            is_from_server: self.authorization.principal.is_server()
                || self.caller.api_key.as_ref().is_some_and(|key| key.is_secret()),
            proof_of_work: self.headers.get(PROOF).map(text),
            operation: self.operation,
            run: self.run.clone(),
            hosted_login: None,
            device_token: None,
            account_proof: AccountProof::default(),
            exceeds_rate_limit: self.limited_for.is_some(),
            is_admitted: false,
        }
    }

    /// Proposes a command to the tenant of the request. A command that needs more than the values of the request
    /// belongs in a use case.
    pub async fn propose<C: Command>(&self, command: C) -> Result<C::Reply, Error> {
        Ok(self.tenant()?.propose(&self.context(), command).await?)
    }

    /// Returns the context of a login with the `deviceToken` of its request.
    pub fn login_context(&self, device_token: Option<&str>) -> Context {
        Context { device_token: device_token.map(SecretHash::of), ..self.context() }
    }

    /// Returns the context of a request with a mailed token. A valid access token beside it proves its account.
    pub async fn mailed_context(&self, device_token: Option<&str>) -> Result<Context, Error> {
        let account_proof = match self.authenticate().await {
            Ok(Some(caller)) => AccountProof::of_session(caller.user(), caller.session()),
            Ok(None) | Err(RequestError::Rejected(..)) => AccountProof::default(),
            Err(error) => return Err(error.into()),
        };
        Ok(Context { account_proof, ..self.login_context(device_token) })
    }

    /// Returns the party that pays for the work of the request, with its parent.
    ///
    /// Decision: a request with a secret key is not charged to its IP address, unless it names that of a
    /// visitor. A backend sends the requests of all its users, who would otherwise share the budget of one IP
    /// address.
    pub(crate) fn payer(&self) -> (Party, Option<Party>) {
        let network = (!self.is_from_backend).then(|| Party::Network(Network::of(self.client)));
        match self.authorization.principal {
            Principal::Anonymous => {
                (network.unwrap_or(Party::Backend), network.filter(|_| self.is_foreign))
            }
            Principal::User { user, .. } => {
                (Party::User(user), network.filter(|_| !self.caller.lacks_visitor_address))
            }
            principal if principal.is_server() => (Party::Backend, None),
            _ => {
                (self.authorization.organization.map_or(Party::Backend, Party::Organization), None)
            }
        }
    }

    /// Returns the tenant of the request.
    pub fn tenant(&self) -> Result<&TenantRef, Error> {
        self.caller.tenant()
    }

    /// Returns the base URL of the request's tenant. For an endpoint without a tenant, the host selects it.
    pub fn base_url(&self) -> String {
        match &self.caller.tenant {
            Some(tenant) => tenant.urls().base.clone(),
            None => self.app.base_url_at(self.host.as_ref()).into(),
        }
    }

    /// Responds with a document that contains the cluster's URL. At a tenant's host, it has the tenant's instead.
    pub fn respond_at_host(&self, document: &Document) -> Response {
        match &self.host {
            Some(host) => {
                document.respond_with_url(&self.headers, self.app.base_url_at(None), &host.url)
            }
            None => document.respond(&self.headers),
        }
    }

    /// Waits until the callback for a provider may run. The error is 429 if its network has failed too often.
    pub async fn admit_callback(
        &self,
        tenant: &TenantRef,
        provider: &str,
    ) -> Result<CallbackPermit<'_>, Error> {
        let anonymous = RateLimitSubject::anonymous(tenant.number().0, Network::of(self.client));
        let subject = RateLimitSubject { is_foreign: self.is_foreign, ..anonymous };
        CallbackPermit::acquire(&self.app.limits, subject, provider).await
    }

    /// Rejects a request that has exceeded `Limit::Revocation`, for work that is no revocation.
    pub fn require_within_limit(&self) -> Result<(), Error> {
        self.limited_for.map_or(Ok(()), |wait| Err(Error::rate_limited(wait)))
    }

    /// Returns the organization of a request to an endpoint with `Access::Organization`.
    pub fn organization(&self) -> Result<OrganizationId, Error> {
        self.authorization.organization.ok_or_else(|| Code::OrganizationNotFound.into())
    }

    /// Returns the tenant that issued a secret. A request with a secret need not name its tenant.
    /// If it names one, the secret is valid only in that tenant.
    pub fn tenant_of<'a>(
        &'a self,
        secret: &'a Secret,
        purpose: Purpose,
    ) -> BoxFuture<'a, Result<TenantRef, Error>> {
        Box::pin(async move {
            if self.caller.named_tenant {
                return self.tenant().cloned();
            }
            let issuer =
                self.app.runtime()?.issuer(secret, purpose, self.idempotency.as_ref()).await?;
            self.named.set(issuer.clone()).ok();
            let issuer = issuer.ok_or_else(Error::invalid_token)?;
            self.caller.require_active(&issuer).await.map(|()| issuer)
        })
    }

    /// Returns the tenant of a browser navigation, which cannot send headers. The URL contains the
    /// id or slug instead.
    pub fn tenant_by<'a>(&'a self, id: Option<&'a str>) -> BoxFuture<'a, Result<TenantRef, Error>> {
        Box::pin(async move {
            let Some(id) = id else { return self.tenant().cloned() };
            let id: TenantId = id.parse().map_err(|_| Error::not_found())?;
            if self.caller.named_tenant {
                let tenant = self.tenant()?;
                caller::require_same_tenant(tenant, [Some(&id)]).await?;
                return Ok(tenant.clone());
            }
            let found = self.app.tenant(&id).await?;
            self.named.set(Some(found.clone())).ok();
            self.caller.require_active(&found).await.map(|()| found)
        })
    }

    /// Returns the session of the access token in a request to a public endpoint, if the token is
    /// valid. An impersonated session proves nothing about its user, so it is never returned.
    pub async fn optional_session(&self) -> Result<Option<SessionCaller>, Error> {
        match self.authenticate().await {
            Err(RequestError::Rejected(
                Rejection::InvalidToken | Rejection::SessionExpired | Rejection::SessionRevoked,
                _,
            )) => Ok(None),
            authenticated => {
                Ok(authenticated?.filter(|caller| !caller.active.session.is_impersonated()))
            }
        }
    }

    /// Returns the session of the access token in a request to a public endpoint; `None` if there is
    /// no token.
    pub fn authenticate(&self) -> BoxFuture<'_, Result<Option<SessionCaller>, RequestError>> {
        Box::pin(async move {
            let caller = if self.listener == Listener::Embedded
                && let Credential::Session(caller) = &self.caller.credential
            {
                caller.clone()
            } else {
                let Some(token) = caller::access_token(&self.headers) else { return Ok(None) };
                let runtime =
                    self.app.runtime().map_err(|_| RequestError::unavailable("starting"))?;
                runtime.authenticate(token).await?
            };
            self.admit(&caller)?;
            Ok(Some(caller))
        })
    }

    /// Applies the allow-list of impersonation to a session that the handler of a public endpoint has authenticated.
    pub fn admit(&self, caller: &SessionCaller) -> Result<(), Rejection> {
        let is_allowed = self.allows_impersonation || !caller.active.session.is_impersonated();
        if is_allowed { Ok(()) } else { Err(Rejection::ImpersonationNotAllowed) }
    }

    /// Returns the administrator. There is one on every endpoint with `Access::Administrator`.
    pub fn administrator(&self) -> Result<&AdministratorCaller, Error> {
        match &self.caller.credential {
            Credential::Administrator(administrator) => Ok(administrator),
            _ => Err(Error::authentication_required()),
        }
    }

    /// Returns the session of the caller. It exists on every endpoint with `Access::Session`.
    pub fn session(&self) -> Result<&SessionCaller, Error> {
        match &self.caller.credential {
            Credential::Session(session) => Ok(session),
            _ => Err(Error::authentication_required()),
        }
    }
}
