//! Authenticator apps of strangers. A person who registers another person's address can enable an
//! app, which would lock out the owner of the address.
//!
//! Decision: such an app is not removed when the owner signs in by a mail. Most accounts have one
//! owner from the start. Access to their mail must not be enough to pass their second factor
//! unnoticed. The app is required. An owner who does not have it removes it explicitly, which is
//! possible until a code was presented.

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::enrolment::disable;
use super::factors::Factors;
use super::verification::unlock;
use crate::frame::command::{ApplyError, Charge, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::sessions::{Login, LoginOutcome, NewSession, Step};
use crate::identity::users::User;
use crate::identity::{proofs, sessions};

/// Removes an authenticator app that the owner of the address has not set up, and continues their login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disown {
    /// Hash of the temporary token of the login.
    pub temp_token: SecretHash,
    pub new: NewSession,
}

/// Marks the user's TOTP enrollment as unconfirmed after the password and passkeys were removed. It
/// ends an incomplete enrollment and the second factors of sessions.
///
/// Invariant: from now on, only the owner of the account's address can present a first factor.
///
/// Invariant: no change of the address lets a mailbox remove the app of a verified owner.
pub(super) fn mark_unconfirmed(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    let (owned_until, user) = (user.owned_until, user.profile.id);
    let Some(mut factors) = context.get::<Factors>(user)? else { return Ok(()) };
    factors.pending = None;
    factors.verifications.clear();
    factors.unconfirmed = factors.totp.as_ref().is_some_and(|app| Some(app.enrolled) > owned_until);
    Ok(context.put::<Factors>(user, &factors)?)
}

impl Disown {
    /// True if the app of a user may be a stranger's. The password of a directory is no proof of the mailbox.
    pub fn is_possible(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
        let factors = view.get::<Factors>(user.profile.id)?;
        Ok(user.ldap.is_none() && factors.is_some_and(|factors| factors.unconfirmed))
    }
}

impl Command for Disown {
    const NAME: &'static str = "mfa.disown";
    const CHARGE: Charge = Charge::Exempt;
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
        unlock(context, login.user)?;
        proofs::revoke_tokens(context, &user)?;
        sessions::start(context, &mut user, login, self.new)
    }
}
