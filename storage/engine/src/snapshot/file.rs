//! Format of a snapshot file: magic and version, a head, the records in key order, an end mark, the
//! number of records, and a checksum.

use std::io;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::Xxh3;

use crate::files::DiskFile;
use crate::raft::{LogId, Membership, SnapshotMeta};
use crate::threads::give_way;
use crate::tree::{Meta, Record};

const MAGIC: &[u8; 8] = b"JANUASNP";
const VERSION: u32 = 1;
/// End mark in place of a key's length.
const END: u32 = u32::MAX;
/// Number of bytes read or written at once.
const BLOCK: usize = 256 * 1024;
/// Number of records returned at once, and the size at which such a run ends earlier.
const RUN: usize = 4_096;
const RUN_BYTES: usize = 1024 * 1024;
/// Maximum length of a key, value or head; a greater length means damage.
const MAX_LENGTH: u32 = 64 * 1024 * 1024;

/// Head of a snapshot.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Head {
    pub shard: ShardId,
    /// Last entry that is applied in the records.
    pub last_applied: Option<LogId>,
    /// Members of the group at that entry.
    pub membership: Membership,
    /// Sum over the records.
    pub digest: u128,
}

impl From<Head> for SnapshotMeta {
    fn from(head: Head) -> Self {
        Self { last_log_id: head.last_applied, last_membership: head.membership }
    }
}

/// Writer of a snapshot.
pub struct Writer<'a> {
    file: &'a dyn DiskFile,
    at: u64,
    buffer: Vec<u8>,
    sum: Xxh3,
    count: u64,
}

impl<'a> Writer<'a> {
    /// Creates a writer for an empty file.
    pub fn new(file: &'a dyn DiskFile) -> Self {
        let buffer = Vec::with_capacity(BLOCK + 4096);
        Self { file, at: 0, buffer, sum: Xxh3::new(), count: 0 }
    }

    /// Writes the head.
    pub fn head(&mut self, shard: ShardId, meta: &Meta) -> Result<(), StorageError> {
        let head = codec::encode(&Head {
            shard,
            last_applied: meta.last_applied,
            membership: meta.membership.clone(),
            digest: meta.digest.0,
        })?;
        self.buffer.extend_from_slice(MAGIC);
        self.buffer.extend_from_slice(&VERSION.to_be_bytes());
        self.buffer.extend_from_slice(&(head.len() as u32).to_be_bytes());
        self.buffer.extend_from_slice(&head);
        Ok(())
    }

    /// Writes further records.
    pub fn records(&mut self, records: &[Record]) -> Result<(), StorageError> {
        for (key, value) in records {
            self.buffer.extend_from_slice(&(key.len() as u32).to_be_bytes());
            self.buffer.extend_from_slice(&(value.len() as u32).to_be_bytes());
            self.buffer.extend_from_slice(key);
            self.buffer.extend_from_slice(value);
            if self.buffer.len() >= BLOCK {
                self.flush()?;
            }
        }
        self.count += records.len() as u64;
        Ok(())
    }

    /// Writes the end.
    pub fn finish(mut self) -> Result<(), StorageError> {
        self.buffer.extend_from_slice(&END.to_be_bytes());
        self.buffer.extend_from_slice(&self.count.to_be_bytes());
        self.flush()?;
        self.file.write_at(self.at, &self.sum.digest().to_be_bytes())?;
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.write_at(self.at, &self.buffer)?;
        self.sum.update(&self.buffer);
        self.at += self.buffer.len() as u64;
        self.buffer.clear();
        Ok(())
    }
}

/// Reader of a snapshot. Its records are verified only once the end has been reached.
pub struct Reader<'a> {
    /// Head of the snapshot.
    pub head: Head,
    source: Source<'a>,
    count: u64,
    ended: bool,
}

impl<'a> Reader<'a> {
    /// Opens a snapshot and reads its head.
    pub fn open(file: &'a dyn DiskFile, shard: ShardId) -> Result<Self, StorageError> {
        let mut source = Source { file, at: 0, buffer: Vec::new(), used: 0, sum: Xxh3::new() };
        if source.take(MAGIC.len())? != MAGIC.as_slice() {
            return Err(damaged("it is not a snapshot"));
        }
        let version = source.number()?;
        if version > VERSION {
            return Err(StorageError::Newer { what: "a snapshot", found: version, known: VERSION });
        }
        let length = source.length()?;
        let head: Head = codec::decode(source.take(length)?)?;
        if head.shard != shard {
            return Err(damaged("it belongs to another shard"));
        }
        Ok(Self { head, source, count: 0, ended: false })
    }

    /// Returns the next records. An empty result means that the end was reached and the checksum
    /// matches.
    pub fn next_run(&mut self) -> Result<Vec<Record>, StorageError> {
        let mut records = Vec::with_capacity(RUN);
        self.visit_run(|key, value| {
            records.push((key.to_vec(), value.to_vec()));
            give_way();
        })?;
        Ok(records)
    }

    /// Visits the next records without copying them. Returns false if the end was reached before them, and the
    /// checksum matches.
    pub fn visit_run(&mut self, mut visit: impl FnMut(&[u8], &[u8])) -> Result<bool, StorageError> {
        let (first, mut bytes) = (self.count, 0);
        while !self.ended && self.count - first < RUN as u64 && bytes < RUN_BYTES {
            let key = self.source.number()?;
            if key == END {
                self.end()?;
                break;
            }
            let key = bounded(key)?;
            let value = self.source.length()?;
            let (key, value) = self.source.take(key + value)?.split_at(key);
            visit(key, value);
            bytes += key.len() + value.len();
            self.count += 1;
        }
        Ok(self.count > first)
    }

    fn end(&mut self) -> Result<(), StorageError> {
        let count = self.source.wide()?;
        self.source.settle();
        let sum = self.source.sum.digest();
        if self.source.wide()? != sum || count != self.count {
            return Err(damaged("it does not match its checksum"));
        }
        self.ended = true;
        Ok(())
    }
}

struct Source<'a> {
    file: &'a dyn DiskFile,
    at: u64,
    buffer: Vec<u8>,
    used: usize,
    sum: Xxh3,
}

impl Source<'_> {
    /// Returns the next bytes, which the checksum then includes.
    fn take(&mut self, length: usize) -> Result<&[u8], StorageError> {
        if self.buffer.len() - self.used < length {
            self.fill(length)?;
        }
        let start = self.used;
        self.used += length;
        Ok(&self.buffer[start..self.used])
    }

    fn fill(&mut self, length: usize) -> Result<(), StorageError> {
        self.settle();
        let kept = self.buffer.len();
        let left = self.file.size()?.saturating_sub(self.at) as usize;
        self.buffer.resize(kept + length.max(BLOCK).min(left), 0);
        let read = self.file.read_at(self.at, &mut self.buffer[kept..])?;
        self.at += read as u64;
        self.buffer.truncate(kept + read);
        if self.buffer.len() < length { Err(damaged("it is cut short")) } else { Ok(()) }
    }

    /// Adds the used bytes to the checksum and drops them from the buffer.
    fn settle(&mut self) {
        self.sum.update(&self.buffer[..self.used]);
        self.buffer.drain(..self.used);
        self.used = 0;
    }

    fn number(&mut self) -> Result<u32, StorageError> {
        let bytes = self.take(4)?;
        Ok(bytes.iter().fold(0, |number, byte| (number << 8) | u32::from(*byte)))
    }

    fn length(&mut self) -> Result<usize, StorageError> {
        bounded(self.number()?)
    }

    fn wide(&mut self) -> Result<u64, StorageError> {
        Ok(u64::from(self.number()?) << 32 | u64::from(self.number()?))
    }
}

fn bounded(length: u32) -> Result<usize, StorageError> {
    if length > MAX_LENGTH {
        Err(damaged("it contains an excessive length"))
    } else {
        Ok(length as usize)
    }
}

fn damaged(what: &str) -> StorageError {
    StorageError::Damaged(format!("snapshot: {what}"))
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn the_head_is_read_and_written_alike() {
        let formats = [("head", Format::of_value::<Head>())];
        golden::check("golden/snapshot.txt", &formats);
    }
}
