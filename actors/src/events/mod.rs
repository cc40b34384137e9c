//! Events for their readers: notifications, streams and the limits of open streams.

pub mod notifier;
pub(crate) mod open_streams;
pub mod stream;
