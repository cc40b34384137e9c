//! Requests to a bucket and to its token service.

use std::time::Duration;

use reqwest::{RequestBuilder, Response};
use tokio::time::sleep;

use crate::outbound::root;

/// Delays before further attempts of a request that has failed temporarily.
const RETRIES: [Duration; 2] = [Duration::from_millis(200), Duration::from_secs(2)];

/// Sends a request until it succeeds or fails permanently.
///
/// Invariant: an error contains neither the URL, which has the signature, nor the text of the response, which may quote it.
pub(super) async fn send(request: impl Fn() -> RequestBuilder) -> Result<Response, String> {
    let mut delays = RETRIES.into_iter();
    loop {
        let (problem, is_temporary) = match request().send().await {
            Ok(response) if response.status().is_success() => return Ok(response),
            Ok(response) => {
                let status = response.status();
                let text = response.text().await.unwrap_or_default();
                let code = error_code(&text).unwrap_or("no error code");
                (format!("{status} ({code})"), status.is_server_error())
            }
            Err(error) => (root(&error.without_url()).to_string(), true),
        };
        match delays.next().filter(|_| is_temporary) {
            Some(delay) => sleep(delay).await,
            None => return Err(problem),
        }
    }
}

/// Returns the code of an error response, such as `NoSuchBucket`.
pub(super) fn error_code(response: &str) -> Option<&str> {
    let code = element(response, "Code")?;
    code.get(..code.len().min(64))
}

/// Returns the text of the first XML element with this name.
pub(super) fn element<'a>(response: &'a str, name: &str) -> Option<&'a str> {
    let (_, rest) = response.split_once(&format!("<{name}>"))?;
    Some(rest.split_once('<')?.0.trim())
}
