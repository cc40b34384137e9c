//! Services that the actors use: password hashing, texts, clients of other servers, and values that need no runtime.
//!
//! No service reads or changes replicated state. Each has its own settings and its own error type.
//! Services with limited capacity share it among parties through the pools in [`fair`].

pub mod acme;
pub mod backup_store;
pub mod breaches;
pub mod clock;
pub mod counters;
pub mod dns;
pub mod effects;
pub mod entity_tag;
pub mod fair;
pub mod geoip;
pub mod hashing;
pub mod jwt;
pub mod outbound;
pub mod phone;
pub mod proof_of_work;
pub mod smtp;
pub mod texts;
pub mod theme;
pub mod trace;
pub mod unlisted;
pub mod upstream;
pub mod webauthn;
pub mod x509;
