//! Records and commands of SCIM and setup links.

pub mod scim;
mod setup_links;
