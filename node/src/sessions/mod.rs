//! The session check of an application that embeds a node.

mod endpoint;
mod session;

use std::net::IpAddr;
use std::sync::Arc;

use http::header::{AUTHORIZATION, COOKIE};
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, StatusCode, Uri, Version};
use http_body_util::BodyExt;
use ipnet::IpNet;
use janua_base::ids::TenantId;
use janua_http::checks::ParsedBody;
use janua_http::request::client_address;
use janua_http::server::{BoxedBody, Mount};
use janua_http::settings::Settings;
use janua_pages::cookies::Cookie;
use janua_pages::hosted_flow::{HostedFlow, is_return_address};
use url::Url;

pub(crate) use self::endpoint::{CheckReply, Rights, capability};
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
/// let staff = janua.sessions().in_tenant("staff")?;
/// let guard = staff.require("reports:read");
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
    /// The name of the default tenant's cookie. Those of other tenants begin with it.
    cookie_prefix: String,
    trusted_proxies: Vec<IpNet>,
    allows_restricted: bool,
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
            cookie_prefix: Cookie::Session(&TenantId::default_tenant()).name(settings.is_https()),
            trusted_proxies: settings.trusted_proxies.clone(),
            allows_restricted: false,
        }))
    }

    /// Returns the check for the tenant with this id or slug; `None` if it is malformed. A request never selects the
    /// tenant.
    pub fn in_tenant(&self, name: &str) -> Option<Self> {
        Some(Self(Arc::new(Options { tenant: name.parse().ok()?, ..Options::clone(&self.0) })))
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
    /// The cookie does not count if a form, a script or an image of another origin has sent the request. A link on
    /// another site does carry it, so `GET` must change nothing (RFC 9110 §9.2.1).
    ///
    /// # Errors
    ///
    /// The request has no valid session, the session is restricted, or the cluster cannot decide now.
    pub async fn check(&self, headers: &HeaderMap, peer: IpAddr) -> Result<Session, SessionError> {
        let client = self.client_address(headers, peer);
        Ok(self.session(self.check_headers(headers, client).await?, client))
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

    /// Checks the credential of a request from a client.
    pub(crate) async fn check_headers(
        &self,
        headers: &HeaderMap,
        client: IpAddr,
    ) -> Result<Arc<CheckReply>, SessionError> {
        let reply = self.find_session(headers, client).await?;
        match reply.rights {
            Rights::LoginRejected => Err(SessionError::Invalid),
            _ if reply.restricted_to.is_none() => Ok(reply),
            // A restricted session exists only for its organization, so it must meet the rules of that one.
            Rights::Member { .. } if self.0.allows_restricted => Ok(reply),
            _ => Err(SessionError::Restricted),
        }
    }

    /// Returns the session of a request, whatever its rights.
    async fn find_session(
        &self,
        headers: &HeaderMap,
        client: IpAddr,
    ) -> Result<Arc<CheckReply>, SessionError> {
        let request = request(Method::GET, endpoint::CHECK_PATH, self.credentials(headers)?);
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
        // Another node has answered.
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
        let request = request(Method::POST, endpoint::END_PATH, credentials);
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
fn request(method: Method, path: &'static str, headers: HeaderMap) -> Request<BoxedBody> {
    let mut request = Request::new(BoxedBody::default());
    (*request.method_mut(), *request.uri_mut()) = (method, Uri::from_static(path));
    // This version needs no `Host`.
    *request.version_mut() = Version::HTTP_2;
    *request.headers_mut() = headers;
    request
}

fn header(text: &str) -> Result<HeaderValue, SessionError> {
    HeaderValue::from_str(text).map_err(|_| SessionError::Invalid)
}
