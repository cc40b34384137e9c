//! Times, binary data, custom data, and the confirmation of a deletion.

use base64::Engine;
use base64::alphabet::URL_SAFE;
use base64::engine::general_purpose::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use janua_base::timestamp::Timestamp;
use janua_state::identity::users::MAX_METADATA_BYTES;
use serde_json::{Map, Value, json};
use utoipa::openapi::schema::{KnownFormat, SchemaFormat, Type};
use utoipa::openapi::{ObjectBuilder, Schema};

use super::{Field, Rule, Violation, not_empty, string};

/// Maximum length of binary data as text. An attestation with its certificates has a few thousand characters.
const MAX_BINARY_LENGTH: usize = 65_536;

/// Decoder of base64url with or without padding.
const LENIENT: GeneralPurpose = GeneralPurpose::new(
    &URL_SAFE,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// A time (RFC 3339).
pub type Time = Field<TimeRule>;

/// Rule of [`Time`].
pub struct TimeRule;

impl Rule for TimeRule {
    type Sent = String;
    type Value = Timestamp;

    fn parse(text: &String) -> Result<Timestamp, Violation> {
        not_empty(text)?;
        text.parse().map_err(|_| Violation::new("must be a time as in RFC 3339"))
    }

    fn schema() -> impl Into<Schema> {
        let format = SchemaFormat::KnownFormat(KnownFormat::DateTime);
        string("2025-01-15T10:30:00Z").format(Some(format))
    }
}

/// An image file in Base64. Its use case checks the format and the size.
pub type Image = Field<ImageRule>;

/// Rule of [`Image`].
pub struct ImageRule;

impl Rule for ImageRule {
    type Sent = String;
    type Value = Vec<u8>;

    fn parse(text: &String) -> Result<Vec<u8>, Violation> {
        not_empty(text)?;
        // The program `base64` breaks its output into lines.
        let text = text.replace(['\r', '\n'], "");
        STANDARD
            .decode(text)
            .map_err(|_| Violation::new("must be in Base64, without a prefix such as data:"))
    }

    fn schema() -> impl Into<Schema> {
        string(
            "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg==",
        )
    }
}

/// At least one byte, as base64url or base64, with or without padding.
pub type Binary = Field<BinaryRule>;

/// Rule of [`Binary`].
pub struct BinaryRule;

impl Rule for BinaryRule {
    type Sent = String;
    type Value = Vec<u8>;

    fn parse(text: &String) -> Result<Vec<u8>, Violation> {
        not_empty(text)?;
        if text.len() > MAX_BINARY_LENGTH {
            return Err(Violation::new(format!(
                "must have at most {MAX_BINARY_LENGTH} characters"
            )));
        }
        match LENIENT.decode(text.replace('+', "-").replace('/', "_")) {
            Ok(bytes) if !bytes.is_empty() => Ok(bytes),
            _ => Err(Violation::new("must be base64url")),
        }
    }

    fn schema() -> impl Into<Schema> {
        string("KEbWNCc7NgaYnUyrNeFGXw")
            .max_length(Some(MAX_BINARY_LENGTH))
            .pattern(Some("^[A-Za-z0-9+/_-]+={0,2}$"))
    }
}

/// Bytes like [`Binary`], where an empty text means that they are absent.
pub type OptionalBinary = Field<OptionalBinaryRule>;

/// Rule of [`OptionalBinary`].
pub struct OptionalBinaryRule;

impl Rule for OptionalBinaryRule {
    type Sent = String;
    type Value = Option<Vec<u8>>;

    fn parse(text: &String) -> Result<Self::Value, Violation> {
        if text.is_empty() { Ok(None) } else { BinaryRule::parse(text).map(Some) }
    }

    fn schema() -> impl Into<Schema> {
        string("KEbWNCc7NgaYnUyrNeFGXw")
            .max_length(Some(MAX_BINARY_LENGTH))
            .pattern(Some("^([A-Za-z0-9+/_-]+={0,2})?$"))
    }
}

/// A JSON object that the client defines. Its value is the JSON text.
pub type Metadata = Field<MetadataRule>;

/// Rule of [`Metadata`].
pub struct MetadataRule;

impl Rule for MetadataRule {
    type Sent = Map<String, Value>;
    type Value = String;

    fn parse(object: &Self::Sent) -> Result<String, Violation> {
        let text = serde_json::to_string(object).ok();
        text.filter(|text| text.len() <= MAX_METADATA_BYTES)
            .ok_or_else(|| Violation::new("must have at most 16 KiB as JSON"))
    }

    fn schema() -> impl Into<Schema> {
        ObjectBuilder::new()
            .description(Some("Custom data; at most 16 KiB as JSON."))
            .examples([json!({ "department": "Sales" })])
    }
}

/// The word `DELETE`, which confirms a deletion.
pub type Confirmation = Field<ConfirmationRule>;

/// Rule of [`Confirmation`].
pub struct ConfirmationRule;

impl Rule for ConfirmationRule {
    type Sent = String;
    type Value = ();

    fn parse(text: &String) -> Result<(), Violation> {
        if text == "DELETE" { Ok(()) } else { Err(Violation::new("must be the word DELETE")) }
    }

    fn schema() -> impl Into<Schema> {
        ObjectBuilder::new().schema_type(Type::String).enum_values(Some(["DELETE"]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::fields::FieldValue;

    #[test]
    fn metadata_has_a_size_limit() {
        let of = |length: usize| {
            Metadata::new(Map::from_iter([("k".to_owned(), Value::from("x".repeat(length)))]))
        };
        assert!(of(16 * 1024 - 8).detail("metadata").is_none());
        assert!(of(16 * 1024 - 7).detail("metadata").is_some());
    }

    #[test]
    fn absent_metadata_is_an_empty_object() {
        assert_eq!(Metadata::default().value().unwrap(), "{}");
    }
}
