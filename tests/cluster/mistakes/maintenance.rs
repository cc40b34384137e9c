//! Maintenance commands finish what they say.

use std::fs;

use janua_tests::cluster::Cluster;
use janua_tests::command::Janua;

use super::{ends_with_error, has_members, refusal};

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn nodes_are_removed_one_after_the_other() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(3).register("alice").await;
    for number in [3, 2] {
        let name = format!("node-{number}");
        let remove = Janua::command(["cluster", "remove", &name]).against(cluster.node(1));
        let remove = if number == 2 { remove.and("--force") } else { remove };
        let removed = remove.run().await.expect_success();
        assert!(removed.stdout.contains("has left the cluster"), "{removed:?}");
        assert_eq!(cluster.node(number).stop().await, Some(0));
        alice.session.at(cluster.node(1)).expect_active().await;
    }
    cluster.node(1).register("bob").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_can_remove_itself() {
    let cluster = Cluster::of(3).await;
    let remove = Janua::command(["cluster", "remove", "node-2"]).against(cluster.node(2));
    remove.run().await.expect_success();
    assert!(!cluster.status_from(1).await.unwrap().nodes("member").contains(&2));
    let remove = Janua::command(["cluster", "remove", "node-3", "--no-wait", "--force"]);
    let requested = remove.against(cluster.node(1)).run().await.expect_success();
    assert!(!requested.stdout.contains("has left"), "{requested:?}");
    has_members(&cluster, 1, &[1]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_temporary_second_node_can_be_thrown_away() {
    let cluster = Cluster::of(2).await;
    let alice = cluster.node(2).register("alice").await;
    cluster.node(2).kill_9();
    fs::remove_dir_all(cluster.node(2).data_dir()).unwrap();
    let first = cluster.node(1);
    alice.session.at(first).expect_active().await;
    first.register("bob").await;
    first.restart().await;
    alice.session.at(first).expect_active().await;
    Janua::command(["cluster", "remove", "node-2"]).against(first).run().await.expect_success();
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn old_nodes_do_not_start_beside_a_recovered_cluster() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    for number in 1..=3 {
        assert_eq!(cluster.node(number).stop().await, Some(0));
    }
    let first = cluster.node(1);
    let recover = Janua::command(["cluster", "recover", "--yes", "--data-dir"]);
    let recovered = recover.and(first.data_dir()).run().await.expect_success();
    assert!(recovered.stdout.contains("empty data directory"), "{recovered:?}");
    // Old nodes that start before the recovered one stop when it is there.
    let old = [2, 3].map(|number| cluster.node(number).setup().start_process());
    for process in &old {
        process.log.wait_for("connected to a node").await;
    }
    first.restart().await;
    for process in old {
        let log = ends_with_error(process).await;
        assert!(log.contains("recovered from node node-1"), "{log}");
    }
    for number in [2, 3] {
        let log = refusal(cluster.node(number).setup(), &[]).await;
        assert!(log.contains("recovered from node node-1"), "{log}");
    }
    assert_eq!(first.api.login(&alice.email, &alice.password).await.status, 200);
    // They join as the command says.
    let second = cluster.node(2);
    fs::remove_dir_all(second.data_dir()).unwrap();
    second.restart().await;
    assert_eq!(second.api.login(&alice.email, &alice.password).await.status, 200);
}
