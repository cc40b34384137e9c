//! Options for `navigator.credentials`, in JSON (WebAuthn §5.4 and §5.5).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use garde::Validate;
use janua_services::webauthn::{LogInOptions, RegistrationOptions};
use serde::{Deserialize, Serialize, Serializer};
use utoipa::ToSchema;

/// Requirements for the authenticator that creates the passkey.
#[derive(Default, Clone, Copy, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Selection {
    /// Kind of authenticator: `platform` if built into the device, or `cross-platform` such as a
    /// security key. By default, both are accepted.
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
    /// Random value for this registration, base64url. It allows one attempt.
    #[schema(value_type = String, example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    challenge: Binary,
    /// The relying party: the site that the passkey is for.
    rp: Party,
    /// The account that the passkey will belong to.
    user: PartyUser,
    /// Accepted signature algorithms, best first.
    pub_key_cred_params: Vec<Parameters>,
    /// Timeout in milliseconds.
    #[schema(example = 300000)]
    timeout: u64,
    /// Always `none`.
    #[schema(example = "none")]
    attestation: &'static str,
    /// Existing passkeys of the user. Their authenticators create no second one.
    exclude_credentials: Vec<Descriptor>,
    /// Requirements for the authenticator that creates the passkey.
    authenticator_selection: AuthenticatorSelection,
}

/// The relying party.
#[derive(Serialize, ToSchema)]
pub struct Party {
    /// Domain to which the passkey is bound, from the setting `webauthn.rpId`.
    #[schema(example = "example.com")]
    id: String,
    /// Name of the site that authenticators display.
    #[schema(example = "Acme")]
    name: String,
}

/// User account that the passkey belongs to.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PartyUser {
    /// User handle that the authenticator stores with the passkey, base64url.
    #[schema(value_type = String, example = "AZRp8qpZTZOlwYCpGl6ntw")]
    id: Binary,
    /// Name by which the user recognizes the account, usually the email address.
    #[schema(example = "alice@example.com")]
    name: String,
    /// Name of the user that authenticators display.
    #[schema(example = "Alice Smith")]
    display_name: String,
}

/// Accepted type and algorithm of a key.
#[derive(Serialize, ToSchema)]
pub struct Parameters {
    /// Type of the credential; always `public-key`.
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
    /// The authenticator's credential id, base64url.
    #[schema(value_type = String, example = "KEbWNCc7NgaYnUyrNeFGXw")]
    id: Binary,
    /// Type of the credential; always `public-key`.
    #[serde(rename = "type")]
    #[schema(example = "public-key")]
    kind: &'static str,
}

/// Requirements for the authenticator that creates the passkey.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuthenticatorSelection {
    /// Kind of authenticator that the request has named. Absent if any kind is accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    authenticator_attachment: Option<Attachment>,
    /// Requirement for a discoverable credential, which needs no email address at login.
    resident_key: Requirement,
    /// True if `residentKey` is `required`. Older browsers read only this field.
    require_resident_key: bool,
    /// Always `required`: the device must verify the user, for example by PIN or fingerprint.
    user_verification: Requirement,
}

/// The options of `navigator.credentials.get()`.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RequestOptions {
    /// Random value that the passkey signs, base64url. It allows one attempt.
    #[schema(value_type = String, example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    challenge: Binary,
    /// Domain to which the passkeys are bound, from the setting `webauthn.rpId`.
    #[schema(example = "example.com")]
    rp_id: String,
    /// Accepted passkeys; empty if any passkey is accepted.
    allow_credentials: Vec<Descriptor>,
    /// Timeout in milliseconds.
    #[schema(example = 300000)]
    timeout: u64,
    /// Always `required`: the device must verify the user, for example by PIN or fingerprint.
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
