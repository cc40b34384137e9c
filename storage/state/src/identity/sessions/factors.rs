//! The factor that a session must present before a sensitive change.
//!
//! Invariant: a user with an authenticator app or a passkey presents one before they add or remove a factor, change their
//! email address, delete their account or link a provider. It does not matter whether a rule demands a factor now. The
//! thief of a password could otherwise add his own, and meet every later demand with it, such as `acr_values`.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{CredentialId, UserId};
use janua_base::timestamp::Timestamp;

use super::{FactorId, Holder, Method, NewCookie, Session};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::users::{Factors, Passkey, User};

/// Time for which a presented factor counts as recent.
pub const VERIFICATION_TTL: Duration = Duration::from_secs(15 * 60);

/// A factor that a command has verified or set up.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PresentedFactor {
    pub method: Method,
    /// `None` in an entry of data version 3, whose sessions name no factor.
    pub id: Option<FactorId>,
}

impl PresentedFactor {
    /// A passkey.
    pub fn passkey(view: &View<'_>, id: CredentialId) -> Result<Self, StorageError> {
        let id = (view.version()? >= 4).then_some(FactorId::Passkey(id));
        Ok(Self { method: Method::Passkey, id })
    }

    /// A code of the user's present app, or one of its backup codes.
    pub fn code(view: &View<'_>, user: UserId, method: Method) -> Result<Self, StorageError> {
        let id = if view.version()? < 4 { None } else { FactorId::of_app(view, user)? };
        Ok(Self { method, id })
    }
}

impl FactorId {
    fn of_app(view: &View<'_>, user: UserId) -> Result<Option<Self>, StorageError> {
        let app = view.get::<Factors>(user)?.and_then(|factors| factors.totp);
        Ok(app.map(|app| Self::App(app.generation)))
    }

    fn exists(self, view: &View<'_>, user: UserId) -> Result<bool, StorageError> {
        match self {
            Self::App(_) => Ok(Self::of_app(view, user)? == Some(self)),
            Self::Passkey(id) => view.contains::<Passkey>((user, id)),
        }
    }
}

impl User {
    /// True if the user has an authenticator app or a passkey.
    pub fn has_factor(&self, view: &View<'_>) -> Result<bool, StorageError> {
        Ok(self.profile.mfa_enabled || !view.first::<Passkey>(self.profile.id, 1)?.is_empty())
    }
}

impl Session {
    /// True if the session has recently presented a factor. A remembered device and the MFA of a provider are none.
    ///
    /// Invariant: a factor counts only while it exists. Otherwise the thief of a password could add a passkey, remove it,
    /// and then pass the first factor that the owner sets up.
    pub fn has_recent_factor(&self, view: &View<'_>, now: Timestamp) -> Result<bool, StorageError> {
        let has_factor = self.methods.iter().any(|method| method.is_second_factor());
        let presented = self.stepped_up.or(has_factor.then_some(self.authenticated));
        Ok(presented.is_some_and(|time| now.distance(time) < VERIFICATION_TTL)
            && self.factor.map_or(Ok(true), |factor| factor.exists(view, self.user))?)
    }

    /// Rejects a sensitive change if the user has a factor, and the session has not recently presented one.
    pub fn require_recent_factor(
        &self,
        view: &View<'_>,
        user: &User,
        now: Timestamp,
    ) -> Result<(), ApplyError> {
        if !self.has_recent_factor(view, now)? && user.has_factor(view)? {
            return Err(Rejection::StepUpRequired.into());
        }
        Ok(())
    }
}

impl ApplyContext<'_, '_> {
    /// Calls [`Session::require_recent_factor`] for the current session.
    pub(crate) fn require_recent_factor(&self) -> Result<(), ApplyError> {
        self.session()?.require_recent_factor(&self.view(), &self.user()?, self.now)
    }

    /// Records that the current session has presented a factor, by a step-up or by setting it up. The factor also joins
    /// the login of a browser, so that a request that waits for it continues without another login.
    ///
    /// Invariant: the cookie is replaced, or a thief with a copy of it would gain the factor too. As at a
    /// further login, the session keeps its id and its applications, which retain the methods of their own
    /// logins.
    pub(crate) fn record_factor(
        &mut self,
        factor: PresentedFactor,
        cookie: NewCookie,
    ) -> Result<(), ApplyError> {
        let mut session = self.session()?;
        session.stepped_up = Some(self.now);
        session.factor = factor.id;
        if let (Holder::Browser(browser), Some(_)) = (&mut session.holder, cookie.presented) {
            if browser.cookie != cookie.presented {
                return Err(Rejection::SessionRevoked.into());
            }
            (browser.cookie, browser.previous_cookie) = (Some(cookie.hash), None);
            if !session.methods.contains(&factor.method) {
                session.methods.push(factor.method);
            }
        }
        Ok(session.save(self)?)
    }
}
