//! Passkeys: registration, login and management.

mod authentication;
mod foreign;
mod names;
mod registration;
mod relying_party;

pub use authentication::PasskeyOwner;
pub use foreign::ForeignPasskey;
use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::runtime::SessionCaller;
use janua_actors::tenant::{LimitKey, Permit, TenantRef};
use janua_base::ids::{CredentialId, UserId};
use janua_base::secret::{Secret, SecretHash};
use janua_state::features::passkeys::{
    Begin, Ceremony, CeremonyPurpose, RecordInvalidSignature, Remove, Rename,
};
use janua_state::frame::command::Rejection;
use janua_state::identity::users::Passkey;
use relying_party::{Challenge, RelyingParty};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Context under which the state of a ceremony is encrypted.
const CEREMONY: &[u8] = b"passkey ceremony";

/// Ceremony in progress, as found by its challenge.
struct PendingCeremony {
    challenge: SecretHash,
    purpose: CeremonyPurpose,
    state: Vec<u8>,
    /// Other responses wait, so that the first invalid one ends the ceremony for them.
    _permit: Permit,
}

/// The passkeys of a tenant's users.
#[derive(Clone, Copy)]
pub struct Passkeys<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Passkeys<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the caller's passkeys, oldest first.
    pub async fn list(self, caller: &SessionCaller) -> Result<Vec<Passkey>, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).list(caller.user())?)
    }

    /// Renames one of the caller's passkeys.
    pub async fn rename(
        self,
        context: &Context,
        caller: &SessionCaller,
        id: CredentialId,
        name: String,
    ) -> Result<Passkey, RequestError> {
        self.tenant.propose(&context.by(caller), Rename { id, name }).await
    }

    /// Removes one of the caller's passkeys, which must not be their last login method. Requires a recent factor.
    pub async fn remove(
        self,
        context: &Context,
        caller: &SessionCaller,
        id: CredentialId,
    ) -> Result<(), RequestError> {
        let context = &context.by(caller);
        let removed = self.tenant.propose_with(context, async {
            let passkeys = self.list(caller).await?;
            if passkeys.iter().all(|passkey| passkey.id != id) {
                return Err(Rejection::NotFound.into());
            }
            PreparedCommand::new(&Remove { id })
        });
        removed.await.map(|accepted| accepted.reply)
    }

    async fn relying_party(self) -> Result<RelyingParty, RequestError> {
        RelyingParty::of(&self.tenant.settings().await?.webauthn)
    }

    /// Stores a challenge until its response arrives, on any node. `options` are the response to
    /// the client.
    async fn begin(
        self,
        purpose: CeremonyPurpose,
        challenge: &Challenge,
        options: &impl Serialize,
    ) -> Result<PreparedCommand<()>, RequestError> {
        let nonce = self.tenant.node().clock.random();
        let state =
            self.tenant.cached().await?.key.encrypt(nonce, CEREMONY, challenge.state.as_bytes())?;
        let challenge = SecretHash::of_bytes(&challenge.challenge);
        let begin = Begin { challenge, ceremony: Ceremony { purpose, state } };
        let options = serde_json::to_string(options).map_err(unreadable)?;
        Ok(PreparedCommand::new(&begin)?.with_secrets(Secret::given(&options)))
    }

    /// Reads the ceremony of a challenge that is still valid.
    async fn ceremony(self, challenge: &[u8]) -> Result<PendingCeremony, RequestError> {
        let challenge = SecretHash::of_bytes(challenge);
        let permit = self.tenant.enter(LimitKey::Flow(challenge), 1).await?;
        let Ceremony { purpose, state } = self.tenant.unused_token(&challenge).await?;
        let state = self.tenant.cached().await?.key.decrypt(CEREMONY, &state)?;
        Ok(PendingCeremony { challenge, purpose, state, _permit: permit })
    }

    /// Consumes the challenge of an invalid response, and returns the error for the client.
    async fn fail(
        self,
        context: &Context,
        challenge: SecretHash,
        user: Option<UserId>,
        reason: &str,
    ) -> RequestError {
        tracing::info!(tenant = %self.tenant.id(), user = user.map(tracing::field::display), reason, "a passkey was refused");
        let invalid = RecordInvalidSignature { challenge, user, reason: reason.into() };
        match self.tenant.require_room_for_login(context).await {
            Ok(()) => self.tenant.record_failure(context, &invalid).await,
            Err(refusal) => refusal,
        }
    }
}

/// Reads the options of a ceremony from the secrets of the response.
pub fn options<T: DeserializeOwned>(secrets: &Secret) -> Result<T, RequestError> {
    serde_json::from_str(secrets.expose()).map_err(unreadable)
}

fn unreadable(error: serde_json::Error) -> RequestError {
    RequestError::unavailable(error.to_string())
}
