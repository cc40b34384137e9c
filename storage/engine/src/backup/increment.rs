//! Increments: archives that have only the log entries since their predecessor.

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use super::archive::{IncrementHead, Item, Plaintext, Position, ShardEnd, ShardHead, Writer};
use super::creation::{Archive, PartChunk, copy, write_entries};
use super::recovery_key::Recipient;
use super::signer::Signer;
use super::stream::Encryptor;
use crate::Payload;
use crate::payload::payload_of;
use crate::raft::{Entry, position};
use crate::shard::Shard;

/// Number of entries read at once.
const BATCH: u64 = 32;
/// Size of payloads at which a page ends.
const PAGE_BYTES: usize = 256 * 1024;

/// Committed entries from one replica. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogPage {
    /// The next entries, as content of an archive.
    Entries {
        last: Position,
        #[serde(with = "janua_base::codec::bytes")]
        content: bytes::Bytes,
    },
    /// The replica may have the next entry later.
    Behind,
    /// The node has deleted the next entry, or has no replica.
    Missing,
}

/// The first write in a replica after a position.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FirstWrite {
    /// The replica has applied none.
    Absent,
    /// It was proposed at this time.
    At(Timestamp),
    /// The entries after the position cannot be read here.
    Unknown,
}

impl Archive {
    /// Writes an increment. `ranges` has the end of the predecessor and the last position of each shard.
    /// `pages` supplies the entries of each shard in turn, with [`PartChunk::End`] after each shard.
    pub fn of_increment(
        increment: IncrementHead,
        ranges: Vec<(Position, Position)>,
        mut pages: mpsc::Receiver<PartChunk>,
        to: &Recipient,
        signer: Signer,
        random: &[u8; 32],
    ) -> Result<Self, StorageError> {
        let (encryptor, head) = Encryptor::new(to, random)?;
        Ok(Self::writing(move |out| {
            out(head)?;
            let mut archive = Writer::new(encryptor, out);
            archive.item(&Item::Increment(increment))?;
            for (shard, (after, last)) in (0..).map(ShardId).zip(ranges) {
                let start = ShardHead { shard, snapshot: Some(after), time: increment.from.time };
                archive.item(&Item::Shard(start))?;
                copy(&mut pages, &mut archive)?;
                archive.item(&Item::ShardEnd(ShardEnd { last, time: increment.until.time }))?;
            }
            archive.finish(&signer)
        }))
    }
}

impl Shard {
    /// Keeps the entries from the index `next` on in the files, within a bound. A compaction deletes them, unless
    /// `outlasts_compaction` is set.
    pub fn hold_log(&self, next: Option<u64>, outlasts_compaction: bool) {
        self.core.log.hold().set(next, outlasts_compaction);
    }

    /// Deletes the purged entries that are no longer held.
    pub async fn trim_log(&self) -> Result<(), StorageError> {
        Ok(self.core.log.trim().await?)
    }

    /// Reads the first of the entries with the indexes `from` to `last`. This call blocks.
    pub fn log_page(&self, from: u64, last: u64) -> Result<LogPage, StorageError> {
        let Ok(applied) = self.applied() else { return Ok(LogPage::Missing) };
        let end = last.min(applied.index()) + 1;
        let mut page = Vec::<Entry>::new();
        let mut bytes = 0;
        let mut next = from;
        while next < end && bytes < PAGE_BYTES {
            let read = self.core.log.entries_with_held(next, end.min(next + BATCH))?;
            let Some(entries) = read else { return Ok(LogPage::Missing) };
            if entries.first().is_none_or(|first| first.log_id.index() != next) {
                break;
            }
            for entry in entries {
                if bytes < PAGE_BYTES {
                    bytes += 1 + payload_of(&entry).map_or(0, |payload| payload.content.len());
                    next += 1;
                    page.push(entry);
                }
            }
        }
        let Some(last) = page.last() else { return Ok(LogPage::Behind) };
        let mut content = Vec::new();
        let mut out = |chunk: Vec<u8>| {
            content.extend(chunk);
            Ok(())
        };
        let mut part = Writer::new(Plaintext, &mut out);
        write_entries(&page, &mut part)?;
        part.flush()?;
        Ok(LogPage::Entries { last: position(&last.log_id), content: content.into() })
    }

    /// Finds the first applied entry from an index on whose payload `is_write` selects. This call blocks.
    pub fn first_write(&self, from: u64, is_write: fn(&Payload) -> bool) -> FirstWrite {
        let Ok(applied) = self.applied() else { return FirstWrite::Unknown };
        for index in from..=applied.index() {
            let Ok(Some(entries)) = self.core.log.entries_with_held(index, index + 1) else {
                return FirstWrite::Unknown;
            };
            if let Some(write) = entries.iter().filter_map(payload_of).find(|one| is_write(one)) {
                return FirstWrite::At(write.proposed);
            }
        }
        FirstWrite::Absent
    }
}
