//! The runtime: tenant and session actors, proposals, gateway, supervision, tokens and mail. The use cases are in
//! `janua-identity` and in the extensions.
//!
//! Actors have no state that cannot be loaded from storage. They have
//! bounded queues, and use time and randomness only through `janua_services::clock`.

pub mod administrators;
pub mod admission;
pub mod api_keys;
pub mod bootstrap;
pub mod cluster;
pub mod context;
pub mod counters;
pub mod custom_claims;
mod deliveries;
pub mod entity_tag;
pub mod error;
pub mod event_notifier;
pub mod event_stream;
pub mod extension;
#[cfg(test)]
mod fixture;
pub mod gateway;
mod health;
pub mod hosts;
mod issuer;
mod jobs;
pub mod mail;
mod open_streams;
pub mod organization_selection;
pub mod outbox;
pub mod payer;
pub mod personal_data;
pub mod phone;
pub mod pkce;
pub mod proposal;
pub mod recent_traces;
pub mod redirect;
pub mod replica_reads;
pub mod routing;
pub mod runtime;
pub mod session;
pub mod settings;
pub mod shard;
mod supervisor;
pub mod tenant;
pub mod theme;
pub mod tokens;
pub mod unlisted;
pub mod webauthn;
