//! Use cases of groups, SCIM and setup links.

pub mod export;
pub mod group_roles;
pub mod groups;
pub mod scim;
pub mod setup_links;
