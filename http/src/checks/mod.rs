//! The fast path of token checks. A repeated check receives its earlier response, until a record that the response
//! depends on changes, or one of its times arrives. `docs/internals/token-checks.md` describes the design.
//!
//! Invariant: a cached response is returned only after the leader has confirmed its lease, or the replica has
//! reached the commit position, and its records are unchanged. Otherwise the cache could accept a token after
//! its logout has returned. It counts in the same rate limit as a computed response.

mod cache;
mod key;

use std::any::Any;
use std::sync::Arc;

use bytes::Bytes;
use http::{HeaderName, HeaderValue, StatusCode};
use janua_base::caches;
use janua_base::dependencies::Dependencies;
use janua_base::timestamp::Timestamp;
use janua_services::clock::Clock;
use metrics::Counter;

use self::cache::{FairCache, Owner};
pub(crate) use self::key::CheckKey;
use self::key::KeyHasher;
use crate::error::Error;
use crate::limits::RateLimitSubject;
use crate::request::input::Schemas;
use crate::request::request_head::RequestHead;
use crate::response::body::Body;
use crate::response::output::{Output, Response};

/// Room for the headers that the pipeline adds.
const COMMON_HEADERS: usize = 14;

/// The response to a check, with the id of the user whose share of the cache it uses. Other responses use the share of
/// the party that pays for the request.
pub struct ForUser<O>(pub O, pub String);

#[derive(Clone)]
struct UserShare(String);

impl<O: Output> Output for ForUser<O> {
    fn respond(self) -> Result<Response, Error> {
        let mut response = self.0.respond()?;
        response.extensions_mut().insert(UserShare(self.1));
        Ok(response)
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        O::describe(schemas)
    }
}

/// Extension of a response: its body as a value, which a caller in this process need not parse. The cache keeps it.
#[derive(Clone)]
pub struct ParsedBody(pub Arc<dyn Any + Send + Sync>);

/// The cached checks of a node.
pub(crate) struct Checks {
    responses: Arc<FairCache<CachedResponse>>,
    hasher: KeyHasher,
    pub hits: Counter,
    pub misses: Counter,
}

/// A successful response of a handler.
pub(crate) struct CachedResponse {
    pub dependencies: Dependencies,
    /// The party that pays for each use.
    pub subject: RateLimitSubject,
    headers: Box<[(HeaderName, HeaderValue)]>,
    body: Box<[u8]>,
    parsed: Option<ParsedBody>,
}

impl Checks {
    /// Creates a cache of at most this many bytes.
    pub fn new(max_bytes: usize, clock: &dyn Clock) -> Self {
        let responses = Arc::new(FairCache::new(max_bytes));
        caches::register("token_checks", &responses, FairCache::size);
        let counter = |result| metrics::counter!("janua_token_checks_total", "cache" => result);
        let hasher = KeyHasher::new(&clock.random());
        Self { responses, hasher, hits: counter("hit"), misses: counter("miss") }
    }

    /// Returns the key of a request.
    pub fn key_of(&self, request: &RequestHead, body: &[u8]) -> CheckKey {
        self.hasher.key_of(request, body)
    }

    /// Returns the response with a key. The caller checks its dependencies.
    pub fn get(&self, key: CheckKey) -> Option<Arc<CachedResponse>> {
        self.responses.get(key)
    }

    /// Adds a response, if it is a success that may be reused.
    pub fn store(
        &self,
        key: CheckKey,
        response: &Response,
        subject: RateLimitSubject,
        dependencies: Dependencies,
    ) {
        let (StatusCode::OK, Body::Whole(body)) = (response.status(), response.body()) else {
            return;
        };
        if !dependencies.are_unchanged() {
            return;
        }
        let headers = response.headers().iter().map(|(name, value)| (name.clone(), value.clone()));
        let headers: Box<[_]> = headers.collect();
        let texts: usize = headers.iter().map(|(_, value)| value.len()).sum();
        let parsed = response.extensions().get::<ParsedBody>().cloned();
        // A value needs about three times the bytes of its JSON, because each text has an allocation.
        let bodies = body.len() * if parsed.is_some() { 4 } else { 1 };
        let bytes = dependencies.bytes() + size_of_val(&*headers) + texts + bodies;
        let cached =
            CachedResponse { dependencies, subject, headers, body: body[..].into(), parsed };
        let user = match response.extensions().get::<UserShare>() {
            Some(UserShare(user)) => self.hasher.hash_of(user),
            None => self.hasher.hash_of(subject.user.unwrap_or(subject.api)),
        };
        self.responses.insert(key, Owner::new(subject.tenant, user), bytes, cached);
    }

    /// Removes the responses that are no longer valid. Call it about once a minute.
    pub fn tidy(&self, now: Timestamp) {
        self.responses.retain(|cached| cached.dependencies.are_valid_at(now));
    }
}

impl CachedResponse {
    /// Creates a copy for a client.
    pub fn to_response(&self) -> Response {
        let mut response = Response::new(Bytes::copy_from_slice(&self.body).into());
        let headers = response.headers_mut();
        headers.reserve(self.headers.len() + COMMON_HEADERS);
        for (name, value) in &self.headers {
            headers.append(name, value.clone());
        }
        if let Some(parsed) = &self.parsed {
            response.extensions_mut().insert(parsed.clone());
        }
        response
    }
}
