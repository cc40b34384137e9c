//! Damage in the data directory of a node.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::PathBuf;

use janua_base::error::StorageError;
use janua_base::transaction::Transaction;
use janua_engine::{Components, Logic, Options, Payload, Shards};
use janua_storage::replication::StateMachine;

use crate::node::Node;
use crate::wait;

/// A state machine whose rules write one more record than those of the other nodes.
struct ChangedRules;

impl Logic for ChangedRules {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        transaction.put(vec![0x7f; 16], vec![1]);
        transaction.accept();
        StateMachine.apply(transaction, entry)
    }
}

/// A state machine that reads another text in its entries.
struct ChangedText {
    from: &'static str,
    to: &'static str,
}

impl Logic for ChangedText {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        let mut content = entry.content.to_vec();
        let length = self.from.len();
        if let Some(at) = content.windows(length).position(|bytes| bytes == self.from.as_bytes()) {
            content[at..at + length].copy_from_slice(self.to.as_bytes());
        }
        StateMachine.apply(transaction, &Payload { content: content.into(), ..*entry })
    }
}

/// Changes the replicas of a stopped node with this id. They are built again from the log, so all their checksums are
/// valid.
pub async fn change_replicas(node: &Node, id: u64, shards: u64) {
    apply_again(node, id, shards, ChangedRules).await;
}

/// Like [`change_replicas`], but replaces a text in the records by one of the same length.
pub async fn change_text(node: &Node, id: u64, shards: u64, from: &'static str, to: &'static str) {
    apply_again(node, id, shards, ChangedText { from, to }).await;
}

/// Restarts a node, and waits until snapshots have replaced its log. Damaged marks make a compaction due.
pub async fn purge_log(node: &Node) {
    purge_log_with(node, &[]).await;
}

/// Like [`purge_log`], with more arguments for the node.
pub async fn purge_log_with(node: &Node, arguments: &[&str]) {
    let purges = || node.log.text().matches("deleted data was purged").count();
    node.stop().await;
    let before = purges();
    fs::write(node.data_dir().join("compaction"), "").expect("a write");
    node.restart_with(arguments).await;
    wait::until("the log is purged", async || (purges() > before).then_some(())).await;
}

async fn apply_again(node: &Node, id: u64, shards: u64, logic: impl Logic) {
    fs::remove_dir_all(node.data_dir().join("state")).expect("a state");
    janua::register_extensions();
    let shards = shards.try_into().expect("few shards");
    let options = Options { node: id, shards, founds: false, ..Options::new(node.data_dir()) };
    Shards::open(options, Components::new(logic)).await.expect("a node").close().await;
}

/// Changes eight bytes of a node's log, at the last place where `text` appears. Returns the file, if there is one.
pub fn change_log_entry(node: &Node, text: &str) -> Option<PathBuf> {
    let entries = fs::read_dir(node.data_dir().join("log")).expect("a log").flatten();
    let find = |path: PathBuf| {
        let at = fs::read(&path)
            .ok()?
            .windows(text.len())
            .rposition(|bytes| bytes == text.as_bytes())?;
        (path.extension()? == "raftlog").then_some((path, at))
    };
    let (path, at) = entries.filter_map(|entry| find(entry.path())).max()?;
    let file = fs::File::options().write(true).open(&path).expect("a log file");
    file.write_all_at(b"damaged!", at as u64).expect("a write");
    Some(path)
}
