//! Spent ids of signed tokens: client assertions, DPoP proofs, and revoked tokens of client credentials.

use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{ApplyError, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::budget;
use serde::{Deserialize, Serialize};

use crate::{Client, ClientId};

/// A spent `jti`, under a digest that also covers the kind of token and its sender.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpentId {
    /// Expiry of the token.
    pub expires: Timestamp,
    /// The request that has spent it, if nodes may retry that request.
    pub operation: Option<[u64; 3]>,
}

impl Record for SpentId {
    const KIND: u16 = 213;
    const BOUND: Bound = Bound::Expiry(&["oauth"]);
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// Spends an id. Replies with false if another request has spent it, or if its token has expired.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Spend {
    /// The authenticated sender.
    pub client: ClientId,
    pub digest: SecretHash,
    pub spent: SpentId,
    /// True for an access token; false for an assertion or a proof.
    pub is_revocation: bool,
}

impl Command for Spend {
    const NAME: &'static str = "openid.spend";
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        // The record of an expired token may be gone.
        if self.spent.expires <= context.now {
            return Ok(false);
        }
        if let Some(earlier) = context.get::<SpentId>(self.digest)? {
            return Ok(earlier.operation.is_some() && earlier.operation == self.spent.operation);
        }
        // The system records the end of a token.
        if context.principal != Principal::System {
            let purpose = if self.is_revocation { "revocations" } else { "proofs" };
            take_share(context, self.client, purpose, 0)?;
        }
        context.put::<SpentId>(self.digest, &self.spent)?;
        Ok(true)
    }
}

/// Counts a client's short-lived record with content of this size, in case the disk is full.
pub(crate) fn take_share(
    context: &mut ApplyContext<'_, '_>,
    client: ClientId,
    purpose: &str,
    bytes: usize,
) -> Result<(), ApplyError> {
    let is_trusted = context.get::<Client>(client)?.is_some_and(|client| client.is_trusted());
    budget::take_client_record(context, is_trusted, purpose, bytes)
}
