//! Faults that operators cause: lost disks, old disk images, copied directories and new addresses.

use std::fs;

use futures::future::join_all;

use super::pause;
use crate::cluster::{Cluster, SECRET};
use crate::directories;
use crate::node::Node;
use crate::process::Lines;
use crate::random::SeededRandom;
use crate::setup::Setup;

/// Removes the disk of a node. The node rejects its old command line if it has founded the cluster,
/// and then joins as a replacement of itself.
pub async fn lose_disk(cluster: &Cluster, number: usize, random: &mut SeededRandom) {
    let node = cluster.node(number);
    node.kill_9();
    pause(random).await;
    if number == 1 {
        fs::remove_dir_all(node.data_dir()).expect("a data directory");
        rejects(cluster.node(number).setup(), &[]).await;
    }
    let member = if number == 1 { 2 } else { 1 };
    node.restart_without_its_data(&cluster.addresses()[member - 1]).await;
    // Losing a second disk before the first is recovered would lose the quorum.
    cluster.wait_until_balanced().await;
}

/// Restores an older image of a node's disk. The node stops, and then joins again.
pub async fn restore_old_image(cluster: &Cluster, number: usize, random: &mut SeededRandom) {
    let node = cluster.node(number);
    node.stop().await;
    let image = node.directory().join("image");
    directories::copy(&node.data_dir(), &image);
    node.restart().await;
    pause(random).await;
    pause(random).await;
    node.kill_9();
    fs::remove_dir_all(node.data_dir()).expect("a data directory");
    fs::rename(&image, node.data_dir()).expect("the image in its place");
    rejects(cluster.node(number).setup(), &[]).await;
    node.restart().await;
    cluster.wait_until_balanced().await;
}

/// Starts a second process with a copy of a node's directory, which must end.
pub async fn start_copy(cluster: &mut Cluster, number: usize) {
    let listen = cluster.new_address(number).to_string();
    let copy = cluster.node(number).directory().join("copy");
    directories::copy(&cluster.node(number).data_dir(), &copy);
    let setup = Node::prepare()
        .with_data_in(&copy)
        .with("cluster.listen", &listen)
        .with("cluster.secret", SECRET)
        .with("cluster.shards", cluster.shards())
        .with("node.name", format!("node-{number}"));
    rejects(&setup, &[]).await;
    fs::remove_dir_all(copy).expect("a copy");
}

/// Restarts all nodes at new addresses, and later at the old ones.
pub async fn move_all(cluster: &mut Cluster, random: &mut SeededRandom) {
    let count = cluster.nodes().len();
    let addresses: Vec<String> = (1..=count).map(|number| cluster.new_address(number)).collect();
    let join = format!("cluster.join={}", addresses.join(","));
    cluster.nodes().iter().for_each(|node| node.kill_9());
    join_all(cluster.nodes().iter().zip(&addresses).map(async |(node, address)| {
        let listen = format!("cluster.listen={address}");
        node.restart_with(&["--set", &listen, "--set", &join]).await;
    }))
    .await;
    pause(random).await;
    cluster.nodes().iter().for_each(|node| node.kill_9());
    join_all(cluster.nodes().iter().map(|node| node.restart())).await;
}

/// Starts a process that must end with an error.
async fn rejects(setup: &Setup, more: &[&str]) {
    let mut process = setup.run_with(more, Lines::default());
    let status = process.wait_for_exit().await;
    assert_eq!(status.code(), Some(1), "{}", process.log.text());
}
