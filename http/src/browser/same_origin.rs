//! The same-origin check for requests with a cookie. The browser reports the origin in `Sec-Fetch-Site`, else in `Origin`.

use http::header::{CONTENT_TYPE, HOST, ORIGIN};
use http::{HeaderMap, HeaderName};

use crate::request::body::has_media_type;

const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// True unless a page of another origin has sent the request. `Origin` is `null` for forms of pages with a strict
/// referrer policy, such as the hosted pages. In that case only the attribute `SameSite` protects the cookie.
pub fn is_same_origin(headers: &HeaderMap) -> bool {
    let text = |name: &HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(site) = text(&FETCH_SITE) {
        return matches!(site, "same-origin" | "none");
    }
    match text(&ORIGIN) {
        None | Some("null") => true,
        Some(origin) => {
            let authority = origin.split_once("://").map(|(_, authority)| authority);
            authority.is_some_and(|authority| text(&HOST) == Some(authority))
        }
    }
}

/// True if a page of another origin has sent a request that needs no CORS preflight: a navigation, a form or the like.
///
/// Invariant: no endpoint verifies a password for such a request, because the API requires JSON and hosted
/// forms require the same origin. These requests have their own rate limit, which would otherwise give an
/// attacker a second set of guesses.
pub fn is_foreign_simple_request(headers: &HeaderMap) -> bool {
    const SAFELISTED: [&str; 3] =
        ["application/x-www-form-urlencoded", "multipart/form-data", "text/plain"];
    // Browsers allow non-ASCII bytes in a parameter. No endpoint accepts such a type.
    let has_type = headers.get(CONTENT_TYPE).is_some_and(|value| value.to_str().is_ok());
    !is_same_origin(headers) && (!has_type || has_media_type(headers, &SAFELISTED))
}
