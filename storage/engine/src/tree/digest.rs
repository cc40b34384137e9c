//! Digest of a tree. The sum of the hashes of all records is stored with `last_applied`, so missing
//! or outdated records are detected.

use xxhash_rust::xxh3::{xxh3_64, xxh3_128_with_seed};

/// Returns the hash of a record.
pub fn hash(key: &[u8], value: &[u8]) -> u128 {
    xxh3_128_with_seed(value, xxh3_64(key))
}

/// Sum over a set of records, independent of their order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Digest(pub u128);

impl Digest {
    /// Adds a record.
    pub fn add(&mut self, hash: u128) {
        self.0 = self.0.wrapping_add(hash);
    }

    /// Removes a record.
    pub fn remove(&mut self, hash: u128) {
        self.0 = self.0.wrapping_sub(hash);
    }
}
