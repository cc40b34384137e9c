//! Placement of shards: the operator's settings, and the shard map that was planned from them.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use serde::{Deserialize, Serialize};

use super::events::{PLACEMENT_CHANGED, REPLICAS_CHANGED, event};
use super::{Node, NodeState, nodes};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::Detail;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Permitted numbers of replicas of a shard.
pub const REPLICAS: [u8; 3] = [1, 3, 5];

/// Number of learners of each shard. Append-only.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReadReplicas {
    Count(u16),
    /// One on each member that has no voter of the shard.
    All,
    /// One on each member with room, for the shard of a tenant with most of the cluster's users.
    #[default]
    Auto,
}

/// The operator's settings for the placement.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlacementSettings {
    /// Number of voters of each shard; `None` until the first node has recorded its configuration.
    pub replicas: Option<u8>,
    /// Zones whose nodes lead; empty for all.
    pub leader_zones: Vec<String>,
    pub read_replicas: ReadReplicas,
    /// Seconds after which other nodes receive the replicas of an unreachable one; `None` for never.
    pub repair_after: Option<u32>,
}

impl Default for PlacementSettings {
    fn default() -> Self {
        let (replicas, leader_zones, read_replicas) = Default::default();
        Self { replicas, leader_zones, read_replicas, repair_after: Some(600) }
    }
}

impl Record for PlacementSettings {
    const KIND: u16 = 12;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The input of a shard map. A new map is planned whenever it changes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topology {
    /// The zone of each member.
    pub members: BTreeMap<u64, Option<String>>,
    pub settings: PlacementSettings,
}

impl Topology {
    /// Returns the topology of the members among these nodes.
    pub fn new(nodes: &[Node], settings: PlacementSettings) -> Self {
        let members = nodes.iter().filter(|node| node.state == NodeState::Member);
        Self { members: members.map(|node| (node.id, node.zone.clone())).collect(), settings }
    }

    /// True if the node is a member in one of the leader zones.
    pub fn is_in_leader_zone(&self, node: u64) -> bool {
        let zone = self.members.get(&node).and_then(Option::as_ref);
        zone.is_some_and(|zone| self.settings.leader_zones.contains(zone))
    }
}

/// The planned nodes of one shard.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardPlan {
    pub voters: BTreeSet<u64>,
    /// Preferred leader.
    pub leader: Option<u64>,
    pub learners: BTreeSet<u64>,
}

/// Members that receive no further replicas, as the leader of shard 0 has observed them.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exclusions {
    /// Nodes that have been unreachable for too long. They keep only the replicas that no other node can take.
    pub absent: BTreeSet<u64>,
    /// Nodes whose disks have no room for their share. They keep their replicas.
    pub without_room: BTreeSet<u64>,
}

/// The planned nodes of all shards.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShardMap {
    pub topology: Topology,
    pub exclusions: Exclusions,
    /// The shards of large tenants, each with the members that have room for a further replica of it.
    pub large_shards: BTreeMap<ShardId, BTreeSet<u64>>,
    /// Plans in the order of the shards; empty before the first one.
    pub shards: Vec<ShardPlan>,
}

impl Record for ShardMap {
    const KIND: u16 = 191;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Changes the settings for the placement. A setting without a value stays.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetPlacement {
    /// One of [`REPLICAS`].
    pub replicas: Option<u8>,
    /// Each zone that is added must have a node.
    pub leader_zones: Option<Vec<String>>,
    pub read_replicas: Option<ReadReplicas>,
    pub repair_after: Option<Option<u32>>,
    /// True for the configuration of a node, which applies only until a number of replicas is recorded.
    pub is_initial: bool,
}

impl SetPlacement {
    /// Returns the settings after this change.
    pub fn merge(self, known: PlacementSettings) -> PlacementSettings {
        PlacementSettings {
            replicas: self.replicas.or(known.replicas),
            leader_zones: self.leader_zones.unwrap_or(known.leader_zones),
            read_replicas: self.read_replicas.unwrap_or(known.read_replicas),
            repair_after: self.repair_after.unwrap_or(known.repair_after),
        }
    }
}

/// Replaces the shard map, unless its topology is outdated.
///
/// Decision: the leader computes the map, and `apply` only stores it. If `apply` computed it, nodes of two
/// versions would diverge as soon as a release changed the algorithm.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetShardMap(pub ShardMap);

/// The settings for the placement.
pub fn placement_settings(records: &dyn Records) -> Result<PlacementSettings, StorageError> {
    Ok(View::new(records, TenantNumber::CLUSTER).get::<PlacementSettings>(())?.unwrap_or_default())
}

/// The last shard map.
pub fn shard_map(records: &dyn Records) -> Result<ShardMap, StorageError> {
    Ok(View::new(records, TenantNumber::CLUSTER).get::<ShardMap>(())?.unwrap_or_default())
}

impl Command for SetPlacement {
    const NAME: &'static str = "cluster.set_placement";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if self.replicas.is_some_and(|replicas| !REPLICAS.contains(&replicas)) {
            return Err(Rejection::InvalidInput.into());
        }
        let known = placement_settings(context.records())?;
        let nodes = nodes(context.records())?;
        let is_known = |zone: &String| {
            known.leader_zones.contains(zone)
                || nodes
                    .iter()
                    .any(|node| node.holds_replicas() && node.zone.as_ref() == Some(zone))
        };
        if !self.leader_zones.iter().flatten().all(is_known) {
            return Err(Rejection::UnknownZone.into());
        }
        let is_initial = self.is_initial;
        let settings = self.merge(known.clone());
        if settings == known || is_initial && known.replicas.is_some() {
            return Ok(());
        }
        context.put::<PlacementSettings>((), &settings)?;
        context.tenant_changed();
        let has_other_changes =
            PlacementSettings { replicas: known.replicas, ..settings.clone() } != known;
        let PlacementSettings { replicas, leader_zones, read_replicas, repair_after } = settings;
        if let Some(count) = replicas.filter(|_| replicas != known.replicas && !is_initial) {
            let changed = event(context, REPLICAS_CHANGED)?;
            context.record(changed.with("replicas", u32::from(count)));
        }
        if has_other_changes {
            let repair_after = repair_after.map_or("never".into(), |seconds| seconds.to_string());
            let read_replicas = match read_replicas {
                ReadReplicas::Count(count) => count.to_string(),
                ReadReplicas::All => "all".into(),
                ReadReplicas::Auto => "auto".into(),
            };
            let changed = event(context, PLACEMENT_CHANGED)?
                .with("leaderZones", Detail::List(leader_zones))
                .with("readReplicas", read_replicas.as_str())
                .with("repairAfter", repair_after.as_str());
            context.record(changed);
        }
        Ok(())
    }
}

impl Command for SetShardMap {
    const NAME: &'static str = "cluster.set_shard_map";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let settings = placement_settings(context.records())?;
        if self.0.topology != Topology::new(&nodes(context.records())?, settings) {
            return Err(Rejection::Stale.into());
        }
        context.put::<ShardMap>((), &self.0)?;
        context.tenant_changed();
        Ok(())
    }
}
