//! Requests at the host of a tenant, the redirect of its browsers from other hosts, and the hosts that serve no pages.
//!
//! Invariant: the node that receives a request writes the tenant of its `Host` into `X-Tenant-ID`. Forwarding
//! and the cache of token checks then need no rules for hosts. Otherwise a response that was cached at one
//! tenant's host could be returned at another's.

pub(crate) mod issuer_path;
pub(crate) mod loopback;
mod redirect;

use std::sync::Arc;

use http::header::{FORWARDED, HOST, SET_COOKIE};
use http::request::Parts;
use http::{HeaderMap, HeaderValue, Uri};
use janua_actors::error::RequestError;
use janua_actors::routing::hosts::Hosts;
use janua_actors::runtime::Runtime;
use janua_actors::tenant::TenantRef;
use janua_base::ids::TenantId;
use janua_base::secret::{Purpose, Secret};
use janua_services::outbound::{is_local, is_loopback};
use janua_state::cluster::hosts::TenantHost;
use janua_state::identity::tenants::host_of;
use tokio::time::Instant;
use url::Url;

use self::redirect::replaced_host_page;
use crate::app::{App, Listener};
use crate::caller::console::CONSOLE;
use crate::caller::{Caller, Claims, TENANT_ID};
use crate::endpoint::{Access, Endpoint, is_administrative};
use crate::error::{Code, Error};
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// The secrets by which the query of a page or callback names its tenant.
const IN_QUERY: [Purpose; 5] = [
    Purpose::State,
    Purpose::MagicLink,
    Purpose::ResetToken,
    Purpose::EmailToken,
    Purpose::Invitation,
];

/// The host and the listener at which a client's request has arrived.
pub(crate) struct Site {
    /// The host, if it belongs to a tenant.
    pub host: Option<Arc<TenantHost>>,
    /// The error for a request that this host or listener does not serve.
    refusal: Option<Code>,
}

/// Returns the tenant's host of a request, and rewrites its path to the form in which the endpoints are declared.
pub(crate) async fn resolve(
    app: &App,
    listener: Listener,
    head: &mut Parts,
    arrival: Instant,
) -> Option<Arc<TenantHost>> {
    let exists = |path: &str| app.router(listener).path(path).is_some();
    if listener == Listener::Admin {
        app.admin_base_path.strip(&mut head.uri, exists);
    }
    let host = match listener {
        Listener::Public => find(app, head, arrival).await,
        _ => None,
    };
    if host.is_none() && listener != Listener::Embedded {
        app.base_path.strip(&mut head.uri, exists);
    }
    issuer_path::rewrite(app, host.as_deref(), head);
    host
}

impl Site {
    /// Names the tenant of the host in a request, and decides if the request is served here.
    pub fn enter(
        app: &App,
        listener: Listener,
        host: Option<Arc<TenantHost>>,
        endpoint: Option<&Endpoint>,
        head: &mut Parts,
    ) -> Self {
        let refusal = match &host {
            Some(host) => select(host, endpoint, head).err(),
            None => is_hidden(app, listener, head.uri.path()).then_some(Code::ResourceNotFound),
        };
        Self { host, refusal }
    }

    /// Returns the error or the redirect for a request that is not served here.
    pub fn refuse(&self, app: &App, request: &RequestHead) -> Option<Result<Response, Error>> {
        if let Some(code) = self.refusal {
            return Some(Err(code.into()));
        }
        let former = self.host.as_ref().filter(|host| host.is_former)?;
        Some(redirect_from_former(app, former, request))
    }

    /// Returns the response for a request to an endpoint that this host must not serve.
    ///
    /// Invariant: once the cluster has had a second tenant, only a known host serves pages, and requests that name no
    /// tenant. The visitor of a released host, of an erased tenant, or of a proxy that replaces `Host`, would otherwise send
    /// a password to the default tenant, whose hook can receive it.
    pub fn refuse_misdirected(
        &self,
        app: &App,
        endpoint: &Endpoint,
        request: &RequestHead,
    ) -> Option<Result<Response, Error>> {
        if request.listener != Listener::Public {
            return None;
        }
        if endpoint.is_navigation() && !endpoint.serves_backends {
            let is_refused = self.is_unknown(app, request) || is_replaced(app, request);
            return is_refused.then(|| replaced_host_page(app, request));
        }
        let is_refused = endpoint.may_use_default_tenant()
            && names_no_tenant(endpoint, &request.headers)
            && ((has_domain(request) && self.is_unknown(app, request))
                || is_replaced(app, request));
        is_refused.then(|| Err(Code::MisdirectedRequest.into()))
    }

    /// True if the cluster has had several tenants, and the host belongs neither to the cluster nor to one of them.
    fn is_unknown(&self, app: &App, request: &RequestHead) -> bool {
        let Ok(runtime) = app.runtime() else { return false };
        self.host.is_none()
            && !is_at_cluster(app, runtime, request)
            && !Hosts::of(runtime.node()).has_had_single_tenant()
    }
}

/// True if no header selects the tenant. A public endpoint verifies no token, so only one that names its tenant counts.
fn names_no_tenant(endpoint: &Endpoint, headers: &HeaderMap) -> bool {
    Claims::read(headers).is_ok_and(|claims| {
        claims.api_key.is_none()
            && claims.tenant.is_none()
            && (claims.bearer.is_none()
                || (endpoint.access == Access::Public && claims.tenant_of_token().is_none()))
    })
}

/// True if the host of a request is a domain. Backends also use IP addresses and names without a dot, such as `janua`.
fn has_domain(request: &RequestHead) -> bool {
    name_in(&request.uri, &request.headers)
        .is_some_and(|name| name.contains('.') && !is_ip_address(name))
}

fn is_ip_address(name: &str) -> bool {
    name.starts_with('[') || name.bytes().all(|it| it.is_ascii_digit() || it == b'.')
}

/// True if a listener answers 404 for a path, although it may have a route.
///
/// Decision: there is no exception for a peer on loopback. Behind a local proxy every request comes from
/// there, so the metrics would be public again.
fn is_hidden(app: &App, listener: Listener, path: &str) -> bool {
    match listener {
        Listener::Public => {
            app.settings.hides_metrics && matches!(path, "/metrics" | "/health/cluster")
        }
        Listener::Metrics => path != "/metrics" && !path.starts_with("/health/"),
        _ => false,
    }
}

/// Adapts a response to its host: the cluster's URL may have a path, and only a tenant's host may have HTTPS.
pub(crate) fn adapt(
    app: &App,
    host: Option<&Arc<TenantHost>>,
    endpoint: Option<&Endpoint>,
    response: &mut Response,
) {
    let Some(host) = host else { return app.base_path.add(response) };
    let has_own_https = !app.https && host.url.starts_with("https://");
    if has_own_https && endpoint.is_some_and(|endpoint| !endpoint.is_token_check) {
        secure_cookies(response.headers_mut());
    }
}

/// Returns the tenant of a request's host, if it has one.
async fn find(app: &App, head: &Parts, arrival: Instant) -> Option<Arc<TenantHost>> {
    let name = name_in(&head.uri, &head.headers)?;
    let path = head.uri.path();
    if is_ip_address(name)
        || app.is_cluster_host(name)
        || matches!(path, "/health/live" | "/health/ready")
    {
        return None;
    }
    let hosts = || app.runtime().ok().map(|runtime| Hosts::of(runtime.node()));
    if !hosts().is_some_and(|hosts| hosts.has_lease_at(arrival)) {
        let deadline = arrival + app.settings.timeouts.request;
        // Boxed to keep the future small, because most requests find a lease.
        Box::pin(app.wait_until_open((Listener::Public, &head.method, path), deadline)).await;
        Box::pin(hosts()?.renew_lease()).await;
    }
    let all = hosts()?.all();
    match all.get(name) {
        None if name.bytes().any(|it| it.is_ascii_uppercase()) => {
            all.get(&name.to_ascii_lowercase()).cloned()
        }
        found => found.cloned(),
    }
}

/// Returns the host of a request, possibly with a port. That of an absolute target replaces the header (RFC 9112
/// §3.2.2).
fn host_in<'a>(target: &'a Uri, headers: &'a HeaderMap) -> Option<&'a str> {
    target.host().or_else(|| headers.get(HOST)?.to_str().ok())
}

/// Returns the DNS name in the host of a request.
fn name_in<'a>(target: &'a Uri, headers: &'a HeaderMap) -> Option<&'a str> {
    host_in(target, headers).map(host_of)
}

/// True if a request has a host of the cluster's configuration, or a loopback name that cannot hide a tenant's domain.
///
/// Decision: developers and operators open pages at `localhost` and `127.0.0.1`. But nginx also sends these names by
/// default, in place of the visitor's host. They therefore count only if the cluster's URL is local too, or if no tenant
/// has a domain.
fn is_at_cluster(app: &App, runtime: &Runtime, request: &RequestHead) -> bool {
    let Some(host) = host_in(&request.uri, &request.headers) else { return false };
    let name = host_of(host);
    let node = runtime.node();
    if app.is_cluster_host(name) || host_of(&node.mail.link_base_url).eq_ignore_ascii_case(name) {
        return true;
    }
    let is_on_machine = Url::parse(&format!("http://{host}")).is_ok_and(|url| is_loopback(&url));
    let has_local_url = Url::parse(&app.settings.public_url).is_ok_and(|url| is_local(&url));
    is_on_machine && (has_local_url || Hosts::of(node).all().is_empty())
}

/// True if a proxy reports the host of a tenant, and `Host` does not belong to that tenant.
///
/// Decision: the sender need not be trusted, because a forged header only rejects its own request.
fn is_replaced(app: &App, request: &RequestHead) -> bool {
    let tenant_at = |name: &str| {
        let all = Hosts::of(app.runtime().ok()?.node()).all();
        let host = all.get(&name.to_ascii_lowercase())?;
        (!app.is_cluster_host(name)).then_some(host.number)
    };
    let Some(reported) = forwarded_names(&request.headers).find_map(tenant_at) else {
        return false;
    };
    name_in(&request.uri, &request.headers).and_then(tenant_at) != Some(reported)
}

/// Returns the hosts that the first proxy reports in `X-Forwarded-Host` and `Forwarded` (RFC 7239).
fn forwarded_names(headers: &HeaderMap) -> impl Iterator<Item = &str> {
    let [plain, standard] = [headers.get("x-forwarded-host"), headers.get(FORWARDED)]
        .map(|line| line?.to_str().ok()?.split(',').next());
    let standard = standard.unwrap_or_default().split(';').find_map(|pair| {
        let (name, value) = pair.trim().split_once('=')?;
        name.eq_ignore_ascii_case("host").then_some(value)
    });
    plain.into_iter().chain(standard).map(|name| host_of(name.trim_matches([' ', '"'])))
}

/// Names the tenant of the host in a request. The error is for a request that this host does not serve.
fn select(host: &TenantHost, endpoint: Option<&Endpoint>, head: &mut Parts) -> Result<(), Code> {
    let is_other =
        |name: &[u8]| ![host.id.as_str(), &host.slug, ""].map(str::as_bytes).contains(&name);
    let path = head.uri.path();
    let in_path = path.strip_prefix("/tenants/").and_then(|rest| rest.split('/').next());
    let names_other = in_path.is_some_and(|name| is_other(name.as_bytes()))
        || head.headers.get_all(TENANT_ID).iter().any(|name| is_other(name.as_bytes()));
    let value = |text: &str| HeaderValue::from_str(text).map_err(|_| Code::ResourceNotFound);
    head.headers.insert(TENANT_ID, value(host.id.as_str())?);
    // This host has no console, so its cookie is no credential here.
    head.headers.remove(CONSOLE);
    if let Some(authority) =
        head.uri.authority().filter(|_| endpoint.is_some_and(Endpoint::is_navigation))
    {
        // A forwarded request has no authority in its target.
        head.headers.entry(HOST).or_insert(value(authority.as_str())?);
    }
    if is_administrative(endpoint.map_or(path, |endpoint| endpoint.path)) {
        return Err(Code::ResourceNotFound);
    }
    // Whoever controls the tenant's DNS name could receive the token, so no client may rely on it here.
    if Claims::read(&head.headers).is_ok_and(|claims| claims.operator_token().is_some()) {
        return Err(Code::InvalidToken);
    }
    if names_other { Err(Code::TenantMismatch) } else { Ok(()) }
}

/// Adds `Secure` to the cookies of a response, for a tenant that has HTTPS in a cluster without it.
fn secure_cookies(headers: &mut HeaderMap) {
    for (_, line) in headers.iter_mut().filter(|(name, _)| **name == SET_COOKIE) {
        if let Ok(secure) = HeaderValue::from_bytes(&[line.as_bytes(), b"; Secure"].concat()) {
            *line = secure;
        }
    }
}

/// Returns the redirect for a navigation to a tenant that has another host.
pub(crate) async fn redirect_to_own(
    app: &App,
    request: &RequestHead,
    tenant: &TenantRef,
) -> Result<Option<Response>, Error> {
    let cached = tenant.cached().await?;
    let name = name_in(&request.uri, &request.headers).unwrap_or_default();
    let elsewhere =
        cached.urls.own.url.as_ref().filter(|url| !host_of(url).eq_ignore_ascii_case(name));
    let Some((url, target)) = elsewhere.zip(request.uri.path_and_query()) else { return Ok(None) };
    redirect::respond(app, request, &format!("{url}{target}")).map(Some)
}

/// Answers every request at a former host of a tenant.
///
/// Invariant: a redirect to the cluster's host names the tenant in its URL, or the request gets 404.
/// Otherwise the users of the former host would land on the sign-in page of the default tenant.
fn redirect_from_former(
    app: &App,
    former: &TenantHost,
    request: &RequestHead,
) -> Result<Response, Error> {
    let base = app.replica_base_url(&former.id);
    let path = request.uri.path();
    let is_implied =
        base != app.base_url_at(None) || app.settings.default_tenant.as_ref() == Some(&former.id);
    let of_tenant = format!("/tenants/{}{path}", former.id);
    let is_document = path.starts_with("/.well-known/")
        && app.find(request.listener, &request.method, &of_tenant).is_ok();
    let path = if is_document && !is_implied { of_tenant.as_str() } else { path };
    let (endpoint, _) = app.find(request.listener, &request.method, path).ok().unzip();
    let parameter = match endpoint {
        // `*` would extend the host name.
        _ if !path.starts_with('/') => return Err(Error::not_found()),
        _ if is_implied || path.starts_with("/tenants/") => None,
        Some(one) if one.protocol.serves_pages() || matches!(one.path, "/" | "/ui") => {
            Some("tenant")
        }
        Some(one) if one.uses_flow_cookie && request.method.is_safe() => Some("tenant_id"),
        _ => {
            let message = format!("This tenant has moved to {base}; name it with X-Tenant-ID");
            return Err(Error::not_found().with_message(message));
        }
    };
    let mut pairs: Vec<String> =
        request.uri.query().iter().flat_map(|query| query.split('&')).map(Into::into).collect();
    if let Some(name) = parameter {
        pairs.retain(|pair| pair.split('=').next() != Some(name));
        pairs.insert(0, format!("{name}={}", former.id));
    }
    let separator = if pairs.is_empty() { "" } else { "?" };
    redirect::respond(app, request, &format!("{base}{path}{separator}{}", pairs.join("&")))
}

/// Looks up the tenant that the query of a navigation names, as its handler would. Returns `None` if the query names none.
pub(crate) async fn tenant_in_query(
    runtime: &Runtime,
    endpoint: &Endpoint,
    request: &RequestHead,
    caller: &Caller,
) -> Option<Result<Option<TenantRef>, RequestError>> {
    let query = request.uri.query().filter(|_| !caller.named_tenant).unwrap_or_default();
    for (name, value) in url::form_urlencoded::parse(query.as_bytes()) {
        let secret = Secret::given(&value);
        let purpose = IN_QUERY.into_iter().find(|purpose| secret.tenant(*purpose).is_some());
        return Some(match (&*name, purpose, value.parse::<TenantId>()) {
            ("tenant_id", _, Ok(id)) if endpoint.uses_flow_cookie => {
                runtime.tenant_by_id(&id).await
            }
            ("token" | "state", Some(purpose), _) => runtime.issuer(&secret, purpose, None).await,
            _ => continue,
        });
    }
    None
}
