//! Use cases and side effects. Actors have no state that cannot be rebuilt from storage. They have
//! bounded queues, and use time and randomness only through `clock`.

pub mod backup;
mod breaches;
mod cache_versions;
pub mod capability;
pub mod clock;
pub mod context;
mod dns;
pub mod email;
pub mod error;
mod event_notifier;
pub mod fair;
#[cfg(test)]
mod fixture;
pub mod gateway;
pub mod geoip;
pub mod hashing;
mod issuer;
pub mod mail;
mod outbound;
mod outbox;
pub mod phone;
pub mod pkce;
mod proposal;
pub mod redirect;
pub mod routing;
pub mod runtime;
pub mod session;
pub mod settings;
mod shard;
mod supervisor;
pub mod tenant;
pub mod tokens;
pub mod upstream;
