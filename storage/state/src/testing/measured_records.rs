//! A measure of the work of a read that does not depend on time.

use std::sync::atomic::{AtomicUsize, Ordering};

use janua_base::error::StorageError;
use janua_base::records::{Records, Visit};

/// Records that count each lookup, and each record that a scan visits.
pub struct MeasuredRecords<'a> {
    records: &'a dyn Records,
    reads: AtomicUsize,
}

impl<'a> MeasuredRecords<'a> {
    pub fn new(records: &'a dyn Records) -> Self {
        Self { records, reads: AtomicUsize::new(0) }
    }

    pub fn reads(&self) -> usize {
        self.reads.load(Ordering::Relaxed)
    }
}

impl Records for MeasuredRecords<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        self.records.get(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        self.records.scan(prefix, after, &mut |key, value| {
            self.reads.fetch_add(1, Ordering::Relaxed);
            visit(key, value)
        })
    }
}
