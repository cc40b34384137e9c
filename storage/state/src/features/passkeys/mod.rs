//! Passkeys (WebAuthn Level 3). Nodes verify signatures. `apply` ensures that a challenge is answered once, by the
//! right user, and that a signature counter only increases.

mod ceremony;
mod relying_party_change;

pub use ceremony::{
    AllowedUser, Assertion, CHALLENGE_TTL_MS, Ceremony, CeremonyPurpose, POSSIBLE_CLONE,
};
use janua_base::error::StorageError;
use janua_base::ids::{CredentialId, UserId};
use janua_base::secret::SecretHash;
pub use relying_party_change::PasskeyRemoval;
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, CommandType, JobType, RecordType, TokenType};
use crate::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::one_time_token::OneTimeToken;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::callbacks::Callbacks;
use crate::identity::login_policy::LoginMethod;
use crate::identity::reset::ResetCause;
use crate::identity::sessions::{
    Login, LoginOutcome, Method, NewCookie, NewSession, PresentedFactor,
};
use crate::identity::users::{MAX_PASSKEYS, Passkey, RequiredAction, User};
use crate::identity::{device_tokens, proofs, sessions, users};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Begin>(),
        CommandType::of::<Register>(),
        CommandType::of::<LogIn>(),
        CommandType::of::<RecordInvalidSignature>(),
        CommandType::of::<Rename>(),
        CommandType::of::<Remove>(),
    ],
    records: &[RecordType::of::<Passkey>(), RecordType::of::<CredentialOwner>()],
    tokens: &[TokenType::of::<Ceremony>()],
    events: &[REGISTERED, REMOVED],
    jobs: &[JobType::of::<PasskeyRemoval>()],
    callbacks: Callbacks {
        erase_user: Some(erase),
        reset_account: Some(reset),
        change_relying_party: Some(PasskeyRemoval::start),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

const CREDENTIAL_ID: DetailType =
    DetailType::text("credentialId", "Id of the passkey", "cred_01jhmvcca0000000000000000c");

/// A user has registered a passkey.
pub const REGISTERED: EventType = EventType::new("user.passkey_registered", "Passkey registered")
    .published_as("auth.passkey_registered")
    .with(&[CREDENTIAL_ID]);
/// A passkey was removed.
pub const REMOVED: EventType = EventType::new("user.passkey_removed", "Passkey removed")
    .published_as("auth.passkey_removed")
    .with(&[CREDENTIAL_ID]);

impl Reply for Passkey {
    fn user(&self) -> Option<UserId> {
        Some(self.user)
    }
}

/// User and id of a passkey, by the hash of the id that its authenticator has given it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CredentialOwner {
    user: UserId,
    id: CredentialId,
}

impl Record for CredentialOwner {
    const KIND: u16 = 39;
    const BOUND: Bound = Bound::Per("Passkey");
    type Key<'a> = SecretHash;
}

/// Issues a challenge for an authenticator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Begin {
    pub challenge: SecretHash,
    /// Payload of the token.
    pub ceremony: Ceremony,
}

/// Registers a passkey for the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Register {
    /// Hash of the challenge that its authenticator has signed.
    pub challenge: SecretHash,
    /// The passkey. `apply` sets the time of its registration.
    pub passkey: Passkey,
    pub cookie: NewCookie,
}

/// Logs in with a passkey.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogIn {
    /// The verified signature.
    pub assertion: Assertion,
    /// The new session.
    pub new: NewSession,
}

/// Records an invalid signature. It uses the challenge up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordInvalidSignature {
    pub challenge: SecretHash,
    /// The user of the passkey, if it has one; `None` for a registration.
    pub user: Option<UserId>,
    /// The reason, for the audit log.
    pub reason: String,
}

/// Renames a passkey of the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rename {
    /// The passkey.
    pub id: CredentialId,
    /// New name of the passkey.
    pub name: String,
}

/// Removes a passkey of the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remove {
    /// The passkey.
    pub id: CredentialId,
}

/// Removes the passkeys of a user whose account ends.
fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    for passkey in context.list::<Passkey>(user.profile.id)? {
        passkey.delete(context);
    }
    Ok(())
}

/// Removes the passkeys of an account that the backend resets.
///
/// Invariant: a reset by email or by a directory removes no passkey. Otherwise the thief of a mailbox could
/// replace the second factor with their own. The passkey then no longer signs in alone, because it may belong
/// to the person whom the reset locks out.
fn reset(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    cause: ResetCause,
) -> Result<(), ApplyError> {
    if !cause.is_by_mailbox() {
        remove_all(context, user.profile.id)?;
        return Ok(());
    }
    for passkey in context.list::<Passkey>(user.profile.id)? {
        Passkey { needs_first_factor: true, ..passkey }.save(context)?;
    }
    Ok(())
}

/// Removes all passkeys of a user. Returns true if there were any.
pub(crate) fn remove_all(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<bool, StorageError> {
    let passkeys = context.list::<Passkey>(user)?;
    passkeys.iter().for_each(|passkey| passkey.remove_from_account(context));
    Ok(!passkeys.is_empty())
}

/// Makes these the passkeys of a user, without a mail. Returns true if this is a change.
///
/// A passkey that the user has already keeps its record, because its counter is newer than that of an export.
/// The caller has checked that no other account has one of them.
pub(crate) fn import(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    mut passkeys: Vec<Passkey>,
) -> Result<bool, StorageError> {
    let mut has_removed = false;
    for present in context.list::<Passkey>(user)? {
        if passkeys.extract_if(.., |it| it.credential == present.credential).count() == 0 {
            present.delete(context);
            has_removed = true;
        }
    }
    let has_changed = has_removed || !passkeys.is_empty();
    for passkey in passkeys {
        let credential = SecretHash::of_bytes(&passkey.credential);
        context.put::<CredentialOwner>(credential, &CredentialOwner { user, id: passkey.id })?;
        Passkey { user, ..passkey }.save(context)?;
    }
    Ok(has_changed)
}

impl Passkey {
    /// Adds the passkey to the account of its user, and uses its challenge up.
    pub fn register(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        challenge: SecretHash,
        purpose: &CeremonyPurpose,
    ) -> Result<Self, ApplyError> {
        let (found, ceremony) = OneTimeToken::find::<Ceremony>(context, challenge)?;
        if ceremony.purpose != *purpose {
            return Err(Rejection::InvalidToken.into());
        }
        let user = self.user;
        let credential = SecretHash::of_bytes(&self.credential);
        if context.contains::<CredentialOwner>(credential)? {
            return Err(Rejection::CredentialExists.into());
        }
        if context.list::<Self>(user)?.len() >= MAX_PASSKEYS {
            return Err(Rejection::TooMany.into());
        }
        found.consume(context, challenge)?;
        self.created = context.now;
        context.put::<CredentialOwner>(credential, &CredentialOwner { user, id: self.id })?;
        self.save(context)?;
        device_tokens::end_all(context, user);
        let registered = PendingEvent::new(REGISTERED, user);
        context.record(registered.with("credentialId", self.id.to_string().as_str()));
        Ok(self)
    }

    pub(crate) fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>((self.user, self.id), self)
    }

    fn delete(&self, context: &mut ApplyContext<'_, '_>) {
        context.delete::<CredentialOwner>(SecretHash::of_bytes(&self.credential));
        context.delete::<Self>((self.user, self.id));
    }

    fn remove_from_account(&self, context: &mut ApplyContext<'_, '_>) {
        self.delete(context);
        device_tokens::end_all(context, self.user);
        let removed = PendingEvent::new(REMOVED, self.user);
        context.record(removed.with("credentialId", self.id.to_string().as_str()));
    }
}

impl Command for Begin {
    const NAME: &'static str = "passkeys.begin";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        // A stored passkey remains a factor, also if the tenant has disabled the login with it.
        let is_factor = match self.ceremony.purpose {
            CeremonyPurpose::SecondFactor(_) => true,
            CeremonyPurpose::LogIn(_) => matches!(context.principal, Principal::User { .. }),
            CeremonyPurpose::Register { .. } | CeremonyPurpose::SetUp(_) => false,
        };
        if !is_factor {
            context.view().require_method(LoginMethod::Passkey)?;
        }
        if matches!(self.ceremony.purpose, CeremonyPurpose::Register { .. }) {
            context.require_space(Register::CLASS)?;
        }
        OneTimeToken::issue(context, self.challenge, &self.ceremony, CHALLENGE_TTL_MS)?;
        Ok(())
    }
}

impl Command for Register {
    const NAME: &'static str = "passkeys.register";
    type Reply = Passkey;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Passkey, ApplyError> {
        context.require_recent_factor()?;
        context.view().require_method(LoginMethod::Passkey)?;
        let (user, session) = context.user_session()?;
        if self.passkey.user != user {
            return Err(Rejection::InvalidToken.into());
        }
        let purpose = CeremonyPurpose::Register { user, session };
        let passkey = self.passkey.register(context, self.challenge, &purpose)?;
        let mut account = context.user()?;
        if account.required_actions.remove(&RequiredAction::EnrollMfa) {
            account.save(context)?;
        }
        let factor = PresentedFactor::passkey(&context.view(), passkey.id)?;
        context.record_factor(factor, self.cookie)?;
        Ok(passkey)
    }
}

impl Command for LogIn {
    const NAME: &'static str = "passkeys.log_in";
    const CLASS: Class = Class::Login;
    type Reply = LoginOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LoginOutcome, ApplyError> {
        let Self { assertion, new } = self;
        let user = assertion.user;
        context.attempt_login(Method::Passkey, Some(user));
        match assertion.purpose(context)? {
            CeremonyPurpose::LogIn(AllowedUser::Any) => {}
            CeremonyPurpose::LogIn(AllowedUser::User(expected)) if expected == user => {}
            CeremonyPurpose::LogIn(_) => return Err(Rejection::InvalidCredentials.into()),
            _ => return Err(Rejection::InvalidToken.into()),
        }
        let mut user = context.get::<User>(user)?.ok_or(Rejection::InvalidCredentials)?;
        let passkey = context.get::<Passkey>((assertion.user, assertion.id))?;
        if passkey.is_some_and(|passkey| passkey.needs_first_factor) {
            if context.version()? < 4 {
                return Err(Rejection::InvalidCredentials.into());
            }
            return Err(Rejection::PasskeyPaused.into());
        }
        let factor = PresentedFactor::passkey(&context.view(), assertion.id)?.id;
        if !assertion.accept(context)? {
            return Err(ApplyError::FailedAttempt(Rejection::InvalidCredentials));
        }
        let login = Login { factor, ..Login::new(&user, Method::Passkey, &new) };
        sessions::start(context, &mut user, login, new)
    }
}

impl Command for RecordInvalidSignature {
    const NAME: &'static str = "passkeys.record_invalid_signature";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let (found, ceremony) = OneTimeToken::find::<Ceremony>(context, self.challenge)?;
        found.consume(context, self.challenge)?;
        if !matches!(ceremony.purpose, CeremonyPurpose::Register { .. } | CeremonyPurpose::SetUp(_))
        {
            ceremony::record_failure(context, self.user, &self.reason);
        }
        Err(ApplyError::FailedAttempt(Rejection::InvalidCredentials))
    }
}

impl Command for Rename {
    const NAME: &'static str = "passkeys.rename";
    type Reply = Passkey;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Passkey, ApplyError> {
        let (user, _) = context.user_session()?;
        let passkey = context.get::<Passkey>((user, self.id))?.ok_or(Rejection::NotFound)?;
        let passkey = Passkey { name: self.name, ..passkey };
        passkey.save(context)?;
        context.record(PendingEvent::new(users::UPDATED, user).with("fields", "passkeys"));
        Ok(passkey)
    }
}

impl Command for Remove {
    const NAME: &'static str = "passkeys.remove";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let user = context.user()?;
        context.require_recent_factor()?;
        user.require_other_factor(&context.view())?;
        if !remove(context, &user, self.id)?.needs_first_factor {
            user.require_other_login_method(context, Some(LoginMethod::Passkey))?;
        }
        Ok(())
    }
}

/// Removes a passkey, and returns it.
pub(crate) fn remove(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
    id: CredentialId,
) -> Result<Passkey, ApplyError> {
    let passkey = context.get::<Passkey>((user.profile.id, id))?.ok_or(Rejection::NotFound)?;
    passkey.remove_from_account(context);
    proofs::revoke_tokens(context, user)?;
    Ok(passkey)
}

impl View<'_> {
    /// The passkey with the id that its authenticator has given it.
    pub fn passkey_by_credential(
        &self,
        credential: &[u8],
    ) -> Result<Option<Passkey>, StorageError> {
        match self.get::<CredentialOwner>(SecretHash::of_bytes(credential))? {
            Some(CredentialOwner { user, id }) => self.get((user, id)),
            None => Ok(None),
        }
    }
}
