//! Records the requests of directories for the page of a set-up link.

use janua_actors::capability::scim::ScimCaller;

use super::error;
use crate::error::Error;
use crate::output::Response;
use crate::request_head::RequestHead;

/// Records a request with a SCIM token, if the set-up of the organization is in progress. Parameters are omitted: they
/// contain personal data.
pub fn record_request(
    directory: ScimCaller,
    request: &RequestHead,
    answer: &Result<Response, Error>,
) -> impl Future<Output = ()> + use<> {
    let outcome = match answer {
        Ok(response) => Some((response.status(), None)),
        // Another node answers the request.
        Err(error) if error.retry_reason().is_some() => None,
        Err(error) => Some((error::status(error), Some(error.in_one_line()))),
    };
    let text = format!("{} {}", request.method, request.uri.path());
    async move {
        if let Some((status, reason)) = outcome {
            directory.record_request(text, status.as_u16(), reason).await;
        }
    }
}
