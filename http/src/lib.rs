//! The HTTP layer of Janua: server, pipeline, forwarding, errors, field types and OpenAPI. **This
//! layer only translates.** It converts a request into one call to the actors, and their result into
//! a response. It makes no decisions, and only caches the responses to token checks.
//!
//! This crate contains no endpoints. Other crates declare them as a [`capability::Capability`], and
//! the program passes all capabilities to the [`app::App`].
//!
//! [`pipeline`] names the steps of a request. The modules form layers, which the README of this crate draws.

pub mod app;
pub mod base_path;
pub mod browser;
pub mod call;
pub mod caller;
pub mod capability;
pub mod checks;
pub mod configuration;
pub mod endpoint;
pub mod error;
mod forwarding;
mod hosts;
pub mod limits;
mod memory;
pub mod openapi;
pub mod pipeline;
pub mod preconditions;
pub mod request;
pub mod response;
pub mod server;
pub mod settings;
pub mod steps;
pub mod streams;
mod telemetry;
pub mod types;
