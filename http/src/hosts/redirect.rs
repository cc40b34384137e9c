//! Redirects to the host of a tenant. Behind a proxy that replaces `Host`, they would repeat without end.
//!
//! Decision: the loop is detected by a query parameter, because such a proxy may add no header that reveals
//! it. When a client repeats a redirect, the parameter is added. If a request then returns with it, it
//! receives an error page. Other redirects keep their URL, so that the parameter stays out of bookmarks.

use http::header::LOCATION;
use http::{HeaderValue, StatusCode};
use janua_state::identity::tenants::host_of;

use crate::app::App;
use crate::error::Error;
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// Returns the redirect to an absolute URL, or the page if the request has followed it already.
pub(crate) fn respond(app: &App, request: &RequestHead, url: &str) -> Result<Response, Error> {
    let marker = format!("janua_host={}", host_of(url));
    if request.uri.query().is_some_and(|query| query.ends_with(&marker)) {
        return replaced_host_page(app, request);
    }
    let mut location = url.to_owned();
    if app.redirects.count(request, url, app.services.clock.now()) {
        location.push(if url.contains('?') { '&' } else { '?' });
        location.push_str(&marker);
    }
    let location = HeaderValue::try_from(location.into_bytes()).map_err(|_| Error::not_found())?;
    let mut response = Response::default();
    *response.status_mut() =
        if request.method.is_safe() { StatusCode::FOUND } else { StatusCode::TEMPORARY_REDIRECT };
    response.headers_mut().insert(LOCATION, location);
    Ok(response)
}

/// Returns the page that names the proxy's setting.
pub(crate) fn replaced_host_page(app: &App, request: &RequestHead) -> Result<Response, Error> {
    let page = app.protocols.iter().find_map(|it| it.replaced_host_page(request));
    page.ok_or_else(Error::not_found)
}
