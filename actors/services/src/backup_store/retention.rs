//! Deletion of old backups.
//!
//! Invariant: only one backup in each interval counts for `keep`. Otherwise several extra backups on one day
//! would delete those of the previous days.

use std::collections::BTreeSet;
use std::time::Duration;

use janua_base::backup_stamp::BackupStamp;
use janua_base::timestamp::Timestamp;

use super::{BackupName, BackupStore, StoreError, directory};

/// The rule for the backups that a cluster keeps. Files of other clusters and other programs always stay.
pub struct BackupRetention {
    pub cluster: [u8; 16],
    /// Stamps of the backups that the cluster has recorded, newest first. No other file counts for `keep`.
    pub written: Vec<BackupStamp>,
    /// Number of backups that stay, apart from extra ones.
    pub keep: usize,
    /// Minimum time between two backups that count.
    pub interval: Duration,
    /// Starts of disputes. The last backup before each of them stays.
    pub disputes: Vec<Timestamp>,
}

impl BackupRetention {
    fn name(&self, stamp: BackupStamp) -> BackupName {
        BackupName::new(self.cluster, stamp)
    }

    /// Returns the number of the newest backups that stay; `None` if fewer than `keep` count.
    fn kept_length(&self, stamps: &[BackupStamp]) -> Option<usize> {
        let mut counted: Vec<_> = stamps.iter().map(|stamp| stamp.time).enumerate().rev().collect();
        counted.dedup_by(|(_, time), (_, previous)| time.distance(*previous) < self.interval);
        let (oldest, _) = counted.get(counted.len().checked_sub(self.keep)?)?;
        Some(oldest + 1)
    }

    fn outdated(&self, stored: &BTreeSet<BackupName>) -> BTreeSet<BackupName> {
        let mut stamps = self.written.clone();
        stamps.retain(|stamp| stored.contains(&self.name(*stamp)));
        let Some(length) = self.kept_length(&stamps) else { return BTreeSet::new() };
        let own: Vec<_> = stamps.into_iter().map(|stamp| self.name(stamp)).collect();
        let (kept, surplus) = own.split_at(length);
        let Some(oldest) = kept.iter().min() else { return BTreeSet::new() };
        // The record does not reach back for ever.
        let older = stored.iter().filter(|name| name.precedes(oldest));
        let mut outdated: BTreeSet<_> = older.chain(surplus).cloned().collect();
        for start in &self.disputes {
            let is_earlier =
                |name: &&BackupName| name.cluster() == self.cluster && name.stamp().time < *start;
            let spared = own.iter().chain(stored.iter().rev()).find(is_earlier);
            outdated.retain(|name| Some(name) != spared);
        }
        outdated
    }
}

impl BackupStore {
    /// Lists the names of the backups of all clusters.
    pub async fn names(&self) -> Result<BTreeSet<BackupName>, StoreError> {
        Ok(self.list().await?.into_iter().map(|(name, _)| name).collect())
    }

    /// Deletes the outdated backups among `stored`, and incomplete ones. It tries all, and returns the first error.
    pub async fn prune(
        &self,
        stored: &BTreeSet<BackupName>,
        retention: &BackupRetention,
    ) -> Result<(), StoreError> {
        let mut result = Ok(());
        for name in retention.outdated(stored) {
            result = result.and(self.remove(&name).await);
        }
        if let (Self::Directory(directory), Some(newest)) = (self, retention.written.first()) {
            let newest = retention.name(*newest);
            result = result.and(directory::remove_partial_files(directory, &newest).await);
        }
        result
    }
}

#[cfg(test)]
mod tests {
    use futures::{StreamExt, stream};

    use super::*;

    fn retention(keep: usize, written_ms: &[u64]) -> BackupRetention {
        BackupRetention {
            cluster: [1; 16],
            written: written_ms.iter().copied().map(at).collect(),
            keep,
            interval: Duration::from_millis(10),
            disputes: Vec::new(),
        }
    }

    fn stamp(number: u64, ms: u64) -> BackupStamp {
        BackupStamp { number, time: Timestamp::from_unix_ms(ms) }
    }

    /// Returns the stamp of a time under a right clock, where numbers and times have the same order.
    fn at(ms: u64) -> BackupStamp {
        stamp(ms + 1, ms)
    }

    fn name_at(ms: u64) -> BackupName {
        BackupName::new([1; 16], at(ms))
    }

    #[test]
    fn the_number_and_not_the_time_makes_a_backup_outdated() {
        // The clock was ahead for the first backup, and behind for the last. The record no longer has the first one.
        let stamps = [stamp(1, 900), stamp(2, 100), stamp(3, 110), stamp(4, 5)];
        let names = stamps.map(|stamp| BackupName::new([1; 16], stamp));
        let others =
            [BackupName::new([2; 16], stamp(1, 1)), BackupName::new([1; 16], stamp(0, 900))];
        let stored = names.iter().chain(&others).cloned().collect();
        let written = stamps[1..].iter().rev().copied().collect();
        let outdated = BackupRetention { written, ..retention(2, &[]) }.outdated(&stored);
        assert_eq!(Vec::from_iter(outdated), &names[..2]);
    }

    #[test]
    fn extra_backups_displace_no_older_one() {
        let outdated = |keep, written: &[u64]| {
            let stored = written.iter().copied().map(name_at).collect();
            Vec::from_iter(retention(keep, written).outdated(&stored))
        };
        assert!(outdated(1, &[13, 12, 11, 10]).is_empty());
        assert!(outdated(2, &[93, 92, 91, 90, 10]).is_empty());
        assert_eq!(outdated(2, &[31, 21, 11, 10]), [10, 11].map(name_at));
        assert_eq!(outdated(2, &[35, 30, 25, 20, 15, 10]), [10, 15].map(name_at));
    }

    #[tokio::test]
    async fn a_file_that_cannot_be_deleted_stops_no_other_deletion() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        let path = |ms| directory.path().join(name_at(ms).as_str());
        std::fs::create_dir(path(10)).expect("a directory");
        for ms in [20, 30] {
            std::fs::write(path(ms), "").expect("a file");
        }
        let stored = [10, 20, 30].map(name_at).into();
        let error =
            store.prune(&stored, &retention(1, &[30, 20, 10])).await.expect_err("a failure");
        assert!(error.0.contains(name_at(10).as_str()), "{error}");
        assert_eq!(store.list().await, Ok(vec![(name_at(30), 0)]));
    }

    #[tokio::test]
    async fn a_directory_loses_only_old_backups_of_the_same_cluster() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        let name = |cluster: u8, second: u64| BackupName::new([cluster; 16], at(second * 1000));
        let content = || stream::iter([Ok(vec![1, 2]), Ok(vec![3])]);
        let foreign = ["notes.txt".to_owned(), format!("{}.copy", name(1, 1).as_str())];
        let abandoned = format!("{}.partial", name(1, 0).as_str());
        for file in foreign.iter().chain([&abandoned]) {
            std::fs::write(directory.path().join(file), "text").expect("a file");
        }
        for name in [name(2, 0), name(1, 1), name(1, 2), name(1, 3)] {
            store.put(&name, content().boxed()).await.expect("a backup");
        }
        let broken = content().chain(stream::iter([Err(StoreError("broken".into()))]));
        assert!(store.put(&name(1, 4), broken.boxed()).await.is_err());
        let stored = store.names().await.expect("a list");
        store.prune(&stored, &retention(2, &[4000, 3000, 2000])).await.expect("a removal");
        assert_eq!(store.list().await, Ok(vec![(name(2, 0), 3), (name(1, 2), 3), (name(1, 3), 3)]));
        assert!(foreign.iter().all(|file| directory.path().join(file).exists()));
        assert_eq!(std::fs::read_dir(directory.path()).expect("a list").count(), 5);
    }

    #[tokio::test]
    async fn files_with_later_names_displace_no_backup() {
        let directory = tempfile::tempdir().expect("a directory");
        let store = BackupStore::Directory(directory.path().into());
        for name in [10, 20, 21, 22, 30, 80, 90, 91].map(name_at) {
            std::fs::write(directory.path().join(name.as_str()), "").expect("a file");
        }
        // The first backup is from a time with a wrong clock.
        let stored = store.names().await.expect("a list");
        store.prune(&stored, &retention(2, &[30, 20, 10, 80])).await.expect("a removal");
        let expected = [20, 21, 22, 30, 90, 91].map(|ms| (name_at(ms), 0));
        assert_eq!(store.list().await, Ok(expected.to_vec()));
    }
}
