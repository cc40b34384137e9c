//! A compaction at a chosen time. A node with default settings would wait for six days.

use std::time::Duration;

use janua_tests::Node;

/// Interval between two reads of the metrics. More frequent ones would add to the CPU time that is measured.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Makes a compaction of a stopped node due. One is due if the file with its schedule is unreadable.
pub fn schedule_compaction(node: &Node) {
    std::fs::write(node.data_dir().join("compaction"), "").expect("a data directory");
}

/// Starts a stopped node with a compaction.
pub async fn start_with_compaction(node: &Node) {
    schedule_compaction(node);
    node.restart().await;
}

/// Checks whether a node has completed a compaction since its start.
pub async fn has_compacted(node: &Node) -> bool {
    node.metric("janua_storage_compactions_total").await > Some(0.0)
}

/// Waits until a node has completed a compaction. This can take minutes, so it has no time limit.
pub async fn wait_for_compaction(node: &Node) {
    while !has_compacted(node).await {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
