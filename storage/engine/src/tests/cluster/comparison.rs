//! Replicas compare their digests.

use super::*;
use crate::tree::Writes;
use crate::tree::comparison::CHECKPOINT_INTERVAL;

/// Changes a record of one replica without a log entry. Checksums and digest of its tree stay consistent.
fn change(node: &Linked, value: u64) {
    let writes = Writes::from([(left(0), Some(codec::encode(&value).expect("a number")))]);
    shard(&node.shards).core.tree().expect("a tree").commit(&writes, None, None).expect("a write");
}

/// Connects all nodes, and waits until each has found the others equal at the last position.
async fn until_equal(nodes: &[Linked; 3]) {
    for node in nodes {
        for other in (1..=3).filter(|other| *other != node.shards.node_id()) {
            node.shards.link().expect("links").peer(other);
        }
    }
    let has_compared = |node: &Linked| {
        let tree = shard(&node.shards).core.tree().expect("a tree");
        let comparison = tree.comparison.lock();
        let equal = comparison.verdicts().filter(|(_, verdict)| !verdict.differs);
        equal.filter(|(_, verdict)| verdict.position == tree.next_index()).count() == 2
    };
    until("the replicas are equal", || nodes.iter().all(has_compared)).await;
}

fn only_the_third_differs(nodes: &[Linked; 3]) -> bool {
    nodes.each_ref().map(|node| shard(&node.shards).differing_nodes())
        == [vec![3], vec![3], vec![1, 2]]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_replica_of_an_idle_shard_is_reported_until_it_is_equal_again() {
    let nodes = three().await;
    write(&nodes[0].shards, 0..3).await;
    until_equal(&nodes).await;
    change(&nodes[2], 7);
    until("all report the difference", || only_the_third_differs(&nodes)).await;
    change(&nodes[2], 0);
    until_equal(&nodes).await;
    until("the dispute ends", || nodes.iter().all(|node| !shard(&node.shards).is_disputed())).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replica_and_its_copy_outvote_nobody() {
    let nodes = three().await;
    write(&nodes[0].shards, 0..3).await;
    until_equal(&nodes).await;
    // No agreement reaches this position, so the copy stays unconfirmed.
    shard(&nodes[1].shards).admit_snapshot(u64::MAX).await.expect("a write");
    write(&leader(&nodes.each_ref()).await.shards, 3..4).await;
    until_equal(&nodes).await;
    let tree = |node: &Linked| shard(&node.shards).core.tree().expect("a tree");
    let earlier = tree(&nodes[2]).comparison.lock().report(true).expect("entries");
    change(&nodes[2], 7);
    until("all report the difference", || only_the_third_differs(&nodes)).await;
    for node in &nodes[..2] {
        // Its earlier agreement does not make the third replica a witness against itself.
        tree(node).comparison.lock().compare(3, earlier.clone());
        shard(&node.shards).decide_by_witnesses();
        assert!(shard(&node.shards).findings().losers().is_empty());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_at_different_positions_are_compared_at_a_checkpoint() {
    let first = linked(1, &[]).await;
    let tree = shard(&first.shards).core.tree().expect("a tree");
    write(&first.shards, 0..CHECKPOINT_INTERVAL + 9).await;
    let earlier = tree.comparison.lock().report(true).expect("entries");
    // One batch each, so that the replica no longer has the digest of that position.
    for number in 0..100 {
        write(&first.shards, number..number + 1).await;
    }
    let mut comparison = tree.comparison.lock();
    assert!(comparison.compare(2, earlier).is_some_and(|verdict| !verdict.differs));
    assert!(comparison.verdicts().map(|(_, verdict)| verdict.position).eq([CHECKPOINT_INTERVAL]));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn replicas_are_equal_after_a_snapshot_and_a_compaction() {
    let first = linked(1, &[]).await;
    let written = write_until_purged(&first.shards, 0).await;
    let nodes = joined_by_two(first).await;
    until_equal(&nodes).await;
    nodes[1].shards.compactor.compact().await.expect("a compaction");
    write(&leader(&nodes.each_ref()).await.shards, written..written + 3).await;
    until_equal(&nodes).await;
}
