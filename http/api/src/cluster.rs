//! Cluster management for the operator: nodes, shards, leaders and replicas.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;

use garde::Validate;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, get, patch, post};
use janua_http::error::{Code, Detail, Error};
use janua_http::input::{Empty, Json};
use janua_http::openapi::Tag;
use janua_http::output::{Data, Done};
use janua_state::capability::cluster::{Node, NodeState, REPLICAS};
use janua_state::command::Rejection;
use janua_storage::membership::node_identity::hex;
use janua_storage::membership::{ProposalError, ShardStatus, Status};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa::openapi::schema::{Object, ObjectBuilder, SchemaType, Type};

/// `Retry-After` if the cluster has no leader that can decide.
const ONE_SECOND: Duration = Duration::from_secs(1);
/// `Retry-After` for a change that requires all nodes to run a newer version.
const ONE_MINUTE: Duration = Duration::from_secs(60);

/// OpenAPI tag of all endpoints for operators.
const TAG: Tag =
    Tag { name: "admin", description: "For operators of the cluster", segments: &["admin"] };

/// The endpoints for the cluster.
pub fn capability() -> Capability {
    Capability::new(endpoints()).with_tag(TAG).with_path_example("id", 3)
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        get("/admin/cluster", Access::Operator, Limit::Api, show)
            .describes("Get the nodes of the cluster, and the leader and replicas of each shard"),
        patch("/admin/cluster", Access::Operator, Limit::Api, change)
            .describes("Set the number of replicas per shard; they are moved in the background"),
        delete("/admin/cluster/nodes/{id}", Access::Operator, Limit::Api, remove)
            .describes("Move all replicas away from a node and remove it from the cluster")
            .errors(&[Code::ResourceNotFound, Code::ValidationError]),
        post("/admin/cluster/rebalance", Access::Operator, Limit::Api, rebalance)
            .describes("Move the leadership of all shards to their preferred nodes now"),
        post("/admin/cluster/time", Access::Operator, Limit::Api, set_time)
            .describes("Set the time of all shards to the clocks of the nodes"),
    ]
}

/// The cluster.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Cluster {
    #[schema(example = "5b3f0f6e0d1c4a7f9a3b2c1d0e9f8a7b")]
    cluster_id: String,
    /// Version of commands and records that all nodes have agreed on.
    #[schema(example = 2)]
    agreed_version: u16,
    /// Target number of replicas for each shard. A cluster with fewer nodes has one replica on
    /// each.
    #[schema(example = 3)]
    replicas: usize,
    nodes: Vec<ClusterNode>,
    shards: Vec<ClusterShard>,
}

/// Changes to the cluster.
#[derive(Deserialize, Validate, ToSchema)]
pub struct ChangeClusterRequest {
    /// Target number of replicas for each shard: 1, 3 or 5.
    #[garde(inner(custom(is_possible)))]
    #[schema(schema_with = replicas_schema)]
    replicas: Option<u8>,
}

fn is_possible(wanted: &u8, _: &()) -> garde::Result {
    if REPLICAS.contains(wanted) { Ok(()) } else { Err(garde::Error::new("must be 1, 3 or 5")) }
}

fn replicas_schema() -> Object {
    ObjectBuilder::new()
        .schema_type(SchemaType::from_iter([Type::Integer, Type::Null]))
        .enum_values(Some(REPLICAS))
        .description(Some("Target number of replicas for each shard"))
        .examples([3])
        .build()
}

/// A node of the cluster.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterNode {
    #[schema(example = 1)]
    id: u64,
    #[schema(example = "node-1")]
    name: String,
    #[schema(example = "127.0.0.1:3000")]
    http_address: String,
    #[schema(example = "127.0.0.1:7000")]
    cluster_address: String,
    state: ClusterNodeState,
    version: ClusterVersion,
    /// Shards that this node leads.
    #[schema(example = json!([0, 3]))]
    leads: Vec<u16>,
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
    #[schema(example = 1)]
    id: u16,
    /// Id of the leader; absent if no node reports itself as leader.
    #[schema(example = 2)]
    leader: Option<u64>,
    #[schema(example = 4)]
    term: Option<u64>,
    replicas: Vec<ClusterReplica>,
    /// Number of tenants in the shard.
    #[schema(example = 12)]
    tenants: usize,
    #[schema(example = 48213)]
    applied_index: Option<u64>,
}

/// One replica of a shard.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterReplica {
    #[schema(example = 2)]
    node: u64,
    role: ClusterRole,
    /// Index of the last log entry that the replica is known to have.
    #[schema(example = 48213)]
    matched_index: u64,
    /// Number of log entries that the replica lags behind.
    #[schema(example = 0)]
    lag_entries: u64,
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

async fn show(call: Call, _: Empty) -> Result<Data<Cluster>, Error> {
    let status = call.app.membership()?.status().await.map_err(unavailable)?;
    Ok(Data(Cluster::of(&status)))
}

async fn change(
    call: Call,
    Json(body): Json<ChangeClusterRequest>,
) -> Result<Data<Cluster>, Error> {
    let membership = call.app.membership()?;
    if let Some(replicas) = body.replicas {
        membership.set_replicas(replicas).await.map_err(|error| match error {
            ProposalError::Unsupported(command) => {
                Error::unavailable(command.to_string(), ONE_MINUTE)
            }
            error => unavailable(error),
        })?;
    }
    let status = membership.status().await.map_err(unavailable)?;
    Ok(Data(Cluster::of(&status)))
}

async fn remove(call: Call, _: Empty) -> Result<Done, Error> {
    let id = call.parameters.get("id").and_then(|id| id.parse().ok());
    let id = id.ok_or_else(Error::not_found)?;
    match call.app.membership()?.remove(id).await {
        Ok(()) => Ok(Done("The node is being drained")),
        Err(ProposalError::Rejected(Rejection::NotFound)) => Err(Error::not_found()),
        Err(ProposalError::Rejected(_)) => {
            Err(Error::invalid(vec![Detail::new("id", "must not be the last node")]))
        }
        Err(why) => Err(unavailable(why)),
    }
}

async fn rebalance(call: Call, _: Empty) -> Result<Done, Error> {
    call.app.membership()?.rebalance().await.map_err(unavailable)?;
    Ok(Done("The leadership of each shard moves to its preferred node"))
}

async fn set_time(call: Call, _: Empty) -> Result<Done, Error> {
    let set = call.app.membership()?.set_time().await;
    set.map_err(|problem| Error::unavailable(problem.to_string(), ONE_MINUTE))?;
    Ok(Done("The time of all shards has been set"))
}

/// Error for cluster records that are unavailable or have no leader to write them.
fn unavailable(why: impl Display) -> Error {
    tracing::warn!(%why, "the cluster has no leader");
    Error::unavailable("The cluster has no leader now; try again shortly", ONE_SECOND)
}

impl Cluster {
    fn of(status: &Status) -> Self {
        let node = |node: &Node| {
            let leads = |shard: &&ShardStatus| {
                shard.leader.as_ref().is_some_and(|(leader, _)| *leader == node.id)
            };
            ClusterNode {
                id: node.id,
                name: node.name.clone(),
                http_address: node.http_address.clone(),
                cluster_address: node.cluster_address.clone(),
                state: node.state.into(),
                version: ClusterVersion {
                    protocol: node.version.protocol,
                    data: node.version.data,
                },
                leads: status.shards.iter().filter(leads).map(|shard| shard.id.0).collect(),
            }
        };
        Self {
            cluster_id: hex(&status.cluster),
            agreed_version: status.agreed,
            replicas: status.replicas,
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
