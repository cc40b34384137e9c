//! Watches of the keys of one ordered map. A write marks the watches of its keys, and no others.
//!
//! Invariant: a reader adds its watch before it reads. A writer marks the watches before its values are
//! visible, and holds the lock until they are. Otherwise a cached result, such as a valid session, could
//! still look current after another reader has seen its revocation.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use xxhash_rust::xxh3::xxh3_64;

use super::{add_watch, is_recording};

/// Maximum length of a watched prefix. A longer one is shortened, and so includes more keys.
const MAX_PREFIX: usize = 63;

/// The watches of one map.
#[derive(Default)]
pub struct Watches(Arc<Mutex<Table>>);

#[derive(Default)]
struct Table {
    /// Unmarked watches by the hash of their key or prefix. A collision only marks a watch without need.
    watches: HashMap<u64, Weak<Watch>>,
    /// One bit for each length that a watched prefix has had.
    prefix_lengths: u64,
    is_closed: bool,
}

/// The watch of a key or a prefix. All values that depend on it share it.
pub(super) struct Watch {
    table: Arc<Mutex<Table>>,
    hash: u64,
    has_changed: AtomicBool,
}

impl Watches {
    /// Makes the running computation depend on a key, whether it has a value or not.
    pub fn watch_key(&self, key: &[u8]) {
        if is_recording() {
            self.watch(key);
        }
    }

    /// Makes the running computation depend on all keys with a prefix.
    pub fn watch_prefix(&self, prefix: &[u8]) {
        if is_recording() {
            let length = prefix.len().min(MAX_PREFIX);
            self.0.lock().prefix_lengths |= 1 << length;
            self.watch(&prefix[..length]);
        }
    }

    fn watch(&self, key: &[u8]) {
        let hash = xxh3_64(key);
        let is_same = |known: &Watch| known.hash == hash && Arc::ptr_eq(&known.table, &self.0);
        add_watch(is_same, || {
            let mut table = self.0.lock();
            let has_changed = AtomicBool::new(table.is_closed);
            let create = || Arc::new(Watch { table: self.0.clone(), hash, has_changed });
            if table.is_closed {
                return create();
            }
            let place = table.watches.entry(hash).or_default();
            place.upgrade().unwrap_or_else(|| {
                let watch = create();
                *place = Arc::downgrade(&watch);
                watch
            })
        });
    }

    /// Marks the watches of these keys, and then calls `publish`, which makes their new values visible.
    pub fn change<'a>(&self, keys: impl Iterator<Item = &'a Vec<u8>>, publish: impl FnOnce()) {
        let mut table = self.0.lock();
        keys.for_each(|key| table.mark_key(key));
        publish();
    }

    /// Marks all present and future watches, because the map is closed or replaced.
    pub fn close(&self) {
        let mut table = self.0.lock();
        table.is_closed = true;
        std::mem::take(&mut table.watches).into_values().for_each(mark);
    }

    /// The number of unmarked watches.
    #[cfg(test)]
    pub(super) fn count(&self) -> usize {
        self.0.lock().watches.len()
    }
}

impl Table {
    fn mark_key(&mut self, key: &[u8]) {
        let mut part = Some(key);
        let mut lengths = self.prefix_lengths;
        while let Some(bytes) = part {
            self.watches.remove(&xxh3_64(bytes)).into_iter().for_each(mark);
            part = key.get(..lengths.trailing_zeros() as usize).filter(|_| lengths != 0);
            lengths &= lengths.wrapping_sub(1);
        }
    }
}

fn mark(watch: Weak<Watch>) {
    if let Some(watch) = watch.upgrade() {
        watch.has_changed.store(true, Ordering::SeqCst);
    }
}

impl Watch {
    pub fn has_changed(&self) -> bool {
        self.has_changed.load(Ordering::SeqCst)
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        // A marked watch has left the table, and its writer may still hold the lock.
        if self.has_changed() {
            return;
        }
        let watches = &mut self.table.lock().watches;
        if watches.get(&self.hash).is_some_and(|watch| watch.strong_count() == 0) {
            watches.remove(&self.hash);
        }
        if watches.len() < watches.capacity() / 8 {
            watches.shrink_to(2 * watches.len());
        }
    }
}
