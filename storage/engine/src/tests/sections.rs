//! A start after a crash skips events, and each section of them is verified before its first use.

use std::collections::BTreeMap;

use janua_base::ids::ShardId;

use super::history::{classify, commit, start, store};
use super::tree::{at, everything};
use super::*;
use crate::RangeWalk;
use crate::tree::store::Store;
use crate::tree::{Tree, Writes};

const EVENTS: u16 = 3_000;
/// An event in the middle of a section, far from the first and the last event.
const LOST: u16 = 1_400;

fn event(number: u16) -> Vec<u8> {
    [b"event/", &number.to_be_bytes()[..]].concat()
}

/// Returns events, and records before and after them.
fn history() -> Writes {
    let accounts = (0..50).map(|number| format!("account/{number:02}").into_bytes());
    let keys = accounts.chain((0..EVENTS).map(event)).chain([b"user".to_vec()]);
    keys.map(|key| (key.clone(), Some(key.repeat(20)))).collect()
}

/// Runs a check on a new store whose tree has the history.
fn with_history(check: impl FnOnce(&Store, Arc<Tree>)) {
    let dir = tempfile::tempdir().expect("a directory");
    let store = store(dir.path());
    let tree = store.fresh(ShardId(0)).expect("a tree");
    commit(&tree, &history());
    check(&store, tree);
}

/// Opens the tree as a start after a crash does.
fn after_crash(store: &Store, tree: Arc<Tree>) -> Arc<Tree> {
    drop(tree);
    let tree = store.tree(ShardId(0)).expect("a tree");
    tree.verify_for_start().expect("its records add up");
    tree
}

fn verify_skipped(tree: &Tree) -> Result<(), StorageError> {
    tree.verify_skipped(|| ControlFlow::Continue(()))
}

#[test]
fn each_reader_of_a_section_detects_its_lost_block() {
    type Reader = fn(&Store, &Arc<Tree>) -> Result<(), StorageError>;
    let readers: [Reader; 7] = [
        |_, tree| tree.get(&event(LOST)).map(drop),
        |_, tree| tree.scan(b"event/", None, &mut |_, _| ControlFlow::Continue(())),
        |_, tree| tree.commit(&[(event(LOST), None)].into(), Some(at(1)), None),
        |_, tree| tree.walk(|_| Ok(()), |_| Ok(())).map(drop),
        |_, tree| {
            let mut walk = RangeWalk::new(tree.clone(), b"event/".into());
            std::iter::from_fn(|| walk.next_chunk().transpose())
                .try_for_each(|chunk| chunk.map(drop))
        },
        |store, tree| store.rewrite(std::slice::from_ref(tree), || Ok(())),
        |_, tree| verify_skipped(tree),
    ];
    for (number, read) in readers.into_iter().enumerate() {
        with_history(|store, tree| {
            tree.lose_block(&event(LOST));
            let tree = after_crash(store, tree);
            for key in [b"account/07".to_vec(), event(0), event(EVENTS - 1), b"user".to_vec()] {
                assert_eq!(tree.get(&key).expect("a read"), Some(key.repeat(20)));
            }
            commit(&tree, &[(event(EVENTS), Some(vec![7]))].into());
            assert!(matches!(read(store, &tree), Err(StorageError::Damaged(_))), "reader {number}");
            assert!(tree.damage().is_some());
        });
    }
}

#[test]
fn a_start_detects_a_lost_block_of_other_records() {
    for key in ["account/07", "user"] {
        with_history(|_, tree| {
            tree.lose_block(key.as_bytes());
            assert!(tree.reopen().verify_for_start().is_err(), "{key}");
        });
    }
}

#[test]
fn the_sums_follow_changes_and_rewrites_between_crashes() {
    with_history(|store, mut tree| {
        let mut dice = Dice(1);
        let mut expected = history();
        for round in 0..6 {
            tree = after_crash(store, tree);
            assert!(!tree.is_verified(), "round {round}: the start has read all events");
            let mut change = || {
                let key = event(dice.roll(u64::from(EVENTS) + 500) as u16);
                let value = (dice.roll(3) > 0).then(|| dice.roll(1 << 40).to_be_bytes().to_vec());
                commit(&tree, &[(key.clone(), value.clone())].into());
                expected.insert(key, value);
                Ok(())
            };
            (0..5).try_for_each(|_| change()).expect("changes");
            if round % 2 == 1 {
                store.rewrite(std::slice::from_ref(&tree), &mut change).expect("a rewrite");
            }
        }
        let expected = expected.into_iter().filter_map(|(key, value)| Some((key, value?)));
        assert!(everything(&tree) == expected.collect::<BTreeMap<_, _>>());
    });
}

#[test]
fn a_section_changes_while_others_verify_it() {
    with_history(|store, mut tree| {
        for round in 0..5 {
            tree = after_crash(store, tree);
            std::thread::scope(|scope| {
                scope.spawn(|| verify_skipped(&tree).expect("no damage"));
                for number in (0..EVENTS).step_by(200) {
                    commit(&tree, &[(event(number), Some(vec![round; 5_000]))].into());
                }
            });
            assert!(tree.is_verified() && tree.damage().is_none());
        }
    });
}

#[test]
fn a_start_corrects_the_sums_that_do_not_add_up() {
    let dir = tempfile::tempdir().expect("a directory");
    let without_sums = Store::open(&dir.path().join("state"), MIB, 1).expect("a database");
    commit(&without_sums.fresh(ShardId(0)).expect("a tree"), &history());
    let mut store = without_sums;
    for removed in [0..0, 0..300] {
        store = store.with_classifier(|_| RecordClass::Current);
        let writes = removed.map(|number| (event(number), None)).collect();
        commit(&store.tree(ShardId(0)).expect("a tree"), &writes);
        store = store.with_classifier(classify);
        let tree = after_crash(&store, store.tree(ShardId(0)).expect("a tree"));
        assert!(tree.is_verified());
        commit(&tree, &Writes::new());
        let tree = after_crash(&store, tree);
        assert!(!tree.is_verified());
        verify_skipped(&tree).expect("no damage");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_rebuilds_lost_events_that_no_request_reads() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = start(dir.path()).await;
    write(&shards, 0..300).await;
    shards.compactor.compact().await.expect("a compaction");
    let tree = shard(&shards).core.tree().expect("a tree");
    let expected = everything(&tree);
    tree.lose_block(b"event/000150");
    drop(tree);
    crash(shards, dir.path()).await;

    let shards = start(dir.path()).await;
    let core = &shard(&shards).core;
    let is_rebuilt = |tree: Arc<Tree>| tree.is_verified() && tree.bytes() > 0 && !tree.is_fresh();
    // A read would start the verification itself, so the test only polls the state of the tree.
    while !core.tree().is_ok_and(is_rebuilt) {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let tree = core.tree().expect("a tree");
    assert!(everything(&tree) == expected);
    // The tree from the snapshot has its sums.
    let reopened = tree.reopen();
    reopened.verify_for_start().expect("its records add up");
    assert!(!reopened.is_verified());
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stop_before_the_end_of_the_verification_is_not_clean() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = start(dir.path()).await;
    write(&shards, 0..100).await;
    let tree = shard(&shards).core.tree().expect("a tree");
    tree.flush().expect("it is written");
    let reopened = tree.reopen();
    reopened.verify_for_start().expect("its records add up");
    *shard(&shards).core.tree.write() = Some(Arc::new(reopened));
    shards.close().await;
    assert_eq!(fs::read(dir.path().join("clean")).expect("a marker"), b"log\n");
}
