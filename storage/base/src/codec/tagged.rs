//! Tagged fields: the fields that a type gains after its release.
//!
//! ```text
//! #[serde(with = "Since::<4>")]
//! pub job_title: Option<String>,
//! ```
//!
//! A tagged field takes no byte in its struct. The encoded value lists all its tagged fields before
//! its content, sorted by [`Tag`]. The list omits fields with their default, and an empty list is absent.
//!
//! Invariant: while its new fields have their defaults, a value has the same bytes in every release.
//! Otherwise old and new nodes would write different records for the same log entry during an upgrade, and
//! their digests would differ.
//!
//! Decision: the list belongs to the whole value, and not to each struct. Any struct or variant
//! can therefore gain a field, without a placeholder that was reserved before its release.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;

use serde::de::Visitor;
use serde::{Deserialize, Deserializer, Serialize, Serializer, ser};

use crate::version;

/// The name under which a tagged field requests its value from a deserializer. Serde has no method
/// for such fields, so the request is for a tuple struct whose length is the data version.
pub(crate) const TAGGED_FIELD: &str = "$tagged";

/// Identifies a tagged field within one value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Tag {
    /// The data version that introduced the field.
    pub since: u16,
    /// Position among the value's fields of that version, from 1, including those with their default.
    position: u32,
}

/// The tagged fields of the value that is being encoded or decoded.
#[derive(Default)]
pub(super) struct Fields<V> {
    pub values: BTreeMap<Tag, V>,
    /// The last position for each data version.
    positions: BTreeMap<u16, u32>,
}

impl<V> Fields<V> {
    /// Returns the tag of the next field of a data version.
    pub fn next_tag(&mut self, since: u16) -> Tag {
        let position = self.positions.entry(since).or_default();
        *position += 1;
        Tag { since, position: *position }
    }
}

thread_local! {
    /// The fields that the running `encode` has met. Serde passes no state to a `serialize` function.
    pub(super) static ENCODED: Cell<Option<Box<Fields<Vec<u8>>>>> = const { Cell::new(None) };
}

/// Marks a field that this data version introduced, as `#[serde(with = "Since::<4>")]`.
/// In JSON, it is an ordinary field; add `default` if it may be absent there.
pub struct Since<const VERSION: u16>;

impl<const VERSION: u16> Since<VERSION> {
    /// Adds the field to the list of its value, unless it has its default.
    pub fn serialize<T, S>(value: &T, serializer: S) -> Result<S::Ok, S::Error>
    where
        T: Serialize + Default + PartialEq,
        S: Serializer,
    {
        if serializer.is_human_readable() {
            return value.serialize(serializer);
        }
        let mut fields = ENCODED.take().unwrap_or_default();
        let tag = fields.next_tag(VERSION);
        if *value != T::default() {
            version::require(VERSION);
            fields.values.insert(tag, super::encode(value).map_err(ser::Error::custom)?);
        }
        ENCODED.set(Some(fields));
        serializer.serialize_unit()
    }

    /// Takes the field from the list of its value, or returns its default.
    pub fn deserialize<'de, T, D>(deserializer: D) -> Result<T, D::Error>
    where
        T: Deserialize<'de> + Default,
        D: Deserializer<'de>,
    {
        if deserializer.is_human_readable() {
            return T::deserialize(deserializer);
        }
        deserializer.deserialize_tuple_struct(TAGGED_FIELD, VERSION.into(), OrDefault(PhantomData))
    }
}

struct OrDefault<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de> + Default> Visitor<'de> for OrDefault<T> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a tagged field")
    }

    fn visit_none<E>(self) -> Result<T, E> {
        Ok(T::default())
    }

    fn visit_some<D: Deserializer<'de>>(self, deserializer: D) -> Result<T, D::Error> {
        T::deserialize(deserializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{decode, decode_front, encode};
    use crate::error::StorageError;
    use crate::golden::sampler::samples;
    use crate::version::{NEWEST, OLDEST, required_by};

    const NEXT: u16 = NEWEST + 1;
    const LAST: u16 = NEWEST + 2;

    /// One type in three releases.
    #[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
    struct First {
        id: u8,
    }

    #[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Second {
        id: u8,
        #[serde(with = "Since::<NEXT>")]
        size: u8,
    }

    #[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
    struct Third {
        #[serde(with = "Since::<LAST>")]
        parts: Vec<Second>,
        id: u8,
        #[serde(with = "Since::<NEXT>")]
        size: u8,
    }

    fn third(size: u8) -> Third {
        Third { parts: Vec::new(), id: 7, size }
    }

    #[test]
    fn a_field_with_its_default_changes_no_byte() {
        let first = encode(&[First { id: 7 }, First { id: 7 }]).unwrap();
        assert_eq!(required_by(|| encode(&[third(0), third(0)]).unwrap()), (first.clone(), OLDEST));
        assert_eq!(decode::<[Third; 2]>(&first).unwrap(), [third(0), third(0)]);

        let second = encode(&[Second { id: 7, size: 0 }, Second { id: 7, size: 9 }]).unwrap();
        assert_eq!(second, [0x81, 1, NEXT as u8, 2, 2, 1, 9, 7, 7]);
        assert_eq!(required_by(|| encode(&[third(0), third(9)]).unwrap()), (second.clone(), NEXT));
        assert_eq!(required_by(|| decode(&second).unwrap()), ([third(0), third(9)], NEXT));
    }

    #[test]
    fn a_tagged_field_may_contain_tagged_fields() {
        let parts = vec![Second { id: 1, size: 0 }, Second { id: 2, size: 3 }];
        let value = [third(4), Third { parts, ..third(5) }];
        let (bytes, required) = required_by(|| encode(&value).unwrap());
        assert_eq!((decode(&bytes).unwrap(), required), (value, LAST));
    }

    #[test]
    fn an_older_program_rejects_a_newer_field_and_can_still_answer() {
        let bytes = encode(&third(9)).unwrap();
        let error = decode::<First>(&bytes).unwrap_err();
        assert!(matches!(error, StorageError::Newer { found, .. } if found == u32::from(NEXT)));
        assert_eq!(decode_front::<u8>(&bytes), Some(7));
    }

    #[test]
    fn an_invalid_list_is_rejected() {
        let next = NEXT as u8;
        assert!(decode::<Second>(&[0x81, 1, next, 1, 2, 1, 9, 7]).is_ok());
        for (problem, bytes) in [
            ("empty", &[0x81, 0, 7][..]),
            ("repeated tag", &[0x81, 2, next, 1, 2, 1, 9, next, 1, 2, 1, 8, 7]),
            ("no such field", &[0x81, 1, next, 2, 2, 1, 9, 7]),
            ("bytes left over", &[0x81, 1, next, 1, 3, 1, 9, 9, 7]),
            ("unknown version", &[0x81, 1, next, 1, 2, 2, 9, 7]),
            ("truncated", &[0x81, 1, next, 1, 9, 1]),
        ] {
            assert!(decode::<Second>(bytes).is_err(), "{problem}");
        }
    }

    #[test]
    fn tagged_fields_count_for_the_limit_of_nesting() {
        #[derive(Default, PartialEq, Serialize, Deserialize)]
        struct Chain(#[serde(with = "Since::<NEXT>")] Option<Box<Chain>>);
        let chain = |length| (0..length).fold(Chain(None), |rest, _| Chain(Some(rest.into())));
        assert!(decode::<Chain>(&encode(&chain(5)).unwrap()).is_ok());
        assert!(decode::<Chain>(&encode(&chain(100)).unwrap()).is_err());
    }

    #[test]
    fn each_release_adds_a_sample_and_keeps_the_earlier_ones() {
        let first = samples::<First>(encode);
        let second = samples::<Second>(encode);
        let third = samples::<Third>(encode);
        assert_eq!((first.len(), second.len(), third.len()), (1, 2, 3));
        assert!(second.starts_with(&first) && third.starts_with(&second));
    }
}
