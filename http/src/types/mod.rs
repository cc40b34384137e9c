//! Types that the endpoints of several crates share.

pub mod event_query;
pub mod fields;
pub mod pagination;
pub mod resources;
pub mod webauthn;
