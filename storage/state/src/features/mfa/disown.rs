//! Second factors after a reset. A person who registers another person's address can set up a factor, which would lock
//! out the owner of the address.
//!
//! Invariant: access to the mailbox neither skips nor removes a second factor, or a stolen mailbox would
//! defeat MFA. The exception is a self-registered account that was never verified: the owner of its address
//! may remove the factors, until somebody presents one of them.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::Factors;
use super::enrolment::disable;
use super::verification::unlock;
use crate::features::passkeys;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::reset::ResetCause;
use crate::identity::sessions::{Login, LoginOutcome, NewSession, Step};
use crate::identity::users::User;
use crate::identity::{proofs, sessions};

/// Removes the second factors that the owner of the address has not set up, and continues their login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disown {
    /// Hash of the temporary token of the login.
    pub temp_token: SecretHash,
    pub new: NewSession,
}

/// Ends an incomplete enrolment. Only the backend's reset removes the app.
pub(super) fn after_reset(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    cause: ResetCause,
) -> Result<(), ApplyError> {
    let id = user.profile.id;
    if cause == ResetCause::Backend && user.profile.mfa_enabled {
        return Ok(disable(context, user)?);
    }
    let unconfirmed = user.needs_kept_factor
        && matches!(cause, ResetCause::FirstProof { allows_disowning: true, .. });
    let factors = context.get::<Factors>(id)?;
    if factors.is_none() && !unconfirmed {
        return Ok(());
    }
    let factors = Factors { pending: None, unconfirmed, ..factors.unwrap_or_default() };
    Ok(context.put::<Factors>(id, &factors)?)
}

impl Disown {
    /// True if the factors of a user may be a stranger's. An LDAP entry takes such an account only with `trustEmail`.
    pub fn is_possible(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
        let factors = view.get::<Factors>(user.profile.id)?;
        Ok((user.ldap.is_none() || view.version()? >= 4)
            && user.needs_kept_factor
            && user.has_factor(view)?
            && factors.is_some_and(|factors| factors.unconfirmed))
    }
}

impl Command for Disown {
    const NAME: &'static str = "mfa.disown";
    const CLASS: Class = Class::Login;
    type Reply = LoginOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LoginOutcome, ApplyError> {
        let (login, mut user) = Login::resume(context, self.temp_token, Step::SecondFactor)?;
        if login.restriction(&context.view())?.is_some() {
            return Err(Rejection::RestrictedSession.into());
        }
        if !Self::is_possible(&context.view(), &user)? {
            return Err(Rejection::NotFound.into());
        }
        disable(context, &mut user)?;
        passkeys::remove_all(context, login.user)?;
        unlock(context, login.user)?;
        proofs::revoke_tokens(context, &user)?;
        sessions::start(context, &mut user, login, self.new)
    }
}
