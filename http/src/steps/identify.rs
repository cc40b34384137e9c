//! Second step: verifies the caller of a request, and determines the IP address of its client.

use std::net::{IpAddr, Ipv4Addr};

use bytes::Bytes;
use http::{HeaderMap, HeaderName};
use janua_state::frame::authorization::Principal;

use super::body::peek;
use super::route::Route;
use super::{Incoming, Progress};
use crate::caller::{self, APPLICATION_KEY, Caller, CredentialSource};
use crate::endpoint::Endpoint;
use crate::error::{Detail, Error};
use crate::request::body::{RequestBody, Stream};
use crate::request::client_address;

/// Header in which a server with a secret key states the exact address of its visitor.
const VISITOR_ADDRESS: HeaderName = HeaderName::from_static("x-janua-visitor-address");

/// The address of a visitor whose backend does not know it. An IP rule would otherwise judge the backend's address,
/// and admit all visitors if it lists the backend's network.
const UNKNOWN_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::UNSPECIFIED);

/// A request whose credentials were examined.
pub(crate) struct Identified<'a> {
    pub route: Route<'a>,
    /// The error is reported only after the count. The caller is boxed, because each later step would copy it.
    pub caller: Result<Box<Caller>, Error>,
    /// The IP address of the request, or of the user for whom a server acts.
    pub client: IpAddr,
}

/// Verifies the caller.
pub(crate) async fn caller<'a, B: Stream>(
    route: Route<'a>,
    body: &mut RequestBody<B>,
    progress: &Progress,
) -> Identified<'a> {
    let Route { request, endpoint, .. } = route;
    let Incoming { app, head, .. } = request;
    let read = if endpoint.protocol.has_credentials_in_body() {
        peek(request, endpoint, body).await.unwrap_or_default()
    } else {
        Bytes::new()
    };
    let claimed = CredentialSource { headers: &head.headers, body: &read, listener: head.listener };
    let resolved =
        caller::resolve(app, endpoint, claimed, progress.credentials, progress.is_admitted).await;
    let resolved = resolved.and_then(|it| for_visitor(endpoint, Box::new(it), &head.headers));
    let (caller, stated) = match resolved {
        Ok(identified) => identified,
        Err(error) => return Identified { route, caller: Err(error), client: head.client },
    };
    let client = match stated {
        Some(address) => address,
        None if caller.is_server() => {
            let read = peek(request, endpoint, body).await.unwrap_or_default();
            client_address::user(head.client, &head.headers, &read, &app.settings.trusted_proxies)
        }
        None => head.client,
    };
    Identified { route, caller: Ok(caller), client }
}

/// Returns the caller, and the address that it states for a visitor.
///
/// Invariant: a key in `X-Janua-Application-Key` is removed from the caller here, and only lets the
/// application record events of the visitor. Otherwise the visitor's request would have the key's
/// permissions, and could use up its rate limit.
fn for_visitor(
    endpoint: &Endpoint,
    mut caller: Box<Caller>,
    headers: &HeaderMap,
) -> Result<(Box<Caller>, Option<IpAddr>), Error> {
    let is_server = caller.is_server();
    let is_for_visitor = headers.contains_key(APPLICATION_KEY);
    if let Some(one) = &caller.api_key
        && is_server
        && (is_for_visitor || one.key.application.is_some())
    {
        caller.application = Some(Principal::ApiKey { key: one.key.id, secret: one.key.hash });
    }
    if is_for_visitor {
        caller.api_key = None;
    }
    // An endpoint without a tenant verifies no key, and has no rule for addresses.
    let stated =
        caller::single(headers, &VISITOR_ADDRESS)?.filter(|_| endpoint.access.has_tenant());
    let invalid = |rule| Error::invalid(vec![Detail::new("X-Janua-Visitor-Address", rule)]);
    let address = match stated {
        Some(text) if is_server => text.parse().map_err(|_| invalid("must be an IP address"))?,
        Some(_) => {
            return Err(invalid("needs a secret key, in X-API-Key or X-Janua-Application-Key"));
        }
        None if is_server && is_for_visitor => UNKNOWN_ADDRESS,
        None => return Ok((caller, None)),
    };
    caller.lacks_visitor_address = address == UNKNOWN_ADDRESS;
    Ok((caller, Some(address.to_canonical())))
}
