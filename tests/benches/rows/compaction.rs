//! A compaction at a chosen time. A node with default settings would wait for six days.

use janua_tests::Node;

/// Starts a stopped node with a compaction. One is due if the file with its schedule is unreadable.
pub async fn start_with_compaction(node: &Node) {
    std::fs::write(node.data_dir().join("compaction"), "").expect("a data directory");
    node.restart().await;
}

/// Checks whether a node has completed a compaction since its start.
pub async fn has_compacted(node: &Node) -> bool {
    node.metric("janua_storage_compactions_total").await > Some(0.0)
}
