//! Outbox: mails and text messages that are sent after their cause was committed.
//!
//! A message is proposed together with its cause, and stored in the outbox (`janua_state::frame::outbox`), encrypted.
//! The node that leads the tenant's shard sends it. No request waits for a mail server or an SMS relay.

mod content;
mod delivery;
mod failures;
mod queue;
mod sender;
mod text_message;

pub(crate) use content::decrypt;
pub use content::millis;
pub(crate) use failures::report_receiver;
pub(crate) use sender::{OutboxSender, OutboxSenderMessage};
pub use text_message::TextMessage;
