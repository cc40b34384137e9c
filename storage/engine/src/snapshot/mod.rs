//! Snapshots: one file for each shard, in `snapshots/`. New replicas and backups receive them, and
//! the tree is reloaded from them once the log before them is purged.

mod file;

use std::cell::RefCell;
use std::io;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use parking_lot::Mutex;

use self::file::{Reader, Writer};
use super::error::OpenError;
use super::files::{Disk, DiskFile, put_in_place};
use super::raft::{LogId, SnapshotMeta};
use super::threads::give_way;
use super::tree::Tree;
use super::tree::digest::Digest;
use crate::{Classify, Logic, RecordClass, Timeline};

/// Open snapshot file. The handle remains valid when a newer snapshot replaces the file.
#[derive(Clone)]
pub struct SnapshotFile {
    path: PathBuf,
    file: Arc<dyn DiskFile>,
}

impl SnapshotFile {
    /// Opens a snapshot at any path.
    pub fn open(disk: &dyn Disk, path: &Path) -> io::Result<Self> {
        Ok(Self { path: path.into(), file: disk.open(path)? })
    }

    /// Returns the path at which it was opened.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Reads bytes of the file at an offset.
    pub fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        self.file.read_at(offset, buffer)
    }

    /// Returns the value of a key that is among the first records, if it exists.
    pub fn first_record_under(
        &self,
        shard: ShardId,
        key: &[u8],
    ) -> Result<Option<Vec<u8>>, StorageError> {
        let mut reader = Reader::open(&*self.file, shard)?;
        loop {
            let run = reader.next_run()?;
            if run.last().is_none_or(|(last, _)| last.as_slice() >= key) {
                return Ok(run.into_iter().find(|(found, _)| found == key).map(|(_, value)| value));
            }
        }
    }

    /// Returns the size of the file in bytes.
    pub fn bytes(&self) -> u64 {
        self.file.size().unwrap_or(0)
    }

    /// Reads bytes from `at`; fewer than requested only at the end of the file.
    pub fn chunk(&self, at: u64, bytes: usize) -> io::Result<Vec<u8>> {
        let mut chunk = vec![0; bytes];
        let read = self.file.read_at(at, &mut chunk)?;
        chunk.truncate(read);
        Ok(chunk)
    }

    /// Writes bytes of a snapshot that is being received.
    pub fn write_chunk(&self, at: u64, chunk: &[u8]) -> io::Result<()> {
        self.file.write_at(at, chunk)
    }

    /// Returns once the file is on stable storage.
    pub fn sync(&self) -> io::Result<()> {
        self.file.sync()
    }

    /// Returns the Raft metadata of the snapshot. Reads only the head.
    pub fn meta(&self, shard: ShardId) -> Result<SnapshotMeta, StorageError> {
        Ok(Reader::open(&*self.file, shard)?.head.into())
    }

    /// Reads the whole file and verifies its checksum. `pause` is called between two runs, and can
    /// end the verification.
    pub fn verify(
        &self,
        shard: ShardId,
        mut pause: impl FnMut() -> ControlFlow<()>,
    ) -> Result<(), StorageError> {
        let mut reader = Reader::open(&*self.file, shard)?;
        while reader.visit_run(|_, _| ())? && pause().is_continue() {
            give_way();
        }
        Ok(())
    }

    /// Verifies the file, and estimates the size of its records in a database.
    pub fn verify_and_measure(
        &self,
        shard: ShardId,
        classify: Classify,
    ) -> Result<u64, StorageError> {
        let mut reader = Reader::open(&*self.file, shard)?;
        let mut events = 0;
        let mut others = 0;
        let mut count = |key: &[u8], value: &[u8]| {
            let sum = if classify(key) == RecordClass::Event { &mut events } else { &mut others };
            *sum += (key.len() + value.len()) as u64;
        };
        while reader.visit_run(&mut count)? {
            give_way();
        }
        // The database compresses only events.
        Ok(others + events.min(self.bytes()))
    }

    /// Checks whether the whole file matches its checksum.
    pub fn is_sound(&self, shard: ShardId) -> bool {
        self.verify(shard, || ControlFlow::Continue(())).is_ok()
    }

    /// Fills an empty tree from the snapshot. The tree gets its position only if the checksum
    /// matches.
    pub fn load(&self, shard: ShardId, tree: &Tree) -> Result<(), StorageError> {
        let mut reader = Reader::open(&*self.file, shard)?;
        let digest = Digest(reader.head.digest);
        let meta = reader.head.clone().into();
        tree.load(&meta, digest, || reader.next_run())
    }
}

/// Snapshot that is being received; its file is deleted when this is dropped, unless it was
/// adopted.
pub struct Received {
    /// File that receives the snapshot.
    pub snapshot: SnapshotFile,
    disk: Arc<dyn Disk>,
}

impl Drop for Received {
    fn drop(&mut self) {
        // An adopted snapshot has another name.
        drop(self.disk.remove(&self.snapshot.path));
    }
}

/// Snapshots of a node.
pub struct Snapshots {
    disk: Arc<dyn Disk>,
    dir: PathBuf,
    /// Lock that allows one snapshot at a time to get its final name.
    placing: Mutex<()>,
    /// Counter for the names of received snapshots.
    received: AtomicU64,
}

impl Snapshots {
    /// Opens the snapshots in a directory, and removes unfinished files of an earlier run.
    pub fn open(disk: &Arc<dyn Disk>, data_dir: &Path) -> Result<Self, OpenError> {
        let dir = data_dir.join("snapshots");
        let unusable = |error: io::Error| OpenError::unusable(&dir, error);
        disk.create_dir(&dir).map_err(unusable)?;
        for path in disk.list(&dir).map_err(unusable)? {
            if path.extension().is_some_and(|extension| extension == "tmp") {
                disk.remove(&path).map_err(unusable)?;
            }
        }
        Ok(Self { disk: disk.clone(), dir, placing: Mutex::default(), received: AtomicU64::new(0) })
    }

    /// Returns the path of a shard's snapshot.
    pub fn path(&self, shard: ShardId) -> PathBuf {
        self.dir.join(format!("shard-{shard}.snapshot"))
    }

    fn unfinished(&self, shard: ShardId) -> PathBuf {
        self.path(shard).with_extension("tmp")
    }

    /// Returns the size of the snapshot that is being written.
    pub fn unfinished_bytes(&self, shard: ShardId) -> u64 {
        self.disk.open(&self.unfinished(shard)).and_then(|file| file.size()).unwrap_or(0)
    }

    /// Removes the file of a failed snapshot, if there is one.
    pub fn remove_unfinished(&self, shard: ShardId) {
        drop(self.disk.remove(&self.unfinished(shard)));
    }

    /// Returns the snapshot of a shard, if there is one.
    pub fn current(&self, shard: ShardId) -> io::Result<Option<SnapshotFile>> {
        let path = self.path(shard);
        match self.disk.open(&path) {
            Ok(file) => Ok(Some(SnapshotFile { path, file })),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Writes a snapshot of a tree, which may change meanwhile. When this returns, the snapshot is
    /// durable and has replaced the previous one. It fails if the tree is damaged or lacks entries
    /// that were `purged` from the log. It also fails if the snapshot is no longer `wanted` at the
    /// end.
    pub fn take(
        &self,
        shard: ShardId,
        tree: &Tree,
        purged: Option<LogId>,
        closing: &AtomicBool,
        wanted: impl Fn() -> bool,
    ) -> Result<(SnapshotMeta, SnapshotFile), StorageError> {
        let temporary = self.unfinished(shard);
        let file = self.disk.create(&temporary)?;
        file.truncate(0)?;
        let writer = RefCell::new(Writer::new(&*file));
        let meta = tree.walk(
            |meta| {
                if meta.last_applied.is_none() || meta.last_applied < purged {
                    Err(StorageError::Damaged("the state is older than the purged log".into()))
                } else {
                    writer.borrow_mut().head(shard, meta)
                }
            },
            |records| {
                if closing.load(Ordering::SeqCst) {
                    Err(StorageError::Io("the shard is closing".into()))
                } else {
                    writer.borrow_mut().records(records)
                }
            },
        )?;
        writer.into_inner().finish()?;
        file.sync()?;
        let meta =
            SnapshotMeta { last_log_id: meta.last_applied, last_membership: meta.membership };
        self.place(shard, &temporary, meta.last_log_id, wanted)?;
        Ok((meta, SnapshotFile { path: self.path(shard), file }))
    }

    /// Creates a file for a snapshot that another node sends.
    pub fn receive(&self, shard: ShardId, from: u64) -> io::Result<Received> {
        let number = self.received.fetch_add(1, Ordering::Relaxed);
        let path = self.dir.join(format!("shard-{shard}-from-{from}-{number}.tmp"));
        let file = self.disk.create(&path)?;
        file.truncate(0)?;
        let snapshot = SnapshotFile { path, file };
        Ok(Received { snapshot, disk: self.disk.clone() })
    }

    /// Replaces the snapshot of a shard by a received one, which is verified and synced, if it is
    /// still `wanted`.
    pub fn adopt(
        &self,
        shard: ShardId,
        received: &SnapshotFile,
        wanted: impl Fn() -> bool,
    ) -> Result<(), StorageError> {
        if received.path != self.path(shard) {
            let last = received.meta(shard)?.last_log_id;
            received.file.sync()?;
            self.place(shard, &received.path, last, wanted)?;
        }
        Ok(())
    }

    /// Gives a synced snapshot its final name, unless that file is newer and intact.
    fn place(
        &self,
        shard: ShardId,
        from: &Path,
        last: Option<LogId>,
        wanted: impl Fn() -> bool,
    ) -> Result<(), StorageError> {
        let _one_at_a_time = self.placing.lock();
        if !wanted() {
            return Err(StorageError::Damaged("snapshot: it is no longer needed".into()));
        }
        let newer = |present: &SnapshotFile| {
            let meta = present.meta(shard);
            meta.is_ok_and(|meta| meta.last_log_id > last) && present.is_sound(shard)
        };
        if self.current(shard)?.is_some_and(|present| newer(&present)) {
            return Err(StorageError::Damaged("snapshot: a newer one exists".into()));
        }
        Ok(put_in_place(&*self.disk, from, &self.path(shard))?)
    }

    /// Removes the snapshot of a shard durably, if there is one. Snapshots that are no longer
    /// wanted cannot replace it later.
    pub fn forget(&self, shard: ShardId) -> io::Result<()> {
        let _none_is_placed = self.placing.lock();
        match self.remove(shard) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
            _ => self.disk.sync_dir(&self.dir),
        }
    }

    /// Keeps the snapshot of a bad replica under another name, if there is one.
    pub fn keep_for_report(&self, shard: ShardId) {
        drop(self.disk.rename(&self.path(shard), &self.report(shard)));
    }

    /// Removes the file of `keep_for_report`, if there is one.
    pub fn remove_report(&self, shard: ShardId) -> io::Result<()> {
        match self.disk.remove(&self.report(shard)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed.and_then(|()| self.disk.sync_dir(&self.dir)),
        }
    }

    fn report(&self, shard: ShardId) -> PathBuf {
        self.path(shard).with_extension("report")
    }

    /// Removes the snapshot of a shard.
    pub fn remove(&self, shard: ShardId) -> io::Result<()> {
        self.disk.remove(&self.path(shard))
    }
}

/// Returns the timeline that starts at a snapshot, or at an empty shard.
pub fn snapshot_timeline(
    logic: &dyn Logic,
    shard: ShardId,
    snapshot: Option<&SnapshotFile>,
) -> Result<Box<dyn Timeline>, StorageError> {
    logic.timeline(&|key| snapshot.map_or(Ok(None), |file| file.first_record_under(shard, key)))
}
