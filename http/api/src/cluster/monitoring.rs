//! Monitoring from the memory of the nodes: reachability and load.

use std::time::Duration;

use janua_base::timestamp::Timestamp;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::Data;
use janua_storage::membership::Reachability;
use janua_storage::membership::status::{SAMPLE_INTERVAL, Sample};
use serde::Serialize;
use utoipa::ToSchema;

/// The cluster as one node observes it.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterView {
    /// Id of the answering node.
    #[schema(example = 1)]
    node: u64,
    /// Nodes of the cluster, as the answering node observes them.
    nodes: Vec<ObservedNode>,
    /// Shards of which the node reaches no majority of voters, or that have had no leader for 15 seconds.
    #[schema(example = json!([0]))]
    shards_without_quorum: Vec<u16>,
}

/// A node, as the answering node observes it.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ObservedNode {
    /// Id of the node, unique in the cluster.
    #[schema(example = 3)]
    id: u64,
    /// Name of the node, from its configuration.
    #[schema(example = "node-3")]
    name: String,
    /// True if the answering node has a working connection to this one.
    reachable: bool,
    /// Last time at which it was reachable; null if it never was since the start of the answering node.
    last_seen_at: Option<Timestamp>,
}

/// Load of the nodes in the last hour.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterMetrics {
    /// Time that one point covers.
    #[schema(example = 10)]
    step_seconds: u64,
    /// Load of each node in the last hour.
    nodes: Vec<NodeMetrics>,
}

/// Load of one node.
#[derive(Serialize, ToSchema)]
pub struct NodeMetrics {
    /// Id of the node that the points belong to.
    #[schema(example = 1)]
    id: u64,
    /// Points since the start of the node, oldest first; none if it does not respond.
    points: Vec<MetricsPoint>,
}

/// Load of a node during one step. A percentile of no values is 0.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct MetricsPoint {
    /// End of the step.
    at: Timestamp,
    /// Number of requests that the node has received from clients.
    #[schema(example = 1200)]
    requests: u64,
    /// Number of responses with a status from 500.
    #[schema(example = 0)]
    errors: u64,
    /// Median duration of requests, in milliseconds.
    #[schema(example = 0.4)]
    p50_ms: f64,
    /// 99th percentile of the duration of requests, in milliseconds.
    #[schema(example = 21.5)]
    p99_ms: f64,
    /// 99th percentile of the time to sync the replicated log to disk, in milliseconds.
    #[schema(example = 2.1)]
    log_sync_p99_ms: f64,
}

pub(super) async fn local_view(call: Call, _: Empty) -> Result<Data<ClusterView>, Error> {
    let view = call.app.membership()?.local_view();
    let observed = |Reachability { node, is_reachable, last_seen, .. }| ObservedNode {
        id: node.id,
        name: node.name,
        reachable: is_reachable,
        last_seen_at: last_seen,
    };
    Ok(Data(ClusterView {
        node: view.node,
        nodes: view.nodes.into_iter().map(observed).collect(),
        shards_without_quorum: view.without_quorum.iter().map(|shard| shard.0).collect(),
    }))
}

pub(super) async fn load(call: Call, _: Empty) -> Result<Data<ClusterMetrics>, Error> {
    let of_node = |(id, samples): (u64, Vec<Sample>)| NodeMetrics {
        id,
        points: samples.into_iter().map(MetricsPoint::from).collect(),
    };
    let nodes = call.app.membership()?.samples().await.into_iter().map(of_node).collect();
    Ok(Data(ClusterMetrics { step_seconds: SAMPLE_INTERVAL.as_secs(), nodes }))
}

impl From<Sample> for MetricsPoint {
    fn from(Sample { at, requests, errors, p50, p99, log_sync_p99 }: Sample) -> Self {
        let ms = |time: Duration| time.as_micros() as f64 / 1000.0;
        Self {
            at,
            requests,
            errors,
            p50_ms: ms(p50),
            p99_ms: ms(p99),
            log_sync_p99_ms: ms(log_sync_p99),
        }
    }
}
