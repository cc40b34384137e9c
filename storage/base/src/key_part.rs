//! Values in the keys of records. Numbers are big-endian, so that keys sort like their values.

use crate::ids::TenantNumber;
use crate::secret::SecretHash;
use crate::timestamp::Timestamp;

/// A value in a key.
pub trait KeyPart {
    /// Appends the bytes of the value, which sort like it.
    fn append(&self, key: &mut Vec<u8>);
}

impl KeyPart for () {
    fn append(&self, _: &mut Vec<u8>) {}
}

impl KeyPart for &[u8] {
    fn append(&self, key: &mut Vec<u8>) {
        key.extend_from_slice(self);
    }
}

impl<const N: usize> KeyPart for [u8; N] {
    fn append(&self, key: &mut Vec<u8>) {
        key.extend_from_slice(self);
    }
}

/// Only as the last part of a key: the text has no end mark.
impl KeyPart for &str {
    fn append(&self, key: &mut Vec<u8>) {
        key.extend_from_slice(self.as_bytes());
    }
}

impl KeyPart for SecretHash {
    fn append(&self, key: &mut Vec<u8>) {
        key.extend_from_slice(&self.0);
    }
}

impl KeyPart for TenantNumber {
    fn append(&self, key: &mut Vec<u8>) {
        self.0.append(key);
    }
}

impl KeyPart for Timestamp {
    fn append(&self, key: &mut Vec<u8>) {
        self.unix_ms().append(key);
    }
}

impl KeyPart for bool {
    fn append(&self, key: &mut Vec<u8>) {
        key.push(u8::from(*self));
    }
}

macro_rules! numbers {
    ($($number:ty)*) => {$(
        impl KeyPart for $number {
            fn append(&self, key: &mut Vec<u8>) {
                key.extend_from_slice(&self.to_be_bytes());
            }
        }
    )*};
}

numbers! { u8 u32 u64 }

impl<T: KeyPart> KeyPart for Option<T> {
    fn append(&self, key: &mut Vec<u8>) {
        self.is_some().append(key);
        if let Some(part) = self {
            part.append(key);
        }
    }
}

impl<A: KeyPart, B: KeyPart> KeyPart for (A, B) {
    fn append(&self, key: &mut Vec<u8>) {
        self.0.append(key);
        self.1.append(key);
    }
}
