//! Encoding of records, commands, replies and messages: one version byte, then bincode.
//!
//! An enum grows at its end, because the order of its variants is their encoding. `golden/` contains one
//! encoded example of every released format, and a test decodes them all.

pub mod bytes;
mod decoder;
mod skipped;

#[cfg(test)]
mod tests;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::decoder::Decoder;
pub use self::skipped::SkippedText;
use crate::error::StorageError;

/// Version of everything that has no version of its own.
pub const VERSION: u8 = 1;

const FORMAT: bincode::config::Configuration<
    bincode::config::LittleEndian,
    bincode::config::Varint,
> = bincode::config::standard();

/// Encodes a value.
pub fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>, StorageError> {
    encode_version(VERSION, value)
}

/// Encodes a value of a type that has its own version.
pub fn encode_version<T: Serialize>(version: u8, value: &T) -> Result<Vec<u8>, StorageError> {
    let mut bytes = Vec::with_capacity(128);
    bytes.push(version);
    bincode::serde::encode_into_std_write(value, &mut bytes, FORMAT).map_err(|error| {
        StorageError::Damaged(format!("a value that cannot be encoded: {error}"))
    })?;
    Ok(bytes)
}

/// Decodes the first field of a message that may be newer than this program: enough to answer it.
pub fn decode_front<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let (version, content) = bytes.split_first()?;
    let front = T::deserialize(&mut Decoder::new(content)).ok()?;
    (*version == VERSION).then_some(front)
}

/// Decodes a value that `encode` has written.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, StorageError> {
    let (version, content) = split_version(bytes)?;
    if version != VERSION {
        return Err(newer("a value", version, VERSION));
    }
    decode_content(content)
}

/// Separates the version of a value from its content.
pub fn split_version(bytes: &[u8]) -> Result<(u8, &[u8]), StorageError> {
    let (version, content) =
        bytes.split_first().ok_or_else(|| StorageError::Damaged("an empty value".into()))?;
    Ok((*version, content))
}

/// Decodes the content behind a version. Every byte must be used.
pub fn decode_content<T: DeserializeOwned>(content: &[u8]) -> Result<T, StorageError> {
    let mut decoder = Decoder::new(content);
    let value = T::deserialize(&mut decoder)
        .map_err(|error| StorageError::Damaged(format!("a value that does not decode: {error}")))?;
    if !decoder.rest().is_empty() {
        return Err(StorageError::Damaged("a value with bytes left over".into()));
    }
    Ok(value)
}

/// The error for a version that this program does not support.
pub fn newer(what: &'static str, found: u8, known: u8) -> StorageError {
    StorageError::Newer { what, found: found.into(), known: known.into() }
}
