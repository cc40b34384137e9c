//! The endpoints of the program, as their crates declare them.

use janua_api::scim::ScimProtocol;
use janua_http::endpoint::Endpoint;
use janua_http::protocol::Protocol;
use janua_pages::PageProtocol;

/// Returns all endpoints.
pub fn all() -> Vec<Endpoint> {
    janua::endpoints().into_iter().flat_map(|capability| capability.endpoints).collect()
}

/// Returns the endpoints of the API documents: all but the hosted pages.
pub fn documented() -> Vec<Endpoint> {
    all().into_iter().filter(|endpoint| endpoint.is_documented).collect()
}

/// True if the endpoint has the messages and errors of SCIM.
pub fn is_scim(endpoint: &Endpoint) -> bool {
    endpoint.protocol.name() == ScimProtocol.name()
}

/// True if the endpoint is a hosted page.
pub fn is_page(endpoint: &Endpoint) -> bool {
    endpoint.protocol.name() == PageProtocol.name()
}
