//! The use of the [cache of token checks](crate::checks) around the steps. Only a token check has a key; for any other
//! request, these functions do nothing.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;
use std::time::Duration;

use janua_base::dependencies::{self, Dependencies};
use janua_base::ids::TenantNumber;

use super::Answer;
use super::body::peek;
use super::finish::Findings;
use super::route::Route;
use crate::app::App;
use crate::checks::CheckKey;
use crate::error::Error;
use crate::limits::RateLimitSubject;
use crate::request::body::{RequestBody, Stream};

/// Maximum age of a response. Unused ones then free their memory, and the last use of an API key is recorded again.
const MAX_AGE: Duration = Duration::from_secs(300);

/// Maximum size of a request's body, in bytes. It is read before the caller is authenticated.
const MAX_BODY_BYTES: u64 = 16 * 1024;

/// Returns the key of a request, if its response may be cached.
pub(crate) async fn key_of<B: Stream>(
    &Route { request, endpoint, .. }: &Route<'_>,
    body: &mut RequestBody<B>,
) -> Option<CheckKey> {
    if !endpoint.is_token_check
        || !endpoint.protocol.allows_cached_response(&request.head.headers)
        || (endpoint.takes_body && body.length()? > MAX_BODY_BYTES)
    {
        return None;
    }
    let body = peek(request, endpoint, body).await.ok()?;
    Some(request.app.checks.key_of(&request.head, &body))
}

/// Returns the party that pays for a cached check, according to records that may be stale.
pub(crate) fn payer_of(app: &App, key: CheckKey) -> Option<RateLimitSubject> {
    let cached = app.checks.get(key)?;
    cached.dependencies.are_valid_at(app.runtime().ok()?.clock().now()).then_some(cached.subject)
}

/// Answers a check from the cache. An error leads the request to this node's replica.
pub(crate) async fn find(
    app: &App,
    key: Option<CheckKey>,
    findings: &mut Findings,
) -> Result<Option<Answer>, Error> {
    let found = key.and_then(|key| app.checks.get(key));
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
    findings.tenant = Some(tenant);
    Ok(Some(Answer { response: cached.to_response(), payer: Some(cached.subject) }))
}

/// Runs the steps. For a check that completes without waiting, it also returns the records on which the answer depends.
///
/// The steps are boxed, so that they do not enlarge the future of a cached check.
pub(crate) async fn record(
    app: &App,
    key: Option<CheckKey>,
    mut steps: Pin<Box<impl Future<Output = Result<Answer, Error>>>>,
) -> Result<(Answer, Option<Dependencies>), Error> {
    if key.is_none() {
        return Ok((steps.await?, None));
    }
    let now = app.runtime()?.clock().now();
    let end = now.after(MAX_AGE);
    let first_poll = poll_fn(|task| {
        Poll::Ready(dependencies::record(now, || {
            dependencies::end_at(end);
            steps.as_mut().poll(task)
        }))
    });
    let (polled, recorded) = first_poll.await;
    let computed = match polled {
        Poll::Ready(result) => (result?, Some(recorded)),
        Poll::Pending => (steps.await?, None),
    };
    app.checks.misses.increment(1);
    Ok(computed)
}

/// Caches the answer of a check, until one of its dependencies changes, for example by a logout.
pub(crate) fn store(
    app: &App,
    key: Option<CheckKey>,
    answer: &Answer,
    dependencies: Option<Dependencies>,
) {
    if let (Some(key), Some(payer), Some(dependencies)) = (key, answer.payer, dependencies) {
        app.checks.store(key, &answer.response, payer, dependencies);
    }
}
