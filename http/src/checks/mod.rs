//! The fast path of token checks. A repeated check receives its earlier response, until a record that the response
//! depends on changes, or one of its times arrives. `docs/internals/token-checks.md` describes the design.
//!
//! Invariant: a cached response is as linearizable as a computed one. Its dependencies are checked after the lease of
//! the leader, or after a replica has reached the commit position. It counts in the same rate limit.

mod cache;
mod key;

use std::any::Any;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderName, HeaderValue, StatusCode};
use janua_base::caches;
use janua_base::dependencies::{self, Dependencies};
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_services::clock::Clock;
use metrics::Counter;

use self::cache::{FairCache, Owner};
pub(crate) use self::key::CheckKey;
use self::key::KeyHasher;
use crate::app::App;
use crate::endpoint::Endpoint;
use crate::error::Error;
use crate::limits::RateLimitSubject;
use crate::pipeline::RequestContext;
use crate::request::body::{RequestBody, Stream};
use crate::request::input::Schemas;
use crate::request::request_head::RequestHead;
use crate::response::body::Body;
use crate::response::output::{Output, Response};

/// Maximum age of a response. Unused ones then free their memory, and the last use of an API key is recorded again.
const MAX_AGE: Duration = Duration::from_secs(300);

/// Maximum size of a request's body, in bytes. It is read before the caller is authenticated.
const MAX_BODY_BYTES: u64 = 16 * 1024;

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
    hits: Counter,
    misses: Counter,
}

/// A successful response of a handler.
struct CachedResponse {
    dependencies: Dependencies,
    subject: RateLimitSubject,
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

    /// Removes the responses that are no longer valid. Call it about once a minute.
    pub fn tidy(&self, now: Timestamp) {
        self.responses.retain(|cached| cached.dependencies.are_valid_at(now));
    }
}

/// Returns the key of a request, if its response may be cached.
pub(crate) async fn key_of<B: Stream>(
    app: &App,
    endpoint: &Endpoint,
    request: &RequestHead,
    body: &mut RequestBody<B>,
) -> Option<CheckKey> {
    if !endpoint.is_token_check
        || !endpoint.protocol.allows_cached_response(&request.headers)
        || (endpoint.takes_body && body.length()? > MAX_BODY_BYTES)
    {
        return None;
    }
    let body = body.read_for(Some(endpoint), &request.headers, &app.settings).await.ok()?;
    Some(app.checks.hasher.key_of(request, &body))
}

/// Returns the party that pays for a cached check, according to records that may be stale.
pub(crate) fn subject_of(app: &App, key: CheckKey) -> Option<RateLimitSubject> {
    let cached = app.checks.responses.get(key)?;
    cached.dependencies.are_valid_at(app.runtime().ok()?.clock().now()).then_some(cached.subject)
}

/// Answers a check from the cache. An error leads the request to this node's replica.
pub(crate) async fn answer(
    app: &App,
    key: CheckKey,
    context: &mut RequestContext<'_>,
) -> Result<Option<Response>, Error> {
    let found = app.checks.responses.get(key);
    let Some(cached) = found.filter(|it| it.dependencies.are_unchanged()) else { return Ok(None) };
    let runtime = app.runtime()?;
    let number = TenantNumber(cached.subject.tenant);
    let tenant = match runtime.tenant(number).await {
        Ok(Some(tenant)) => tenant,
        Err(error) if runtime.node().shards.of(number).can_serve_as_replica() => {
            return Err(error.into());
        }
        _ => return Ok(None),
    };
    tenant.read().await?;
    if !cached.dependencies.are_valid_at(runtime.clock().now()) {
        return Ok(None);
    }
    app.checks.hits.increment(1);
    (context.tenant, context.subject) = (Some(tenant), Some(cached.subject));
    let mut response = Response::new(Bytes::copy_from_slice(&cached.body).into());
    let headers = response.headers_mut();
    headers.reserve(cached.headers.len() + COMMON_HEADERS);
    for (name, value) in &cached.headers {
        headers.append(name, value.clone());
    }
    if let Some(parsed) = &cached.parsed {
        response.extensions_mut().insert(parsed.clone());
    }
    Ok(Some(response))
}

/// Runs a check, and returns its dependencies if it has completed without waiting.
pub(crate) async fn compute(
    app: &App,
    mut check: Pin<Box<impl Future<Output = Result<Response, Error>>>>,
) -> Result<(Response, Option<Dependencies>), Error> {
    let now = app.runtime()?.clock().now();
    let end = now.after(MAX_AGE);
    let first_poll = poll_fn(|task| {
        Poll::Ready(dependencies::record(now, || {
            dependencies::end_at(end);
            check.as_mut().poll(task)
        }))
    });
    let (polled, recorded) = first_poll.await;
    let computed = match polled {
        Poll::Ready(result) => (result?, Some(recorded)),
        Poll::Pending => (check.await?, None),
    };
    app.checks.misses.increment(1);
    Ok(computed)
}

/// Adds a response to the cache, if it is a success that may be reused.
pub(crate) fn store(
    app: &App,
    key: CheckKey,
    response: &Response,
    subject: RateLimitSubject,
    dependencies: Dependencies,
) {
    let (StatusCode::OK, Body::Whole(body)) = (response.status(), response.body()) else { return };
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
    let cached = CachedResponse { dependencies, subject, headers, body: body[..].into(), parsed };
    let user = match response.extensions().get::<UserShare>() {
        Some(UserShare(user)) => app.checks.hasher.hash_of(user),
        None => app.checks.hasher.hash_of(subject.user.unwrap_or(subject.api)),
    };
    app.checks.responses.insert(key, Owner::new(subject.tenant, user), bytes, cached);
}
