//! X

mod candidates;
mod query;
