//! Block: consecutive records in one value of the database, under the key of the last one.
//!
//! Decision: sled splits a page at 16 values of any size, and copies a page for each insertion. Most
//! records are small entries of indexes. Blocks reduce the number of pages and of insertions.
//!
//! A record consists of three lengths (LEB128), the rest of its key, and its value. The first length
//! is that of the prefix that it shares with the previous key. A checksum ends the block.

use std::ops::ControlFlow;

use sled::IVec;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// Maximum size of a block with several records, in bytes, apart from its first key and its lengths.
/// sled reads up to 16 blocks to return one.
pub const SIZE: usize = 1024;

/// Length of the checksum.
const CHECKSUM: usize = 8;

/// Block with a valid checksum.
#[derive(Clone)]
pub struct Block {
    last_key: IVec,
    stored: IVec,
}

impl Block {
    /// Verifies a key and a value of the database.
    pub fn open(last_key: IVec, stored: IVec) -> Option<Self> {
        let (content, found) = stored.split_last_chunk()?;
        (*found == checksum(&last_key, content)).then_some(Self { last_key, stored })
    }

    /// Returns the key of the first record.
    pub fn first_key(&self) -> &[u8] {
        let mut rest = &*self.stored;
        let [_, length, _] = [(); 3].map(|()| read_length(&mut rest));
        length.and_then(|length| rest.get(..length)).unwrap_or(&self.last_key)
    }

    /// Returns the key of the last record.
    pub fn last_key(&self) -> &IVec {
        &self.last_key
    }

    /// Returns the value for the database.
    pub fn into_stored(self) -> IVec {
        self.stored
    }

    /// Returns the stored size.
    pub fn bytes(&self) -> usize {
        self.stored.len()
    }

    /// Visits the records in order, until the callback breaks.
    pub fn visit<'a, B>(
        &'a self,
        mut visit: impl FnMut(&[u8], &'a [u8]) -> ControlFlow<B>,
    ) -> ControlFlow<B> {
        let mut rest = &self.stored[..self.stored.len() - CHECKSUM];
        let mut key = Vec::with_capacity(self.last_key.len());
        while let Some(value) = read_record(&mut rest, &mut key) {
            visit(&key, value)?;
        }
        ControlFlow::Continue(())
    }

    /// Visits all records in order.
    pub fn for_each<'a>(&'a self, mut visit: impl FnMut(&[u8], &'a [u8])) {
        _ = self.visit::<()>(|key, value| {
            visit(key, value);
            ControlFlow::Continue(())
        });
    }

    /// Returns a copy with the values that `newer` returns for some keys.
    pub fn with_values<'a>(&'a self, mut newer: impl FnMut(&[u8]) -> Option<&'a [u8]>) -> Self {
        let mut records = Vec::new();
        self.for_each(|key, value| records.push((key.to_vec(), newer(key).unwrap_or(value))));
        let (last_key, stored) = encode(&records);
        Self { last_key, stored }
    }

    /// Returns the value of a record.
    pub fn get(&self, wanted: &[u8]) -> Option<&[u8]> {
        let found = self.visit(|key, value| {
            if key == wanted { ControlFlow::Break(value) } else { ControlFlow::Continue(()) }
        });
        found.break_value()
    }
}

/// Encodes sorted records as blocks of similar size. Returns keys and values for the database.
pub fn pack(records: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)]) -> Vec<(IVec, IVec)> {
    let mut previous = records.first().map_or(&[][..], |(key, _)| key.as_ref());
    let mut sizes = Vec::with_capacity(records.len());
    for (key, value) in records {
        let key = key.as_ref();
        sizes.push(key.len() - shared_length(previous, key) + value.as_ref().len());
        previous = key;
    }
    let total: usize = sizes.iter().sum();
    let average = total.div_ceil(total.div_ceil(SIZE).max(1));
    let (mut blocks, mut first, mut filled) = (Vec::new(), 0, 0);
    for (last, size) in sizes.iter().enumerate() {
        filled += size;
        if filled >= average || sizes.get(last + 1).is_none_or(|next| filled + next > SIZE) {
            blocks.push(encode(&records[first..=last]));
            (first, filled) = (last + 1, 0);
        }
    }
    blocks
}

/// Encodes sorted records as one block.
pub fn encode(records: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)]) -> (IVec, IVec) {
    let (mut stored, mut previous) = (Vec::with_capacity(2 * SIZE), &[][..]);
    for (key, value) in records {
        let (key, value) = (key.as_ref(), value.as_ref());
        let shared = shared_length(previous, key);
        for length in [shared, key.len() - shared, value.len()] {
            write_length(&mut stored, length);
        }
        stored.extend_from_slice(&key[shared..]);
        stored.extend_from_slice(value);
        previous = key;
    }
    stored.extend(checksum(previous, &stored));
    (previous.into(), stored.as_slice().into())
}

/// Returns a checksum that also covers the key, so that a block under a wrong key is detected.
fn checksum(key: &[u8], content: &[u8]) -> [u8; CHECKSUM] {
    xxh3_64_with_seed(content, xxh3_64(key)).to_le_bytes()
}

fn shared_length(one: &[u8], other: &[u8]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

/// Replaces the previous key by the next one, and returns its value.
fn read_record<'a>(rest: &mut &'a [u8], key: &mut Vec<u8>) -> Option<&'a [u8]> {
    let (shared, own, value) = (read_length(rest)?, read_length(rest)?, read_length(rest)?);
    key.truncate(shared);
    key.extend_from_slice(rest.split_off(..own)?);
    rest.split_off(..value)
}

fn write_length(stored: &mut Vec<u8>, mut length: usize) {
    while length >= 0x80 {
        stored.push(length as u8 | 0x80);
        length >>= 7;
    }
    stored.push(length as u8);
}

fn read_length(rest: &mut &[u8]) -> Option<usize> {
    let (mut length, mut shift) = (0, 0);
    loop {
        let byte = *rest.split_off_first()?;
        length |= usize::from(byte & 0x7f).checked_shl(shift)?;
        if byte < 0x80 {
            return Some(length);
        }
        shift += 7;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn records(sizes: impl IntoIterator<Item = usize>) -> Vec<(Vec<u8>, Vec<u8>)> {
        let record = |(number, size)| (format!("index/{number:05}").into_bytes(), vec![7; size]);
        sizes.into_iter().enumerate().map(record).collect()
    }

    #[test]
    fn blocks_contain_records_of_any_size() {
        let records = records([0, 0, 1, 127, 128, SIZE, 0, 16_383, 16_384, 3_000_000, 5]);
        let mut found = Vec::new();
        for (key, stored) in pack(&records) {
            let block = Block::open(key, stored).expect("a valid block");
            block.for_each(|key, value| found.push((key.to_vec(), value.to_vec())));
            let (key, value) = found.last().expect("a record");
            assert_eq!(block.last_key(), key);
            assert!(block.get(block.first_key()).is_some());
            assert_eq!(block.get(key), Some(value.as_slice()));
            assert_eq!(block.get(b"index/"), None);
        }
        assert!(found == records);
    }

    #[test]
    fn small_records_share_a_block_and_a_large_one_has_its_own() {
        assert_eq!(pack(&records([])).len(), 0);
        assert_eq!(pack(&records([8; 1000])).len(), 9);
        assert_eq!(pack(&records([8, 8, 2 * SIZE, 8, 8])).len(), 3);
    }

    #[test]
    fn any_damage_of_a_block_is_detected() {
        let (key, stored) = encode(&records([3, 4]));
        assert!(Block::open("another key".into(), stored.clone()).is_none());
        for position in 0..stored.len() {
            let mut changed = stored.to_vec();
            changed[position] ^= 1;
            assert!(Block::open(key.clone(), changed.into()).is_none());
            assert!(Block::open(key.clone(), stored[..position].into()).is_none());
        }
    }
}
