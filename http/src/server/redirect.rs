//! The listener without TLS. It answers the challenge HTTP-01, and redirects known hosts to their stored URL.

use http::header::{HOST, LOCATION};
use http::request::Parts;
use http::{HeaderValue, StatusCode};
use janua_actors::cluster::certificates::Certificates;
use janua_actors::routing::hosts::Hosts;
use janua_state::identity::tenants::host_of;
use tokio::time::timeout;
use url::Url;

use crate::app::App;
use crate::response::output::Response;

/// Answers a request. No endpoint receives it.
pub async fn answer(app: &App, request: &Parts) -> Response {
    if timeout(app.settings.timeouts.request, app.wait_for_replicas()).await.is_err() {
        return empty(StatusCode::SERVICE_UNAVAILABLE);
    }
    find(app, request).unwrap_or_else(|| empty(StatusCode::NOT_FOUND))
}

fn find(app: &App, request: &Parts) -> Option<Response> {
    let node = app.runtime().ok()?.node();
    let named = request.uri.host().or_else(|| request.headers.get(HOST)?.to_str().ok())?;
    let host = host_of(named).to_ascii_lowercase();
    if let Some(token) = request.uri.path().strip_prefix("/.well-known/acme-challenge/") {
        let text = Certificates::of(node)?.key_authorization(&host)?;
        let is_expected = text.split('.').next() == Some(token);
        return is_expected.then(|| Response::new(text.into()));
    }
    let settings = &app.settings;
    let tenants = Hosts::of(node).all();
    let of_tenant = tenants.get(&host).map(|tenant| &tenant.url);
    let known = [Some(&settings.public_url), settings.admin_url.as_ref(), of_tenant];
    let mut known = known.into_iter().filter_map(|url| Url::parse(url?).ok());
    let origin = known.find(|url| url.host_str().map(host_of) == Some(host.as_str()))?.origin();
    let query = request.uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    let path = request.uri.path().strip_prefix('/')?;
    let location = format!("{}/{path}{query}", origin.ascii_serialization());
    let mut response = empty(StatusCode::PERMANENT_REDIRECT);
    response.headers_mut().insert(LOCATION, HeaderValue::try_from(location.into_bytes()).ok()?);
    Some(response)
}

fn empty(status: StatusCode) -> Response {
    let mut response = Response::default();
    *response.status_mut() = status;
    response
}
