//! Redirect of pages from other loopback names to `localhost`, if that is the host of the public URL. Passkeys and the
//! cookies of provider logins work only there.

use http::header::{FORWARDED, HOST, LOCATION};
use http::{HeaderValue, Method, StatusCode};
use janua_services::outbound::is_loopback;
use url::Url;

use crate::app::{App, Listener};
use crate::endpoint::{Access, Endpoint};
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// Returns the redirect for a page that was opened at another loopback name.
///
/// Decision: the redirect keeps the port, because a port other than the public one may belong to another node
/// or to a container's port mapping. At such a port, only the navigation of a browser is redirected.
pub(crate) fn redirect(app: &App, endpoint: &Endpoint, request: &RequestHead) -> Option<Response> {
    let headers = &request.headers;
    let is_file = endpoint.access == Access::Service
        && (!endpoint.is_of_console() || endpoint.path.starts_with("/console/assets/"));
    let is_page = endpoint.protocol.serves_pages()
        && !is_file
        && request.listener == Listener::Public
        && [Method::GET, Method::HEAD].contains(&request.method);
    // A proxy may have replaced the host.
    if !is_page || headers.contains_key(FORWARDED) || headers.contains_key("x-forwarded-for") {
        return None;
    }
    let mut public = Url::parse(&app.settings.public_url).ok()?;
    let host = headers.get(HOST).and_then(|host| host.to_str().ok());
    let host = host.or(request.uri.authority().map(|authority| authority.as_str()))?;
    let opened = Url::parse(&format!("{}://{host}", public.scheme())).ok()?;
    let is_other_name = is_loopback(&opened) && opened.host() != public.host();
    let is_navigation = headers.get("sec-fetch-mode").is_some_and(|mode| mode == "navigate");
    let is_redirected = is_other_name && (is_navigation || opened.port() == public.port());
    if public.host_str() != Some("localhost") || !is_redirected {
        return None;
    }
    public.set_port(opened.port()).ok()?;
    // Forms encode this unreserved character, which can triple the length of `state`.
    let target = request.uri.path_and_query()?.as_str().replace("%7E", "~");
    let location = format!("{}{target}", public.as_str().trim_end_matches('/'));
    let mut response = Response::default();
    *response.status_mut() = StatusCode::TEMPORARY_REDIRECT;
    response.headers_mut().insert(LOCATION, HeaderValue::try_from(location.into_bytes()).ok()?);
    Some(response)
}
