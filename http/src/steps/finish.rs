//! Last step: turns the result of an attempt into a response, or into the reason to forward the request.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use janua_actors::replica_reads::is_at_replica;
use janua_actors::tenant::TenantRef;

use super::route::EarlyResult;
use super::{Answer, Count, Incoming, Progress, cors, count};
use crate::endpoint::Endpoint;
use crate::error::{Error, RetryReason};
use crate::limits::RateLimitStatus;
use crate::limits::counted::nearest;
use crate::response::output::Response;
use crate::response::response_headers;

/// The facts that the other steps leave for this one. They are not part of their results, because an error, a timeout or
/// a panic ends those steps, and its response still needs the tenant's rules for CORS.
#[derive(Default)]
pub(crate) struct Findings {
    /// The tenant of the caller.
    pub(super) tenant: Option<TenantRef>,
    /// The tenant that the handler has found instead; see `Call::named`.
    pub(super) named: Arc<OnceLock<Option<TenantRef>>>,
    /// The error of the rate limit, if a revocation has continued beyond it.
    pub(super) excess: Option<Error>,
    /// True if no other node may repeat the request, for example because its handler has run.
    pub(super) is_final: bool,
}

/// The end of an attempt to answer a request on this node.
pub(crate) struct Attempt<'a> {
    /// The answer, or the reason why the leader of a shard must give it.
    pub result: Result<Answer, RetryReason>,
    pub target: Target<'a>,
}

/// The endpoint and the tenant of a request, as far as an attempt has found them.
pub(crate) struct Target<'a> {
    pub endpoint: Option<&'a Endpoint>,
    pub tenant: Option<TenantRef>,
}

/// Finishes a request that has ended in the first step.
pub(crate) async fn early<'a>(
    request: &Incoming<'_>,
    EarlyResult { endpoint, result, is_final }: EarlyResult<'a>,
    progress: &mut Progress,
) -> Attempt<'a> {
    let findings = Findings { is_final, ..Findings::default() };
    respond(request, endpoint, result.map(Answer::from), progress, findings).await
}

/// Formats an error in the protocol of the endpoint, and adds the headers for rate limits and CORS.
pub(crate) async fn respond<'a>(
    request: &Incoming<'_>,
    endpoint: Option<&'a Endpoint>,
    result: Result<Answer, Error>,
    progress: &mut Progress,
    mut findings: Findings,
) -> Attempt<'a> {
    let Incoming { app, head, .. } = request;
    let mut result = result.or_else(|error| {
        let error = limit_failed_revocation(error, findings.excess.take(), progress);
        match error.retry_reason() {
            Some(reason) => Err(reason),
            None => Ok(app.protocols.error_response(app, endpoint, head, error).into()),
        }
    });
    if let Ok(Answer { response, .. }) = &mut result {
        add_headers(request, progress, response);
        if crate::browser::cors::origin(&head.headers).is_some() {
            match cors::apply(request, &findings, response).await {
                Ok(()) => {}
                // Forwarding the request only for its CORS headers would run the handler twice.
                Err(_) if findings.is_final => cors::apply_from_replica(app, head, response),
                Err(reason) => result = Err(reason),
            }
        }
    }
    let tenant = findings.named.get().cloned().unwrap_or(findings.tenant);
    // A replica counts its answer once it is valid.
    if let Some(tenant) = &tenant
        && result.is_ok()
        && !is_at_replica()
    {
        tenant.count_request();
    }
    Attempt { result, target: Target { endpoint, tenant } }
}

/// Returns the response to a request that has lost its place in the pool of memory. As after a timeout, it may have
/// taken effect.
pub(crate) fn displaced(request: &Incoming<'_>, endpoint: Option<&Endpoint>) -> Response {
    let Incoming { app, head, .. } = request;
    let message = "The node is short of memory, and the outcome is unknown; try again with the same Idempotency-Key";
    let error = Error::unavailable(message, Duration::from_secs(1)).closing();
    let mut response = app.protocols.error_response(app, endpoint, head, error);
    cors::add_replica_headers(app, head, response.headers_mut());
    add_headers(request, &Progress::default(), &mut response);
    response
}

/// Adds the headers with the node's name and the status of the rate limit.
pub(crate) fn add_headers(request: &Incoming<'_>, progress: &Progress, response: &mut Response) {
    let app = request.app;
    let of_request = match progress.count {
        Count::Pending => app.limits.peek(&count::anonymous(request.head.client)),
        Count::Taken(status) => Some(status),
        Count::Unlimited | Count::Probe => None,
    };
    let of_address = response.extensions_mut().remove::<RateLimitStatus>();
    let headers = response.headers_mut();
    headers.insert(response_headers::NODE, app.node.clone());
    response_headers::rate_limit(headers, nearest(of_request, of_address));
}

/// Applies the rate limit to a revocation that has exceeded it, and has then failed for another reason.
fn limit_failed_revocation(error: Error, excess: Option<Error>, progress: &mut Progress) -> Error {
    match excess {
        Some(_) if error.retry_reason().is_some() => {
            // The next attempt counts again, and finds its own result.
            progress.count = Count::Pending;
            error
        }
        Some(excess) if error.code().status().is_client_error() => excess,
        _ => error,
    }
}
