//! Registration of passkeys.

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::SessionCookie;
use janua_base::ids::{CredentialId, UserId};
use janua_base::secret::{Secret, SecretHash};
use janua_services::hashing::Plaintext;
use janua_services::webauthn::{AttestationResponse, RegistrationOptions};
use janua_state::features::passkeys::{CeremonyPurpose, Register};
use janua_state::frame::command::Rejection;
use janua_state::identity::sessions::Step;
use janua_state::identity::users::{MAX_PASSKEYS, Passkey, Profile};

use super::names::default_name;
use super::relying_party::{ClientData, TIMEOUT, VerificationError};
use super::{Passkeys, options};
use crate::mfa::{Mfa, OpenLogin};
use crate::reauthentication::Reauthentication;

impl Passkeys<'_> {
    /// Starts the registration of a passkey for the caller. A user with a factor must have presented one recently.
    /// Others need their password or a recent login.
    pub async fn begin_registration(
        self,
        context: &Context,
        caller: &SessionCaller,
        display_name: Option<String>,
        password: Option<Plaintext>,
    ) -> Result<RegistrationOptions, RequestError> {
        let context = &context.by(caller);
        let begun = self.tenant.propose_with(context, async {
            let passkeys = self.list(caller).await?;
            let reauthentication = Reauthentication::of(self.tenant);
            let permit = if passkeys.is_empty() && !caller.active.user.profile.mfa_enabled {
                reauthentication.require_recent_login(context, caller, password).await?
            } else {
                reauthentication.require_recent_factor(caller).await?;
                None
            };
            if passkeys.len() >= MAX_PASSKEYS {
                return Err(RequestError::field(
                    "passkeys",
                    format!("at most {MAX_PASSKEYS} for one account"),
                ));
            }
            let display_name =
                display_name.unwrap_or_else(|| display_name_of(&caller.active.user.profile));
            let names = (caller.active.user.profile.login_name(), display_name.as_str());
            let existing = passkeys.into_iter().map(|passkey| passkey.credential).collect();
            let user = caller.user();
            let session = caller.session();
            let purpose = CeremonyPurpose::Register { user, session };
            Ok(self.prepare_registration(purpose, user, names, existing).await?.with_permit(permit))
        });
        let ((), begun) = begun.await?.with_secrets()?;
        options(&begun)
    }

    /// Starts the registration of a passkey for a login whose step `enroll_mfa` is open.
    pub async fn begin_enrolment(
        self,
        context: &Context,
        temp_token: &Secret,
    ) -> Result<RegistrationOptions, RequestError> {
        let begun = self.tenant.propose_with(context, async {
            let token = temp_token.hash();
            let OpenLogin { profile, steps, .. } = Mfa::of(self.tenant).open_login(&token).await?;
            if !steps.contains(&Step::EnrollMfa) {
                return Err(Rejection::InvalidToken.into());
            }
            let name = display_name_of(&profile);
            self.prepare_registration(
                CeremonyPurpose::SetUp(token),
                profile.id,
                (profile.login_name(), &name),
                Vec::new(),
            )
            .await
        });
        let ((), begun) = begun.await?.with_secrets()?;
        options(&begun)
    }

    /// Completes the registration of a passkey for the caller. A browser receives a new cookie.
    pub async fn complete_registration(
        self,
        context: &Context,
        caller: &SessionCaller,
        attested: AttestationResponse,
    ) -> Result<(CredentialId, Option<SessionCookie>), RequestError> {
        let context = &context.by(caller);
        let (cookie, renewed) = self.tenant.new_cookie_for(caller, caller.session()).await?;
        let registered = self.tenant.propose_with(context, async {
            let user = caller.user();
            let session = caller.session();
            let purpose = CeremonyPurpose::Register { user, session };
            let (challenge, passkey) =
                self.verify_registration(context, &purpose, user, attested).await?;
            PreparedCommand::new(&Register { challenge, passkey, cookie })
        });
        Ok((registered.await?.reply.id, renewed))
    }

    /// Creates the challenge for a new passkey. `names` are the address and the display name of its owner.
    pub async fn prepare_registration(
        self,
        purpose: CeremonyPurpose,
        user: UserId,
        names: (&str, &str),
        existing: Vec<Vec<u8>>,
    ) -> Result<PreparedCommand<()>, RequestError> {
        let settings = self.tenant.settings().await?;
        let party = self.relying_party().await?;
        let (challenge, algorithms) = party.begin_registration(user, names, existing.clone())?;
        let options = RegistrationOptions {
            challenge: challenge.challenge.clone(),
            rp_id: settings.webauthn.rp_id.clone(),
            rp_name: if settings.webauthn.rp_name == self.tenant.node().defaults.webauthn.rp_name {
                settings.brand().into()
            } else {
                settings.webauthn.rp_name.clone()
            },
            user,
            email: names.0.into(),
            display_name: names.1.into(),
            algorithms,
            existing,
            timeout_ms: u64::try_from(TIMEOUT.as_millis()).unwrap_or(u64::MAX),
        };
        self.begin(purpose, &challenge, &options).await
    }

    /// Verifies a new passkey, and returns it with the hash of its challenge. An invalid one consumes the challenge.
    pub async fn verify_registration(
        self,
        context: &Context,
        purpose: &CeremonyPurpose,
        user: UserId,
        attested: AttestationResponse,
    ) -> Result<(SecretHash, Passkey), RequestError> {
        let client = ClientData::read(&attested.client_data).ok_or_else(|| {
            RequestError::field(
                "response.clientDataJSON",
                "is not valid client data (WebAuthn §5.8.1)",
            )
        })?;
        let ceremony = self.ceremony(&client.challenge()).await?;
        if ceremony.purpose != *purpose {
            return Err(Rejection::InvalidToken.into());
        }
        let party = self.relying_party().await?;
        let challenge = ceremony.challenge;
        let verified = match party.finish_registration(&attested, &ceremony.state) {
            Ok(verified) if !client.cross_origin => verified,
            Ok(_) => return Err(self.fail(context, challenge, None, "cross_origin").await),
            Err(VerificationError::Internal(error)) => return Err(error),
            Err(VerificationError::Rejected(reason)) => {
                return Err(self.fail(context, challenge, None, reason).await);
            }
        };
        let name =
            attested.name.unwrap_or_else(|| default_name(&attested.attestation_object).into());
        let passkey = Passkey {
            needs_first_factor: false,
            user_handle: None,
            id: self.tenant.new_id(CredentialId::new),
            user,
            credential: attested.credential,
            name,
            verifier: verified.verifier,
            counter: verified.counter,
            backup_eligible: verified.backup_eligible,
            backed_up: verified.backed_up,
            transports: attested.transports,
            created: self.tenant.node().clock.now(),
            last_used: None,
        };
        Ok((challenge, passkey))
    }
}

/// Returns a user's name or, if they have none, their address.
fn display_name_of(profile: &Profile) -> String {
    let names = [profile.first_name.as_deref(), profile.last_name.as_deref()];
    let names: Vec<_> = names.into_iter().flatten().filter(|name| !name.is_empty()).collect();
    if names.is_empty() { profile.login_name().into() } else { names.join(" ") }
}
