//! After a compaction, no file contains deleted data.

use std::time::Duration;

use super::*;
use crate::backup::LogPage;
use crate::compaction::Schedule;

const DAY: u64 = 24 * 3_600_000;
const WEEK: Duration = Duration::from_millis(7 * DAY);
const KEY: &[u8] = b"the only record";
const OLD: &str = "a replaced value";

/// Stores the last entry. The value `OLD` expires on the first day.
struct LastEntry;

impl Logic for LastEntry {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        transaction.get(KEY)?;
        transaction.put(KEY.into(), entry.content.to_vec());
        transaction.accept();
        Ok(Vec::new())
    }

    fn next_expiry(&self, records: &dyn Records) -> Result<Option<Timestamp>, StorageError> {
        Ok((records.get(KEY)? == Some(OLD.into())).then_some(Timestamp::from_unix_ms(DAY)))
    }
}

async fn start(dir: &Path) -> Shards {
    let options = Options { shards: 2, ..Options::new(dir) };
    Shards::open(options, Components::new(LastEntry)).await.expect("an open data directory")
}

async fn set(shards: &Shards, day: u64, value: &'static str) {
    let payload = Payload { content: value.as_bytes().to_vec().into(), ..proposal(day * DAY) };
    shard(shards).write(payload).await.expect("a write");
    shard(shards).core.tree().expect("a tree").flush().expect("it is written");
}

async fn check(shards: &Shards, day: u64) {
    let now = Timestamp::from_unix_ms(day * DAY);
    Schedule::open(shards.compactor.clone(), WEEK, now).check(now).await.expect("a check");
}

fn contains(path: &Path, text: &str) -> bool {
    match fs::read_dir(path) {
        Ok(entries) => entries.flatten().any(|entry| contains(&entry.path(), text)),
        Err(_) => match fs::read(path) {
            // The running node has removed the file.
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => false,
            bytes => String::from_utf8_lossy(&bytes.expect("a file")).contains(text),
        },
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_value_leaves_all_files_within_the_period_also_across_a_restart() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = start(dir.path()).await;
    set(&shards, 1, OLD).await;
    shards.compactor.compact().await.expect("a compaction");
    set(&shards, 1, OLD).await;
    set(&shards, 1, "new").await;
    check(&shards, 1).await;
    shards.close().await;

    let shards = start(dir.path()).await;
    check(&shards, 6).await;
    for part in ["log", "snapshots", "state"] {
        assert!(contains(&dir.path().join(part), OLD), "{part}");
    }
    check(&shards, 7).await;
    assert!(!contains(dir.path(), OLD));
    crash(shards, dir.path()).await;

    let shards = start(dir.path()).await;
    assert_eq!(view(&shards).await.get(KEY).expect("a read"), Some("new".into()));
    check(&shards, 100).await;
    assert!(dir.path().join("state/2/db").exists(), "an idle node compacts nothing");
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_removal_has_the_time_of_the_expiry() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = start(dir.path()).await;
    set(&shards, 1, OLD).await;
    check(&shards, 9).await;
    set(&shards, 9, "new").await;
    check(&shards, 9).await;
    assert!(!contains(dir.path(), OLD));
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn compactions_during_writes_lose_nothing() {
    let dir = tempfile::tempdir().expect("a directory");
    let shards = open(dir.path(), 2).await;
    let mut next = 0;
    for _ in 0..2 {
        let mut compaction = std::pin::pin!(shards.compactor.compact());
        let compacted = loop {
            write(&shards, next..next + 5).await;
            next += 5;
            if let Some(result) = futures::FutureExt::now_or_never(&mut compaction) {
                break result;
            }
        };
        compacted.expect("a compaction");
    }
    crash(shards, dir.path()).await;
    fs::remove_dir_all(dir.path().join("state")).expect("a removed state");
    let shards = open(dir.path(), 2).await;
    assert_eq!(numbers(&view(&shards).await), (0..next).collect());
    shards.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn held_entries_outlast_a_compaction_and_a_crash_until_they_are_overdue() {
    let dir = tempfile::tempdir().expect("a directory");
    let start = async || {
        let options = Options { shards: 2, holds_log: true, ..Options::new(dir.path()) };
        Shards::open(options, Components::new(LastEntry)).await.expect("an open data directory")
    };
    let shards = start().await;
    set(&shards, 1, "stored").await;
    let next = view(&shards).await.next_index();
    set(&shards, 1, OLD).await;
    set(&shards, 1, "new").await;
    shard(&shards).hold_log(Some(next), true);
    check(&shards, 8).await;
    assert!(shard(&shards).core.log.purged().is_some_and(|purged| purged.index() > next));
    crash(shards, dir.path()).await;

    let shards = start().await;
    assert_eq!(view(&shards).await.get(KEY).expect("a read"), Some("new".into()));
    let page = |from| shard(&shards).log_page(from, next + 1).expect("a page");
    assert!(matches!(page(next), LogPage::Entries { last, .. } if last.index == next + 1));
    assert_eq!(page(next - 1), LogPage::Missing);
    shard(&shards).hold_log(Some(next), false);
    check(&shards, 14).await;
    assert_eq!(page(next), LogPage::Missing);
    assert!(!contains(dir.path(), OLD));
    shards.close().await;
}
