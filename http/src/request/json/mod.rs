//! Strict JSON parser for request bodies. A body must have these properties before it is converted
//! into a type:
//!
//! - It is one JSON value, with nothing after it.
//! - It has at most 64 levels.
//! - It has at most 80,000 values for each MiB. In memory, a value needs up to 400 bytes.
//! - No object has a duplicate or [reserved](is_reserved_key) key.
//! - No text contains NUL.
//! - No integer has more than 64 bits.
//!
//! Reason: serde alone is too lenient. Derived types skip unknown fields unread, and maps keep the
//! last of two equal keys. Two parsers that read the same body differently make request smuggling
//! possible.

use std::borrow::Cow;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

use janua_state::frame::json::{INTEGER_RULE, has_rounded_integer};
use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeOwned, DeserializeSeed, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

use crate::error::{Code, Detail, Error};

/// Maximum number of nested arrays and objects.
const DEPTH: usize = 64;

/// Maximum number of values for each MiB of a body. A group with all the members that fit has fewer.
const MAX_VALUES: usize = 80_000;

/// Decodes a body that is one JSON object.
pub fn decode<T: DeserializeOwned>(body: &[u8]) -> Result<T, Error> {
    // Decision: both attempts deserialize from a `Value`. Serde generates code for each pair of request type
    // and deserializer, so a second deserializer would double that code.
    let convert = |json: Value| serde_path_to_error::deserialize(json).map(|Object(value)| value);
    convert(parse(body)?).or_else(|_| {
        // Some languages write every number as a floating-point number.
        let mut json = parse(body)?;
        write_whole_numbers_as_integers(&mut json);
        convert(json).map_err(explain)
    })
}

/// Decodes a body that is one JSON object with any fields.
pub fn decode_fields(body: &[u8]) -> Result<Map<String, Value>, Error> {
    match parse(body)? {
        Value::Object(fields) => Ok(fields),
        _ => decode(body),
    }
}

/// Removes the mark that some programs on Windows write before JSON (RFC 8259 §8.1).
fn without_byte_order_mark(body: &[u8]) -> &[u8] {
    body.strip_prefix(b"\xef\xbb\xbf").unwrap_or(body)
}

fn parse(body: &[u8]) -> Result<Value, Error> {
    let body = without_byte_order_mark(body);
    inspect(body)?;
    if has_rounded_integer(body) {
        return Err(Error::invalid(vec![Detail::new("body", INTEGER_RULE)]));
    }
    serde_json::from_slice(body).map_err(|_| malformed("syntax error"))
}

/// Replaces numbers such as `3600.0` by integers. Other numbers keep their value. JSON does not
/// distinguish the two forms.
fn write_whole_numbers_as_integers(json: &mut Value) {
    match json {
        Value::Number(number) if number.is_f64() => {
            // Rust writes a floating-point number without a fraction like an integer.
            let text = number.as_f64().map(|value| value.to_string());
            if let Some(rewritten) = text.and_then(|text| text.parse().ok()) {
                *number = rewritten;
            }
        }
        Value::Array(items) => items.iter_mut().for_each(write_whole_numbers_as_integers),
        Value::Object(fields) => fields.values_mut().for_each(write_whole_numbers_as_integers),
        _ => {}
    }
}

/// Deserializer for fields with a struct type. It accepts an object, `null` or an absent field. Use
/// it with `deserialize_with`.
pub fn object<'de, D, T>(json: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    let object = Option::<Object<T>>::deserialize(json)?;
    Ok(object.map(|Object(value)| value))
}

/// Like [`object`], for a list of structs.
pub fn objects<'de, D, T>(json: D) -> Result<Vec<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    Ok(Vec::<Object<T>>::deserialize(json)?.into_iter().map(|Object(value)| value).collect())
}

/// Deserializer for optional fields that have a default. `null` is equal to an absent field. Use it
/// with `deserialize_with`.
pub fn or_default<'de, D, T>(json: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Option::deserialize(json).map(Option::unwrap_or_default)
}

/// Distinguishes a field that is `null` (clear it) from an absent one (leave it unchanged).
pub fn nullable<'de, D, T>(json: D) -> Result<Option<Option<T>>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    Option::deserialize(json).map(Some)
}

/// Like [`nullable`], for a field with a struct type.
pub fn nullable_object<'de, D, T>(json: D) -> Result<Option<Option<T>>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de>,
{
    object(json).map(Some)
}

/// Reads a field whose `null` is its default value. An absent field is `None`.
pub fn clearable<'de, D, T>(json: D) -> Result<Option<T>, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Option::<T>::deserialize(json).map(|value| Some(value.unwrap_or_default()))
}

/// A struct that can only be read from an object. serde also accepts an array and assigns its
/// values to the fields in order. The array `["Mallory"]` would then set the first field.
struct Object<T>(T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Object<T> {
    fn deserialize<D: Deserializer<'de>>(json: D) -> Result<Self, D::Error> {
        json.deserialize_map(Fields(PhantomData)).map(Self)
    }
}

struct Fields<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for Fields<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<T, A::Error> {
        T::deserialize(MapAccessDeserializer::new(entries))
    }
}

/// Checks the syntax without building a value.
fn inspect(body: &[u8]) -> Result<(), Error> {
    let text = std::str::from_utf8(body).map_err(|_| malformed("it is not UTF-8"))?;
    let mut json = serde_json::Deserializer::from_str(text);
    let max_values = MAX_VALUES * body.len().div_ceil(1 << 20).max(1);
    let values = Cell::new(0);
    let strict = Strict { depth: DEPTH, values: &values, max_values };
    strict.deserialize(&mut json).and_then(|()| json.end()).map_err(|error| {
        if values.get() > max_values {
            let message = format!("The body must have at most {max_values} JSON values");
            return Error::new(Code::PayloadTooLarge, message);
        }
        let position = format!("at line {} column {}", error.line(), error.column());
        match error.classify() {
            serde_json::error::Category::Data => {
                let text = error.to_string();
                let why = text.split(" at line ").next().unwrap_or_default();
                malformed(&format!("{why} {position}"))
            }
            serde_json::error::Category::Eof if body.is_empty() => malformed("it is empty"),
            serde_json::error::Category::Eof => malformed("it ends too early"),
            _ => malformed(&format!("syntax error {position}")),
        }
    })
}

fn malformed(why: &str) -> Error {
    let detail = Detail::new("body", format!("is not valid JSON: {why}"));
    Error::new(Code::ValidationError, format!("The body is not valid JSON: {why}"))
        .with_details(vec![detail])
}

/// Converts a type error into a response that names the field.
pub fn explain<E: fmt::Display>(error: serde_path_to_error::Error<E>) -> Error {
    Error::invalid(vec![Detail::of_type(&error)])
}

#[derive(Clone, Copy)]
struct Strict<'a> {
    depth: usize,
    /// The number of values so far.
    values: &'a Cell<usize>,
    max_values: usize,
}

impl Strict<'_> {
    fn deeper<E: serde::de::Error>(self) -> Result<Self, E> {
        let depth = self.depth.checked_sub(1);
        depth
            .map(|depth| Self { depth, ..self })
            .ok_or_else(|| E::custom("it is nested too deeply"))
    }
}

/// True for a key whose text value `serde_json` parses as JSON, if another crate of the program enables that feature.
/// Such a value would evade all limits.
pub fn is_reserved_key(key: &str) -> bool {
    key.starts_with("$serde_json::private::")
}

fn without_nul<E: serde::de::Error>(text: &str) -> Result<(), E> {
    if text.contains('\0') { Err(E::custom("it contains a NUL character")) } else { Ok(()) }
}

impl<'de> DeserializeSeed<'de> for Strict<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, json: D) -> Result<(), D::Error> {
        self.values.set(self.values.get() + 1);
        if self.values.get() > self.max_values {
            return Err(serde::de::Error::custom("it has too many values"));
        }
        json.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Strict<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_bool<E>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E>(self, _: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E>(self, _: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E>(self, _: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<(), E> {
        without_nul(text)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<(), A::Error> {
        let inner = self.deeper()?;
        while items.next_element_seed(inner)?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut entries: A) -> Result<(), A::Error> {
        let inner = self.deeper()?;
        let mut seen = BTreeSet::new();
        while let Some(key) = entries.next_key::<Cow<'de, str>>()? {
            without_nul(&key)?;
            if is_reserved_key(&key) {
                return Err(serde::de::Error::custom("reserved key"));
            }
            entries.next_value_seed(inner)?;
            if !seen.insert(key) {
                return Err(serde::de::Error::custom("duplicate key"));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
