//! Requests between nodes about the cluster, on the control channel.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::encryption::Key;
use janua_base::ids::ShardId;
use janua_engine::Members;
use janua_engine::forced_election::{ReplicaState, Step};
use janua_state::cluster::Join;
use janua_state::cluster::copies::TenantCopy;
use janua_state::frame::command::{EncodedCommand, Outcome};
use serde::{Deserialize, Serialize};

use super::large_tenants::ShardSize;
use super::operator_token::Replacement;
use super::recovery::{NodeSurvey, RecoveryReport};
use super::repair::{Dispute, Hashes, RepairStep};
use super::status::{NodeReport, Sample};

/// Request on the control channel. Append-only.
#[derive(Debug, Serialize, Deserialize)]
pub enum ControlRequest {
    /// Joins a node to the cluster.
    Join {
        node: Box<Join>,
        /// The node's `http.public_url`.
        public_url: String,
    },
    /// Proposes a command to shard 0.
    Propose(EncodedCommand),
    /// Requests the shards that the node leads.
    Report,
    /// Transfers leadership to the preferred nodes at once.
    Rebalance,
    /// Checks whether the sending node was removed from this shard, which the receiver leads.
    HasRemoved(ShardId),
    /// Replaces the operator token. A client without a node id may also send it, with a proof that it
    /// has the cluster's key.
    ReplaceOperatorToken(Replacement),
    /// Checks that the node's system clock agrees with its own time.
    CheckClock,
    /// Sets the time of the shards that the node leads.
    SetTime,
    /// Requests the node's part of the status of the cluster.
    Status,
    /// Requests the node's samples of the last hour.
    Samples,
    /// Allows the sending node to delete its bad replica of this shard, which the receiver leads.
    AllowRebuild { shard: ShardId, voted_term: u64 },
    /// Reports the shards without a quorum. With the ids of the lost nodes, it also performs the next steps of their
    /// recovery. A client without a node id sends it.
    Recover(Option<Vec<u64>>),
    /// Requests the state of the node's replicas, for a recovery.
    Survey,
    /// Ends all connections with these nodes for good.
    Ban(BTreeSet<u64>),
    /// Performs a step of a forced election. The winner needs the copies of moved tenants on all nodes.
    ForceElection(ShardId, Step, Vec<TenantCopy>),
    /// Reports the dispute of a shard. With a node to keep, it also performs the next step of the repair. A client
    /// without a node id sends it.
    Repair(RepairStep),
    /// Requests the hashes of the records behind a key, once the replica has reached a position.
    HashRecords { shard: ShardId, after: Vec<u8>, position: u64 },
    /// Performs a step of a repair, if the receiver is elected.
    KeepReplica { shard: ShardId, node: u64 },
    /// Checks whether running requests still need the receiver's replica of this shard.
    IsReplicaHeld(ShardId),
    /// Requests the sizes of the shards that the node leads.
    Sizes,
}

/// Response on the control channel. Append-only.
#[derive(Serialize, Deserialize)]
pub enum ControlResponse {
    /// The node has joined.
    Joined(Box<Joined>),
    /// Outcome of the proposal.
    Outcome(Box<Outcome>),
    /// Shards that the node leads.
    Report(Report),
    /// The request was accepted.
    Done,
    /// The node cannot answer now; retry, possibly on another node.
    Unavailable(String),
    /// The request was rejected permanently.
    Rejected(String),
    /// Result of the check for a removal.
    Removed(bool),
    /// Shards whose time was set.
    TimeSet(Vec<ShardId>),
    /// The node's part of the status of the cluster.
    Status(Box<NodeReport>),
    /// The node's samples, oldest first.
    Samples(Vec<Sample>),
    /// State of the cluster before the steps of a recovery.
    Recovery(RecoveryReport),
    /// State of the node's replicas.
    Survey(NodeSurvey),
    /// State of a replica after a step of a forced election.
    Replica(Box<ReplicaState>),
    /// State of a dispute before a step of its repair.
    Dispute(Dispute),
    /// Hashes of the records in a range of keys.
    Hashes(Hashes),
    /// True if the node is elected, and has performed a step of a repair.
    Elected(bool),
    /// True if running requests need the replica.
    Held(bool),
    /// The sizes of the shards that the node leads.
    Sizes(Vec<ShardSize>),
}

/// Data that a joining node receives.
#[derive(Serialize, Deserialize)]
pub struct Joined {
    /// Id of the cluster.
    pub cluster: [u8; 16],
    /// Id of the new node.
    pub node: u64,
    /// Number of Raft groups of the cluster.
    pub shards: u16,
    /// Key of the cluster.
    key: [u8; 32],
    /// Addresses of the members.
    pub peers: BTreeMap<u64, String>,
}

impl Joined {
    /// Creates the response with this key.
    pub fn new(
        cluster: [u8; 16],
        node: u64,
        shards: u16,
        key: &Key,
        peers: BTreeMap<u64, String>,
    ) -> Self {
        Self { cluster, node, shards, key: *key.expose(), peers }
    }

    /// Returns the key of the cluster.
    pub fn key(&self) -> Key {
        Key::new(self.key)
    }
}

/// Shards that a node leads, and the room of its disk.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Report {
    /// Each shard with the members of its group.
    pub leads: Vec<(ShardId, Members)>,
    /// Size of the records of these shards in bytes.
    pub led_bytes: u64,
    /// Size of the records that the disk can hold; 0 if it has only its reserve left.
    pub capacity_bytes: u64,
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("request", Format::of_value::<ControlRequest>()),
            ("response", Format::of_value::<ControlResponse>()),
        ];
        golden::check("golden/membership.txt", &formats);
    }
}
