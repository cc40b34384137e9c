//! Credentials that clients send (WebAuthn §5.1.8 and §5.1.9, in JSON).

use base64::Engine;
use base64::alphabet::URL_SAFE;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use garde::Validate;
use janua_actors::capability::passkeys::{AssertionResponse, AttestationResponse};
use serde::Deserialize;
use utoipa::ToSchema;

use crate::error::{Detail, Error};
use crate::{json, schemas, validation};

/// Maximum length of a credential id in bytes (WebAuthn §5.8.3).
const LONGEST_ID: usize = 1023;

/// Maximum number of transports that are stored for an authenticator.
const TRANSPORTS: usize = 8;

/// Maximum length of a binary field as text. An attestation with its certificates has a few thousand characters.
const MAX_BINARY_LENGTH: usize = 65_536;

/// Default name of a passkey.
const NAME: &str = "Passkey";

/// Lenient base64url decoder: accepts input with or without padding. Callers first convert the
/// standard alphabet.
const LENIENT: GeneralPurpose = GeneralPurpose::new(
    &URL_SAFE,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// Decodes base64 or base64url.
fn bytes(text: &str) -> Option<Vec<u8>> {
    LENIENT.decode(text.replace('+', "-").replace('/', "_")).ok()
}

/// Checks that a text is non-empty base64url.
fn binary(text: &str, _: &()) -> garde::Result {
    validation::not_empty(text, &())?;
    if text.len() > MAX_BINARY_LENGTH {
        return Err(garde::Error::new(format!("must have at most {MAX_BINARY_LENGTH} characters")));
    }
    match bytes(text) {
        Some(bytes) if !bytes.is_empty() => Ok(()),
        _ => Err(garde::Error::new("must be base64url")),
    }
}

fn public_key(text: &str, _: &()) -> garde::Result {
    if text == "public-key" { Ok(()) } else { Err(garde::Error::new("must be public-key")) }
}

/// A new passkey with its attestation.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AttestedCredential {
    #[serde(default)]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1)]
    id: String,
    /// Same value as `id`, base64url.
    #[serde(default)]
    #[garde(custom(binary))]
    #[schema(required = true, schema_with = schemas::binary)]
    raw_id: String,
    #[serde(default, deserialize_with = "json::object")]
    #[garde(custom(validation::required), dive)]
    #[schema(required = true, nullable = false)]
    response: Option<Attestation>,
    /// Always `public-key`.
    #[serde(default)]
    #[garde(custom(public_key))]
    #[schema(required = true, pattern = "^public-key$")]
    r#type: String,
    /// Name that the user gives to the passkey.
    #[garde(custom(validation::if_present(validation::name)))]
    #[schema(max_length = 100, pattern = "^[^\\u0000-\\u001f\\u007f-\\u009f]*$")]
    name: Option<String>,
}

/// Attestation response of an authenticator for a new passkey.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Attestation {
    /// Attestation object: CBOR, base64url.
    #[serde(default)]
    #[garde(custom(binary))]
    #[schema(required = true, schema_with = schemas::binary)]
    attestation_object: String,
    /// Client data: JSON, base64url.
    #[serde(default, rename = "clientDataJSON")]
    #[garde(custom(binary))]
    #[schema(required = true, schema_with = schemas::binary)]
    client_data_json: String,
    /// Transports that reach the authenticator.
    #[garde(inner(inner(length(chars, max = 32))))]
    transports: Option<Vec<String>>,
}

/// Assertion that a passkey has signed.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SignedCredential {
    #[serde(default)]
    #[garde(custom(validation::not_empty))]
    #[schema(required = true, min_length = 1)]
    id: String,
    /// Same value as `id`, base64url.
    #[serde(default)]
    #[garde(custom(binary))]
    #[schema(required = true, schema_with = schemas::binary)]
    raw_id: String,
    #[serde(default, deserialize_with = "json::object")]
    #[garde(custom(validation::required), dive)]
    #[schema(required = true, nullable = false)]
    response: Option<SignedResponse>,
    /// Always `public-key`.
    #[serde(default)]
    #[garde(custom(public_key))]
    #[schema(required = true, pattern = "^public-key$")]
    r#type: String,
}

/// Signature of an assertion, with the signed data.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct SignedResponse {
    /// Authenticator data, base64url.
    #[serde(default)]
    #[garde(custom(binary))]
    #[schema(required = true, schema_with = schemas::binary)]
    authenticator_data: String,
    /// Client data: JSON, base64url.
    #[serde(default, rename = "clientDataJSON")]
    #[garde(custom(binary))]
    #[schema(required = true, schema_with = schemas::binary)]
    client_data_json: String,
    /// Signature, base64url.
    #[serde(default)]
    #[garde(custom(binary))]
    #[schema(required = true, schema_with = schemas::binary)]
    signature: String,
    /// User handle of the passkey's owner, base64url. Required if the login began without an e-mail
    /// address.
    #[garde(custom(validation::if_present(binary)))]
    user_handle: Option<String>,
}

/// Decodes the credential id, which the client sends twice. `raw_id` is base64url; `id` is
/// base64url or plain text.
fn credential(id: &str, raw_id: &str) -> Result<Vec<u8>, Error> {
    let no = |field, message| Err(Error::invalid(vec![Detail::new(field, message)]));
    let raw = bytes(raw_id).unwrap_or_default();
    if raw.len() > LONGEST_ID {
        return no("rawId", "is too long");
    }
    if bytes(id).as_ref() == Some(&raw) || id.as_bytes() == raw {
        return Ok(raw);
    }
    no("id", "must denote the same bytes as rawId")
}

fn checked(text: &str) -> Vec<u8> {
    bytes(text).unwrap_or_default()
}

impl AttestedCredential {
    /// Converts the request into the type of the actors.
    pub fn read(self) -> Result<AttestationResponse, Error> {
        let response = self.response.unwrap_or_default();
        let mut transports = response.transports.unwrap_or_default();
        transports.truncate(TRANSPORTS);
        Ok(AttestationResponse {
            credential: credential(&self.id, &self.raw_id)?,
            client_data: checked(&response.client_data_json),
            attestation_object: checked(&response.attestation_object),
            transports,
            name: self.name.filter(|name| !name.is_empty()).unwrap_or_else(|| NAME.into()),
        })
    }
}

impl SignedCredential {
    /// Converts the request into the type of the actors.
    pub fn read(self) -> Result<AssertionResponse, Error> {
        let response = self.response.unwrap_or_default();
        Ok(AssertionResponse {
            credential: credential(&self.id, &self.raw_id)?,
            client_data: checked(&response.client_data_json),
            authenticator_data: checked(&response.authenticator_data),
            signature: checked(&response.signature),
            user_handle: response.user_handle.as_deref().map(checked),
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
            assert!(credential(id, raw_id).is_ok(), "{id} {raw_id}");
        }
        for (id, raw_id) in [("-_8", "-_9A"), ("cred_abc124", "Y3JlZF9hYmMxMjM="), ("", "AA")] {
            assert!(credential(id, raw_id).is_err(), "{id} {raw_id}");
        }
        assert!(credential("x", &"A".repeat(1400)).is_err());
    }
}
