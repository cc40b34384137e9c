//! Use cases of groups, SCIM and setup links.

pub mod directory_overview;
pub mod export;
pub mod groups;
pub mod scim;
pub mod setup_links;
