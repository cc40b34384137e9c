//! The data that the damaged directory of a stopped node still yields.

use super::damage::{log_file, remove_a_record};
use super::*;
use crate::recovery::RecoveryTarget;
use crate::stopped_node::StoppedNode;

/// Options for one shard, one log file and no snapshot.
fn wide(dir: &Path) -> Options {
    Options { shards: 1, ..Options::new(dir) }
}

async fn write_and_stop(dir: &Path, numbers: std::ops::Range<u64>) {
    let shards = Shards::open(wide(dir), Components::new(Pairs)).await.expect("a node");
    for number in numbers {
        write(&shards, number..number + 1).await;
    }
    shards.close().await;
}

fn zero_the_middle_of_the_log(dir: &Path) {
    let (path, mut content) = log_file(dir);
    let middle = content.len() / 2;
    content[middle..middle + 1024].fill(0);
    fs::write(path, content).expect("a write");
}

/// Returns the number of recovered writes, and true if damage is reported.
fn recover(dir: &Path) -> Result<(usize, bool), OpenError> {
    let scratch = tempfile::tempdir().expect("a directory");
    let node = StoppedNode::open(&wide(dir), &Pairs, &scratch.path().join("copy"))?;
    let target = RecoveryTarget::begin(&wide(&scratch.path().join("new")), Pairs)?;
    let replica = node.replicas[0].as_ref().expect("a replica");
    let found = numbers(&replica.recover(&target).expect("a shard").records());
    assert!(found.iter().copied().eq(0..found.len() as u64), "a gap: {found:?}");
    Ok((found.len(), replica.summary.is_damaged))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sound_database_replaces_a_damaged_or_missing_log() {
    let dir = tempfile::tempdir().unwrap();
    write_and_stop(dir.path(), 0..50).await;
    assert_eq!(recover(dir.path()).unwrap(), (50, false));
    zero_the_middle_of_the_log(dir.path());
    assert_eq!(recover(dir.path()).unwrap(), (50, true));
    fs::remove_dir_all(dir.path().join("log")).unwrap();
    assert_eq!(recover(dir.path()).unwrap(), (50, true));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_with_a_wrong_digest_is_not_used() {
    let dir = tempfile::tempdir().unwrap();
    write_and_stop(dir.path(), 0..50).await;
    remove_a_record(dir.path());
    assert_eq!(recover(dir.path()).unwrap(), (50, false));
    zero_the_middle_of_the_log(dir.path());
    let error = recover(dir.path()).unwrap_err().to_string();
    assert!(error.contains("no sound database"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_entries_before_the_damage_count_if_the_database_is_older() {
    let dir = tempfile::tempdir().unwrap();
    let state = dir.path().join("state");
    let older = dir.path().join("older");
    write_and_stop(dir.path(), 0..5).await;
    copy(&state, &older);
    write_and_stop(dir.path(), 5..50).await;
    fs::remove_dir_all(&state).unwrap();
    copy(&older, &state);
    zero_the_middle_of_the_log(dir.path());
    let (count, is_damaged) = recover(dir.path()).unwrap();
    assert!((6..50).contains(&count) && is_damaged, "{count}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_entries_before_the_damage_count_after_a_crash_without_a_database() {
    let dir = tempfile::tempdir().unwrap();
    write_and_stop(dir.path(), 0..50).await;
    fs::remove_dir_all(dir.path().join("state")).unwrap();
    fs::remove_file(dir.path().join(crate::data_directory::CLEAN)).unwrap();
    zero_the_middle_of_the_log(dir.path());

    let (count, is_damaged) = recover(dir.path()).unwrap();
    assert!((1..50).contains(&count) && is_damaged, "{count}");
}
