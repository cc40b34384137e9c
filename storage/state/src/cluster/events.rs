//! Events about the cluster. They are in the audit log of the console.

use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};

use super::Node;
use crate::cluster::Cluster;
use crate::frame::command::{ApplyError, Command};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Detail, EventType, PendingEvent};
use crate::frame::event_type::DetailType;

pub(super) const ALL: &[EventType] = &[
    STORAGE_INSUFFICIENT,
    STORAGE_RECOVERED,
    NODE_JOINED,
    NODE_DRAINING,
    NODE_REMOVAL_CANCELLED,
    NODE_REMOVED,
    RECOVERED,
    REPLICAS_CHANGED,
    PLACEMENT_CHANGED,
    REBALANCED,
    TIME_SET,
    DELIVERIES_PAUSED,
    DELIVERIES_RESUMED,
    OPERATOR_TOKEN_RESET,
];

const NODE_ID: DetailType = DetailType::number("nodeId", "Id of the node", 3);
const NODE_NAME: DetailType = DetailType::text("name", "Name of the node", "node-3");
const NODE: &[DetailType] = &[NODE_ID, NODE_NAME];
const DISK: &[DetailType] = &[
    NODE_ID,
    NODE_NAME,
    DetailType::text("diskPath", "Its data directory", "/var/lib/janua"),
    DetailType::number("diskFreeBytes", "Free space of that disk", 25_000_000),
    DetailType::number(
        "diskReserveBytes",
        "Free space below which the data must not grow",
        26_000_000,
    ),
];
const CLUSTER_ID: DetailType =
    DetailType::text("clusterId", "Id of the cluster", "5b3f0f6e0d1c4a7f9a3b2c1d0e9f8a7b");

const fn of_node(name: &'static str, description: &'static str) -> EventType {
    EventType::new(name, description).about("nodeId").with(NODE)
}

const fn of_cluster(name: &'static str, description: &'static str) -> EventType {
    EventType::new(name, description).about("clusterId").with(&[CLUSTER_ID])
}

pub(super) const STORAGE_INSUFFICIENT: EventType =
    of_node("cluster.insufficient_storage", "Disk of a node has only its reserve left").with(DISK);
pub(super) const STORAGE_RECOVERED: EventType =
    of_node("cluster.storage_recovered", "Disk of a node has space again").with(DISK);
pub(super) const NODE_JOINED: EventType = of_node("cluster.node_joined", "Node joined the cluster");
pub(super) const NODE_DRAINING: EventType =
    of_node("cluster.node_draining", "Removal of a node started");
pub(super) const NODE_REMOVAL_CANCELLED: EventType =
    of_node("cluster.node_removal_cancelled", "Removal of a node cancelled");
pub(super) const RECOVERED: EventType =
    of_cluster("cluster.recovered", "Cluster recovered from the loss of nodes").with(&[
        CLUSTER_ID,
        DetailType::list("lostNodes", "Names of the removed nodes", "node-3"),
        DetailType::list("shards", "Shards that had lost their quorum", "2"),
    ]);
pub(super) const NODE_REMOVED: EventType = of_node("cluster.node_removed", "Node left the cluster");
pub(super) const REPLICAS_CHANGED: EventType =
    of_cluster("cluster.replicas_changed", "Number of replicas changed")
        .with(&[CLUSTER_ID, DetailType::number("replicas", "Number of replicas per shard", 5)]);
pub(super) const PLACEMENT_CHANGED: EventType =
    of_cluster("cluster.placement_changed", "Leader zones, read replicas or repair time changed")
        .with(&[
            CLUSTER_ID,
            DetailType::list("leaderZones", "Zones whose nodes lead", "eu-west-1a"),
            DetailType::text(
                "readReplicas",
                "Number of read replicas per shard, `all` or `auto`",
                "all",
            ),
            DetailType::text(
                "repairAfter",
                "Seconds before the replicas of an unreachable node move, or `never`",
                "600",
            ),
        ]);
const REBALANCED: EventType = of_cluster("cluster.rebalanced", "Leaders rebalanced");
const TIME_SET: EventType = of_cluster("cluster.time_set", "Time of the shards set");
pub(super) const DELIVERIES_PAUSED: EventType =
    of_cluster("cluster.deliveries_paused", "Deliveries paused after a restore");
pub(super) const DELIVERIES_RESUMED: EventType =
    of_cluster("cluster.deliveries_resumed", "Deliveries resumed");
pub(crate) const OPERATOR_TOKEN_RESET: EventType =
    of_cluster("cluster.operator_token_reset", "Operator token replaced");

impl Node {
    pub(super) fn event(&self, event_type: EventType) -> PendingEvent {
        let event = PendingEvent::new(event_type, None);
        event.with("nodeId", Detail::Number(self.id)).with("name", self.name.as_str())
    }
}

/// Creates an event about the whole cluster.
pub(crate) fn event(
    context: &ApplyContext<'_, '_>,
    event_type: EventType,
) -> Result<PendingEvent, StorageError> {
    let id = context.get::<Cluster>(())?.map(|cluster| cluster.id).unwrap_or_default();
    let id = format!("{:032x}", u128::from_be_bytes(id));
    Ok(PendingEvent::new(event_type, None).with("clusterId", id.as_str()))
}

/// An action of an operator that changes no record of the cluster. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Maintenance {
    /// The leaders were moved to their preferred nodes.
    Rebalance,
    /// The time of all shards was set.
    SetTime,
}

/// Writes the event of a maintenance action.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordMaintenance(pub Maintenance);

impl Command for RecordMaintenance {
    const NAME: &'static str = "cluster.record_maintenance";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let event_type = match self.0 {
            Maintenance::Rebalance => REBALANCED,
            Maintenance::SetTime => TIME_SET,
        };
        context.record(event(context, event_type)?);
        Ok(())
    }
}
