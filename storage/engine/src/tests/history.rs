//! Events and their indexes, which are seldom read again.

use janua_base::ids::ShardId;
use janua_base::records::with_cache_allowance;

use super::tree::{at, everything};
use super::*;
use crate::compression::MAGIC;
use crate::tree::store::Store;
use crate::tree::{Tree, Writes};

pub(super) fn classify(key: &[u8]) -> RecordClass {
    match key.first() {
        Some(b'e') => RecordClass::Event,
        Some(b'i') => RecordClass::EventIndex,
        _ => RecordClass::Current,
    }
}

pub(super) fn store(dir: &Path) -> Store {
    Store::open(&dir.join("state"), MIB, 1).expect("a database").with_classifier(classify)
}

pub(super) fn commit(tree: &Tree, writes: &Writes) {
    tree.commit(writes, Some(at(tree.next_index())), None).expect("a commit");
    tree.flush().expect("it is written");
}

#[test]
fn events_and_their_indexes_stay_out_of_the_cache() {
    let dir = tempfile::tempdir().expect("a directory");
    let store = store(dir.path());
    let tree = store.fresh(ShardId(0)).expect("a tree");
    for (kind, is_cached) in [("event", false), ("index", false), ("users", true)] {
        let [present, absent] = [1, 2].map(|number| format!("{kind}/{number}").into_bytes());
        commit(&tree, &Writes::from([(present.clone(), Some(vec![7]))]));
        for (key, value) in [(present, Some(vec![7])), (absent, None)] {
            assert_eq!(tree.get(&key).expect("a read"), value);
            assert_eq!(tree.is_cached(&key), is_cached, "{kind}");
        }
    }
}

#[test]
fn a_long_read_adds_only_its_allowance_to_the_cache() {
    let dir = tempfile::tempdir().expect("a directory");
    let store = store(dir.path());
    let tree = store.fresh(ShardId(0)).expect("a tree");
    let keys = Vec::from_iter((0..10).map(|number| format!("users/{number}").into_bytes()));
    commit(&tree, &Writes::from_iter(keys.iter().map(|key| (key.clone(), Some(vec![7])))));
    let read_all = || {
        for key in &keys {
            assert_eq!(tree.get(key).expect("a read"), Some(vec![7]));
        }
    };
    let cached = || keys.iter().filter(|key| tree.is_cached(key)).count();
    with_cache_allowance(3, read_all);
    assert_eq!(cached(), 3);
    read_all();
    assert_eq!(cached(), 10);
}

/// The record after all events, which each of them changes.
const HEAD: &[u8] = b"head";

fn event(number: u64) -> (Vec<u8>, Option<Vec<u8>>) {
    let value = format!("the event {number} of a login; ").repeat(12);
    (format!("event/{number:06}").into_bytes(), Some(value.into_bytes()))
}

/// Writes each event in a batch of its own.
fn append(tree: &Tree, numbers: std::ops::Range<u64>) {
    for number in numbers {
        tree.get(HEAD).expect("a read");
        commit(tree, &[event(number), (HEAD.into(), Some(number.to_be_bytes().into()))].into());
    }
}

/// Returns the number of plain and of compressed blocks.
fn count_blocks(tree: &Tree) -> (usize, usize) {
    let (blocks, _) = tree.stored_blocks();
    let compressed = blocks.iter().filter(|block| block.starts_with(&MAGIC)).count();
    (blocks.len() - compressed, compressed)
}

#[test]
fn single_events_fill_compressed_blocks() {
    let dir = tempfile::tempdir().expect("a directory");
    let store = store(dir.path());
    let tree = store.fresh(ShardId(0)).expect("a tree");
    append(&tree, 0..200);
    let counted = count_blocks(&tree);
    assert!(counted.0 <= 1 && (8..=10).contains(&counted.1), "{counted:?}");
    assert!(tree.stored_bytes() < tree.bytes() / 3);

    store.rewrite(std::slice::from_ref(&tree), || Ok(())).expect("a rewrite");
    let reopened = tree.reopen();
    reopened.verify().expect("its records add up");
    assert_eq!((count_blocks(&reopened), reopened.stored_bytes()), (counted, tree.stored_bytes()));
    for (key, value) in (0..200).map(event) {
        assert_eq!(reopened.get(&key).expect("a read"), value);
    }
    commit(&tree, &(0..200).map(|number| (event(number).0, None)).collect());
    assert!(tree.meta().saved_bytes < 32, "no saved bytes remain");
}

#[test]
fn compressed_events_follow_all_changes_also_during_a_rewrite() {
    let dir = tempfile::tempdir().expect("a directory");
    let store = store(dir.path());
    let tree = store.fresh(ShardId(0)).expect("a tree");
    commit(&tree, &(0..2_000).map(event).collect());
    let mut dice = Dice(1);
    let mut expected = everything(&tree);
    let mut change = || {
        let mut writes = Writes::new();
        for _ in 0..30 {
            let kind = ["account", "event", "event", "head", "index"][dice.roll(5) as usize];
            let key = format!("{kind}/{:06}", dice.roll(2_500)).into_bytes();
            let value = event(dice.roll(1 << 40)).1.filter(|_| dice.roll(3) > 0);
            assert_eq!(tree.get(&key)?.as_ref(), expected.get(&key));
            writes.insert(key, value);
        }
        commit(&tree, &writes);
        for (key, value) in writes {
            match value {
                Some(value) => expected.insert(key, value),
                None => expected.remove(&key),
            };
        }
        Ok(())
    };
    for _ in 0..3 {
        store.rewrite(std::slice::from_ref(&tree), &mut change).expect("a rewrite");
    }
    tree.reopen().verify().expect("its records add up");
    assert!(everything(&tree.reopen()) == expected);
}

/// Writes the event with the number of a proposal.
struct Events;

impl Logic for Events {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        let (key, value) = event(number_of(&entry.content));
        transaction.put(key, value.unwrap_or_default());
        transaction.accept();
        Ok(Vec::new())
    }

    fn classifier(&self) -> Classify {
        classify
    }
}

pub(super) async fn start(dir: &Path) -> Shards {
    let options = Options { shards: 1, ..Options::new(dir) };
    Shards::open(options, Components::new(Events)).await.expect("an open data directory")
}

/// Writes events and compacts. Returns whether the snapshot and the database have frames.
async fn has_frames_after(shards: &Shards, numbers: std::ops::Range<u64>) -> [bool; 2] {
    write(shards, numbers).await;
    shards.compactor.compact().await.expect("a compaction");
    let core = &shard(shards).core;
    let snapshot = fs::read(core.snapshots.path(core.shard)).expect("a snapshot");
    let (_, compressed) = count_blocks(&core.tree().expect("a tree"));
    [snapshot.windows(MAGIC.len()).any(|bytes| bytes == MAGIC), compressed > 0]
}

#[tokio::test(flavor = "multi_thread")]
async fn events_and_snapshots_are_compressed_and_damaged_frames_are_rebuilt() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = start(dir.path()).await;
    assert_eq!(has_frames_after(&shards, 0..100).await, [true; 2]);
    assert_eq!(has_frames_after(&shards, 100..200).await, [true; 2]);
    assert!(shards.stored_bytes() < shards.kept_bytes());
    crash(shards, dir.path()).await;

    let db = sled::open(dir.path().join("state/2")).expect("a database");
    let blocks = db.open_tree("shard-0-0").expect("a tree");
    let first = blocks.iter().flatten().find(|(_, stored)| stored.starts_with(&MAGIC));
    let (key, mut stored) = first.expect("a compressed block");
    stored[20] ^= 1;
    blocks.insert(key, stored).expect("a write");
    drop((blocks, db));
    let shards = start(dir.path()).await;
    let tree = shard(&shards).core.tree().expect("a tree");
    let found: Writes =
        everything(&tree).into_iter().map(|(key, value)| (key, Some(value))).collect();
    assert!(found == (0..200).map(event).collect());
    assert_eq!(count_blocks(&tree).0, 0);
    shards.close().await;
}
