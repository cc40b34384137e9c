//! Sessions of OAuth clients with offline access. An extension issues their tokens.

use janua_base::error::StorageError;
use janua_base::ids::SessionId;
use janua_base::refresh_token::TokenHashes;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;

use super::{EndReason, Holder, Session, end, start};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::users::User;

/// Hashes of no known secret.
///
/// An offline session stores them, so that no refresh token of Janua's own API can match it.
const NO_TOKEN: TokenHashes =
    TokenHashes { family: SecretHash([0; 32]), secret: SecretHash([0; 32]) };

impl Session {
    /// Starts a session that inherits the login of this one, and does not end with it. A user has at most `max` sessions.
    pub fn start_offline(
        &self,
        context: &mut ApplyContext<'_, '_>,
        id: SessionId,
        client_id: String,
        client_name: String,
        expires: Timestamp,
        max: u32,
    ) -> Result<Self, ApplyError> {
        if self.is_impersonated() {
            return Err(Rejection::ImpersonationNotAllowed.into());
        }
        let mut user = context.get::<User>(self.user)?.ok_or(Rejection::InvalidToken)?;
        let mut session = Self {
            id,
            holder: Holder::Offline { client_id, client_name, browser: self.id },
            created: context.now,
            expires,
            token: NO_TOKEN,
            rotation: None,
            stepped_up: None,
            ..self.clone()
        };
        start::admit(context, &mut user, &session, max)?;
        session.renew(context, None)?;
        user.save(context)?;
        Ok(session)
    }

    /// Ends the session before its expiry.
    pub fn revoke(
        &self,
        context: &mut ApplyContext<'_, '_>,
        reason: EndReason,
    ) -> Result<(), StorageError> {
        let Some(mut user) = context.get::<User>(self.user)? else { return Ok(()) };
        end::end(context, &mut user, self, reason)?;
        user.save(context)
    }
}
