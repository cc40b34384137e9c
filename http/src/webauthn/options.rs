//! Options for `navigator.credentials`, in JSON (WebAuthn §5.4 and §5.5).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use garde::Validate;
use janua_actors::webauthn::{LogInOptions, RegistrationOptions};
use serde::{Deserialize, Serialize, Serializer};
use utoipa::ToSchema;

/// Requirements for the authenticator that creates the passkey.
#[derive(Default, Clone, Copy, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Selection {
    #[garde(skip)]
    authenticator_attachment: Option<Attachment>,
    /// Requirement for a discoverable credential, which needs no email address at login;
    /// `preferred` by default.
    #[garde(skip)]
    resident_key: Option<Requirement>,
    /// Ignored: user verification is always required.
    #[garde(skip)]
    #[expect(dead_code, reason = "read for its form alone")]
    user_verification: Option<Requirement>,
}

/// Attachment of an authenticator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Attachment {
    /// Built into the device.
    Platform,
    /// Separate from the device, for example a security key.
    CrossPlatform,
}

/// Level of a requirement.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Requirement {
    /// The property is required.
    Required,
    /// The property is preferred.
    Preferred,
    /// The property is discouraged.
    Discouraged,
}

/// Bytes that are serialized as base64url without padding.
struct Binary(Vec<u8>);

impl Serialize for Binary {
    fn serialize<S: Serializer>(&self, json: S) -> Result<S::Ok, S::Error> {
        json.serialize_str(&URL_SAFE_NO_PAD.encode(&self.0))
    }
}

/// The options of `navigator.credentials.create()`.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CreationOptions {
    #[schema(value_type = String, example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    challenge: Binary,
    rp: Party,
    user: PartyUser,
    pub_key_cred_params: Vec<Parameters>,
    /// Timeout in milliseconds.
    #[schema(example = 300000)]
    timeout: u64,
    /// Always `none`.
    #[schema(example = "none")]
    attestation: &'static str,
    exclude_credentials: Vec<Descriptor>,
    authenticator_selection: AuthenticatorSelection,
}

/// The relying party.
#[derive(Serialize, ToSchema)]
pub struct Party {
    #[schema(example = "example.com")]
    id: String,
    #[schema(example = "Acme")]
    name: String,
}

/// User account that the passkey belongs to.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PartyUser {
    #[schema(value_type = String, example = "AZRp8qpZTZOlwYCpGl6ntw")]
    id: Binary,
    #[schema(example = "alice@example.com")]
    name: String,
    #[schema(example = "Alice Smith")]
    display_name: String,
}

/// Accepted type and algorithm of a key.
#[derive(Serialize, ToSchema)]
pub struct Parameters {
    #[serde(rename = "type")]
    #[schema(example = "public-key")]
    kind: &'static str,
    /// COSE algorithm identifier (RFC 9053).
    #[schema(example = -7)]
    alg: i64,
}

/// Reference to a passkey by its credential id.
#[derive(Serialize, ToSchema)]
pub struct Descriptor {
    #[schema(value_type = String, example = "KEbWNCc7NgaYnUyrNeFGXw")]
    id: Binary,
    #[serde(rename = "type")]
    #[schema(example = "public-key")]
    kind: &'static str,
}

/// Requirements for the authenticator that creates the passkey.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuthenticatorSelection {
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    authenticator_attachment: Option<Attachment>,
    resident_key: Requirement,
    require_resident_key: bool,
    user_verification: Requirement,
}

/// The options of `navigator.credentials.get()`.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RequestOptions {
    #[schema(value_type = String, example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    challenge: Binary,
    #[schema(example = "example.com")]
    rp_id: String,
    /// Accepted passkeys; empty if any passkey is accepted.
    allow_credentials: Vec<Descriptor>,
    /// Timeout in milliseconds.
    #[schema(example = 300000)]
    timeout: u64,
    user_verification: Requirement,
}

/// The only credential type that WebAuthn defines.
const PUBLIC_KEY: &str = "public-key";

fn descriptors(credentials: Vec<Vec<u8>>) -> Vec<Descriptor> {
    let descriptor = |id| Descriptor { id: Binary(id), kind: PUBLIC_KEY };
    credentials.into_iter().map(descriptor).collect()
}

impl CreationOptions {
    /// Converts the options of a registration, with the requirements of the client.
    pub fn of(options: RegistrationOptions, selection: Selection) -> Self {
        let resident_key = selection.resident_key.unwrap_or(Requirement::Preferred);
        let parameters = |alg| Parameters { kind: PUBLIC_KEY, alg };
        Self {
            challenge: Binary(options.challenge),
            rp: Party { id: options.rp_id, name: options.rp_name },
            user: PartyUser {
                id: Binary(options.user.as_bytes().to_vec()),
                name: options.email,
                display_name: options.display_name,
            },
            pub_key_cred_params: options.algorithms.into_iter().map(parameters).collect(),
            timeout: options.timeout_ms,
            attestation: "none",
            exclude_credentials: descriptors(options.existing),
            authenticator_selection: AuthenticatorSelection {
                authenticator_attachment: selection.authenticator_attachment,
                resident_key,
                require_resident_key: resident_key == Requirement::Required,
                user_verification: Requirement::Required,
            },
        }
    }
}

impl From<LogInOptions> for RequestOptions {
    fn from(options: LogInOptions) -> Self {
        Self {
            challenge: Binary(options.challenge),
            rp_id: options.rp_id,
            allow_credentials: descriptors(options.allowed),
            timeout: options.timeout_ms,
            user_verification: Requirement::Required,
        }
    }
}
