//! The properties of a request that guards read.

use std::net::{IpAddr, SocketAddr};

use http::header::{ACCEPT, AUTHORIZATION, ORIGIN, UPGRADE};
use http::request::Parts;
use http::{Extensions, HeaderMap, HeaderName, HeaderValue, Method};
use janua_http::browser::same_origin::is_same_origin;

const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
const FETCH_MODE: HeaderName = HeaderName::from_static("sec-fetch-mode");
const FETCH_DESTINATION: HeaderName = HeaderName::from_static("sec-fetch-dest");
const PURPOSE: HeaderName = HeaderName::from_static("sec-purpose");

/// A function that finds the IP address of a request's connection.
pub(crate) type PeerOf = fn(&Extensions) -> Option<IpAddr>;

/// Returns the IP address in axum's `ConnectInfo`, or in an extension of the type `SocketAddr`.
pub(crate) fn peer(extensions: &Extensions) -> Option<IpAddr> {
    #[cfg(feature = "axum")]
    {
        use axum::extract::connect_info::{ConnectInfo, MockConnectInfo};
        if let Some(ConnectInfo::<SocketAddr>(peer)) = extensions.get() {
            return Some(peer.ip());
        }
        if let Some(MockConnectInfo::<SocketAddr>(peer)) = extensions.get() {
            return Some(peer.ip());
        }
    }
    extensions.get().map(SocketAddr::ip)
}

/// Returns the header `Authorization` and its token, if it has the scheme `Bearer` (RFC 6750 §2.1). The token may be
/// empty: a script that has lost its token must not continue with the cookie of whoever uses the browser.
pub(crate) fn bearer(headers: &HeaderMap) -> Option<(&HeaderValue, &[u8])> {
    headers.get_all(AUTHORIZATION).iter().find_map(|line| {
        let (scheme, token) = line.as_bytes().split_at_checked("bearer".len())?;
        let is_bearer = scheme.eq_ignore_ascii_case(b"bearer")
            && token.first().is_none_or(u8::is_ascii_whitespace);
        is_bearer.then(|| (line, token.trim_ascii()))
    })
}

/// True for a request of the application's own pages, and for a link from elsewhere. `Origin: null` can come from any
/// page, and the application may have no form tokens.
pub(crate) fn accepts_cookie(headers: &HeaderMap, own_origin: &str) -> bool {
    let value = |name| headers.get(name).map(HeaderValue::as_bytes);
    match (value(FETCH_SITE), value(ORIGIN)) {
        (Some(b"same-origin"), _) | (None | Some(b"none"), None) => true,
        (_, Some(b"null")) => false,
        // A proxy may replace `Host`.
        (None, Some(origin)) if origin == own_origin.as_bytes() => true,
        (_, Some(origin)) => {
            scheme(origin) == scheme(own_origin.as_bytes()) && is_same_origin(headers)
        }
        (Some(_), None) => matches!(value(FETCH_MODE), Some(b"navigate")),
    }
}

fn scheme(origin: &[u8]) -> Option<&[u8]> {
    origin.split(|byte| *byte == b':').next()
}

/// True for a change with the cookie that a page of another origin requests (CSRF). A browser adds no token by itself.
pub(super) fn is_foreign_change(head: &Parts, own_origin: &str) -> bool {
    let headers = &head.headers;
    let is_foreign =
        || text(headers, FETCH_SITE).ends_with("-site") || !accepts_cookie(headers, own_origin);
    !is_read(head) && bearer(headers).is_none() && is_foreign()
}

/// True if a request changes nothing. A WebSocket can, although it starts with a `GET`.
fn is_read(head: &Parts) -> bool {
    matches!(head.method, Method::GET | Method::HEAD | Method::OPTIONS)
        && !head.headers.contains_key(UPGRADE)
}

pub(super) fn accepts_page(headers: &HeaderMap) -> bool {
    text(headers, ACCEPT).contains("text/html")
}

/// False if the headers show an image, a frame, a script's request or a prefetch. A client such as curl has none of them.
pub(super) fn is_navigation(headers: &HeaderMap) -> bool {
    let mode = text(headers, FETCH_MODE);
    !text(headers, PURPOSE).contains("prefetch")
        && match text(headers, FETCH_DESTINATION) {
            "document" => true,
            // A navigation loses its destination in a service worker.
            "empty" => mode == "navigate",
            "" => mode != "no-cors" && !text(headers, ACCEPT).starts_with("image/"),
            _ => false,
        }
}

/// Returns the path and query of a page that a browser opens. Such a request can continue after a redirect, unlike one
/// with a token: a login would not replace that token.
pub(super) fn requested_page(head: &Parts) -> Option<&str> {
    let uri = &head.uri;
    // A nested router sees only the rest of the path.
    #[cfg(feature = "axum")]
    let uri = head.extensions.get::<axum::extract::OriginalUri>().map_or(uri, |it| &it.0);
    let headers = &head.headers;
    let is_page = is_read(head)
        && accepts_page(headers)
        && is_navigation(headers)
        && bearer(headers).is_none();
    is_page.then(|| uri.path_and_query().map_or("/", |path| path.as_str()))
}

fn text(headers: &HeaderMap, name: HeaderName) -> &str {
    headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}
