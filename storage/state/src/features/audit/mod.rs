//! Queries of the audit log, and the events of the product. The layer below writes events and indexes.

mod candidates;
mod former_members;
mod product_events;
mod query;
#[cfg(test)]
mod tests;

pub use product_events::{CAPABILITY, ProductEvent, RecordEvents, RecordedEvents, Visitor};
pub use query::{EventBatch, EventFilter};
