//! Checks that protect sensitive actions from a stolen session.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::{Permit, TenantRef};
use janua_services::hashing::Plaintext;
use janua_state::features::mfa::{Factors, VERIFICATION_TTL};
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::Method;

use crate::passwords::Passwords;

/// Proof that a logged-in user has confirmed their identity.
pub(crate) struct ConfirmedIdentity {
    /// Generation of the password that was verified; `None` for a user without one.
    pub verified: Option<u32>,
    pub permit: Option<Permit>,
}

/// The reauthentication of a tenant's logged-in users.
#[derive(Clone, Copy)]
pub struct Reauthentication<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Reauthentication<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Verifies the identity of a logged-in user before the first step of a request with several
    /// steps.
    pub async fn verify_identity(
        self,
        context: &Context,
        caller: &SessionCaller,
        password: Option<Plaintext>,
    ) -> Result<(), RequestError> {
        self.confirm(context, caller, password).await.map(drop)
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

    /// Rejects a session without a second factor in the last quarter of an hour. Users without a
    /// second factor are accepted. This protects actions that a stolen session must not perform.
    pub(crate) async fn require_second_factor(
        self,
        caller: &SessionCaller,
    ) -> Result<(), RequestError> {
        if !needs_second_factor(caller) {
            return Ok(());
        }
        let session = &caller.active.session;
        let has_second_factor = session.methods.iter().any(|method| method.is_second_factor());
        if has_second_factor && self.has_just_logged_in(caller) {
            return Ok(());
        }
        let records = self.tenant.read().await?;
        let factors: Factors = self.tenant.view(&records).get(caller.user())?.unwrap_or_default();
        if factors.has_verified(session.id, self.tenant.node().clock.now()) {
            Ok(())
        } else {
            Err(Rejection::MfaRequired.into())
        }
    }

    fn has_just_logged_in(self, caller: &SessionCaller) -> bool {
        self.tenant.node().clock.now().distance(caller.active.session.authenticated)
            < VERIFICATION_TTL
    }
}

/// True if sensitive changes need a second factor. A remembered device may have replaced a passkey, too.
pub(crate) fn needs_second_factor(caller: &SessionCaller) -> bool {
    caller.active.user.profile.mfa_enabled
        || caller.active.session.methods.contains(&Method::RememberedDevice)
}
