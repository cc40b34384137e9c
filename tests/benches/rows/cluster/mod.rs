//! Several nodes on this machine, each row with its reference in the same run.

pub mod capacity;
pub mod failover;
pub mod idle;
pub mod moves;
pub mod rates;
pub mod scale_out;
pub mod snapshot;
pub mod watchers;
pub mod webhooks;

mod scale_out_plot;

use janua_tests::cluster::Cluster;
use reqwest::Method;
use serde_json::json;

use super::shipped;
use crate::load::Target;

/// Default number of shards.
const SHARDS: u64 = 16;

/// Starts three nodes with default settings and high rate limits.
async fn three() -> Cluster {
    Cluster::with_setup(3, SHARDS, Box::new(shipped)).await
}

/// Creates a tenant in this shard, or else in the one with the fewest tenants.
async fn create_tenant(cluster: &Cluster, id: &str, shard: Option<u64>) {
    let mut tenant = json!({ "id": id, "slug": id, "name": id });
    if let Some(shard) = shard {
        tenant["shard"] = shard.into();
    }
    cluster.node(1).operator(Method::POST, "/admin/tenants", Some(tenant)).await.expect_ok(201);
}

/// Returns the addresses and process ids of all nodes.
fn everywhere(cluster: &Cluster) -> Target {
    Target {
        addresses: cluster.nodes().iter().map(|node| node.api.address()).collect(),
        processes: processes(cluster),
    }
}

/// Returns the address of one node, with the process ids of all.
fn only(cluster: &Cluster, number: usize) -> Target {
    let addresses = vec![cluster.node(number).api.address()];
    Target { addresses, processes: processes(cluster) }
}

fn processes(cluster: &Cluster) -> Vec<u32> {
    cluster.nodes().iter().map(|node| node.process_id()).collect()
}
