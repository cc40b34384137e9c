//! Rotation of refresh tokens (RFC 9700 §4.14). A repeated request receives the same successor; a
//! later reuse of the token revokes its session.

use std::time::Duration;

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::end::{self, EndReason};
use super::{AccessGrant, Claims, REUSE_DETECTED, Rotation, Session};
use crate::capability::organizations::Timeouts;
use crate::capability::organizations::access::{self, Authentication};
use crate::capability::users::User;
use crate::command::{ApplyError, Command, Rejection, Reply};
use crate::event::PendingEvent;
use crate::record::Record;
use crate::state_machine::ApplyContext;

/// Time for which the previous token still returns the current one, for two concurrent tabs or a
/// lost response.
pub const PREDECESSOR_GRACE: Duration = Duration::from_secs(10);

/// The number of refresh tokens that a session may use. All of them are stored, so that the reuse
/// of any is detected. Then the session expires.
const MAX_GENERATION: u32 = 100_000;

/// The session of a refresh token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefreshToken {
    /// User of the session.
    pub user: UserId,
    pub session: SessionId,
    /// The token before it. The tokens of a session form a list, so that all of them can be removed.
    pub predecessor: Option<SecretHash>,
}

impl Record for RefreshToken {
    const KIND: u8 = 21;
    type Key<'a> = SecretHash;
}

/// Exchanges a refresh token for the next one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    /// Hash of the token.
    pub presented: SecretHash,
    /// Hash of the next token.
    pub successor: SecretHash,
    /// The next token, encrypted with a key that is derived from the current one.
    pub encrypted: Encrypted,
    /// The accompanying access token.
    pub access: AccessGrant,
    /// Lifetime of the session from its last use, in milliseconds, if its expiry moves with its use.
    pub sliding_ttl_ms: Option<u64>,
}

/// Reply to a refresh.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefreshedSession {
    /// Claims of the new access token.
    pub claims: Claims,
    /// The encrypted successor that an earlier request with the same token has received; `None` if this request
    /// was the first one.
    pub earlier_successor: Option<Encrypted>,
}

impl Reply for RefreshedSession {
    fn user(&self) -> Option<UserId> {
        Some(self.claims.user)
    }
}

impl Command for Refresh {
    const NAME: &'static str = "sessions.refresh";
    type Reply = RefreshedSession;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RefreshedSession, ApplyError> {
        let token = context.get::<RefreshToken>(self.presented)?.ok_or(Rejection::InvalidToken)?;
        let Some(mut session) = context.get::<Session>((token.user, token.session))? else {
            return Err(context.view().rejection_of_ended(token.session)?.into());
        };
        session.require_renewable(context)?;
        let earlier_successor = if session.token == self.presented {
            self.rotate(context, &mut session)?;
            None
        } else {
            match session.rotation.take() {
                Some(rotation)
                    if rotation.predecessor == self.presented
                        && context.now.distance(rotation.at) <= PREDECESSOR_GRACE =>
                {
                    Some(rotation.successor)
                }
                _ => {
                    revoke_reused(context, &session)?;
                    return Err(ApplyError::FailedAttempt(Rejection::TokenUsed));
                }
            }
        };
        let claims = session.claims(context, &self.access)?;
        Ok(RefreshedSession { claims, earlier_successor })
    }
}

impl Refresh {
    fn rotate(
        &self,
        context: &mut ApplyContext<'_, '_>,
        session: &mut Session,
    ) -> Result<(), StorageError> {
        session.replace_token(context, self.successor)?;
        session.rotation = Some(Rotation {
            predecessor: self.presented,
            at: context.now,
            successor: self.encrypted.clone(),
        });
        if let Some(ttl) = self.sliding_ttl_ms {
            session.expires =
                session.expires.max(janua_base::timestamp::Timestamp(context.now.0 + ttl));
        }
        session.save(context)
    }
}

impl Session {
    /// Checks that the session may receive another refresh token. A suspended user has no session.
    pub(super) fn require_renewable(
        &self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        let timeouts = Timeouts::of(&context.view(), self.user)?;
        if timeouts.has_ended(self, context.now) || self.generation >= MAX_GENERATION {
            return Err(Rejection::SessionExpired.into());
        }
        access::accept_login(&context.view(), Authentication::from(self))
    }

    /// Replaces the refresh token. The current one counts as used. The caller saves the session.
    pub(super) fn replace_token(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        successor: SecretHash,
    ) -> Result<(), StorageError> {
        let predecessor = Some(std::mem::replace(&mut self.token, successor));
        self.generation += 1;
        self.set_last_active(context, context.now)?;
        let token = RefreshToken { user: self.user, session: self.id, predecessor };
        context.put::<RefreshToken>(successor, &token)
    }
}

/// Ends the session of a token that was used a second time: the token was stolen, and either the
/// client or another party has used it.
fn revoke_reused(context: &mut ApplyContext<'_, '_>, session: &Session) -> Result<(), ApplyError> {
    let mut user = context.get::<User>(session.user)?.ok_or(Rejection::InvalidToken)?;
    let detected = PendingEvent::new(REUSE_DETECTED, session.user);
    context.record(detected.with("sessionId", session.id.to_string().as_str()));
    end::end(context, &mut user, session, EndReason::ReuseDetected)?;
    Ok(user.save(context)?)
}
