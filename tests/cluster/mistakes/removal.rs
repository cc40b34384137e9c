//! Removed nodes that return, and removals of nodes that do not respond.

use std::fs;

use janua_tests::cluster::Cluster;
use janua_tests::command::Janua;

use super::{has_members, refusal};

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_removed_node_returns_only_with_an_empty_directory() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    let first = cluster.node(1);
    let third = cluster.node(3);
    let remove = |name: &str| Janua::command(["cluster", "remove", name]).against(first).run();
    // The node will not return, so it cannot help with its removal.
    third.kill_9();
    remove("node-3").await.expect_success();
    has_members(&cluster, 1, &[1, 2]).await;
    for unknown in ["node-3", "node-7"] {
        remove(unknown).await.expect_failure(1, unknown);
    }
    // Its service, or a later pod with its volume, starts with the old data.
    let log = refusal(third.setup(), &[]).await;
    assert!(log.contains("has been removed from the cluster"), "{log}");
    alice.session.expect_active().await;
    has_members(&cluster, 1, &[1, 2]).await;
    // With an empty directory it is a new node. Its name is free.
    fs::remove_dir_all(third.data_dir()).unwrap();
    third.restart().await;
    has_members(&cluster, 1, &[1, 2, 4]).await;
    alice.session.at(third).wait_until_accepted().await;
    // A forgotten flag in the configuration of the service has no effect.
    third.restart_with(&["--replace"]).await;
    has_members(&cluster, 1, &[1, 2, 4]).await;
    assert!(third.log.text().contains("--replace has no effect"), "{}", third.log.text());
}
