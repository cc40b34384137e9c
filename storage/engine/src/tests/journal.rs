//! New values of cached records: they go to the journal, survive a restart, and reach their blocks in a sweep.

use std::sync::atomic::{AtomicU64, Ordering};

use janua_base::ids::ShardId;

use super::tree::{at, everything};
use super::*;
use crate::tree::store::Store;
use crate::tree::{Tree, Writes};

/// Number of records; a sweep needs several batches for them.
const RECORDS: u64 = 4_000;
const LARGE_CACHE: u64 = 64 * 1024 * 1024;

fn key(number: u64) -> Vec<u8> {
    format!("record/{number:05}").into_bytes()
}

fn value(version: u64) -> Vec<u8> {
    version.to_be_bytes().repeat(8)
}

/// Reads records as a command would, and writes one batch with their new values.
fn write(tree: &Tree, records: impl IntoIterator<Item = (u64, Option<u64>)>) -> Writes {
    let writes: Writes =
        records.into_iter().map(|(number, version)| (key(number), version.map(value))).collect();
    for key in writes.keys() {
        tree.get(key).expect("a read");
    }
    tree.commit(&writes, Some(at(tree.next_index())), None).expect("a commit");
    tree.flush().expect("it is written");
    writes
}

fn filled(cache_bytes: u64) -> (tempfile::TempDir, Store, Arc<Tree>) {
    let dir = tempfile::tempdir().expect("a directory");
    let store = Store::open(&dir.path().join("state"), cache_bytes, 1).expect("a database");
    let tree = store.fresh(ShardId(0)).expect("a tree");
    write(&tree, (0..RECORDS).map(|number| (number, Some(0))));
    (dir, store, tree)
}

#[test]
fn a_new_value_of_a_cached_record_changes_no_block() {
    let (_dir, _store, tree) = filled(LARGE_CACHE);
    let (before, _) = tree.stored_blocks();
    for version in 1..=10 {
        write(&tree, (version..RECORDS).step_by(100).map(|number| (number, Some(version))));
    }
    assert!(tree.stored_blocks().0 == before);
    let reopened = tree.reopen();
    reopened.verify().expect("its records add up");
    assert_eq!(reopened.get(&key(107)).expect("a read"), Some(value(7)));
    assert_eq!(everything(&reopened)[&key(107)], value(7));
}

#[test]
fn a_removed_record_does_not_return_from_the_journal() {
    let (_dir, _store, tree) = filled(LARGE_CACHE);
    write(&tree, (0..100).map(|number| (number, Some(1))));
    write(&tree, [(7, None), (8, None)]);
    write(&tree, [(8, Some(2))]);
    let reopened = tree.reopen();
    let read = |number| reopened.get(&key(number)).expect("a read");
    assert_eq!([6, 7, 8].map(read), [Some(value(1)), None, Some(value(2))]);
}

#[test]
fn a_damaged_journal_is_detected() {
    let (_dir, store, tree) = filled(LARGE_CACHE);
    write(&tree, [(7, Some(1))]);
    tree.corrupt(&[&[0xff; 5][..], &[0; 8]].concat());
    assert!(store.tree(ShardId(0)).expect("a tree").is_fresh());
}

#[test]
fn the_journal_stays_small_and_each_restart_finds_all_values() {
    // The small cache drops deferred records, and its journal becomes full.
    for (cache_bytes, max_bytes) in [(LARGE_CACHE, 1_000_000), (400_000, 350_000)] {
        let (_dir, _store, mut tree) = filled(cache_bytes);
        let mut dice = Dice(1);
        let mut expected = everything(&tree);
        for version in 1..=80 {
            let record = |_| (dice.roll(RECORDS), (dice.roll(50) > 0).then_some(version));
            for (key, value) in write(&tree, (0..200).map(record)) {
                match value {
                    Some(value) => expected.insert(key, value),
                    None => expected.remove(&key),
                };
            }
            let bytes: usize = tree.stored_blocks().1.iter().map(|block| block.len()).sum();
            assert!(bytes < max_bytes, "{bytes} bytes");
            if version % 7 == 0 {
                assert!(everything(&tree.reopen()) == expected, "after {version} batches");
            }
            if version % 47 == 0 {
                tree = Arc::new(tree.reopen());
            }
        }
        tree.verify().expect("its records add up");
    }
}

#[test]
fn a_concurrent_scan_finds_no_older_value_during_a_sweep() {
    const LAST: u64 = 600;
    let (_dir, _store, tree) = filled(LARGE_CACHE);
    let written = AtomicU64::new(0);
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for version in 1..=LAST {
                // Most batches lack the scanned record, so that sweeps move it.
                write(&tree, [(version % 3, Some(version))]);
                written.store(version, Ordering::SeqCst);
            }
        });
        while !writer.is_finished() {
            let min = value(written.load(Ordering::SeqCst) / 3 * 3);
            let scanned = tree.scan(&key(0), None, &mut |_, found| {
                assert!(found >= min.as_slice());
                ControlFlow::Continue(())
            });
            scanned.expect("a scan");
        }
    });
}

#[test]
fn a_rewrite_of_the_database_keeps_the_writes_between_its_steps() {
    let (dir, store, tree) = filled(LARGE_CACHE);
    let mut dice = Dice(1);
    let trees = [tree.clone()];
    let mut change = || {
        let record = |_| (dice.roll(2 * RECORDS), dice.roll(9).checked_sub(2));
        write(&tree, (0..200).map(record));
        Ok(())
    };
    for _ in 0..4 {
        store.rewrite(&trees, &mut change).expect("a rewrite");
        tree.reopen().verify().expect("its records add up");
    }
    let _other = store.fresh(ShardId(1)).expect("a tree");
    store.rewrite(&trees, &mut change).expect_err("a tree would be lost");
    tree.reopen().verify().expect("its records add up");
    let exists = |name| dir.path().join("state").join(name).exists();
    assert_eq!(["db", "3", "4", "5"].map(exists), [false, false, true, false]);
}

#[test]
fn a_rewritten_database_has_its_page_table_before_the_next_start() {
    let (dir, store, tree) = filled(LARGE_CACHE);
    store.rewrite(&[tree], || Ok(())).expect("a rewrite");
    let files = RealDisk.list(&dir.path().join("state/1")).expect("a database");
    // The name of sled's page table ends with the number of bytes that it covers.
    let covered = |path: &PathBuf| {
        u64::from_str_radix(path.file_name()?.to_str()?.strip_prefix("snap.")?, 16).ok()
    };
    assert!(files.iter().filter_map(covered).max() > Some(RECORDS * 64), "{files:?}");
}

/// Returns a small tree, whose rewrite has few steps.
fn small_tree(dir: &Path) -> (Store, Arc<Tree>) {
    let store = Store::open(&dir.join("state"), LARGE_CACHE, 1).expect("a database");
    let tree = store.fresh(ShardId(0)).expect("a tree");
    write(&tree, (0..1_000).map(|number| (number, Some(0))));
    (store, tree)
}

#[test]
fn a_crash_at_each_step_of_a_rewrite_leaves_all_records() {
    let dir = tempfile::tempdir().expect("a directory");
    let (store, tree) = small_tree(dir.path());
    let mut dice = Dice(1);
    let mut images = Vec::new();
    let mut crash = || {
        write(&tree, (0..200).map(|_| (dice.roll(2_000), dice.roll(9).checked_sub(2))));
        // A walk makes sled write its file.
        tree.walk(|_| Ok(()), |_| Ok(()))?;
        let image = dir.path().join(format!("image-{}", images.len()));
        copy(&dir.path().join("state"), &image);
        images.push((image, everything(&tree)));
        Ok(())
    };
    store.rewrite(std::slice::from_ref(&tree), &mut crash).expect("a rewrite");
    crash().expect("an image of the new database");
    assert!(images.len() >= 6, "copy, close, reopening, update and switch");
    for (image, expected) in images {
        let store = Store::open(&image, LARGE_CACHE, 1).expect("a database");
        let found = store.tree(ShardId(0)).expect("a tree");
        found.verify().expect("its records add up");
        assert!(everything(&found) == expected, "{image:?}");
    }
}

#[test]
fn a_rewrite_that_fails_at_any_step_leaves_the_old_database_in_use() {
    let dir = tempfile::tempdir().expect("a directory");
    let (store, tree) = small_tree(dir.path());
    for failing in 1.. {
        let mut steps = 0;
        let rewritten = store.rewrite(std::slice::from_ref(&tree), || {
            steps += 1;
            write(&tree, [(steps, Some(failing)), (500 + steps, None)]);
            if steps == failing { Err(StorageError::Io("planted".into())) } else { Ok(()) }
        });
        tree.reopen().verify().expect("its records add up");
        assert_eq!(dir.path().join("state/db").exists(), rewritten.is_err());
        if rewritten.is_ok() {
            assert!(failing > 4, "copy, close, reopening and update");
            break;
        }
    }
}

#[test]
fn a_new_database_that_loses_its_end_while_it_is_closed_is_not_used() {
    let dir = tempfile::tempdir().expect("a directory");
    let (store, tree) = small_tree(dir.path());
    let before = everything(&tree);
    let path = dir.path().join("state/1/db");
    let rewritten = store.rewrite(std::slice::from_ref(&tree), || {
        let file = fs::File::options().write(true).open(&path)?;
        if file.try_lock().is_ok() {
            file.set_len(20_000)?;
            file.unlock()?;
        }
        Ok(())
    });
    // sled may release its file between this check and that of the rewrite.
    assert_eq!(dir.path().join("state/db").exists(), rewritten.is_err());
    assert!(everything(&tree.reopen()) == before);
}
