//! Format of a snapshot file: magic and version, a head, the records in key order, an end mark, the
//! number of records, and a checksum.
//!
//! Everything behind the head is divided into compressed frames. Each has its length and its own checksum before it.

use std::io;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::{Xxh3, xxh3_64_with_seed};

use crate::compression;
use crate::files::DiskFile;
use crate::raft::{LogId, Membership, SnapshotMeta};
use crate::threads::give_way;
use crate::tree::{Meta, Record};

const MAGIC: &[u8; 8] = b"JANUASNP";
const VERSION: u32 = 2;
/// Maximum length of a frame. Content that does not compress grows a little.
const MAX_FRAME: usize = 2 * compression::MAX_CONTENT;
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
    /// True if the next bytes go into frames.
    has_frames: bool,
}

impl<'a> Writer<'a> {
    /// Creates a writer for an empty file.
    pub fn new(file: &'a dyn DiskFile) -> Self {
        let buffer = Vec::with_capacity(BLOCK + 4096);
        Self { file, at: 0, buffer, sum: Xxh3::new(), count: 0, has_frames: false }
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
        self.flush()?;
        self.has_frames = true;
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
        self.buffer.extend_from_slice(&self.sum.digest().to_be_bytes());
        Ok(self.flush()?)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.sum.update(&self.buffer);
        if self.has_frames {
            self.buffer = to_frames(&self.buffer, self.at)?;
        }
        self.file.write_at(self.at, &self.buffer)?;
        self.at += self.buffer.len() as u64;
        self.buffer.clear();
        Ok(())
    }
}

/// Compresses content for a position in the file. The checksum of a frame also covers its position.
fn to_frames(content: &[u8], at: u64) -> io::Result<Vec<u8>> {
    let mut frames = Vec::with_capacity(BLOCK + 4096);
    for chunk in content.chunks(compression::MAX_CONTENT) {
        let frame = compression::compress(chunk)?;
        let checksum = xxh3_64_with_seed(&frame, at + frames.len() as u64);
        frames.extend_from_slice(&(frame.len() as u32).to_be_bytes());
        frames.extend_from_slice(&checksum.to_be_bytes());
        frames.extend_from_slice(&frame);
    }
    Ok(frames)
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
        let mut source = Source {
            file,
            at: 0,
            buffer: Vec::new(),
            used: 0,
            sum: Xxh3::new(),
            has_frames: false,
        };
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
        source.start_frames();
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
        let first = self.count;
        let mut bytes = 0;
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
    /// True if the next bytes of the file are frames.
    has_frames: bool,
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
        if self.has_frames {
            while self.buffer.len() < length {
                self.read_frame()?;
            }
            return Ok(());
        }
        let kept = self.buffer.len();
        let left = self.file.size()?.saturating_sub(self.at) as usize;
        self.buffer.resize(kept + length.max(BLOCK).min(left), 0);
        let read = self.file.read_at(self.at, &mut self.buffer[kept..])?;
        self.at += read as u64;
        self.buffer.truncate(kept + read);
        if self.buffer.len() < length { Err(damaged("it is cut short")) } else { Ok(()) }
    }

    /// Returns to the first unused byte, at which the frames start.
    fn start_frames(&mut self) {
        self.settle();
        self.at -= self.buffer.len() as u64;
        self.buffer.clear();
        self.has_frames = true;
    }

    /// Appends the content of the next frame to the buffer.
    fn read_frame(&mut self) -> Result<(), StorageError> {
        let start = self.at;
        let mut length = [0; 4];
        let mut checksum = [0; 8];
        self.read_exact(&mut length)?;
        self.read_exact(&mut checksum)?;
        let length = u32::from_be_bytes(length) as usize;
        if length > MAX_FRAME {
            return Err(damaged("it contains an excessive length"));
        }
        let mut frame = vec![0; length];
        self.read_exact(&mut frame)?;
        if xxh3_64_with_seed(&frame, start) != u64::from_be_bytes(checksum) {
            return Err(damaged("it does not match its checksum"));
        }
        let content = compression::decompress(&frame);
        self.buffer
            .extend_from_slice(&content.ok_or_else(|| damaged("it contains an invalid frame"))?);
        Ok(())
    }

    fn read_exact(&mut self, bytes: &mut [u8]) -> Result<(), StorageError> {
        if self.file.read_at(self.at, bytes)? < bytes.len() {
            return Err(damaged("it is cut short"));
        }
        self.at += bytes.len() as u64;
        Ok(())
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
    use crate::files::{Disk, RealDisk};

    fn written(dir: &tempfile::TempDir, records: &[Record]) -> std::sync::Arc<dyn DiskFile> {
        let file = RealDisk.create(&dir.path().join("snapshot")).expect("a file");
        let mut writer = Writer::new(&*file);
        writer.head(ShardId(0), &Meta::default()).expect("a head");
        writer.records(records).expect("records");
        writer.finish().expect("an end");
        file
    }

    fn read(file: &dyn DiskFile) -> Result<Vec<Record>, StorageError> {
        let mut reader = Reader::open(file, ShardId(0))?;
        let mut records = Vec::new();
        while reader.visit_run(|key, value| records.push((key.to_vec(), value.to_vec())))? {}
        Ok(records)
    }

    #[test]
    fn frames_contain_records_of_any_size() {
        let dir = tempfile::tempdir().expect("a directory");
        let sizes = [0, 10, BLOCK, 3 * compression::MAX_CONTENT, 10];
        let records: Vec<_> =
            (1..=5).zip(sizes).map(|(key, size)| (vec![key], vec![key; size])).collect();
        let file = written(&dir, &records);
        assert!(file.size().expect("a size") < BLOCK as u64);
        assert!(read(&*file).expect("a sound snapshot") == records);
    }

    #[test]
    fn any_damage_of_a_compressed_snapshot_is_detected() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = written(&dir, &[(vec![1], vec![7; 500]), (vec![2], vec![7; 500])]);
        let mut bytes = vec![0; file.size().expect("a size") as usize];
        file.read_at(0, &mut bytes).expect("a read");
        for (at, byte) in (0..).zip(&bytes) {
            for bit in 0..8 {
                file.write_at(at, &[byte ^ (1 << bit)]).expect("a write");
                assert!(read(&*file).is_err(), "bit {bit} of byte {at}");
            }
            file.write_at(at, &[*byte]).expect("a write");
        }
        assert!(read(&*file).is_ok());
        for length in (0..bytes.len() as u64).rev() {
            file.truncate(length).expect("a truncation");
            assert!(read(&*file).is_err(), "{length} bytes");
        }
    }

    #[test]
    fn the_head_is_read_and_written_alike() {
        let formats = [("head", Format::of_value::<Head>())];
        golden::check("golden/snapshot.txt", &formats);
    }
}
