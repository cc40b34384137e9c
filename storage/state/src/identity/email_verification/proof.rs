//! Proof that the reader of a mail also uses the account.
//!
//! Decision: a mailed link verifies an email address only together with a proof of the account, such as its
//! password or session. Otherwise a stranger could register the address, and its owner's innocent click would
//! verify the stranger's account.

use janua_base::ids::{SessionId, UserId};
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::Verification;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::subject_index::{self, Subject};
use crate::frame::view::View;
use crate::identity::organizations::access;
use crate::identity::passwords;
use crate::identity::sessions::Session;
use crate::identity::users::User;

/// The evidence that a client presents beside a mailed token. It may concern another account, and then proves nothing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountProof {
    /// The authenticated session of the client.
    pub session: Option<(UserId, SessionId)>,
    /// Identifier of the browser, on a hosted page.
    pub browser: Option<SecretHash>,
    /// Generation of the account's password, if the client has sent that password.
    pub password: Option<u32>,
}

/// The client that has caused a verification mail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Requester {
    /// Any client.
    Unknown,
    /// The browser that has registered the account, or has shown one of its login methods.
    Browser(SecretHash),
    /// The session that has asked for a new address.
    Session(SessionId),
}

impl AccountProof {
    /// The proof of a session.
    pub fn of_session(user: UserId, session: SessionId) -> Self {
        Self { session: Some((user, session)), ..Self::default() }
    }

    /// True if the client uses the account: it has the password or a session, or it has registered the account.
    pub fn proves_account(&self, view: &View<'_>, user: &User) -> Result<bool, ApplyError> {
        if self.has_password(user) || self.session_of(view, user)?.is_some() {
            return Ok(true);
        }
        let Some(browser) = self.browser.map(Requester::Browser) else { return Ok(false) };
        let tokens = subject_index::tokens(view, Subject::User(user.profile.id))?;
        for token in tokens {
            if token.payload::<Verification>()?.is_some_and(|sent| sent.requester == browser) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// True if the client may use a verification token.
    ///
    /// Invariant: a new email address is confirmed only with the password, or in the session that has
    /// requested it. Any other session is not enough: an attacker could sign the victim in to the attacker's
    /// account by a magic link, and the victim would then confirm their own address for it.
    pub fn confirms(
        &self,
        view: &View<'_>,
        user: &User,
        verification: &Verification,
    ) -> Result<bool, ApplyError> {
        if user.profile.has_email(&verification.email) {
            return Ok(user.profile.email_verified || self.proves_account(view, user)?);
        }
        if self.has_password(user) {
            return Ok(true);
        }
        let (Requester::Session(asking), Some(current)) =
            (verification.requester, self.session_of(view, user)?)
        else {
            return Ok(false);
        };
        // An application asks with its own session, and the link opens in the browser of that login.
        let asking = view.get::<Session>((current.user, asking))?;
        Ok(asking.is_some_and(|it| [Some(it.id), it.browser_session()].contains(&Some(current.id))))
    }

    /// Rejects a password that is locked, or has changed since a node verified it.
    pub(super) fn require_current(
        &self,
        context: &ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<(), ApplyError> {
        if self.password.is_none() {
            return Ok(());
        }
        passwords::require_unlocked(context, &user.lockout_key())?;
        if self.has_password(user) { Ok(()) } else { Err(Rejection::InvalidCredentials.into()) }
    }

    fn has_password(&self, user: &User) -> bool {
        self.password.is_some() && self.password == user.password_generation()
    }

    /// The session, if the user holds it. An impersonator or the provider of another organization proves nothing.
    fn session_of(&self, view: &View<'_>, user: &User) -> Result<Option<Session>, ApplyError> {
        let Some(key) = self.session.filter(|(id, _)| *id == user.profile.id) else {
            return Ok(None);
        };
        let Some(session) = view.get::<Session>(key)? else { return Ok(None) };
        let is_restricted = access::restriction(view, session.user, session.connection)?.is_some();
        Ok((!is_restricted && !session.is_impersonated()).then_some(session))
    }
}
