//! Headers that every response has, regardless of its status.

use http::header::{
    CACHE_CONTROL, CONTENT_LENGTH, CONTENT_SECURITY_POLICY, REFERRER_POLICY,
    STRICT_TRANSPORT_SECURITY, X_CONTENT_TYPE_OPTIONS, X_FRAME_OPTIONS,
};
use http::{HeaderMap, HeaderName, HeaderValue, StatusCode};

use crate::response::output::Response;

/// Name of the node that produced the response.
pub const NODE: HeaderName = HeaderName::from_static("x-janua-node");
const LIMIT: HeaderName = HeaderName::from_static("x-ratelimit-limit");
const REMAINING: HeaderName = HeaderName::from_static("x-ratelimit-remaining");
const RESET: HeaderName = HeaderName::from_static("x-ratelimit-reset");
const BUCKET: HeaderName = HeaderName::from_static("x-ratelimit-bucket");

/// Status of a rate limit in the headers of a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RateLimitStatus {
    /// Name of the limit.
    pub bucket: &'static str,
    /// Maximum burst.
    pub limit: u32,
    /// Remaining requests.
    pub remaining: u32,
    /// Time at which the full burst is available again, in Unix seconds.
    pub reset: u64,
}

/// Adds the state of a rate limit; nothing if the limit is off.
pub fn rate_limit(headers: &mut HeaderMap, limit_status: Option<RateLimitStatus>) {
    let Some(limit_status) = limit_status else { return };
    headers.insert(LIMIT, HeaderValue::from(limit_status.limit));
    headers.insert(REMAINING, HeaderValue::from(limit_status.remaining));
    headers.insert(RESET, HeaderValue::from(limit_status.reset));
    headers.insert(BUCKET, HeaderValue::from_static(limit_status.bucket));
}

/// Adds security headers against caching, framing, referrers and content sniffing. A response may
/// set its own `X-Frame-Options`, `Cache-Control` and `Content-Security-Policy`. An empty
/// `X-Frame-Options` is removed, because no value allows every page.
pub fn secure(headers: &mut HeaderMap, https: bool) {
    headers.insert(X_CONTENT_TYPE_OPTIONS, const { HeaderValue::from_static("nosniff") });
    headers.insert(REFERRER_POLICY, const { HeaderValue::from_static("no-referrer") });
    let framing =
        headers.entry(X_FRAME_OPTIONS).or_insert(const { HeaderValue::from_static("DENY") });
    if framing.is_empty() {
        headers.remove(X_FRAME_OPTIONS);
    }
    headers.entry(CACHE_CONTROL).or_insert(const { HeaderValue::from_static("no-store") });
    headers.entry(CONTENT_SECURITY_POLICY).or_insert(
        const { HeaderValue::from_static("default-src 'none'; frame-ancestors 'none'") },
    );
    if https {
        let a_year = const { HeaderValue::from_static("max-age=31536000; includeSubDomains") };
        headers.insert(STRICT_TRANSPORT_SECURITY, a_year);
    }
}

/// Converts the response to `GET` into the response to `HEAD`. It omits the length if that is
/// unknown until the end of the body (RFC 9110 §8.6), and for 304.
pub fn without_body(response: Response) -> Response {
    use hyper::body::Body;

    let length = response.body().size_hint().exact();
    let has_body = response.status() != StatusCode::NOT_MODIFIED;
    let mut response = response.map(|_| Default::default());
    if let Some(length) = length.filter(|_| has_body) {
        response.headers_mut().insert(CONTENT_LENGTH, HeaderValue::from(length));
    }
    response
}

/// Header of a response between nodes: the id of its tenant, for the log. No client receives it.
pub(crate) const TENANT: HeaderName = HeaderName::from_static("x-janua-tenant");
