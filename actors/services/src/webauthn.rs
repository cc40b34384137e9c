//! Messages of WebAuthn ceremonies, between the HTTP layer and the use cases of passkeys.

use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

/// Options of a registration ceremony (WebAuthn §5.4).
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RegistrationOptions {
    /// Challenge to sign.
    pub challenge: Vec<u8>,
    /// Id of the relying party.
    pub rp_id: String,
    /// Display name of the relying party.
    pub rp_name: String,
    /// Owner of the new passkey.
    pub user: UserId,
    /// Email address of the owner.
    pub email: String,
    /// Display name of the owner.
    pub display_name: String,
    /// Accepted signature algorithms (RFC 9053), best first.
    pub algorithms: Vec<i64>,
    /// Credential ids of the owner's passkeys. Their authenticators create no second one.
    pub existing: Vec<Vec<u8>>,
    /// Timeout in milliseconds.
    pub timeout_ms: u64,
}

/// Attestation of a new passkey (WebAuthn §5.2.1).
#[derive(Debug, Clone)]
pub struct AttestationResponse {
    /// Credential id.
    pub credential: Vec<u8>,
    /// Client data, as JSON.
    pub client_data: Vec<u8>,
    /// Attestation object, as CBOR.
    pub attestation_object: Vec<u8>,
    /// Transports of the authenticator.
    pub transports: Vec<String>,
    /// Name that the owner has chosen, if any.
    pub name: Option<String>,
}

/// Options of an authentication ceremony (WebAuthn §5.5).
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LogInOptions {
    /// Challenge to sign.
    pub challenge: Vec<u8>,
    /// Id of the relying party.
    pub rp_id: String,
    /// Credential ids of the accepted passkeys; empty if any passkey is accepted.
    pub allowed: Vec<Vec<u8>>,
    /// Timeout in milliseconds.
    pub timeout_ms: u64,
}

/// Assertion of an authenticator (WebAuthn §5.2.2).
#[derive(Debug, Clone)]
pub struct AssertionResponse {
    /// Credential id.
    pub credential: Vec<u8>,
    /// Client data, as JSON.
    pub client_data: Vec<u8>,
    pub authenticator_data: Vec<u8>,
    /// Signature over authenticator data and client data.
    pub signature: Vec<u8>,
    /// User handle: the claimed owner of the passkey.
    pub user_handle: Option<Vec<u8>>,
}
