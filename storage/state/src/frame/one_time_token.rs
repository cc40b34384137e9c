//! Single-use tokens, codes and challenges. One entry issues them, another one uses them.
//!
//! A record remains after its use until its expiry. It distinguishes a used token (`token_used`)
//! from one that never existed (`invalid_token`).

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::pkce::Challenge;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, RecordType};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::subject_index;
use crate::frame::subject_index::Subject;

/// Registration of the records.
pub const CAPABILITY: Capability =
    Capability { records: &[RecordType::of::<OneTimeToken>()], ..Capability::EMPTY };

/// Lifetime of a code, in milliseconds (RFC 6749 §4.1.2 recommends ten minutes at most).
pub const CODE_TTL_MS: u64 = 60_000;

/// Data of a token. The capability that issues the token declares it.
pub trait TokenPayload: Serialize + DeserializeOwned {
    /// Name of the type: `capability.payload`.
    const NAME: &'static str;

    /// The person to whom the token belongs.
    fn subject(&self) -> Option<Subject<'_>>;

    /// The access that the token grants because of an earlier proof.
    fn grant(&self) -> Grant {
        Grant::Nothing
    }
}

/// The access that a token grants because of an earlier proof. It ends when the user changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Grant {
    /// No access: the token itself is the proof, or grants something else.
    Nothing,
    /// A login, or one of its steps.
    Login,
    /// A session that exists.
    Session {
        /// User of the token.
        user: UserId,
        session: SessionId,
    },
}

/// A token, under the hash of its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OneTimeToken {
    payload_name: String,
    payload: Vec<u8>,
    /// The access that the token grants because of an earlier proof.
    pub grant: Grant,
    /// The PKCE challenge for which the client must present the verifier.
    pub challenge: Option<Challenge>,
    pub expires: Timestamp,
    /// Time of its use.
    pub used: Option<Timestamp>,
}

impl Record for OneTimeToken {
    const KIND: u16 = 66;
    const BOUND: Bound = Bound::Expiry(&["authentication", "account_changes"]);
    const SINGLE_USE: bool = true;
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

impl OneTimeToken {
    /// Issues a token and returns its expiry.
    pub fn issue<P: TokenPayload>(
        context: &mut ApplyContext<'_, '_>,
        hash: SecretHash,
        payload: &P,
        ttl_ms: u64,
    ) -> Result<Timestamp, ApplyError> {
        Self::issue_with_challenge(context, hash, payload, ttl_ms, None)
    }

    /// Issues a token that only the client with the verifier of the challenge can use.
    pub fn issue_with_challenge<P: TokenPayload>(
        context: &mut ApplyContext<'_, '_>,
        hash: SecretHash,
        payload: &P,
        ttl_ms: u64,
        challenge: Option<Challenge>,
    ) -> Result<Timestamp, ApplyError> {
        if context.contains::<Self>(hash)? {
            return Err(Rejection::AlreadyExists.into());
        }
        let expires = context.now.after_ms(ttl_ms);
        if let Some(subject) = payload.subject() {
            subject_index::add::<Self>(context, subject, hash, expires)?;
        }
        let token = Self {
            payload_name: P::NAME.into(),
            payload: codec::encode(payload)?,
            grant: payload.grant(),
            challenge,
            expires,
            used: None,
        };
        context.put::<Self>(hash, &token)?;
        Ok(expires)
    }

    /// Finds an unused token and its payload.
    pub fn find<P: TokenPayload>(
        context: &ApplyContext<'_, '_>,
        hash: SecretHash,
    ) -> Result<(Self, P), ApplyError> {
        let found = context.get::<Self>(hash)?.ok_or(Rejection::InvalidToken)?;
        let found = found.unused(context.now)?;
        let payload = found.payload()?.ok_or(Rejection::InvalidToken)?;
        Ok((found, payload))
    }

    /// The token itself, if it can still be used.
    pub fn unused(self, now: Timestamp) -> Result<Self, Rejection> {
        match self {
            Self { expires, .. } if expires <= now => Err(Rejection::InvalidToken),
            Self { used: Some(_), .. } => Err(Rejection::TokenUsed),
            unused => Ok(unused),
        }
    }

    /// True if the payload is of this type.
    pub fn is<P: TokenPayload>(&self) -> bool {
        self.payload_name == P::NAME
    }

    /// The payload, if it is of this type.
    pub fn payload<P: TokenPayload>(&self) -> Result<Option<P>, StorageError> {
        self.is::<P>().then(|| codec::decode(&self.payload)).transpose()
    }

    /// Replaces the payload.
    pub fn set_payload<P: TokenPayload>(&mut self, payload: &P) -> Result<(), StorageError> {
        self.payload = codec::encode(payload)?;
        Ok(())
    }

    /// Marks the token as used.
    ///
    /// Invariant: a command that acts on a token calls this in the same log entry. Otherwise two parallel
    /// requests could both redeem one link.
    pub fn consume(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        hash: SecretHash,
    ) -> Result<(), ApplyError> {
        if subject_index::is_revoked(context, hash)? {
            return Err(Rejection::InvalidToken.into());
        }
        self.used = Some(context.now);
        Ok(context.put::<Self>(hash, &self)?)
    }
}
