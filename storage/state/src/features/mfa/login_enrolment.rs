//! The step `enroll_mfa`: a user without a factor sets one up before the session starts.
//!
//! Decision: the TOTP seed is stored in the unfinished login, and not in the account, until its first code.
//! Otherwise a thief of the password could read or replace it in a parallel login, and share the user's
//! factor.

use janua_base::encryption::Encrypted;
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::verification::continue_login;
use super::{ENABLED, Factors, replace_app};
use crate::features::passkeys::CeremonyPurpose;
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::identity::device_tokens;
use crate::identity::login_policy::LoginMethod;
use crate::identity::sessions::{
    Login, LoginOutcome, Method, NewSession, PresentedFactor, Step, wrong_proof,
};
use crate::identity::users::{Passkey, Profile};

/// Prepares an authenticator app for a login. It replaces one that is not confirmed yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrepareAppAtLogin {
    /// Hash of the temporary token.
    pub temp_token: SecretHash,
    /// The shared secret of app and server, encrypted with the tenant's key.
    pub seed: Encrypted,
}

/// Adds the user's first second factor, which also counts for this login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EnrollAtLogin {
    /// Hash of the temporary token.
    pub temp_token: SecretHash,
    pub factor: NewFactor,
    pub new: NewSession,
}

/// A new factor, as a node has verified it. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum NewFactor {
    App {
        /// The seed for which the code was verified.
        seed: Encrypted,
        /// Time step of the code, if it is valid.
        time_step: Option<u64>,
        backup_codes: Vec<SecretHash>,
    },
    Passkey {
        challenge: SecretHash,
        passkey: Box<Passkey>,
    },
}

impl Command for PrepareAppAtLogin {
    const NAME: &'static str = "mfa.prepare_app_at_login";
    const CLASS: Class = Class::Login;
    type Reply = Profile;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Profile, ApplyError> {
        let (login, user) = Login::resume(context, self.temp_token, Step::EnrollMfa)?;
        Login { seed: Some(self.seed), ..login }.save(context)?;
        Ok(user.profile)
    }
}

impl Command for EnrollAtLogin {
    const NAME: &'static str = "mfa.enroll_at_login";
    const CLASS: Class = Class::Login;
    type Reply = LoginOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LoginOutcome, ApplyError> {
        let (login, mut user) = Login::resume(context, self.temp_token, Step::EnrollMfa)?;
        let verified = match self.factor {
            NewFactor::App { seed, time_step: Some(time_step), backup_codes }
                if login.seed.as_ref() == Some(&seed) =>
            {
                replace_app(context, &mut user, seed, time_step)?;
                let factors = context.get::<Factors>(login.user)?.unwrap_or_default();
                context.put::<Factors>(login.user, &Factors { backup_codes, ..factors })?;
                device_tokens::end_all(context, login.user);
                context.record(PendingEvent::new(ENABLED, login.user).with("method", "totp"));
                Ok(PresentedFactor::code(&context.view(), login.user, Method::Totp)?)
            }
            NewFactor::App { .. } => {
                context.record(wrong_proof(
                    Some(login.user),
                    Method::Totp.name(),
                    "invalid_mfa_code",
                ));
                Err(ApplyError::FailedAttempt(Rejection::InvalidMfaCode))
            }
            NewFactor::Passkey { challenge, passkey } => {
                context.view().require_method(LoginMethod::Passkey)?;
                let passkey = Passkey { user: login.user, ..*passkey }.register(
                    context,
                    challenge,
                    &CeremonyPurpose::SetUp(self.temp_token),
                )?;
                Ok(PresentedFactor::passkey(&context.view(), passkey.id)?)
            }
        };
        match continue_login(context, &mut user, login, verified, self.new)? {
            // A refused login adds no factor, because its response has no backup codes.
            LoginOutcome::Refused(_, rejection) => Err(rejection.into()),
            outcome => Ok(outcome),
        }
    }
}
