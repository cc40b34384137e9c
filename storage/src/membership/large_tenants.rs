//! Read replicas for a tenant with most of the cluster's users. Shards spread many tenants over the nodes, but only
//! replicas spread the reads of one.
//!
//! Decision: the thresholds for keeping a read replica are lower than those for adding one (hysteresis).
//! Otherwise a tenant or a disk close to a threshold would have its shard copied and deleted again and again.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use janua_base::ids::{ShardId, TenantNumber};
use janua_state::cluster::tenant_registry::TenantRegistryEntry;
use janua_state::cluster::{ReadReplicas, ShardMap, Topology};
use janua_state::frame::view::View;
use janua_state::identity::statistics::Totals;
use serde::{Deserialize, Serialize};

use super::Inner;
use super::control::{ControlRequest, ControlResponse, Report};
use super::exclusions::equal_share;

/// Share of the users above which a tenant becomes large, and above which it stays so, in percent.
const BECOMES_LARGE: u64 = 50;
const STAYS_LARGE: u64 = 40;

/// Size of a shard, as its leader reports it.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct ShardSize {
    shard: ShardId,
    /// Size of its records.
    bytes: u64,
    users: u64,
    users_of_largest_tenant: u64,
}

/// True if large tenants receive further replicas: the operator has set no number, and some members have no voter.
pub fn are_spread(topology: &Topology) -> bool {
    let voters = topology.settings.replicas.map_or(1, usize::from);
    topology.settings.read_replicas == ReadReplicas::Auto && topology.members.len() > voters
}

impl Inner {
    /// Returns the sizes of the shards that this node leads; none if it cannot read one.
    pub(super) fn led_sizes(&self) -> Vec<ShardSize> {
        self.read_sizes().unwrap_or_default()
    }

    fn read_sizes(&self) -> Option<Vec<ShardSize>> {
        let registry = self.shards.shard(ShardId(0)).follow().ok()?;
        let tenants: Vec<TenantRegistryEntry> =
            View::new(&registry, TenantNumber::CLUSTER).list(()).ok()?;
        let mut sizes = Vec::new();
        for shard in self.shards.iter().filter(|shard| shard.is_leader()) {
            let records = shard.follow().ok()?;
            let (mut users, mut users_of_largest_tenant) = (0, 0);
            for tenant in tenants.iter().filter(|tenant| tenant.shard == shard.id()) {
                let totals = View::new(&records, tenant.number).get::<Totals>(()).ok()?;
                let count = u64::from(totals.unwrap_or_default().users);
                users += count;
                users_of_largest_tenant = count.max(users_of_largest_tenant);
            }
            let bytes = shard.record_bytes();
            sizes.push(ShardSize { shard: shard.id(), bytes, users, users_of_largest_tenant });
        }
        Some(sizes)
    }

    /// Returns the large shards for the next map. While the size of any shard is unknown, they stay as they are.
    pub(super) async fn large_shards(
        &self,
        map: &ShardMap,
        topology: &Topology,
        reports: &[(u64, Report)],
    ) -> BTreeMap<ShardId, BTreeSet<u64>> {
        if !are_spread(topology) {
            return BTreeMap::new();
        }
        let calls: Vec<_> = reports.iter().map(|(node, _)| self.sizes_at(*node)).collect();
        let sizes = join_all(calls).await.into_iter().flatten();
        let sizes: BTreeMap<_, _> = sizes.map(|size| (size.shard, size)).collect();
        if sizes.len() < self.shards.iter().count() {
            return map.large_shards.clone();
        }
        select(map, topology, reports, &Vec::from_iter(sizes.into_values()))
    }

    async fn sizes_at(&self, node: u64) -> Vec<ShardSize> {
        if node == self.me() {
            return self.led_sizes();
        }
        match self.call(node, &ControlRequest::Sizes).await {
            Some(ControlResponse::Sizes(sizes)) => sizes,
            _ => Vec::new(),
        }
    }
}

/// Returns the shards of large tenants, each with the members whose disks hold it beside their share.
fn select(
    map: &ShardMap,
    topology: &Topology,
    reports: &[(u64, Report)],
    sizes: &[ShardSize],
) -> BTreeMap<ShardId, BTreeSet<u64>> {
    let users: u64 = sizes.iter().map(|size| size.users).sum();
    let is_large = |size: &&ShardSize| {
        let was_large = map.large_shards.contains_key(&size.shard);
        let percent = if was_large { STAYS_LARGE } else { BECOMES_LARGE };
        size.users_of_largest_tenant * 100 > users * percent
    };
    let large: Vec<_> = sizes.iter().filter(is_large).collect();
    let needed = equal_share(topology, reports) + large.iter().map(|size| size.bytes).sum::<u64>();
    let with_room = |shard: ShardId| {
        let has_room = |node: &u64| {
            let had_room = map.large_shards.get(&shard).is_some_and(|nodes| nodes.contains(node));
            let needed = if had_room { needed } else { needed + needed / 2 };
            let report = reports.iter().find(|(id, _)| id == node);
            report.map_or(had_room, |(_, report)| report.capacity_bytes > needed)
        };
        topology.members.keys().copied().filter(has_room).collect()
    };
    large.iter().map(|size| (size.shard, with_room(size.shard))).collect()
}

#[cfg(test)]
mod tests {
    use janua_state::cluster::PlacementSettings;

    use super::*;
    use crate::membership::planner::plan;

    /// Plans for six nodes and three shards. Shard 1 has 100 bytes, and one tenant with a share of 100 users.
    fn next(map: &ShardMap, users: u64, capacity_of_6: u64) -> ShardMap {
        let settings = PlacementSettings { replicas: Some(3), ..Default::default() };
        let topology = Topology { members: (1..=6).map(|id| (id, None)).collect(), settings };
        let report = |id| {
            let capacity_bytes = if id == 6 { capacity_of_6 } else { u64::MAX };
            (id, Report { capacity_bytes, ..Report::default() })
        };
        let reports: Vec<_> = (1..=6).map(report).collect();
        let sizes = [
            ShardSize { shard: ShardId(1), bytes: 100, users, users_of_largest_tenant: users },
            ShardSize {
                shard: ShardId(2),
                bytes: 0,
                users: 100 - users,
                users_of_largest_tenant: 1,
            },
        ];
        let large_shards = select(map, &topology, &reports, &sizes);
        plan(&ShardMap { large_shards, ..map.clone() }, topology, Default::default(), 3)
    }

    fn learners(map: &ShardMap) -> Vec<usize> {
        map.shards.iter().map(|shard| shard.learners.len()).collect()
    }

    #[test]
    fn a_tenant_at_the_threshold_keeps_its_replicas() {
        let mut map = ShardMap::default();
        for (users, expected) in [(50, 0), (51, 3), (50, 3), (41, 3), (40, 0), (50, 0)] {
            map = next(&map, users, u64::MAX);
            assert_eq!(learners(&map), [0, expected, 0], "{users} users");
        }
    }

    #[test]
    fn a_disk_at_the_threshold_keeps_its_replica() {
        let mut map = ShardMap::default();
        for (capacity, has_room) in [(150, false), (151, true), (101, true), (100, false)] {
            map = next(&map, 100, capacity);
            assert_eq!(map.large_shards[&ShardId(1)].contains(&6), has_room, "{capacity} bytes");
            assert!(has_room || !map.shards[1].learners.contains(&6));
        }
    }
}
