//! Completion of a login with a second factor.

use janua_actors::context::{Context, DeviceInfo};
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::session::LoggedIn;
use janua_actors::webauthn::AssertionResponse;
use janua_base::ids::UserId;
use janua_base::secret::{Secret, SecretHash};
use janua_state::features::mfa::{Disown, Factors, FirstFactor, Proof, VerifySecondFactor};
use janua_state::features::passkeys::CeremonyPurpose;
use janua_state::frame::command::Rejection;

use super::Mfa;
use super::codes::hash_of_backup_code;
use crate::passkeys::{Passkeys, VerifiedAssertion};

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
    /// Completes a login with a second factor.
    pub async fn log_in(
        self,
        context: &Context,
        temp_token: &Secret,
        factor: Factor,
        device: &DeviceInfo,
    ) -> Result<LoggedIn, RequestError> {
        let context = &context.on_device(device);
        let started = self.tenant.propose_with(context, async {
            let token = temp_token.hash();
            let first = self.first_factor(&token).await?;
            let proof = self.proof(context, &token, first.user, factor).await?;
            let (mut new, seed) = self.tenant.new_session(context, device).await?;
            let user = first.user;
            if *device == DeviceInfo::default() {
                new = new.on_device_of(first);
            }
            let policy = self.tenant.settings().await?.second_factor_policy();
            let answer = VerifySecondFactor { temp_token: token, user, proof, policy, new };
            Ok(PreparedCommand::new(&answer)?.with_secrets(seed))
        });
        let (started, seed) = started.await?.with_secrets()?;
        self.tenant.login_response(context, started, seed).await
    }

    /// Completes a login by removing an authenticator app that another person has set up. The app
    /// was set up before the owner of the address logged in, and has not been used since.
    pub async fn disown(
        self,
        context: &Context,
        temp_token: &Secret,
    ) -> Result<LoggedIn, RequestError> {
        let started = self.tenant.propose_with(context, async {
            let token = temp_token.hash();
            let (new, seed) = self.tenant.new_session(context, &DeviceInfo::default()).await?;
            let new = new.on_device_of(self.first_factor(&token).await?);
            Ok(PreparedCommand::new(&Disown { temp_token: token, new })?.with_secrets(seed))
        });
        let (started, seed) = started.await?.with_secrets()?;
        self.tenant.login_response(context, started, seed).await
    }

    /// True if `disown` can remove the authenticator app that a login requires.
    pub async fn can_disown(self, temp_token: &Secret) -> Result<bool, RequestError> {
        let user = match self.first_factor(&temp_token.hash()).await {
            Ok(first) => first.user,
            Err(RequestError::Rejected(Rejection::InvalidToken | Rejection::TokenUsed, _)) => {
                return Ok(false);
            }
            Err(error) => return Err(error),
        };
        let records = self.tenant.shard().read().await?;
        let factors = self.tenant.view(&records).get::<Factors>(user)?;
        Ok(factors.is_some_and(|factors| factors.unconfirmed))
    }

    /// Reads the first factor of a temporary token that is still valid.
    pub(crate) async fn first_factor(
        self,
        token: &SecretHash,
    ) -> Result<FirstFactor, RequestError> {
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
                let VerifiedAssertion(assertion) =
                    Passkeys::of(self.tenant).verify(context, &signed, accepts_purpose).await?;
                Ok(Proof::Passkey(Box::new(assertion)))
            }
        }
    }
}
