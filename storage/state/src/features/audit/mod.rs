//! Queries of the audit log. The layer below writes its events and indexes.

mod candidates;
mod query;
#[cfg(test)]
mod tests;

pub use query::{EventBatch, EventFilter};
