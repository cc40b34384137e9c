//! Reading of a request: its head, its body and its parameters.

pub mod body;
pub mod client_address;
pub mod input;
pub mod json;
pub mod lines;
pub(crate) mod pooled_body;
pub mod query;
pub mod request_head;
pub(crate) mod request_id;
pub mod validation;
