//! Values that all crates share: ids, time, encoding, encryption, tasks, and the ordered map that a state
//! machine changes. This crate contains no rules and imports no other crate of Janua.

pub mod backup_stamp;
pub mod caches;
pub mod codec;
pub mod dependencies;
pub mod email;
pub mod encryption;
pub mod error;
#[cfg(any(test, debug_assertions))]
pub mod golden;
pub mod ids;
pub mod key_part;
mod named_enum;
pub mod network;
pub mod node_clock;
pub mod password;
pub mod payer;
pub mod pkce;
pub mod rate;
pub mod records;
pub mod refresh_token;
pub mod search;
pub mod secret;
pub mod space;
pub mod task;
pub mod text;
mod text_form;
pub mod timestamp;
pub mod transaction;
#[cfg(test)]
mod unicode_tables;
pub mod upstream_account;
pub mod url_source;
pub mod username;
pub mod version;
