//! Requests below the `issuerPath` of a tenant.
//!
//! Decision: the receiving node rewrites that path to `/tenants/ID`, so each endpoint needs only one route.
//! That node may have no replica of the tenant, and so cannot check the path. It passes the original in a
//! header for the serving node to compare. Otherwise any realm name would be accepted.

use http::request::Parts;
use http::{HeaderMap, HeaderName, HeaderValue, Uri};
use janua_actors::routing::hosts::Hosts;
use janua_state::cluster::hosts::TenantHost;

use crate::app::App;
use crate::caller::Caller;
use crate::error::Error;

const SENT: HeaderName = HeaderName::from_static("x-janua-issuer-path");

/// Splits a path into an issuer path and the rest. The name of a document may also precede it (RFC 8414 §3.1).
fn split(path: &str) -> Option<(&str, &str)> {
    let (document, path) = match path.strip_prefix("/.well-known/") {
        Some(name) => path.split_at(path.len() - name.len() + name.find('/')?),
        None => ("", path),
    };
    let name = path.strip_prefix("/auth").unwrap_or(path).strip_prefix("/realms/")?;
    match name.find('/') {
        Some(end) if document.is_empty() => Some(path.split_at(path.len() - name.len() + end)),
        _ => Some((path, document)),
    }
}

/// Rewrites a request below an issuer path, for the tenant of its host or else the default tenant.
pub(super) fn rewrite(app: &App, host: Option<&TenantHost>, head: &mut Parts) -> Option<()> {
    let (sent, rest) = split(head.uri.path())?;
    if host.is_some_and(|host| host.is_former) {
        // Its redirect keeps the path.
        return None;
    }
    let rest = rest.trim_matches('/');
    let declared = app.protocols.iter().find_map(|it| it.resolve_alias(&head.method, rest));
    let rest = declared.as_deref().unwrap_or(rest);
    let query = head.uri.query().unwrap_or_default();
    // An SDK loads the keys of an issuer from any address of the cluster.
    let named = query.strip_prefix("host=").filter(|_| rest == "oauth/jwks");
    let named =
        named.and_then(|name| Hosts::of(app.runtime().ok()?.node()).all().get(name).cloned());
    let tenant =
        host.or(named.as_deref()).map(|it| &it.id).or(app.settings.default_tenant.as_ref())?;
    let separator = if query.is_empty() { "" } else { "?" };
    let mut parts = head.uri.clone().into_parts();
    parts.path_and_query =
        Some(format!("/tenants/{tenant}/{rest}{separator}{query}").parse().ok()?);
    head.headers.insert(SENT, HeaderValue::from_str(sent).ok()?);
    head.uri = Uri::from_parts(parts).ok()?;
    Some(())
}

/// Rejects a request that was sent below another issuer path than its tenant's.
pub(crate) async fn check(headers: &HeaderMap, caller: &Caller) -> Result<(), Error> {
    let Some(sent) = headers.get(SENT) else { return Ok(()) };
    let tenant = caller.tenant.as_ref().ok_or_else(Error::not_found)?.cached().await?;
    let is_own = tenant.urls.own.issuer_path.as_ref().is_some_and(|own| sent == own);
    if is_own { Ok(()) } else { Err(Error::not_found()) }
}
