//! Applies the CORS rules of a tenant to a response. The tenant is the one that the request names,
//! in a header or by a secret in its body. Otherwise it is the default tenant.
//!
//! Decision: a preflight lacks the headers and the body that name a tenant. If the announced
//! request may concern any tenant, the preflight is accepted. This is the case in three situations:
//!
//! - There is no default tenant.
//! - The preflight announces a header that names a tenant.
//! - The endpoint finds the tenant in the body.
//!
//! The rules of the named tenant then apply to the response of the actual request. This is safe: a
//! page can only send credentials that it already has.
//!
//! Decision: if the tenant's leader is unavailable, the settings in this node's replica apply. Without CORS
//! headers, a page would see a network error instead of the 503. The replica also decides preflights, which
//! is safe because the leader checks the actual request.

use std::sync::Arc;

use http::header::{ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_REQUEST_METHOD};
use http::{HeaderMap, HeaderValue, Method};
use janua_actors::settings::Settings;
use janua_services::unlisted;

use super::Incoming;
use super::finish::Findings;
use crate::app::App;
use crate::browser::cors::{
    self, allow_origin, allow_preflight, allows_an_origin, announces_tenant_header, is_preflight,
    remove_preflight_headers,
};
use crate::caller;
use crate::error::RetryReason;
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// Allows a page to read the response if the tenant's rules permit it.
pub(super) async fn apply(
    incoming: &Incoming<'_>,
    findings: &Findings,
    response: &mut Response,
) -> Result<(), RetryReason> {
    let Incoming { app, head: request, .. } = incoming;
    let headers = response.headers_mut();
    if apply_open_protocol(app, request, headers) {
        return apply_credentials(app, request, headers).await;
    }
    let origin = match foreign_origin(app, request) {
        Some(origin) if !allows_an_origin(headers) => origin,
        _ => {
            remove_preflight_headers(headers);
            return Ok(());
        }
    };
    if let Some(None) = findings.named.get() {
        // No tenant has issued the secret in the request. The response is the same for all tenants.
        cors::allow_all_origins(headers);
        return Ok(());
    }
    let is_preflight_request = is_preflight(&request.method, &request.headers);
    let rules = rules(app, request, findings).await;
    match &rules {
        Ok(Some(settings)) => allow_origin(headers, origin, settings),
        Err(_) if !is_preflight_request => {}
        Ok(None) | Err(_) => add_replica_headers(app, request, headers),
    }
    if is_preflight_request && !allows_an_origin(headers) && may_concern_any_tenant(app, request) {
        allow_preflight(headers, origin);
    }
    if let (Err(route), false) = (rules, allows_an_origin(headers)) {
        return Err(route);
    }
    if !allows_an_origin(headers) {
        report(app.base_url_at(incoming.host()), request, origin);
    }
    remove_preflight_headers(headers);
    Ok(())
}

/// Names the origin instead of `*`, if an open protocol accepts its credentials.
async fn apply_credentials(
    app: &App,
    request: &RequestHead,
    headers: &mut HeaderMap,
) -> Result<(), RetryReason> {
    let Some(origin) = cors::origin(&request.headers) else { return Ok(()) };
    let path = request.uri.path();
    let text = origin.to_str().unwrap_or_default();
    match app.protocols.at(path).allows_credentials(app, path, text).await {
        Ok(true) => cors::allow_credentials(headers, origin),
        Ok(false) => {}
        Err(error) => return error.retry_reason().map_or(Ok(()), Err),
    }
    Ok(())
}

/// Logs an origin whose page cannot read the response. Pages of this server and navigations need no permission.
fn report(base_url: &str, request: &RequestHead, origin: &HeaderValue) {
    let has = |name: &str, value: &str| request.headers.get(name).is_some_and(|sent| sent == value);
    let Ok(origin) = origin.to_str() else { return };
    let path = base_url.strip_prefix(origin);
    let is_own = path.is_some_and(|path| path.is_empty() || path.starts_with('/'));
    if !is_own && !has("sec-fetch-site", "same-origin") && !has("sec-fetch-mode", "navigate") {
        unlisted::report("allowedOrigins", origin);
    }
}

/// Applies the rules of this node's replica to a final response, which is not retried on another
/// node.
pub(crate) fn apply_from_replica(app: &App, request: &RequestHead, response: &mut Response) {
    add_replica_headers(app, request, response.headers_mut());
    remove_preflight_headers(response.headers_mut());
}

/// Applies the rules of this node's replica, which may be a follower.
pub(crate) fn add_replica_headers(app: &App, request: &RequestHead, headers: &mut HeaderMap) {
    if !apply_open_protocol(app, request, headers)
        && let Some(origin) = foreign_origin(app, request)
        && let Some(settings) = caller::replica_settings(app, &request.headers)
    {
        allow_origin(headers, origin, &settings);
    }
}

/// Allows all origins if the protocol of the path does. Returns true in that case.
fn apply_open_protocol(app: &App, request: &RequestHead, headers: &mut HeaderMap) -> bool {
    let exposed = app.protocols.at(request.uri.path()).exposed_to_all_origins();
    if let Some(exposed) = exposed {
        cors::allow_all_origins(headers);
        headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static(exposed));
    }
    exposed.is_some()
}

/// Returns the origin of the page that sent the request. Returns `None` if the protocol of the path
/// allows no other origin.
fn foreign_origin<'a>(app: &App, request: &'a RequestHead) -> Option<&'a HeaderValue> {
    let protocol = app.protocols.at(request.uri.path());
    cors::origin(&request.headers).filter(|_| protocol.allows_cross_origin())
}

async fn rules(
    app: &App,
    request: &RequestHead,
    findings: &Findings,
) -> Result<Option<Arc<Settings>>, RetryReason> {
    let named = findings.named.get().and_then(Option::as_ref);
    let tenant = match named.or(findings.tenant.as_ref()) {
        Some(tenant) => Some(tenant.clone()),
        None => caller::named_tenant(app, &request.headers).await?,
    };
    match tenant {
        Some(tenant) => Ok(tenant.settings().await.ok()),
        None => Ok(None),
    }
}

fn may_concern_any_tenant(app: &App, request: &RequestHead) -> bool {
    let method = request.headers.get(ACCESS_CONTROL_REQUEST_METHOD);
    let method = method.and_then(|name| Method::from_bytes(name.as_bytes()).ok());
    let by_its_body = method.is_some_and(|method| {
        let found = app.find(request.listener, &method, request.uri.path());
        found.is_ok_and(|(endpoint, _)| endpoint.tenant_from_body)
    });
    !caller::has_tenant_header(&request.headers)
        && (app.settings.default_tenant.is_none()
            || announces_tenant_header(&request.headers)
            || by_its_body)
}
