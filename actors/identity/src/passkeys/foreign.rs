//! Passkeys on their way from or to another server.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::ids::{CredentialId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::identity::users::Passkey;
use serde_cbor_2::Value as Cbor;
use serde_json::{Value, json};
use webauthn_rs::prelude::{COSEAlgorithm, COSEKey, COSEKeyType, ParsedAttestation};

use super::names::DEFAULT_NAME;

/// A passkey in the form of imports and exports.
pub struct ForeignPasskey {
    pub credential: Vec<u8>,
    key: COSEKey,
    pub user_handle: Vec<u8>,
    /// The relying party id for which it was registered, if the source names one.
    pub rp_id: Option<String>,
    pub counter: u32,
    pub name: Option<String>,
}

impl ForeignPasskey {
    /// Returns a passkey, if this server can verify its signatures. The key has the format of COSE (RFC 9052 §7).
    pub fn new(credential: Vec<u8>, key: &[u8], user_handle: Vec<u8>) -> Option<Self> {
        let key: Cbor = serde_cbor_2::from_slice(key).ok()?;
        let key = COSEKey::try_from(&key).ok()?;
        // The lengths are those of WebAuthn §5.8.3 and §5.4.3.
        let is_valid = credential.len() <= 1023
            && user_handle.len() <= 64
            && COSEAlgorithm::secure_algs().contains(&key.type_);
        is_valid.then_some(Self {
            credential,
            key,
            user_handle,
            rp_id: None,
            counter: 0,
            name: None,
        })
    }

    /// Converts the record of a tenant with this relying party id. Returns `None` if its verifier is unreadable.
    pub(crate) fn of_record(passkey: Passkey, rp_id: &str) -> Option<Self> {
        let mut verifier: Value = serde_json::from_str(&passkey.verifier).ok()?;
        Some(Self {
            credential: passkey.credential,
            key: serde_json::from_value(verifier.pointer_mut("/cred/cred")?.take()).ok()?,
            user_handle: passkey.user_handle.unwrap_or_else(|| passkey.user.as_bytes().to_vec()),
            rp_id: Some(rp_id.into()),
            counter: passkey.counter,
            name: Some(passkey.name),
        })
    }

    /// The public key in the format of COSE (RFC 9053 §7, RFC 8230 §4).
    pub fn public_key(&self) -> Vec<u8> {
        let bytes = |value: &[u8]| Cbor::Bytes(value.into());
        // The parameters of each key type have the labels -1, -2 and so on.
        let (key_type, parameters) = match &self.key.key {
            COSEKeyType::EC_OKP(key) => {
                (1, vec![Cbor::Integer(key.curve.clone() as i128), bytes(&key.x)])
            }
            COSEKeyType::EC_EC2(key) => {
                (2, vec![Cbor::Integer(key.curve.clone() as i128), bytes(&key.x), bytes(&key.y)])
            }
            COSEKeyType::RSA(key) => (3, vec![bytes(&key.n), bytes(&key.e)]),
        };
        let common = [(1, Cbor::Integer(key_type)), (3, Cbor::Integer(self.key.type_ as i128))];
        let entries = common.into_iter().chain((1..).map(|label| -label).zip(parameters));
        let map = entries.map(|(label, value)| (Cbor::Integer(label), value)).collect();
        serde_cbor_2::to_vec(&Cbor::Map(map)).unwrap_or_default()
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
            name: self.name.unwrap_or_else(|| DEFAULT_NAME.into()),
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
