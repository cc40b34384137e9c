//! Enrolment of authenticator apps. An app must present a code before it is required at logins.

use std::time::Duration;

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::verification::{Guesses, Proof, unlock};
use super::{DISABLED, ENABLED, Factors, Totp};
use crate::features::passkeys;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::notice::{Notice, NoticeKind};
use crate::identity::passwords::{LockoutPolicy, confirmed_user};
use crate::identity::sessions::{EndReason, Method, NewCookie, PresentedFactor};
use crate::identity::users::{RequiredAction, User};
use crate::identity::{device_tokens, proofs, sessions, users};

/// Time within which a new app must present its first code.
const PENDING_FOR: Duration = Duration::from_secs(3600);

/// Prepares an authenticator app for the current user. It replaces an app that is not enabled yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enroll {
    /// Generation of the password that was verified; `None` for a user without one.
    pub verified: Option<u32>,
    /// The shared secret of app and server, encrypted with the tenant's key.
    pub seed: Encrypted,
}

/// Enables the prepared app by its first code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Enable {
    /// The app of the user for which the code was verified.
    pub generation: u32,
    /// Time step of the code, if it is valid.
    pub time_step: Option<u64>,
    /// Hashes of the new backup codes.
    pub backup_codes: Vec<SecretHash>,
    pub policy: LockoutPolicy,
    pub cookie: NewCookie,
}

/// Disables the second factor of the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disable {
    /// Generation of the password that was verified; `None` for a user without one.
    pub verified: Option<u32>,
    /// The factor, presented for the last time.
    pub proof: Proof,
    pub policy: LockoutPolicy,
}

/// Replaces the backup codes of the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RenewBackupCodes {
    /// Generation of the password that was verified; `None` for a user without one.
    pub verified: Option<u32>,
    /// Hashes of the new codes.
    pub backup_codes: Vec<SecretHash>,
    /// A code that the request presents instead of a recent factor.
    pub proof: Option<Proof>,
    pub policy: LockoutPolicy,
}

impl Command for Enroll {
    const NAME: &'static str = "mfa.enroll";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.require_recent_factor()?;
        let user = confirmed_user(context, self.verified)?.profile.id;
        let mut factors = context.get::<Factors>(user)?.unwrap_or_default();
        factors.generation += 1;
        factors.pending = Some(Totp {
            generation: factors.generation,
            seed: self.seed,
            enrolled: context.now,
            last_step: 0,
        });
        Ok(context.put::<Factors>(user, &factors)?)
    }
}

impl Command for Enable {
    const NAME: &'static str = "mfa.enable";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.require_recent_factor()?;
        let (id, _) = context.user_session()?;
        let mut factors = context.get::<Factors>(id)?.unwrap_or_default();
        let mut app = factors.pending.take().ok_or(Rejection::NotFound)?;
        if context.now.distance(app.enrolled) >= PENDING_FOR {
            return Err(Rejection::NotFound.into());
        }
        let guesses = Guesses::of(id, &self.policy);
        guesses.require_unlocked(context)?;
        if !self.time_step.is_some_and(|time_step| app.take(self.generation, time_step)) {
            return Err(guesses.count(context, Method::Totp)?);
        }
        factors.totp = Some(app);
        factors.unconfirmed = false;
        factors.backup_codes = self.backup_codes;
        context.put::<Factors>(id, &factors)?;
        let mut user = context.user()?;
        user.profile.mfa_enabled = true;
        user.required_actions.remove(&RequiredAction::EnrollMfa);
        user.save(context)?;
        device_tokens::end_all(context, id);
        proofs::revoke_second_factors(context, id)?;
        context.record(PendingEvent::new(ENABLED, id).with("method", "totp"));
        let factor = PresentedFactor::code(&context.view(), id, Method::Totp)?;
        context.record_factor(factor, self.cookie)
    }
}

impl Command for Disable {
    const NAME: &'static str = "mfa.disable";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut user = confirmed_user(context, self.verified)?;
        let id = user.profile.id;
        if context.get::<Factors>(id)?.is_none_or(|factors| factors.totp.is_none()) {
            return Err(Rejection::NotFound.into());
        }
        user.require_other_factor(&context.view())?;
        Guesses::of(id, &self.policy).verify(context, self.proof, |_| false)?;
        proofs::revoke_second_factors(context, id)?;
        disable(context, &mut user)?;
        Ok(user.save(context)?)
    }
}

/// Enables the authenticator app of another system. Returns false if the user has it already. The caller saves the user.
pub(crate) fn import_app(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    seed: Encrypted,
) -> Result<bool, StorageError> {
    let factors = context.get::<Factors>(user.profile.id)?.unwrap_or_default();
    if factors.totp.is_some_and(|app| app.seed == seed) {
        return Ok(false);
    }
    replace_app(context, user, seed, 0)?;
    Ok(true)
}

/// Removes the app for an import, without a mail. Returns true if there was one. The caller saves the user.
pub(crate) fn remove_imported_app(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<bool, StorageError> {
    let id = user.profile.id;
    let Some(Factors { totp: Some(_), generation, .. }) = context.get::<Factors>(id)? else {
        return Ok(false);
    };
    user.profile.mfa_enabled = false;
    context.put::<Factors>(id, &Factors { generation, ..Factors::default() })?;
    Ok(true)
}

/// Replaces the second factors by an app that accepts codes after a time step. The caller saves the user.
pub fn replace_app(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    seed: Encrypted,
    last_step: u64,
) -> Result<(), StorageError> {
    let id = user.profile.id;
    let generation = context.get::<Factors>(id)?.unwrap_or_default().generation + 1;
    let totp = Some(Totp { generation, seed, enrolled: context.now, last_step });
    user.profile.mfa_enabled = true;
    user.required_actions.remove(&RequiredAction::EnrollMfa);
    context.put::<Factors>(id, &Factors { totp, generation, ..Factors::default() })
}

/// Disables the second factor of a user. The caller saves the user.
///
/// Invariant: `generation` keeps counting. A command names the app whose code a node has verified by this
/// number, so a code of the removed app could otherwise be accepted for the next one.
pub fn disable(context: &mut ApplyContext<'_, '_>, user: &mut User) -> Result<(), StorageError> {
    let id = user.profile.id;
    let generation = context.get::<Factors>(id)?.unwrap_or_default().generation;
    context.put::<Factors>(id, &Factors { generation, ..Factors::default() })?;
    device_tokens::end_all(context, id);
    if std::mem::take(&mut user.profile.mfa_enabled) {
        context.record(PendingEvent::new(DISABLED, id).with("method", "totp"));
    }
    Ok(())
}

/// Removes all factors of a user who has lost them, and informs the user. Their finder keeps no session and completes
/// no login. The caller saves the user.
pub(crate) fn reset(context: &mut ApplyContext<'_, '_>, user: &mut User) -> Result<(), ApplyError> {
    unlock(context, user.profile.id)?;
    device_tokens::end_all(context, user.profile.id);
    sessions::end_all(context, user, None, EndReason::Revoked)?;
    proofs::revoke_tokens(context, user)?;
    if passkeys::remove_all(context, user.profile.id)? || user.profile.mfa_enabled {
        disable(context, user)?;
        Notice::new(NoticeKind::MfaReset, user).map_or(Ok(()), |notice| notice.send(context))?;
    }
    Ok(())
}

impl Command for RenewBackupCodes {
    const NAME: &'static str = "mfa.renew_backup_codes";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let id = confirmed_user(context, self.verified)?.profile.id;
        if let Some(proof) = self.proof {
            Guesses::of(id, &self.policy).verify(context, proof, |_| false)?;
        } else {
            context.require_recent_factor()?;
        }
        let factors = context.get::<Factors>(id)?.filter(|factors| factors.totp.is_some());
        let factors = factors.ok_or(Rejection::NotFound)?;
        let factors = Factors { backup_codes: self.backup_codes, ..factors };
        context.put::<Factors>(id, &factors)?;
        device_tokens::end_all(context, id);
        proofs::revoke_second_factors(context, id)?;
        context.record(PendingEvent::new(users::UPDATED, id).with("fields", "backupCodes"));
        Ok(())
    }
}
