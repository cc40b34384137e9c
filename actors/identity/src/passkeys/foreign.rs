//! Passkeys that were registered at another server.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::ids::{CredentialId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::identity::users::Passkey;
use serde_json::json;
use webauthn_rs::prelude::{COSEAlgorithm, COSEKey, ParsedAttestation};

/// A passkey of another server with the same relying party id.
pub struct ForeignPasskey {
    pub credential: Vec<u8>,
    key: COSEKey,
    user_handle: Vec<u8>,
    pub counter: u32,
    pub name: Option<String>,
}

impl ForeignPasskey {
    /// Returns a passkey, if this server can verify its signatures. The key has the format of COSE (RFC 9052 §7).
    pub fn new(credential: Vec<u8>, key: &[u8], user_handle: Vec<u8>) -> Option<Self> {
        let key: serde_cbor_2::Value = serde_cbor_2::from_slice(key).ok()?;
        let key = COSEKey::try_from(&key).ok()?;
        // The lengths are those of WebAuthn §5.8.3 and §5.4.3.
        let is_valid = credential.len() <= 1023
            && user_handle.len() <= 64
            && COSEAlgorithm::secure_algs().contains(&key.type_);
        is_valid.then_some(Self { credential, key, user_handle, counter: 0, name: None })
    }

    /// Creates the record. The first login sets `backed_up`.
    pub(crate) fn into_record(self, id: CredentialId, user: UserId, created: Timestamp) -> Passkey {
        let verifier = json!({ "cred": {
            "cred_id": URL_SAFE_NO_PAD.encode(&self.credential),
            "cred": self.key,
            "counter": self.counter,
            "user_verified": true,
            "backup_eligible": false,
            "backup_state": false,
            "registration_policy": "required",
            "extensions": {},
            "attestation": ParsedAttestation::default(),
            "attestation_format": "none",
        } });
        Passkey {
            id,
            user,
            credential: self.credential,
            user_handle: Some(self.user_handle),
            name: self.name.unwrap_or_else(|| "Passkey".into()),
            verifier: verifier.to_string(),
            counter: self.counter,
            backup_eligible: false,
            backed_up: false,
            transports: Vec::new(),
            needs_first_factor: false,
            created,
            last_used: None,
        }
    }
}
