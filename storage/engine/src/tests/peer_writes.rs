//! Copies of the other nodes' numbers of log writes in the log of a node.

use std::sync::atomic::{AtomicU8, Ordering};

use super::truncation::open;
use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn the_log_writes_of_other_nodes_are_stored_without_further_writes() {
    let dir = tempfile::tempdir().expect("a directory");
    let (log, shard) = open(dir.path());
    let number = Arc::new(AtomicU8::new(1));
    let reported = number.clone();
    log.progress().keep_peer_writes(Box::new(move || vec![reported.load(Ordering::Relaxed)]));
    log.store_peer_writes();
    number.store(2, Ordering::Relaxed);
    log.store_peer_writes();
    shard.flush().await.expect("a write");
    assert_eq!(log.progress().writes(), 1, "only the last write counts");

    // A power failure.
    let image = tempfile::tempdir().expect("a directory");
    copy(dir.path(), image.path());
    assert_eq!(open(image.path()).0.peer_writes(), Some([2].as_slice()));

    // A graceful stop.
    number.store(3, Ordering::Relaxed);
    assert!(log.close());
    assert_eq!(open(dir.path()).0.peer_writes(), Some([3].as_slice()));
}
