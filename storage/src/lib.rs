//! Replicated state and its rules: records, commands, and the Raft shards that store them. The
//! other crates depend on this one: actors contain use cases, http translates, node configures.

pub mod authorization;
pub mod backup;
pub mod capability;
pub mod certificate;
pub mod cluster_key;
pub mod command;
pub mod effect;
pub mod engine;
pub mod event;
pub mod event_type;
pub mod expiry;
pub mod idempotency;
pub mod membership;
pub mod notice;
pub mod one_time_token;
pub mod outbox;
pub mod page;
pub mod permission;
pub mod record;
pub mod secret_file;
pub mod state_machine;
pub mod subject_index;
pub mod view;

#[cfg(test)]
mod golden;

// Former paths.
pub use janua_base::{
    codec, error, ids, node_clock, pkce, rate, records, seal, secret, timestamp, transaction,
    version,
};
