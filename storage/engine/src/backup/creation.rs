//! Backup of a node: the latest snapshot of each shard and the log after it. The log ends
//! at a position that covers every write acknowledged before the backup began.

use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use janua_base::backup_stamp::BackupStamp;
use janua_base::codec;
use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::task::{self, Task};
use janua_base::timestamp::Timestamp;
use openraft::EntryPayload;
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use super::Checksum;
use super::archive::{
    ClusterHead, Encryption, Item, Output, Plaintext, Position, RangeHead, ShardEnd, ShardHead,
    Writer,
};
use super::recovery_key::Recipient;
use super::signer::Signer;
use super::stream::Encryptor;
use crate::error::Unavailable;
use crate::payload::payload_of;
use crate::raft::{Entry, LogId, position};
use crate::shard::Shard;
use crate::snapshot::{SnapshotFile, snapshot_timeline};
use crate::stopped_node::StoppedReplica;
use crate::tree::RangeWalk;

/// Number of entries read at once.
const CHUNK: u64 = 256;
/// Number of snapshot bytes read at once.
const BLOCK: usize = 256 * 1024;
/// Number of attempts to write a shard when its log is purged meanwhile.
const TRIES: u32 = 10;
/// Time limit for a replica to reach the leader's position.
const DEADLINE: Duration = Duration::from_secs(5);
/// Interval at which that position is polled.
const PAUSE: Duration = Duration::from_millis(5);
/// Number of chunks of the archive that may wait for the reader.
const WAITING: usize = 8;

/// Parameters of a backup.
pub struct BackupOptions {
    /// Id of the cluster.
    pub cluster: [u8; 16],
    /// Key of the cluster.
    pub key: Key,
    /// Version of commands and records that the cluster has agreed on.
    pub data_version: u32,
    /// Version of the program.
    pub program: String,
    /// Number and start of the backup.
    pub stamp: BackupStamp,
    /// Shards whose replicas differ.
    pub disputed: Vec<ShardId>,
    /// Recipient to whom the archive is encrypted.
    pub to: Recipient,
    /// Ephemeral private key of the archive.
    pub random: [u8; 32],
}

/// Archive, or a part of one, that is being written in chunks. Dropping it cancels the backup.
pub struct Archive {
    chunks: mpsc::Receiver<Result<Vec<u8>, StorageError>>,
    /// `None` after its end.
    writing: Option<Task>,
    sha256: Arc<OnceLock<String>>,
}

impl Archive {
    /// Returns the next chunk, or `None` after the last.
    pub async fn next(&mut self) -> Option<Result<Vec<u8>, StorageError>> {
        if let Some(chunk) = self.chunks.recv().await {
            return Some(chunk);
        }
        // A panic closes the channel too, but leaves the archive incomplete.
        let end = self.writing.as_mut()?.await;
        self.writing = None;
        end.err().map(|error| Err(StorageError::Io(error.to_string())))
    }

    /// Returns the checksum of the archive of a cluster, once it is complete.
    ///
    /// Decision: the thread that writes the archive computes the checksum. The reader runs on a thread that
    /// also serves requests, and hashing a large archive there would delay them.
    pub fn sha256(&self) -> Option<&str> {
        self.sha256.get().map(String::as_str)
    }

    /// Writes an archive from the parts of all shards, in their order.
    pub fn from_parts(parts: Vec<Part>, options: BackupOptions) -> Result<Self, StorageError> {
        let (encryptor, head) = Encryptor::new(&options.to, &options.random)?;
        let sha256 = Arc::new(OnceLock::new());
        let result = sha256.clone();
        let archive = Self::writing(move |out| {
            let mut checksum = Checksum::default();
            let mut out = |chunk: Vec<u8>| {
                checksum.add(&chunk);
                out(chunk)
            };
            out(head)?;
            write(&options, parts, Writer::new(encryptor, &mut out))?;
            result.get_or_init(|| checksum.hex());
            Ok(())
        });
        Ok(Self { sha256, ..archive })
    }

    /// Writes the archive of a range, with the records whose keys `is_included` selects.
    pub fn of_range(
        range: RangeHead,
        mut records: RangeWalk,
        is_included: fn(&[u8]) -> bool,
        to: &Recipient,
        signer: Signer,
        random: &[u8; 32],
    ) -> Result<Self, StorageError> {
        let (encryptor, head) = Encryptor::new(to, random)?;
        Ok(Self::writing(move |out| {
            out(head)?;
            let mut archive = Writer::new(encryptor, out);
            archive.item(&Item::Range(range))?;
            while let Some(chunk) = records.next_chunk()? {
                let mut content = Vec::new();
                let included = chunk.iter().filter(|(key, _)| is_included(key));
                for part in included.flat_map(|(key, value)| [key, value]) {
                    content.extend((part.len() as u32).to_be_bytes());
                    content.extend(part);
                }
                archive.item(&Item::Records(content.len() as u64))?;
                archive.content(&content)?;
            }
            archive.finish(&signer)
        }))
    }

    pub(super) fn writing(
        write: impl FnOnce(Output<'_>) -> Result<(), StorageError> + Send + 'static,
    ) -> Self {
        let (sender, chunks) = mpsc::channel(WAITING);
        let writing = task::named("backup").spawn_blocking(move || {
            let mut out = |chunk: Vec<u8>| {
                let gone =
                    |_| StorageError::Io("the receiver of the backup has disconnected".into());
                sender.blocking_send(Ok(chunk)).map_err(gone)
            };
            if let Err(error) = write(&mut out) {
                tracing::warn!(%error, "a backup has failed");
                // The reader may have disconnected.
                drop(sender.blocking_send(Err(error)));
            }
        });
        Self { chunks, writing: Some(writing), sha256: Arc::default() }
    }
}

/// Message with a part that another node writes.
pub enum PartChunk {
    /// Next bytes of the part.
    Bytes(Bytes),
    End,
    /// The part is incomplete.
    Failed(String),
}

/// Function that starts to fetch a part from another node.
pub type FetchPart = Box<dyn FnOnce() -> mpsc::Receiver<PartChunk> + Send>;

/// Part of one shard.
pub enum Part {
    /// Part from the replica of this node.
    Local(LocalPart),
    /// Part from another node.
    Remote(FetchPart),
    /// Part from the directory of a stopped node.
    Stopped(Box<StoppedReplica>),
    /// Shard of which a stopped node has no data. It is restored empty.
    Missing(ShardId),
}

/// Replica, and the position up to which it is backed up.
pub struct LocalPart {
    shard: Arc<Shard>,
    upto: LogId,
}

impl LocalPart {
    /// Writes the part for another node.
    pub fn send(self) -> Archive {
        Archive::writing(move |out| {
            let mut part = Writer::new(Plaintext, out);
            write_shard(&self, &mut part)?;
            part.flush()
        })
    }
}

impl Shard {
    /// Returns a position that covers every write acknowledged before this call. Only the leader
    /// can answer.
    pub async fn acknowledged_position(&self) -> Result<Position, Unavailable> {
        self.read().await?;
        self.applied().map(|applied| position(&applied))
    }

    /// Waits until the replica of this node reaches a position, and returns it for the backup.
    pub async fn local_part(self: &Arc<Self>, upto: Position) -> Result<LocalPart, Unavailable> {
        let comes = async {
            loop {
                match self.applied() {
                    Ok(applied) if applied.index() >= upto.index => return applied,
                    _ => sleep(PAUSE).await,
                }
            }
        };
        let late =
            |_| Unavailable::new(format!("shard {} lags or has no local replica", self.id()));
        let upto = timeout(DEADLINE, comes).await.map_err(late)?;
        Ok(LocalPart { shard: self.clone(), upto })
    }

    pub(super) fn applied(&self) -> Result<LogId, Unavailable> {
        self.check_quarantine()?;
        let tree = self.core.tree().map_err(|error| Unavailable::new(error.to_string()))?;
        let applied = tree.meta().last_applied;
        applied.ok_or_else(|| Unavailable::new(format!("shard {} is empty", self.id())))
    }
}

fn write(
    options: &BackupOptions,
    parts: Vec<Part>,
    mut archive: Writer<'_, Encryptor>,
) -> Result<(), StorageError> {
    archive.item(&Item::Cluster(ClusterHead {
        cluster: options.cluster,
        data_version: options.data_version,
        program: options.program.clone(),
        shards: parts.len() as u16,
        key: *options.key.expose(),
        begun: options.stamp.time,
        number: options.stamp.number,
        disputed: options.disputed.clone(),
    }))?;
    for part in parts {
        match part {
            Part::Local(local) => write_shard(&local, &mut archive)?,
            Part::Remote(fetch) => copy(&mut fetch(), &mut archive)?,
            Part::Stopped(replica) => write_stopped(&replica, &mut archive)?,
            Part::Missing(shard) => write_empty(shard, &mut archive)?,
        }
    }
    archive.finish(&Signer::of(&options.key)?)
}

pub(super) fn copy(
    chunks: &mut mpsc::Receiver<PartChunk>,
    archive: &mut Writer<'_, impl Encryption>,
) -> Result<(), StorageError> {
    loop {
        match chunks.blocking_recv() {
            Some(PartChunk::Bytes(bytes)) => archive.content(&bytes)?,
            Some(PartChunk::End) => return Ok(()),
            Some(PartChunk::Failed(reason)) => return Err(StorageError::Io(reason)),
            None => return Err(StorageError::Io("a part from another node is truncated".into())),
        }
    }
}

fn write_stopped(
    replica: &StoppedReplica,
    archive: &mut Writer<'_, Encryptor>,
) -> Result<(), StorageError> {
    let summary = &replica.summary;
    archive.item(&Item::Shard(ShardHead {
        shard: summary.shard,
        snapshot: replica.start.as_ref().map(position),
        time: replica.start_time,
    }))?;
    if let Some(snapshot) = &replica.snapshot {
        write_snapshot(snapshot, archive)?;
    }
    replica.visit_entries(|entry| write_entries(&[entry], archive))?;
    archive.item(&Item::ShardEnd(ShardEnd { last: summary.last, time: summary.time }))
}

/// Writes a shard whose log has one blank entry.
fn write_empty(shard: ShardId, archive: &mut Writer<'_, Encryptor>) -> Result<(), StorageError> {
    let log_id = LogId::new(1.into(), 0);
    let time = Timestamp::default();
    archive.item(&Item::Shard(ShardHead { shard, snapshot: None, time }))?;
    write_entries(&[Entry { log_id, payload: EntryPayload::Blank }], archive)?;
    archive.item(&Item::ShardEnd(ShardEnd { last: position(&log_id), time }))
}

fn write_shard(
    part: &LocalPart,
    archive: &mut Writer<'_, impl Encryption>,
) -> Result<(), StorageError> {
    for _ in 0..TRIES {
        if let ControlFlow::Break(end) = try_shard(part, archive)? {
            return archive.item(&Item::ShardEnd(end));
        }
    }
    let shard = part.shard.id();
    Err(StorageError::Io(format!("the log of shard {shard} is purged faster than it can be read")))
}

/// Writes a shard once; returns `Continue` if its log was purged meanwhile.
fn try_shard(
    part: &LocalPart,
    archive: &mut Writer<'_, impl Encryption>,
) -> Result<ControlFlow<ShardEnd>, StorageError> {
    let shard = &part.shard;
    let snapshot = sound_snapshot(shard)?;
    let base = snapshot.as_ref().map(|snapshot| snapshot.meta(shard.id())).transpose()?;
    let base = base.and_then(|meta| meta.last_log_id);
    let mut timeline = snapshot_timeline(&*shard.core.logic, shard.id(), snapshot.as_ref())?;
    archive.item(&Item::Shard(ShardHead {
        shard: shard.id(),
        snapshot: base.as_ref().map(position),
        time: timeline.now(),
    }))?;
    if let Some(snapshot) = &snapshot {
        write_snapshot(snapshot, archive)?;
    }
    let last = base.max(Some(part.upto)).unwrap_or(part.upto);
    let mut next = base.map_or(0, |base| base.index() + 1);
    while next <= last.index() {
        let until = (next + CHUNK).min(last.index() + 1);
        let entries = match shard.core.log.entries(next, until) {
            Err(StorageError::Damaged(_)) if was_purged(shard, next) => {
                return Ok(ControlFlow::Continue(()));
            }
            entries => entries?,
        };
        if entries.first().map(|entry| entry.log_id.index()) != Some(next) {
            return Ok(ControlFlow::Continue(()));
        }
        next += entries.len() as u64;
        for payload in entries.iter().filter_map(payload_of) {
            timeline.advance(payload)?;
        }
        write_entries(&entries, archive)?;
    }
    Ok(ControlFlow::Break(ShardEnd { last: position(&last), time: timeline.now() }))
}

/// Checks whether an entry was purged from the log.
fn was_purged(shard: &Shard, index: u64) -> bool {
    shard.core.log.purged().is_some_and(|purged| purged.index() >= index)
}

/// Returns the snapshot of the shard, if there is one; a damaged one is replaced first.
fn sound_snapshot(shard: &Shard) -> Result<Option<SnapshotFile>, StorageError> {
    let core = &shard.core;
    let Some(snapshot) = core.snapshots.current(shard.id())? else { return Ok(None) };
    match snapshot.verify(shard.id(), || ControlFlow::Continue(())) {
        Ok(()) => Ok(Some(snapshot)),
        Err(error @ StorageError::Damaged(_)) => {
            crate::tree_loading::report_damaged_snapshot(core, &error);
            let (_, taken) = core.take_snapshot(&*core.tree()?)?;
            Ok(Some(taken))
        }
        Err(error) => Err(error),
    }
}

fn write_snapshot(
    snapshot: &SnapshotFile,
    archive: &mut Writer<'_, impl Encryption>,
) -> Result<(), StorageError> {
    let bytes = snapshot.bytes();
    let mut at = 0;
    archive.item(&Item::Snapshot(bytes))?;
    let mut block = vec![0; BLOCK];
    while at < bytes {
        let length = block.len().min((bytes - at) as usize);
        let read = snapshot.read_at(at, &mut block[..length])?;
        if read == 0 {
            return Err(StorageError::Damaged("a snapshot became shorter".into()));
        }
        archive.content(&block[..read])?;
        at += read as u64;
    }
    Ok(())
}

pub(super) fn write_entries(
    entries: &[Entry],
    archive: &mut Writer<'_, impl Encryption>,
) -> Result<(), StorageError> {
    let mut bytes = Vec::new();
    for entry in entries {
        let entry = codec::encode(entry)?;
        bytes.extend_from_slice(&(entry.len() as u32).to_be_bytes());
        bytes.extend_from_slice(&entry);
    }
    archive.item(&Item::Entries(bytes.len() as u64))?;
    archive.content(&bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::backup::recovery_key::RecoveryKey;

    #[tokio::test]
    async fn the_writer_computes_the_checksum_of_all_chunks() {
        let options = BackupOptions {
            cluster: [1; 16],
            key: Key::new([2; 32]),
            data_version: 1,
            program: String::new(),
            stamp: BackupStamp::default(),
            disputed: Vec::new(),
            to: RecoveryKey::new([3; 32]).recipient().expect("a key"),
            random: [4; 32],
        };
        let parts = vec![Part::Missing(ShardId(0))];
        let mut archive = Archive::from_parts(parts, options).expect("an archive");
        let mut expected = Checksum::default();
        while let Some(chunk) = archive.next().await {
            expected.add(&chunk.expect("a chunk"));
        }
        assert_eq!(archive.sha256(), Some(expected.hex().as_str()));
    }

    #[tokio::test]
    async fn an_archive_whose_writer_panics_ends_with_an_error() {
        let mut archive = Archive::writing(|out| {
            out(vec![1])?;
            panic!("planted")
        });
        assert!(matches!(archive.next().await, Some(Ok(_))));
        assert!(matches!(archive.next().await, Some(Err(_))));
        assert!(archive.next().await.is_none());
    }
}
