//! Confirmation of a login that is older than `console.fresh`.
//!
//! Decision: a confirmation is an ordinary login that continues the browser's session and replaces its
//! cookie. Wrong passwords and codes therefore count toward the lockout, so somebody who finds an open
//! console cannot guess them without limit.

use janua_actors::error::RequestError;
use janua_actors::request::administrators::AdministratorCaller;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::session::LoggedIn;
use janua_base::email::EmailAddress;
use janua_base::secret::Secret;
use janua_base::username::LoginName;
use janua_identity::mfa::{Factor, LoginResult, Mfa};
use janua_identity::passkeys::{PasskeyOwner, Passkeys};
use janua_identity::passwords::{Credentials, Passwords};
use janua_services::hashing::Plaintext;
use janua_services::webauthn::{AssertionResponse, LogInOptions};
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Rejection;

use super::Console;

/// Credentials with which an administrator confirms the login.
pub enum Confirmation {
    Passkey(AssertionResponse),
    /// The password, and a code of the authenticator app.
    Password {
        password: Plaintext,
        code: Secret,
    },
}

impl Console {
    /// Creates a challenge for the passkeys of the caller.
    pub async fn begin_confirmation(
        &self,
        context: &Context,
        caller: &AdministratorCaller,
    ) -> Result<LogInOptions, RequestError> {
        let owner = PasskeyOwner::Address(self.email_of(caller).await?);
        Passkeys::of(&self.tenant).begin_login(context, owner).await
    }

    /// Renews the login of the caller's session. The context is that of a login in the caller's browser.
    ///
    /// # Errors
    /// `InvalidCredentials` for a wrong password, and for a passkey that is invalid or belongs to another administrator.
    /// `InvalidMfaCode` for a wrong code, and `AccountLocked` after too many wrong passwords or codes.
    pub async fn confirm(
        &self,
        context: &Context,
        caller: &AdministratorCaller,
        confirmation: Confirmation,
    ) -> Result<LoggedIn, RequestError> {
        // The credentials authorize a login, not the session.
        let authorization = Principal::Anonymous.into();
        let context = &Context { authorization, is_from_server: false, ..context.clone() };
        let result = match confirmation {
            Confirmation::Passkey(signed) => self.check_passkey(context, caller, &signed).await,
            Confirmation::Password { password, code } => {
                self.check_password(context, caller, password, code).await
            }
        };
        match result {
            Ok(LoginResult::LoggedIn(logged_in)) => Ok(logged_in),
            Ok(LoginResult::Unfinished(_)) => Err(Rejection::MfaRequired.into()),
            // The challenge has ended. A client would take `InvalidToken` for the end of its session.
            Err(RequestError::Rejected(Rejection::InvalidToken | Rejection::TokenUsed, _)) => {
                Err(Rejection::InvalidCredentials.into())
            }
            Err(error) => Err(error),
        }
    }

    async fn check_passkey(
        &self,
        context: &Context,
        caller: &AdministratorCaller,
        signed: &AssertionResponse,
    ) -> Result<LoginResult, RequestError> {
        // The challenge may be one of the sign-in page, which accepts the passkey of every administrator.
        let records = self.tenant.read().await?;
        let passkey = self.tenant.view(&records).passkey_by_credential(&signed.credential)?;
        if passkey.is_none_or(|passkey| passkey.user != caller.id.user()) {
            return Err(Rejection::InvalidCredentials.into());
        }
        Passkeys::of(&self.tenant).log_in(context, signed, &DeviceInfo::default()).await
    }

    async fn check_password(
        &self,
        context: &Context,
        caller: &AdministratorCaller,
        password: Plaintext,
        code: Secret,
    ) -> Result<LoginResult, RequestError> {
        let name = LoginName::Email(self.email_of(caller).await?);
        let device = DeviceInfo::default();
        let credentials = Credentials { name, password, device: device.clone() };
        // Invariant: the password step runs without the browser's cookie. Otherwise it could renew the
        // session before the code is checked.
        let first_step = Context { hosted_login: None, ..context.for_step() };
        let LoginResult::Unfinished(login) =
            Passwords::of(&self.tenant).log_in(&first_step, credentials).await?
        else {
            return Err(Rejection::MfaRequired.into());
        };
        let mfa = Mfa::of(&self.tenant);
        let factor = Factor::Totp(code);
        Ok(mfa.log_in(context, &login.temp_token, factor, &device, false).await?.login)
    }

    async fn email_of(&self, caller: &AdministratorCaller) -> Result<EmailAddress, RequestError> {
        let email = self.account(caller.id).await?.email;
        Ok(email.parse().map_err(|_| Rejection::InvalidCredentials)?)
    }
}
