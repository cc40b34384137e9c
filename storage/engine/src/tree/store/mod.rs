//! sled database of a node: one directory with one tree for each shard. The name of a tree contains
//! a generation, so that a new tree can replace a damaged one. A database that does not open is
//! replaced by a new directory.

mod rewrite;

use std::fs::{self, File};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use janua_base::caches;
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::task::panic_text;
use parking_lot::Mutex;

use super::Tree;
use super::cache::RecordCache;
use super::cleaner::Cleaner;
use super::meta::{ConvertMeta, META, convert_meta};
use super::watchdog::{self, Limits};
use crate::files::private_dir;
use crate::space::Space;
use crate::{Classify, RecordClass};

/// Size of sled's cache of pages in bytes. Records that are read again are in `RecordCache`, which needs less memory
/// for each of them.
const PAGE_CACHE: u64 = 8 * 1024 * 1024;

/// Size of sled's file in bytes above which it is cleaned.
const CLEANED_ABOVE: u64 = 64 * 1024 * 1024;

/// Size of a tree's journal in bytes at which its sweep starts at the latest. A start reads the journal.
const MAX_JOURNAL: u64 = 64 * 1024 * 1024;

/// sled database of a node.
pub struct Store {
    dir: PathBuf,
    space: Arc<Space>,
    classify: Classify,
    cache: Arc<RecordCache>,
    cleaner: Arc<Cleaner>,
    journal_bytes: usize,
    db: Mutex<Option<sled::Db>>,
    /// Open trees. The lock keeps a rewrite from replacing the database.
    trees: Mutex<Vec<Weak<Tree>>>,
    /// Number of the newest database, locked during a rewrite. None is used twice.
    rewriting: Mutex<u64>,
    is_rewrite_cancelled: AtomicBool,
    /// Next generation. None is used twice, not even across databases, since a replaced tree is
    /// dropped by name.
    next_generation: AtomicU64,
}

impl Store {
    /// Opens the database in a directory; a database that does not open is replaced.
    pub fn open(dir: &Path, cache_bytes: u64, shards: u16) -> io::Result<Self> {
        sweep(dir);
        private_dir(dir)?;
        let valid = rewrite::keep_oldest(dir)?;
        let db = match open_guarded(&valid) {
            Ok(db) => db,
            Err(error) => {
                tracing::error!(%error, "state does not open, it will be rebuilt");
                metrics::counter!("janua_storage_damage_total").increment(1);
                abandon(dir)?;
                open_guarded(dir).map_err(io::Error::other)?
            }
        };
        let cleaner = Cleaner::new(CLEANED_ABOVE);
        cleaner.start(&db);
        let db = Mutex::new(Some(db));
        let cache = RecordCache::new(cache_bytes);
        // Records of the journals stay in memory, also if the cache drops them.
        let journal_bytes = (cache_bytes / 4 / u64::from(shards.max(1))).min(MAX_JOURNAL) as usize;
        Ok(Self {
            dir: dir.into(),
            space: Arc::default(),
            classify: |_| RecordClass::Current,
            cache,
            cleaner,
            journal_bytes,
            db,
            trees: Mutex::default(),
            rewriting: Mutex::new(rewrite::number_of(&valid).unwrap_or_default()),
            is_rewrite_cancelled: AtomicBool::default(),
            next_generation: AtomicU64::new(0),
        })
    }

    /// Limits the trees that are opened from now on to the space of a disk.
    pub fn with_space(mut self, space: Arc<Space>) -> Self {
        self.space = space;
        self
    }

    /// Sets the classes of the records in the trees that are opened from now on.
    pub fn with_classifier(mut self, classify: Classify) -> Self {
        self.classify = classify;
        self
    }

    /// Returns the space of the disk.
    pub fn space(&self) -> &Arc<Space> {
        &self.space
    }

    /// Opens the newest readable tree of a shard, or a new one. Other trees of the shard are
    /// dropped.
    pub fn tree(&self, shard: ShardId) -> Result<Arc<Tree>, StorageError> {
        let mut generations = self.generations(shard)?;
        let newest = generations.last().map_or(0, |last| last + 1);
        self.next_generation.fetch_max(newest, Ordering::SeqCst);
        while let Some(generation) = generations.pop() {
            match self.open_tree(shard, generation) {
                Ok(tree) if !tree.is_fresh() => {
                    self.drop_all(shard, &generations);
                    return Ok(tree);
                }
                Ok(_) => self.drop_all(shard, &[generation]),
                Err(error) => {
                    tracing::error!(%error, "state damaged, it will be rebuilt");
                    metrics::counter!("janua_storage_damage_total").increment(1);
                    self.drop_all(shard, &[generation]);
                }
            }
        }
        self.fresh(shard)
    }

    /// Converts the metadata of all trees of a shard, before one of them is opened. Damaged metadata stays as it is.
    pub fn convert_meta(&self, shard: ShardId, convert: ConvertMeta) -> Result<(), StorageError> {
        for generation in self.generations(shard)? {
            let records = self.with(|db| db.open_tree(name(shard, generation)))?;
            let stored = guarded(|| records.get(META))?;
            if let Some(converted) = stored.and_then(|stored| convert_meta(stored, convert)) {
                guarded(|| records.insert(META, converted))?;
            }
        }
        Ok(())
    }

    /// Creates another, empty tree of a shard.
    pub fn fresh(&self, shard: ShardId) -> Result<Arc<Tree>, StorageError> {
        let newest = self.generations(shard)?.last().map_or(0, |last| last + 1);
        self.next_generation.fetch_max(newest, Ordering::SeqCst);
        self.open_tree(shard, self.next_generation.fetch_add(1, Ordering::SeqCst))
    }

    /// Lets the last reader drop a tree that a newer one has replaced. A damaged tree is dropped at once.
    pub fn drop_after_readers(self: &Arc<Self>, tree: &Tree) {
        if tree.damage().is_some() {
            self.drop_tree(tree);
        } else {
            tree.replaced_in.get_or_init(|| Arc::downgrade(self));
            tree.retire("a newer one has replaced it");
        }
    }

    /// Drops a tree at once. Its remaining readers receive errors.
    pub fn drop_tree(&self, tree: &Tree) {
        tree.retire("another one has taken its place");
        self.cleaner.interrupt();
        let name = tree.name();
        if let Err(error) = self.with(|db| db.drop_tree(&name)) {
            tracing::warn!(%error, "a replaced tree could not be removed");
        }
    }

    /// Replaces the database by a new one. Trees of the old one become unusable.
    pub fn replace(&self) -> Result<(), StorageError> {
        let _no_rewrite = self.cancel_rewrite();
        let mut db = self.db.lock();
        drop(self.cleaner.stop());
        drop_guarded(db.take());
        abandon(&self.dir)?;
        self.cleaner.start(db.insert(open_guarded(&self.dir)?));
        Ok(())
    }

    /// Writes everything to disk and closes the database. After `Ok` the data is on stable storage;
    /// sled's own flush does not guarantee that.
    pub fn close(&self) -> io::Result<()> {
        let _no_rewrite = self.cancel_rewrite();
        let Some(db) = self.db.lock().take() else { return Ok(()) };
        let flushed = self.cleaner.stop().and_then(|()| guarded(|| db.flush()));
        drop_guarded(Some(db));
        flushed.map_err(io::Error::other)?;
        for_each_file(&self.dir, &mut |path| File::open(path)?.sync_all())
    }

    /// Returns the size on disk in bytes.
    pub fn bytes(&self) -> u64 {
        self.with(sled::Db::size_on_disk).unwrap_or(0)
    }

    fn with<T>(&self, work: impl FnOnce(&sled::Db) -> sled::Result<T>) -> Result<T, StorageError> {
        let db = self.db.lock().clone();
        let db = db.ok_or_else(|| StorageError::Io("the state is closed".into()))?;
        guarded(|| work(&db))
    }

    fn open_tree(&self, shard: ShardId, generation: u64) -> Result<Arc<Tree>, StorageError> {
        let mut trees = self.trees.lock();
        let records = self.with(|db| db.open_tree(name(shard, generation)))?;
        let cleaner = self.cleaner.clone();
        let mut tree =
            Tree::open(shard, records, &self.cache, cleaner, self.journal_bytes, self.classify)?;
        tree.space = self.space.clone();
        let tree = Arc::new(tree);
        caches::register("journal", &tree, |tree| tree.deferred.read().size());
        trees.retain(|tree| tree.strong_count() > 0);
        trees.push(Arc::downgrade(&tree));
        Ok(tree)
    }

    fn drop_all(&self, shard: ShardId, generations: &[u64]) {
        for generation in generations {
            if let Err(error) = self.with(|db| db.drop_tree(name(shard, *generation))) {
                tracing::warn!(%error, "an old tree could not be removed");
            }
        }
    }

    fn generations(&self, shard: ShardId) -> Result<Vec<u64>, StorageError> {
        let prefix = format!("shard-{shard}-");
        let names = self.with(|db| Ok(db.tree_names()))?;
        let texts = names.iter().filter_map(|name| std::str::from_utf8(name).ok());
        let numbers = texts.filter_map(|text| text.strip_prefix(&prefix)?.parse().ok());
        let mut generations: Vec<u64> = numbers.collect();
        generations.sort_unstable();
        Ok(generations)
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        drop(self.cleaner.stop());
    }
}

fn name(shard: ShardId, generation: u64) -> String {
    format!("shard-{shard}-{generation}")
}

/// Opens sled under a watchdog, since damaged files make it panic or hang.
///
/// Invariant: an instance that the watchdog has abandoned never touches the files of its successor. Its
/// threads may still run, and sled opens files by path at any time. So its path leads through an empty
/// directory, the fence: `state/fence-0/..`. In the successor's directory that name is a file, and the path
/// is invalid.
fn open_guarded(dir: &Path) -> Result<sled::Db, StorageError> {
    let fence = fence(dir, closed_fences(dir));
    private_dir(&fence)?;
    let config =
        sled::Config::new().path(fence.join("..")).cache_capacity(PAGE_CACHE).flush_every_ms(None);
    let _occupied = occupy_free_memory();
    let opened = watchdog::run(Limits::for_size(size(dir)), move || guarded(|| config.open()))?;
    opened.unwrap_or_else(|| Err(StorageError::Damaged("sled hangs while it opens".into())))
}

/// Occupies the free ranges of the allocator, without touching them.
///
/// Decision: sled allocates 27 MB of zeroed tables, and uses almost none of it. The allocator clears a range that it
/// reuses, which makes it resident. A new range of the system needs no clearing.
fn occupy_free_memory() -> [Vec<u8>; 48] {
    const SMALLEST_TABLE: usize = 512 * 1024;
    std::hint::black_box(std::array::from_fn(|_| Vec::with_capacity(SMALLEST_TABLE)))
}

fn fence(dir: &Path, number: u32) -> PathBuf {
    dir.join(format!("fence-{number}"))
}

/// Returns the number of abandoned databases that had this directory.
fn closed_fences(dir: &Path) -> u32 {
    (0..u32::MAX).find(|number| !fence(dir, *number).is_file()).unwrap_or_default()
}

/// Runs a sled operation, which may panic on damaged files. All errors count as damage, which a
/// reload repairs. The exception is a disk that rejects writes, since it would also reject the
/// reloaded state.
pub fn guarded<T>(work: impl FnOnce() -> sled::Result<T>) -> Result<T, StorageError> {
    match catch_unwind(AssertUnwindSafe(work)) {
        Ok(Ok(done)) => Ok(done),
        Ok(Err(sled::Error::Io(error))) if refuses_writes(error.kind()) => {
            Err(StorageError::Io(format!("sled: {error}")))
        }
        Ok(Err(error)) => Err(StorageError::Damaged(format!("sled: {error}"))),
        Err(panic) => Err(StorageError::Damaged(format!("sled: {}", panic_text(&*panic)))),
    }
}

fn refuses_writes(kind: io::ErrorKind) -> bool {
    use io::ErrorKind::{PermissionDenied, QuotaExceeded, ReadOnlyFilesystem, StorageFull};
    matches!(kind, StorageFull | QuotaExceeded | ReadOnlyFilesystem | PermissionDenied)
}

fn size(dir: &Path) -> u64 {
    let mut bytes = 0;
    // Unreadable files are ignored.
    drop(for_each_file(dir, &mut |path| {
        bytes += fs::metadata(path)?.len();
        Ok(())
    }));
    bytes
}

/// Calls `work` with every file in a directory, recursively, and then with the directory.
fn for_each_file(dir: &Path, work: &mut dyn FnMut(&Path) -> io::Result<()>) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            for_each_file(&entry.path(), work)?;
        } else {
            work(&entry.path())?;
        }
    }
    work(dir)
}

/// Drops a database, or trees of it.
fn drop_guarded<T>(db: T) {
    if let Err(error) = guarded(move || {
        drop(db);
        Ok(())
    }) {
        tracing::warn!(%error, "the replaced state did not close");
    }
}

/// Replaces a directory by an empty one, and deletes the old one as far as possible.
fn abandon(dir: &Path) -> io::Result<()> {
    let last_fence = closed_fences(dir);
    let mut number = 0;
    let aside = loop {
        let aside = dir.with_extension(format!("damaged-{number}"));
        if !aside.exists() {
            break aside;
        }
        number += 1;
    };
    match fs::rename(dir, &aside) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    remove(&aside);
    private_dir(dir)?;
    (0..=last_fence).try_for_each(|number| File::create(fence(dir, number)).map(drop))
}

/// Deletes directories that earlier runs could not delete.
fn sweep(dir: &Path) {
    let (Some(parent), Some(stem)) = (dir.parent(), dir.file_name().and_then(|name| name.to_str()))
    else {
        return;
    };
    let prefix = format!("{stem}.damaged-");
    let entries = fs::read_dir(parent).into_iter().flatten().flatten();
    for entry in entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(&prefix)) {
        remove(&entry.path());
    }
}

fn remove(dir: &Path) {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            tracing::warn!(%error, dir = %dir.display(), "damaged state could not be removed");
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_reader_drops_a_replaced_tree() {
        let parent = tempfile::tempdir().expect("a directory");
        let store = Store::open(&parent.path().join("state"), crate::MIB, 1).expect("a database");
        let store = Arc::new(store);
        let reader = store.fresh(ShardId(0)).expect("a tree");
        let _newer = store.fresh(ShardId(0)).expect("a tree");
        store.drop_after_readers(&reader);
        assert!(reader.flush().is_err(), "a replaced tree accepts writes");
        assert_eq!(store.generations(ShardId(0)).expect("names"), [0, 1]);
        drop(reader);
        assert_eq!(store.generations(ShardId(0)).expect("names"), [1]);
    }

    #[test]
    fn an_abandoned_database_cannot_write_into_its_successor() {
        let parent = tempfile::tempdir().expect("a directory");
        let dir = parent.path().join("state");
        let abandoned = open_guarded(&dir).expect("a database");
        abandon(&dir).expect("an empty directory");
        let _successor = open_guarded(&dir).expect("a database");
        // sled stores a large value in a file of its own.
        drop(abandoned.insert("key", vec![1; 1024 * 1024]));
        assert_eq!(fs::read_dir(dir.join("blobs")).expect("a directory").count(), 0);
        std::mem::forget(abandoned);
    }
}
