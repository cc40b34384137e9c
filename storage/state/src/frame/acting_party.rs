//! The party that acts on behalf of the subject of a token: the claim `act` (RFC 8693 §4.1).

use serde::{Deserialize, Serialize};

/// The claim `act`. Its format is JSON; no record or command contains it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActingParty {
    /// The `client_id` of a client that has exchanged a token, or the id of a key or administrator who impersonates.
    pub sub: String,
    /// The party that has acted before this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub act: Option<Box<Self>>,
}

impl ActingParty {
    /// Creates the claim of a party, with an earlier claim nested in it.
    pub fn new(sub: String, earlier: Option<Self>) -> Self {
        Self { sub, act: earlier.map(Box::new) }
    }
}
