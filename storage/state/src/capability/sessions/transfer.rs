//! Transfer of a session from a hosted page to an application, by a one-time code. Tokens never travel in a
//! URL.

use janua_base::error::StorageError;
use janua_base::ids::{SessionId, UserId};
use janua_base::pkce::Challenge;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::end;
use super::{EndReason, NewSession, Session, StartedSession};
use crate::capability::upstream::CODE_TTL_MS;
use crate::capability::users::User;
use crate::command::{ApplyError, Command, Rejection};
use crate::one_time_token::{Grant, OneTimeToken, TokenPayload};
use crate::state_machine::ApplyContext;
use crate::subject_index::{self, Subject};

/// Issues a code by which an application continues the current session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    pub code: SecretHash,
    /// The challenge of the application (RFC 7636), if it has sent one.
    pub challenge: Option<Challenge>,
}

/// The payload of such a code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionTransfer {
    pub user: UserId,
    pub session: SessionId,
}

impl TokenPayload for SessionTransfer {
    const NAME: &'static str = "sessions.transfer";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }

    fn grant(&self) -> Grant {
        Grant::Session { user: self.user, session: self.session }
    }
}

impl Command for Transfer {
    const NAME: &'static str = "sessions.transfer";
    const ALLOWS_RESTRICTED_SESSION: bool = true;
    type Reply = ();

    /// Invariant: a page transfers a session only while no application has it. A page never
    /// refreshes a session, so a changed refresh token belongs to an application.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let (user, session) = context.user_session()?;
        let present = context.get::<Session>((user, session))?.ok_or(Rejection::InvalidToken)?;
        if present.rotation.is_some() {
            return Err(Rejection::InvalidToken.into());
        }
        let payload = SessionTransfer { user, session };
        let (code, challenge) = (self.code, self.challenge);
        OneTimeToken::issue_with_challenge(context, code, &payload, CODE_TTL_MS, challenge)?;
        Ok(())
    }
}

impl SessionTransfer {
    /// Ends the session, which no application will continue.
    pub(crate) fn abandon(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        if let Some(session) = context.get::<Session>((self.user, self.session))?
            && let Some(mut user) = context.get::<User>(self.user)?
        {
            end::end(context, &mut user, &session, EndReason::Revoked)?;
            user.save(context)?;
        }
        Ok(())
    }

    /// Continues the session with the refresh token of `new`. The token of the page counts as used:
    /// a later use proves that it was stolen.
    pub(crate) fn complete(
        self,
        context: &mut ApplyContext<'_, '_>,
        new: &NewSession,
    ) -> Result<StartedSession, ApplyError> {
        let Some(mut session) = context.get::<Session>((self.user, self.session))? else {
            return Err(context.view().rejection_of_ended(self.session)?.into());
        };
        let user = context.get::<User>(self.user)?.ok_or(Rejection::InvalidToken)?;
        session.require_renewable(&context.view(), context.now)?;
        subject_index::revoke_transfers(context, self.user, self.session)?;
        session.token = new.token;
        session.set_last_active(context, context.now)?;
        session.save(context)?;
        let claims = session.claims(context, &new.access)?;
        let device = session.device;
        Ok(StartedSession { profile: user.profile, device, claims, password_removed: false })
    }
}
