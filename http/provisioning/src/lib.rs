//! Endpoints of groups and SCIM, and endpoints and pages of setup links.

mod groups;
pub mod scim;
mod setup_links;
mod setup_pages;

use janua_http::capability::Capability;

/// Returns the endpoints of provisioning, in the order of the API documents.
pub fn capabilities() -> Vec<Capability> {
    vec![
        groups::capability(),
        scim::capability(),
        setup_links::capability(),
        setup_pages::capability(),
    ]
}
