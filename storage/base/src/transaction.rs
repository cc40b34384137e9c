//! Transaction of `apply`: an overlay on the records. It is discarded if the command is rejected.
//! The changes of several entries are written to the tree as one batch.

use std::any::Any;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::error::StorageError;
use crate::records::{Records, Visit};

/// New value of each key; `None` removes it.
pub type Overlay = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// Number of lookups and scans at which a command counts as an endless loop. The largest ones need far fewer.
const MAX_LOOKUPS: usize = 5_000_000;

/// A notification from the state machine to its observers. It never leaves the process, and the
/// engine passes it on unread.
pub type AnyEffect = Box<dyn Any + Send + Sync>;

/// The writes and effects of several consecutive entries.
#[derive(Debug, Default)]
pub struct Changes {
    /// New value of each key; `None` removes it.
    pub writes: Overlay,
    /// Effects for the observers of the shard, in order.
    pub effects: Vec<AnyEffect>,
}

/// The changes of the current command up to some point.
pub struct PendingChanges {
    writes: Overlay,
    effects: usize,
}

/// An overlay that collects writes. Reads include the records below it.
pub struct Transaction<'a> {
    records: &'a dyn Records,
    accepted: Changes,
    pending: Changes,
    /// The size of the values that the current command has read. It is the same on every node.
    read_bytes: AtomicUsize,
    /// The number of lookups and scans of the current command.
    lookups: AtomicUsize,
    /// The size of the keys and values that were accepted.
    written_bytes: usize,
    /// The size beyond which reads fail.
    pub max_read_bytes: usize,
}

impl<'a> Transaction<'a> {
    /// Creates an empty overlay on `records`.
    pub fn new(records: &'a dyn Records) -> Self {
        Self {
            records,
            accepted: Changes::default(),
            pending: Changes::default(),
            read_bytes: AtomicUsize::new(0),
            lookups: AtomicUsize::new(0),
            written_bytes: 0,
            max_read_bytes: usize::MAX,
        }
    }

    /// Continues with the writes of a finished transaction that was not stored.
    pub fn with_writes(mut self, writes: Overlay) -> Self {
        self.accepted.writes = writes;
        self
    }

    /// Writes an encoded record.
    pub fn put(&mut self, key: Vec<u8>, value: Vec<u8>) {
        self.pending.writes.insert(key, Some(value));
    }

    /// The number of changes of the current command.
    pub fn changes(&self) -> usize {
        self.pending.writes.len()
    }

    /// The number of keys that the earlier commands have changed.
    pub fn accepted_changes(&self) -> usize {
        self.accepted.writes.len()
    }

    /// The keys that the current command has changed, with their new values.
    pub fn writes(&self) -> impl Iterator<Item = (&[u8], Option<&[u8]>)> {
        self.pending.writes.iter().map(|(key, value)| (key.as_slice(), value.as_deref()))
    }

    /// The value of a key before the current command.
    pub fn previous(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.accepted.writes.get(key).cloned().map_or_else(|| self.records.get(key), Ok)
    }

    /// Starts the counts of read bytes and lookups for a new command.
    pub fn reset_read_bytes(&mut self) {
        *self.read_bytes.get_mut() = 0;
        *self.lookups.get_mut() = 0;
    }

    /// The size of the values that the current command has read.
    pub fn read_bytes(&self) -> usize {
        self.read_bytes.load(Ordering::Relaxed)
    }

    /// Only one thread uses a transaction, so the addition need not be atomic.
    fn count_read(&self, bytes: usize) -> Result<(), StorageError> {
        let total = self.read_bytes().saturating_add(bytes);
        self.read_bytes.store(total, Ordering::Relaxed);
        if total > self.max_read_bytes { Err(StorageError::ReadLimit) } else { Ok(()) }
    }

    /// Counts a read, and fails beyond `MAX_LOOKUPS`.
    ///
    /// Invariant: a command reads a bounded number of records. Otherwise damaged records that refer to each
    /// other in a cycle would make `apply` loop forever, on every replica.
    fn count_lookup(&self) -> Result<(), StorageError> {
        let lookups = self.lookups.load(Ordering::Relaxed);
        if lookups == MAX_LOOKUPS {
            return Err(StorageError::Damaged("a command reads records in an endless loop".into()));
        }
        self.lookups.store(lookups + 1, Ordering::Relaxed);
        Ok(())
    }

    /// Removes a record, if there is one.
    pub fn delete(&mut self, key: Vec<u8>) {
        self.pending.writes.insert(key, None);
    }

    /// Adds an effect, which is reported after the batch is written.
    pub fn effect(&mut self, effect: impl Any + Send + Sync) {
        self.pending.effects.push(Box::new(effect));
    }

    /// Accepts the changes of the current command.
    pub fn accept(&mut self) {
        let sizes = self.writes().map(|(key, value)| key.len() + value.map_or(0, <[u8]>::len));
        self.written_bytes += sizes.sum::<usize>();
        // Insert entries individually: `append` would rebuild the whole map for each command.
        self.accepted.writes.extend(std::mem::take(&mut self.pending.writes));
        self.accepted.effects.append(&mut self.pending.effects);
    }

    /// Returns the size of the keys and values that were accepted since the last call.
    pub fn take_written_bytes(&mut self) -> usize {
        std::mem::take(&mut self.written_bytes)
    }

    /// Discards the changes of the current command.
    pub fn discard(&mut self) {
        self.pending = Changes::default();
    }

    /// Copies the changes of the current command, for [`Self::roll_back`].
    pub fn pending(&self) -> PendingChanges {
        PendingChanges { writes: self.pending.writes.clone(), effects: self.pending.effects.len() }
    }

    /// True if the current command has given any key another value than it had after these changes.
    pub fn differs_from(&self, earlier: &PendingChanges) -> Result<bool, StorageError> {
        for (key, value) in &self.pending.writes {
            let is_same = match earlier.writes.get(key) {
                Some(before) => before == value,
                None => self.previous(key)? == *value,
            };
            if !is_same {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Discards the changes that the current command has made after these.
    pub fn roll_back(&mut self, kept: PendingChanges) {
        self.pending.writes = kept.writes;
        self.pending.effects.truncate(kept.effects);
    }

    /// The accepted writes, to be committed as one batch.
    pub fn finish(self) -> Changes {
        self.accepted
    }

    fn overlaid(&self, key: &[u8]) -> Option<&Option<Vec<u8>>> {
        self.pending.writes.get(key).or_else(|| self.accepted.writes.get(key))
    }
}

impl Records for Transaction<'_> {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.count_lookup()?;
        let value = match self.overlaid(key) {
            Some(value) => value.clone(),
            None => self.records.get(key)?,
        };
        self.count_read(value.as_ref().map_or(0, Vec::len))?;
        Ok(value)
    }

    fn get_uncounted(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StorageError> {
        self.previous(key)
    }

    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: Visit<'_>,
    ) -> Result<(), StorageError> {
        self.count_lookup()?;
        let mut counted = Ok(());
        let mut visit = |key: &[u8], value: &[u8]| {
            counted = self.count_read(key.len() + value.len());
            if counted.is_ok() { visit(key, value) } else { ControlFlow::Break(()) }
        };
        let mut written: BTreeMap<&[u8], Option<&[u8]>> = BTreeMap::new();
        for overlay in [&self.accepted.writes, &self.pending.writes] {
            let keys =
                overlay.range(prefix.to_vec()..).take_while(|(key, _)| key.starts_with(prefix));
            for (key, value) in
                keys.filter(|(key, _)| after.is_none_or(|after| key.as_slice() > after))
            {
                written.insert(key, value.as_deref());
            }
        }
        let mut written = written.into_iter().peekable();
        let mut flow = ControlFlow::Continue(());
        self.records.scan(prefix, after, &mut |key, value| {
            while let Some((new, content)) = written.next_if(|(new, _)| *new < key) {
                if let Some(content) = content {
                    flow = visit(new, content);
                    if flow.is_break() {
                        return flow;
                    }
                }
            }
            flow = match written.next_if(|(new, _)| *new == key) {
                Some((_, Some(content))) => visit(key, content),
                Some((_, None)) => ControlFlow::Continue(()),
                None => visit(key, value),
            };
            flow
        })?;
        for (key, content) in written {
            if flow.is_break() {
                break;
            }
            if let Some(content) = content {
                flow = visit(key, content);
            }
        }
        counted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scan_sees_records_and_writes_in_order_once() {
        let mut base = BTreeMap::new();
        for key in ["a1", "a3", "a5", "b1"] {
            base.insert(key.as_bytes().to_vec(), vec![0]);
        }
        let mut transaction = Transaction::new(&base);
        transaction.pending.writes.insert(b"a2".to_vec(), Some(vec![1]));
        transaction.pending.writes.insert(b"a3".to_vec(), None);
        transaction.accept();
        transaction.pending.writes.insert(b"a5".to_vec(), Some(vec![2]));
        transaction.pending.writes.insert(b"a9".to_vec(), Some(vec![3]));
        let mut seen = Vec::new();
        transaction
            .scan(b"a", Some(b"a1"), &mut |key, value| {
                seen.push((String::from_utf8_lossy(key).into_owned(), value[0]));
                ControlFlow::Continue(())
            })
            .expect("an in-memory scan");
        assert_eq!(seen, [("a2".into(), 1), ("a5".into(), 2), ("a9".into(), 3)]);
    }
}
