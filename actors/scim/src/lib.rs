//! Syntax of SCIM 2.0 (RFC 7643, RFC 7644): schemas, filters, PATCH operations, order and projection.
//!
//! All functions work on resources as JSON. They have no state and do no I/O.

pub mod budget;
pub mod error;
pub mod filter;
pub mod normalize;
pub mod patch;
pub mod path;
pub mod projection;
pub mod schema;
pub mod sort;
mod values;
