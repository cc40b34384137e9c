//! The session check of an application that embeds a node.

mod endpoint;
mod session;

use std::collections::HashSet;
use std::net::IpAddr;
use std::sync::Arc;

use http::header::{AUTHORIZATION, COOKIE};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, Uri, Version};
use http_body_util::BodyExt;
use ipnet::IpNet;
use janua_actors::session::AcceptedClients;
use janua_base::ids::TenantId;
use janua_http::checks::ParsedBody;
use janua_http::request::client_address;
use janua_http::server::{BoxedBody, Mount};
use janua_http::settings::Settings;
use janua_pages::cookies::Cookie;
use janua_pages::hosted_flow::{HostedFlow, is_return_address};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use url::{Url, form_urlencoded};

pub(crate) use self::endpoint::{CheckReply, GroupsReply, Rights, capability};
pub use self::session::{AccessKey, Caller, Session, SessionOrganization, SessionUser};
use crate::api::Client;
use crate::web::requests::{self, PeerOf};

/// The reason why a check returns no session.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SessionError {
    /// There is no valid session in the tenant: the credential is missing, wrong, expired or revoked, or the user is
    /// suspended. The visitor has to sign in.
    #[error("no valid session")]
    Invalid,
    /// The session is valid, but [restricted](Sessions::allow_restricted) to one organization.
    #[error("the session is restricted to one organization")]
    Restricted,
    /// The access token is valid, but for another application; see [`Sessions::accept_clients`].
    #[error(
        "the access token belongs to another application; to accept it, add its client_id to accept_clients"
    )]
    OtherClient,
    /// The access token is valid, but names no application; see [`Sessions::allow_tokens_without_client`].
    #[error(
        "the access token has no client_id; to accept such tokens, call allow_tokens_without_client"
    )]
    NoClient,
    /// The result is unknown: the cluster has no quorum, or the node is overloaded or has stopped. Respond with 503,
    /// and do not sign the visitor out.
    #[error("sessions cannot be checked now")]
    Unavailable,
}

/// The session check and the guards for one tenant. Clones share the node.
///
/// A check is linearizable on every node. It sees each logout, removal and change of a role that any node has confirmed
/// before. It counts as activity of the session, and for no rate limit. It ends within `http.request_timeout`.
///
/// ```
/// # fn example(janua: &janua::Node) -> Option<()> {
/// let shop = janua.sessions().in_tenant("shop")?.accept_clients(["mobile"]);
/// let guard = shop.require("reports:read");
/// # Some(()) }
/// ```
#[derive(Debug, Clone)]
#[must_use]
pub struct Sessions(pub(crate) Arc<Options>);

/// The settings of [`Sessions`].
#[derive(Debug, Clone)]
pub(crate) struct Options {
    pub mount: Mount,
    /// `http.public_url`, without a slash at its end.
    pub public_url: String,
    /// The origin of that URL, which the application shares.
    pub origin: String,
    pub is_https: bool,
    pub tenant: TenantId,
    pub peer_of: PeerOf,
    /// The tenants for which the application has created a guard, the earliest first. All copies share the list.
    pub guarded_tenants: Arc<Mutex<Vec<TenantId>>>,
    /// Ids of the sessions from [`TemporaryNode::sign_in`](crate::TemporaryNode::sign_in). Their tokens stand for the
    /// cookie of a browser, so that a test needs no option that the application lacks in production.
    pub test_sessions: Arc<Mutex<HashSet<String>>>,
    /// The name of the default tenant's cookie. Those of other tenants begin with it.
    cookie_prefix: String,
    trusted_proxies: Vec<IpNet>,
    allows_restricted: bool,
    /// Decision: access tokens are accepted only if an option names their client. The application's own
    /// visitors use the cookie of the hosted pages, so every token was issued to another program, which could
    /// otherwise act as its users here.
    accepted: AcceptedClients,
}

impl Sessions {
    pub(crate) fn new(mount: Mount, settings: &Settings) -> Self {
        let origin = Url::parse(&settings.public_url).map(|url| url.origin().ascii_serialization());
        Self(Arc::new(Options {
            mount,
            public_url: settings.public_url.clone(),
            origin: origin.unwrap_or_default(),
            is_https: settings.is_https(),
            tenant: settings.default_tenant.clone().unwrap_or_else(TenantId::default_tenant),
            peer_of: requests::peer,
            guarded_tenants: Arc::default(),
            test_sessions: Arc::default(),
            cookie_prefix: Cookie::Session(&TenantId::default_tenant()).name(settings.is_https()),
            trusted_proxies: settings.trusted_proxies.clone(),
            allows_restricted: false,
            accepted: AcceptedClients::default(),
        }))
    }

    /// Returns the check for the tenant with this id or slug; `None` if it is malformed. A request never selects the
    /// tenant.
    pub fn in_tenant(&self, name: &str) -> Option<Self> {
        Some(self.with_tenant(name.parse().ok()?))
    }

    /// Also accepts the access tokens of the applications with these client IDs, such as your mobile application.
    ///
    /// Without it, no such token passes. Otherwise each application of the tenant could use the tokens of its visitors
    /// here. The tokens of the OpenID provider never pass.
    ///
    /// # Panics
    ///
    /// A client ID is empty.
    #[track_caller]
    pub fn accept_clients(
        mut self,
        client_ids: impl IntoIterator<Item = impl Into<String>>,
    ) -> Self {
        let accepted = &mut Arc::make_mut(&mut self.0).accepted.client_ids;
        accepted.extend(client_ids.into_iter().map(Into::into));
        assert!(!accepted.iter().any(String::is_empty), "accept_clients has an empty client ID");
        self
    }

    /// Also accepts access tokens without the claim `client_id`, such as those from `POST /auth/login`. Every program
    /// that can sign a user in obtains such a token.
    pub fn allow_tokens_without_client(mut self) -> Self {
        Arc::make_mut(&mut self.0).accepted.allows_no_client = true;
        self
    }

    /// Also accepts the session of a guest who has signed in through the identity provider of an organization.
    ///
    /// The owner of that organization controls such a login. The application must therefore confine the session to the
    /// organization in [`Session::restricted_to`], and show none of the user's personal data. The session passes only
    /// while it meets all rules of that organization.
    pub fn allow_restricted(mut self) -> Self {
        Arc::make_mut(&mut self.0).allows_restricted = true;
        self
    }

    /// Checks the credential in the headers of a request: the access token in `Authorization: Bearer`, else the cookie
    /// of the hosted pages. `peer` is the IP address of the connection. If it is in `http.trusted_proxies`,
    /// `X-Forwarded-For` names the client.
    ///
    /// A token needs [`accept_clients`](Self::accept_clients) or
    /// [`allow_tokens_without_client`](Self::allow_tokens_without_client). Beside a token, the cookie never counts.
    ///
    /// The cookie does not count if a form, a script or an image of another origin has sent the request. A link on
    /// another site does carry it, so `GET` must change nothing (RFC 9110 §9.2.1).
    ///
    /// # Errors
    ///
    /// The request has no valid session, its token is not accepted, the session is restricted, or the cluster cannot
    /// decide now.
    pub async fn check(&self, headers: &HeaderMap, peer: IpAddr) -> Result<Session, SessionError> {
        let client = self.client_address(headers, peer);
        let reply = self.find_session(headers, client).await?;
        self.admit(&reply)?;
        Ok(self.session(reply, client))
    }

    /// Checks an access token. `client` is the IP address of its sender, for an organization's `allowedIpRanges`.
    ///
    /// # Errors
    ///
    /// As for [`check`](Self::check).
    pub async fn check_token(&self, token: &str, client: IpAddr) -> Result<Session, SessionError> {
        let headers = HeaderMap::from_iter([(AUTHORIZATION, header(&format!("Bearer {token}"))?)]);
        self.check(&headers, client).await
    }

    /// Returns the URL of the hosted sign-in page. After the login, the browser continues at `path` of the application,
    /// such as `/orders`. A path of another origin, or a URL of more than 512 bytes, leads to `/` instead.
    pub fn sign_in_url(&self, path: &str) -> String {
        self.page_url("/ui/sign-in", &self.flow_to(path))
    }

    pub(crate) fn with_tenant(&self, tenant: TenantId) -> Self {
        Self(Arc::new(Options { tenant, ..Options::clone(&self.0) }))
    }

    /// Returns a hosted flow that ends at a page of the application.
    pub(crate) fn flow_to(&self, path: &str) -> HostedFlow {
        let tenant = Some(self.0.tenant.clone());
        HostedFlow { tenant, return_to: Some(self.own_url(path)), ..HostedFlow::default() }
    }

    /// Returns the URL of a page of the application, or else that of its home page.
    pub(crate) fn own_url(&self, path: &str) -> String {
        let home = format!("{}/", self.0.origin);
        let url = Url::parse(&home).and_then(|home| home.join(path)).map(String::from);
        url.ok().filter(|url| is_return_address(url, &self.0.public_url)).unwrap_or(home)
    }

    /// Returns the URL of a hosted page.
    pub(crate) fn page_url(&self, path: &str, flow: &HostedFlow) -> String {
        format!("{}{}", self.0.public_url, flow.to(path))
    }

    pub(crate) fn client_address(&self, headers: &HeaderMap, peer: IpAddr) -> IpAddr {
        client_address::client(peer, headers, &self.0.trusted_proxies)
    }

    /// Returns the backend's client for this tenant.
    pub(crate) fn client(&self) -> Client {
        Client::new(self.0.mount.clone()).in_tenant(self.0.tenant.as_str())
    }

    pub(crate) fn session(&self, reply: Arc<CheckReply>, client: IpAddr) -> Session {
        Session::new(reply, self.client().at_address(client))
    }

    /// Applies the options to a session.
    pub(crate) fn admit(&self, reply: &CheckReply) -> Result<(), SessionError> {
        let is_accepted = !reply.is_token
            || self.0.accepted.accepts(reply.client_id.as_deref())
            || self.0.test_sessions.lock().contains(&reply.id);
        match reply.rights {
            Rights::LoginRejected => Err(SessionError::Invalid),
            _ if !is_accepted && reply.client_id.is_some() => Err(SessionError::OtherClient),
            _ if !is_accepted => Err(SessionError::NoClient),
            _ if reply.restricted_to.is_none() => Ok(()),
            // A restricted session exists only for its organization, so it must meet the rules of that one.
            Rights::Member { .. } if self.0.allows_restricted => Ok(()),
            _ => Err(SessionError::Restricted),
        }
    }

    /// Returns the session of a request, whatever its rights. It counts only after [`Self::admit`].
    pub(crate) async fn find_session(
        &self,
        headers: &HeaderMap,
        client: IpAddr,
    ) -> Result<Arc<CheckReply>, SessionError> {
        self.read(Uri::from_static(endpoint::CHECK_PATH), headers, client).await
    }

    /// Checks the user of a request against the tenant's groups with these names.
    pub(crate) async fn check_groups(
        &self,
        names: &[&str],
        headers: &HeaderMap,
        client: IpAddr,
    ) -> Result<Arc<GroupsReply>, SessionError> {
        let query = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(names.iter().map(|name| ("name", *name)))
            .finish();
        let uri = Uri::try_from(format!("{}?{query}", endpoint::GROUPS_PATH));
        self.read(uri.map_err(|_| SessionError::Invalid)?, headers, client).await
    }

    /// Returns the `overview` that `POST /sessions/check` has for the session of a request.
    #[cfg(feature = "axum")]
    pub(crate) async fn overview<T: DeserializeOwned + Send + Sync + 'static>(
        &self,
        headers: &HeaderMap,
        client: IpAddr,
    ) -> Result<Arc<T>, SessionError> {
        self.read(Uri::from_static(endpoint::OVERVIEW_PATH), headers, client).await
    }

    /// Calls an internal endpoint with the credential of a request.
    async fn read<T: DeserializeOwned + Send + Sync + 'static>(
        &self,
        uri: Uri,
        headers: &HeaderMap,
        client: IpAddr,
    ) -> Result<Arc<T>, SessionError> {
        let request = request(Method::GET, uri, self.credentials(headers)?);
        let (mut head, body) = self.0.mount.check(client, request).await.into_parts();
        match head.status {
            StatusCode::OK => {}
            StatusCode::TOO_MANY_REQUESTS => return Err(SessionError::Unavailable),
            status if status.is_client_error() => return Err(SessionError::Invalid),
            _ => return Err(SessionError::Unavailable),
        }
        if let Some(ParsedBody(parsed)) = head.extensions.remove() {
            return parsed.downcast().map_err(|_| SessionError::Unavailable);
        }
        // Another node has answered, or the endpoint has attached no value.
        let body = body.collect().await.map_err(|_| SessionError::Unavailable)?.to_bytes();
        serde_json::from_slice(&body).map(Arc::new).map_err(|_| SessionError::Unavailable)
    }

    /// Ends the session of a request's credential. Returns the id of the tenant, unless the request has no credential.
    #[cfg(feature = "axum")]
    pub(crate) async fn end(
        &self,
        headers: &HeaderMap,
        client: IpAddr,
    ) -> Result<Option<TenantId>, crate::ApiError> {
        let Ok(credentials) = self.credentials(headers) else { return Ok(None) };
        let request = request(Method::POST, Uri::from_static(endpoint::END_PATH), credentials);
        let response =
            self.0.mount.answer(janua_http::app::Listener::Internal, client, request).await;
        let status = response.status();
        let body = response.into_body().collect().await.unwrap_or_default().to_bytes();
        if !status.is_success() {
            return Err(crate::ApiError::parse(status, &body));
        }
        Ok(serde_json::from_slice::<&str>(&body).ok().and_then(|id| id.parse().ok()))
    }

    /// Returns the headers of a check. The other headers and cookies of the application stay on this node.
    fn credentials(&self, headers: &HeaderMap) -> Result<HeaderMap, SessionError> {
        const TENANT_ID: HeaderName = HeaderName::from_static("x-tenant-id");
        let mut credentials = HeaderMap::with_capacity(2);
        match requests::bearer(headers) {
            Some((line, _)) => credentials.insert(AUTHORIZATION, line.clone()),
            None if requests::accepts_cookie(headers, &self.0.origin) => {
                credentials.insert(COOKIE, self.session_cookies(headers)?)
            }
            None => return Err(SessionError::Invalid),
        };
        credentials.insert(TENANT_ID, header(self.0.tenant.as_str())?);
        Ok(credentials)
    }

    /// Returns the session cookies of all tenants, because their names contain the id, and the tenant may be a slug.
    /// The endpoint selects one.
    fn session_cookies(&self, headers: &HeaderMap) -> Result<HeaderValue, SessionError> {
        let mut line = String::new();
        for (name, value) in janua_http::browser::cookies::all(headers) {
            if name.starts_with(&self.0.cookie_prefix) {
                line.extend([if line.is_empty() { "" } else { "; " }, name, "=", value]);
            }
        }
        if line.is_empty() { Err(SessionError::Invalid) } else { header(&line) }
    }
}

/// Returns a request for an internal endpoint.
fn request(method: Method, uri: Uri, headers: HeaderMap) -> Request<BoxedBody> {
    let mut request = Request::new(BoxedBody::default());
    *request.method_mut() = method;
    *request.uri_mut() = uri;
    // This version needs no `Host`.
    *request.version_mut() = Version::HTTP_2;
    *request.headers_mut() = headers;
    request
}

fn header(text: &str) -> Result<HeaderValue, SessionError> {
    HeaderValue::from_str(text).map_err(|_| SessionError::Invalid)
}
