//! Signed heads. A signed head proves the length and the content of the audit log at one time. Without it, a log whose
//! end was cut off would still verify.

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::TenantId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Head, hash_text};
use crate::frame::view::View;

/// The key that signs the heads of a tenant (Ed25519).
pub struct AuditKey(Ed25519KeyPair);

/// A signed head.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SignedHead {
    pub tenant_id: String,
    /// Number of the epoch.
    pub epoch: u64,
    /// Sequence of the last event.
    pub sequence: u64,
    /// Hash of the last event.
    pub hash: String,
    /// Root of the Merkle tree over all events (RFC 9162), base64url.
    pub root_hash: String,
    /// Time of the signature.
    pub time: String,
    /// Signature of the canonical JSON (RFC 8785) of the other fields, base64url.
    pub signature: String,
}

/// First and last line of an export.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct HeadLine {
    /// The head: of the events before the first line, or of all events.
    pub head: SignedHead,
    /// The public key, base64url.
    pub public_key: String,
}

impl AuditKey {
    /// Derives the key from the key of its tenant.
    pub fn derive(tenant: &Key) -> Result<Self, StorageError> {
        let pair = Ed25519KeyPair::from_seed_unchecked(tenant.derive("audit log").expose());
        pair.map(Self)
            .map_err(|_| StorageError::Damaged("a tenant key that yields no audit key".into()))
    }

    /// The public key, base64url.
    pub fn public_key(&self) -> String {
        URL_SAFE_NO_PAD.encode(self.0.public_key())
    }

    /// Signs the state of a tenant's log after an event. The event was not removed, or it is the last removed one.
    pub fn sign(
        &self,
        view: &View<'_>,
        tenant: &TenantId,
        Head { sequence, hash }: Head,
        time: Timestamp,
    ) -> Result<SignedHead, StorageError> {
        let mut head = SignedHead {
            tenant_id: tenant.to_string(),
            epoch: view.audit_epoch()?.number,
            sequence,
            hash: hash_text(&hash),
            root_hash: URL_SAFE_NO_PAD.encode(view.audit_root(sequence)?),
            time: time.to_string(),
            signature: String::new(),
        };
        head.signature = URL_SAFE_NO_PAD.encode(self.0.sign(&head.content()));
        Ok(head)
    }
}

impl SignedHead {
    /// Canonical JSON of the head without its signature.
    fn content(&self) -> Vec<u8> {
        let mut head = serde_json::to_value(self).unwrap_or_default();
        if let Value::Object(fields) = &mut head {
            fields.remove("signature");
        }
        serde_json_canonicalizer::to_vec(&head).unwrap_or_default()
    }

    /// True if the key has signed the head.
    pub fn is_signed_by(&self, public_key: &str) -> bool {
        let decoded = (URL_SAFE_NO_PAD.decode(public_key), URL_SAFE_NO_PAD.decode(&self.signature));
        let (Ok(key), Ok(signature)) = decoded else { return false };
        UnparsedPublicKey::new(&ED25519, key).verify(&self.content(), &signature).is_ok()
    }
}
