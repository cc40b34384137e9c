//! The runtime: tenant and session actors, proposals, gateway, supervision, tokens and mail. The use cases are in
//! `janua-identity` and in the extensions.
//!
//! Actors have no state that cannot be loaded from storage. They have
//! bounded queues, and use time and randomness only through `janua_services::clock`.

pub mod admission;
pub mod cluster;
pub mod error;
pub mod events;
pub mod extension;
mod failures;
#[cfg(test)]
mod fixture;
pub mod gateway;
pub mod mail;
pub mod outbox;
pub mod proposal;
pub mod replica_reads;
pub mod request;
pub mod routing;
pub mod runtime;
pub mod session;
pub mod settings;
pub mod shard;
mod supervisor;
pub mod tenant;
pub mod tokens;
