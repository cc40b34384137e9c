//! The ordered map that the state machine reads, one per shard. It is a tree on disk in production
//! and a `BTreeMap` in tests. Values are payloads in the format of `codec`; the tree adds
//! checksums.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;

use crate::error::StorageError;

/// Called with each key and value in order; `Break` ends the scan.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> ControlFlow<()>;

/// Read access to the records of one shard.
pub trait Records: Send + Sync {
    /// The value under `key`.
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError>;

    /// The value under `key` before the present command. The read counts toward no limit of that command.
    fn get_uncounted(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.get(key)
    }

    /// Visits, in key order, every record whose key starts with `prefix` and is greater than
    /// `after`.
    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError>;
}

thread_local! {
    /// The number of records that the running read may still add to the cache; `None` for any number.
    static CACHE_ALLOWANCE: Cell<Option<usize>> = const { Cell::new(None) };
}

/// Runs a read that adds at most `records` records to the cache. It still finds those that are cached.
///
/// A search reads many records once. Without a limit, they would take the memory of the records that logins need.
pub fn with_cache_allowance<T>(records: usize, read: impl FnOnce() -> T) -> T {
    /// The allowance of an enclosing read, which is restored after a panic too.
    struct Outer(Option<usize>);
    impl Drop for Outer {
        fn drop(&mut self) {
            CACHE_ALLOWANCE.set(self.0);
        }
    }

    let _outer = Outer(CACHE_ALLOWANCE.replace(Some(records)));
    read()
}

/// Counts a record that the running read wants to add to the cache. Returns false if its allowance is used up.
pub fn take_cache_allowance() -> bool {
    let left = CACHE_ALLOWANCE.get();
    CACHE_ALLOWANCE.set(left.map(|left| left.saturating_sub(1)));
    left != Some(0)
}

impl Records for BTreeMap<Vec<u8>, Vec<u8>> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        Ok(BTreeMap::get(self, key).cloned())
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        let start = after.filter(|after| *after >= prefix).unwrap_or(prefix);
        let found = self
            .range(start.to_vec()..)
            .skip_while(|(key, _)| Some(key.as_slice()) == after)
            .take_while(|(key, _)| key.starts_with(prefix));
        for (key, value) in found {
            if visit(key, value).is_break() {
                break;
            }
        }
        Ok(())
    }
}
