//! Members that receive no further replicas: those that are unreachable for long, and those without room.

use std::collections::BTreeSet;
use std::time::Duration;

use janua_state::cluster::{ShardMap, Topology};

use super::Inner;
use super::control::Report;

impl Inner {
    /// Returns the members that have been unreachable for `repairAfter`. One that the last map names stays absent
    /// until it returns.
    pub(super) fn absent_members(&self, map: &ShardMap, topology: &Topology) -> BTreeSet<u64> {
        let limit =
            topology.settings.repair_after.map(|seconds| Duration::from_secs(seconds.into()));
        let is_absent = |node: &u64| {
            self.unreachable_for(*node).is_some_and(|time| {
                map.exclusions.absent.contains(node) || limit.is_some_and(|limit| time >= limit)
            })
        };
        topology.members.keys().copied().filter(is_absent).collect()
    }
}

/// Returns the bytes of records that each member holds if the voters are spread evenly.
pub fn equal_share(topology: &Topology, reports: &[(u64, Report)]) -> u64 {
    let members = topology.members.len().max(1) as u64;
    let copies = topology.settings.replicas.map_or(1, u64::from).min(members);
    reports.iter().map(|(_, report)| report.led_bytes).sum::<u64>() / members * copies
}

/// Returns the members whose disks cannot hold an equal share of all replicas. A member without a report is as in the
/// last map, and a new one has no room until it reports.
pub fn members_without_room(
    map: &ShardMap,
    topology: &Topology,
    reports: &[(u64, Report)],
) -> BTreeSet<u64> {
    let share = equal_share(topology, reports);
    let lacks_room = |node: &u64| match reports.iter().find(|(id, _)| id == node) {
        Some((_, report)) => report.capacity_bytes <= share,
        None => {
            map.exclusions.without_room.contains(node) || !map.topology.members.contains_key(node)
        }
    };
    topology.members.keys().copied().filter(lacks_room).collect()
}
