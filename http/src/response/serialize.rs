//! Serializers that write secrets and stored objects, without an intermediate string.

use janua_base::secret::Secret;
use serde::{Serialize, Serializer};

/// Serializes a secret in plain text, for the client that receives it.
pub fn secret<S: Serializer>(secret: &Secret, json: S) -> Result<S::Ok, S::Error> {
    json.serialize_str(secret.expose())
}

/// Serializes an optional secret in plain text.
pub fn optional_secret<S: Serializer>(secret: &Option<Secret>, json: S) -> Result<S::Ok, S::Error> {
    secret.as_ref().map(Secret::expose).serialize(json)
}

/// Serializes a JSON object that is stored as text. It needs the formatter of [`crate::response::output::json`].
///
/// Decision: the text was valid when it was stored, and is copied unread. Parsing 16 KiB costs more than a session check.
pub fn object<S: Serializer>(text: &str, json: S) -> Result<S::Ok, S::Error> {
    json.serialize_bytes(text.as_bytes())
}

/// Compact JSON in which bytes are the text of an [`object`].
pub(crate) struct StoredObjectFormatter;

impl serde_json::ser::Formatter for StoredObjectFormatter {
    fn write_byte_array<W: ?Sized + std::io::Write>(
        &mut self,
        writer: &mut W,
        text: &[u8],
    ) -> std::io::Result<()> {
        writer.write_all(text)
    }
}
