//! Endpoints of groups and SCIM, and endpoints and pages of setup links.

mod export;
mod group_roles;
mod groups;
pub mod scim;
mod setup_links;
mod setup_pages;

use janua_http::capability::{Capability, ExportField};

/// Returns the endpoints of provisioning, in the order of the API documents.
pub fn capabilities() -> Vec<Capability> {
    vec![
        groups::capability(),
        scim::capability().with_export(ExportField::Directories, export::list),
        setup_links::capability(),
        setup_pages::capability(),
        group_roles::owner_page::capability(),
    ]
}
