//! Restore of an archive into the data directory of a new cluster of one node. The archive is read
//! twice: first completely, without a write, so that an unusable archive leaves no trace. The
//! second pass unpacks it.

pub mod increments;
pub mod tenant;

use std::fs::{self, File};
use std::io::{self, BufReader, Read};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::archive::{ClusterHead, Item, Position, Reader, ShardEnd, ShardHead};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::backup::signer::Signer;
use janua_engine::backup::stream::Decryptor;
use janua_engine::recovery::{CutOff, RecoveredShard, RecoveringShard, RecoveryTarget};
use janua_engine::{DATA_VERSION, OpenError, Options, View};
use janua_state::cluster::Cluster;
use janua_state::cluster::copies::{Inventories, TenantCopy};

use self::increments::Increments;
use crate::replication::StateMachine;

/// Number of bytes read at once.
const BLOCK: usize = 256 * 1024;

/// Reasons why a restore fails, one line each, for the operator.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The archive cannot be used.
    #[error(transparent)]
    Archive(#[from] ArchiveError),
    /// The archive does not contain the requested time or tenant.
    #[error("{0}")]
    OutOfReach(String),
    /// An increment that was verified cannot be applied.
    #[error("{}: {}", .0.display(), .1)]
    Increment(PathBuf, String),
    /// The signer with this fingerprint is not trusted.
    #[error("it is signed by another cluster; if you trust its operator, add --signer {0}")]
    OtherSigner(String),
    /// The directory cannot be used.
    #[error(transparent)]
    DataDirectory(#[from] OpenError),
    /// The directory cannot be written, or the archive is inconsistent.
    #[error("{0}")]
    Broken(#[from] StorageError),
}

/// Summary of an archive.
#[derive(Debug, Clone)]
pub struct ArchiveSummary {
    /// Description of the cluster.
    pub cluster: ClusterHead,
    /// Restorable range of each shard.
    pub shards: Vec<ShardRange>,
    /// Size of the file in bytes.
    pub bytes: u64,
    /// Fingerprint of its signer.
    pub signer: String,
    /// The verified increments that continue it. `shards` includes them.
    pub increments: Increments,
}

/// Range of positions to which a shard can be restored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShardRange {
    pub shard: ShardId,
    /// Earliest position; `None` if the log is complete.
    pub first: Option<Position>,
    /// Shard time at the earliest position.
    pub first_time: Timestamp,
    /// Latest position.
    pub last: Position,
    /// Shard time at the latest position.
    pub last_time: Timestamp,
}

/// Point at which the logs are cut off.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RestorePoint {
    /// End of each log.
    End,
    /// First entry that is later than this time.
    Time(Timestamp),
}

impl RestorePoint {
    fn cut_off(&self) -> CutOff {
        match self {
            Self::End => CutOff::End,
            Self::Time(latest) => CutOff::Time(*latest),
        }
    }
}

impl ArchiveSummary {
    /// Returns the earliest time to which all shards can be restored.
    pub fn earliest(&self) -> Timestamp {
        let times = self.shards.iter().filter(|range| range.first.is_some());
        // A snapshot from a clock that was ahead is still older than the end of its log.
        times.map(|range| range.first_time.min(range.last_time)).max().unwrap_or_default()
    }

    /// Returns the latest time to which all shards can be restored.
    pub fn latest(&self) -> Timestamp {
        self.increments.last().map_or(self.cluster.begun, |last| last.until.time)
    }

    /// Returns the time of the state that a restore reaches.
    pub fn reached(&self, restore_point: &RestorePoint) -> Timestamp {
        match restore_point {
            RestorePoint::End => self.latest(),
            RestorePoint::Time(time) => *time,
        }
    }

    /// Checks that the archive contains the requested time.
    pub fn check(&self, restore_point: &RestorePoint) -> Result<(), RestoreError> {
        match restore_point {
            RestorePoint::End => Ok(()),
            RestorePoint::Time(latest) if *latest > self.latest() => {
                Err(RestoreError::OutOfReach(format!(
                    "it ends before that time; the last moment that --at can reach is {}",
                    exact(self.latest())
                )))
            }
            RestorePoint::Time(latest) if *latest >= self.earliest() => Ok(()),
            RestorePoint::Time(_) => Err(RestoreError::OutOfReach(format!(
                "it reaches back to {} (Unix milliseconds {}), and not further",
                exact(self.earliest()),
                self.earliest().unix_ms()
            ))),
        }
    }
}

/// Formats a time with its milliseconds, so that `--at` reaches exactly that moment.
pub fn exact(time: Timestamp) -> String {
    format!("{}.{:03}Z", time.to_string().trim_end_matches('Z'), time.unix_ms() % 1000)
}

/// Reads an archive to its end, and returns its summary.
pub fn inspect(file: &Path, key: &RecoveryKey) -> Result<ArchiveSummary, ArchiveError> {
    let bytes = fs::metadata(file)?.len();
    let mut archive = open(file, key)?;
    let cluster = cluster(&mut archive)?;
    let mut shards = Vec::new();
    let mut current: Option<ShardHead> = None;
    loop {
        match archive.item()? {
            Item::Shard(head) => current = Some(head),
            Item::Snapshot(bytes) | Item::Entries(bytes) => archive.copy(bytes, io::sink())?,
            Item::ShardEnd(end) => {
                let head = current.take().ok_or_else(misplaced)?;
                if usize::from(head.shard.0) != shards.len() {
                    return Err(misplaced());
                }
                shards.push(range(head, end));
            }
            Item::End => break,
            Item::Cluster(_) | Item::Range(_) | Item::Records(_) | Item::Increment(_) => {
                return Err(misplaced());
            }
        }
    }
    let signer = verify_signer(archive, &cluster)?;
    if cluster.data_version > DATA_VERSION {
        let found = cluster.data_version;
        let known = DATA_VERSION;
        return Err(ArchiveError::Newer { found, known });
    }
    if shards.len() == usize::from(cluster.shards) && current.is_none() {
        Ok(ArchiveSummary { cluster, shards, bytes, signer, increments: Increments::default() })
    } else {
        Err(misplaced())
    }
}

/// Creates a data directory from an archive that was inspected.
pub async fn unpack(
    file: &Path,
    increments: &Increments,
    key: &RecoveryKey,
    restore_point: &RestorePoint,
    options: &Options,
) -> Result<Vec<RecoveredShard>, RestoreError> {
    let target = RecoveryTarget::begin(options, StateMachine)?;
    let received = options.data_dir.join("received");
    let unpacked = unpack_shards(file, increments, key, restore_point, &target, &received).await;
    // The file does not exist if no shard had a snapshot.
    drop(fs::remove_file(&received));
    let closed = target.close().map_err(|error| RestoreError::Broken(error.into()));
    unpacked.and_then(|reached| closed.map(|()| reached))
}

async fn unpack_shards(
    file: &Path,
    increments: &Increments,
    key: &RecoveryKey,
    restore_point: &RestorePoint,
    target: &RecoveryTarget,
    received: &Path,
) -> Result<Vec<RecoveredShard>, RestoreError> {
    let mut archive = open(file, key)?;
    let head = cluster(&mut archive)?;
    let mut reached = Vec::new();
    let mut open = Vec::new();
    while let Some(shard) = next_shard(&mut archive, &head, restore_point, target, received)? {
        // A finished shard frees its memory.
        if increments.is_empty() {
            reached.push(target.finish(shard).await?);
        } else {
            open.push(shard);
        }
    }
    let signer = verify_signer(archive, &head)?;
    increments.apply(&mut open, key, &signer, restore_point)?;
    for shard in open {
        reached.push(target.finish(shard).await?);
    }
    Ok(reached)
}

/// The records of an archive, in a temporary directory.
pub struct Unpacked {
    /// The records of each shard, in order.
    pub shards: Vec<View>,
    head: ClusterHead,
    signer: String,
    _target: RecoveryTarget,
}

impl Unpacked {
    /// Unpacks an archive that was inspected into the empty directory `scratch`.
    pub fn new(
        file: &Path,
        increments: &Increments,
        key: &RecoveryKey,
        restore_point: &RestorePoint,
        scratch: &Path,
    ) -> Result<Self, RestoreError> {
        let mut archive = open(file, key)?;
        let mut shards = Vec::new();
        let head = cluster(&mut archive)?;
        let options = Options { shards: head.shards, ..Options::new(scratch) };
        let target = RecoveryTarget::begin(&options, StateMachine)?;
        let received = scratch.join("received");
        while let Some(shard) = next_shard(&mut archive, &head, restore_point, &target, &received)?
        {
            shards.push(shard);
        }
        let signer = verify_signer(archive, &head)?;
        increments.apply(&mut shards, key, &signer, restore_point)?;
        let shards = shards.iter().map(RecoveringShard::records).collect();
        Ok(Self { shards, signer, head, _target: target })
    }
}

/// Finds the copies of all tenants in the records of all shards.
pub fn inventories(shards: &[View]) -> Result<Inventories, StorageError> {
    let Some(registry) = shards.first() else { return Ok(Inventories::default()) };
    let mut all = Inventories::new(registry)?;
    for (shard, records) in (0..).map(ShardId).zip(shards) {
        all.add(TenantCopy::all(records, shard)?);
    }
    Ok(all)
}

/// Verifies that the cluster in an archive has signed it, and returns the fingerprint.
fn verify_signer(archive: Reader<impl Read>, head: &ClusterHead) -> Result<String, ArchiveError> {
    let signer = Signer::of(&Key::new(head.key))?.fingerprint();
    if archive.end()? == signer { Ok(signer) } else { Err(ArchiveError::Edited) }
}

/// Loads the snapshot of the next shard, and applies its log.
fn next_shard(
    archive: &mut Reader<BufReader<File>>,
    cluster: &ClusterHead,
    restore_point: &RestorePoint,
    target: &RecoveryTarget,
    received: &Path,
) -> Result<Option<RecoveringShard>, RestoreError> {
    let mut current: Option<(ShardHead, Option<RecoveringShard>)> = None;
    loop {
        match archive.item()? {
            Item::Shard(head) => current = Some((head, None)),
            Item::Snapshot(bytes) => {
                let (head, shard) = current.as_mut().ok_or_else(misplaced)?;
                receive(archive, bytes, received)?;
                *shard = Some(target.shard(head.shard, Some(received))?);
            }
            Item::Entries(bytes) => {
                let (head, shard) = current.as_mut().ok_or_else(misplaced)?;
                let until = restore_point.cut_off();
                let shard = match shard {
                    Some(shard) => shard,
                    None => shard.insert(target.shard(head.shard, None)?),
                };
                archive.entries(bytes, |entry| Ok(shard.entry(&entry, until)?))?;
            }
            Item::ShardEnd(_) => {
                let (head, shard) = current.take().ok_or_else(misplaced)?;
                let shard = shard.ok_or_else(misplaced)?;
                if head.shard == ShardId(0) && matches!(restore_point, RestorePoint::Time(_)) {
                    require_cluster(&shard.records(), cluster)?;
                }
                return Ok(Some(shard));
            }
            Item::End => return Ok(None),
            Item::Cluster(_) | Item::Range(_) | Item::Records(_) | Item::Increment(_) => {
                return Err(misplaced().into());
            }
        }
    }
}

/// Rejects a time before the cluster of a backup existed. The log of a restored cluster begins with an older state of its
/// original, which had other data at that time.
fn require_cluster(records: &View, head: &ClusterHead) -> Result<(), RestoreError> {
    let view = janua_state::frame::view::View::new(records, TenantNumber::CLUSTER);
    if view.get::<Cluster>(())?.is_some_and(|cluster| cluster.id == head.cluster) {
        return Ok(());
    }
    Err(RestoreError::OutOfReach(format!(
        "at that time, the log ends before the cluster was created or restored; its backup has the state of {}",
        exact(head.begun)
    )))
}

/// Reads the authenticated description of the cluster from the first bytes of an archive.
pub fn read_head(start: &[u8], key: &RecoveryKey) -> Result<ClusterHead, ArchiveError> {
    cluster(&mut Reader::new(Decryptor::new(start, key)?))
}

fn open(file: &Path, key: &RecoveryKey) -> Result<Reader<BufReader<File>>, ArchiveError> {
    let source = BufReader::with_capacity(BLOCK, File::open(file)?);
    Ok(Reader::new(Decryptor::new(source, key)?))
}

fn cluster(archive: &mut Reader<impl Read>) -> Result<ClusterHead, ArchiveError> {
    match archive.item()? {
        Item::Cluster(head) => Ok(head),
        Item::Range(_) => {
            Err(ArchiveError::OfRange("it is the backup of one tenant: use `janua tenant restore`"))
        }
        Item::Increment(_) => Err(ArchiveError::OfRange(
            "it is an increment, which needs its backup: use `--scheduled latest`",
        )),
        _ => Err(misplaced()),
    }
}

fn receive(
    archive: &mut Reader<BufReader<File>>,
    bytes: u64,
    to: &Path,
) -> Result<(), ArchiveError> {
    let file = File::options().write(true).create(true).truncate(true).mode(0o600).open(to)?;
    archive.copy(bytes, file)
}

fn range(head: ShardHead, end: ShardEnd) -> ShardRange {
    let ShardHead { shard, snapshot: first, time: first_time } = head;
    ShardRange { shard, first, first_time, last: end.last, last_time: end.time }
}

fn misplaced() -> ArchiveError {
    ArchiveError::Damaged("its parts are not in order".into())
}
