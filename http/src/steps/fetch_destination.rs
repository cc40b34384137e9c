//! Rejection of requests that a foreign page causes with images, scripts and similar elements (Fetch Metadata).
//!
//! Invariant: this check runs before authentication and rate limits. Otherwise a page with many `<img>` tags
//! that point at Janua could use up the limits of its visitors, and block their logins.

use http::header::AUTHORIZATION;
use http::{HeaderMap, HeaderName};

use crate::browser::same_origin::is_same_origin;
use crate::endpoint::{Endpoint, Limit};
use crate::error::{Detail, Error};

const DESTINATION: HeaderName = HeaderName::from_static("sec-fetch-dest");

/// Rejects a request to a rate-limited endpoint if its destination has no use for the response.
pub(crate) fn check(endpoint: &Endpoint, headers: &HeaderMap) -> Result<(), Error> {
    let Some(destination) = headers.get(DESTINATION) else { return Ok(()) };
    let has = |name: &str, value: &str| headers.get(name).is_some_and(|sent| sent == value);
    let is_allowed = match (destination.as_bytes(), endpoint.protocol.serves_pages()) {
        (b"document" | b"iframe", _) => true,
        // A foreign script cannot read the response to a `no-cors` request.
        (b"empty", false) if !has("sec-fetch-mode", "no-cors") || is_same_origin(headers) => true,
        // A script of the page, a download, or a navigation through a service worker.
        (b"empty", true) => {
            endpoint.protocol.serves_scripts()
                && (has("sec-fetch-site", "same-origin") || has("sec-fetch-mode", "navigate"))
        }
        (_, true) => false,
        // A proxy that checks a token may copy the headers of any request. An element cannot set these.
        (_, false) => headers.contains_key(AUTHORIZATION) || headers.contains_key("x-api-key"),
    };
    if is_allowed || endpoint.limit == Limit::Free {
        return Ok(());
    }
    Err(Error::invalid(vec![Detail::new("Sec-Fetch-Dest", "must be document or iframe")]))
}
