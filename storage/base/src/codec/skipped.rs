//! A placeholder for texts that the reader of a record does not need.

use serde::{Deserialize, Deserializer, Serialize, Serializer, ser};

/// Placeholder for a `String` field. Decoding skips the text without copying it or validating its UTF-8. It cannot be encoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SkippedText;

impl<'de> Deserialize<'de> for SkippedText {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        <&[u8]>::deserialize(deserializer).map(|_| Self)
    }
}

impl Serialize for SkippedText {
    fn serialize<S: Serializer>(&self, _: S) -> Result<S::Ok, S::Error> {
        Err(ser::Error::custom("a skipped text cannot be encoded"))
    }
}
