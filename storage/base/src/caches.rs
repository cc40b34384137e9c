//! Sizes of the caches and tables in memory, for metrics. A size is read on demand, so no access pays for it.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;

/// Size of a cache.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Size {
    pub entries: usize,
    /// Memory of the entries, if the cache counts it.
    pub bytes: Option<usize>,
}

impl Size {
    /// Creates the size of a cache that counts only its entries.
    pub fn entries(entries: usize) -> Self {
        Self { entries, bytes: None }
    }
}

#[derive(Clone)]
struct Registration {
    cache: Weak<dyn Send + Sync>,
    size: Arc<dyn Fn() -> Size + Send + Sync>,
}

static CACHES: Mutex<BTreeMap<&str, Vec<Registration>>> = Mutex::new(BTreeMap::new());

/// Adds a cache to the sum under a name, until it is dropped.
pub fn register<T: Send + Sync + 'static>(
    name: &'static str,
    cache: &Arc<T>,
    size: impl Fn(&T) -> Size + Send + Sync + 'static,
) {
    let cache = Arc::downgrade(cache);
    let weak = cache.clone();
    let size = Arc::new(move || weak.upgrade().map(|cache| size(&cache)).unwrap_or_default());
    let mut caches = CACHES.lock();
    let known = caches.entry(name).or_default();
    if known.len() == known.capacity() {
        known.retain(|known| known.cache.strong_count() > 0);
    }
    known.push(Registration { cache, size });
}

/// Registers a new cache that counts only its entries.
pub fn counted<T: Send + Sync + 'static>(
    name: &'static str,
    cache: T,
    len: fn(&T) -> usize,
) -> Arc<T> {
    let cache = Arc::new(cache);
    register(name, &cache, move |cache| Size::entries(len(cache)));
    cache
}

/// Returns the sum for each name.
pub fn sizes() -> BTreeMap<&'static str, Size> {
    // The caches have their own locks.
    let caches = CACHES.lock().clone();
    let sum = |known: Vec<Registration>| {
        let mut sum = Size::default();
        for size in known.iter().map(|known| (known.size)()) {
            sum.entries += size.entries;
            if let Some(bytes) = size.bytes {
                *sum.bytes.get_or_insert(0) += bytes;
            }
        }
        sum
    };
    caches.into_iter().map(|(name, known)| (name, sum(known))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn caches_of_one_name_count_together_until_they_are_dropped() {
        let [first, _second] = [2, 3].map(|len| counted("test", vec![0; len], Vec::len));
        assert_eq!(sizes()["test"], Size::entries(5));
        drop(first);
        assert_eq!(sizes()["test"], Size::entries(3));
    }
}
