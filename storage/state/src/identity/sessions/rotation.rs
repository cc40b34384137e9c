//! Rotation of refresh tokens (RFC 9700 §4.14), for sessions and for the OpenID provider.
//!
//! Decision: a token works until its successor has been used, because the response with the successor may have been
//! lost. A late retry receives a new successor, which replaces the unused one.
//!
//! Invariant: a token has one valid successor. If a thief and the client both refresh, one of them therefore holds a
//! replaced token, whose use ends the session.

use std::time::Duration;

use janua_base::refresh_token::{PresentedToken, TokenHashes};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;

use super::{REUSE_DETECTED, Rotation, Session};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;

/// Time for which the previous token still returns the current one, for two tabs or two nodes.
pub const PREDECESSOR_GRACE: Duration = Duration::from_secs(10);

/// The values with which a request replaces a refresh token.
#[derive(Debug, Clone, Copy)]
pub struct Successor {
    /// Hash of its secret.
    pub secret: SecretHash,
    /// Random bytes from which the holder of the token derives that secret.
    pub salt: [u8; 32],
    /// Digest of the request's `Idempotency-Key`.
    pub idempotency_key: Option<[u8; 32]>,
}

/// The meaning of a presented refresh token.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenUse {
    /// It receives a new successor: it is the current token, or the previous one in a late retry.
    Renewable,
    /// The request repeats the last rotation, which had this salt: within the grace period, or with the same key.
    Repeated([u8; 32]),
    /// Its successor was used, or it was itself replaced before its use. This never changes again.
    Reused,
}

impl TokenUse {
    /// Compares a token of a family with the current one and with its predecessor.
    pub fn of(
        presented: &TokenHashes,
        (current, rotation): (&TokenHashes, &Option<Rotation>),
        idempotency_key: Option<[u8; 32]>,
        now: Timestamp,
    ) -> Self {
        match rotation {
            Some(last) if last.predecessor == presented.secret => {
                let is_repeated =
                    now.distance(last.at) <= PREDECESSOR_GRACE || last.has_key(idempotency_key);
                if is_repeated { Self::Repeated(last.salt) } else { Self::Renewable }
            }
            _ if current == presented => Self::Renewable,
            _ => Self::Reused,
        }
    }
}

impl Rotation {
    /// Replaces the current token by a successor of the presented one.
    pub fn rotate(
        current: &mut TokenHashes,
        presented: &TokenHashes,
        successor: Successor,
        now: Timestamp,
    ) -> Self {
        let Successor { secret, salt, idempotency_key } = successor;
        current.secret = secret;
        Self { predecessor: presented.secret, at: now, salt, idempotency_key }
    }

    /// True if a request with this `Idempotency-Key` has caused the rotation.
    pub(super) fn has_key(&self, idempotency_key: Option<[u8; 32]>) -> bool {
        idempotency_key.is_some() && idempotency_key == self.idempotency_key
    }
}

impl Session {
    /// Compares one of the session's refresh tokens with the current one; see [`TokenUse::of`].
    pub fn token_use(
        &self,
        token: &PresentedToken,
        idempotency_key: Option<[u8; 32]>,
        now: Timestamp,
    ) -> TokenUse {
        TokenUse::of(&token.hashes, (&self.token, &self.rotation), idempotency_key, now)
    }

    /// Records that a refresh token of the session, or of one of its families, was used again.
    pub fn record_reuse(&self, context: &mut ApplyContext<'_, '_>) {
        let detected = PendingEvent::new(REUSE_DETECTED, self.user);
        context.record(detected.with("sessionId", self.id.to_string().as_str()));
    }
}
