//! `Idempotency-Key`: identifies retries of the same request. The actors and the state machine
//! apply it.

use http::{HeaderMap, HeaderName, Method};
use janua_actors::request::context::ClientIdempotencyKey;
use sha2::{Digest, Sha256};

use super::access::ORGANIZATION_ID;
use crate::caller::Caller;
use crate::endpoint::Endpoint;
use crate::error::{Detail, Error};
use crate::request::request_head::RequestHead;

const HEADER: HeaderName = HeaderName::from_static("idempotency-key");
const MAX_LENGTH: usize = 255;

/// True if the client has sent a key.
pub fn is_given(headers: &HeaderMap) -> bool {
    headers.contains_key(HEADER)
}

/// Returns the client's key for a `POST`, bound to the caller, the route, the selected organization
/// and the content of the request.
pub fn of(
    request: &RequestHead,
    endpoint: &Endpoint,
    caller: &Caller,
    body: &[u8],
) -> Result<Option<ClientIdempotencyKey>, Error> {
    if request.method != Method::POST {
        return Ok(None);
    }
    let mut given = request.headers.get_all(HEADER).iter();
    let Some(key) = given.next() else { return Ok(None) };
    let formed = |key: &&str| (1..=MAX_LENGTH).contains(&key.len());
    let key = key.to_str().ok().filter(formed).filter(|_| given.next().is_none());
    let Some(key) = key else {
        let message = "must occur only once, as 1 to 255 printable ASCII characters";
        return Err(Error::invalid(vec![Detail::new("Idempotency-Key", message)]));
    };
    let mut digest = Sha256::new();
    digest.update(request.uri.path());
    if endpoint.access.selects_organization()
        && let Some(organization) = request.headers.get(&ORGANIZATION_ID)
    {
        digest.update(b" ");
        digest.update(organization.as_bytes());
    }
    // Path and header contain no NUL, and a path no space, so no other request has the same hash input.
    digest.update([0]);
    digest.update(body);
    Ok(Some(ClientIdempotencyKey {
        key: key.to_owned(),
        caller: caller.name(),
        route: format!("{} {}", endpoint.method, endpoint.path),
        request: digest.finalize().into(),
    }))
}
