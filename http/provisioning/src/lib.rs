//! Endpoints of SCIM, and endpoints and pages of setup links.

pub mod scim;
mod setup_links;
mod setup_pages;

use janua_http::capability::Capability;

/// Returns the endpoints of provisioning, in the order of the API documents.
pub fn capabilities() -> Vec<Capability> {
    vec![scim::capability(), setup_links::capability(), setup_pages::capability()]
}
