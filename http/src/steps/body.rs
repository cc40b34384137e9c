//! Fifth step: reads the body, and assembles the input of the handler.

use bytes::Bytes;

use super::Incoming;
use super::access::Authorized;
use super::finish::Findings;
use super::route::Route;
use crate::call::Call;
use crate::endpoint::Endpoint;
use crate::error::Error;
use crate::limits::RateLimitSubject;
use crate::request::body::{BodyError, RequestBody, Stream};

/// A request whose handler may run.
pub(crate) struct Ready<'a> {
    pub(super) request: &'a Incoming<'a>,
    pub(super) endpoint: &'a Endpoint,
    /// Only [`Authorized`] creates one.
    pub(super) call: Call,
    /// The body; empty if the endpoint takes none, or reads it as a stream.
    pub(super) body: Bytes,
    pub(super) payer: Option<RateLimitSubject>,
}

/// Reads the body of a request, and checks its media type, size and timeout.
pub(crate) async fn read<'a, B: Stream>(
    authorized: Authorized<'a>,
    body: &mut RequestBody<B>,
    findings: &Findings,
) -> Result<Ready<'a>, Error> {
    let &Route { request, endpoint, .. } = authorized.route();
    let settings = &request.app.settings;
    let body = if endpoint.takes_body {
        let max = endpoint.max_body(settings);
        body.whole(endpoint.media_types, max, &request.head.headers, settings).await?
    } else {
        Bytes::new()
    };
    let payer = authorized.payer();
    let call = authorized.into_call(&body, findings).await?;
    Ok(Ready { request, endpoint, call, body, payer })
}

/// Reads the form for a page before any step can refuse it, so that an ended session or a rate limit loses no input.
pub(crate) async fn keep_form<B: Stream>(
    request: &Incoming<'_>,
    endpoint: &Endpoint,
    body: &mut RequestBody<B>,
) {
    if endpoint.takes_body
        && endpoint.protocol.serves_pages()
        && let Ok(form) = Box::pin(peek(request, endpoint, body)).await
    {
        request.head.form.get_or_init(|| form);
    }
}

/// Reads the body ahead of its step, for a request that names its caller or its counter there, or is forwarded. The body
/// keeps its content or its fault for [`read`].
pub(crate) async fn peek<B: Stream>(
    request: &Incoming<'_>,
    endpoint: &Endpoint,
    body: &mut RequestBody<B>,
) -> Result<Bytes, BodyError> {
    if !endpoint.takes_body {
        return Ok(Bytes::new());
    }
    let settings = &request.app.settings;
    body.read(endpoint.max_body(settings), &request.head.headers, settings).await
}
