//! Durability: every acknowledged write exists after a kill, and no write exists partially.

use std::time::Duration;

use janua_tests::size::size;
use janua_tests::write_records::{self, Writers};
use janua_tests::{Node, SeededRandom, audit};

const WRITERS: usize = 64;
const SEED: u64 = 20_250_115;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn every_answered_write_survives_repeated_kills() {
    let node = Node::start().await;
    let mut random = SeededRandom::from_seed(SEED);
    let mut records = Vec::new();
    for round in 0..size(6, 20) {
        let writers = Writers::start(&node.api, &format!("round-{round}"), WRITERS);
        writers.write_beyond(20, Duration::from_millis(50 + random.below(450))).await;
        node.kill_9();
        let written = writers.records().await;
        node.restart().await;
        write_records::verify(&node.api, &written).await;
        records.extend(written);
    }
    let answered = records.iter().filter(|record| record.registered.is_some()).count();
    assert!(answered > 100, "only {answered} writes were answered: this showed nothing");
    let answered: Vec<_> =
        records.into_iter().filter(|record| record.registered.is_some()).collect();
    write_records::verify(&node.api, &answered).await;
    node.kill_9();
    let events = audit::verify_chain(&node.data_dir()).await;
    assert!(events >= answered.len() as u64, "{events} events for {} accounts", answered.len());
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_graceful_stop_loses_nothing_either() {
    let node = Node::start().await;
    let writers = Writers::start(&node.api, "alice", 8);
    writers.write_beyond(8, Duration::from_millis(300)).await;
    assert_eq!(node.stop().await, Some(0));
    let records = writers.records().await;
    node.restart().await;
    write_records::verify(&node.api, &records).await;
}
