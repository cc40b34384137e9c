//! The length of the runs in which entries are applied.

use super::*;
use crate::raft::machine::MAX_RUN_CHANGES;

/// Writes 100 keys for each proposal. The reply is the number of changes before it in its run.
struct Bulk;

impl Logic for Bulk {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        let (earlier, first) = (transaction.accepted_changes(), number_of(&entry.content) * 100);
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
