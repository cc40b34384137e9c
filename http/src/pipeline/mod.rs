//! Request pipeline: takes a request through its checks to the handler.
//!
//! 1. [`answer`] finds the tenant's host, removes the base path, and determines the client's IP address.
//! 2. `attempt` calls `handle` with a timeout, and converts an error into a response.
//! 3. `handle` checks the request head, finds the endpoint, and answers a repeated token check from the cache.
//! 4. `steps::run` identifies the caller, applies the rate limit, checks access, reads the body and calls the handler.
//!
//! If an attempt needs a shard that another node leads, `answer` forwards the request to that node. Finally it adds
//! the common headers, and records the metrics.

pub mod access;
mod context;
pub(crate) mod head_checks;
pub(crate) mod identification;
mod issuer_path;
mod steps;
mod tenant_host;

use std::net::IpAddr;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use http::header::{CONNECTION, STRICT_TRANSPORT_SECURITY};
use http::{HeaderValue, Method, Request, Version};
use hyper::body::Body;
use janua_base::ids::TenantNumber;
use janua_base::task::panic_text;
use janua_services::trace::{self, TraceContext};
use tokio::time::Instant;

pub(crate) use self::context::RequestContext;
use crate::app::{App, Listener};
use crate::browser::{cors, fetch_destination, host_redirect, long_redirect, loopback};
use crate::caller::{has_local_token, is_exempt_from_limit};
use crate::checks;
use crate::endpoint::Endpoint;
use crate::error::{Code, Error};
use crate::forwarding::{LeaderForwarder, RetryReason};
use crate::limits::counted::nearest;
use crate::limits::key::Network;
use crate::limits::{RateLimitStatus, RateLimitSubject, visitors};
use crate::request::body::{RequestBody, Stream};
use crate::request::request_head::RequestHead;
use crate::request::{client_address, request_id};
use crate::response::output::Response;
use crate::response::response_headers;
use crate::streams::{event_stream, session_stream};
use crate::telemetry::observe;
use crate::telemetry::observe::{Finished, InFlightGuard};
use crate::telemetry::request_span::RequestSpan;

/// Returns the response to a request from `peer` on a listener.
pub async fn answer<B>(
    app: &Arc<App>,
    listener: Listener,
    peer: IpAddr,
    request: Request<B>,
) -> Response
where
    B: Body<Data = Bytes> + Unpin + Send,
{
    let started = Instant::now();
    let _in_flight = InFlightGuard::in_gauge(&app.in_flight);
    let (mut head, body) = request.into_parts();
    // Rewrite the path to the form in which the endpoints are declared.
    let exists = |path: &str| app.router(listener).path(path).is_some();
    if listener == Listener::Admin {
        app.admin_base_path.strip(&mut head.uri, exists);
    }
    let host = match listener {
        Listener::Public => tenant_host::find(app, &head, started).await,
        _ => None,
    };
    if host.is_none() && listener != Listener::Embedded {
        app.base_path.strip(&mut head.uri, exists);
    }
    issuer_path::rewrite(app, host.as_deref(), &mut head);
    // This early lookup provides the protocol and the timeout. `handle` reports an unknown path or method.
    let find = |method: &Method| Some(app.find(listener, method, head.uri.path()).ok()?.0);
    let endpoint =
        find(&head.method).or_else(|| find(&Method::GET).filter(|it| it.protocol.serves_proxies()));
    let is_of_proxy = endpoint.is_some_and(|endpoint| endpoint.protocol.serves_proxies());
    if let Some(endpoint) = endpoint {
        endpoint.protocol.prepare(app, endpoint, &mut head);
    }
    let misdirected = match &host {
        Some(host) => tenant_host::select(host, endpoint, &mut head).err(),
        None => app.is_hidden(listener, head.uri.path()).then_some(Code::ResourceNotFound),
    };
    // A backend with a secret key may send the IP address of its client, so it is not reported as an untrusted
    // proxy.
    let is_of_server =
        head.headers.get("x-api-key").is_some_and(|key| key.as_bytes().starts_with(b"jsk_"));
    if !is_of_server
        && client_address::is_ignored(peer, &head.headers, &app.settings.trusted_proxies)
    {
        app.report_untrusted_proxy(peer);
        if is_of_proxy {
            head.headers.remove("x-forwarded-for");
        }
    }
    // Only a request for a page shows that the proxy omits the header. Health checks and commands may come from the
    // proxy's IP address too, without that header.
    if head.uri.path().starts_with("/ui/")
        && listener != Listener::Admin
        && client_address::is_missing(peer, &head.headers, &app.settings.trusted_proxies)
    {
        app.report_missing_header(peer);
    }
    let span = RequestSpan::start(endpoint, &mut head.headers);
    let mut request = RequestHead {
        listener,
        client: client_address::client(peer, &head.headers, &app.settings.trusted_proxies),
        request_id: request_id::of(&head.headers, || app.request_id()),
        operation: None,
        method: head.method,
        uri: head.uri,
        headers: head.headers.into(),
    };
    let mut body = RequestBody::Unread(body);
    let mut context = RequestContext {
        version: Some(head.version),
        host,
        misdirected,
        counted: endpoint.is_some_and(|it| is_exempt_from_limit(it, &request)).then_some(None),
        ..RequestContext::default()
    };
    context.credentials.operator =
        listener == Listener::Local && has_local_token(app, &request.headers);
    let deadline = started + request_timeout(app, endpoint);
    // While the node is starting, a request waits for it instead of failing at once.
    app.wait_until_open((listener, &request.method, request.uri.path()), deadline).await;
    request.operation = app.operation();
    let mut response = match attempt(app, &request, &mut body, &mut context, deadline).await {
        Ok(response) => response,
        Err(route) => {
            let request = &request;
            let body = &mut body;
            let context = &mut context;
            // Boxed to keep the future small, because most requests are not forwarded.
            let times = (started, deadline);
            Box::pin(LeaderForwarder::new(app, request, body, context, times).run(route)).await
        }
    };
    event_stream::open(app, &mut response);
    session_stream::open(app, &mut response);
    event_stream::require_room(&head.extensions, &mut response);
    finish(app, &request, &context, &mut response);
    if is_of_proxy {
        // The proxy passes this response to the visitor of another site. The header would force HTTPS on that site.
        response.headers_mut().remove(STRICT_TRANSPORT_SECURITY);
    }
    if head.version == Version::HTTP_2 {
        // HTTP/2 closes connections with GOAWAY and forbids this header (RFC 9113 §8.2.2).
        response.headers_mut().remove(CONNECTION);
    }
    // The leader names the tenant of a forwarded request in an internal header, which the client must not receive.
    let remote_tenant = response.headers_mut().remove(response_headers::TENANT);
    let remote_tenant = remote_tenant.as_ref().and_then(|id| id.to_str().ok());
    observe::record(&Finished {
        tenant: remote_tenant.or_else(|| Some(context.served_tenant()?.id().as_str())),
        method: &request.method,
        route: context.endpoint.map(|endpoint| &endpoint.metrics),
        status: response.status(),
        duration: started.elapsed(),
        request_id: &request.request_id,
        span: span.as_ref(),
        node: &app.settings.node_name,
    });
    if let Some(span) = span {
        span.end(response.status());
    }
    if request.method == Method::HEAD { response_headers::without_body(response) } else { response }
}

/// Makes one attempt to process the request on this node. An error means that the caller must retry or forward the
/// request; every other failure becomes a response.
pub(crate) async fn attempt<'a, B: Stream>(
    app: &'a Arc<App>,
    request: &RequestHead,
    body: &mut RequestBody<B>,
    context: &mut RequestContext<'a>,
    deadline: Instant,
) -> Result<Response, RetryReason> {
    (context.tenant, context.subject, context.named, context.handled) = Default::default();
    // Pinned here, because each wrapper would otherwise contain a copy of the large future.
    let answered = {
        let handling = pin!(handle(app, request, body, context));
        guard(app, deadline, trace::scope(TraceContext::of(&request.headers), handling)).await
    };
    let mut response = match context.limit_failed_revocation(answered) {
        Ok(response) => response,
        Err(error) => match error.retry_reason() {
            Some(route) => return Err(route),
            None => app.protocols.error_response(app, context.endpoint, request, error),
        },
    };
    add_response_headers(app, request, context, &mut response);
    if cors::origin(&request.headers).is_some() {
        match cors::apply(app, request, context, &mut response).await {
            // The handler has already run. Forwarding the request only for its CORS headers would run the handler
            // twice.
            Err(_) if context.handled => cors::apply_from_replica(app, request, &mut response),
            result => result?,
        }
    }
    if let Some(tenant) = context.served_tenant().filter(|_| !context.is_trial) {
        tenant.count_request();
    }
    Ok(response)
}

/// Adds the headers with the node's name and the status of the rate limit.
pub(crate) fn add_response_headers(
    app: &App,
    request: &RequestHead,
    context: &RequestContext<'_>,
    response: &mut Response,
) {
    let uncounted = || app.limits.peek(&anonymous(Network::of(request.client)));
    let of_address = response.extensions_mut().remove::<RateLimitStatus>();
    let limit_status = nearest(context.counted.unwrap_or_else(uncounted), of_address);
    let headers = response.headers_mut();
    headers.insert(response_headers::NODE, app.node.clone());
    response_headers::rate_limit(headers, limit_status);
}

async fn handle<'a, B: Stream>(
    app: &'a Arc<App>,
    request: &RequestHead,
    body: &mut RequestBody<B>,
    context: &mut RequestContext<'a>,
) -> Result<Response, Error> {
    head_checks::check(app, request, context)?;
    if let Some(code) = context.misdirected {
        // Prevent forwarding for the CORS headers. The other node would not repeat this check, and would
        // serve the request.
        context.handled = true;
        return Err(code.into());
    }
    if let Some(former) = context.host.as_ref().filter(|host| host.is_former) {
        context.handled = true;
        return tenant_host::redirect_from_former(app, former, request);
    }
    if request.method == Method::OPTIONS {
        return options(app, request);
    }
    let (endpoint, parameters) = app.find(request.listener, &request.method, request.uri.path())?;
    context.endpoint = Some(endpoint);
    fetch_destination::check(endpoint, &request.headers)?;
    if tenant_host::is_misdirected(app, endpoint, request, context) {
        context.handled = true;
        return host_redirect::replaced_host_page(app, request);
    }
    if let Some(redirect) = loopback::redirect(app, endpoint, request) {
        return Ok(redirect);
    }

    // Only a token check has a key. A cached response skips all the remaining steps except the rate limit.
    if context.check_key.is_none() {
        context.check_key = checks::key_of(app, endpoint, request, body).await;
    }
    let key = context.check_key;
    if let Some(key) = key
        && let Some(response) = checks::answer(app, key, context).await?
    {
        return visitors::count_response(app, context, response);
    }
    // Boxed to keep the future of a cached check small.
    let running = Box::pin(steps::run(app, endpoint, parameters, request, body, context));
    let (mut response, dependencies) = match key {
        Some(_) => checks::compute(app, running).await?,
        None => (running.await?, None),
    };
    context.subject = response.extensions_mut().remove().or(context.subject);
    let response = visitors::count_response(app, context, response)?;
    // The response stays cached until one of the records that it depends on changes, for example by a logout.
    if let (Some(key), Some(subject), Some(dependencies)) = (key, context.subject, dependencies) {
        checks::store(app, key, &response, subject, dependencies);
    }
    Ok(response)
}

fn request_timeout(app: &App, endpoint: Option<&Endpoint>) -> Duration {
    let timeouts = &app.settings.timeouts;
    match endpoint {
        Some(endpoint) if endpoint.takes_lines => timeouts.import,
        _ => timeouts.request,
    }
}

fn options(app: &App, request: &RequestHead) -> Result<Response, Error> {
    if request.uri.path() == "*" {
        // `OPTIONS *` concerns the whole server (RFC 9110 §9.3.7).
        return Ok(cors::options(&HeaderValue::from_static(head_checks::METHODS), None));
    }
    let allow = app.allow(request.listener, request.uri.path()).ok_or_else(Error::not_found)?;
    let is_preflight = cors::is_preflight(&request.method, &request.headers);
    Ok(cors::options(&allow, is_preflight.then_some(&*request.headers)))
}

/// Converts a timeout or a panic of the handler into an error response.
async fn guard(
    app: &App,
    deadline: Instant,
    handling: impl Future<Output = Result<Response, Error>>,
) -> Result<Response, Error> {
    let handling = AssertUnwindSafe(handling).catch_unwind();
    match tokio::time::timeout_at(deadline, handling).await {
        Ok(Ok(answer)) => answer,
        Ok(Err(panic)) => {
            let node = &app.settings.node_name;
            let cause = panic_text(&*panic);
            Err(Error::internal(format!("a handler panicked on {node}: {cause}")))
        }
        Err(_) => {
            let message = "The request timed out; try again with the same Idempotency-Key";
            Err(Error::unavailable(message, Duration::from_secs(1)))
        }
    }
}

fn anonymous(network: Network) -> RateLimitSubject {
    RateLimitSubject::anonymous(TenantNumber::DEFAULT.0, network)
}

fn finish(app: &App, request: &RequestHead, context: &RequestContext<'_>, response: &mut Response) {
    let base_url = app.base_url_at(context.host.as_ref());
    let is_https = app.https || base_url.starts_with("https://");
    if context.host.is_none() {
        app.base_path.add(response);
    } else if is_https && !app.https && context.endpoint.is_some_and(|it| !it.is_token_check) {
        tenant_host::secure_cookies(response.headers_mut());
    }
    let headers = response.headers_mut();
    headers.insert(request_id::HEADER, request.request_id.clone());
    response_headers::secure(headers, is_https);
    cors::vary(headers);
    long_redirect::shorten(base_url, response);
}
