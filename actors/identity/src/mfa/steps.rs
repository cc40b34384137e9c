//! The steps of an unfinished login: enrolment of a factor, a new password, and acceptance of the terms.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_base::secret::{Secret, SecretHash};
use janua_services::hashing::Plaintext;
use janua_services::webauthn::AttestationResponse;
use janua_state::features::mfa::{EnrollAtLogin, NewFactor, PrepareAppAtLogin};
use janua_state::features::passkeys::CeremonyPurpose;
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::{
    AcceptTerms, Login, LoginOutcome, NewSession, Progress, ReplaceTemporaryPassword, Step,
};
use janua_state::identity::users::{Profile, User};

use super::enrolment::split_codes;
use super::{Enrolment, LoginResult, Mfa, Seed};
use crate::passkeys::Passkeys;
use crate::passwords::Passwords;

/// The current state of the login of a temporary token.
#[derive(Debug)]
pub struct OpenLogin {
    pub login: Login,
    pub profile: Profile,
    /// The open steps. There are none if their rules have ended meanwhile.
    pub steps: Vec<Step>,
}

/// Result of a step.
#[derive(Debug)]
pub struct StepResult {
    pub login: LoginResult,
    /// The backup codes of a new authenticator app.
    pub backup_codes: Vec<Secret>,
}

impl Mfa<'_> {
    /// Reads the login of a temporary token, with its open steps.
    pub async fn open_login(self, token: &SecretHash) -> Result<OpenLogin, RequestError> {
        let (login, user, progress) = self.read_login(token).await?;
        Ok(OpenLogin { login, profile: user.profile, steps: progress.steps })
    }

    async fn read_login(self, token: &SecretHash) -> Result<(Login, User, Progress), RequestError> {
        let login = self.first_factor(token).await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let now = self.tenant.node().clock.now();
        let user = view.get::<User>(login.user)?.ok_or(Rejection::InvalidToken)?;
        let progress = login.progress(&view, &view.login_policy()?, &user, now)?;
        Ok((login, user, progress))
    }

    /// Creates the seed of an authenticator app for a login. [`Mfa::log_in`] confirms it.
    pub async fn prepare_app(
        self,
        context: &Context,
        temp_token: &Secret,
    ) -> Result<Enrolment, RequestError> {
        let prepared = self.tenant.propose_with(context, async {
            let temp_token = temp_token.hash();
            // A forged token causes no log entry.
            self.first_factor(&temp_token).await?;
            let seed = self.new_seed().await?;
            let secret = self.decrypt_seed(&seed).await?.secret();
            Ok(PreparedCommand::new(&PrepareAppAtLogin { temp_token, seed })?.with_secrets(secret))
        });
        let (profile, secret) = prepared.await?.with_secrets()?;
        self.describe_seed(Seed::of_secret(&secret)?, profile.login_name()).await
    }

    /// Continues a login with the user's first passkey.
    pub async fn enroll_passkey(
        self,
        context: &Context,
        temp_token: &Secret,
        attested: AttestationResponse,
    ) -> Result<StepResult, RequestError> {
        self.take_step(context, temp_token, async {
            let temp_token = temp_token.hash();
            let login = self.first_factor(&temp_token).await?;
            let purpose = CeremonyPurpose::SetUp(temp_token);
            let (challenge, passkey) = Passkeys::of(self.tenant)
                .verify_registration(context, &purpose, login.user, attested)
                .await?;
            let factor = NewFactor::Passkey { challenge, passkey: Box::new(passkey) };
            let (new, seed) = self.session_of(context, &login, &DeviceInfo::default()).await?;
            Ok(PreparedCommand::new(&EnrollAtLogin { temp_token, factor, new })?.with_secrets(seed))
        })
        .await
    }

    /// Continues a login with a password that replaces the temporary one. A rejected password leaves the step open.
    pub async fn set_password(
        self,
        context: &Context,
        temp_token: &Secret,
        password: Plaintext,
    ) -> Result<StepResult, RequestError> {
        self.take_step(context, temp_token, async {
            let temp_token = temp_token.hash();
            let (login, user, progress) = self.read_login(&temp_token).await?;
            // Before the comparison, with which another kind of login could guess the password.
            progress.require(Step::SetPassword)?;
            let password = Passwords::of(self.tenant).hash_replacement(&user, password).await?;
            let (new, seed) = self.session_of(context, &login, &DeviceInfo::default()).await?;
            let replace = ReplaceTemporaryPassword { temp_token, password, new };
            Ok(PreparedCommand::new(&replace)?.with_secrets(seed))
        })
        .await
    }

    /// Continues a login with the acceptance of the terms.
    pub async fn accept_terms(
        self,
        context: &Context,
        temp_token: &Secret,
        version: String,
    ) -> Result<StepResult, RequestError> {
        let accepted = self.take_step(context, temp_token, async {
            let temp_token = temp_token.hash();
            let login = self.first_factor(&temp_token).await?;
            let (new, seed) = self.session_of(context, &login, &DeviceInfo::default()).await?;
            Ok(PreparedCommand::new(&AcceptTerms { temp_token, version, new })?.with_secrets(seed))
        });
        accepted.await
    }

    /// Creates the session that a step may start. Without another device, it has that of the first factor.
    pub(super) async fn session_of(
        self,
        context: &Context,
        login: &Login,
        device: &DeviceInfo,
    ) -> Result<(NewSession, Secret), RequestError> {
        let (mut new, seed) = self.tenant.new_session(context, device).await?;
        if *device == DeviceInfo::default() {
            new.fingerprint = login.fingerprint;
            new.origin.user_agent.clone_from(&login.user_agent);
        }
        Ok((new, seed))
    }

    /// Proposes a step. Its secrets are the backup codes, if it has any, and then the seed of the session.
    pub(super) async fn take_step(
        self,
        context: &Context,
        temp_token: &Secret,
        prepare: impl Future<Output = Result<PreparedCommand<LoginOutcome>, RequestError>>,
    ) -> Result<StepResult, RequestError> {
        let (outcome, secrets) =
            self.tenant.propose_with(context, prepare).await?.with_secrets()?;
        let mut backup_codes = split_codes(&secrets);
        let seed = backup_codes.pop().unwrap_or(secrets);
        let mut login = self.login_result(context, outcome, &seed).await?;
        if let LoginResult::Unfinished(unfinished) = &mut login {
            unfinished.temp_token = temp_token.clone();
        }
        Ok(StepResult { login, backup_codes })
    }
}
