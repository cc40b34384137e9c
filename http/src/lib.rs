//! The HTTP layer of Janua: server, pipeline, forwarding, errors, field types and OpenAPI. **This
//! layer only translates.** It converts a request into one call to the actors, and their result into
//! a response. It makes no decisions, and only caches the responses to token checks.
//!
//! This crate contains no endpoints. Other crates declare them as a [`capability::Capability`], and
//! the program passes all capabilities to the [`app::App`].
//!
//! `server → pipeline::answer → router::find → caller::resolve → limits::take → access::check →
//! body::read → handler`

pub mod access;
pub mod app;
pub mod base_path;
pub mod body;
pub mod call;
pub mod caller;
pub mod capability;
pub mod checks;
mod client_address;
pub mod configuration;
pub mod cookies;
pub mod cors;
pub mod document;
pub mod endpoint;
pub mod error;
pub mod event_query;
pub mod event_stream;
mod fetch_destination;
pub mod fields;
pub mod flow_cookie;
mod forwarding;
mod head_checks;
mod idempotency;
mod identification;
pub mod input;
pub mod json;
pub mod language;
pub mod limits;
pub mod lines;
mod long_redirect;
pub mod loopback;
mod observe;
pub mod openapi;
pub mod output;
pub mod pagination;
pub mod pipeline;
pub mod posting_page;
pub mod protocol;
pub mod query;
pub mod request_head;
mod request_id;
mod request_span;
pub mod resources;
mod response_headers;
pub mod router;
pub mod same_origin;
mod sampled_lines;
pub mod serialize;
pub mod server;
pub mod session_stream;
pub mod settings;
pub mod stream;
pub mod validation;
pub mod webauthn;
pub mod yaml;
