//! Content of an archive: the cluster, then each shard as a snapshot and its log, then an end mark. The archive of
//! a range of keys has its head, its records and the end mark. An increment has its head, the shards without snapshots,
//! and the end mark.
//!
//! Decision: the archive contains the shard's existing snapshot file and the log after it. So a
//! backup writes nothing on the node, and the archive can be restored to any position in that log.

use std::io::{Read, Write};

use janua_base::backup_stamp::BackupStamp;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use sha2::Digest;
use zeroize::Zeroizing;

use super::ArchiveError;
use super::signer::{self, Signer, TRAILER_BYTES};
use super::stream::{Decryptor, Encryptor};

/// Maximum length of an item; a greater length means damage.
const MAX_ITEM_BYTES: u32 = 1 << 20;

/// Item of an archive. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Item {
    /// Description of the cluster; the first item.
    Cluster(ClusterHead),
    /// Start of a shard. It is repeated if the log was purged while it was being read.
    Shard(ShardHead),
    /// Snapshot of the shard; this number of bytes follows.
    Snapshot(u64),
    /// Log entries of the shard; this number of bytes follows, each entry with its length before
    /// it.
    Entries(u64),
    ShardEnd(ShardEnd),
    /// End of the archive; its signature follows.
    End,
    /// Description of a range; the first item of its archive.
    Range(RangeHead),
    /// Records of the range; this number of bytes follows, each key and each value with its length before it.
    Records(u64),
    /// Description of an increment; the first item of its archive.
    Increment(IncrementHead),
}

/// Place of an increment in its chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct IncrementHead {
    /// Id of its cluster.
    pub cluster: [u8; 16],
    /// Version of its entries.
    pub data_version: u32,
    /// Number of the first backup of the chain.
    pub chain: u64,
    /// End of its predecessor, or the start of the first backup.
    pub from: BackupStamp,
    /// It completes the writes that were acknowledged before the time of this stamp.
    pub until: BackupStamp,
}

/// Range of keys at the time of its backup.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RangeHead {
    /// Id of its cluster.
    pub cluster: [u8; 16],
    /// Version of its records.
    pub data_version: u32,
    /// The key of its secrets in clear; the archive itself is encrypted.
    pub key: [u8; 32],
    /// Start time of the backup.
    pub begun: Timestamp,
    /// Its shard, if the replicas differed.
    pub disputed: Option<ShardId>,
}

impl std::fmt::Debug for RangeHead {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "RangeHead({:?})", self.begun)
    }
}

/// Cluster at the time of its backup.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterHead {
    /// Id of the cluster.
    pub cluster: [u8; 16],
    /// Version of the cluster's data directories.
    pub data_version: u32,
    /// Version of the program.
    pub program: String,
    /// Number of Raft groups.
    pub shards: u16,
    /// Cluster key in clear; the archive itself is encrypted.
    pub key: [u8; 32],
    /// Start time of the backup.
    pub begun: Timestamp,
    /// Number of the backup. A later backup has a higher one.
    pub number: u64,
    /// Shards whose replicas differed. The archive has one of them.
    pub disputed: Vec<ShardId>,
}

impl ClusterHead {
    /// The number and the start of the backup.
    pub fn stamp(&self) -> BackupStamp {
        BackupStamp { number: self.number, time: self.begun }
    }
}

impl std::fmt::Debug for ClusterHead {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "ClusterHead({:?}, {} shards)", self.begun, self.shards)
    }
}

/// Position in the log of a shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Position {
    /// Term of the entry.
    pub term: u64,
    /// Index of the entry.
    pub index: u64,
}

/// Start of a shard in the archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardHead {
    pub shard: ShardId,
    /// Position of the snapshot, or of the end of an increment's predecessor; `None` if the log is complete from its
    /// first entry.
    pub snapshot: Option<Position>,
    /// Shard time at that position. An increment has its `from`.
    pub time: Timestamp,
}

/// End of a shard in the archive.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardEnd {
    /// Position of the last entry.
    pub last: Position,
    /// Shard time at that position. An increment has its `until`.
    pub time: Timestamp,
}

/// Encryption of an archive's content, or none.
pub trait Encryption {
    /// Accepts content, and appends finished output to `out`.
    fn push(&mut self, content: &[u8], out: &mut Vec<u8>) -> Result<(), StorageError>;
}

impl Encryption for Encryptor {
    fn push(&mut self, content: &[u8], out: &mut Vec<u8>) -> Result<(), StorageError> {
        Self::push(self, content, out)
    }
}

/// No encryption: a part of an archive on its way to the node that writes the archive.
pub struct Plaintext;

impl Encryption for Plaintext {
    fn push(&mut self, content: &[u8], out: &mut Vec<u8>) -> Result<(), StorageError> {
        out.extend_from_slice(content);
        Ok(())
    }
}

/// Receiver of the chunks of an archive.
pub type Output<'a> = &'a mut dyn FnMut(Vec<u8>) -> Result<(), StorageError>;

/// Writer of an archive, or of a part of one. It passes its output to `out` in chunks.
pub struct Writer<'a, W> {
    encryption: W,
    buffer: Vec<u8>,
    out: Output<'a>,
}

/// Number of bytes passed on at once.
const CHUNK: usize = 256 * 1024;

impl<'a, W: Encryption> Writer<'a, W> {
    /// Creates a writer; `out` must have received the head already.
    pub fn new(encryption: W, out: Output<'a>) -> Self {
        Self { encryption, buffer: Vec::new(), out }
    }

    /// Writes the next item.
    pub fn item(&mut self, item: &Item) -> Result<(), StorageError> {
        let bytes = Zeroizing::new(codec::encode(item)?);
        self.content(&(bytes.len() as u32).to_be_bytes())?;
        self.content(&bytes)
    }

    /// Writes content that the last item has announced.
    pub fn content(&mut self, bytes: &[u8]) -> Result<(), StorageError> {
        self.encryption.push(bytes, &mut self.buffer)?;
        if self.buffer.len() >= CHUNK {
            (self.out)(std::mem::take(&mut self.buffer))
        } else {
            Ok(())
        }
    }
}

impl Writer<'_, Encryptor> {
    /// Writes the end of the archive, and its signature.
    pub fn finish(mut self, signer: &Signer) -> Result<(), StorageError> {
        self.item(&Item::End)?;
        let digest: [u8; 32] = self.encryption.digest.clone().finalize().into();
        self.content(&signer.sign(&digest))?;
        self.encryption.finish(&mut self.buffer)?;
        (self.out)(self.buffer)
    }
}

impl Writer<'_, Plaintext> {
    /// Writes the end of a part.
    pub fn flush(self) -> Result<(), StorageError> {
        (self.out)(self.buffer)
    }
}

/// Reader of an archive.
pub struct Reader<R> {
    decryptor: Decryptor<R>,
}

impl<R: Read> Reader<R> {
    /// Creates a reader for the content behind the head.
    pub fn new(decryptor: Decryptor<R>) -> Self {
        Self { decryptor }
    }

    /// Reads the next item.
    pub fn item(&mut self) -> Result<Item, ArchiveError> {
        let bytes = Zeroizing::new(self.sized(MAX_ITEM_BYTES)?);
        match codec::decode(&bytes) {
            Ok(item @ (Item::Range(_) | Item::Records(_) | Item::End)) => Ok(item),
            _ if self.decryptor.is_older => Err(ArchiveError::OlderEntries),
            item => Ok(item?),
        }
    }

    /// Fills `buffer` with content that the last item has announced.
    pub fn content(&mut self, buffer: &mut [u8]) -> Result<(), ArchiveError> {
        self.decryptor.take(buffer)
    }

    /// Reads the log entries, or the keys and values, that the last item has announced, and calls `visit` with each.
    pub fn entries(
        &mut self,
        bytes: u64,
        mut visit: impl FnMut(Vec<u8>) -> Result<(), ArchiveError>,
    ) -> Result<(), ArchiveError> {
        let mut left = bytes;
        while left > 0 {
            let entry = self.sized(u32::MAX)?;
            let taken = entry.len() as u64 + 4;
            let lying = || ArchiveError::Damaged("it contains an invalid length".into());
            left = left.checked_sub(taken).ok_or_else(lying)?;
            visit(entry)?;
        }
        Ok(())
    }

    /// Copies content that the last item has announced.
    pub fn copy(&mut self, bytes: u64, mut to: impl Write) -> Result<(), ArchiveError> {
        let mut buffer = vec![0; CHUNK];
        let mut left = bytes;
        while left > 0 {
            let length = left.min(CHUNK as u64) as usize;
            self.content(&mut buffer[..length])?;
            to.write_all(&buffer[..length])?;
            left -= length as u64;
        }
        Ok(())
    }

    /// Verifies the signature behind the end, and returns the fingerprint of its signer.
    pub fn end(mut self) -> Result<String, ArchiveError> {
        let digest: [u8; 32] = self.decryptor.digest.clone().finalize().into();
        let mut trailer = [0; TRAILER_BYTES];
        self.content(&mut trailer)?;
        self.decryptor.end()?;
        signer::verify(&digest, &trailer)
    }

    fn sized(&mut self, max_length: u32) -> Result<Vec<u8>, ArchiveError> {
        let mut length = [0; 4];
        self.decryptor.take(&mut length)?;
        let length = u32::from_be_bytes(length);
        if length > max_length {
            return Err(ArchiveError::Damaged("it contains an excessive length".into()));
        }
        let mut bytes = Vec::new();
        // Read in chunks, so that memory is allocated only for bytes that exist, not for a claimed
        // length.
        while bytes.len() < length as usize {
            let chunk = (length as usize - bytes.len()).min(CHUNK);
            let start = bytes.len();
            bytes.resize(start + chunk, 0);
            self.decryptor.take(&mut bytes[start..])?;
        }
        Ok(bytes)
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn items_are_read_and_written_alike() {
        let formats = [("item", Format::of_value::<Item>())];
        golden::check("golden/backup.txt", &formats);
    }
}
