//! The lowest floor: the types of commands, records, events and registration, and the services that all capabilities use.

pub mod administrator;
pub mod authorization;
pub mod capability;
pub mod command;
pub mod context;
pub mod credential;
pub mod effect;
pub mod event;
pub mod event_type;
pub mod expiry;
pub mod feature_set;
pub mod idempotency;
pub mod level;
pub mod limits;
pub mod notice;
pub mod one_time_token;
pub mod outbox;
pub mod pagination;
pub mod permission;
pub mod priority;
pub mod record;
pub mod size;
pub mod snapshot;
pub mod subject_index;
pub mod version;
pub mod view;
