//! Replicated state and its rules: records, commands, and the Raft shards that store them. The
//! other crates depend on this one: actors contain use cases, http translates, node configures.

pub mod authorization;
pub mod backup;
pub mod capability;
pub mod certificate;
pub mod cluster_key;
pub mod codec;
pub mod command;
pub mod effect;
pub mod engine;
pub mod error;
pub mod event;
pub mod event_type;
pub mod expiry;
pub mod idempotency;
pub mod ids;
pub mod membership;
pub mod node_clock;
pub mod notice;
pub mod one_time_token;
pub mod outbox;
pub mod page;
pub mod permission;
pub mod pkce;
pub mod rate;
pub mod record;
pub mod records;
pub mod seal;
pub mod secret;
pub mod secret_file;
pub mod state_machine;
pub mod subject_index;
pub mod timestamp;
pub mod transaction;
pub mod version;
pub mod view;

#[cfg(test)]
mod golden;
