//! Endpoints of SCIM, and pages of setup links.

pub mod scim;
mod setup_links;
mod setup_pages;
