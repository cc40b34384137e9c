//! Samples of any type that can be decoded: a deserializer that makes up its input. All fields have different
//! values, and each variant of each enum occurs. Each data version has its own samples, without newer tagged fields.

use serde::de::value::{Error, U32Deserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, EnumAccess, IntoDeserializer, MapAccess,
    SeqAccess, VariantAccess, Visitor,
};

use crate::codec::tagged::TAGGED_FIELD;
use crate::error::StorageError;
use crate::version::OLDEST;

/// The samples of a type, encoded.
pub fn samples<T: DeserializeOwned>(
    encode: impl Fn(&T) -> Result<Vec<u8>, StorageError>,
) -> Vec<Vec<u8>> {
    let mut samples = Vec::new();
    visit_samples(|value: T, _| {
        let encoded = encode(&value).expect("an encoded sample");
        if !samples.contains(&encoded) {
            samples.push(encoded);
        }
    });
    samples
}

/// The largest number of encrypted values in a sample of a type.
pub fn encrypted_values<T: DeserializeOwned>() -> usize {
    let mut max = 0;
    visit_samples(|_: T, count| max = count.max(max));
    max
}

/// Visits each sample, with the number of its encrypted values.
fn visit_samples<T: DeserializeOwned>(mut visit: impl FnMut(T, usize)) {
    let mut version = OLDEST;
    let mut newest = OLDEST;
    while version <= newest {
        let mut round = 0;
        let mut rounds = 1;
        while round < rounds {
            let mut sampler = Sampler {
                choice: round,
                combinations: 1,
                rounds: 1,
                values: 0,
                encrypted_values: 0,
                step: 1,
                version,
                newest,
            };
            let value = T::deserialize(&mut sampler).expect("a sample");
            visit(value, sampler.encrypted_values);
            rounds = rounds.max(sampler.rounds);
            newest = sampler.newest;
            round += 1;
        }
        version += 1;
    }
}

struct Sampler {
    /// Selects the variants of the enums on the way to the present value.
    choice: usize,
    /// The number of combinations of these variants.
    combinations: usize,
    /// The largest such number so far.
    rounds: usize,
    /// The number of values so far.
    values: u8,
    encrypted_values: usize,
    /// The difference between two successive values.
    step: u8,
    /// The data version of the sample.
    version: u16,
    /// The newest data version of the tagged fields so far.
    newest: u16,
}

impl Sampler {
    fn next(&mut self) -> u8 {
        self.values = self.values.wrapping_add(self.step);
        self.values
    }
}

macro_rules! numbers {
    ($($method:ident $visit:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.$visit(self.next().into())
        }
    )*};
}

macro_rules! texts {
    ($($method:ident)*) => {$(
        /// Every type with a text form accepts this value.
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            visitor.visit_string(format!("{}/min", self.next()))
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Sampler {
    type Error = Error;

    numbers! {
        deserialize_u8 visit_u8
        deserialize_u16 visit_u16
        deserialize_u32 visit_u32
        deserialize_u64 visit_u64
        deserialize_u128 visit_u128
        deserialize_i16 visit_i16
        deserialize_i32 visit_i32
        deserialize_i64 visit_i64
        deserialize_f32 visit_f32
        deserialize_f64 visit_f64
    }

    texts! { deserialize_str deserialize_string }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_bool(true)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_some(self)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_seq(Items { sampler: self, left: 1 })
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_seq(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_map(Items { sampler: self, left: 1 })
    }

    fn deserialize_tuple<V: Visitor<'de>>(
        self,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_seq(Items { sampler: self, left: length })
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        length: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        if name == TAGGED_FIELD {
            let since = length as u16;
            self.newest = self.newest.max(since);
            return if since <= self.version {
                visitor.visit_some(self)
            } else {
                visitor.visit_none()
            };
        }
        self.deserialize_tuple(length, visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.encrypted_values += usize::from(name == "Encrypted");
        // OpenRaft rejects a membership whose voter is not among its nodes, so both receive the same id.
        let step = if name == "Membership" { 0 } else { self.step };
        let outer = std::mem::replace(&mut self.step, step);
        let value = self.deserialize_tuple(fields.len(), visitor);
        self.step = outer;
        value
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let choice = self.choice;
        let combinations = self.combinations;
        self.choice = choice / variants.len();
        self.combinations = combinations * variants.len();
        self.rounds = self.rounds.max(self.combinations);
        let index = (choice % variants.len()) as u32;
        let value = visitor.visit_enum(Variant { sampler: self, index })?;
        (self.choice, self.combinations) = (choice, combinations);
        Ok(value)
    }

    serde::forward_to_deserialize_any! {
        i8 i128 char byte_buf identifier ignored_any
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(serde::de::Error::custom("a type of which there are no samples"))
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

struct Items<'a> {
    sampler: &'a mut Sampler,
    left: usize,
}

impl<'de> SeqAccess<'de> for Items<'_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, Error> {
        let Some(left) = self.left.checked_sub(1) else { return Ok(None) };
        self.left = left;
        seed.deserialize(&mut *self.sampler).map(Some)
    }
}

impl<'de> MapAccess<'de> for Items<'_> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, Error> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(&mut *self.sampler)
    }
}

struct Variant<'a> {
    sampler: &'a mut Sampler,
    index: u32,
}

impl<'de> EnumAccess<'de> for Variant<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Error> {
        let index: U32Deserializer<Error> = self.index.into_deserializer();
        Ok((seed.deserialize(index)?, self))
    }
}

impl<'de> VariantAccess<'de> for Variant<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        Ok(())
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(self.sampler)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.sampler.deserialize_tuple(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.sampler.deserialize_tuple(fields.len(), visitor)
    }
}
