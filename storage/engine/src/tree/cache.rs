//! Cache of single records in front of the database, which decodes a whole page for each read.
//!
//! Invariant: a cached record equals the one in the database. A reader stores a record through a guard, which
//! fails if the record has changed meanwhile. Otherwise a slow reader could put a revoked session back into
//! the cache. The tree writes to the database first and then updates the cache; until then, readers find the
//! new value in `pending`.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use janua_base::caches;
use janua_base::error::StorageError;
use parking_lot::Mutex;
use quick_cache::Weighter;
use quick_cache::sync::{Cache, GuardResult};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::entry::Entry;

/// Memory that a record takes besides its key and value, in bytes.
const OVERHEAD: usize = 96;

#[derive(Clone)]
struct Size;

impl Weighter<u64, Entry> for Size {
    fn weight(&self, _: &u64, entry: &Entry) -> u64 {
        (entry.bytes() + OVERHEAD) as u64
    }
}

/// Estimated size of a cached record in bytes.
const ESTIMATE: u64 = 448;

/// Number of absences that are kept besides one for every two entries of the cache.
const MIN_ABSENCES: usize = 1024;

/// Cache that all trees of a node share. The frequently used ones fill it.
pub struct RecordCache {
    records: Cache<u64, Entry, Size>,
    /// Hashes of the last absences that were cached, oldest first. Some of them have left the cache.
    absences: Mutex<VecDeque<u64>>,
    trees: AtomicU32,
}

impl RecordCache {
    /// Creates a cache that uses at most this many bytes. It allocates them as records are read.
    pub fn new(bytes: u64) -> Arc<Self> {
        let records = Cache::with_weighter((bytes / ESTIMATE) as usize, bytes, Size);
        let cache =
            Arc::new(Self { records, absences: Mutex::default(), trees: AtomicU32::new(0) });
        caches::register("records", &cache, |Self { records, .. }| caches::Size {
            entries: records.len(),
            bytes: Some(records.weight() as usize),
        });
        cache
    }

    /// Notes a cached absence, and removes the oldest ones beyond the limit.
    ///
    /// Decision: the limit follows the number of cached records, and not the capacity. Requests read absent keys that
    /// never return, which would fill a large cache over months. An absence that is still in use costs one more read.
    fn limit_absences(&self, added: u64) {
        let max = MIN_ABSENCES + self.records.len() / 2;
        let mut absences = self.absences.lock();
        absences.push_back(added);
        // Two for each new one, so that the list follows a cache that shrinks.
        let excess = absences.len().saturating_sub(max).min(2);
        for oldest in absences.drain(..excess) {
            self.records.remove_if(&oldest, |entry| entry.value().is_none());
        }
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
        let hash = self.hash(key);
        // Without a time limit, this thread would wait for another reader of the record.
        match self.shared.records.get_value_or_guard(&hash, Some(Duration::ZERO)) {
            GuardResult::Value(entry) if self.is_of_key(&entry, key) => {
                Ok(entry.value().map(<[u8]>::to_vec))
            }
            GuardResult::Value(_) | GuardResult::Timeout => load(),
            GuardResult::Guard(guard) => {
                let loaded = load()?;
                // This fails if the record has changed meanwhile, and the cache stays without it.
                drop(guard.insert(self.entry(key, loaded.as_deref())));
                if loaded.is_none() {
                    self.shared.limit_absences(hash);
                }
                Ok(loaded)
            }
        }
    }

    /// Returns a record or its absence, if it is cached. This counts as a use.
    pub fn find(&self, key: &[u8]) -> Option<Entry> {
        self.shared.records.get(&self.hash(key)).filter(|entry| self.is_of_key(entry, key))
    }

    /// Returns a record that exists, if it is cached.
    pub fn peek(&self, key: &[u8]) -> Option<Entry> {
        let cached = self.shared.records.peek(&self.hash(key));
        cached.filter(|entry| self.is_of_key(entry, key) && entry.value().is_some())
    }

    /// Creates an entry of this tree.
    pub fn entry(&self, key: &[u8], value: Option<&[u8]>) -> Entry {
        Entry::new(self.tree, key, value)
    }

    /// Adds a record of a tree that has no readers yet.
    pub fn insert(&self, entry: Entry) {
        self.shared.records.insert(self.hash(entry.key()), entry);
    }

    /// Replaces a record that the database has received, if it is cached.
    ///
    /// Decision: a new record only removes its cached absence, and is not cached itself. Most new records,
    /// such as the outcomes of requests, are never read, and would displace records that are.
    pub fn update(&self, key: &[u8], value: Option<&[u8]>) {
        if value.is_some() && self.peek(key).is_some() {
            self.replace(self.entry(key, value));
        } else {
            // This also makes the guard of a concurrent reader fail.
            self.shared.records.remove(&self.hash(key));
        }
    }

    /// Replaces a record that was cached a moment ago.
    pub fn replace(&self, entry: Entry) {
        let hash = self.hash(entry.key());
        if self.shared.records.replace(hash, entry, true).is_err() {
            self.shared.records.remove(&hash);
        }
    }

    /// False for another record with the same hash.
    fn is_of_key(&self, entry: &Entry, key: &[u8]) -> bool {
        entry.tree == self.tree && entry.key() == key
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
    fn a_large_cache_takes_memory_only_for_its_records() {
        let cache = TreeCache::new(&RecordCache::new(1 << 40));
        assert_eq!(read(&cache, Some("x")).as_deref(), Some(b"x".as_slice()));
        assert!(cache.shared.records.memory_used().total() < 10_000);
    }

    #[test]
    fn absences_do_not_fill_a_large_cache_and_displace_no_record() {
        let cache = TreeCache::new(&RecordCache::new(1 << 40));
        assert_eq!(read(&cache, None), None);
        cache.update(b"a", Some(b"x"));
        assert!(read(&cache, Some("x")).is_some());
        for number in 0..20_000_u32 {
            assert_eq!(cache.get(&number.to_be_bytes(), || Ok(None)).expect("a read"), None);
        }
        assert!(cache.shared.records.len() < 3 * MIN_ABSENCES);
        assert!(cache.find(&19_000_u32.to_be_bytes()).is_some());
        assert!(cache.peek(b"a").is_some());
    }

    #[test]
    fn each_cached_record_makes_room_for_an_absence() {
        let cache = TreeCache::new(&RecordCache::new(1 << 40));
        let keys = || (0..20_000_u32).map(u32::to_be_bytes);
        for key in keys() {
            cache.get(&key, || Ok((key[3] % 2 == 0).then(Vec::new))).expect("a read");
        }
        assert!(keys().all(|key| cache.find(&key).is_some()));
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
