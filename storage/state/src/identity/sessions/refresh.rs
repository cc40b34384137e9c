//! The refresh of a session. The reuse of a token revokes its session.

use std::net::IpAddr;

use janua_base::ids::UserId;
use janua_base::refresh_token::PresentedToken;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::end::{self, Expire};
use super::rotation::{Successor, TokenUse};
use super::{AccessGrant, Claims, EndReason, EndedSession, Rotation, Session};
use crate::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::Timeouts;
use crate::identity::organizations::access::{self, SessionRequest};
use crate::identity::users::User;

/// Exchanges a refresh token for the next one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refresh {
    pub presented: PresentedToken,
    /// Random bytes from which the holder of the token derives its successor.
    pub salt: [u8; 32],
    /// Hash of the successor's secret.
    pub successor: SecretHash,
    /// Digest of the request's `Idempotency-Key`.
    pub idempotency_key: Option<[u8; 32]>,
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
    /// The salt of the first request with this token.
    pub salt: [u8; 32],
}

impl Reply for RefreshedSession {
    fn user(&self) -> Option<UserId> {
        Some(self.claims.user)
    }
}

impl Command for Refresh {
    const NAME: &'static str = "sessions.refresh";
    const CLASS: Class = Class::Login;
    const DETECTS_REUSE: bool = true;
    type Reply = RefreshedSession;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RefreshedSession, ApplyError> {
        let mut session = live_session(context, &self.presented)?;
        let view = context.view();
        let now = context.now;
        if let Some(repeated) = self.repeat(&view, &session, context.address, now)? {
            return Ok(repeated);
        }
        let is_v3 = context.version()? < 4;
        if is_v3 {
            access::accept_login(&view, (&session).into(), now)?;
        }
        if self.token_use(&session, now) == TokenUse::Reused {
            return revoke_reused(context, &session);
        }
        context.require_space(Self::CLASS)?;
        if is_v3 {
            session.require_factor_and_entry_v3(&view, now)?;
        } else {
            session.require_login_rules(&view, now)?;
        }
        if session.rotation.as_ref().is_some_and(|rotation| rotation.has_key(self.idempotency_key))
        {
            return Err(Rejection::IdempotencyConflict.into());
        }
        let Self { salt, idempotency_key, .. } = self;
        let successor = Successor { secret: self.successor, salt, idempotency_key };
        let presented = &self.presented.hashes;
        session.rotation = Some(Rotation::rotate(&mut session.token, presented, successor, now));
        session.renew(context, self.sliding_ttl_ms)?;
        Ok(RefreshedSession { claims: session.claims(context, &self.access)?, salt })
    }
}

impl Refresh {
    /// Returns the reply if this request repeats the session's last rotation: within the grace period, or with the same
    /// `Idempotency-Key`. A repetition changes nothing, so a linearizable read can answer it.
    pub fn repeat(
        &self,
        view: &View<'_>,
        session: &Session,
        address: Option<IpAddr>,
        now: Timestamp,
    ) -> Result<Option<RefreshedSession>, ApplyError> {
        let TokenUse::Repeated(salt) = self.token_use(session, now) else { return Ok(None) };
        session.require_renewable(view, now)?;
        let claims = Claims::new(view, SessionRequest { session, address, now }, &self.access)?;
        Ok(Some(RefreshedSession { claims, salt }))
    }

    fn token_use(&self, session: &Session, now: Timestamp) -> TokenUse {
        session.token_use(&self.presented, self.idempotency_key, now)
    }
}

impl View<'_> {
    /// The session that has issued a refresh token, which may be an earlier one.
    ///
    /// Invariant: a token counts only if its family secret matches. Otherwise anybody who knows a session's
    /// id could forge a token that looks reused and so end the session, or learn whether it has ended.
    pub fn session_of_token(&self, token: &PresentedToken) -> Result<Session, ApplyError> {
        let family = token.hashes.family;
        if let Some(session) = self.get::<Session>((token.user, token.session))?
            && session.token.family == family
        {
            if session.has_lost_source(self)? {
                return Err(Rejection::SessionRevoked.into());
            }
            return Ok(session);
        }
        let ended = self.get::<EndedSession>(token.session)?.filter(|ended| ended.family == family);
        Err(ended.map_or(Rejection::InvalidToken, |ended| ended.reason.rejection()).into())
    }
}

/// Reads the session of a refresh token, and ends it if its time is over or its application denies it.
///
/// Invariant: the end is committed before it is reported. Otherwise raising the timeout or widening the
/// access rule would revive a session that its client was told has ended.
fn live_session(
    context: &mut ApplyContext<'_, '_>,
    token: &PresentedToken,
) -> Result<Session, ApplyError> {
    let session = context.view().session_of_token(token)?;
    context.act_in(&session);
    if Timeouts::of(&context.view(), session.user)?.has_ended(&session, context.now) {
        Expire { user: session.user, session: session.id }.apply(context)?;
        return Err(ApplyError::FailedAttempt(Rejection::SessionExpired));
    }
    if session.end_if_denied(context)? {
        return Err(ApplyError::FailedAttempt(Rejection::SessionRevoked));
    }
    Ok(session)
}

/// The session that a refresh token may log out: with its current token, or with the previous one.
///
/// Invariant: an older token only revokes its own session, as a reuse, and that of an ended session does
/// nothing. Otherwise anybody who finds an old token could log out the browser and all its applications.
pub(super) fn session_to_log_out(
    context: &mut ApplyContext<'_, '_>,
    token: &PresentedToken,
) -> Result<Session, ApplyError> {
    let session = live_session(context, token)?;
    if session.token_use(token, None, context.now) == TokenUse::Reused {
        return revoke_reused(context, &session);
    }
    Ok(session)
}

/// Ends the session of a token that was used a second time, and rejects the request: the token was stolen, and either
/// the client or another party has used it.
fn revoke_reused<T>(
    context: &mut ApplyContext<'_, '_>,
    session: &Session,
) -> Result<T, ApplyError> {
    let mut user = context.get::<User>(session.user)?.ok_or(Rejection::InvalidToken)?;
    session.record_reuse(context);
    end::end(context, &mut user, session, EndReason::ReuseDetected)?;
    user.save(context)?;
    Err(ApplyError::FailedAttempt(Rejection::TokenUsed))
}
