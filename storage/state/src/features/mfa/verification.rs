//! Verification of second factors, and the count of failed attempts. Nodes verify a factor; `apply`
//! ensures that it is used once and limits the number of attempts.
//!
//! Decision: wrong codes are counted twice. Five of them use up the temporary token of the login.
//! The tenant's lockout policy also counts all wrong codes of a user, separately from wrong
//! passwords. An attacker who guesses codes already has the password, and a valid password must not
//! reset the count. While codes are locked, a passkey works.
//!
//! Decision: each further lock lasts twice as long, and wrong codes count for a week. With a fixed lock or a
//! short window, an attacker could keep guessing at a steady rate until a code fits. A valid code resets
//! both.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{DeviceId, OrganizationId, TenantNumber, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::Factors;
use crate::features::passkeys::{AllowedUser, Assertion, CeremonyPurpose};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::notice::{Notice, NoticeKind};
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;
use crate::identity::passwords::{ACCOUNT_LOCKED, Lockout, LockoutPolicy};
use crate::identity::sessions;
use crate::identity::sessions::{
    Login, LoginOutcome, Method, NewCookie, NewSession, PresentedFactor, Step, wrong_proof,
};
use crate::identity::users::User;

/// The number of wrong codes that use up a temporary token.
pub const GUESSES: u32 = 5;

/// Duration at which locks stop growing.
const MAX_LOCK: Duration = Duration::from_secs(24 * 3600);

/// Time for which a wrong code, or the end of a lock, is stored.
const RETENTION: Duration = Duration::from_secs(7 * 24 * 3600);

/// The wrong codes of a user.
///
/// Decision: logins that are restricted to an organization have a count of their own. Otherwise the operator of its
/// identity provider could lock the second factor of a guest everywhere. So do the logins with one device token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCodes {
    lockout: Lockout,
    /// Number of locks since the last valid code.
    locks: u32,
}

impl Record for FailedCodes {
    const KIND: u16 = 37;
    const BOUND: Bound = Bound::Expiry(&["authentication"]);
    type Key<'a> = (UserId, (Option<OrganizationId>, Option<DeviceId>));

    fn expires(&self) -> Option<Timestamp> {
        self.lockout.expires()
    }
}

/// A second factor, as a node has verified it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    /// A code of an authenticator app.
    Totp {
        /// The app of the user for which it was verified.
        generation: u32,
        /// Time step of the code, if it is valid.
        time_step: Option<u64>,
    },
    BackupCode(SecretHash),
    Passkey(Box<Assertion>),
}

/// Continues a login with a second factor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifySecondFactor {
    /// Hash of the temporary token.
    pub temp_token: SecretHash,
    /// The user for whom the factor was verified.
    pub user: UserId,
    pub proof: Proof,
    pub policy: LockoutPolicy,
    pub new: NewSession,
}

/// Presents a factor in the current session, for the changes that require a recent one.
///
/// Decision: no rule for logins applies. A user whose passkey signs nobody in, for example under `ssoRequired`, could
/// otherwise never replace it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepUp {
    /// The factor.
    pub proof: Proof,
    pub policy: LockoutPolicy,
    pub cookie: NewCookie,
}

impl Command for VerifySecondFactor {
    const NAME: &'static str = "mfa.answer";
    const CLASS: Class = Class::Login;
    type Reply = LoginOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LoginOutcome, ApplyError> {
        let (login, mut user) = Login::resume(context, self.temp_token, Step::SecondFactor)?;
        if login.user != self.user {
            return Err(Rejection::InvalidToken.into());
        }
        let purpose = CeremonyPurpose::SecondFactor(self.temp_token);
        let restriction = login.restriction(&context.view())?;
        let device = context
            .view()
            .device_of_token(self.user, login.device_token)?
            .map(|token| token.device);
        let guesses = Guesses { user: self.user, restriction, device, policy: &self.policy };
        let verified = guesses.verify(context, self.proof, |found| *found == purpose);
        continue_login(context, &mut user, login, verified, self.new)
    }
}

/// Continues a login with its second factor, or counts a wrong one for the temporary token.
pub(super) fn continue_login(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    mut login: Login,
    verified: Result<PresentedFactor, ApplyError>,
    new: NewSession,
) -> Result<LoginOutcome, ApplyError> {
    if let Err(ApplyError::FailedAttempt(_)) = verified {
        login.guesses += 1;
        if login.guesses < GUESSES {
            login.save(context)?;
        }
    }
    let factor = verified?;
    login.second_factor = Some(factor.method);
    login.factor = factor.id;
    login.remembers_device = new.remembers_device;
    sessions::start(context, user, login, new)
}

impl Command for StepUp {
    const NAME: &'static str = "mfa.step_up";
    const CLASS: Class = Class::Login;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let (user, _) = context.user_session()?;
        let accepts = |purpose: &CeremonyPurpose| {
            matches!(purpose, CeremonyPurpose::LogIn(AllowedUser::Any))
                || *purpose == CeremonyPurpose::LogIn(AllowedUser::User(user))
        };
        let factor = Guesses::of(user, &self.policy).verify(context, self.proof, accepts)?;
        context.record_factor(factor, self.cookie)
    }
}

/// The attempts of a user that share one count of wrong codes.
#[derive(Clone, Copy)]
pub(super) struct Guesses<'a> {
    user: UserId,
    /// The organization to which the login is restricted.
    restriction: Option<OrganizationId>,
    /// The device whose token the login has presented.
    device: Option<DeviceId>,
    policy: &'a LockoutPolicy,
}

impl<'a> Guesses<'a> {
    /// The attempts in ordinary logins and sessions.
    pub(super) fn of(user: UserId, policy: &'a LockoutPolicy) -> Self {
        Self { user, restriction: None, device: None, policy }
    }

    fn key(self) -> <FailedCodes as Record>::Key<'static> {
        (self.user, (self.restriction, self.device))
    }

    /// Verifies and uses up a second factor, or counts a failed attempt. `accepts` checks the purpose of a
    /// passkey's challenge.
    pub(super) fn verify(
        self,
        context: &mut ApplyContext<'_, '_>,
        proof: Proof,
        accepts: impl FnOnce(&CeremonyPurpose) -> bool,
    ) -> Result<PresentedFactor, ApplyError> {
        match proof {
            Proof::Totp { generation, time_step } => {
                self.use_code(context, Method::Totp, |factors| {
                    let app = factors.totp.as_mut().zip(time_step);
                    app.is_some_and(|(app, time_step)| app.take(generation, time_step))
                })
            }
            Proof::BackupCode(hash) => self.use_code(context, Method::BackupCode, |factors| {
                let before = factors.backup_codes.len();
                factors.backup_codes.retain(|code| *code != hash);
                factors.backup_codes.len() < before
            }),
            Proof::Passkey(assertion) => {
                if !accepts(&assertion.purpose(context)?) || assertion.user != self.user {
                    return Err(Rejection::InvalidToken.into());
                }
                let factor = PresentedFactor::passkey(&context.view(), assertion.id)?;
                if !assertion.accept(context)? {
                    return Err(ApplyError::FailedAttempt(Rejection::InvalidCredentials));
                }
                if let Some(factors) =
                    context.get::<Factors>(self.user)?.filter(|it| it.unconfirmed)
                {
                    context
                        .put::<Factors>(self.user, &Factors { unconfirmed: false, ..factors })?;
                }
                Ok(factor)
            }
        }
    }

    /// Consumes a code by `take`, or counts a failed attempt.
    fn use_code(
        self,
        context: &mut ApplyContext<'_, '_>,
        method: Method,
        take: impl FnOnce(&mut Factors) -> bool,
    ) -> Result<PresentedFactor, ApplyError> {
        self.require_unlocked(context)?;
        let mut factors = context.get::<Factors>(self.user)?.unwrap_or_default();
        if !take(&mut factors) {
            return Err(self.count(context, method)?);
        }
        factors.unconfirmed = false;
        context.put::<Factors>(self.user, &factors)?;
        context.delete::<FailedCodes>(self.key());
        Ok(PresentedFactor::code(&context.view(), self.user, method)?)
    }

    /// Rejects codes while they are locked.
    ///
    /// Invariant: while codes are locked, a valid code gets the same response as a wrong one. Otherwise an
    /// attacker could keep guessing during the lock.
    pub(super) fn require_unlocked(self, context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if let Some(FailedCodes { lockout, .. }) = context.get(self.key())? {
            lockout.require_open(context.now)?;
        }
        Ok(())
    }

    /// Counts a wrong code, and returns the rejection of the attempt.
    pub(super) fn count(
        self,
        context: &mut ApplyContext<'_, '_>,
        method: Method,
    ) -> Result<ApplyError, ApplyError> {
        let Self { user, policy, .. } = self;
        let before = context.get::<FailedCodes>(self.key())?;
        let mut locks = before.as_ref().map_or(0, |codes| codes.locks);
        let doubled = policy.duration.saturating_mul(2_u32.saturating_pow(locks));
        let policy = LockoutPolicy {
            attempts: policy.attempts,
            window: policy.window.max(RETENTION),
            duration: doubled.min(MAX_LOCK).max(policy.duration),
        };
        let mut lockout =
            Lockout::with_one_more(before.map(|codes| codes.lockout), &policy, context.now);
        context.record(wrong_proof(Some(user), method.name(), "invalid_mfa_code"));
        if let Some(until) = lockout.locked_until {
            let locked = PendingEvent::new(ACCOUNT_LOCKED, user).with("method", method.name());
            context.record(locked.with("until", until.to_string().as_str()));
            if locks == 0 {
                report_lock(context, user)?;
            }
            locks = locks.saturating_add(1);
            lockout.expires = until.after(RETENTION);
        }
        context.put::<FailedCodes>(self.key(), &FailedCodes { lockout, locks })?;
        Ok(ApplyError::FailedAttempt(Rejection::InvalidMfaCode))
    }
}

/// Sends the notice of a lock. Administrators of the console receive no notices.
fn report_lock(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<(), StorageError> {
    if context.tenant != TenantNumber::CLUSTER
        && let Some(user) = context.get::<User>(user)?
        && let Some(notice) = Notice::new(NoticeKind::CodesLocked, &user)
    {
        notice.send_change(context, &user)?;
    }
    Ok(())
}

/// Removes the wrong codes of a user. Returns true if there were any.
pub fn unlock(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<bool, ApplyError> {
    let range = record::range::<FailedCodes>(context.tenant, user);
    let keys = context.first_keys(&range, usize::MAX)?;
    let had_any = !keys.is_empty();
    keys.into_iter().for_each(|key| context.delete_key(key));
    Ok(had_any)
}

impl View<'_> {
    /// The end of the lock after too many wrong codes, if there is one.
    pub fn codes_locked_until(
        &self,
        user: UserId,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, StorageError> {
        Ok(self
            .list::<FailedCodes>(user)?
            .iter()
            .filter_map(|codes| codes.lockout.closed(now))
            .max())
    }
}
