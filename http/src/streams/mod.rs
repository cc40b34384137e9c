//! Server-sent events.

pub mod event_stream;
pub mod session_stream;
