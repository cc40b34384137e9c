//! The endpoints of the program, as their crates declare them.

use janua_http::endpoint::Endpoint;
use janua_http::endpoint::protocol::Protocol;
use janua_openid_api::{ForwardAuthProtocol, IssuerPages, OAuthProtocol};
use janua_pages::PageProtocol;
use janua_provisioning_api::scim::ScimProtocol;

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

/// True if the endpoint is for OAuth clients or their proxies. Its path names the tenant, and it has its own errors.
pub fn is_oauth(endpoint: &Endpoint) -> bool {
    [OAuthProtocol.name(), ForwardAuthProtocol.name()].contains(&endpoint.protocol.name())
}

/// Returns the endpoints that take their tenant and their credentials from the headers of the API.
pub fn with_api_credentials() -> Vec<Endpoint> {
    all().into_iter().filter(|endpoint| !is_oauth(endpoint)).collect()
}

/// True if the endpoint is a hosted page or a page of the console.
pub fn is_page(endpoint: &Endpoint) -> bool {
    [PageProtocol.name(), IssuerPages.name()].contains(&endpoint.protocol.name())
        || endpoint.is_of_console()
}
