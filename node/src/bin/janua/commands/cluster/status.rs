//! The replies of `GET /admin/cluster` and `GET /health/cluster`.

use janua_base::timestamp::Timestamp;
use serde::Deserialize;
use serde_json::Value;

/// The status of a cluster.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    pub cluster_id: String,
    pub signer: String,
    pub backup_lag_seconds: Option<u64>,
    pub agreed_version: u16,
    pub replicas: usize,
    /// A number, `all` or `auto`.
    pub read_replicas: Value,
    pub leader_zones: Vec<String>,
    pub repair_after: Option<u32>,
    pub health: String,
    pub tolerated_failures: usize,
    pub tolerated_zone_failures: usize,
    pub warnings: Vec<String>,
    pub advice: Vec<String>,
    pub nodes: Vec<Node>,
    pub shards: Vec<Shard>,
}

/// A node in the status.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Node {
    pub id: u64,
    pub name: String,
    pub zone: Option<String>,
    pub state: String,
    pub program_version: String,
    pub version: Version,
    pub http_address: String,
    pub cluster_address: String,
    pub leads: Vec<u16>,
    pub request_share: Option<f64>,
    pub reachable: bool,
    pub last_seen_at: Option<Timestamp>,
    pub round_trips: Vec<RoundTrip>,
}

/// The newest formats that a node supports.
#[derive(Default, Deserialize)]
pub struct Version {
    pub data: u16,
}

/// The round trip to another node.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RoundTrip {
    pub node: u64,
    pub round_trip_ms: f64,
}

/// A shard in the status.
#[derive(Default, Deserialize)]
pub struct Shard {
    pub id: u16,
    pub leader: Option<u64>,
    pub term: Option<u64>,
    pub tenants: usize,
    pub replicas: Vec<Replica>,
}

/// The replica of a shard on one node.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Replica {
    pub node: u64,
    pub role: String,
    pub matched_index: u64,
    pub lag_entries: u64,
}

/// The cluster as one node observes it, also without a quorum.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct View {
    pub node: u64,
    pub nodes: Vec<ObservedNode>,
    pub shards_without_quorum: Vec<u16>,
}

/// A node in the view of another one.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ObservedNode {
    pub id: u64,
    pub name: String,
    pub reachable: bool,
    pub last_seen_at: Option<Timestamp>,
}
