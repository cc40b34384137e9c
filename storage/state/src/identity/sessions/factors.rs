//! The current session, when its user changes a factor.

use janua_base::error::StorageError;

use super::{Holder, Method, NewCookie};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::organizations::access::{Authentication, has_second_factor};
use crate::identity::users::{Passkey, RequiredAction, User};

impl View<'_> {
    /// True if a login must not change the user's factors, because it lacks the passkey by which the user meets a rule.
    /// The thief of a first factor could otherwise meet that rule with a new factor.
    ///
    /// Invariant: every group of a `groupMapping` counts, and so does the organization that a single sign-on would join.
    /// A first factor is enough to leave one, until the next login.
    pub(crate) fn lacks_protecting_passkey(
        &self,
        user: &User,
        login: Authentication<'_>,
    ) -> Result<bool, StorageError> {
        if login.methods.contains(&Method::Passkey)
            || self.first::<Passkey>(login.user, 1)?.is_empty()
        {
            return Ok(false);
        }
        let mut records = self.with_mapped_groups(login.user)?;
        self.presume_membership(&mut records, login.user)?;
        let view = View::new(&records, self.tenant);
        // A phished code must not replace the passkey that an application requires.
        let app = user.profile.mfa_enabled.then_some(Method::Totp);
        let factor = login.methods.iter().copied().find(|method| method.is_second_factor()).or(app);
        if view.relies_on_factor(user, factor.as_slice())? {
            return Ok(true);
        }
        if factor.is_some() {
            return Ok(false);
        }
        Ok(user.required_actions.contains(&RequiredAction::EnrollMfa)
            || view.login_policy()?.requires_mfa(&view, user)?
            || view.rules_of(login.user)?.iter().any(|(organization, _)| {
                organization.settings.mfa_required && !has_second_factor(organization.id, login)
            }))
    }
}

impl ApplyContext<'_, '_> {
    /// Rejects a session that must present a passkey before it changes a factor.
    pub(crate) fn require_protecting_passkey(&self) -> Result<(), ApplyError> {
        let session = self.session()?;
        let user = self.user()?;
        if self.view().lacks_protecting_passkey(&user, (&session).into())? {
            return Err(Rejection::MfaRequired.into());
        }
        Ok(())
    }

    /// Adds a factor that the user has just set up and presented to the login of a browser. A request that waits for
    /// it then continues without another login, which would prove nothing more.
    ///
    /// Invariant: a copy of the former cookie gains no factor. As at a further login, the session keeps its id and its
    /// applications, which retain the methods of their own logins.
    pub(crate) fn add_factor_to_browser(
        &mut self,
        factor: Method,
        cookie: NewCookie,
    ) -> Result<(), ApplyError> {
        let mut session = self.session()?;
        let (Holder::Browser(browser), Some(_)) = (&mut session.holder, cookie.presented) else {
            return Ok(());
        };
        if browser.cookie != cookie.presented {
            return Err(Rejection::SessionRevoked.into());
        }
        (browser.cookie, browser.previous_cookie) = (Some(cookie.hash), None);
        if !session.methods.contains(&factor) {
            session.methods.push(factor);
        }
        Ok(session.save(self)?)
    }
}
