//! Damage of a node's data, and the permanent loss of a quorum.

use std::fs;
use std::time::{Duration, Instant};

use super::pause;
use crate::cluster::{Cluster, Status};
use crate::damage;
use crate::node::Api;
use crate::random::SeededRandom;
use crate::wait;
use crate::workload::Workload;

/// Time for which the operator leaves a dispute to the witnesses.
const PATIENCE: Duration = Duration::from_secs(20);

/// Changes a log entry of a running node, and waits until the node has replaced the file.
pub async fn change_log(cluster: &Cluster, number: usize) {
    let node = cluster.node(number);
    let file = wait::until("the log has a registration", async || {
        damage::change_log_entry(node, "@example.com")
    })
    .await;
    wait::until("the damaged file is gone", async || (!file.exists()).then_some(())).await;
    cluster.status_when(number, "the cluster is healthy", Status::is_healthy).await;
}

/// Changes the replicas of a node, and waits until they are rebuilt. Another node may just have received a snapshot,
/// and be no witness yet. The operator then decides.
pub async fn change_replicas(cluster: &Cluster, number: usize) {
    let node = cluster.node(number);
    let status = cluster.status_when(number, "the node answers", |_| true).await;
    node.kill_9();
    damage::change_replicas(node, status.id_of(number).expect("a member"), cluster.shards()).await;
    node.restart().await;
    let started = Instant::now();
    let sound = number % 3 + 1;
    wait::until("the replicas are rebuilt", async || {
        let status = cluster.status_from(number).await?;
        for shard in 0..cluster.shards() {
            if started.elapsed() > PATIENCE && status.warns(&format!("differ in shard {shard}")) {
                println!("the operator repairs shard {shard}");
                cluster.repair(sound, shard, Some(sound)).run().await.expect_success();
            }
        }
        (status.is_healthy() && node.metric("janua_replicas_rebuilt_total").await? > 0.0)
            .then_some(())
    })
    .await;
}

/// Loses two nodes of three under load, recovers the third, and adds the two again without their data. Returns the
/// number of the remaining node.
pub async fn lose_quorum(cluster: &Cluster, seed: u64, random: &mut SeededRandom) -> usize {
    let nodes: Vec<Api> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
    // The recovery ends the sessions of these users, so their history is not verified.
    let work = Workload::start(&nodes, !seed, 1).await;
    pause(random).await;
    let remaining = 1 + random.below(3) as usize;
    let lost: Vec<usize> = (1..=3).filter(|number| *number != remaining).collect();
    lost.iter().for_each(|number| cluster.node(*number).kill_9());
    cluster.recover(remaining, &lost).run().await.expect_success();
    let join = format!("cluster.join={}", cluster.addresses()[remaining - 1]);
    for node in lost.iter().map(|number| cluster.node(*number)) {
        fs::remove_dir_all(node.data_dir()).expect("a data directory");
        node.restart_with(&["--set", &join]).await;
    }
    work.finish().await;
    cluster.wait_until_balanced().await;
    remaining
}
