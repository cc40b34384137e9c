//! Commands for a login with a password. A second factor may follow.
//!
//! Every replica runs `apply`, and must reach the same result. The leader therefore verifies the password
//! beforehand, and puts all ids and token hashes into the command. Other commands can be applied in between, so
//! `apply` checks the lockout and the password's generation again.

use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::passwords::{Lockout, require_unlocked};
use crate::identity::sessions;
use crate::identity::sessions::{Login, LoginOutcome, Method, NewSession};
use crate::identity::users::User;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<LogIn>(), CommandType::of::<RecordRefusedLogin>()],
    ..Capability::EMPTY
};

/// Logs in a user whose password the leader has verified.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogIn {
    pub user: UserId,
    /// Generation of the verified password. Each new password of a user has a new generation.
    pub verified: u32,
    /// New hash of the same password with the current hashing parameters, as a PHC string.
    pub rehashed: Option<String>,
    /// The new session, or the token for the second factor.
    pub new: NewSession,
}

impl std::fmt::Debug for LogIn {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LogIn").field("user", &self.user).finish_non_exhaustive()
    }
}

impl Command for LogIn {
    const NAME: &'static str = "passwords.log_in";
    const CLASS: Class = Class::Login;
    type Reply = LoginOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LoginOutcome, ApplyError> {
        let mut user = context.get::<User>(self.user)?.ok_or(Rejection::InvalidCredentials)?;
        // From here on, a rejection is recorded in the audit log as a failed login.
        context.attempt_login(Method::Password, Some(self.user));
        let token = self.new.device_token.presented;
        let counter = context.view().login_counter(&user.lockout_key(), Some(self.user), token)?;
        // Parallel guesses may have locked the account while the leader was hashing this password.
        let lockout = require_unlocked(context, &counter)?;
        // Invariant: the verified password must still be the current one. Otherwise an attacker's login that
        // overlaps with a password reset would get a session after the reset has ended all others.
        user.require_password(Some(self.verified))?;
        // A correct password resets the count of failed attempts.
        if lockout.is_some() {
            context.delete::<Lockout>(&counter);
        }
        // The password itself is unchanged, so it keeps its generation, and parallel logins remain valid.
        if let (Some(password), Some(phc)) = (&mut user.password, self.rehashed) {
            password.phc = phc;
        }
        // `sessions::start` applies the rules that all login methods share, such as suspension and second factors.
        // It also saves the user.
        let login = Login::new(&user, Method::Password, &self.new);
        sessions::start(context, &mut user, login, self.new)
    }
}

/// Records a login that was refused because passwords are disabled or the account is locked. The password was not
/// verified, so the attempt does not count towards a lockout.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordRefusedLogin {
    /// Normalized email address or username.
    pub name: String,
    pub rejection: Rejection,
}

impl Command for RecordRefusedLogin {
    const NAME: &'static str = "passwords.record_refused_login";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let user = context.view().user_by_login_name(&self.name)?.map(|user| user.profile.id);
        if let Some(event) = sessions::refusal(user, Method::Password.name(), &self.rejection) {
            context.record(event.with_login_name(&self.name));
        }
        // `FailedAttempt` keeps the event. An ordinary rejection would discard all changes of the command.
        Err(ApplyError::FailedAttempt(self.rejection))
    }
}
