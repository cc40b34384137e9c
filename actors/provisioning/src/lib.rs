//! Use cases of SCIM and setup links.

pub mod scim;
pub mod setup_links;
