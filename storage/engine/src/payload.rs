//! Payload of a log entry: opaque bytes, and the two facts that the engine checks before it proposes them.

use std::fmt;

use bytes::Bytes;
use janua_base::timestamp::Timestamp;
use openraft::EntryPayload;
use serde::{Deserialize, Serialize};

use crate::raft::Entry;

/// Payload of a log entry. Its content is never logged.
#[derive(Clone, Serialize, Deserialize)]
pub struct Payload {
    /// Time of the proposer's clock.
    pub proposed: Timestamp,
    /// Data version that a node needs to apply the content.
    pub data_version: u16,
    /// Input of `Logic::apply`. The log and the messages to all followers share one buffer.
    #[serde(with = "janua_base::codec::bytes")]
    pub content: Bytes,
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a proposal")
    }
}

/// Returns the payload of an entry; `None` for the entries that Raft writes itself.
pub fn payload_of(entry: &Entry) -> Option<&Payload> {
    match &entry.payload {
        EntryPayload::Normal(payload) => Some(payload),
        EntryPayload::Blank | EntryPayload::Membership(_) => None,
    }
}
