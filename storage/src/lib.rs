//! Replicated state and its rules: records, commands, and the Raft shards that store them. The
//! other crates depend on this one: actors contain use cases, http translates, node configures.

pub mod backup;
pub mod certificate;
pub mod cluster_key;
pub mod engine;
pub mod membership;
pub mod secret_file;

// Former paths.
pub use janua_base::{
    codec, error, ids, node_clock, pkce, rate, records, seal, secret, timestamp, transaction,
    version,
};
pub use janua_state::{
    authorization, capability, command, effect, event, event_type, expiry, idempotency, notice,
    one_time_token, outbox, page, permission, record, state_machine, subject_index, view,
};
