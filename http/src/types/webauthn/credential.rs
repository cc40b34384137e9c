//! Credentials that clients send (WebAuthn §5.1.8 and §5.1.9, in JSON).

use garde::Validate;
use janua_services::webauthn::{AssertionResponse, AttestationResponse};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::error::{Detail, Error};
use crate::request::{json, validation};
use crate::types::fields::{Binary, FieldValue, Name, OptionalBinary};

/// Maximum length of a credential id in bytes (WebAuthn §5.8.3).
const MAX_ID_LENGTH: usize = 1023;

/// Maximum number of transports that are stored for an authenticator.
const TRANSPORTS: usize = 8;

/// Example of the client data of a registration.
const CREATION_CLIENT_DATA: &str = "eyJ0eXBlIjoid2ViYXV0aG4uY3JlYXRlIiwiY2hhbGxlbmdlIjoiS0Vi\
    V05DYzdOZ2FZblV5ck5lRkdYdyIsIm9yaWdpbiI6Imh0dHBzOi8vZXhhbXBsZS5jb20ifQ";

/// Example of the client data of a login.
const LOGIN_CLIENT_DATA: &str = "eyJ0eXBlIjoid2ViYXV0aG4uZ2V0IiwiY2hhbGxlbmdlIjoiS0ViV05D\
    YzdOZ2FZblV5ck5lRkdYdyIsIm9yaWdpbiI6Imh0dHBzOi8vZXhhbXBsZS5jb20ifQ";

fn public_key(text: &str, _: &()) -> garde::Result {
    if text == "public-key" { Ok(()) } else { Err(garde::Error::new("must be public-key")) }
}

/// A new passkey with its attestation.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "id": "KEbWNCc7NgaYnUyrNeFGXw",
    "rawId": "KEbWNCc7NgaYnUyrNeFGXw",
    "type": "public-key",
    "name": "MacBook",
    "response": {
        "attestationObject": "o2NmbXRkbm9uZWdhdHRTdG10oGhhdXRoRGF0YUA",
        "clientDataJSON": CREATION_CLIENT_DATA,
    },
})))]
pub struct AttestedCredential {
    /// Credential id from the result of `navigator.credentials.create()`, base64url.
    #[serde(default)]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1, example = "KEbWNCc7NgaYnUyrNeFGXw")]
    id: String,
    /// Same value as `id`, base64url.
    #[garde(dive)]
    raw_id: Binary,
    /// Response of the authenticator, with the new public key and its attestation.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(custom(validation::required), dive)]
    #[schema(required = true, nullable = false)]
    response: Option<Attestation>,
    /// Always `public-key`.
    #[serde(default)]
    #[garde(custom(public_key))]
    #[schema(required = true, pattern = "^public-key$", example = "public-key")]
    r#type: String,
    /// Name that the user gives to the passkey.
    #[garde(dive)]
    name: Option<Name>,
}

/// Attestation response of an authenticator for a new passkey.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "attestationObject": "o2NmbXRkbm9uZWdhdHRTdG10oGhhdXRoRGF0YUA",
    "clientDataJSON": CREATION_CLIENT_DATA,
    "transports": ["internal"],
})))]
pub struct Attestation {
    /// Attestation object: CBOR, base64url.
    #[garde(dive)]
    attestation_object: Binary,
    /// Client data: JSON, base64url.
    #[serde(rename = "clientDataJSON")]
    #[garde(dive)]
    client_data_json: Binary,
    /// Transports that reach the authenticator.
    #[garde(inner(inner(length(chars, max = 32))))]
    #[schema(example = json!(["internal", "hybrid"]))]
    transports: Option<Vec<String>>,
}

/// Assertion that a passkey has signed.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SignedCredential {
    /// Credential id from the result of `navigator.credentials.get()`, base64url.
    #[serde(default)]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1, example = "KEbWNCc7NgaYnUyrNeFGXw")]
    id: String,
    /// Same value as `id`, base64url.
    #[garde(dive)]
    raw_id: Binary,
    /// Response of the authenticator, with the signature and the signed data.
    #[serde(default, deserialize_with = "json::object")]
    #[garde(custom(validation::required), dive)]
    #[schema(required = true, nullable = false)]
    response: Option<SignedResponse>,
    /// Always `public-key`.
    #[serde(default)]
    #[garde(custom(public_key))]
    #[schema(required = true, pattern = "^public-key$", example = "public-key")]
    r#type: String,
    /// The `deviceToken` of an earlier login.
    #[garde(skip)]
    #[schema(example = "dvt_1_…")]
    pub device_token: Option<String>,
}

/// Signature of an assertion, with the signed data.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(examples(json!({
    "authenticatorData": "SZYN5YgOjGh0NBcPZHZgW4_krrmihjLHmVzzuoMdl2MFAAAAAQ",
    "clientDataJSON": LOGIN_CLIENT_DATA,
    "signature": "MEUCIQDT7pOkX0pEuxXHvbJ0aZ3Wc1sQ",
})))]
pub struct SignedResponse {
    /// Authenticator data, base64url.
    #[garde(dive)]
    authenticator_data: Binary,
    /// Client data: JSON, base64url.
    #[serde(rename = "clientDataJSON")]
    #[garde(dive)]
    client_data_json: Binary,
    /// Signature, base64url.
    #[garde(dive)]
    signature: Binary,
    /// User handle of the passkey's owner, base64url. Required if the login began without an email
    /// address. An empty one, which Safari sends, counts as absent.
    #[garde(dive)]
    user_handle: Option<OptionalBinary>,
}

/// Returns the credential id, which the client sends twice. `id` is base64url or plain text.
fn credential(id: &str, raw_id: &Binary) -> Result<Vec<u8>, Error> {
    let invalid = |field, message| Err(Error::invalid(vec![Detail::new(field, message)]));
    let raw = raw_id.value()?;
    if raw.len() > MAX_ID_LENGTH {
        return invalid("rawId", "is too long");
    }
    if id.as_bytes() == raw || Binary::new(id).checked("id").is_ok_and(|bytes| bytes == raw) {
        return Ok(raw);
    }
    invalid("id", "must denote the same bytes as rawId")
}

impl AttestedCredential {
    /// Converts the request into the type of the actors.
    pub fn read(self) -> Result<AttestationResponse, Error> {
        let response = self.response.unwrap_or_default();
        let mut transports = response.transports.unwrap_or_default();
        transports.truncate(TRANSPORTS);
        Ok(AttestationResponse {
            credential: credential(&self.id, &self.raw_id)?,
            client_data: response.client_data_json.value()?,
            attestation_object: response.attestation_object.value()?,
            transports,
            name: self.name.value()?.filter(|name| !name.is_empty()),
        })
    }
}

impl SignedCredential {
    /// Converts the request into the type of the actors.
    pub fn read(self) -> Result<AssertionResponse, Error> {
        let response = self.response.unwrap_or_default();
        Ok(AssertionResponse {
            credential: credential(&self.id, &self.raw_id)?,
            client_data: response.client_data_json.value()?,
            authenticator_data: response.authenticator_data.value()?,
            signature: response.signature.value()?,
            user_handle: response.user_handle.value()?.flatten(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_credential_ids_must_encode_the_same_bytes() {
        let same = [
            ("-_8", "-_8="),
            ("+/8=", "-_8"),
            ("Y3JlZF9hYmMxMjM", "Y3JlZF9hYmMxMjM="),
            ("cred_abc123", "Y3JlZF9hYmMxMjM="),
        ];
        for (id, raw_id) in same {
            assert!(credential(id, &Binary::new(raw_id)).is_ok(), "{id} {raw_id}");
        }
        for (id, raw_id) in [("-_8", "-_9A"), ("cred_abc124", "Y3JlZF9hYmMxMjM="), ("", "AA")] {
            assert!(credential(id, &Binary::new(raw_id)).is_err(), "{id} {raw_id}");
        }
        assert!(credential("x", &Binary::new("A".repeat(1400))).is_err());
    }
}
