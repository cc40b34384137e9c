//! Payload of a log entry: opaque bytes, and the two facts that the engine checks before it proposes them.

use std::fmt;

use bytes::Bytes;
use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use openraft::EntryPayload;
use serde::{Deserialize, Serialize};

use crate::raft::Entry;

/// Payload of a log entry. Its content is never logged.
#[derive(Clone, Serialize, Deserialize)]
pub struct Payload {
    /// Time of the proposer's clock.
    pub proposed: Timestamp,
    /// Data version whose rules apply. The proposer names the oldest possible one, and the leader replaces it by the agreed one.
    pub data_version: u16,
    /// Input of `Logic::apply`. The log and the messages to all followers share one buffer.
    #[serde(with = "janua_base::codec::bytes")]
    pub content: Bytes,
}

impl Payload {
    /// Fails on a node that lacks the rules of the entry. Its records would differ from those of other replicas.
    pub(crate) fn require_version(&self, supported: u16) -> Result<(), StorageError> {
        if self.data_version <= supported {
            return Ok(());
        }
        let found = self.data_version.into();
        let known = supported.into();
        Err(StorageError::Newer { what: "a log entry", found, known })
    }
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
