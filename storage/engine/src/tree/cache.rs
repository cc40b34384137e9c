//! Cache of single records in front of the database, which decodes a whole page for each read.
//!
//! Invariant: a cached record is equal to the one in the database. A reader stores a record through a
//! guard, which fails if the record has changed meanwhile: the tree writes to the database first, and
//! then updates the cache. Until then, readers find the new value in `pending`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use janua_base::error::StorageError;
use quick_cache::Weighter;
use quick_cache::sync::{Cache, GuardResult};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Memory that a record takes besides its key and value, in bytes.
const OVERHEAD: usize = 80;

/// Byte between the key and the value of a record that exists.
const PRESENT: u8 = 1;

/// Cached record, or its absence. Its hash identifies it in the cache, and its key excludes collisions.
#[derive(Clone)]
struct Entry {
    tree: u32,
    key_length: u32,
    /// The key alone, or followed by `PRESENT` and the value.
    key_and_value: Box<[u8]>,
}

impl Entry {
    fn new(tree: u32, key: &[u8], value: Option<&[u8]>) -> Self {
        let bytes = value.map_or_else(|| key.to_vec(), |value| [key, &[PRESENT], value].concat());
        Self { tree, key_length: key.len() as u32, key_and_value: bytes.into() }
    }

    /// False for another record with the same hash.
    fn has_key(&self, tree: u32, key: &[u8]) -> bool {
        self.tree == tree && self.key_and_value[..self.key_length as usize] == *key
    }

    fn is_present(&self) -> bool {
        self.key_and_value.len() > self.key_length as usize
    }

    fn into_value(self) -> Option<Vec<u8>> {
        self.is_present().then(|| {
            let mut bytes = self.key_and_value.into_vec();
            bytes.drain(..=self.key_length as usize);
            bytes
        })
    }
}

#[derive(Clone)]
struct Size;

impl Weighter<u64, Entry> for Size {
    fn weight(&self, _: &u64, entry: &Entry) -> u64 {
        (entry.key_and_value.len() + OVERHEAD) as u64
    }
}

/// Estimated size of a cached record in bytes.
const ESTIMATE: u64 = 448;

/// Cache that all trees of a node share. The frequently used ones fill it.
pub struct RecordCache {
    records: Cache<u64, Entry, Size>,
    trees: AtomicU32,
}

impl RecordCache {
    /// Creates a cache that uses at most this many bytes.
    pub fn new(bytes: u64) -> Arc<Self> {
        let records = Cache::with_weighter((bytes / ESTIMATE) as usize, bytes, Size);
        Arc::new(Self { records, trees: AtomicU32::new(0) })
    }
}

/// Cached records of one tree.
pub struct TreeCache {
    shared: Arc<RecordCache>,
    /// Number of the tree. No other tree has it, not even an earlier one of the same shard.
    tree: u32,
}

impl TreeCache {
    /// Adds an empty part to a cache.
    pub fn new(shared: &Arc<RecordCache>) -> Self {
        let tree = shared.trees.fetch_add(1, Ordering::Relaxed);
        Self { shared: shared.clone(), tree }
    }

    /// Returns a cached record, or else the one that `load` reads from the database.
    pub fn get(
        &self,
        key: &[u8],
        load: impl FnOnce() -> Result<Option<Vec<u8>>, StorageError>,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        // Without a time limit, this thread would wait for another reader of the record.
        match self.shared.records.get_value_or_guard(&self.hash(key), Some(Duration::ZERO)) {
            GuardResult::Value(entry) if entry.has_key(self.tree, key) => Ok(entry.into_value()),
            GuardResult::Value(_) | GuardResult::Timeout => load(),
            GuardResult::Guard(guard) => {
                let loaded = load()?;
                // This fails if the record has changed meanwhile, and the cache stays without it.
                drop(guard.insert(Entry::new(self.tree, key, loaded.as_deref())));
                Ok(loaded)
            }
        }
    }

    /// Replaces a record that the database has received, if it is cached.
    ///
    /// Decision: a new record does not take the place of its absence. Most are never read, such as
    /// the outcomes of requests.
    pub fn update(&self, key: &[u8], value: Option<&[u8]>) {
        let (hash, records) = (self.hash(key), &self.shared.records);
        let is_replaced = value.is_some()
            && records.peek(&hash).is_some_and(|cached| cached.is_present())
            && records.replace(hash, Entry::new(self.tree, key, value), true).is_ok();
        // This also makes the guard of a concurrent reader fail.
        if !is_replaced {
            records.remove(&hash);
        }
    }

    /// Returns the cache that the trees share.
    #[cfg(test)]
    pub fn shared(&self) -> &Arc<RecordCache> {
        &self.shared
    }

    fn hash(&self, key: &[u8]) -> u64 {
        xxh3_64_with_seed(key, self.tree.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cache() -> TreeCache {
        TreeCache::new(&RecordCache::new(1024 * 1024))
    }

    /// Reads the record `a`, which the database stores as `stored`.
    fn read(cache: &TreeCache, stored: Option<&str>) -> Option<Vec<u8>> {
        cache.get(b"a", || Ok(stored.map(Into::into))).expect("a read")
    }

    #[test]
    fn a_record_is_read_once() {
        let cache = cache();
        assert_eq!(read(&cache, Some("x")).as_deref(), Some(b"x".as_slice()));
        assert_eq!(read(&cache, None).as_deref(), Some(b"x".as_slice()));
        assert_eq!(read(&TreeCache::new(&cache.shared), None), None);
        cache.update(b"a", Some(b"y"));
        assert_eq!(read(&cache, None).as_deref(), Some(b"y".as_slice()));
        cache.update(b"a", None);
        assert_eq!(read(&cache, None), None);
    }

    #[test]
    fn a_record_that_changes_while_it_is_read_is_not_cached() {
        for new in [Some(b"new".as_slice()), None] {
            let cache = cache();
            let old = cache.get(b"a", || {
                cache.update(b"a", new);
                Ok(Some(b"old".to_vec()))
            });
            assert_eq!(old.expect("a read").as_deref(), Some(b"old".as_slice()));
            assert_eq!(read(&cache, None), None);
        }
    }

    #[test]
    fn a_record_is_absent_until_it_is_written() {
        let cache = cache();
        assert_eq!(read(&cache, None), None);
        assert_eq!(read(&cache, Some("not read")), None);
        cache.update(b"a", Some(b""));
        assert_eq!(read(&cache, Some("")), Some(Vec::new()));
        assert_eq!(read(&cache, None), Some(Vec::new()));
    }

    #[test]
    fn a_record_that_is_created_while_it_is_read_is_not_cached_as_absent() {
        let cache = cache();
        let old = cache.get(b"a", || {
            cache.update(b"a", Some(b"new"));
            Ok(None)
        });
        assert_eq!(old.expect("a read"), None);
        assert_eq!(read(&cache, Some("new")).as_deref(), Some(b"new".as_slice()));
    }

    #[test]
    fn another_record_with_the_same_hash_is_not_returned() {
        let cache = cache();
        for (tree, key) in [(cache.tree, "b"), (cache.tree, "ab"), (cache.tree + 1, "a")] {
            let other = Entry::new(tree, key.as_bytes(), Some(b"x"));
            cache.shared.records.insert(cache.hash(b"a"), other);
            assert_eq!(read(&cache, None), None);
        }
    }

    #[test]
    fn the_size_is_limited() {
        let cache = TreeCache::new(&RecordCache::new(100_000));
        for number in 0..10_000_u32 {
            let read = cache.get(&number.to_be_bytes(), || Ok(Some(vec![0])));
            assert_eq!(read.expect("a read"), Some(vec![0]));
        }
        assert!((50_000..110_000).contains(&cache.shared.records.weight()));
    }
}
