//! The step `set_password`: a login replaces the temporary password with which it began.

use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::{EndReason, Login, LoginOutcome, NewSession, Step};
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::identity::{device_tokens, passwords, proofs};

/// Sets the user's own password, and ends all other sessions and unfinished logins.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplaceTemporaryPassword {
    /// Hash of the temporary token.
    pub temp_token: SecretHash,
    /// The new password, as a PHC string.
    pub password: String,
    pub new: NewSession,
}

impl std::fmt::Debug for ReplaceTemporaryPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ReplaceTemporaryPassword").finish_non_exhaustive()
    }
}

impl Command for ReplaceTemporaryPassword {
    const NAME: &'static str = "sessions.replace_temporary_password";
    const CLASS: Class = Class::Login;
    type Reply = LoginOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LoginOutcome, ApplyError> {
        let (mut login, mut user) = Login::resume(context, self.temp_token, Step::SetPassword)?;
        user.choose_password(self.password, context.now)?;
        login.password = user.password_generation();
        context.record(PendingEvent::new(passwords::CHANGED, login.user));
        passwords::unlock(context, &user)?;
        // The token of this device may be the second factor of the login.
        let own = context.view().device_of_token(login.user, login.device_token)?;
        let own = own.map(|token| token.device);
        device_tokens::retain(context, login.user, |token| Some(token.device) == own)?;
        super::end_all(context, &mut user, None, EndReason::PasswordChanged)?;
        proofs::revoke_tokens(context, &user)?;
        super::start(context, &mut user, login, self.new)
    }
}
