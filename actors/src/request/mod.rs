//! Requests apart from their use cases: the caller, its credentials, its organization and the payer.

pub mod administrators;
pub mod api_keys;
pub mod context;
pub mod organization_selection;
pub mod payer;
pub mod pkce;
pub mod run;
mod single_sign_on;
