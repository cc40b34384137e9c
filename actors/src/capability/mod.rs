//! Capabilities, each with the same file name in every crate.

pub mod administrators;
pub mod api_keys;
pub mod sessions;
pub mod tenants;
