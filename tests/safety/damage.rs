//! Damaged state. The directory `state/` is only a copy, so any damage during downtime loses
//! nothing. The node serves no stale data, and is ready within ten seconds.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use janua_tests::directories::{copy, files};
use janua_tests::write_records::{self, AccountRecord, Writers};
use janua_tests::{Node, SeededRandom, Session, audit};

const READY_WITHIN: Duration = Duration::from_secs(10);

/// A node with accounts, and with one session that was revoked after `older` was copied.
struct History {
    node: Node,
    records: Vec<AccountRecord>,
    ended: Session,
    older: PathBuf,
}

impl History {
    async fn written() -> Self {
        let node = Node::start().await;
        let alice = node.register("alice").await;
        let ended = alice.log_in().await;
        let mut records = write_accounts(&node, "before").await;
        let older = node.directory().join("older");
        copy(&state(&node), &older);
        node.restart().await;
        ended.log_out().await;
        records.extend(write_accounts(&node, "after").await);
        Self { node, records, ended, older }
    }

    async fn expect_recovery(&self, damage: impl Fn(&Path)) {
        self.node.kill_9();
        damage(&state(&self.node));
        let begun = Instant::now();
        self.node.restart().await;
        let took = begun.elapsed();
        assert!(took < READY_WITHIN, "ready only after {took:?}");
        write_records::verify(&self.node.api, &self.records).await;
        self.ended.expect_revoked().await;
        self.node.kill_9();
        audit::verify_chain(&self.node.data_dir()).await;
    }
}

async fn write_accounts(node: &Node, name: &str) -> Vec<AccountRecord> {
    let writers = Writers::start(&node.api, name, 16);
    writers.write_beyond(16, Duration::from_millis(500)).await;
    node.kill_9();
    let records = writers.records().await;
    records.into_iter().filter(|record| record.registered.is_some()).collect()
}

fn state(node: &Node) -> PathBuf {
    let state = node.data_dir().join("state");
    assert!(state.is_dir(), "{} is missing", state.display());
    state
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn the_state_may_be_deleted() {
    let history = History::written().await;
    history.expect_recovery(|state| fs::remove_dir_all(state).unwrap()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn the_state_may_be_truncated() {
    let history = History::written().await;
    for share in [0, 1, 2, 3] {
        let truncate = |path: &PathBuf| {
            let length = path.metadata().unwrap().len();
            let file = fs::OpenOptions::new().write(true).open(path).unwrap();
            file.set_len(length * share / 4).unwrap();
        };
        history.expect_recovery(|state| files(state).iter().for_each(truncate)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn the_state_may_be_an_older_copy_of_itself() {
    let history = History::written().await;
    history
        .expect_recovery(|state| {
            fs::remove_dir_all(state).unwrap();
            copy(&history.older, state);
        })
        .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs `tests/run all`"]
async fn the_state_may_have_flipped_bytes() {
    let history = History::written().await;
    for seed in 0..5 {
        history
            .expect_recovery(|state| {
                let mut random = SeededRandom::from_seed(seed);
                for path in files(state) {
                    flip(&path, &mut random);
                }
            })
            .await;
    }
}

/// Flips about one byte in 16 KiB, and at least one.
fn flip(path: &Path, random: &mut SeededRandom) {
    let mut bytes = fs::read(path).expect("a file");
    let length = bytes.len() as u64;
    for _ in 0..(length / 16_384).max(1).min(length) {
        bytes[random.below(length) as usize] ^= 1 + random.below(255) as u8;
    }
    fs::write(path, bytes).expect("it is written");
}
