//! Readers for the exports of other identity servers. Each implements [`export::Source`].
//!
//! This crate neither prints nor calls the network. `janua users import` supplies an [`api::Api`], and sends the results
//! to a node.
//!
//! Invariant: a bad value fails only its own row, never the file. Users wrote these values, so one of them
//! could otherwise block the whole migration with a crafted name.

pub mod api;
pub mod auth0;
pub mod clerk;
pub mod error;
pub mod export;
pub mod firebase;
mod firebase_csv;
pub mod input;
pub mod keycloak;
pub mod lines;
mod pg_dump;
pub mod product;
pub mod supabase;
mod unreadable;
pub mod user;
