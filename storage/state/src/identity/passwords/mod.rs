//! Passwords: failed attempts and changes of the password. Nodes verify and hash passwords; the commands
//! contain the result, with the generation of the password that was verified.

pub(super) mod records;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::password::Password;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
pub use records::{Lockout, LockoutPolicy};
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::event_type::details::{EMAIL, METHOD, REASON, USERNAME};
use crate::identity::audit::resources;
use crate::identity::callbacks::Callbacks;
use crate::identity::login_policy::LoginMethod;
use crate::identity::reset::ResetCause;
use crate::identity::sessions::{self, EndReason, NewCookie, wrong_proof};
use crate::identity::users::{RequiredAction, User};
use crate::identity::{device_tokens, proofs};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<RecordFailedLogin>(),
        CommandType::of::<RecordFailedReauthentication>(),
        CommandType::of::<SetPassword>(),
        CommandType::of::<BeginAttempt>(),
        CommandType::of::<EndAttempt>(),
    ],
    records: &[RecordType::of::<Lockout>()],
    events: &[CHANGED, REMOVED, ACCOUNT_LOCKED],
    callbacks: Callbacks { reset_account: Some(remove_password), ..Callbacks::NONE },
    ..Capability::EMPTY
};

/// A reset has removed the password of an account.
pub const REMOVED: EventType =
    EventType::new("user.password_removed", "Password removed by a reset of the account")
        .with(&[REASON])
        .showing(resources::USER);
/// A user has a new password.
pub const CHANGED: EventType =
    EventType::new("user.password_changed", "User password changed").showing(resources::USER);
/// Too many failed attempts have locked an account.
pub const ACCOUNT_LOCKED: EventType =
    EventType::new("user.account_locked", "Account locked after failed attempts")
        .published_as("auth.account_locked")
        .with(&[
            EMAIL,
            USERNAME,
            METHOD,
            DetailType::text("until", "End of the lockout", "2025-01-15T10:45:00Z"),
        ]);

/// Counts a wrong password at a login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordFailedLogin {
    /// The `login_name` of the account, or the normalized name that has none.
    pub name: String,
    /// User of the name, if it has one.
    pub user: Option<UserId>,
    /// Hash of the device token that the client has sent.
    pub device_token: Option<SecretHash>,
    pub policy: LockoutPolicy,
}

/// Counts a wrong password in a session.
///
/// Decision: these are counted separately from failed logins, which anyone can cause. Otherwise a stranger
/// who locks the email address would also keep its signed-in owner from confirming changes. The thief of a
/// session still has as few attempts as a stranger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordFailedReauthentication {
    pub policy: LockoutPolicy,
}

/// Sets a password for the current user, after they have confirmed their identity.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetPassword {
    /// Generation of the password that was verified; `None` for a user without one.
    pub verified: Option<u32>,
    /// The new password, as a PHC string.
    pub password: String,
    /// True if every other session ends.
    pub log_out_others: bool,
    pub cookie: NewCookie,
}

impl std::fmt::Debug for SetPassword {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SetPassword").field("verified", &self.verified).finish_non_exhaustive()
    }
}

impl User {
    /// Invariant: the password that a node has verified must still be the current one when the command is
    /// applied. Otherwise a thief's request that overlaps with a password reset would still succeed.
    pub(crate) fn require_password(&self, verified: Option<u32>) -> Result<(), Rejection> {
        let present = self.login_password().map(|password| password.generation);
        if present == verified { Ok(()) } else { Err(Rejection::InvalidCredentials) }
    }

    /// Sets another password, unless a directory manages it.
    pub fn set_password(&mut self, phc: String, now: Timestamp) -> Result<(), Rejection> {
        self.require_local()?;
        self.replace_password(phc, now);
        Ok(())
    }

    /// Sets a password that the user has chosen, so that it is not temporary.
    pub(crate) fn choose_password(&mut self, phc: String, now: Timestamp) -> Result<(), Rejection> {
        self.required_actions.remove(&RequiredAction::SetPassword);
        self.set_password(phc, now)
    }

    /// Invariant: no generation is used twice, or a command that has verified an old password would pass
    /// `require_password`. A user without a password may have had one before, so the count restarts at the
    /// time in seconds, which exceeds every earlier generation.
    pub(crate) fn replace_password(&mut self, phc: String, now: Timestamp) {
        let generation = match &self.password {
            None => u32::try_from(now.unix_seconds()).unwrap_or(u32::MAX),
            Some(present) => present.generation.saturating_add(1),
        };
        self.password = Some(Password::new(phc, generation, now));
        self.password_migration = false;
    }
}

/// The current user, after they have confirmed their identity: by their password, or otherwise if they have none.
pub(crate) fn confirmed_user(
    context: &ApplyContext<'_, '_>,
    verified: Option<u32>,
) -> Result<User, ApplyError> {
    let user = context.user()?;
    if verified.is_some() {
        require_unlocked(context, &in_session(user.profile.id))?;
    }
    user.require_password(verified)?;
    Ok(user)
}

impl Command for RecordFailedLogin {
    const NAME: &'static str = "passwords.record_failed_login";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let account = self.user.map_or(Ok(None), |id| context.get::<User>(id))?;
        let key = account.map_or_else(|| self.name.clone(), |user| user.lockout_key());
        let counter = context.view().login_counter(&key, self.user, self.device_token)?;
        Err(count(context, &counter, self.user, &self.name, &self.policy)?)
    }
}

impl Command for RecordFailedReauthentication {
    const NAME: &'static str = "passwords.record_failed_reauthentication";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let profile = context.user()?.profile;
        let name = in_session(profile.id);
        Err(count(context, &name, Some(profile.id), profile.login_name(), &self.policy)?)
    }
}

/// Counts a failed attempt under `name`, and returns the rejection of the attempt.
fn count(
    context: &mut ApplyContext<'_, '_>,
    name: &str,
    user: Option<UserId>,
    login_name: &str,
    policy: &LockoutPolicy,
) -> Result<ApplyError, ApplyError> {
    let before = require_unlocked(context, name)?;
    let lockout = Lockout::with_one_more(before, policy, context.now);
    context
        .record(wrong_proof(user, "password", "invalid_credentials").with_login_name(login_name));
    if let Some(until) = lockout.locked_until {
        context.record(
            PendingEvent::new(ACCOUNT_LOCKED, user)
                .with("until", until.to_string().as_str())
                .with_login_name(login_name),
        );
    }
    context.put::<Lockout>(name, &lockout)?;
    Ok(ApplyError::FailedAttempt(Rejection::InvalidCredentials))
}

/// An attempt whose password another server verifies. It counts as a failure until its result is known.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenAttempt {
    /// Key of the lockout.
    counter: String,
    policy: LockoutPolicy,
    before: Option<Lockout>,
    after: Lockout,
}

impl ImpersonalReply for OpenAttempt {}

/// Counts an attempt before a directory or a hook receives its password. A locked counter rejects it.
///
/// Invariant: the attempt is counted first, and withdrawn if the password was right. If it were counted
/// afterwards, each timeout, crash or change of the leader would give an attacker a free guess.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeginAttempt {
    /// Key of the lockout.
    pub counter: String,
    pub policy: LockoutPolicy,
}

impl Command for BeginAttempt {
    const NAME: &'static str = "passwords.begin_attempt";
    const CLASS: Class = Class::Login;
    type Reply = OpenAttempt;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<OpenAttempt, ApplyError> {
        let Self { counter, policy } = self;
        let before = require_unlocked(context, &counter)?;
        let after = Lockout::with_one_more(before.clone(), &policy, context.now);
        context.put::<Lockout>(&counter, &after)?;
        Ok(OpenAttempt { counter, policy, before, after })
    }
}

/// Records the result of an attempt. Only a wrong password remains counted. A rejection after a timeout is a second result.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndAttempt {
    pub attempt: OpenAttempt,
    /// The account and the name, for the event of a rejection.
    pub user: Option<UserId>,
    pub name: String,
    /// `None` only withdraws the attempt.
    pub rejection: Option<Rejection>,
}

impl Command for EndAttempt {
    const NAME: &'static str = "passwords.end_attempt";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let OpenAttempt { counter, policy, before, after } = self.attempt;
        // A server may have unlocked the account meanwhile.
        if context.get::<Lockout>(&counter)? == Some(after) {
            match before {
                Some(before) => context.put::<Lockout>(&counter, &before)?,
                None => context.delete::<Lockout>(&counter),
            }
        }
        let Some(rejection) = self.rejection else { return Ok(()) };
        if rejection == Rejection::InvalidCredentials {
            // Invariant: a rejection that arrives late renews an existing lock. That lock may come from
            // another attempt that is still open. If that one timed out, it would remove the lock, and this
            // wrong password would not count.
            if let Some(lock) = context.get::<Lockout>(&counter)?
                && lock.closed(context.now).is_some()
            {
                let failures = vec![context.now; policy.attempts as usize];
                let full = Lockout { failures, locked_until: None, ..lock };
                context.put::<Lockout>(&counter, &full)?;
            }
            return Err(count(context, &counter, self.user, &self.name, &policy)?);
        }
        if let Some(event) = sessions::refusal(self.user, "password", &rejection) {
            context.record(event.with_login_name(&self.name));
        }
        Err(ApplyError::FailedAttempt(rejection))
    }
}

/// Key of the failed attempts in the sessions of a user. No email address or username has this form.
pub fn in_session(user: UserId) -> String {
    format!("@{user}")
}

impl Command for SetPassword {
    const NAME: &'static str = "passwords.set";
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        context.view().require_method(LoginMethod::Password)?;
        let mut user = confirmed_user(context, self.verified)?;
        let current = context.session()?;
        device_tokens::retain(context, current.user, |token| {
            token.issued == current.authenticated
        })?;
        unlock(context, &user)?;
        user.choose_password(self.password, context.now)?;
        context.record(PendingEvent::new(CHANGED, user.profile.id));
        let reason = EndReason::PasswordChanged;
        let session = self.cookie.replace(context, &mut user, reason)?;
        let ended = if self.log_out_others {
            // A thief of the password may also have created personal access keys.
            context.end_all_sessions(user.profile.id, reason)?;
            sessions::end_all(context, &mut user, Some(session), reason)?
        } else {
            0
        };
        proofs::revoke_tokens(context, &user)?;
        user.save(context)?;
        Ok(ended)
    }
}

/// Rejects an attempt while its name is locked.
///
/// Invariant: during a lock, a correct password gets the same response as a wrong one. Otherwise an attacker
/// could keep guessing, and sign in when the lock ends.
pub fn require_unlocked(
    context: &ApplyContext<'_, '_>,
    name: &str,
) -> Result<Option<Lockout>, ApplyError> {
    let lockout = context.get::<Lockout>(name)?;
    if let Some(lockout) = &lockout {
        lockout.require_open(context.now)?;
    }
    Ok(lockout)
}

/// Removes the failed attempts of a user, at logins and in sessions. Returns true if there were
/// any.
pub fn unlock(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<bool, StorageError> {
    let names = [user.lockout_key(), in_session(user.profile.id)];
    let mut had_any = device_tokens::unlock(context, user.profile.id)?;
    for name in &names {
        had_any |= context.contains::<Lockout>(name)?;
        context.delete::<Lockout>(name);
    }
    Ok(had_any)
}

impl User {
    /// The password that is accepted at a login.
    pub fn login_password(&self) -> Option<&Password> {
        self.password.as_ref().filter(|password| !password.awaits_verification)
    }

    /// Marks the address as verified. Logins accept a password that required this from now on.
    pub(crate) fn verify_email(&mut self) {
        (self.profile.email_verified, self.was_verified) = (true, true);
        if let Some(password) = &mut self.password {
            password.awaits_verification = false;
        }
    }
}

/// Removes a password that a stranger may have chosen.
fn remove_password(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    cause: ResetCause,
) -> Result<(), ApplyError> {
    user.password_migration = false;
    user.required_actions.remove(&RequiredAction::SetPassword);
    if user.password.take().is_some() {
        user.password_removed = true;
        let reason = if cause.is_by_mailbox() { "address_proven" } else { "account_reset" };
        context.record(PendingEvent::new(REMOVED, user.profile.id).with("reason", reason));
    }
    Ok(())
}
