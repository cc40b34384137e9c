//! Encoding of records, commands, replies and messages: one version byte, then bincode.
//!
//! A struct grows by tagged fields: see [`Since`].
//!
//! An enum grows at its end, because the order of its variants is their encoding. `golden/` contains one
//! encoded example of every released format, and a test decodes them all.

pub mod bytes;
mod decoder;
mod skipped;
pub(crate) mod tagged;

#[cfg(test)]
mod tests;

use serde::Serialize;
use serde::de::DeserializeOwned;

use self::decoder::{DecodeError, Decoder};
pub use self::skipped::SkippedText;
pub use self::tagged::Since;
use self::tagged::{ENCODED, Fields};
use crate::error::StorageError;
use crate::version::NEWEST;

/// Version of everything that has no version of its own.
pub const VERSION: u8 = 1;

/// Bit of the version byte that is set if a list of tagged fields precedes the content.
const HAS_TAGS: u8 = 0x80;

const FORMAT: bincode::config::Configuration<
    bincode::config::LittleEndian,
    bincode::config::Varint,
> = bincode::config::standard();

/// Encodes a value.
pub fn encode<T: Serialize>(value: &T) -> Result<Vec<u8>, StorageError> {
    encode_version(VERSION, value)
}

/// Encodes a value of a type that has its own version, from 1 to 127.
pub fn encode_version<T: Serialize>(version: u8, value: &T) -> Result<Vec<u8>, StorageError> {
    let mut bytes = Vec::with_capacity(128);
    bytes.push(version);
    let outer = ENCODED.take();
    let written = write(value, &mut bytes);
    let fields = ENCODED.replace(outer);
    written?;
    if let Some(fields) = fields {
        insert_fields(&fields, &mut bytes)?;
    }
    Ok(bytes)
}

fn write<T: Serialize>(value: &T, bytes: &mut Vec<u8>) -> Result<usize, StorageError> {
    bincode::serde::encode_into_std_write(value, bytes, FORMAT)
        .map_err(|error| StorageError::Damaged(format!("a value that cannot be encoded: {error}")))
}

/// Inserts the list of tagged fields behind the version byte.
fn insert_fields(fields: &Fields<Vec<u8>>, bytes: &mut Vec<u8>) -> Result<(), StorageError> {
    if !fields.values.is_empty() {
        let mut head = vec![bytes[0] | HAS_TAGS];
        write(&fields.values, &mut head)?;
        bytes.splice(..1, head);
    }
    Ok(())
}

/// Decodes the first field of a message that may be newer than this program: enough to answer it.
pub fn decode_front<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    T::deserialize(&mut open(VERSION, bytes).ok()?).ok()
}

/// Decodes a value that `encode` has written.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, StorageError> {
    decode_version(VERSION, bytes)
}

/// Returns the version of an encoded value.
pub fn version_of(bytes: &[u8]) -> Result<u8, StorageError> {
    let first = bytes.first().ok_or_else(|| StorageError::Damaged("an empty value".into()))?;
    Ok(first & !HAS_TAGS)
}

/// Returns the data version of the newest field in the list of an encoded value, if it has one.
pub fn newest_field(bytes: &[u8]) -> Option<u16> {
    open(version_of(bytes).ok()?, bytes).ok()?.newest_unused_field()
}

/// Decodes a value that `encode_version` has written. Every byte must be used.
pub fn decode_version<T: DeserializeOwned>(version: u8, bytes: &[u8]) -> Result<T, StorageError> {
    let mut decoder = open(version, bytes)?;
    let value = T::deserialize(&mut decoder).map_err(damaged)?;
    finish(decoder)?;
    Ok(value)
}

/// Checks the version of a value, and returns the decoder of its content.
fn open(version: u8, bytes: &[u8]) -> Result<Decoder<'_>, StorageError> {
    let found = version_of(bytes)?;
    if found != version {
        return Err(newer("a value", found, version));
    }
    let mut decoder = Decoder::new(&bytes[1..]);
    if bytes[0] & HAS_TAGS != 0 {
        decoder.read_tagged_fields().map_err(damaged)?;
    }
    Ok(decoder)
}

/// Checks that the decoded type has used all bytes and tagged fields.
fn finish(decoder: Decoder<'_>) -> Result<(), StorageError> {
    match decoder.newest_unused_field() {
        None if decoder.rest().is_empty() => Ok(()),
        Some(since) if since > NEWEST => {
            Err(StorageError::Newer { what: "a field", found: since.into(), known: NEWEST.into() })
        }
        _ => Err(StorageError::Damaged("a value with bytes left over".into())),
    }
}

fn damaged(error: DecodeError) -> StorageError {
    StorageError::Damaged(format!("a value that does not decode: {error}"))
}

/// The error for a version that this program does not support.
pub fn newer(what: &'static str, found: u8, known: u8) -> StorageError {
    StorageError::Newer { what, found: found.into(), known: known.into() }
}
