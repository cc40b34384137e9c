//! The status of the cluster: its verdict, nodes, shards and elections.

use std::collections::BTreeSet;

use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_state::cluster::NodeState;
use janua_storage::membership::node_identity::hex;
use janua_storage::membership::status::{Health, NodeFacts, ShardStatus, Status};
use janua_storage::membership::{Election, ElectionCause, Reachability};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::placement::{read_replicas_json, read_replicas_schema};

/// The cluster.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Cluster {
    /// Unique id of the cluster, in hexadecimal.
    #[schema(example = "5b3f0f6e0d1c4a7f9a3b2c1d0e9f8a7b")]
    cluster_id: String,
    /// Fingerprint of the key that signs the backups of the cluster.
    #[schema(example = "7d1a54127b222502f5b79b5fb0803061")]
    signer: String,
    /// Version of commands and records that all nodes have agreed on.
    #[schema(example = 3)]
    agreed_version: u16,
    /// Target number of replicas for each shard. A cluster with fewer nodes has one replica on
    /// each.
    #[schema(example = 3)]
    replicas: usize,
    /// Zones whose nodes lead the shards; empty for all zones.
    #[schema(example = json!(["eu-west-1a"]))]
    leader_zones: Vec<String>,
    #[schema(schema_with = read_replicas_schema)]
    read_replicas: Value,
    /// Seconds after which other nodes receive the replicas of an unreachable node; `null` for never.
    #[schema(example = 600)]
    repair_after: Option<u32>,
    /// True if all replicas and leaders are on their planned nodes.
    balanced: bool,
    /// Verdict about the cluster. It is `degraded` if the data has lost protection or mail is not
    /// sent, and `unavailable` if a shard has no quorum.
    health: ClusterHealth,
    /// Number of further nodes that may fail, whichever they are.
    #[schema(example = 1)]
    tolerated_failures: usize,
    /// Number of further zones that may fail. All nodes without a zone count as one zone.
    #[schema(example = 1)]
    tolerated_zone_failures: usize,
    /// Problems that the operator has to correct.
    #[schema(example = json!(["node-3 is unreachable"]))]
    warnings: Vec<String>,
    /// Steps that remain before production, by the settings of the answering node. They do not affect `health`.
    #[schema(example = json!(["the cluster has no mail server: set mail.smtp_url"]))]
    advice: Vec<String>,
    /// Time of the restore since which webhooks, mail and other deliveries are paused.
    deliveries_paused_at: Option<Timestamp>,
    /// Age of the oldest write that the store of backups lacks, or 0; `null` without continuous backup.
    #[schema(example = 4)]
    pub(super) backup_lag_seconds: Option<u64>,
    /// The last 50 elections that running nodes have observed, newest first.
    elections: Vec<ClusterElection>,
    /// Nodes of the cluster, with their state and disk usage.
    nodes: Vec<ClusterNode>,
    /// Shards of the cluster, with their leaders and replicas.
    shards: Vec<ClusterShard>,
}

/// Verdict about the cluster.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClusterHealth {
    /// Every node works, every replica has caught up, and neither backups nor mail fail.
    Healthy,
    /// A node, a disk, the backups or the mail server fail, or a restored cluster is paused. Every shard has a quorum.
    Degraded,
    /// A shard has no quorum of replicas that have caught up.
    Unavailable,
}

/// A change of the leader of a shard.
#[derive(Serialize, ToSchema)]
pub struct ClusterElection {
    /// Time at which the new leader was observed.
    at: Timestamp,
    /// Id of the shard whose leader changed.
    #[schema(example = 1)]
    shard: u16,
    /// Id of the former leader; `null` if none was observed.
    #[schema(example = 3)]
    from: Option<u64>,
    /// Id of the new leader.
    #[schema(example = 2)]
    to: u64,
    /// Cause of the election: the `start` of the nodes, a `failure` of the former leader, or a
    /// `transfer` of its leadership.
    cause: ClusterElectionCause,
}

/// Cause of an election.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClusterElectionCause {
    /// The shard had no leader when its nodes started.
    Start,
    /// The former leader stopped responding.
    Failure,
    /// The former leader transferred its leadership.
    Transfer,
}

/// A node of the cluster.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterNode {
    /// Id of the node, unique in the cluster.
    #[schema(example = 1)]
    id: u64,
    /// Name of the node, from its configuration.
    #[schema(example = "node-1")]
    name: String,
    /// Failure domain of the node, from `node.zone`; `null` if none is set.
    #[schema(example = "eu-west-1a")]
    zone: Option<String>,
    /// Host and port at which clients reach the node.
    #[schema(example = "127.0.0.1:3000")]
    http_address: String,
    /// Host and port at which other nodes connect to this one.
    #[schema(example = "127.0.0.1:7000")]
    cluster_address: String,
    /// Membership state: `joining`, `member`, `draining` while its replicas move away, or
    /// `removed`.
    state: ClusterNodeState,
    /// Versions of the protocol and of the data that the node's program supports.
    version: ClusterVersion,
    /// Shards that this node leads.
    #[schema(example = json!([0, 3]))]
    leads: Vec<u16>,
    /// Its share of the tenants' requests in the last minute, from 0 to 1. A forwarded request counts for the node that has
    /// done the work. `null` if the node does not respond, or if the cluster has had no request.
    #[schema(example = 0.34)]
    request_share: Option<f64>,
    /// True if the answering node has a working connection to this one.
    reachable: bool,
    /// Last time at which it was reachable.
    last_seen_at: Option<Timestamp>,
    /// Round trips to the other nodes that it reaches; empty if the node does not respond.
    round_trips: Vec<ClusterRoundTrip>,
    /// Time before which leadership does not return to a node that was lost; `null` if the node is
    /// not on probation.
    probation_ends_at: Option<Timestamp>,
    /// Release of Janua that the node runs.
    #[schema(example = "0.1.0")]
    program_version: String,
    /// Start of the process. This field and the following ones are null if the node does not respond.
    started_at: Option<Timestamp>,
    /// Size of the log and of the state.
    #[schema(example = 52428800)]
    disk_bytes: Option<u64>,
    /// Free space in the file system of the data directory.
    #[schema(example = 1073741824)]
    disk_free_bytes: Option<u64>,
    /// Size of the file system of the data directory, in bytes.
    #[schema(example = 2000000000)]
    disk_capacity_bytes: Option<u64>,
    /// Free space in bytes below which only reads, logins and removals are accepted.
    #[schema(example = 104857600)]
    disk_reserve_bytes: Option<u64>,
    /// Free space above the reserve, in bytes.
    #[schema(example = 968884224)]
    disk_room_bytes: Option<u64>,
    /// State of the disk: `normal` above the reserve, `low` in it, and `full` in the last 2 MiB.
    #[schema(example = "normal")]
    disk_state: Option<&'static str>,
    /// Estimate of the bytes of records that the disk can hold, including the present ones.
    #[schema(example = 170000000)]
    record_capacity_bytes: Option<u64>,
    /// The data directory.
    #[schema(example = "/var/lib/janua")]
    disk_path: Option<String>,
    /// End of the certificate for clients; null without TLS.
    certificate_expires_at: Option<Timestamp>,
}

/// The usual round trip to another node.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterRoundTrip {
    /// Id of the other node.
    #[schema(example = 2)]
    node: u64,
    /// Usual duration of a round trip to that node, in milliseconds.
    #[schema(example = 81.5)]
    round_trip_ms: f64,
}

/// Membership state of a node.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClusterNodeState {
    /// The node has an id, but has not yet connected with it.
    Joining,
    /// The node holds replicas.
    Member,
    /// The replicas of the node are being moved to other nodes.
    Draining,
    /// The node has left the cluster permanently.
    Removed,
}

/// Versions that the program of a node supports.
#[derive(Serialize, ToSchema)]
pub struct ClusterVersion {
    /// Version of the protocol between nodes.
    #[schema(example = 1)]
    protocol: u16,
    /// Version of commands and records.
    #[schema(example = 1)]
    data: u16,
}

/// A shard, as reported by its leader.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterShard {
    /// Number of the shard, starting at 0.
    #[schema(example = 1)]
    id: u16,
    /// Id of the leader; `null` if no node reports itself as leader.
    #[schema(example = 2)]
    leader: Option<u64>,
    /// Current Raft term; `null` if the shard has no leader.
    #[schema(example = 4)]
    term: Option<u64>,
    /// Replicas of the shard; empty if it has no leader.
    replicas: Vec<ClusterReplica>,
    /// Number of tenants in the shard.
    #[schema(example = 12)]
    tenants: usize,
    /// Index of the last log entry that the leader has applied; `null` if the shard has no leader.
    #[schema(example = 48213)]
    applied_index: Option<u64>,
}

/// One replica of a shard.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterReplica {
    /// Id of the node that stores the replica.
    #[schema(example = 2)]
    node: u64,
    /// Role of the replica. A `learner` replicates the log without a vote, or is still becoming a
    /// `voter`.
    role: ClusterRole,
    /// Index of the last log entry that the replica is known to have.
    #[schema(example = 48213)]
    matched_index: u64,
    /// Number of log entries that the replica lags behind.
    #[schema(example = 0)]
    lag_entries: u64,
    /// True if the replica follows its leader closely. Only then does it count for
    /// `toleratedFailures`.
    caught_up: bool,
}

/// Role of a replica.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum ClusterRole {
    /// Leads the shard.
    Leader,
    /// Replicates the log and votes.
    Voter,
    /// Replicates the log without a vote, or is still becoming a voter.
    Learner,
}

impl Cluster {
    pub(super) fn of(
        status: &Status,
        signer: String,
        deliveries_paused_at: Option<Timestamp>,
        mut advice: Vec<String>,
    ) -> Self {
        if status.nodes.len() < 3 {
            advice.push("a cluster of fewer than three nodes tolerates no failure: add nodes with `janua cluster invite`".into());
        } else if status.placement.replicas == Some(1) {
            advice.push(
                "a single replica tolerates no failure: run `janua cluster replicas 3`".into(),
            );
        }
        advice.extend(status.version_advice());
        let requests: u64 =
            status.nodes.iter().filter_map(|(_, facts)| facts.answered_requests).sum();
        let share = |own: u64| (own as f64 * 1000.0 / requests as f64).round() / 1000.0;
        let node = |(connection, facts): &(Reachability, NodeFacts)| {
            let node = &connection.node;
            let [major, minor, patch] = node.version.program;
            let leads = |shard: &&ShardStatus| {
                shard.leader.as_ref().is_some_and(|(leader, _)| *leader == node.id)
            };
            let round_trips = facts.round_trips.iter().map(|(node, time)| ClusterRoundTrip {
                node: *node,
                round_trip_ms: time.as_micros() as f64 / 1000.0,
            });
            ClusterNode {
                id: node.id,
                name: node.name.clone(),
                zone: node.zone.clone(),
                http_address: node.http_address.clone(),
                cluster_address: node.cluster_address.clone(),
                state: node.state.into(),
                version: ClusterVersion {
                    protocol: node.version.protocol,
                    data: node.version.data,
                },
                leads: status.shards.iter().filter(leads).map(|shard| shard.id.0).collect(),
                request_share: facts.answered_requests.filter(|_| requests > 0).map(share),
                reachable: connection.is_reachable,
                last_seen_at: connection.last_seen,
                round_trips: round_trips.collect(),
                probation_ends_at: connection.probation_ends,
                program_version: format!("{major}.{minor}.{patch}"),
                started_at: facts.started,
                disk_bytes: facts.disk_bytes,
                disk_free_bytes: facts.disk_free_bytes,
                disk_reserve_bytes: facts.disk_reserve_bytes,
                disk_room_bytes: facts.disk_room_bytes,
                disk_state: facts.disk_state.map(SpaceState::name),
                record_capacity_bytes: facts.record_capacity_bytes,
                disk_path: facts.disk_path.clone(),
                disk_capacity_bytes: facts.disk_capacity_bytes,
                certificate_expires_at: facts.certificate_expires,
            }
        };
        Self {
            cluster_id: hex(&status.cluster),
            signer,
            agreed_version: status.agreed,
            replicas: status.placement.replicas.map_or(1, usize::from),
            leader_zones: status.placement.leader_zones.clone(),
            read_replicas: read_replicas_json(status.placement.read_replicas),
            repair_after: status.placement.repair_after,
            balanced: status.is_balanced,
            health: match status.health {
                Health::Healthy => ClusterHealth::Healthy,
                Health::Degraded => ClusterHealth::Degraded,
                Health::Unavailable => ClusterHealth::Unavailable,
            },
            tolerated_failures: status.tolerated_failures,
            tolerated_zone_failures: status.tolerated_zone_failures,
            warnings: status.problems.iter().map(|problem| problem.text.clone()).collect(),
            advice,
            deliveries_paused_at,
            backup_lag_seconds: None,
            elections: status.elections.iter().map(ClusterElection::from).collect(),
            nodes: status.nodes.iter().map(node).collect(),
            shards: status.shards.iter().map(ClusterShard::of).collect(),
        }
    }
}

impl ClusterShard {
    fn of(status: &ShardStatus) -> Self {
        let (leader, members) =
            status.leader.as_ref().map(|(leader, members)| (*leader, members)).unzip();
        let role = |node: u64, voters: &BTreeSet<u64>| {
            if !voters.contains(&node) {
                ClusterRole::Learner
            } else if Some(node) == leader {
                ClusterRole::Leader
            } else {
                ClusterRole::Voter
            }
        };
        let replicas = members.into_iter().flat_map(|members| {
            let all = members.voters.iter().chain(&members.learners);
            all.map(|node| {
                let matched_index = members.matched.get(node).copied().unwrap_or_default();
                ClusterReplica {
                    node: *node,
                    role: role(*node, &members.established_voters),
                    matched_index,
                    lag_entries: members.last.saturating_sub(matched_index),
                    caught_up: status.caught_up.contains(node),
                }
            })
        });
        Self {
            id: status.id.0,
            leader,
            term: members.map(|members| members.term),
            replicas: replicas.collect(),
            tenants: status.tenants,
            applied_index: members.map(|members| members.applied),
        }
    }
}

impl From<NodeState> for ClusterNodeState {
    fn from(state: NodeState) -> Self {
        match state {
            NodeState::Joining => Self::Joining,
            NodeState::Member => Self::Member,
            NodeState::Draining => Self::Draining,
            NodeState::Removed => Self::Removed,
        }
    }
}

impl From<&Election> for ClusterElection {
    fn from(election: &Election) -> Self {
        let cause = match election.cause {
            ElectionCause::Start => ClusterElectionCause::Start,
            ElectionCause::Failure => ClusterElectionCause::Failure,
            ElectionCause::Transfer => ClusterElectionCause::Transfer,
        };
        Self {
            at: election.at,
            shard: election.shard.0,
            from: election.from,
            to: election.to,
            cause,
        }
    }
}
