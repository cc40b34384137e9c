//! The endpoints of the program.

use janua_http::capability::Capability;

/// Returns all capabilities that have endpoints, in the order of the API documents.
pub fn capabilities() -> Vec<Capability> {
    let mut capabilities = janua_api::capabilities();
    capabilities.push(janua_pages::capability());
    capabilities
}
