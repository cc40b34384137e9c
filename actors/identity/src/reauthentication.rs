//! Checks that protect sensitive actions from a stolen session.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::{Permit, TenantRef};
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::{Session, VERIFICATION_TTL};

use crate::passwords::Passwords;

/// Proof that a logged-in user has confirmed their identity.
pub(crate) struct ConfirmedIdentity {
    /// Generation of the password that was verified; `None` for a user without one.
    pub verified: Option<u32>,
    pub permit: Option<Permit>,
}

/// The reauthentication of a tenant's logged-in users.
#[derive(Clone, Copy)]
pub(crate) struct Reauthentication<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Reauthentication<'a> {
    /// Returns the handle for a tenant.
    pub(crate) fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Verifies the identity of a logged-in user by their password. Users without a password must
    /// have logged in recently.
    pub(crate) async fn confirm(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Option<Plaintext>,
    ) -> Result<ConfirmedIdentity, RequestError> {
        match (&caller.active.user.password, password) {
            (Some(_), Some(password)) => {
                let shown =
                    Passwords::of(self.tenant).reauthenticate(context, caller, password).await?;
                Ok(ConfirmedIdentity { verified: Some(shown.generation), permit: shown.permit })
            }
            (Some(_), None) => Err(RequestError::missing("password")),
            (None, _) if self.has_just_logged_in(caller) => {
                Ok(ConfirmedIdentity { verified: None, permit: None })
            }
            (None, _) => Err(Rejection::ReauthenticationRequired.into()),
        }
    }

    /// Rejects a session without a recent login, unless the request contains the user's password.
    pub(crate) async fn require_recent_login(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Option<Plaintext>,
    ) -> Result<Option<Permit>, RequestError> {
        if let Some(password) = password.filter(|_| caller.active.user.password.is_some()) {
            return Ok(Passwords::of(self.tenant)
                .reauthenticate(context, caller, password)
                .await?
                .permit);
        }
        let age = self.tenant.node().clock.now().distance(caller.active.session.authenticated);
        if age < self.tenant.node().fresh_for {
            Ok(None)
        } else {
            Err(Rejection::ReauthenticationRequired.into())
        }
    }

    /// Rejects a session that must present a factor before a sensitive change. `apply` checks this too; the user should
    /// learn it before a password is verified, or the browser leaves for a provider.
    pub(crate) async fn require_recent_factor(
        self,
        caller: &SessionCaller,
    ) -> Result<(), RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let session = view.get::<Session>((caller.user(), caller.session()))?;
        let session = session.ok_or(Rejection::SessionRevoked)?;
        let now = self.tenant.node().clock.now();
        Ok(session.require_recent_factor(&view, &caller.active.user, now)?)
    }

    fn has_just_logged_in(self, caller: &SessionCaller) -> bool {
        self.tenant.node().clock.now().distance(caller.active.session.authenticated)
            < VERIFICATION_TTL
    }
}
