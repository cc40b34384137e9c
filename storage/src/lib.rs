//! Storage of a node. It connects the state machine (`janua_state`) to the engine that replicates it
//! (`janua_engine`), and manages the cluster's members, its secrets, and the restore of a backup.

pub mod certificate;
pub mod cluster_key;
pub mod membership;
pub mod replication;
pub mod restore;
pub mod secret_file;

// Former paths.
pub use janua_base::{
    codec, email, error, ids, node_clock, pkce, rate, records, seal, secret, timestamp,
    transaction, version,
};
pub use janua_engine::{self as engine, backup};
pub use janua_state::{
    authorization, capability, command, effect, event, event_type, expiry, idempotency, notice,
    one_time_token, outbox, pagination as page, permission, record, state_machine, subject_index,
    view,
};
