//! Content of messages in the outbox: JSON, encrypted with the tenant's key.

use std::time::Duration;

use janua_base::encryption::Key;
use janua_base::ids::MessageId;
use janua_state::frame::outbox::{Channel, Content, Message, OutgoingMessage};
use serde::Serialize;
use serde::de::DeserializeOwned;
use zeroize::Zeroizing;

use crate::error::RequestError;
use crate::proposal::recent_traces::DeliveryCause;
use crate::tenant::TenantRef;

impl TenantRef {
    /// Creates a message with this content, which expires after `ttl`.
    pub async fn outgoing_message(
        &self,
        channel: Channel,
        content: &(impl Serialize + Sync),
        ttl: Duration,
    ) -> Result<OutgoingMessage, RequestError> {
        let cached = self.cached().await?;
        let clock = &self.0.node.clock;
        let id = clock.new_id(MessageId::new);
        self.0.node.recent_traces.record(id.time(), DeliveryCause::Message(id));
        let text = serde_json::to_vec(content).map(Zeroizing::new);
        let text = text.map_err(|error| RequestError::unavailable(error.to_string()))?;
        let content = cached.key.encrypt(clock.random(), &associated_data(id), &text)?;
        let user_rate = self.0.node.mail_limits.per_user;
        Ok(OutgoingMessage { id, channel, content, ttl_ms: millis(ttl), user_rate })
    }
}

/// Decrypts the content of a message.
pub(crate) fn decrypt<T: DeserializeOwned>(
    key: &Key,
    message: &Message,
) -> Result<T, RequestError> {
    let unreadable = || RequestError::unavailable("a message of the outbox that cannot be read");
    let Content::Encrypted(encrypted) = &message.content else { return Err(unreadable()) };
    let text = Zeroizing::new(key.decrypt(&associated_data(message.id), encrypted)?);
    serde_json::from_slice(&text).map_err(|_| unreadable())
}

/// Returns the context under which a message is encrypted.
fn associated_data(id: MessageId) -> Vec<u8> {
    [b"message ".as_slice(), id.as_bytes()].concat()
}

/// A duration in milliseconds.
pub fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
