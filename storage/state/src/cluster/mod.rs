//! The layer of the cluster: nodes, placement, backups and the registry of tenants. Their records are in shard 0, which
//! every node follows. No rule of identity imports them.
//!
//! Invariant: the number of a node is never reused, even if the node returns with an empty disk. It has
//! forgotten its Raft votes, and under its old number it could vote twice in one term.

pub mod backup_chain;
pub mod backups;
pub mod certificates;
pub mod copies;
mod deliveries;
mod disks;
mod events;
mod founding;
pub mod hosts;
pub mod moves;
mod placement;
pub mod recovery;
pub mod restores;
mod settings;
mod shard_time;
mod sign_out;
pub mod tenant_registry;

pub use deliveries::{DeliveryPause, PauseDeliveries, ResumeDeliveries};
pub use disks::{LowDisk, ReportDisk};
pub use events::{Maintenance, RecordMaintenance};
use events::{NODE_DRAINING, NODE_JOINED, NODE_REMOVAL_CANCELLED, NODE_REMOVED};
pub use founding::{Cluster, CreateCluster, ReplaceClusterId, ReplaceOperatorToken};
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
pub use placement::{
    Exclusions, PlacementSettings, REPLICAS, ReadReplicas, SetPlacement, SetShardMap, ShardMap,
    ShardPlan, Topology, placement_settings, shard_map,
};
use serde::{Deserialize, Serialize};
use settings::AgreedVersion;
pub use settings::{AgreeOnVersion, agreed};

use self::recovery::{
    BeginEpochChange, EndReindex, IndexTenant, PendingReindex, RecordRecovery, Reinstate,
    SkippedNodes, Vacate,
};
pub use self::shard_time::ShardTime;
pub use self::sign_out::{ContinueSignOut, PendingSignOut};
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::version::ShardVersion;
use crate::frame::view::View;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<CreateCluster>(),
        CommandType::of::<ReplaceClusterId>(),
        CommandType::of::<ReplaceOperatorToken>(),
        CommandType::of::<Join>(),
        CommandType::of::<Announce>(),
        CommandType::of::<ReportDisk>(),
        CommandType::of::<Drain>(),
        CommandType::of::<CancelDrain>(),
        CommandType::of::<Remove>(),
        CommandType::of::<BeginEpochChange>(),
        CommandType::of::<RecordRecovery>(),
        CommandType::of::<Reinstate>(),
        CommandType::of::<Vacate>(),
        CommandType::of::<IndexTenant>(),
        CommandType::of::<EndReindex>(),
        CommandType::of::<AgreeOnVersion>(),
        CommandType::of::<SetPlacement>(),
        CommandType::of::<SetShardMap>(),
        CommandType::of::<SetTime>(),
        CommandType::of::<ContinueSignOut>(),
        CommandType::of::<RecordMaintenance>(),
        CommandType::of::<PauseDeliveries>(),
        CommandType::of::<ResumeDeliveries>(),
    ],
    records: &[
        RecordType::of::<Cluster>(),
        RecordType::of::<ShardTime>(),
        RecordType::of::<ShardVersion>(),
        RecordType::of::<Node>(),
        RecordType::of::<LowDisk>(),
        RecordType::of::<AgreedVersion>(),
        RecordType::of::<PlacementSettings>(),
        RecordType::of::<ShardMap>(),
        RecordType::of::<DeliveryPause>(),
        RecordType::of::<SkippedNodes>(),
        RecordType::of::<PendingReindex>(),
        RecordType::of::<PendingSignOut>(),
    ],
    events: events::ALL,
    ..Capability::EMPTY
};

/// The id of the first node of a cluster.
pub const FOUNDER: u64 = 1;

/// Membership state of a node. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeState {
    /// The node has a number, and has not used it yet.
    Joining,
    /// The node holds replicas.
    Member,
    /// The node's replicas are being moved away.
    Draining,
    /// The node has left permanently.
    Removed,
}

/// Protocol versions that a node's program supports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Version {
    /// Version of the protocol between nodes.
    pub protocol: u16,
    /// Version of commands and records.
    pub data: u16,
    /// Major, minor and patch version of the program.
    pub program: [u16; 3],
}

/// A node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Node {
    /// The node's id in Raft.
    pub id: u64,
    /// The display name, unique among the nodes that have not left.
    pub name: String,
    /// The failure domain.
    pub zone: Option<String>,
    /// The address for clients.
    pub http_address: String,
    /// The address for other nodes.
    pub cluster_address: String,
    /// The membership state.
    pub state: NodeState,
    /// The supported protocol versions.
    pub version: Version,
    /// Number of starts of the node.
    pub incarnation: u64,
    /// Time at which the node joined.
    pub joined: Timestamp,
    /// Hash of the random ticket of the first join request, which permits a retry.
    pub ticket: Option<SecretHash>,
}

impl Record for Node {
    const KIND: u16 = 6;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = u64;
}

impl ImpersonalReply for Node {}

/// A new node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Join {
    /// The display name.
    pub name: String,
    /// The failure domain.
    pub zone: Option<String>,
    /// The address for clients.
    pub http_address: String,
    /// The address for other nodes.
    pub cluster_address: String,
    /// The supported protocol versions.
    pub version: Version,
    /// Hash of the node's random ticket. A retry with the same ticket receives the same number.
    pub ticket: SecretHash,
    /// True if the node replaces the one with the same name.
    pub replace: bool,
}

/// A node's description of itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Announce {
    /// The node's id.
    pub id: u64,
    /// The display name.
    pub name: String,
    /// The failure domain.
    pub zone: Option<String>,
    /// The address for clients.
    pub http_address: String,
    /// The address for other nodes.
    pub cluster_address: String,
    /// The supported protocol versions.
    pub version: Version,
    /// Number of starts of the node.
    pub incarnation: u64,
}

/// Moves the replicas of a node away, so that it can leave.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drain {
    /// Number of the node.
    pub node: u64,
    /// The nodes that work and can hold replicas. A removal that leaves too few of them is rejected with
    /// [`Rejection::TooFewWorkingNodes`]; an empty list forces it.
    pub working: Vec<u64>,
}

/// Ends the removal of a node, if it is draining.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CancelDrain {
    /// Number of the node.
    pub node: u64,
}

/// Removes a node permanently, if it is draining.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remove {
    /// Number of the node.
    pub node: u64,
}

/// Sets the time of the shard to that of the proposal. No other command sets it back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetTime;

impl Announce {
    /// True if the node's record already has these values.
    pub fn matches(&self, node: &Node) -> bool {
        node.state != NodeState::Joining
            && (self.id, &self.name, &self.zone, &self.http_address)
                == (node.id, &node.name, &node.zone, &node.http_address)
            && (&self.cluster_address, self.version, self.incarnation)
                == (&node.cluster_address, node.version, node.incarnation)
    }
}

impl Node {
    /// True if the node holds replicas.
    pub fn holds_replicas(&self) -> bool {
        matches!(self.state, NodeState::Joining | NodeState::Member)
    }
}

/// All nodes that ever joined, by number.
pub fn nodes(records: &dyn Records) -> Result<Vec<Node>, StorageError> {
    View::new(records, TenantNumber::CLUSTER).list(())
}

/// The newest version of commands and records that every node supports.
pub fn supported_version(nodes: &[Node]) -> Option<u16> {
    let present = nodes.iter().filter(|node| node.state != NodeState::Removed);
    present.map(|node| node.version.data).min()
}

impl Command for Drain {
    const NAME: &'static str = "cluster.drain";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut node = context.get::<Node>(self.node)?.ok_or(Rejection::NotFound)?;
        let mut others = nodes(context.records())?;
        others.retain(|other| other.id != self.node && other.state == NodeState::Member);
        if others.is_empty() {
            return Err(Rejection::LastNode.into());
        }
        if !node.holds_replicas() {
            return Ok(());
        }
        let copies = placement_settings(context.records())?.replicas.map_or(1, usize::from).min(2);
        others.retain(|other| self.working.contains(&other.id));
        if self.working.contains(&node.id) && others.len() < copies {
            return Err(Rejection::TooFewWorkingNodes.into());
        }
        node.state = NodeState::Draining;
        save(context, &node)?;
        context.record(node.event(NODE_DRAINING));
        Ok(())
    }
}

impl Command for CancelDrain {
    const NAME: &'static str = "cluster.cancel_drain";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let node = context.get::<Node>(self.node)?.filter(|node| node.state != NodeState::Removed);
        let mut node = node.ok_or(Rejection::NotFound)?;
        if node.state == NodeState::Draining {
            node.state = if node.incarnation == 0 { NodeState::Joining } else { NodeState::Member };
            save(context, &node)?;
            context.record(node.event(NODE_REMOVAL_CANCELLED));
        }
        Ok(())
    }
}

impl Command for Remove {
    const NAME: &'static str = "cluster.remove";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let node = context.get::<Node>(self.node)?.ok_or(Rejection::NotFound)?;
        if node.state == NodeState::Draining {
            remove_node(context, node)?;
        }
        Ok(())
    }
}

impl Command for SetTime {
    const NAME: &'static str = "cluster.set_time";
    type Reply = ();

    /// The state machine has already set the time of the shard.
    fn apply(self, _: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        Ok(())
    }
}

impl Command for Join {
    const NAME: &'static str = "cluster.join";
    type Reply = Node;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Node, ApplyError> {
        is_new_enough(context, self.version)?;
        let nodes = nodes(context.records())?;
        let living = || nodes.iter().filter(|node| node.state != NodeState::Removed);
        let again = living().find(|node| node.ticket == Some(self.ticket));
        if let Some(node) = again {
            return Ok(node.clone());
        }
        if let Some(namesake) = living().find(|node| node.name == self.name) {
            if !self.replace {
                return Err(Rejection::NodeNameTaken.into());
            }
            remove_node(context, namesake.clone())?;
        }
        let node = Node {
            id: last_node_number(context)? + 1,
            name: self.name,
            zone: self.zone,
            http_address: self.http_address,
            cluster_address: self.cluster_address,
            state: NodeState::Joining,
            version: self.version,
            incarnation: 0,
            joined: context.now,
            ticket: Some(self.ticket),
        };
        save(context, &node)?;
        context.record(node.event(NODE_JOINED));
        Ok(node)
    }
}

impl Command for Announce {
    const NAME: &'static str = "cluster.announce";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        is_new_enough(context, self.version)?;
        let is_namesake = |node: &Node| {
            node.id != self.id && node.state != NodeState::Removed && node.name == self.name
        };
        if nodes(context.records())?.iter().any(is_namesake) {
            return Err(Rejection::NodeNameTaken.into());
        }
        let known = context.get::<Node>(self.id)?;
        // The first node joins before there are records of nodes.
        if known.is_none() && (self.id != FOUNDER || !nodes(context.records())?.is_empty()) {
            return Err(Rejection::NotFound.into());
        }
        let (state, joined, ticket) = match known {
            Some(node) if node.state == NodeState::Joining => {
                (NodeState::Member, node.joined, node.ticket)
            }
            Some(node) => (node.state, node.joined, node.ticket),
            None => (NodeState::Member, context.now, None),
        };
        let Self { id, name, zone, http_address, cluster_address, version, incarnation } = self;
        let node = Node {
            id,
            name,
            zone,
            http_address,
            cluster_address,
            state,
            version,
            incarnation,
            joined,
            ticket,
        };
        Ok(save(context, &node)?)
    }
}

/// A node must not be older than what the cluster has agreed on.
fn is_new_enough(context: &ApplyContext<'_, '_>, version: Version) -> Result<(), ApplyError> {
    if version.data < agreed(context.records())? {
        Err(Rejection::NodeTooOld.into())
    } else {
        Ok(())
    }
}

/// The last number that a node may have received.
fn last_node_number(context: &ApplyContext<'_, '_>) -> Result<u64, StorageError> {
    let skipped = context.get::<SkippedNodes>(())?.map_or(FOUNDER, |SkippedNodes(last)| last);
    Ok(nodes(context.records())?.iter().map(|node| node.id).fold(skipped, u64::max))
}

fn remove_node(context: &mut ApplyContext<'_, '_>, node: Node) -> Result<(), StorageError> {
    context.record(node.event(NODE_REMOVED));
    save(context, &Node { state: NodeState::Removed, ..node })
}

fn save(context: &mut ApplyContext<'_, '_>, node: &Node) -> Result<(), StorageError> {
    context.put::<Node>(node.id, node)?;
    context.tenant_changed();
    Ok(())
}
