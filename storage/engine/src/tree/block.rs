//! Block: consecutive records in one value of the database, under the key of the last one.
//!
//! Decision: sled splits a page at 16 values of any size, and copies a page for each insertion. Most
//! records are small entries of indexes. Blocks reduce the number of pages and of insertions.
//!
//! A record consists of three lengths (LEB128), the rest of its key, and its value. The first length
//! is that of the prefix that it shares with the previous key. A checksum ends the block.
//!
//! A block of events is larger, and has its records in a compressed frame before the checksum. Its first byte
//! distinguishes it: the first record of a block shares no prefix, so any other block starts with 0.

use std::ops::ControlFlow;

use sled::IVec;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use crate::compression;

/// Maximum size of a block with several records, in bytes, apart from its first key and its lengths.
/// sled reads up to 16 blocks to return one.
pub const SIZE: usize = 1024;

/// Size of its keys and values at which a block of events ends.
const EVENTS_SIZE: usize = 8 * 1024;

/// Length of the checksum.
const CHECKSUM: usize = 8;

/// Block with a valid checksum.
#[derive(Clone)]
pub struct Block {
    last_key: IVec,
    /// The encoded records.
    content: IVec,
    /// Number of bytes that compression has saved in the database.
    saved_bytes: u64,
}

impl Block {
    /// Verifies a key and a value of the database.
    pub fn open(last_key: IVec, stored: IVec) -> Option<Self> {
        let (body, found) = stored.split_last_chunk()?;
        if *found != checksum(&last_key, body) {
            return None;
        }
        let content = if body.starts_with(&compression::MAGIC) {
            compression::decompress(body)?.as_slice().into()
        } else {
            stored.subslice(0, body.len())
        };
        let saved_bytes = content.len().saturating_sub(body.len()) as u64;
        Some(Self { last_key, content, saved_bytes })
    }

    /// Returns the key of the first record.
    pub fn first_key(&self) -> &[u8] {
        let mut rest = &*self.content;
        let [_, length, _] = [(); 3].map(|()| read_length(&mut rest));
        length.and_then(|length| rest.get(..length)).unwrap_or(&self.last_key)
    }

    /// Returns the key of the last record.
    pub fn last_key(&self) -> &IVec {
        &self.last_key
    }

    /// Returns the value for another database. It is compressed if the block was.
    pub fn to_stored(&self) -> IVec {
        let frame = if self.saved_bytes > 0 { smaller_frame(&self.content) } else { None };
        with_checksum(&self.last_key, frame.unwrap_or_else(|| self.content.to_vec()))
    }

    /// Returns the size without compression.
    pub fn bytes(&self) -> usize {
        self.content.len() + CHECKSUM
    }

    /// Returns the number of bytes that compression has saved in the database.
    pub fn saved_bytes(&self) -> u64 {
        self.saved_bytes
    }

    /// Visits the records in order, until the callback breaks.
    pub fn visit<'a, B>(
        &'a self,
        mut visit: impl FnMut(&[u8], &'a [u8]) -> ControlFlow<B>,
    ) -> ControlFlow<B> {
        let mut rest = &*self.content;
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
        let (last_key, content) = encode_records(&records);
        Self { last_key, content: content.as_slice().into(), saved_bytes: self.saved_bytes }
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
    let mut blocks = Vec::new();
    let mut first = 0;
    let mut filled = 0;
    for (last, size) in sizes.iter().enumerate() {
        filled += size;
        if filled >= average || sizes.get(last + 1).is_none_or(|next| filled + next > SIZE) {
            blocks.push(encode(&records[first..=last]));
            (first, filled) = (last + 1, 0);
        }
    }
    blocks
}

/// Keys and values for the database.
#[derive(Default)]
pub struct Packed {
    pub blocks: Vec<(IVec, IVec)>,
    /// Number of bytes that compression has saved.
    pub saved_bytes: u64,
}

/// Like [`pack`], but compresses the events.
///
/// Decision: the last block of events also takes the next record. A new key goes to the block of the next greater one,
/// so later events fill that block. Otherwise each batch would start a small block, which hardly compresses.
pub fn pack_with_events(
    mut records: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)],
    is_event: impl Fn(&[u8]) -> bool,
) -> Packed {
    let mut packed = Packed::default();
    loop {
        let first_event = records.iter().position(|(key, _)| is_event(key.as_ref()));
        let (others, rest) = records.split_at(first_event.unwrap_or(records.len()));
        packed.blocks.extend(pack(others));
        if rest.is_empty() {
            return packed;
        }
        let mut filled = 0;
        let last = rest.iter().position(|(key, value)| {
            filled += key.as_ref().len() + value.as_ref().len();
            filled >= EVENTS_SIZE || !is_event(key.as_ref())
        });
        let (events, rest) = rest.split_at(last.map_or(rest.len(), |last| last + 1));
        let (key, content) = encode_records(events);
        let length = content.len();
        let body = smaller_frame(&content).unwrap_or(content);
        packed.saved_bytes += (length - body.len()) as u64;
        let stored = with_checksum(&key, body);
        packed.blocks.push((key, stored));
        records = rest;
    }
}

/// Compresses the content of a block, if that is possible and saves space.
fn smaller_frame(content: &[u8]) -> Option<Vec<u8>> {
    compression::compress(content).ok().filter(|frame| frame.len() < content.len())
}

/// Encodes sorted records as one block.
pub fn encode(records: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)]) -> (IVec, IVec) {
    let (key, content) = encode_records(records);
    let stored = with_checksum(&key, content);
    (key, stored)
}

/// Returns the key and the content of a block.
fn encode_records(records: &[(impl AsRef<[u8]>, impl AsRef<[u8]>)]) -> (IVec, Vec<u8>) {
    let mut stored = Vec::with_capacity(2 * SIZE);
    let mut previous = &[][..];
    for (key, value) in records {
        let key = key.as_ref();
        let value = value.as_ref();
        let shared = shared_length(previous, key);
        for length in [shared, key.len() - shared, value.len()] {
            write_length(&mut stored, length);
        }
        stored.extend_from_slice(&key[shared..]);
        stored.extend_from_slice(value);
        previous = key;
    }
    (previous.into(), stored)
}

/// Appends the checksum to the content of a block, or to its frame.
fn with_checksum(key: &[u8], mut body: Vec<u8>) -> IVec {
    body.extend(checksum(key, &body));
    body.as_slice().into()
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
    let shared = read_length(rest)?;
    let own = read_length(rest)?;
    let value = read_length(rest)?;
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
    let mut length = 0;
    let mut shift = 0;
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
        let compressed = pack_with_events(&records([300, 400]), |_| true).blocks.remove(0);
        assert!(compressed.1.starts_with(&compression::MAGIC));
        for (key, stored) in [encode(&records([3, 4])), compressed] {
            assert!(Block::open("another key".into(), stored.clone()).is_none());
            for position in 0..stored.len() {
                let mut changed = stored.to_vec();
                changed[position] ^= 1;
                assert!(Block::open(key.clone(), changed.into()).is_none());
                assert!(Block::open(key.clone(), stored[..position].into()).is_none());
            }
        }
    }

    #[test]
    fn only_events_that_fit_into_a_frame_are_compressed() {
        let records = records([500, 500, 500, 500, 500, 2 * compression::MAX_CONTENT, 500]);
        let is_event = |key: &[u8]| matches!(key.last(), Some(b'1' | b'2' | b'5'));
        let Packed { blocks, saved_bytes } = pack_with_events(&records, is_event);
        let mut found = Vec::new();
        let mut saved = Vec::new();
        for (key, stored) in blocks {
            let block = Block::open(key, stored.clone()).expect("a valid block");
            assert!(block.to_stored() == stored);
            block.for_each(|key, value| found.push((key.to_vec(), value.to_vec())));
            saved.push(block.saved_bytes());
        }
        assert!(found == records && saved_bytes > 1_000);
        assert_eq!(saved, [0, saved_bytes, 0, 0, 0]);
    }
}
