//! Record in memory, or its absence. The cache and the journal share its bytes.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::sync::Arc;

/// Byte between the key and the value of a record that exists.
const PRESENT: u8 = 1;

/// Key of a record with its value, if it exists. Entries are compared by their keys alone.
#[derive(Clone)]
pub struct Entry {
    /// Number of the tree in the cache.
    pub tree: u32,
    key_length: u32,
    /// The key alone, or followed by `PRESENT` and the value.
    bytes: Arc<[u8]>,
}

impl Entry {
    pub fn new(tree: u32, key: &[u8], value: Option<&[u8]>) -> Self {
        let bytes =
            value.map_or_else(|| key.into(), |value| [key, &[PRESENT], value].concat().into());
        Self { tree, key_length: key.len() as u32, bytes }
    }

    pub fn key(&self) -> &[u8] {
        &self.bytes[..self.key_length as usize]
    }

    pub fn value(&self) -> Option<&[u8]> {
        Self::value_of(self.tail())
    }

    /// Returns the bytes after the key.
    pub fn tail(&self) -> &[u8] {
        &self.bytes[self.key_length as usize..]
    }

    /// Returns the value in the bytes after a key.
    pub fn value_of(tail: &[u8]) -> Option<&[u8]> {
        tail.get(size_of_val(&PRESENT)..)
    }

    /// Returns the size of key and value.
    pub fn bytes(&self) -> usize {
        self.bytes.len()
    }
}

impl Borrow<[u8]> for Entry {
    fn borrow(&self) -> &[u8] {
        self.key()
    }
}

impl Ord for Entry {
    fn cmp(&self, other: &Self) -> Ordering {
        self.key().cmp(other.key())
    }
}

impl PartialOrd for Entry {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Entry {
    fn eq(&self, other: &Self) -> bool {
        self.key() == other.key()
    }
}

impl Eq for Entry {}
