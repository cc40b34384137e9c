//! Spent ids of signed tokens: client assertions, DPoP proofs, and revoked tokens of client credentials.

use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use serde::{Deserialize, Serialize};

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
    pub digest: SecretHash,
    pub spent: SpentId,
}

impl Command for Spend {
    const NAME: &'static str = "openid.spend";
    /// It ends a token. Reads and revocations need it too, for their proofs and assertions.
    const CLASS: Class = Class::Logout;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        // The record of an expired token may be gone.
        if self.spent.expires <= context.now {
            return Ok(false);
        }
        if let Some(earlier) = context.get::<SpentId>(self.digest)? {
            return Ok(earlier.operation.is_some() && earlier.operation == self.spent.operation);
        }
        context.put::<SpentId>(self.digest, &self.spent)?;
        Ok(true)
    }
}

/// [`Spend`] for the DPoP proof of a request for tokens. Anybody can sign one, so a full disk refuses it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct SpendInLogin(pub Spend);

impl Command for SpendInLogin {
    const NAME: &'static str = "openid.spend_in_login";
    const CLASS: Class = Class::Login;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        self.0.apply(context)
    }
}
