//! Loss of data while the whole cluster is off.

use std::fs;
use std::time::{Duration, Instant};

use futures::future::join_all;
use janua_tests::cluster::Cluster;
use janua_tests::command::Janua;
use janua_tests::directories;
use janua_tests::node::Node;
use janua_tests::process::Lines;

use super::{ends_with_error, has_members};

/// Time within which the other nodes store the number of log writes of a node.
const STORED: Duration = Duration::from_secs(2);

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_cluster_survives_a_power_failure_with_an_old_image_and_lost_disks() {
    let cluster = Cluster::of(3).await;
    let first = cluster.node(1);
    let second = cluster.node(2);
    let third = cluster.node(3);
    assert_eq!(third.stop().await, Some(0));
    let image = third.directory().join("image");
    directories::copy(&third.data_dir(), &image);
    third.restart().await;
    let alice = third.register("alice").await;
    cluster.wait_until_balanced().await;
    let start = Instant::now();
    let mut users = Vec::new();
    while users.is_empty() || start.elapsed() < STORED {
        users.push(first.register(&format!("user-{}", users.len())).await);
    }
    let later = users.last().expect("a user");

    // All nodes lose their power, and one of them returns from an old image.
    cluster.nodes().iter().for_each(|node| node.kill_9());
    fs::remove_dir_all(third.data_dir()).unwrap();
    fs::rename(&image, third.data_dir()).unwrap();
    let outdated = third.setup().start_process();
    let (log, (), ()) = tokio::join!(ends_with_error(outdated), first.restart(), second.restart());
    assert!(log.contains("older than the data that the node once had"), "{log}");
    third.restart().await;
    has_members(&cluster, 1, &[1, 2, 4]).await;
    later.session.at(third).wait_until_accepted().await;
    cluster.wait_until_balanced().await;

    // Two of three disks are lost. The nodes with empty disks create no second cluster, even if the
    // operator allows it while the third node has no quorum.
    cluster.nodes().iter().for_each(|node| node.kill_9());
    let join = format!("cluster.join={}", cluster.addresses().join(","));
    let join = ["--set", join.as_str()];
    let start = |node: &Node| node.setup().run_with(&join, Lines::default());
    for node in [first, second] {
        fs::remove_dir_all(node.data_dir()).unwrap();
    }
    let waits = start(second);
    waits.log.wait_for("no node in cluster.join belongs to a cluster").await;
    let mut remaining = start(third);
    waits.log.wait_for("has no quorum").await;
    let init = Janua::command(["cluster", "init", "--data-dir"]).and(first.data_dir());
    init.run().await.expect_success();
    let allowed = start(first);
    allowed.log.wait_for("has no quorum").await;
    remaining.kill_9();
    drop((waits, allowed));
    let recover = Janua::command(["cluster", "recover", "--yes", "--data-dir"]);
    recover.and(third.data_dir()).run().await.expect_success();
    third.restart().await;
    join_all([first, second].map(|node| node.restart_with(&join))).await;
    for node in cluster.nodes() {
        for user in [&alice, later] {
            assert_eq!(node.api.login(&user.email, &user.password).await.status, 200);
        }
    }
}
