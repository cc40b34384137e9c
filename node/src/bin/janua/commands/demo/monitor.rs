//! Monitoring of readiness and shard leaders through the API.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use janua_base::secret::Secret;
use janua_importers::user::elements;
use reqwest::Method;
use serde_json::Value;
use tokio::sync::watch;
use tokio::time::sleep;

use super::client::Client;
use super::nodes::replicas;
use super::workload::Workload;

/// Interval between two checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(300);

/// Timeout of a readiness check.
const READINESS_TIMEOUT: Duration = Duration::from_secs(2);

/// Timeout of a status request, in which the node waits for other nodes.
const STATUS_TIMEOUT: Duration = Duration::from_secs(3);

/// Number of failed status requests after which the leaders are unknown.
const MAX_FAILURES: u32 = 3;

/// Last known state of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClusterState {
    /// Index of the node that leads each shard.
    pub leaders: Vec<Option<usize>>,
    /// True if all nodes are members and every shard has its leader and replicas.
    pub is_complete: bool,
}

/// Monitors the cluster until it is cancelled, and updates `seen` and the client.
pub async fn run(workload: Arc<Workload>, operator: Secret, seen: watch::Sender<ClusterState>) {
    tokio::join!(
        monitor_readiness(&workload.client),
        monitor_cluster(&workload.client, &operator, &seen)
    );
}

async fn monitor_readiness(client: &Client) {
    loop {
        let checks = (0..client.nodes()).map(async |node| {
            let probe =
                client.request(node, Method::GET, "/health/ready").timeout(READINESS_TIMEOUT);
            let ready = probe.send().await.is_ok_and(|answer| answer.status().is_success());
            client.mark(node, ready);
        });
        join_all(checks).await;
        sleep(CHECK_INTERVAL).await;
    }
}

async fn monitor_cluster(client: &Client, operator: &Secret, seen: &watch::Sender<ClusterState>) {
    let mut failed = 0;
    for turn in 0.. {
        let ready: Vec<_> = (0..client.nodes()).filter(|node| client.is_ready(*node)).collect();
        let probe = match ready.get(turn % ready.len().max(1)) {
            Some(node) => request_status(client, operator, *node).await,
            None => None,
        };
        match probe {
            Some(cluster) => {
                failed = 0;
                seen.send_replace(ClusterState::of(&cluster, client.nodes()));
            }
            None => failed += 1,
        }
        if failed >= MAX_FAILURES {
            seen.send_modify(|seen| seen.leaders.fill(None));
        }
        sleep(CHECK_INTERVAL).await;
    }
}

async fn request_status(client: &Client, operator: &Secret, node: usize) -> Option<Value> {
    let probe = client.request(node, Method::GET, "/admin/cluster").bearer_auth(operator.expose());
    let answer = probe.timeout(STATUS_TIMEOUT).send().await.ok()?;
    let mut answer: Value = answer.error_for_status().ok()?.json().await.ok()?;
    Some(answer["data"].take())
}

impl ClusterState {
    /// Converts the response of `GET /admin/cluster` for nodes `node-1`, `node-2` and so on.
    fn of(cluster: &Value, nodes: usize) -> Self {
        let known = elements(&cluster["nodes"]);
        let place = |id: &Value| {
            let node = known.iter().find(|node| node["id"] == *id)?;
            let number = node["name"].as_str()?.strip_prefix("node-")?;
            number.parse::<usize>().ok()?.checked_sub(1).filter(|place| *place < nodes)
        };
        let shards = elements(&cluster["shards"]);
        let members = known.iter().filter(|node| node["state"] == "member").count();
        let voters = |shard: &Value| {
            elements(&shard["replicas"])
                .iter()
                .filter(|replica| replica["role"] != "learner")
                .count()
        };
        let leaders: Vec<_> = shards.iter().map(|shard| place(&shard["leader"])).collect();
        let is_complete = members == nodes
            && leaders.iter().all(Option::is_some)
            && shards.iter().all(|shard| voters(shard) == replicas(nodes));
        Self { leaders, is_complete }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_cluster_is_complete_when_every_shard_has_its_leader_and_replicas() {
        let node = |id: u64, name: &str| json!({ "id": id, "name": name, "state": "member" });
        let replica = |node: u64, role: &str| json!({ "node": node, "role": role });
        let mut cluster = json!({
            // Ids follow the order of joining, which can differ from the order of names.
            "nodes": [node(1, "node-1"), node(2, "node-3"), node(3, "node-2")],
            "shards": [{ "id": 0, "leader": 2, "replicas":
                [replica(1, "voter"), replica(2, "leader"), replica(3, "voter")] }],
        });
        assert_eq!(
            ClusterState::of(&cluster, 3),
            ClusterState { leaders: vec![Some(2)], is_complete: true }
        );
        cluster["shards"][0]["replicas"][0]["role"] = "learner".into();
        assert!(!ClusterState::of(&cluster, 3).is_complete, "learners do not count");
        cluster["shards"][0]["leader"] = Value::Null;
        assert_eq!(ClusterState::of(&cluster, 3).leaders, [None]);
    }
}
