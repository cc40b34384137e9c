//! The records whose bytes differ between data versions 2 and 3. Version 1 has the formats of version 2, without its
//! tagged fields.
//!
//! Each type here decodes the old form, and encodes that of version 3:
//!
//! | attribute | field |
//! |---|---|
//! | `deserialize_with = "tagged"` | was a tagged field, and is a plain one now |
//! | `skip_serializing` | was removed |
//! | `skip_deserializing` | was added, and receives its default |

pub mod accounts;
pub mod applications;
pub mod cluster;
pub mod organizations;
pub mod outcomes;

use janua_base::codec::{self, Since};
use janua_base::error::StorageError;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Converts a value by decoding and encoding it.
pub fn recode<T: Serialize + DeserializeOwned>(value: &[u8]) -> Result<Vec<u8>, StorageError> {
    codec::encode(&codec::decode::<T>(value)?)
}

/// Reads a field that data version 2 has added.
fn tagged<'de, T, D>(deserializer: D) -> Result<T, D::Error>
where
    T: Deserialize<'de> + Default,
    D: Deserializer<'de>,
{
    Since::<2>::deserialize(deserializer)
}

/// Writes `None` in place of any value.
fn cleared<T, S: Serializer>(_: &Option<T>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_none()
}
