//! Records, commands and rules of the core: tenants, users, sessions and organizations.
//! `state_machine::apply` is a pure function of a proposal and the records. This crate performs no I/O.

pub mod authorization;
pub mod budget;
pub mod capability;
pub mod command;
pub mod effect;
pub mod event;
pub mod event_type;
pub mod expiry;
pub mod growth;
pub mod idempotency;
pub mod impact;
pub mod notice;
pub mod one_time_token;
pub mod outbox;
pub mod pagination;
pub mod permission;
pub mod priority;
pub mod record;
pub mod state_machine;
pub mod subject_index;
pub mod view;

#[cfg(any(test, feature = "testing"))]
pub mod testing;
