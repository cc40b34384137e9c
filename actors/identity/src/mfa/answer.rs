//! Completion of a login with a second factor.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_base::ids::UserId;
use janua_base::secret::{Secret, SecretHash};
use janua_services::webauthn::AssertionResponse;
use janua_state::features::mfa::{Disown, EnrollAtLogin, NewFactor, Proof, VerifySecondFactor};
use janua_state::features::passkeys::CeremonyPurpose;
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::{Login, NewSession, Step};
use janua_state::identity::users::User;

use super::codes::{generate_backup_codes, hash_of_backup_code};
use super::enrolment::{hashes, join_codes};
use super::{Mfa, OpenLogin, StepResult};
use crate::passkeys::Passkeys;

/// Second factor that a client presents.
#[derive(Debug, Clone)]
pub enum Factor {
    /// Code of an authenticator app.
    Totp(Secret),
    BackupCode(Secret),
    /// Signed assertion of a passkey.
    Passkey(Box<AssertionResponse>),
}

impl Mfa<'_> {
    /// Continues a login with a second factor. The first code of an app that the login has prepared enables that app.
    pub async fn log_in(
        self,
        context: &Context,
        temp_token: &Secret,
        factor: Factor,
        device: &DeviceInfo,
        remembers_device: bool,
    ) -> Result<StepResult, RequestError> {
        let context = &context.on_device(device);
        self.take_step(context, temp_token, async {
            let temp_token = temp_token.hash();
            let OpenLogin { login, steps, .. } = self.open_login(&temp_token).await?;
            let (new, seed) = self.session_of(context, &login, device).await?;
            let new = NewSession { remembers_device, ..new };
            let user = login.user;
            if let (Factor::Totp(code), Some(app)) = (&factor, login.seed)
                && steps.contains(&Step::EnrollMfa)
            {
                let time_step = self.step_of(code.expose(), &app).await?;
                let mut secrets = generate_backup_codes(&*self.tenant.node().clock);
                let factor =
                    NewFactor::App { seed: app, time_step, backup_codes: hashes(user, &secrets) };
                secrets.push(seed);
                return Ok(PreparedCommand::new(&EnrollAtLogin { temp_token, factor, new })?
                    .with_secrets(join_codes(&secrets)));
            }
            let proof = self.proof(context, &temp_token, user, factor).await?;
            let policy = self.tenant.settings().await?.second_factor_policy();
            let answer = VerifySecondFactor { temp_token, user, proof, policy, new };
            Ok(PreparedCommand::new(&answer)?.with_secrets(seed))
        })
        .await
    }

    /// Continues a login by removing the factors that another person has set up. They
    /// were set up before the owner of the address logged in, and have not been used since.
    pub async fn disown(
        self,
        context: &Context,
        temp_token: &Secret,
    ) -> Result<StepResult, RequestError> {
        self.take_step(context, temp_token, async {
            let temp_token = temp_token.hash();
            let login = self.first_factor(&temp_token).await?;
            let (new, seed) = self.session_of(context, &login, &DeviceInfo::default()).await?;
            Ok(PreparedCommand::new(&Disown { temp_token, new })?.with_secrets(seed))
        })
        .await
    }

    /// True if `disown` can remove the factors that a login requires.
    pub async fn can_disown(self, temp_token: &Secret) -> Result<bool, RequestError> {
        let user = match self.first_factor(&temp_token.hash()).await {
            Ok(first) => first.user,
            Err(RequestError::Rejected(Rejection::InvalidToken | Rejection::TokenUsed, _)) => {
                return Ok(false);
            }
            Err(error) => return Err(error),
        };
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let Some(user) = view.get::<User>(user)? else { return Ok(false) };
        Ok(Disown::is_possible(&view, &user)?)
    }

    /// Reads the first factor of a temporary token that is still valid.
    pub(crate) async fn first_factor(self, token: &SecretHash) -> Result<Login, RequestError> {
        self.tenant.unused_token(token).await
    }

    async fn proof(
        self,
        context: &Context,
        token: &SecretHash,
        user: UserId,
        factor: Factor,
    ) -> Result<Proof, RequestError> {
        match factor {
            Factor::Totp(code) => self.proof_of_totp(user, code.expose()).await,
            Factor::BackupCode(code) => {
                Ok(Proof::BackupCode(hash_of_backup_code(user, code.expose())))
            }
            Factor::Passkey(signed) => {
                let accepts_purpose =
                    |purpose: &CeremonyPurpose| *purpose == CeremonyPurpose::SecondFactor(*token);
                let assertion =
                    Passkeys::of(self.tenant).verify(context, &signed, accepts_purpose).await?;
                Ok(Proof::Passkey(Box::new(assertion)))
            }
        }
    }
}
