//! A bounded map that tenants share. A full one evicts a random entry of the tenant that uses the most memory.
//! One tenant can therefore use all free memory, but cannot displace a smaller one.
//!
//! The same holds for the users of a tenant. A hash assigns each to a bucket, and the largest bucket loses the entry.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::BuildHasher;
use std::sync::Arc;

use janua_base::caches::Size;
use parking_lot::RwLock;

use super::CheckKey;

/// Number of parts, each with its own lock.
const PARTS: usize = 32;

/// Memory of an entry in the tables, in bytes.
const OVERHEAD: usize = 112;

/// Maximum size of an entry, in bytes.
const MAX_ENTRY_BYTES: usize = 64 * 1024;

/// Number of buckets of a tenant.
const BUCKETS: u64 = 64;

/// The tenant and the bucket of an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Owner {
    tenant: u32,
    bucket: u8,
}

impl Owner {
    pub fn new(tenant: u32, user_hash: u64) -> Self {
        Self { tenant, bucket: (user_hash % BUCKETS) as u8 }
    }
}

pub(super) struct FairCache<V> {
    parts: [RwLock<Part<V>>; PARTS],
    max_part_bytes: usize,
}

struct Entry<V> {
    value: Arc<V>,
    owner: Owner,
    bytes: usize,
}

struct Part<V> {
    entries: HashMap<CheckKey, Entry<V>>,
    shares: Shares,
}

/// The memory of each tenant in one part.
#[derive(Default)]
struct Shares {
    by_tenant: HashMap<u32, Share>,
    /// The bytes and the number of each tenant.
    by_size: BTreeSet<(usize, u32)>,
    bytes: usize,
    /// Number of evictions. Its hash selects the next entry.
    evictions: u64,
}

#[derive(Default)]
struct Share {
    bytes: usize,
    buckets: BTreeMap<u8, Bucket>,
}

#[derive(Default)]
struct Bucket {
    bytes: usize,
    keys: Vec<CheckKey>,
}

impl<V> FairCache<V> {
    pub fn new(max_bytes: usize) -> Self {
        let part = |_| RwLock::new(Part { entries: HashMap::new(), shares: Shares::default() });
        Self { parts: std::array::from_fn(part), max_part_bytes: max_bytes / PARTS }
    }

    pub fn get(&self, key: CheckKey) -> Option<Arc<V>> {
        self.part(key).read().entries.get(&key).map(|entry| entry.value.clone())
    }

    /// Adds or replaces a value that owns this many bytes on the heap.
    pub fn insert(&self, key: CheckKey, owner: Owner, heap_bytes: usize, value: V) {
        let bytes = heap_bytes + size_of::<V>() + OVERHEAD;
        if bytes > MAX_ENTRY_BYTES.min(self.max_part_bytes) {
            return;
        }
        let entry = Entry { value: Arc::new(value), owner, bytes };
        let Part { entries, shares } = &mut *self.part(key).write();
        match entries.get(&key) {
            // The old entry is invalid, and `retain` removes it.
            Some(old) if old.owner != owner => return,
            Some(old) => _ = shares.resize(owner, old.bytes, bytes),
            None => shares.resize(owner, 0, bytes).keys.push(key),
        }
        entries.insert(key, entry);
        while shares.bytes > self.max_part_bytes
            && let Some(evicted) = shares.take_key().and_then(|key| entries.remove(&key))
        {
            shares.resize(evicted.owner, evicted.bytes, 0);
        }
    }

    /// Keeps only the values that pass a test, and frees the memory of the others.
    pub fn retain(&self, keep: impl Fn(&V) -> bool) {
        for part in &self.parts {
            let Part { entries, shares } = &mut *part.write();
            entries.retain(|_, entry| keep(&entry.value));
            entries.shrink_to(2 * entries.len());
            *shares = Shares::default();
            for (key, entry) in entries {
                shares.resize(entry.owner, 0, entry.bytes).keys.push(*key);
            }
        }
    }

    pub fn size(&self) -> Size {
        let parts = || self.parts.iter().map(RwLock::read);
        Size {
            entries: parts().map(|part| part.entries.len()).sum(),
            bytes: Some(parts().map(|part| part.shares.bytes).sum()),
        }
    }

    fn part(&self, key: CheckKey) -> &RwLock<Part<V>> {
        &self.parts[key.0 as usize % PARTS]
    }
}

impl Shares {
    fn resize(&mut self, owner: Owner, removed: usize, added: usize) -> &mut Bucket {
        let tenant = owner.tenant;
        let share = self.by_tenant.entry(tenant).or_default();
        self.by_size.remove(&(share.bytes, tenant));
        share.bytes = share.bytes + added - removed;
        self.by_size.insert((share.bytes, tenant));
        self.bytes = self.bytes + added - removed;
        let bucket = share.buckets.entry(owner.bucket).or_default();
        bucket.bytes = bucket.bytes + added - removed;
        bucket
    }

    /// Removes a random key of the largest tenant's largest bucket.
    fn take_key(&mut self) -> Option<CheckKey> {
        self.evictions += 1;
        let random = self.by_tenant.hasher().hash_one(self.evictions);
        let buckets = self.by_tenant.get_mut(&self.by_size.last()?.1)?.buckets.values_mut();
        let keys = &mut buckets.max_by_key(|bucket| bucket.bytes)?.keys;
        let index = (random as usize).checked_rem(keys.len())?;
        Some(keys.swap_remove(index))
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;

    const MAX_BYTES: usize = 1 << 20;

    fn fill(cache: &FairCache<u64>, tenant: u32, keys: Range<u64>) {
        keys.for_each(|key| cache.insert(CheckKey(key, key), Owner::new(tenant, 0), 900, key));
    }

    fn count(cache: &FairCache<u64>, keys: Range<u64>) -> usize {
        keys.filter_map(|key| cache.get(CheckKey(key, key))).count()
    }

    #[test]
    fn one_tenant_uses_all_free_memory_and_displaces_no_other() {
        let cache = FairCache::new(MAX_BYTES);
        fill(&cache, 1, 0..200);
        fill(&cache, 2, 1000..20_000);
        fill(&cache, 3, 200..400);
        fill(&cache, 2, 20_000..40_000);
        assert_eq!(count(&cache, 0..400), 400);
        assert!((MAX_BYTES * 9 / 10..=MAX_BYTES).contains(&cache.size().bytes.unwrap()));
    }

    #[test]
    fn one_user_displaces_no_other_of_the_tenant() {
        let cache = FairCache::new(MAX_BYTES);
        (0..600).for_each(|key| {
            cache.insert(CheckKey(key, key), Owner::new(1, 1 + key % 63), 900, key)
        });
        fill(&cache, 1, 1000..20_000);
        assert_eq!(count(&cache, 0..600), 600);
    }

    #[test]
    fn a_full_cache_admits_each_repeated_key() {
        let cache = FairCache::new(MAX_BYTES);
        fill(&cache, 1, 0..2000);
        for key in 2000..4000 {
            (0..10).for_each(|_| fill(&cache, 1, key..key + 1));
            assert_eq!(count(&cache, key..key + 1), 1, "{key}");
        }
    }

    #[test]
    fn replaced_and_removed_entries_free_their_memory() {
        let cache = FairCache::new(MAX_BYTES);
        fill(&cache, 1, 0..100);
        let size = cache.size();
        fill(&cache, 1, 0..200);
        cache.retain(|value| *value < 100);
        assert_eq!(cache.size(), size);
        fill(&cache, 1, 0..100);
        assert_eq!(cache.size(), size);
    }

    #[test]
    fn a_cache_without_memory_stores_nothing() {
        let cache = FairCache::new(0);
        fill(&cache, 1, 0..100);
        assert_eq!(count(&cache, 0..100), 0);
    }
}
