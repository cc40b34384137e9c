//! The moments that backups and increments cover, according to their names. A restore verifies the files.
//!
//! Decision: two increments may have the same predecessor, for example if a former leader still uploads one,
//! or if an upload succeeds but its response is lost. Both contain only committed entries, so a restore can
//! follow either.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::backup_stamp::BackupStamp;
use janua_base::timestamp::Timestamp;

use super::{BackupName, IncrementName};

/// The sorted names of the increments in a store.
#[derive(Debug, Default)]
pub struct IncrementIndex(Vec<IncrementName>);

/// The increments that lead from a backup towards a moment.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct IncrementPath {
    /// The increments, in their order.
    pub names: Vec<IncrementName>,
    /// The first later increment of the chain, if the path ends early because its predecessor is missing.
    pub orphan: Option<IncrementName>,
}

/// A time in which each moment can be restored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CoveredRange {
    pub cluster: [u8; 16],
    pub from: Timestamp,
    pub until: Timestamp,
}

impl FromIterator<IncrementName> for IncrementIndex {
    fn from_iter<I: IntoIterator<Item = IncrementName>>(names: I) -> Self {
        let mut names = Vec::from_iter(names);
        names.sort_unstable();
        Self(names)
    }
}

/// True if an increment has the first entries after a backup.
///
/// Invariant: an increment that ends before the start of a backup has no entry that the backup lacks. A
/// restore skips such increments, and would otherwise lose writes.
fn follows_backup(name: &IncrementName, begun: BackupStamp) -> bool {
    name.from < begun && begun <= name.until || name.from == begun && name.chain == begun.number
}

impl IncrementIndex {
    /// The names of all clusters.
    pub fn names(&self) -> &[IncrementName] {
        &self.0
    }

    /// The increments of a cluster, by chain and end.
    pub fn of_cluster(&self, cluster: [u8; 16]) -> &[IncrementName] {
        let rest = &self.0[self.0.partition_point(|name| name.cluster < cluster)..];
        &rest[..rest.partition_point(|name| name.cluster == cluster)]
    }

    /// The increments that may follow a backup: those of the last chain that has begun with it or before it.
    fn after(&self, cluster: [u8; 16], begun: BackupStamp) -> &[IncrementName] {
        let names = self.of_cluster(cluster);
        let names = &names[..names.partition_point(|name| name.chain <= begun.number)];
        let Some(last) = names.last() else { return names };
        &names[names.partition_point(|name| (name.chain, name.until) < (last.chain, begun))..]
    }

    /// Finds the increments from a backup to a moment, or as far as they lead.
    pub fn path(&self, cluster: [u8; 16], begun: BackupStamp, moment: Timestamp) -> IncrementPath {
        let mut reached = BTreeMap::new();
        let mut orphan = None;
        for name in self.after(cluster, begun) {
            if !follows_backup(name, begun) && !reached.contains_key(&name.from) {
                orphan = orphan.or(Some(*name));
                continue;
            }
            reached.insert(name.until, *name);
            orphan = None;
            if name.until.time >= moment {
                break;
            }
        }
        let last = reached.values().next_back().copied();
        let predecessor = |name: &IncrementName| {
            reached.get(&name.from).copied().filter(|_| !follows_backup(name, begun))
        };
        let mut names = Vec::from_iter(std::iter::successors(last, predecessor));
        names.reverse();
        IncrementPath { names, orphan }
    }

    /// Finds increments after a backup that the newest increment does not descend from, and returns their
    /// end. Such a branch remains when a node starts from an old disk image, and has writes that the cluster
    /// has lost.
    ///
    /// Decision: a branch needs at least two increments. An election or a crash can leave a single one
    /// without any loss, and that would cause a false warning.
    pub fn abandoned_end(&self, cluster: [u8; 16], begun: BackupStamp) -> Option<Timestamp> {
        let IncrementPath { names, orphan: None } = self.path(cluster, begun, Timestamp::MAX)
        else {
            return None;
        };
        let others =
            self.after(cluster, begun).iter().filter(|it| names.binary_search(it).is_err());
        let ends: BTreeSet<_> = others.clone().map(|name| name.until).collect();
        others.filter(|name| ends.contains(&name.from)).map(|name| name.until.time).max()
    }

    /// Returns the ranges that begin with these backups, by cluster and number.
    pub fn ranges<'a>(&self, backups: impl Iterator<Item = &'a BackupName>) -> Vec<CoveredRange> {
        let mut origins: Vec<_> = backups.map(|name| (name.cluster(), name.stamp())).collect();
        origins.sort_unstable();
        let mut ranges = Vec::<CoveredRange>::new();
        for (at, &(cluster, begun)) in origins.iter().enumerate() {
            let from = begun.time;
            // The next backup continues the range from its own start, unless the time was set back.
            let next =
                origins.get(at + 1).filter(|(other, next)| *other == cluster && next.time >= from);
            let path =
                self.path(cluster, begun, next.map_or(Timestamp::MAX, |(_, next)| next.time));
            let until = path.names.last().map_or(from, |last| last.until.time.max(from));
            let has_start = |last: &CoveredRange| (last.from..=last.until).contains(&from);
            match ranges.last_mut().filter(|last| last.cluster == cluster && has_start(last)) {
                Some(last) => last.until = last.until.max(until),
                None => ranges.push(CoveredRange { cluster, from, until }),
            }
        }
        ranges
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: [u8; 16] = [1; 16];

    fn stamp(number: u64, ms: u64) -> BackupStamp {
        BackupStamp { number, time: Timestamp::from_unix_ms(ms) }
    }

    /// Returns the stamp of a time under a right clock, where numbers and times have the same order.
    fn at(ms: u64) -> BackupStamp {
        stamp(ms, ms)
    }

    /// Creates increments from their chain, start and end.
    fn index(times: impl IntoIterator<Item = [u64; 3]>) -> IncrementIndex {
        let name = |[chain, from, until]: [u64; 3]| {
            IncrementName::new(CLUSTER, chain, at(from), at(until), &[])
        };
        times.into_iter().map(name).collect()
    }

    /// Returns the ends of the increments of a path, and that of its orphan.
    fn path(index: &IncrementIndex, begun: u64, moment: u64) -> (Vec<u64>, Option<u64>) {
        let path = index.path(CLUSTER, at(begun), Timestamp::from_unix_ms(moment));
        let end = |one: IncrementName| one.until.time.unix_ms();
        (path.names.into_iter().map(end).collect(), path.orphan.map(end))
    }

    fn ranges(index: &IncrementIndex, backups: &[u64]) -> Vec<[u64; 2]> {
        ranges_from(index, backups.iter().copied().map(at))
    }

    fn ranges_from(
        index: &IncrementIndex,
        backups: impl IntoIterator<Item = BackupStamp>,
    ) -> Vec<[u64; 2]> {
        let names = backups.into_iter().map(|stamp| BackupName::new(CLUSTER, stamp));
        let ranges = index.ranges(Vec::from_iter(names).iter());
        ranges.iter().map(|range| [range.from, range.until].map(Timestamp::unix_ms)).collect()
    }

    #[test]
    fn increments_from_a_wrong_clock_follow_no_later_backup() {
        let name = |chain, from, until| IncrementName::new(CLUSTER, chain, from, until, &[]);
        let ahead = [name(1, stamp(1, 5), stamp(1, 900)), name(1, stamp(1, 900), stamp(2, 910))];
        let corrected = stamp(3, 20);
        let index = IncrementIndex::from_iter(ahead);
        assert_eq!(index.path(CLUSTER, corrected, Timestamp::MAX), IncrementPath::default());

        let next = name(3, corrected, stamp(3, 30));
        let index = IncrementIndex::from_iter(ahead.into_iter().chain([next]));
        assert_eq!(index.path(CLUSTER, corrected, Timestamp::MAX).names, [next]);
        let backups = [stamp(1, 5), stamp(2, 905), corrected];
        assert_eq!(ranges_from(&index, backups), [[5, 910]]);
        assert_eq!(ranges_from(&index, [stamp(2, 905), corrected]), [[905, 910], [20, 30]]);
    }

    #[test]
    fn a_path_passes_by_the_increment_of_a_former_leader() {
        let index = index([[5, 5, 10], [5, 10, 20], [5, 10, 21], [5, 21, 30]]);
        assert_eq!(path(&index, 5, 99), (vec![10, 21, 30], None));
        assert_eq!(path(&index, 5, 15), (vec![10, 20], None));
        assert_eq!(path(&index, 12, 99), (vec![21, 30], None));
        assert_eq!(path(&index, 21, 99), (vec![21, 30], None));
    }

    #[test]
    fn two_increments_beside_the_path_are_abandoned() {
        let end = |times: &[[u64; 3]]| {
            let end = index(times.iter().copied()).abandoned_end(CLUSTER, at(5));
            end.map(Timestamp::unix_ms)
        };
        assert_eq!(end(&[[5, 5, 10], [5, 10, 20], [5, 20, 30], [5, 10, 40]]), Some(30));
        assert_eq!(end(&[[5, 5, 10], [5, 10, 20], [5, 10, 21], [5, 21, 30]]), None, "an election");
        assert_eq!(end(&[[5, 5, 10], [5, 20, 30], [5, 30, 40]]), None, "a missing file");
    }

    #[test]
    fn a_missing_increment_ends_the_path_and_the_range() {
        let index = index([[5, 5, 10], [5, 20, 30], [5, 30, 40]]);
        assert_eq!(path(&index, 5, 99), (vec![10], Some(30)));
        assert_eq!(path(&index, 5, 10), (vec![10], None));
        assert_eq!(ranges(&index, &[5, 25]), [[5, 10], [25, 40]]);
    }

    #[test]
    fn a_new_chain_follows_a_gap() {
        let index = index([[5, 5, 10], [5, 10, 20], [50, 50, 60]]);
        assert_eq!(path(&index, 5, 99), (vec![10, 20], None));
        assert_eq!(path(&index, 50, 99), (vec![60], None));
        assert_eq!(ranges(&index, &[5, 12, 50, 70]), [[5, 20], [50, 60], [70, 70]]);
    }

    #[test]
    fn two_weeks_of_increments_are_one_range() {
        let index = index((0..120_000).map(|number| [0, number * 10, number * 10 + 10]));
        let backups = Vec::from_iter((0..14).map(|day| day * 86_403));
        assert_eq!(ranges(&index, &backups), [[0, 1_200_000]]);
    }
}
