//! Sixth step: runs the handler of the endpoint.

use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;

use super::body::Ready;
use super::finish::Findings;
use super::{Answer, Progress};
use crate::call::Call;
use crate::caller::Credential;
use crate::endpoint::Endpoint;
use crate::error::Error;
use crate::request::body::{RequestBody, Stream};
use crate::request::lines::Chunks;
use crate::response::output::Response;

/// Runs the handler. `stream` is the body for an endpoint that reads lines.
pub(crate) async fn run<B: Stream>(
    Ready { request, endpoint, call, body, payer }: Ready<'_>,
    stream: &mut RequestBody<B>,
    progress: &mut Progress,
    findings: &mut Findings,
) -> Result<Answer, Error> {
    if let Some(run) = &call.run {
        run.begin_handler().await?;
    }
    progress.is_admitted = true;
    findings.is_final = true;
    let mut response = if endpoint.takes_lines {
        Box::pin(run_with_lines(endpoint, call, stream)).await?
    } else {
        let client = match &call.caller.credential {
            Credential::Client(client) => Some(Arc::clone(client)),
            _ => None,
        };
        let result = endpoint.handle(call, body).await;
        // After an error with a retry reason, another node handles the request.
        if let Some(client) = client
            && !result.as_ref().is_err_and(|error| error.retry_reason().is_some())
        {
            let observing = client.observe(&request.head, result.as_ref());
            observing.await;
        }
        result?
    };
    // The handler may have found another party, and returned it in `Paid`.
    let payer = response.extensions_mut().remove().or(payer);
    Ok(Answer { response, payer })
}

/// Runs a handler while the body is still being received.
async fn run_with_lines<B: Stream>(
    endpoint: &Endpoint,
    call: Call,
    body: &mut RequestBody<B>,
) -> Result<Response, Error> {
    let (sender, chunks) = Chunks::channel();
    *call.chunks.lock() = Some(chunks);
    let app = call.app.clone();
    let headers = call.headers.clone();
    let mut arriving = pin!(body.stream_to_handler(&headers, &app.settings, sender));
    let mut handling = pin!(endpoint.handle(call, Bytes::new()));
    tokio::select! {
        answer = &mut handling => answer,
        () = &mut arriving => handling.await,
    }
}
