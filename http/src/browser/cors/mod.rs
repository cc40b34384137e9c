//! CORS (Fetch Standard), by the settings of each tenant. Credentials are sent in headers, which a
//! page must set itself, and never in cookies. These rules therefore only control which pages can
//! read responses.

use http::header::{
    ACCESS_CONTROL_ALLOW_CREDENTIALS, ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS,
    ACCESS_CONTROL_ALLOW_ORIGIN, ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE,
    ACCESS_CONTROL_REQUEST_HEADERS, ACCESS_CONTROL_REQUEST_METHOD, ALLOW, ORIGIN, VARY,
};
use http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use janua_actors::settings::Settings;

use crate::response::output::Response;

/// Headers of the API. A preflight response also allows the announced ones, such as the tracing
/// headers that libraries add to each request.
const REQUEST_HEADERS: &str = "authorization, content-type, idempotency-key, x-api-key, \
                               x-janua-proof, x-organization-id, x-request-id, x-tenant-id";
/// The SDKs read `Date`, because the clock of a device can be wrong.
const EXPOSED: &str = "date, retry-after, x-janua-node, x-ratelimit-bucket, x-ratelimit-limit, \
                       x-ratelimit-remaining, x-ratelimit-reset, x-request-id";

/// Returns the origin of the page that sends the request, if there is one.
pub(crate) fn origin(headers: &HeaderMap) -> Option<&HeaderValue> {
    headers.get(ORIGIN)
}

/// True if the request is a CORS preflight.
pub(crate) fn is_preflight(method: &Method, headers: &HeaderMap) -> bool {
    *method == Method::OPTIONS
        && headers.contains_key(ORIGIN)
        && headers.contains_key(ACCESS_CONTROL_REQUEST_METHOD)
}

/// True if a preflight announces a header that names a tenant.
pub(crate) fn announces_tenant_header(preflight: &HeaderMap) -> bool {
    announced(preflight).any(|name| {
        let known = ["authorization", "x-api-key", "x-tenant-id"];
        known.iter().any(|known| name.eq_ignore_ascii_case(known))
    })
}

/// Returns the header names that a preflight announces.
fn announced(preflight: &HeaderMap) -> impl Iterator<Item = &str> {
    let lines = preflight.get_all(ACCESS_CONTROL_REQUEST_HEADERS).iter();
    let names = lines.filter_map(|line| line.to_str().ok()).flat_map(|line| line.split(','));
    names.map(str::trim).filter(|name| HeaderName::from_bytes(name.as_bytes()).is_ok())
}

/// Creates the response to `OPTIONS` for a path with these methods. `preflight` has the headers of a
/// CORS preflight.
pub(crate) fn options(allow: &HeaderValue, preflight: Option<&HeaderMap>) -> Response {
    let mut response = Response::default();
    *response.status_mut() = StatusCode::NO_CONTENT;
    let headers = response.headers_mut();
    headers.insert(ALLOW, allow.clone());
    if let Some(preflight) = preflight {
        let is_new = |name: &&str| {
            !REQUEST_HEADERS.split(", ").any(|known| known.eq_ignore_ascii_case(name))
        };
        let names = [REQUEST_HEADERS].into_iter().chain(announced(preflight).filter(is_new));
        let names = HeaderValue::try_from(names.collect::<Vec<_>>().join(", "));
        let names = names.unwrap_or(HeaderValue::from_static(REQUEST_HEADERS));
        headers.insert(ACCESS_CONTROL_ALLOW_METHODS, allow.clone());
        headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, names);
        headers.insert(ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600"));
    }
    response
}

/// Allows a page of `origin` to read the response if the tenant allows that origin. An entry of
/// `allowedOrigins` matches exactly, or is `*` for any origin; `*` never allows credentials. The
/// origin of an application counts as an entry.
pub(crate) fn allow_origin(response: &mut HeaderMap, origin: &HeaderValue, settings: &Settings) {
    let allowed = &settings.allowed_origins;
    let exact = allowed.iter().any(|known| known.as_bytes() == origin.as_bytes())
        || origin.to_str().is_ok_and(|origin| settings.applications.has_origin(origin));
    if !exact && !allowed.iter().any(|known| known == "*") {
        return;
    }
    if exact {
        allow_credentials(response, origin);
    } else {
        response.insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    }
    response.insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static(EXPOSED));
}

/// Allows a page of `origin` to read the response, also that of a request with credentials.
pub(crate) fn allow_credentials(response: &mut HeaderMap, origin: &HeaderValue) {
    response.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
    response.insert(ACCESS_CONTROL_ALLOW_CREDENTIALS, HeaderValue::from_static("true"));
}

/// Allows any page to read the response.
pub fn allow_all_origins(response: &mut HeaderMap) {
    response.insert(ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
}

/// Allows a page of `origin` to send the request that the preflight announces. The response to that
/// request decides if the page can read it.
pub(crate) fn allow_preflight(response: &mut HeaderMap, origin: &HeaderValue) {
    response.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone());
}

/// True if the response allows an origin.
pub(crate) fn allows_an_origin(response: &HeaderMap) -> bool {
    response.contains_key(ACCESS_CONTROL_ALLOW_ORIGIN)
}

/// Removes the preflight permissions from a response that allows no origin.
pub(crate) fn remove_preflight_headers(response: &mut HeaderMap) {
    if !allows_an_origin(response) {
        response.remove(ACCESS_CONTROL_ALLOW_METHODS);
        response.remove(ACCESS_CONTROL_ALLOW_HEADERS);
        response.remove(ACCESS_CONTROL_MAX_AGE);
    }
}

/// Adds `Vary: origin`, because the response depends on the origin.
pub(crate) fn vary(response: &mut HeaderMap) {
    response.append(VARY, const { HeaderValue::from_static("origin") });
}

#[cfg(test)]
mod tests {
    use super::*;

    fn admitted(origin: &str, allowed: &[&str]) -> HeaderMap {
        let allowed_origins = allowed.iter().map(|&origin| origin.into()).collect();
        let settings = Settings { allowed_origins, ..Settings::default() };
        let mut headers = HeaderMap::new();
        allow_origin(&mut headers, &HeaderValue::from_str(origin).unwrap(), &settings);
        headers
    }

    #[test]
    fn only_listed_origins_are_admitted() {
        let headers = admitted("https://app.example", &["https://app.example"]);
        assert_eq!(headers[ACCESS_CONTROL_ALLOW_ORIGIN], "https://app.example");
        assert_eq!(headers[ACCESS_CONTROL_ALLOW_CREDENTIALS], "true");
        for foreign in ["https://app.example.evil", "http://app.example", "null"] {
            assert!(admitted(foreign, &["https://app.example"]).is_empty(), "{foreign}");
        }
    }

    #[test]
    fn any_origin_is_admitted_without_credentials() {
        let headers = admitted("https://elsewhere.example", &["*"]);
        assert_eq!(headers[ACCESS_CONTROL_ALLOW_ORIGIN], "*");
        assert!(!headers.contains_key(ACCESS_CONTROL_ALLOW_CREDENTIALS));
    }
}
