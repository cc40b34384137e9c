//! Decoder for records, commands and replies: bincode's standard format (little-endian,
//! variable-length integers) as a serde data format over a slice.
//!
//! Invariant: a claimed length never exceeds the remaining bytes, and nesting is bounded. The
//! memory and time that an input costs are therefore proportional to its own size, even if it is
//! malicious.
//!
//! Decision: bincode encodes, but does not decode. Its decoder allocates as much as a length
//! claims. Its limit is a constant of the type and not of the input, and it does not bound
//! recursion.

use std::fmt;

use serde::de::{
    self, Deserialize, DeserializeSeed, Deserializer, EnumAccess, IntoDeserializer, MapAccess,
    SeqAccess, VariantAccess, Visitor,
};

use super::tagged::{Fields, TAGGED_FIELD, Tag};
use crate::version;

/// Levels of nested values. Commands that contain a command need about 20.
const MAX_DEPTH: u8 = 64;

/// First byte of an integer that does not fit into one byte: the width of the following value.
const TWO_BYTES: u8 = 251;
const FOUR_BYTES: u8 = 252;
const EIGHT_BYTES: u8 = 253;
const SIXTEEN_BYTES: u8 = 254;

/// Reason why an input cannot be decoded.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct DecodeError(Box<str>);

impl de::Error for DecodeError {
    #[cold]
    #[inline(never)]
    fn custom<T: fmt::Display>(message: T) -> Self {
        Self(message.to_string().into())
    }
}

type Result<T> = std::result::Result<T, DecodeError>;

#[inline]
fn error<T>(message: &str) -> Result<T> {
    Err(de::Error::custom(message))
}

/// Decoder over the remaining bytes.
pub struct Decoder<'de> {
    input: &'de [u8],
    depth: u8,
    /// The tagged fields that no struct has taken yet.
    tagged: Option<Box<Fields<&'de [u8]>>>,
}

impl<'de> Decoder<'de> {
    /// Creates a decoder of this input.
    pub fn new(input: &'de [u8]) -> Self {
        Self { input, depth: 0, tagged: None }
    }

    /// Returns the remaining bytes.
    pub fn rest(&self) -> &'de [u8] {
        self.input
    }

    /// Reads the list that precedes the content of a value.
    pub fn read_tagged_fields(&mut self) -> Result<()> {
        let list = Vec::<(Tag, &[u8])>::deserialize(&mut *self)?;
        if list.is_empty() || !list.is_sorted_by(|one, next| one.0 < next.0) {
            return error("an invalid list of tagged fields");
        }
        self.tagged.get_or_insert_default().values.extend(list);
        Ok(())
    }

    /// Returns the newest data version of the tagged fields that no struct has taken.
    pub fn newest_unused_field(&self) -> Option<u16> {
        Some(self.tagged.as_ref()?.values.last_key_value()?.0.since)
    }

    /// Decodes the next tagged field of a data version.
    fn tagged_field<V: Visitor<'de>>(&mut self, since: u16, visitor: V) -> Result<V::Value> {
        let Some(fields) = &mut self.tagged else { return visitor.visit_none() };
        let tag = fields.next_tag(since);
        let Some(bytes) = fields.values.remove(&tag) else { return visitor.visit_none() };
        version::require(since);
        let mut decoder = super::open(super::VERSION, bytes).map_err(de::Error::custom)?;
        decoder.depth = self.depth;
        let value = decoder.nested(|decoder| visitor.visit_some(decoder))?;
        super::finish(decoder).map(|()| value).map_err(de::Error::custom)
    }

    #[inline]
    fn take(&mut self, length: usize) -> Result<&'de [u8]> {
        let Some((taken, rest)) = self.input.split_at_checked(length) else {
            return error("unexpected end of input");
        };
        self.input = rest;
        Ok(taken)
    }

    #[inline]
    fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let Some((taken, rest)) = self.input.split_first_chunk() else {
            return error("unexpected end of input");
        };
        self.input = rest;
        Ok(*taken)
    }

    #[inline]
    fn byte(&mut self) -> Result<u8> {
        self.array().map(|[byte]| byte)
    }

    fn integer(&mut self) -> Result<u64> {
        match self.byte()? {
            TWO_BYTES => self.array().map(|bytes| u16::from_le_bytes(bytes).into()),
            FOUR_BYTES => self.array().map(|bytes| u32::from_le_bytes(bytes).into()),
            EIGHT_BYTES => self.array().map(u64::from_le_bytes),
            byte if byte < TWO_BYTES => Ok(byte.into()),
            _ => error("integer out of range"),
        }
    }

    fn wide_integer(&mut self) -> Result<u128> {
        if self.input.first() == Some(&SIXTEEN_BYTES) {
            self.byte()?;
            return self.array().map(u128::from_le_bytes);
        }
        self.integer().map(u128::from)
    }

    /// Integer of a smaller type.
    fn narrow<T: TryFrom<u64>>(&mut self) -> Result<T> {
        T::try_from(self.integer()?).or_else(|_| error("integer out of range"))
    }

    /// Integer whose sign is its last bit.
    fn signed<T: TryFrom<i64>>(&mut self) -> Result<T> {
        let value = self.integer()?;
        let value = (value >> 1).cast_signed() ^ -(value & 1).cast_signed();
        T::try_from(value).or_else(|_| error("integer out of range"))
    }

    /// Length of a string or collection. An element takes at least one byte.
    fn length(&mut self) -> Result<usize> {
        let length = self.narrow()?;
        if length > self.input.len() {
            return error("a length exceeds the input");
        }
        Ok(length)
    }

    fn text(&mut self) -> Result<&'de str> {
        let length = self.length()?;
        std::str::from_utf8(self.take(length)?).map_err(de::Error::custom)
    }

    fn character(&mut self) -> Result<char> {
        let width = match self.input.first() {
            Some(0xF0..) => 4,
            Some(0xE0..) => 3,
            Some(0xC0..) => 2,
            _ => 1,
        };
        let text = std::str::from_utf8(self.take(width)?).map_err(de::Error::custom)?;
        text.chars().next().ok_or_else(|| DecodeError("not a character".into()))
    }

    /// Decodes a value that contains others.
    #[inline]
    fn nested<T>(&mut self, decode: impl FnOnce(&mut Self) -> Result<T>) -> Result<T> {
        if self.depth == MAX_DEPTH {
            return error("values are nested too deeply");
        }
        self.depth += 1;
        let decoded = decode(self);
        self.depth -= 1;
        decoded
    }

    #[inline]
    fn elements<V: Visitor<'de>>(&mut self, left: usize, visitor: V) -> Result<V::Value> {
        self.nested(|decoder| visitor.visit_seq(Elements { decoder, left }))
    }
}

/// Methods of `Deserializer` that read a number and pass it to the visitor.
macro_rules! numbers {
    ($($method:ident $visit:ident $read:expr;)*) => {
        $(#[inline] fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
            let read: fn(&mut Decoder<'de>) -> Result<_> = $read;
            visitor.$visit(read(self)?)
        })*
    };
}

impl<'de> Deserializer<'de> for &mut Decoder<'de> {
    type Error = DecodeError;

    numbers! {
        deserialize_u8 visit_u8 Decoder::byte;
        deserialize_u16 visit_u16 Decoder::narrow;
        deserialize_u32 visit_u32 Decoder::narrow;
        deserialize_u64 visit_u64 Decoder::integer;
        deserialize_u128 visit_u128 Decoder::wide_integer;
        deserialize_i8 visit_i8 |decoder| decoder.byte().map(u8::cast_signed);
        deserialize_i16 visit_i16 Decoder::signed;
        deserialize_i32 visit_i32 Decoder::signed;
        deserialize_i64 visit_i64 Decoder::signed;
        deserialize_f32 visit_f32 |decoder| decoder.array().map(f32::from_le_bytes);
        deserialize_f64 visit_f64 |decoder| decoder.array().map(f64::from_le_bytes);
        deserialize_char visit_char Decoder::character;
        deserialize_str visit_borrowed_str Decoder::text;
        deserialize_string visit_borrowed_str Decoder::text;
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.byte()? {
            0 => visitor.visit_bool(false),
            1 => visitor.visit_bool(true),
            _ => error("not a boolean"),
        }
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let length = self.length()?;
        visitor.visit_borrowed_bytes(self.take(length)?)
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_bytes(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        match self.byte()? {
            0 => visitor.visit_none(),
            1 => self.nested(|decoder| visitor.visit_some(decoder)),
            _ => error("neither a value nor none"),
        }
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value> {
        self.nested(|decoder| visitor.visit_newtype_struct(decoder))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let length = self.length()?;
        self.elements(length, visitor)
    }

    #[inline]
    fn deserialize_tuple<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        self.elements(length, visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value> {
        if name == TAGGED_FIELD {
            return self.tagged_field(length as u16, visitor);
        }
        self.elements(length, visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        self.elements(fields.len(), visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        let left = self.length()?;
        self.nested(|decoder| visitor.visit_map(Elements { decoder, left }))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        self.nested(|decoder| visitor.visit_enum(decoder))
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value> {
        error("the format does not describe its values")
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_any(visitor)
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value> {
        self.deserialize_any(visitor)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// Elements of a collection, or fields of a struct.
struct Elements<'a, 'de> {
    decoder: &'a mut Decoder<'de>,
    left: usize,
}

impl<'de> Elements<'_, 'de> {
    #[inline]
    fn next<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>> {
        if self.left == 0 {
            return Ok(None);
        }
        self.left -= 1;
        seed.deserialize(&mut *self.decoder).map(Some)
    }
}

impl<'de> SeqAccess<'de> for Elements<'_, 'de> {
    type Error = DecodeError;

    #[inline]
    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>> {
        self.next(seed)
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.left)
    }
}

impl<'de> MapAccess<'de> for Elements<'_, 'de> {
    type Error = DecodeError;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>> {
        self.next(seed)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value> {
        seed.deserialize(&mut *self.decoder)
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.left)
    }
}

impl<'de> EnumAccess<'de> for &mut Decoder<'de> {
    type Error = DecodeError;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self)> {
        let variant: u32 = self.narrow()?;
        Ok((seed.deserialize(variant.into_deserializer())?, self))
    }
}

impl<'de> VariantAccess<'de> for &mut Decoder<'de> {
    type Error = DecodeError;

    fn unit_variant(self) -> Result<()> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value> {
        self.elements(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value> {
        self.elements(fields.len(), visitor)
    }
}
