//! Multi-factor authentication: the step between a first factor and a session.

mod disown;
mod enrolment;
mod factors;
mod verification;

pub use disown::Disown;
pub use enrolment::{Disable, Enable, Enroll, RenewBackupCodes, disable, replace_app};
pub(crate) use enrolment::{import_app, reset};
pub use factors::{FactorVerification, Factors, Totp, VERIFICATION_TTL};
use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
pub(crate) use verification::FailedCodes;
pub use verification::{GUESSES, Proof, StepUp, VerifySecondFactor, unlock};

use crate::frame::capability::{Capability, CommandType, RecordType, TokenType};
use crate::frame::command::{ApplyError, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::details::METHOD;
use crate::frame::one_time_token::{Grant, OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;
use crate::frame::view::View;
use crate::identity::audit::resources;
use crate::identity::hooks::Hooks;
use crate::identity::login_policy::LoginMethod;
use crate::identity::organizations::access;
use crate::identity::organizations::access::Authentication;
use crate::identity::sessions;
use crate::identity::sessions::{LOGGED_IN, LOGIN_FAILED, Method, NewSession, StartedSession};
use crate::identity::users::{Passkey, Profile, Status, User};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Enroll>(),
        CommandType::of::<Enable>(),
        CommandType::of::<Disable>(),
        CommandType::of::<RenewBackupCodes>(),
        CommandType::of::<VerifySecondFactor>(),
        CommandType::of::<StepUp>(),
        CommandType::of::<Disown>(),
    ],
    records: &[RecordType::of::<Factors>(), RecordType::of::<FailedCodes>()],
    tokens: &[TokenType::of::<FirstFactor>()],
    events: &[ENABLED, DISABLED],
    hooks: Hooks {
        erase_user: Some(erase),
        revoke_access: Some(disown::mark_unconfirmed),
        ..Hooks::NONE
    },
    ..Capability::EMPTY
};

/// A user has enabled a second factor.
pub const ENABLED: EventType = EventType::new("user.mfa_enabled", "MFA enabled for user")
    .published_as("auth.mfa_enabled")
    .with(&[METHOD])
    .showing(resources::USER);
/// The second factor of a user was disabled.
pub const DISABLED: EventType = EventType::new("user.mfa_disabled", "MFA disabled for user")
    .published_as("auth.mfa_disabled")
    .with(&[METHOD])
    .showing(resources::USER);

/// A second factor. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SecondFactor {
    /// A code of an authenticator app (RFC 6238).
    Totp,
    /// A backup code, for a lost authenticator app.
    BackupCode,
    Passkey,
}

impl SecondFactor {
    /// Name of the factor in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Totp => "totp",
            Self::BackupCode => "backup_code",
            Self::Passkey => "passkey",
        }
    }
}

/// The result of a valid first factor: a session, or a temporary token if a second factor is
/// required. The proposer cannot determine which, so the command contains both.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewLogin {
    pub session: NewSession,
    /// Hash of the temporary token.
    pub temp_token: SecretHash,
    /// Lifetime of the temporary token, in milliseconds.
    pub temp_ttl_ms: u64,
    /// True if the tenant requires an owner-verified address.
    pub requires_verified_email: bool,
}

/// A verified first factor: the payload of a temporary token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirstFactor {
    pub user: UserId,
    pub method: Method,
    /// The number of wrong codes that were presented with the token.
    pub guesses: u32,
    /// Generation of the user's password. The token ends with another password.
    pub password: Option<u32>,
    /// Fingerprint of the device, on which the session continues.
    pub fingerprint: [u8; 16],
    /// Hash of the device token that the client has sent.
    pub device_token: Option<SecretHash>,
    /// User agent of the device.
    pub user_agent: Option<String>,
    /// The connection of an organization, if the first factor was a single sign-on.
    pub connection: Option<ConnectionId>,
    /// Time of the login at an upstream provider, if it has reported one.
    pub auth_time: Option<Timestamp>,
}

impl TokenPayload for FirstFactor {
    const NAME: &'static str = "mfa.first_factor";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }

    fn grant(&self) -> Grant {
        Grant::Login
    }
}

/// Result of a login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LoginOutcome {
    /// A session has started.
    Started(Box<StartedSession>),
    /// The user must present a second factor.
    MfaRequired(Box<MfaRequired>),
    /// The user must verify the address first. An account that the login has created remains.
    EmailNotVerified(Box<Profile>),
}

/// Request for a second factor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MfaRequired {
    /// The user.
    pub profile: Profile,
    /// The factors that the user has.
    pub methods: Vec<SecondFactor>,
    /// Expiry of the temporary token.
    pub expires: Timestamp,
}

impl Reply for LoginOutcome {
    fn user(&self) -> Option<UserId> {
        Some(match self {
            Self::Started(session) => session.profile.id,
            Self::MfaRequired(required) => required.profile.id,
            Self::EmailNotVerified(profile) => profile.id,
        })
    }
}

impl FirstFactor {
    /// The organization to which the session of this login is restricted, if there is one.
    fn restriction(&self, view: &View<'_>) -> Result<Option<OrganizationId>, ApplyError> {
        Ok(access::restriction(view, self.user, view.connection_key(self.connection)?)?)
    }
}

impl NewSession {
    /// Continues on the device on which the first factor was presented.
    pub fn on_device_of(mut self, first: FirstFactor) -> Self {
        self.fingerprint = first.fingerprint;
        self.origin.user_agent = first.user_agent;
        self
    }
}

/// Removes the second factors of a user whose account ends.
fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    context.delete::<Factors>(user.profile.id);
    unlock(context, user.profile.id).map(drop)
}

/// Continues the login of a user whose first factor is valid: with a session, or with the request for a second
/// factor. The caller saves the user.
///
/// Invariant: every first factor passes here, so none avoids the tenant's requirement of a verified address.
pub(crate) fn log_in(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    first: Method,
    new: NewLogin,
) -> Result<LoginOutcome, ApplyError> {
    if user.status == Status::Suspended {
        return Err(Rejection::AccountSuspended.into());
    }
    if let Some(method) = LoginMethod::of(first).filter(|_| new.session.connection.is_none()) {
        context.view().require_method(method)?;
    }
    if user.status == Status::Pending {
        // The account may be new, and stays on the waiting list.
        user.save(context)?;
        return Err(ApplyError::FailedAttempt(Rejection::ApprovalRequired));
    }
    if new.requires_verified_email && !user.owner_verified {
        context.record(
            PendingEvent::new(LOGIN_FAILED, user.profile.id)
                .with("method", first.name())
                .with("success", false)
                .with("reason", "email_not_verified"),
        );
        return Ok(LoginOutcome::EmailNotVerified(Box::new(user.profile.clone())));
    }
    // A passkey that has verified its user is two factors in one.
    if !user.profile.mfa_enabled || first == Method::Passkey {
        let started = start_session(context, user, vec![first], new.session)?;
        return Ok(LoginOutcome::Started(Box::new(started)));
    }
    let (id, connection) = (user.profile.id, new.session.connection);
    let key = context.view().connection_key(connection)?;
    let login = Authentication { user: id, methods: &[first], connection: key };
    access::accept_login(&context.view(), login)?;
    let payload = FirstFactor {
        user: user.profile.id,
        method: first,
        guesses: 0,
        password: user.password_generation(),
        fingerprint: new.session.fingerprint,
        device_token: new.session.device_token.presented,
        user_agent: new.session.origin.user_agent,
        connection,
        auth_time: new.session.auth_time,
    };
    let expires = OneTimeToken::issue(context, new.temp_token, &payload, new.temp_ttl_ms)?;
    let methods = available_factors(context, user)?;
    let required = MfaRequired { profile: user.profile.clone(), methods, expires };
    Ok(LoginOutcome::MfaRequired(Box::new(required)))
}

/// The second factors that the user can present.
fn available_factors(
    context: &ApplyContext<'_, '_>,
    user: &User,
) -> Result<Vec<SecondFactor>, StorageError> {
    let id = user.profile.id;
    let factors = context.get::<Factors>(id)?.unwrap_or_default();
    let all = [
        (SecondFactor::Totp, factors.totp.is_some()),
        (SecondFactor::BackupCode, !factors.backup_codes.is_empty()),
        (SecondFactor::Passkey, !context.list::<Passkey>(id)?.is_empty()),
    ];
    Ok(all.into_iter().filter(|(_, has)| *has).map(|(factor, _)| factor).collect())
}

/// Starts the session of a user who has presented all required factors. The caller saves the user.
pub fn start_session(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    methods: Vec<Method>,
    new: NewSession,
) -> Result<StartedSession, ApplyError> {
    let names: Vec<_> = methods.iter().map(|method| method.name()).collect();
    context.record(
        PendingEvent::new(LOGGED_IN, user.profile.id)
            .with("method", names.join("+").as_str())
            .with("success", true),
    );
    sessions::start(context, user, new, methods)
}
