//! Authentication of requests: the caller and the tenant. The credentials come from the headers,
//! and the actors verify them.
//!
//! The API key names the tenant, else the access token, else `X-Tenant-ID`, else the configuration.
//! Sources that disagree are an error. Otherwise a proxy or a log could attribute the request to
//! another tenant than this server does.

mod browser;
mod claims;
mod client;
pub(crate) mod console;
mod embedded;
mod operator;

use std::sync::Arc;
use std::time::Duration;

use http::HeaderMap;
use http::header::AUTHORIZATION;
use janua_actors::error::{RequestError, VerifiedCredentials};
use janua_actors::request::administrators::AdministratorCaller;
use janua_actors::request::api_keys::ApiKeyCaller;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::Usage;
use janua_actors::settings::Settings;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{TenantId, TenantNumber};
use janua_base::secret::Secret;
use janua_state::frame::administrator::Role;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::Rejection;
use janua_state::frame::permission::Permission;

use self::claims::API_KEY;
pub use self::claims::Claims;
pub(crate) use self::claims::{APPLICATION_KEY, TENANT_ID, has_secret_key, single};
pub use self::client::{Client, ClientRequest};
pub use self::console::ConsoleCookie;
pub use self::embedded::SESSION;
pub(crate) use self::embedded::is_exempt_from_limit;
pub(crate) use self::operator::has_local_token;
use crate::app::{App, Listener};
use crate::endpoint::{Access, Endpoint};
use crate::error::{Code, Detail, Error, RetryReason};
use crate::limits::RateLimitSubject;
use crate::limits::key::{Key, Network};
use crate::limits::visitors::CountedFor;

/// The caller of a request.
pub struct Caller {
    /// The tenant of the request. `None` if the request names none and there is no default.
    pub tenant: Option<TenantRef>,
    /// Set if the default tenant cannot serve here, and the request may not need that tenant.
    pub(crate) obstacle: Option<Obstacle>,
    /// True if the request itself named the tenant.
    pub named_tenant: bool,
    /// The verified API key, if the request has one.
    pub api_key: Option<ApiKeyCaller>,
    /// The verified credential of the caller.
    pub credential: Credential,
    /// True for a starting node that applies its configuration document.
    pub is_bootstrap: bool,
    /// The application that sends the request for a visitor. It may record events of that visitor's session.
    pub application: Option<Principal>,
    /// True if the backend sends the request for a visitor whose IP address it does not know.
    pub lacks_visitor_address: bool,
}

/// Reason why the default tenant cannot serve a request.
#[derive(Clone, Copy)]
pub(crate) enum Obstacle {
    NotLeader(RetryReason),
    Suspended,
}

/// A credential that the actors have verified.
pub enum Credential {
    /// No credential.
    Anonymous,
    /// The access token or the cookie of an active session.
    Session(SessionCaller),
    /// The credential of a client, which the protocol of the endpoint has verified.
    Client(Arc<dyn Client>),
    /// The operator token.
    Operator,
    /// The cookie of the console. The administrator has a role in the tenant of the request, if there is one.
    Administrator(Box<AdministratorCaller>),
}

impl Caller {
    fn without_credentials() -> Self {
        let credential = Credential::Anonymous;
        Self {
            tenant: None,
            obstacle: None,
            named_tenant: false,
            api_key: None,
            credential,
            is_bootstrap: false,
            application: None,
            lacks_visitor_address: false,
        }
    }

    /// Returns the tenant of the request.
    pub fn tenant(&self) -> Result<&TenantRef, Error> {
        if matches!(self.obstacle, Some(Obstacle::Suspended)) {
            return Err(Code::TenantSuspended.into());
        }
        self.tenant.as_ref().ok_or_else(|| {
            if let Some(Obstacle::NotLeader(route)) = self.obstacle {
                let message = "Temporarily unavailable; try again";
                return Error::unavailable(message, Duration::from_secs(1)).on(route);
            }
            let message = "name your tenant by X-API-Key or X-Tenant-ID";
            Error::invalid(vec![Detail::new("X-Tenant-ID", message)])
        })
    }

    /// Rejects the caller of a suspended tenant. An anonymous request that has named no tenant fails only when it uses the
    /// default one: its body may contain the token of another.
    pub(crate) async fn check_suspension(&mut self) -> Result<(), Error> {
        let Some(tenant) = &self.tenant else { return Ok(()) };
        let is_open = !self.named_tenant && matches!(self.credential, Credential::Anonymous);
        match self.require_active(tenant).await {
            Err(error) if is_open && error.code() == Code::TenantSuspended => {
                self.obstacle = Some(Obstacle::Suspended)
            }
            result => result?,
        }
        Ok(())
    }

    /// Rejects the request if a tenant is suspended, unless the caller is an operator.
    pub async fn require_active(&self, tenant: &TenantRef) -> Result<(), Error> {
        match &self.credential {
            Credential::Operator => Ok(()),
            Credential::Administrator(one) if one.roles().is_operator() => Ok(()),
            _ => match tenant.require_active().await {
                // The handler reports an erased tenant.
                Err(RequestError::Rejected(Rejection::NotFound, _)) => Ok(()),
                result => Ok(result?),
            },
        }
    }

    /// Returns the rate limits that apply to a request from this network.
    pub fn rate_limit_subject(
        &self,
        counted_for: CountedFor,
        network: Network,
    ) -> RateLimitSubject {
        let number = match (&self.tenant, &self.credential) {
            (Some(tenant), _) => tenant.number(),
            (None, Credential::Operator | Credential::Administrator(_)) => TenantNumber::CLUSTER,
            (None, _) => TenantNumber::DEFAULT,
        };
        let mut subject = RateLimitSubject::anonymous(number.0, network);
        let is_for_visitor = counted_for == CountedFor::Session
            && self.is_server()
            && matches!(self.credential, Credential::Session(_));
        let api_key = self.api_key.as_ref().filter(|_| !is_for_visitor);
        subject.api_rate = api_key.and_then(|caller| caller.key.rate_limit);
        subject.api = match (&self.credential, api_key.map(|caller| caller.key.id)) {
            (_, Some(key)) if self.is_server() => Key::SecretKey(key),
            (_, Some(key)) => Key::PublishableKey(key, network),
            (Credential::Session(session), None) => {
                let is_restricted = session.active.restriction.is_some();
                subject.user =
                    Some(Key::User { tenant: number.0, user: session.user(), is_restricted });
                Key::Session(session.session())
            }
            (Credential::Client(client), None) => client.rate_limit_key(network),
            (Credential::Administrator(administrator), None) => {
                subject.api_rate = Some(administrator.rate);
                Key::Session(administrator.session)
            }
            (Credential::Anonymous | Credential::Operator, None) => subject.api,
        };
        subject
    }

    /// Returns the role of an administrator in the tenant of the request, else the highest one.
    pub(crate) fn role(&self, administrator: &AdministratorCaller) -> Role {
        let roles = administrator.roles();
        let in_tenant =
            |tenant: &TenantRef| roles.in_tenant(tenant.number()).unwrap_or(Role::Viewer);
        self.tenant.as_ref().map_or_else(|| roles.highest(), in_tenant)
    }

    /// True if the caller has a permission for the whole tenant: as the operator, by a role of the console, or by a key.
    pub fn holds(&self, permission: &Permission) -> bool {
        match &self.credential {
            Credential::Operator => true,
            Credential::Administrator(one) => self.role(one).permissions().covers(permission),
            _ => self.has_permission(permission),
        }
    }

    /// True if the API key of the caller has a permission.
    fn has_permission(&self, permission: &Permission) -> bool {
        let key = self.api_key.as_ref();
        key.is_some_and(|caller| caller.key.permissions().covers(permission))
    }

    /// True if the caller is a server with a secret key.
    pub fn is_server(&self) -> bool {
        self.api_key.as_ref().is_some_and(ApiKeyCaller::is_secret)
    }

    /// Returns the authorization of the caller for an endpoint.
    ///
    /// Decision: if the endpoint does not accept sessions, a request with both a secret key and a user's
    /// access token acts as the key. A backend that also sends its user's token therefore keeps its own
    /// permissions.
    pub fn authorization(&self, access: Access) -> Authorization {
        let principal = match (&self.credential, &self.api_key) {
            (Credential::Operator, _) if access.allows_administrators() => Principal::Operator,
            (Credential::Administrator(one), _) => {
                Principal::Administrator { id: one.id, session: one.session, role: self.role(one) }
            }
            (Credential::Session(caller), _) if access.allows_sessions() => {
                Principal::User { user: caller.user(), session: caller.session() }
            }
            (Credential::Client(client), _) => client.principal(),
            (_, Some(caller)) if caller.is_secret() && access.allows_servers() => {
                Principal::ApiKey { key: caller.key.id, secret: caller.key.hash }
            }
            _ => Principal::Anonymous,
        };
        let is_users_own =
            matches!((access, principal), (Access::SessionOr(_), Principal::User { .. }));
        let permission = access.tenant_permission().filter(|_| !is_users_own).cloned();
        let cookie = match &self.credential {
            Credential::Session(caller) => caller.cookie(),
            _ => None,
        };
        Authorization { principal, cookie, permission, organization: None }
    }

    /// Returns the name of the caller in idempotency records.
    pub fn name(&self) -> String {
        match (&self.credential, &self.api_key) {
            (Credential::Session(session), _) => session.session().to_string(),
            (Credential::Client(client), _) => client.name(),
            (Credential::Operator, _) => "operator".into(),
            (Credential::Administrator(one), _) => one.id.to_string(),
            (Credential::Anonymous, Some(caller)) => caller.key.id.to_string(),
            (Credential::Anonymous, None) => "anonymous".into(),
        }
    }
}

/// Unverified credentials of a request, and the listener that received it.
#[derive(Clone, Copy)]
pub(crate) struct CredentialSource<'a> {
    /// The headers of the request.
    pub headers: &'a HeaderMap,
    /// The body, if the protocol of the endpoint has credentials in it.
    pub body: &'a [u8],
    /// The listener that received the request.
    pub listener: Listener,
}

/// Verifies the credentials that the endpoint requires. Credentials in `credentials` were already
/// verified by another node.
///
/// `admitted` is true if the request has already reached its handler on another node. The handler
/// then needed another tenant than the default one, so the default tenant may be unavailable here.
pub(crate) async fn resolve(
    app: &App,
    endpoint: &Endpoint,
    claimed: CredentialSource<'_>,
    credentials: VerifiedCredentials,
    admitted: bool,
) -> Result<Caller, Error> {
    if claimed.listener == Listener::Embedded {
        return Box::pin(embedded::authenticate(app, endpoint, claimed.headers)).await;
    }
    if let Some(cookie) = console::presented(app, endpoint, claimed.headers) {
        // Boxed to keep the future small, because most requests have no cookie.
        return Box::pin(console::authenticate(app, endpoint, claimed, &cookie)).await;
    }
    match authenticate(app, endpoint, claimed, credentials, admitted).await {
        // A request without credentials is rejected for that reason first, so it reveals no tenant.
        Err(error) if reveals_tenant(endpoint.access, &error, claimed.headers) => {
            Ok(Caller::without_credentials())
        }
        resolved => resolved,
    }
}

/// True if the error would reveal to an unauthenticated caller which tenants exist.
fn reveals_tenant(access: Access, error: &Error, headers: &HeaderMap) -> bool {
    let wants_more = !matches!(access, Access::Public | Access::Service);
    wants_more && error.code() == Code::ResourceNotFound && claims::has_no_credentials(headers)
}

fn misplaced_key() -> Error {
    Error::invalid_token().with_message("Send the secret key as X-API-Key: jsk_…")
}

async fn authenticate(
    app: &App,
    endpoint: &Endpoint,
    claimed: CredentialSource<'_>,
    credentials: VerifiedCredentials,
    admitted: bool,
) -> Result<Caller, Error> {
    let access = endpoint.access;
    if access == Access::Service {
        return Ok(Caller::without_credentials());
    }
    let claims = Claims::read(claimed.headers)?;
    if claims.operator_token().is_some() && !app.allows_operator_tokens(claimed.listener) {
        // An operator token that leaked from the operators' network cannot be used or tested here.
        return Err(Error::invalid_token());
    }
    match access {
        Access::Service => Ok(Caller::without_credentials()),
        _ if claimed.listener == Listener::Bootstrap => operator::for_node(app, &claims).await,
        _ if access.allows_servers() && claims.operator_token().is_some() => {
            operator::for_tenant(app, &claims, credentials).await
        }
        Access::Operator | Access::OperatorOr(_) | Access::Administrator => {
            operator::authenticate(app, &claims, credentials).await
        }
        Access::Session
        | Access::Permission(_)
        | Access::Server
        | Access::SessionOr(_)
        | Access::Organization(_)
        | Access::TenantOrOrganization(_) => match claims.access_token() {
            Some(token) if token.starts_with("jsk_") => Err(misplaced_key()),
            Some(token) => session(app, &claims, token, credentials, endpoint.usage).await,
            None => {
                let caller = anonymous(app, &claims, admitted).await?;
                browser::authenticate(app, endpoint, claimed.headers, caller).await
            }
        },
        Access::Client | Access::ClientOr(_) => {
            let headers = claimed.headers;
            let body = claimed.body;
            let request =
                ClientRequest { app, endpoint, headers, body, claims, credentials, admitted };
            endpoint.protocol.authenticate(request).await
        }
        Access::Public => {
            // If the key were ignored, a registration would reach the default tenant.
            let is_key = claims.access_token().is_some_and(|token| token.starts_with("jsk_"));
            if is_key && claims.api_key.is_none() && endpoint.path.starts_with("/auth/") {
                return Err(misplaced_key());
            }
            let caller = anonymous(app, &claims, admitted).await?;
            browser::recognize(app, endpoint, claimed.headers, caller).await
        }
    }
}

/// Returns the tenant that the headers name, for responses that need no verified caller. It
/// verifies only that the tenant exists. An error means that another node must resolve the tenant.
pub async fn named_tenant(
    app: &App,
    headers: &HeaderMap,
) -> Result<Option<TenantRef>, RetryReason> {
    let Ok(claims) = Claims::read(headers) else { return Ok(None) };
    let by_key = known(api_key(app, &claims).await)?.map(|caller| caller.tenant);
    match by_key {
        Some(tenant) => Ok(Some(tenant)),
        None => known(tenant(app, &claims, claims.tenant_of_token().as_ref()).await),
    }
}

/// Treats an error as no result, unless another node can resolve it.
fn known<T>(found: Result<Option<T>, Error>) -> Result<Option<T>, RetryReason> {
    found.or_else(|error| error.retry_reason().map_or(Ok(None), Err))
}

/// Returns the settings of the tenant that the headers name. They come from this node's replica,
/// which may be a follower.
pub fn replica_settings(app: &App, headers: &HeaderMap) -> Option<Arc<Settings>> {
    let claims = Claims::read(headers).ok()?;
    let id = claims.tenant_of_token().or(claims.tenant);
    let id = id.as_ref().or(app.settings.default_tenant.as_ref());
    let key = claims.api_key.map(Secret::given);
    app.runtime().ok()?.replica_settings(key.as_ref(), id)
}

/// Returns the access token of a request, unverified.
pub fn access_token(headers: &HeaderMap) -> Option<&str> {
    Claims::read(headers).ok()?.access_token()
}

/// True if a request has a header that can name a tenant, valid or not.
pub fn has_tenant_header(headers: &HeaderMap) -> bool {
    [&AUTHORIZATION, &API_KEY, &APPLICATION_KEY, &TENANT_ID]
        .into_iter()
        .any(|name| headers.contains_key(name))
}

async fn session(
    app: &App,
    claims: &Claims<'_>,
    token: &str,
    credentials: VerifiedCredentials,
    usage: Usage,
) -> Result<Caller, Error> {
    let api_key = api_key(app, claims).await?;
    // Before the token is verified: another node may lead its tenant.
    if let Some(key) = &api_key {
        require_same_tenant(&key.tenant, [claims.tenant_of_token().as_ref()]).await?;
    }
    let runtime = app.runtime()?;
    let verified = match credentials.token {
        Some(verified) => verified,
        None => runtime.verify(token).await?,
    };
    let session = runtime.caller_of_verified_token(verified, usage).await?;
    let tenant = session.tenant.clone();
    require_same_tenant(&tenant, [claims.tenant.as_ref()]).await?;
    let credential = Credential::Session(session);
    Ok(Caller {
        tenant: Some(tenant),
        obstacle: None,
        named_tenant: true,
        api_key,
        credential,
        is_bootstrap: false,
        application: None,
        lacks_visitor_address: false,
    })
}

/// Authenticates a request to a public endpoint. The access token is not verified, because the
/// endpoint does not need the user. But the token must name the same tenant as the request.
async fn anonymous(app: &App, claims: &Claims<'_>, admitted: bool) -> Result<Caller, Error> {
    let api_key = api_key(app, claims).await?;
    let by_token = claims.tenant_of_token();
    let named_tenant = api_key.is_some() || by_token.is_some() || claims.tenant.is_some();
    let mut obstacle = None;
    let tenant = match &api_key {
        Some(caller) => Some(caller.tenant.clone()),
        None => match tenant(app, claims, by_token.as_ref()).await {
            Err(error) if admitted && !named_tenant && error.retry_reason().is_some() => {
                obstacle = error.retry_reason().map(Obstacle::NotLeader);
                None
            }
            found => found?,
        },
    };
    if let Some(tenant) = &tenant {
        require_same_tenant(tenant, [by_token.as_ref(), claims.tenant.as_ref()]).await?;
    }
    let credential = Credential::Anonymous;
    Ok(Caller {
        tenant,
        obstacle,
        named_tenant,
        api_key,
        credential,
        ..Caller::without_credentials()
    })
}

async fn api_key(app: &App, claims: &Claims<'_>) -> Result<Option<ApiKeyCaller>, Error> {
    let Some(key) = claims.api_key else { return Ok(None) };
    let found = app.runtime()?.api_key(&Secret::given(key)).await?;
    found.map(Some).ok_or_else(Error::invalid_token)
}

async fn tenant(
    app: &App,
    claims: &Claims<'_>,
    by_token: Option<&TenantId>,
) -> Result<Option<TenantRef>, Error> {
    let named = by_token.or(claims.tenant.as_ref());
    let Some(id) = named.or(app.settings.default_tenant.as_ref()) else { return Ok(None) };
    app.tenant(id).await.map(Some)
}

/// Checks that each name that a request contains is the id or the slug of the tenant.
pub(crate) async fn require_same_tenant<const N: usize>(
    tenant: &TenantRef,
    names: [Option<&TenantId>; N],
) -> Result<(), Error> {
    for name in names.into_iter().flatten() {
        if !tenant.has_name(name).await? {
            return Err(Error::tenant_mismatch());
        }
    }
    Ok(())
}
