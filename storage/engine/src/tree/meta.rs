//! Metadata of a tree, which sled receives in each batch.

use std::ops::Range;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use serde::{Deserialize, Serialize};
use sled::IVec;

use super::block::{self, Block};
use super::digest::Digest;
use crate::raft::{LogId, Membership};

/// Key of the tree's metadata; the key of each record is greater.
pub const META: &[u8] = b"\0";

/// Metadata of a tree.
#[derive(Debug, Clone, Default)]
pub struct Meta {
    /// Last entry that is applied in the records.
    pub last_applied: Option<LogId>,
    /// Members of the group at that entry.
    pub membership: Membership,
    /// Sum over all records.
    pub digest: Digest,
    /// Size of all records in a snapshot without compression.
    pub bytes: u64,
    /// Number of bytes that compression saves in the blocks. It is an estimate, and differs between replicas.
    pub saved_bytes: u64,
}

impl Meta {
    pub(super) fn term(&self) -> u64 {
        self.last_applied.map_or(0, |id| id.leader_id.term)
    }

    pub(super) fn next_index(&self) -> u64 {
        self.last_applied.map_or(0, |id| id.index + 1)
    }
}

/// Returns the size of a record in a snapshot; 0 if it is absent.
pub fn record_bytes(key: &[u8], value: Option<&[u8]>) -> u64 {
    value.map_or(0, |value| (2 * size_of::<u32>() + key.len() + value.len()) as u64)
}

#[derive(Serialize, Deserialize)]
struct StoredMeta {
    last_applied: Option<LogId>,
    membership: Membership,
    digest: u128,
    bytes: u64,
    /// Numbers of the blocks of the journal.
    journal: Range<u64>,
    saved_bytes: u64,
}

/// Encodes the metadata with the numbers of the journal's blocks.
pub fn write_meta(meta: &Meta, journal: Range<u64>) -> Result<IVec, StorageError> {
    let content = codec::encode(&StoredMeta {
        last_applied: meta.last_applied,
        membership: meta.membership.clone(),
        digest: meta.digest.0,
        bytes: meta.bytes,
        journal,
        saved_bytes: meta.saved_bytes,
    })?;
    let (_, stored) = block::encode(&[(META, content)]);
    Ok(stored)
}

/// Decodes the result of `write_meta`.
pub fn read_meta(shard: ShardId, stored: IVec) -> Result<(Meta, Range<u64>), StorageError> {
    let damaged = || StorageError::Damaged(format!("head of the tree of shard {shard}"));
    let block = Block::open(META.into(), stored).ok_or_else(damaged)?;
    let content = block.get(META).ok_or_else(damaged)?;
    let StoredMeta { last_applied, membership, digest, bytes, journal, saved_bytes } =
        codec::decode(content)?;
    Ok((Meta { last_applied, membership, digest: Digest(digest), bytes, saved_bytes }, journal))
}

/// Function that converts encoded metadata of another data version to the present form.
pub type ConvertMeta = fn(&[u8]) -> Result<Vec<u8>, StorageError>;

/// Converts stored metadata. Returns `None` if it is damaged.
pub fn convert_meta(stored: IVec, convert: ConvertMeta) -> Option<IVec> {
    let block = Block::open(META.into(), stored)?;
    let (_, stored) = block::encode(&[(META, convert(block.get(META)?).ok()?)]);
    Some(stored)
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn the_metadata_is_read_and_written_alike() {
        let formats = [("meta", Format::of_value::<StoredMeta>())];
        golden::check("golden/tree.txt", &formats);
    }
}
