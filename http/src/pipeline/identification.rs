//! First step of the pipeline after routing: the caller of a request, and the address of its client.

use std::net::IpAddr;

use http::{HeaderMap, HeaderName};

use crate::app::App;
use crate::caller::{self, APPLICATION_KEY, Caller, CredentialSource};
use crate::endpoint::Endpoint;
use crate::error::{Detail, Error};
use crate::pipeline::RequestContext;
use crate::request::body::{RequestBody, Stream};
use crate::request::client_address;
use crate::request::request_head::RequestHead;

/// Header in which a server with a secret key states the exact address of its visitor.
const VISITOR_ADDRESS: HeaderName = HeaderName::from_static("x-janua-visitor-address");

/// Verifies the caller. The address is that of the request, or of the user for whom a server acts.
pub(crate) async fn identify<B: Stream>(
    app: &App,
    endpoint: &Endpoint,
    request: &RequestHead,
    body: &mut RequestBody<B>,
    context: &RequestContext<'_>,
) -> (Result<Caller, Error>, IpAddr) {
    let wanted = endpoint.protocol.has_credentials_in_body().then_some(endpoint);
    let read = body.read_for(wanted, &request.headers, &app.settings).await.unwrap_or_default();
    let claimed =
        CredentialSource { headers: &request.headers, body: &read, listener: request.listener };
    let resolved =
        caller::resolve(app, endpoint, claimed, context.credentials, context.admitted).await;
    let (caller, stated) = match resolved.and_then(|it| for_visitor(endpoint, it, &request.headers))
    {
        Ok(identified) => identified,
        Err(error) => return (Err(error), request.client),
    };
    let client = match stated {
        Some(address) => address,
        None if caller.is_server() => {
            let read = body.read_for(Some(endpoint), &request.headers, &app.settings).await;
            let read = read.unwrap_or_default();
            let trusted = &app.settings.trusted_proxies;
            client_address::user(request.client, &request.headers, &read, trusted)
        }
        None => request.client,
    };
    (Ok(caller), client)
}

/// Returns the caller, and the address that it states for a visitor.
///
/// Invariant: a key in `X-Janua-Application-Key` ends here, so the request has neither its rights nor its rate limit.
fn for_visitor(
    endpoint: &Endpoint,
    mut caller: Caller,
    headers: &HeaderMap,
) -> Result<(Caller, Option<IpAddr>), Error> {
    let is_server = caller.is_server();
    if headers.contains_key(APPLICATION_KEY) {
        caller.api_key = None;
        caller.lacks_visitor_address = is_server && !headers.contains_key(VISITOR_ADDRESS);
    }
    // An endpoint without a tenant verifies no key, and has no rule for addresses.
    let stated =
        caller::single(headers, &VISITOR_ADDRESS)?.filter(|_| endpoint.access.has_tenant());
    let Some(stated) = stated else { return Ok((caller, None)) };
    let invalid = |rule| Error::invalid(vec![Detail::new("X-Janua-Visitor-Address", rule)]);
    if !is_server {
        return Err(invalid("needs a secret key, in X-API-Key or X-Janua-Application-Key"));
    }
    let address: IpAddr = stated.parse().map_err(|_| invalid("must be an IP address"))?;
    Ok((caller, Some(address.to_canonical())))
}
