//! Readers for the exports of other identity servers. Each implements [`export::Source`].
//!
//! This crate neither prints nor calls the network. `janua users import` sends its results to a node.
//!
//! Invariant: users wrote the values of an export, so a row can harm only itself. No value makes a file fail.

pub mod auth0;
pub mod clerk;
pub mod error;
pub mod export;
pub mod firebase;
mod firebase_csv;
pub mod input;
pub mod keycloak;
mod pg_dump;
pub mod supabase;
mod unreadable;
pub mod user;
