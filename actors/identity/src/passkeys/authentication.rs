//! Login and step-up by passkey.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::{Context, DeviceInfo};
use janua_actors::runtime::SessionCaller;
use janua_base::email::EmailAddress;
use janua_base::ids::UserId;
use janua_base::secret::Secret;
use janua_services::webauthn::{AssertionResponse, LogInOptions};
use janua_state::features::passkeys::{
    AllowedUser, Assertion, CeremonyPurpose, LogIn, POSSIBLE_CLONE,
};
use janua_state::frame::command::Rejection;
use janua_state::identity::users::{Passkey, User};

use super::relying_party::{ClientData, TIMEOUT, VerificationError, decoy_credentials};
use super::{Passkeys, PendingCeremony, options};
use crate::mfa::{LoginResult, Mfa};

/// User whose passkey is requested.
#[derive(Debug, Clone)]
pub enum PasskeyOwner {
    /// Any user with a discoverable credential.
    Any,
    /// The user with this address.
    Address(EmailAddress),
    /// The user who presented the first factor of this temporary token.
    SecondFactor(Secret),
    /// The user of the session that requests a step-up.
    CurrentUser(UserId),
}

impl Passkeys<'_> {
    /// Creates a challenge for a passkey. The response does not reveal if an address has a passkey
    /// or an account.
    pub async fn begin_login(
        self,
        context: &Context,
        owner: PasskeyOwner,
    ) -> Result<LogInOptions, RequestError> {
        let begun = self.tenant.propose_with(context, async {
            let (purpose, allowed) = self.allowed(owner).await?;
            let challenge = self.relying_party().await?.begin_authentication()?;
            let options = LogInOptions {
                challenge: challenge.challenge.clone(),
                rp_id: self.tenant.settings().await?.webauthn.rp_id.clone(),
                allowed,
                timeout_ms: u64::try_from(TIMEOUT.as_millis()).unwrap_or(u64::MAX),
            };
            self.begin(purpose, &challenge, &options).await
        });
        let ((), begun) = begun.await?.with_secrets()?;
        options(&begun)
    }

    /// Creates the challenge for a step-up of the caller's session.
    ///
    /// # Errors
    /// `NotFound` if the caller has no passkey.
    pub async fn begin_step_up(
        self,
        context: &Context,
        caller: &SessionCaller,
    ) -> Result<LogInOptions, RequestError> {
        self.begin_login(&context.by(caller), PasskeyOwner::CurrentUser(caller.user())).await
    }

    /// Determines the user who may respond, and the accepted passkeys.
    async fn allowed(
        self,
        owner: PasskeyOwner,
    ) -> Result<(CeremonyPurpose, Vec<Vec<u8>>), RequestError> {
        let credentials = |passkeys: Vec<Passkey>| {
            passkeys.into_iter().map(|passkey| passkey.credential).collect::<Vec<_>>()
        };
        match owner {
            PasskeyOwner::Any => Ok((CeremonyPurpose::LogIn(AllowedUser::Any), Vec::new())),
            PasskeyOwner::Address(email) => {
                let key = self.tenant.cached().await?.key.derive("passkey decoys");
                let decoy_credentials = decoy_credentials(&key, email.as_str())?;
                let records = self.tenant.read().await?;
                let view = self.tenant.view(&records);
                let Some(user) = view.user_by_email(email.as_str())? else {
                    return Ok((CeremonyPurpose::LogIn(AllowedUser::None), decoy_credentials));
                };
                let id = user.profile.id;
                match credentials(view.list(id)?) {
                    none if none.is_empty() => {
                        Ok((CeremonyPurpose::LogIn(AllowedUser::None), decoy_credentials))
                    }
                    some => Ok((CeremonyPurpose::LogIn(AllowedUser::User(id)), some)),
                }
            }
            PasskeyOwner::SecondFactor(token) => {
                let token = token.hash();
                let first = Mfa::of(self.tenant).first_factor(&token).await?;
                let records = self.tenant.read().await?;
                match credentials(self.tenant.view(&records).list(first.user)?) {
                    none if none.is_empty() => Err(Rejection::NotFound.into()),
                    some => Ok((CeremonyPurpose::SecondFactor(token), some)),
                }
            }
            PasskeyOwner::CurrentUser(id) => {
                let records = self.tenant.read().await?;
                match credentials(self.tenant.view(&records).list(id)?) {
                    none if none.is_empty() => Err(Rejection::NotFound.into()),
                    some => Ok((CeremonyPurpose::LogIn(AllowedUser::User(id)), some)),
                }
            }
        }
    }

    /// Logs in with the assertion of a passkey.
    pub async fn log_in(
        self,
        context: &Context,
        signed: &AssertionResponse,
        device: &DeviceInfo,
    ) -> Result<LoginResult, RequestError> {
        let context = &context.on_device(device);
        let logged_in = self.tenant.propose_with(context, async {
            let accepts = |purpose: &CeremonyPurpose| matches!(purpose, CeremonyPurpose::LogIn(_));
            let assertion = self.verify(context, signed, accepts).await?;
            self.refresh_entry(context, &assertion).await?;
            let (new, secrets) = self.tenant.new_session(context, device).await?;
            Ok(PreparedCommand::new(&LogIn { assertion, new })?.with_secrets(secrets))
        });
        let (outcome, secrets) = logged_in.await?.with_secrets()?;
        Mfa::of(self.tenant).login_result(context, outcome, &secrets).await
    }

    /// Reads the entry of a user who belongs to a directory.
    async fn refresh_entry(
        self,
        context: &Context,
        assertion: &Assertion,
    ) -> Result<(), RequestError> {
        let user = {
            let records = self.tenant.read().await?;
            self.tenant.view(&records).get::<User>(assertion.user)?
        };
        let Some(identity) = user.and_then(|user| user.ldap) else { return Ok(()) };
        let result = self.tenant.node().directory()?.refresh(self.tenant, &identity).await;
        if matches!(result, Err(RequestError::Rejected(Rejection::AccountSuspended, _))) {
            self.fail(
                &context.for_step(),
                assertion.challenge,
                Some(assertion.user),
                "account_suspended",
            )
            .await;
        }
        result
    }

    /// Verifies an assertion. `accepts` checks the purpose of its challenge. An invalid
    /// assertion consumes the challenge.
    pub(crate) async fn verify(
        self,
        context: &Context,
        signed: &AssertionResponse,
        accepts: impl Fn(&CeremonyPurpose) -> bool,
    ) -> Result<Assertion, RequestError> {
        let client = ClientData::read(&signed.client_data).ok_or_else(|| {
            RequestError::field(
                "response.clientDataJSON",
                "is not valid client data (WebAuthn §5.8.1)",
            )
        })?;
        let ceremony = self.ceremony(&client.challenge()).await?;
        if !accepts(&ceremony.purpose) {
            return Err(Rejection::InvalidToken.into());
        }
        let records = self.tenant.read().await?;
        let passkey = self.tenant.view(&records).passkey_by_credential(&signed.credential)?;
        let Some(passkey) = passkey else {
            return Err(self.fail(context, ceremony.challenge, None, "unknown_passkey").await);
        };
        match self.check_assertion(&client, signed, &ceremony, &passkey).await {
            Ok(assertion) => Ok(assertion),
            Err(VerificationError::Internal(error)) => Err(error),
            Err(VerificationError::Rejected(reason)) => {
                if reason == POSSIBLE_CLONE {
                    tracing::warn!(tenant = %self.tenant.id(), user = %passkey.user, passkey = %passkey.id,
                        "a passkey's counter went back: it may have been copied");
                }
                Err(self.fail(context, ceremony.challenge, passkey.user.into(), reason).await)
            }
        }
    }

    /// Verifies an assertion, or returns a short reason for its rejection (WebAuthn §7.2).
    async fn check_assertion(
        self,
        client: &ClientData,
        signed: &AssertionResponse,
        ceremony: &PendingCeremony,
        passkey: &Passkey,
    ) -> Result<Assertion, VerificationError> {
        let others = match ceremony.purpose {
            CeremonyPurpose::LogIn(AllowedUser::User(user)) => user != passkey.user,
            CeremonyPurpose::LogIn(AllowedUser::None) => true,
            _ => false,
        };
        let handle = signed.user_handle.as_deref();
        let nameless =
            ceremony.purpose == CeremonyPurpose::LogIn(AllowedUser::Any) && handle.is_none();
        let own = passkey.user_handle.as_deref().unwrap_or(passkey.user.as_bytes());
        if others || nameless || handle.is_some_and(|handle| handle != own) {
            return Err(VerificationError::Rejected("other_user"));
        }
        if client.cross_origin {
            return Err(VerificationError::Rejected("cross_origin"));
        }
        let party = self.relying_party().await?;
        let verified = party.finish_authentication(signed, &ceremony.state, passkey)?;
        Ok(Assertion {
            challenge: ceremony.challenge,
            user: passkey.user,
            id: passkey.id,
            counter: verified.counter,
            backed_up: verified.backed_up,
            verifier: verified.verifier,
        })
    }
}
