//! Simulated disk in memory with fault injection. After a power cut, exactly the synced data
//! remains: contents and sizes from the last sync of the file, names from the last sync of its
//! directory.
//!
//! raft-engine lists its directory directly, so every name also exists as an empty real file.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;

use super::{Disk, DiskFile};

#[derive(Default)]
struct Inode {
    now: Mutex<Vec<u8>>,
    synced: Mutex<Vec<u8>>,
}

type Names = BTreeMap<PathBuf, Arc<Inode>>;

#[derive(Default)]
struct State {
    names: Mutex<Names>,
    synced_names: Mutex<Names>,
    /// Number of the current power-on; handles from earlier ones fail.
    epoch: AtomicU64,
    /// Operations until the power fails; `u64::MAX` for never.
    operations_left: AtomicU64,
    dark: AtomicBool,
    faults: Faults,
    /// Number of completed syncs.
    syncs: AtomicU64,
}

/// Files of a directory, by their path in it.
#[derive(Default)]
pub struct DiskImage(BTreeMap<PathBuf, Vec<u8>>);

/// Faults that the disk simulates.
#[derive(Default)]
pub struct Faults {
    /// Every sync of a file fails.
    pub failing_sync: AtomicBool,
    /// No space is left: writes and allocations fail.
    pub full: AtomicBool,
    /// A write stores only its first half, and then fails.
    pub torn_writes: AtomicBool,
    /// Duration of a sync in milliseconds.
    pub sync_ms: AtomicU64,
    /// Syncs block until this is reset.
    pub stuck_sync: AtomicBool,
}

/// Disk in memory; clones share it.
#[derive(Clone)]
pub struct MemoryDisk(Arc<State>);

impl Default for MemoryDisk {
    fn default() -> Self {
        let state = State { operations_left: AtomicU64::new(u64::MAX), ..State::default() };
        Self(Arc::new(state))
    }
}

impl MemoryDisk {
    /// Returns the faults, to change them.
    pub fn faults(&self) -> &Faults {
        &self.0.faults
    }

    /// Removes all faults.
    pub fn mend(&self) {
        let faults = self.faults();
        for fault in [&faults.failing_sync, &faults.full, &faults.torn_writes, &faults.stuck_sync] {
            fault.store(false, Ordering::SeqCst);
        }
        faults.sync_ms.store(0, Ordering::SeqCst);
    }

    /// Checks whether a fault is active or the power is off.
    pub fn is_troubled(&self) -> bool {
        let faults = self.faults();
        let all = [&faults.failing_sync, &faults.full, &faults.torn_writes];
        self.is_dark() || all.iter().any(|fault| fault.load(Ordering::SeqCst))
    }

    /// Returns the number of completed syncs.
    pub fn syncs(&self) -> u64 {
        self.0.syncs.load(Ordering::SeqCst)
    }

    /// Cuts the power after this number of operations.
    pub fn cut_power_after(&self, operations: u64) {
        self.0.operations_left.store(operations, Ordering::SeqCst);
    }

    /// Checks whether the power is off.
    pub fn is_dark(&self) -> bool {
        self.0.dark.load(Ordering::SeqCst)
    }

    /// Cuts the power, unless it is off already, and restores it. All unsynced data and every open
    /// file are lost. `torn` returns how many of the bytes appended since the last sync of a file
    /// survive.
    pub fn restart(&self, mut torn: impl FnMut(usize) -> usize) -> io::Result<()> {
        self.0.dark.store(true, Ordering::SeqCst);
        self.0.epoch.fetch_add(1, Ordering::SeqCst);
        let mut names = self.0.names.lock();
        let synced = self.0.synced_names.lock();
        for path in names.keys() {
            fs::remove_file(path)?;
        }
        *names = Names::new();
        for (path, inode) in synced.iter() {
            let left = Arc::new(Inode::default());
            let mut content = inode.synced.lock().clone();
            let now = inode.now.lock();
            if let Some(added) = now.get(content.len()..).filter(|added| !added.is_empty()) {
                content.extend_from_slice(&added[..torn(added.len()).min(added.len())]);
            }
            *left.now.lock() = content.clone();
            *left.synced.lock() = content;
            fs::write(path, b"")?;
            names.insert(path.clone(), left);
        }
        drop(synced);
        *self.0.synced_names.lock() = names.clone();
        self.0.operations_left.store(u64::MAX, Ordering::SeqCst);
        self.0.dark.store(false, Ordering::SeqCst);
        Ok(())
    }

    /// Copies what a power cut would leave of a directory.
    pub fn image(&self, dir: &Path) -> DiskImage {
        let names = self.0.synced_names.lock();
        let files = names.iter().filter_map(|(path, inode)| {
            let path = path.strip_prefix(dir).ok()?;
            Some((path.to_owned(), inode.synced.lock().clone()))
        });
        DiskImage(files.collect())
    }

    /// Replaces the content of the disk by the image of a directory.
    pub fn restore(&self, image: &DiskImage, dir: &Path) -> io::Result<()> {
        let mut names = Names::new();
        for (path, content) in &image.0 {
            let path = dir.join(path);
            path.parent().map_or(Ok(()), fs::create_dir_all)?;
            let now = Mutex::new(content.clone());
            let synced = Mutex::new(content.clone());
            names.insert(path, Arc::new(Inode { now, synced }));
        }
        *self.0.synced_names.lock() = names;
        self.restart(|_| 0)
    }

    /// Flips bits of one byte of a file, in the synced and in the current content.
    pub fn flip(&self, path: &Path, offset: usize) -> bool {
        let names = self.0.names.lock();
        let Some(inode) = names.get(path) else { return false };
        let mut done = false;
        for content in [&inode.now, &inode.synced] {
            if let Some(byte) = content.lock().get_mut(offset) {
                *byte ^= 0x55;
                done = true;
            }
        }
        done
    }

    /// Counts an operation, and returns an error if the power is off.
    fn step(&self) -> io::Result<()> {
        let left = &self.0.operations_left;
        let count = |left: u64| if left == u64::MAX { None } else { Some(left.saturating_sub(1)) };
        if left.try_update(Ordering::SeqCst, Ordering::SeqCst, count) == Ok(0) {
            self.0.dark.store(true, Ordering::SeqCst);
        }
        if self.is_dark() { Err(io::Error::other("the power is off")) } else { Ok(()) }
    }

    fn file(&self, inode: &Arc<Inode>) -> Arc<dyn DiskFile> {
        let epoch = self.0.epoch.load(Ordering::SeqCst);
        Arc::new(MemoryFile { disk: self.clone(), inode: inode.clone(), epoch })
    }
}

fn not_found(path: &Path) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, format!("no file {}", path.display()))
}

impl Disk for MemoryDisk {
    fn create(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.step()?;
        let mut names = self.0.names.lock();
        if !names.contains_key(path) {
            fs::write(path, b"")?;
        }
        let inode = names.entry(path.into()).or_default();
        Ok(self.file(inode))
    }

    fn open(&self, path: &Path) -> io::Result<Arc<dyn DiskFile>> {
        self.step()?;
        let names = self.0.names.lock();
        names.get(path).map(|inode| self.file(inode)).ok_or_else(|| not_found(path))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.step()?;
        let removed = self.0.names.lock().remove(path);
        removed.ok_or_else(|| not_found(path))?;
        fs::remove_file(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.step()?;
        let mut names = self.0.names.lock();
        let inode = names.remove(from).ok_or_else(|| not_found(from))?;
        names.insert(to.into(), inode);
        fs::rename(from, to)
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<PathBuf>> {
        self.step()?;
        let names = self.0.names.lock();
        Ok(names.keys().filter(|path| path.parent() == Some(dir)).cloned().collect())
    }

    fn create_dir(&self, dir: &Path) -> io::Result<()> {
        fs::create_dir_all(dir)
    }

    fn sync_dir(&self, dir: &Path) -> io::Result<()> {
        self.step()?;
        let names = self.0.names.lock();
        let mut synced = self.0.synced_names.lock();
        synced.retain(|path, _| path.parent() != Some(dir));
        let inside = names.iter().filter(|(path, _)| path.parent() == Some(dir));
        synced.extend(inside.map(|(path, inode)| (path.clone(), inode.clone())));
        Ok(())
    }
}

struct MemoryFile {
    disk: MemoryDisk,
    inode: Arc<Inode>,
    epoch: u64,
}

impl MemoryFile {
    fn step(&self) -> io::Result<()> {
        if self.epoch != self.disk.0.epoch.load(Ordering::SeqCst) {
            return Err(io::Error::other("the power has been off"));
        }
        self.disk.step()
    }
}

impl DiskFile for MemoryFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        self.step()?;
        let content = self.inode.now.lock();
        let rest = content.get(offset as usize..).unwrap_or_default();
        let read = rest.len().min(buffer.len());
        buffer[..read].copy_from_slice(&rest[..read]);
        Ok(read)
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.step()?;
        let faults = self.disk.faults();
        if faults.full.load(Ordering::SeqCst) {
            return Err(io::Error::from(io::ErrorKind::StorageFull));
        }
        let torn = faults.torn_writes.load(Ordering::SeqCst);
        let bytes = if torn { &bytes[..bytes.len() / 2] } else { bytes };
        let start = offset as usize;
        let end = offset as usize + bytes.len();
        let mut content = self.inode.now.lock();
        if content.len() < end {
            content.resize(end, 0);
        }
        content[start..end].copy_from_slice(bytes);
        if torn { Err(io::Error::other("torn write")) } else { Ok(()) }
    }

    fn size(&self) -> io::Result<u64> {
        self.step()?;
        Ok(self.inode.now.lock().len() as u64)
    }

    fn truncate(&self, size: u64) -> io::Result<()> {
        self.step()?;
        self.inode.now.lock().resize(size as usize, 0);
        Ok(())
    }

    fn allocate(&self, _offset: u64, _size: u64) -> io::Result<()> {
        self.step()?;
        if self.disk.faults().full.load(Ordering::SeqCst) {
            Err(io::Error::from(io::ErrorKind::StorageFull))
        } else {
            Ok(())
        }
    }

    fn sync(&self) -> io::Result<()> {
        self.step()?;
        let faults = self.disk.faults();
        while faults.stuck_sync.load(Ordering::SeqCst) {
            std::thread::yield_now();
        }
        let wait = faults.sync_ms.load(Ordering::SeqCst);
        if wait > 0 {
            std::thread::sleep(Duration::from_millis(wait));
        }
        if faults.failing_sync.load(Ordering::SeqCst) {
            return Err(io::Error::other("fsync failed"));
        }
        // The sync covers the bytes as they are now; a concurrent write may be lost.
        let content = self.inode.now.lock().clone();
        self.step()?;
        *self.inode.synced.lock() = content;
        self.disk.0.syncs.fetch_add(1, Ordering::SeqCst);
        Ok(())
    }
}
