//! Monitoring of readiness and shard leaders through the API.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use janua_base::secret::Secret;
use reqwest::Method;
use tokio::sync::watch;
use tokio::time::sleep;

use super::client::Client;
use super::nodes::replicas;
use super::workload::Workload;
use crate::commands::cluster::status::{Shard, Status};
use crate::reply::Envelope;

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
    let mut turn = 0;
    loop {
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
        turn += 1;
        sleep(CHECK_INTERVAL).await;
    }
}

async fn request_status(client: &Client, operator: &Secret, node: usize) -> Option<Status> {
    let probe = client.request(node, Method::GET, "/admin/cluster").bearer_auth(operator.expose());
    let answer = probe.timeout(STATUS_TIMEOUT).send().await.ok()?;
    serde_json::from_value(Envelope::read(answer).await.data?).ok()
}

impl ClusterState {
    /// Converts the response of `GET /admin/cluster` for nodes `node-1`, `node-2` and so on.
    fn of(cluster: &Status, nodes: usize) -> Self {
        let Status { nodes: known, shards, .. } = cluster;
        let place = |id: u64| {
            let number = known.iter().find(|node| node.id == id)?.name.strip_prefix("node-")?;
            number.parse::<usize>().ok()?.checked_sub(1).filter(|place| *place < nodes)
        };
        let members = known.iter().filter(|node| node.state == "member").count();
        let voters =
            |shard: &Shard| shard.replicas.iter().filter(|it| it.role != "learner").count();
        let leaders: Vec<_> = shards.iter().map(|shard| shard.leader.and_then(place)).collect();
        let is_complete = members == nodes
            && leaders.iter().all(Option::is_some)
            && shards.iter().all(|shard| voters(shard) == replicas(nodes));
        Self { leaders, is_complete }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::cluster::status::{Node, Replica};

    #[test]
    fn a_cluster_is_complete_when_every_shard_has_its_leader_and_replicas() {
        let node = |id, name: &str| Node {
            id,
            name: name.into(),
            state: "member".into(),
            ..Node::default()
        };
        let replica = |node, role: &str| Replica { node, role: role.into(), ..Replica::default() };
        let replicas = vec![replica(1, "voter"), replica(2, "leader"), replica(3, "voter")];
        let mut cluster = Status {
            // Ids follow the order of joining, which can differ from the order of names.
            nodes: vec![node(1, "node-1"), node(2, "node-3"), node(3, "node-2")],
            shards: vec![Shard { leader: Some(2), replicas, ..Shard::default() }],
            ..Status::default()
        };
        assert_eq!(
            ClusterState::of(&cluster, 3),
            ClusterState { leaders: vec![Some(2)], is_complete: true }
        );
        cluster.shards[0].replicas[0].role = "learner".into();
        assert!(!ClusterState::of(&cluster, 3).is_complete, "learners do not count");
        cluster.shards[0].leader = None;
        assert_eq!(ClusterState::of(&cluster, 3).leaders, [None]);
    }
}
