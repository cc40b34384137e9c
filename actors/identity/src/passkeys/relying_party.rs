//! WebAuthn relying party of a tenant (WebAuthn Level 3 §7), based on webauthn-rs.
//!
//! The library checks origin, relying party id, user presence and verification, signature and
//! counter. This module checks the rest.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_actors::error::RequestError;
use janua_actors::settings::Webauthn;
use janua_base::encryption::Key;
use janua_base::ids::UserId;
use janua_services::webauthn::{AssertionResponse, AttestationResponse};
use janua_state::features::passkeys::POSSIBLE_CLONE;
use janua_state::identity::users::Passkey;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use webauthn_rs::fake::{FakePasskeyDistribution, WebauthnFakeCredentialGenerator};
use webauthn_rs::prelude as webauthn;
use webauthn_rs::prelude::{
    COSEAlgorithm, DiscoverableAuthentication, PasskeyRegistration, PublicKeyCredential,
    RegisterPublicKeyCredential, Uuid, WebauthnBuilder, WebauthnError,
};

/// Timeout for an authenticator, as its client receives it.
pub(super) const TIMEOUT: Duration = Duration::from_millis(60_000);

/// Position of the flags in authenticator data (WebAuthn §6.1).
const FLAGS: usize = 32;

/// Flag of a passkey that can be copied to other devices.
const BACKUP_ELIGIBLE: u8 = 1 << 3;

/// Relying party of a tenant.
pub(super) struct RelyingParty(webauthn::Webauthn);

/// Challenge, with the state that verifies its response.
pub(super) struct Challenge {
    pub challenge: Vec<u8>,
    /// JSON, to be encrypted.
    pub state: String,
}

/// Data of a passkey that is stored after a ceremony.
pub(super) struct CredentialData {
    /// Credential with its public key, as JSON.
    pub verifier: String,
    pub counter: u32,
    pub backup_eligible: bool,
    pub backed_up: bool,
}

/// Error of the verification of an authenticator's response.
pub(super) enum VerificationError {
    /// The response is invalid. Contains a short reason for the audit log.
    Rejected(&'static str),
    /// The server could not complete the verification.
    Internal(RequestError),
}

impl From<RequestError> for VerificationError {
    fn from(error: RequestError) -> Self {
        Self::Internal(error)
    }
}

/// Client data of a ceremony (WebAuthn §5.8.1).
#[derive(Debug, Clone, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct ClientData {
    challenge: String,
    #[serde(default)]
    pub cross_origin: bool,
}

impl ClientData {
    /// Parses client data without verification; `None` if it is malformed.
    pub fn read(json: &[u8]) -> Option<Self> {
        serde_json::from_slice(json).ok()
    }

    /// Decodes the challenge; empty if it is malformed.
    pub fn challenge(&self) -> Vec<u8> {
        URL_SAFE_NO_PAD.decode(self.challenge.trim_end_matches('=')).unwrap_or_default()
    }
}

impl RelyingParty {
    /// Creates the relying party from the settings.
    pub fn of(settings: &Webauthn) -> Result<Self, RequestError> {
        let origins = settings.parse_origins().map_err(RequestError::unavailable)?;
        let (first, others) = origins
            .split_first()
            .ok_or_else(|| RequestError::unavailable("a relying party has no origin"))?;
        let mut party = WebauthnBuilder::new(&settings.rp_id, first)
            .map_err(internal_error)?
            .rp_name(&settings.rp_name)
            .timeout(TIMEOUT);
        for origin in others.iter().chain(&settings.app_origins()) {
            party = party.append_allowed_origin(origin);
        }
        party.build().map(Self).map_err(internal_error)
    }

    /// Creates a challenge for a new passkey. Also returns the accepted signature algorithms (RFC
    /// 9053), best first.
    pub fn begin_registration(
        &self,
        user: UserId,
        names: (&str, &str),
        existing: Vec<Vec<u8>>,
    ) -> Result<(Challenge, Vec<i64>), RequestError> {
        let handle = Uuid::from_bytes(*user.as_bytes());
        let (options, state) = self
            .0
            .start_passkey_registration(handle, names.0, names.1, Some(existing))
            .map_err(internal_error)?;
        let state = to_json(&state)?;
        let algorithms = options.public_key.pub_key_cred_params.iter().map(|one| one.alg);
        let mut algorithms: Vec<_> = algorithms.collect();
        // The API reference names ES256 first, and the library last.
        algorithms.sort_by_key(|algorithm| *algorithm != COSEAlgorithm::ES256 as i64);
        Ok((Challenge { challenge: options.public_key.challenge, state }, algorithms))
    }

    /// Verifies a new passkey, or returns a short reason for its rejection.
    pub fn finish_registration(
        &self,
        attested: &AttestationResponse,
        state: &[u8],
    ) -> Result<CredentialData, VerificationError> {
        let state: PasskeyRegistration = from_json(state)?;
        let credential = json!({
            "id": encoded(&attested.credential),
            "rawId": encoded(&attested.credential),
            "response": {
                "attestationObject": encoded(&attested.attestation_object),
                "clientDataJSON": encoded(&attested.client_data),
                "transports": attested.transports,
            },
            "type": "public-key",
        });
        let credential: RegisterPublicKeyCredential =
            serde_json::from_value(credential).map_err(internal_error)?;
        match self.0.finish_passkey_registration(&credential, &state) {
            Ok(passkey) if passkey.cred_id() != &attested.credential => {
                Err(VerificationError::Rejected("other_id"))
            }
            Ok(passkey) => Ok(CredentialData::of(&passkey)?),
            Err(error) => Err(VerificationError::Rejected(short_reason(&error))),
        }
    }

    /// Creates a challenge for any passkey.
    pub fn begin_authentication(&self) -> Result<Challenge, RequestError> {
        let (options, state) =
            self.0.start_discoverable_authentication().map_err(internal_error)?;
        Ok(Challenge { challenge: options.public_key.challenge, state: to_json(&state)? })
    }

    /// Verifies an assertion and updates the passkey's data, or returns a short reason for its
    /// rejection.
    pub fn finish_authentication(
        &self,
        signed: &AssertionResponse,
        state: &[u8],
        passkey: &Passkey,
    ) -> Result<CredentialData, VerificationError> {
        let state: DiscoverableAuthentication = from_json(state)?;
        let mut verifier = verifier_for(passkey, &signed.authenticator_data)?;
        let credential = json!({
            "id": encoded(&signed.credential),
            "rawId": encoded(&signed.credential),
            "response": {
                "authenticatorData": encoded(&signed.authenticator_data),
                "clientDataJSON": encoded(&signed.client_data),
                "signature": encoded(&signed.signature),
                "userHandle": signed.user_handle.as_deref().map(encoded),
            },
            "type": "public-key",
        });
        let credential: PublicKeyCredential =
            serde_json::from_value(credential).map_err(internal_error)?;
        match self.0.finish_discoverable_authentication_v2(&credential, state, &verifier) {
            Ok(result) => {
                verifier.update_credential(&result);
                Ok(CredentialData::of(&verifier)?)
            }
            Err(error) => Err(VerificationError::Rejected(short_reason(&error))),
        }
    }
}

/// Reads the verifier of a passkey for an assertion.
///
/// Decision: the flag `BACKUP_ELIGIBLE` may change, although WebAuthn §7.2 forbids it. Password
/// managers change it by an update or an export, and no rule of this server depends on it.
fn verifier_for(
    passkey: &Passkey,
    authenticator_data: &[u8],
) -> Result<webauthn::Passkey, RequestError> {
    let mut verifier: Value = from_json(passkey.verifier.as_bytes())?;
    if let Some(flags) = authenticator_data.get(FLAGS) {
        verifier["cred"]["backup_eligible"] = (flags & BACKUP_ELIGIBLE != 0).into();
    }
    from_json(verifier.to_string().as_bytes())
}

impl CredentialData {
    fn of(passkey: &webauthn::Passkey) -> Result<Self, RequestError> {
        #[derive(Deserialize)]
        struct Whole {
            cred: Flags,
        }
        #[derive(Deserialize)]
        struct Flags {
            counter: u32,
            backup_eligible: bool,
            backup_state: bool,
        }
        let verifier = to_json(passkey)?;
        let Whole { cred } = from_json(verifier.as_bytes())?;
        let Flags { counter, backup_eligible, backup_state: backed_up } = cred;
        Ok(Self { verifier, counter, backup_eligible, backed_up })
    }
}

/// Generates credential ids for an address without passkeys. An address always gets the same ones.
/// Their number and length are like those of real ones.
pub(super) fn decoy_credentials(key: &Key, address: &str) -> Result<Vec<Vec<u8>>, RequestError> {
    let generator = WebauthnFakeCredentialGenerator::<FakePasskeyDistribution>::new(key.expose())
        .map_err(internal_error)?;
    // Some draws are empty, which would reveal as much as no list at all.
    for draw in 0..u8::MAX {
        let seed = [address.as_bytes(), &[0, draw]].concat();
        let drawn = generator.generate(&seed).map_err(internal_error)?;
        if !drawn.is_empty() {
            return Ok(drawn);
        }
    }
    Err(RequestError::unavailable("no decoy credential was generated"))
}

/// Returns a short reason for a failed verification, for the audit log.
fn short_reason(error: &WebauthnError) -> &'static str {
    match error {
        WebauthnError::CredentialPossibleCompromise => POSSIBLE_CLONE,
        WebauthnError::InvalidRPOrigin => "origin",
        WebauthnError::InvalidRPIDHash => "relying_party_id",
        WebauthnError::MismatchedChallenge => "challenge",
        WebauthnError::InvalidClientDataType => "type",
        WebauthnError::CredentialCrossOrigin => "cross_origin",
        WebauthnError::UserNotPresent => "user_not_present",
        WebauthnError::UserNotVerified => "user_not_verified",
        WebauthnError::AuthenticationFailure | WebauthnError::SignatureInvalid => "signature",
        _ => "malformed",
    }
}

fn encoded(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

fn to_json(value: &impl Serialize) -> Result<String, RequestError> {
    serde_json::to_string(value).map_err(internal_error)
}

fn from_json<'de, T: Deserialize<'de>>(json: &'de [u8]) -> Result<T, RequestError> {
    serde_json::from_slice(json).map_err(internal_error)
}

fn internal_error(error: impl std::fmt::Display) -> RequestError {
    RequestError::unavailable(format!("passkeys: {error}"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn settings(id: &str, origins: &[&str]) -> Webauthn {
        let origins = origins.iter().map(|origin| (*origin).into()).collect();
        Webauthn { rp_id: id.into(), rp_name: "Test".into(), origins, ..Webauthn::default() }
    }

    #[test]
    fn origins_belong_to_the_relying_party() {
        for good in [
            settings("example.com", &["https://example.com", "https://login.example.com:8443"]),
            settings("localhost", &["http://localhost:3000/"]),
            settings("example.com", &["android:apk-key-hash:abc", "https://example.com"]),
        ] {
            assert!(good.parse_origins().is_ok() && RelyingParty::of(&good).is_ok(), "{good:?}");
        }
        for bad in [
            settings("example.com", &[]),
            settings("example.com", &["https://badexample.com"]),
            settings("example.com", &["https://example.com", "https://evil.example"]),
            settings("example.com", &["android:apk-key-hash:abc"]),
            settings("example.com", &["ftp://example.com"]),
            settings("", &["https://example.com"]),
        ] {
            assert!(bad.parse_origins().is_err(), "{bad:?}");
        }
    }

    #[test]
    fn decoy_credentials_depend_on_the_address_and_are_never_empty() {
        let key = Key::new([1; 32]);
        let other = Key::new([2; 32]);
        let mut numbers = BTreeSet::new();
        for number in 0..100 {
            let address = format!("user-{number}@example.com");
            let drawn = decoy_credentials(&key, &address).expect("decoys");
            assert_eq!(drawn, decoy_credentials(&key, &address).expect("decoys"));
            assert_ne!(drawn, decoy_credentials(&other, &address).expect("decoys"));
            assert!(drawn.iter().all(|id| id.len() >= 16), "{drawn:?}");
            numbers.insert(drawn.len());
        }
        assert!(!numbers.contains(&0) && numbers.len() > 1, "{numbers:?}");
    }
}
