//! The length of the runs in which entries are applied.

use openraft::EntryPayload;
use openraft::storage::RaftStateMachine;

use super::tree::at;
use super::*;
use crate::raft::Entry;
use crate::raft::machine::{BULK_BYTES, MAX_RUN_CHANGES, Machine};
use crate::recovery::{CutOff, RecoveryTarget};

/// Writes 100 keys for each proposal. The reply is the number of changes before it in its run.
struct Bulk;

impl Logic for Bulk {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        let earlier = transaction.accepted_changes();
        let first = number_of(&entry.content) * 100;
        (first..first + 100).for_each(|number| transaction.put(left(number), vec![1]));
        transaction.accept();
        Ok((earlier as u64).to_be_bytes().into())
    }
}

#[tokio::test]
async fn a_run_of_large_entries_is_committed_in_parts() {
    let directory = tempfile::tempdir().unwrap();
    let shards = Shards::open(options(directory.path(), 2), Components::new(Bulk)).await.unwrap();
    let writes = (0..100).map(|number| shard(&shards).write(proposal(number)));
    let replies = futures::future::try_join_all(writes).await.unwrap();
    let longest = replies.iter().map(|applied| number_of(&applied.reply)).max().unwrap();
    assert!(longest < MAX_RUN_CHANGES as u64, "{longest}");
}

/// Writes one key for each proposal, and sends the number of entries before it in its run.
struct Places(std::sync::mpsc::Sender<usize>);

impl Logic for Places {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        self.0.send(transaction.accepted_changes()).expect("a receiver");
        transaction.put(left(number_of(&entry.content)), vec![1]);
        transaction.accept();
        Ok(Vec::new())
    }
}

#[tokio::test]
async fn a_bulk_entry_is_a_run_of_its_own() {
    let directory = tempfile::tempdir().unwrap();
    let (sender, places) = std::sync::mpsc::channel();
    let components = Components::new(Places(sender));
    let shards = Shards::open(options(directory.path(), 2), components).await.unwrap();
    wait_until_it_leads(shard(&shards)).await;
    let core = shard(&shards).core.clone();
    let sizes = [64, 64, BULK_BYTES, BULK_BYTES, 64, 64];
    let mut entries = Vec::new();
    for (index, bytes) in (core.tree().unwrap().next_index()..).zip(sizes) {
        let payload = EntryPayload::Normal(large_proposal(index, bytes));
        entries.push(Ok((Entry { log_id: at(index), payload }, None)));
    }
    Machine::new(core, None).unwrap().apply(futures::stream::iter(entries)).await.unwrap();
    assert_eq!(places.try_iter().collect::<Vec<_>>(), [0, 1, 0, 0, 0, 1]);
}

#[tokio::test]
async fn a_bulk_entry_leaves_no_batch_to_the_next_entry() {
    let directory = tempfile::tempdir().unwrap();
    let options = Options { shards: 2, ..Options::new(directory.path()) };
    let shards = Shards::open(options, Components::new(Bulk)).await.unwrap();
    // The sixth entry fills the batch.
    for number in 0..6 {
        shard(&shards).write(large_proposal(number, BULK_BYTES)).await.unwrap();
    }
    assert!(!shard(&shards).core.tree().unwrap().stored_blocks().0.is_empty());
}

#[tokio::test]
async fn a_restore_keeps_the_writes_of_only_one_entry_in_a_transaction() {
    let directory = tempfile::tempdir().unwrap();
    let (sender, places) = std::sync::mpsc::channel();
    let target = RecoveryTarget::begin(&options(directory.path(), 1), Places(sender)).unwrap();
    let mut shard = target.shard(janua_base::ids::ShardId(0), None).unwrap();
    for index in 0..3 {
        let entry = Entry { log_id: at(index), payload: EntryPayload::Normal(proposal(index)) };
        shard.take(&entry, CutOff::End).unwrap();
    }
    assert_eq!(places.try_iter().collect::<Vec<_>>(), [0, 0, 0]);
}
