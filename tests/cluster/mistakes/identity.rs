//! One identity, one process: copies, old images, wrong names and strangers are rejected.

use std::fs;

use janua_tests::Node;
use janua_tests::cluster::{Cluster, SECRET, free_address, is_ready};
use janua_tests::directories;

use super::{ends_with_error, has_members, refusal};

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_leftover_member_of_an_earlier_cluster_does_not_stop_a_new_one() {
    let address = free_address();
    let first = || Node::with("cluster.listen", &address).with("cluster.secret", SECRET);
    let earlier = first().start().await;
    let leftover = Node::with("cluster.join", &address).with("cluster.secret", SECRET);
    let leftover = leftover.with("node.name", "node-2").start().await;
    leftover.kill_9();
    earlier.kill_9();
    let production = first().start().await;
    let alice = production.register("alice").await;
    let _leftover = leftover.setup().start_process();
    production.log.wait_for("it belongs to another cluster").await;
    alice.session.expect_active().await;
    assert!(is_ready(&production.api).await);
    assert!(!production.log.text().contains("empty its data directory"));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_running_node_is_not_replaced() {
    let mut cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    let namesake = cluster.next_node().with("node.name", "node-2").with_flag("--replace");
    let log = refusal(&namesake, &[]).await;
    assert!(log.contains("node 2 (node-2) is running at"), "{log}");
    alice.session.at(cluster.node(2)).expect_active().await;
    cluster.node(2).restart().await;
    has_members(&cluster, 1, &[1, 2, 3]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_member_with_an_old_disk_image_joins_again() {
    let cluster = Cluster::of(3).await;
    let third = cluster.node(3);
    assert_eq!(third.stop().await, Some(0));
    let image = third.directory().join("image");
    directories::copy(&third.data_dir(), &image);
    third.restart().await;
    let mut users = Vec::new();
    for name in ["alice", "bob", "carol"] {
        users.push(third.register(name).await);
    }
    third.kill_9();
    fs::remove_dir_all(third.data_dir()).unwrap();
    directories::copy(&image, &third.data_dir());
    let log = ends_with_error(third.setup().start_process()).await;
    assert!(log.contains("older than the data that the node once had"), "{log}");
    // A service manager restarts it.
    third.restart().await;
    has_members(&cluster, 1, &[1, 2, 4]).await;
    for user in users {
        user.session.at(third).wait_until_accepted().await;
    }
    assert!(third.data_dir().join("before-rejoin/node").exists());
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_copy_of_a_running_members_directory_is_refused() {
    let cluster = Cluster::of(3).await;
    let third = cluster.node(3);
    let copy = third.directory().join("copy");
    directories::copy(&third.data_dir(), &copy);
    let listen = free_address();
    let clone = Node::prepare().with_data_in(&copy);
    let clone = clone.with("cluster.listen", &listen).with("cluster.secret", SECRET);
    let clone = clone.with("node.name", "node-3").with("cluster.shards", cluster.shards());
    let log = refusal(&clone, &[]).await;
    assert!(log.contains("already running at") && log.contains(&cluster.addresses()[2]), "{log}");
    assert!(log.contains(&listen), "{log}");
    assert!(is_ready(&third.api).await);
    third.register("alice").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_member_cannot_return_under_another_members_name() {
    let cluster = Cluster::of(3).await;
    let third = cluster.node(3);
    assert_eq!(third.stop().await, Some(0));
    let log = refusal(third.setup(), &["--set", "node.name=node-2"]).await;
    assert!(log.contains("node 2 is already named node-2"), "{log}");
    // A new name is allowed.
    third.restart_with(&["--set", "node.name=node-new"]).await;
    has_members(&cluster, 1, &[1, 2, 3]).await;
}
