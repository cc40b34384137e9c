//! Committed writes that are not in sled yet: readers see them, and they are written in whole runs.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use janua_base::ids::ShardId;

use super::*;
use crate::RangeWalk;
use crate::raft::LogId;
use crate::tree::store::Store;
use crate::tree::{Tree, Writes};

const CACHE: u64 = 1024 * 1024;

pub(super) fn at(index: u64) -> LogId {
    LogId::new(1.into(), index)
}

fn store() -> (tempfile::TempDir, Store) {
    let dir = tempfile::tempdir().expect("a directory");
    let store = Store::open(&dir.path().join("state"), CACHE, 1).expect("a database");
    (dir, store)
}

fn commit(tree: &Tree, index: u64, writes: &[(&str, Option<&str>)]) {
    let record = |(key, value): &(&str, Option<&str>)| {
        (key.as_bytes().to_vec(), value.map(|value| value.as_bytes().to_vec()))
    };
    let writes: Writes = writes.iter().map(record).collect();
    tree.commit(&writes, Some(at(index)), None).expect("a commit");
    tree.flush_if_full().expect("it is written");
}

fn texts(tree: &Tree, prefix: &str, after: Option<&str>) -> Vec<String> {
    let mut found = Vec::new();
    let scanned = tree.scan(prefix.as_bytes(), after.map(str::as_bytes), &mut |key, value| {
        found.push(format!("{}={}", key.escape_ascii(), value.escape_ascii()));
        ControlFlow::Continue(())
    });
    scanned.expect("a scan");
    found
}

/// Opens the tree as the next start would.
fn reopened(store: &Store) -> Arc<Tree> {
    store.tree(ShardId(0)).expect("a tree")
}

#[test]
fn pending_writes_override_the_database() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    commit(
        &tree,
        0,
        &[("a/1", Some("x")), ("b/1", Some("x")), ("b/3", Some("x")), ("c/1", Some("x"))],
    );
    tree.flush().expect("it is written");
    commit(&tree, 1, &[("a/1", None), ("b/1", Some("y")), ("b/2", Some("y")), ("b/9", Some("y"))]);
    commit(&tree, 2, &[("b/2", Some("z")), ("b/3", None)]);
    let whole = ["b/1=y", "b/2=z", "b/9=y", "c/1=x"];
    for _ in 0..2 {
        assert_eq!(tree.get(b"a/1").expect("a read"), None);
        assert_eq!(tree.get(b"b/2").expect("a read").as_deref(), Some(b"z".as_slice()));
        assert_eq!(tree.get(b"c/1").expect("a read").as_deref(), Some(b"x".as_slice()));
        assert_eq!(texts(&tree, "", None), whole);
        assert_eq!(texts(&tree, "b/", None), whole[..3]);
        assert_eq!(texts(&tree, "b/", Some("b/1")), whole[1..3]);
        assert_eq!(texts(&tree, "a/", None), [""; 0]);
        tree.verify_online(|| ControlFlow::Continue(())).expect("its records add up");
        // The second iteration reads from sled.
        tree.flush().expect("it is written");
    }
    assert_eq!(texts(&reopened(&store), "", None), whole);
}

#[test]
fn reads_and_scans_find_the_first_record_of_a_kind() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    let read = || tree.get(b"kind-/item/1").expect("a read");
    for index in [0, 2] {
        assert_eq!(texts(&tree, "kind-/item/", None), [""; 0]);
        assert_eq!(read(), None);
        commit(&tree, index, &[("kind-/item/1", Some("x"))]);
        assert_eq!(texts(&tree, "kind-/item/", None), ["kind-/item/1=x"]);
        assert_eq!(read(), Some(b"x".to_vec()));
        tree.flush().expect("it is written");
        assert_eq!(texts(&tree, "kind-/item/", None), ["kind-/item/1=x"]);
        assert_eq!(read(), Some(b"x".to_vec()));
        commit(&tree, index + 1, &[("kind-/item/1", None)]);
        assert_eq!(read(), None);
        tree.flush().expect("it is written");
    }
}

#[test]
fn sled_gets_whole_runs_with_the_position_after_them() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    commit(&tree, 0, &[("first", Some("x"))]);
    assert!(reopened(&store).is_fresh(), "one record is not worth a batch");
    let tree = store.fresh(ShardId(0)).expect("a tree");
    let mut written = None;
    for index in 0..2_000 {
        let keys = [format!("a/{index:06}"), format!("z/{index:06}")];
        commit(&tree, index, &[(&keys[0], Some("x")), (&keys[1], Some("x")), ("hot", Some("x"))]);
        if index % 100 == 0 {
            let found = tree.reopen();
            found.verify_online(|| ControlFlow::Continue(())).expect("its records add up");
            let position = found.meta().last_applied;
            let runs = position.map_or(0, |last| last.index as usize + 1);
            assert_eq!(texts(&found, "a/", None).len(), runs);
            assert_eq!(texts(&found, "z/", None).len(), runs);
            assert!(position >= written, "it never goes back");
            written = position;
        }
    }
    assert!(written > Some(at(1_000)), "{written:?}: it does not wait for ever");
}

#[test]
fn a_large_run_does_not_wait_for_another_one() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    let run: Writes = (1..=64).map(|key| (vec![key], Some(vec![0; 64 * 1024]))).collect();
    tree.commit(&run, Some(at(0)), None).expect("a commit");
    let found = tree.reopen();
    assert_eq!(texts(&found, "", None).len(), run.len());
}

/// Commits enough records for a batch.
fn commit_batch(tree: &Tree, index: u64) {
    let writes: Writes = (0..600).map(|number| (left(number), Some(vec![index as u8]))).collect();
    tree.commit(&writes, Some(at(index)), None).expect("a commit");
}

#[test]
fn a_commit_does_not_write_the_batch_of_an_earlier_run() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    commit_batch(&tree, 0);
    commit_batch(&tree, 1);
    assert!(tree.reopen().is_fresh());
    tree.flush_if_full().expect("it is written");
    assert_eq!(tree.reopen().next_index(), 2);
}

#[test]
fn writes_continue_while_background_work_stalls_in_a_chunk() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    commit(&tree, 0, &[("a", Some("x"))]);
    let visited = tree.visit_between_batches(b"", b"", &mut |_, _| {
        commit_batch(&tree, 1);
        tree.flush_if_full().expect("it is postponed");
        ControlFlow::Break(())
    });
    visited.expect("a chunk");
    assert!(tree.reopen().is_fresh());
    tree.flush_if_full().expect("it is written");
    assert_eq!(tree.reopen().next_index(), 2);
}

#[test]
fn a_snapshot_beside_a_writing_thread_matches_its_digest() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    let mut course = Course::new(1);
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| (0..500).for_each(|_| course.goes_on(&tree)));
        while !writer.is_finished() {
            tree.walk(|_| Ok(()), |_| Ok(())).expect("its records add up");
        }
    });
}

#[test]
fn a_snapshot_contains_only_flushed_records() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    commit(&tree, 0, &[("a", Some("x"))]);
    let meta = tree.walk(|_| Ok(()), |_| Ok(())).expect("a walk");
    assert_eq!(meta.last_applied, Some(at(0)));
    assert_eq!(reopened(&store).meta().last_applied, meta.last_applied);
}

/// Random runs of writes, and their expected result.
struct Course {
    dice: Dice,
    runs: Vec<Writes>,
    now: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Course {
    fn new(seed: u64) -> Self {
        Self { dice: Dice(seed), runs: Vec::new(), now: BTreeMap::new() }
    }

    fn key(&mut self) -> Vec<u8> {
        let directory = self.dice.roll(5);
        let number = self.dice.roll(300);
        format!("{}/{number}", ["a", "b", "ba", "c", "d"][directory as usize]).into_bytes()
    }

    /// Commits another run; some are large enough to be written soon.
    fn goes_on(&mut self, tree: &Tree) {
        let mut writes = Writes::new();
        for _ in 0..self.dice.roll(40) {
            let bytes = if self.dice.roll(60) == 0 { 16 * 1024 } else { self.dice.roll(20) };
            let value = vec![self.dice.roll(256) as u8; bytes as usize];
            writes.insert(self.key(), (self.dice.roll(3) > 0).then_some(value));
        }
        // Only cached records enter the journal.
        for key in writes.keys().step_by(2) {
            assert_eq!(tree.get(key).expect("a read").as_ref(), self.now.get(key));
        }
        tree.commit(&writes, Some(at(self.runs.len() as u64)), None).expect("a commit");
        tree.flush_if_full().expect("it is written");
        put(&mut self.now, &writes);
        self.runs.push(writes);
    }

    /// Returns the records after the first runs.
    fn after(&self, runs: usize) -> BTreeMap<Vec<u8>, Vec<u8>> {
        let mut then = BTreeMap::new();
        self.runs[..runs].iter().for_each(|run| put(&mut then, run));
        then
    }

    /// Reads a random part and compares it; the scan may be cancelled.
    fn is_read_from(&mut self, tree: &Tree) {
        let key = self.key();
        assert_eq!(tree.get(&key).expect("a read").as_ref(), self.now.get(&key));
        let prefix = ["", "a", "a/", "b", "b/1", "ba/", "d/", "x"][self.dice.roll(8) as usize];
        let after = (self.dice.roll(2) == 0).then(|| self.key());
        let max = if self.dice.roll(2) == 0 { 2_000 } else { self.dice.roll(30) as usize + 1 };
        let mut found = Vec::new();
        let scanned = tree.scan(prefix.as_bytes(), after.as_deref(), &mut |key, value| {
            found.push((key.to_vec(), value.to_vec()));
            if found.len() < max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        scanned.expect("a scan");
        let ours = self.now.iter().filter(|(key, _)| key.starts_with(prefix.as_bytes()));
        let ours = ours.filter(|(key, _)| after.as_ref().is_none_or(|after| *key > after));
        let ours: Vec<_> =
            ours.take(max).map(|(key, value)| (key.clone(), value.clone())).collect();
        assert_eq!(found, ours);
    }
}

fn put(records: &mut BTreeMap<Vec<u8>, Vec<u8>>, writes: &Writes) {
    for (key, value) in writes {
        match value {
            Some(value) => records.insert(key.clone(), value.clone()),
            None => records.remove(key),
        };
    }
}

pub(super) fn everything(tree: &Tree) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let mut found = BTreeMap::new();
    let scanned = tree.scan(b"", None, &mut |key, value| {
        found.insert(key.to_vec(), value.to_vec());
        ControlFlow::Continue(())
    });
    scanned.expect("a scan");
    found
}

/// Checks a tree during random operations.
fn holds_what_was_written(seed: u64) {
    let (_dir, store) = store();
    let mut tree = store.fresh(ShardId(0)).expect("a tree");
    let mut course = Course::new(seed);
    for _ in 0..300 {
        match course.dice.roll(24) {
            0 => tree.flush().expect("it is written"),
            1 => {
                // The writer is killed, and continues after the last run in sled.
                tree = Arc::new(tree.reopen());
                tree.verify().expect("its records add up");
                let runs = tree.next_index() as usize;
                assert_eq!(everything(&tree), course.after(runs));
                for (index, run) in course.runs.iter().enumerate().skip(runs) {
                    tree.commit(run, Some(at(index as u64)), None).expect("a commit");
                }
            }
            2 => {
                let mut found = BTreeMap::new();
                let runs = course.runs.len();
                let walked = tree.walk(
                    |_| Ok(()),
                    |records| {
                        found.extend(records.iter().cloned());
                        course.goes_on(&tree);
                        Ok(())
                    },
                );
                assert_eq!(
                    walked.expect("a walk").last_applied,
                    runs.checked_sub(1).map(|last| at(last as u64))
                );
                assert_eq!(found, course.after(runs));
            }
            3 => {
                let verified = tree.verify_online(|| {
                    course.goes_on(&tree);
                    ControlFlow::Continue(())
                });
                verified.expect("its records add up");
            }
            4 => {
                let mut expected = course.now.clone();
                let prefix = expected.keys().next().map_or(vec![1], |key| key[..1].to_vec());
                expected.retain(|key, _| key.starts_with(&prefix) && *key != prefix);
                let mut walk = RangeWalk::new(tree.clone(), prefix);
                let mut found = BTreeMap::new();
                course.goes_on(&tree);
                while let Some(records) = walk.next_chunk().expect("a chunk") {
                    found.extend(records);
                    course.goes_on(&tree);
                }
                assert_eq!(found, expected);
            }
            5..12 => course.is_read_from(&tree),
            _ => course.goes_on(&tree),
        }
    }
    assert_eq!(everything(&tree), course.now);
    tree.verify_online(|| ControlFlow::Continue(())).expect("its records add up");
}

#[test]
fn a_tree_holds_what_was_written_whatever_happens_to_it() {
    (0..8).for_each(holds_what_was_written);
}

#[test]
fn two_threads_verify_each_record_once() {
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    for records in [1, 1_024, 10_000_u32] {
        let record = |number: u32| (number.to_be_bytes().to_vec(), Some(vec![0; 100]));
        let writes: Writes = (0..records).map(record).collect();
        tree.commit(&writes, Some(at(records.into())), None).expect("a commit");
        tree.flush().expect("it is written");
        tree.verify().expect("its records add up");
    }
    tree.corrupt(&9_999_u32.to_be_bytes());
    assert!(tree.reopen().verify().is_err());
}

/// Each run writes its number under all keys of one directory, and adds or removes keys of another
/// one.
#[test]
fn a_concurrent_scan_visits_every_record_once() {
    const RECORDS: usize = 30;
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    let written = AtomicU64::new(0);
    let ended = AtomicBool::new(false);
    let run = |number: u64| {
        // Values grow, so that their blocks are split.
        let value = || Some(number.to_be_bytes().repeat(1 + number as usize / 20));
        let mut writes = Writes::new();
        for at in 0..RECORDS {
            writes.insert(format!("hot/{at:03}").into_bytes(), value());
            let other = (number as usize * RECORDS + at) % 1_500;
            let stays = (number as usize / 50).is_multiple_of(2);
            writes.insert(format!("other/{other:04}").into_bytes(), value().filter(|_| stays));
        }
        tree.commit(&writes, Some(at(number)), None).expect("a commit");
        tree.flush_if_full().expect("it is written");
    };
    run(0);
    let number = |value: &[u8]| u64::from_be_bytes(*value.first_chunk().expect("a number"));
    let read = || {
        let mut scans = 0;
        while !ended.load(Ordering::SeqCst) {
            let min = written.load(Ordering::SeqCst);
            let mut found = Vec::new();
            let scanned = tree.scan(b"", None, &mut |key, value| {
                found.push((key.to_vec(), number(value)));
                ControlFlow::Continue(())
            });
            scanned.expect("a scan");
            let single = tree.get(b"hot/007").expect("a read").expect("a record");
            let max = written.load(Ordering::SeqCst) + 1;
            assert!(found.is_sorted_by(|(one, _), (next, _)| one < next));
            let hot: Vec<_> = found.iter().filter(|(key, _)| key.starts_with(b"hot/")).collect();
            assert_eq!(hot.len(), RECORDS);
            assert!(hot.iter().all(|(_, number)| (min..=max).contains(number)), "{hot:?}");
            assert!((min..=max).contains(&number(&single)));
            scans += 1;
        }
        scans
    };
    std::thread::scope(|scope| {
        let readers = [(); 2].map(|()| scope.spawn(read));
        for number in 1..1_500 {
            run(number);
            written.store(number, Ordering::SeqCst);
        }
        ended.store(true, Ordering::SeqCst);
        for reader in readers {
            assert!(reader.join().expect("a reader") > 0);
        }
    });
}

/// The record is written and removed in turn, so that readers often load it from sled.
#[test]
fn a_concurrent_reader_finds_no_record_that_was_replaced_or_removed() {
    const LAST: u64 = 3_000;
    let (_dir, store) = store();
    let tree = store.fresh(ShardId(0)).expect("a tree");
    let written = AtomicU64::new(0);
    let read = || {
        let mut min = 0;
        while min < LAST {
            min = written.load(Ordering::SeqCst);
            let found = tree.get(b"a").expect("a read");
            let number =
                found.map(|value| u64::from_be_bytes(*value.first_chunk().expect("a number")));
            assert!(number.is_none_or(|number| number >= min), "{number:?} after {min}");
        }
    };
    std::thread::scope(|scope| {
        let readers = [(); 2].map(|()| scope.spawn(read));
        for number in 1..=LAST {
            let value = (!number.is_multiple_of(2)).then(|| number.to_be_bytes().to_vec());
            let writes = Writes::from([(b"a".to_vec(), value)]);
            tree.commit(&writes, Some(at(number)), None).expect("a commit");
            written.store(number, Ordering::SeqCst);
            tree.flush().expect("it is written");
        }
        for reader in readers {
            reader.join().expect("a reader");
        }
    });
}

#[test]
fn a_snapshot_with_unordered_records_is_rejected() {
    let (_dir, store) = store();
    for runs in [[["b", "a"], ["c", "d"]], [["a", "b"], ["b", "c"]], [["\0", "a"], ["b", "c"]]] {
        let tree = store.fresh(ShardId(0)).expect("a tree");
        let mut runs = runs.into_iter().map(|keys| keys.map(|key| (key.into(), vec![0])).to_vec());
        let next = || Ok(runs.next().unwrap_or_default());
        let loaded = tree.load(&Default::default(), Default::default(), next);
        assert!(matches!(loaded, Err(StorageError::Damaged(_))), "{loaded:?}");
    }
}
