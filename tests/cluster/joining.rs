//! Joining and leaving nodes, without losing acknowledged writes.

use janua_tests::cluster::{Cluster, free_address};
use janua_tests::command::Janua;
use janua_tests::{Node, wait};

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn three_nodes_are_one_identity_server() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(2).register("alice").await;
    for number in 1..=3 {
        alice.session.at(cluster.node(number)).me().await.expect_ok(200);
    }
    let session = alice.log_in().await;
    session.at(cluster.node(3)).log_out().await;
    for number in 1..=3 {
        session.at(cluster.node(number)).expect_revoked().await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_rejected_node_reports_the_reason() {
    let mut cluster = Cluster::of(1).await;
    let stranger =
        cluster.next_node().with("cluster.secret", "some-other-secret-0123456789-abcdef");
    let mut process = stranger.start_process();
    assert_eq!(process.wait_for_exit().await.code(), Some(1));
    let log = process.log.text();
    assert!(log.contains("janua: ") && log.contains("cluster.secret"), "{log}");
    assert_eq!(cluster.status().await.unwrap().nodes("joining").len(), 0);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn joining_requires_the_secret() {
    let mut process = Node::prepare().with("cluster.join", free_address()).start_process();
    assert_eq!(process.wait_for_exit().await.code(), Some(1));
    assert!(process.log.text().contains("cluster.secret must be given"), "{}", process.log.text());
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_joins_with_the_secret_from_a_wrapped_directory() {
    const WRAPPING: &str = "a-secret-of-the-operator-0123456789";
    let address = free_address();
    let founder = Node::with("cluster.listen", &address).with("storage.key_secret", WRAPPING);
    let founder = founder.start().await;
    let alice = founder.register("alice").await;
    let by_directory = |command: &[&str]| {
        let command = Janua::command(command).and("--data-dir").and(founder.data_dir());
        command.with("JANUA_STORAGE__KEY_SECRET", WRAPPING).run()
    };
    let shown = by_directory(&["cluster", "secret", "--json"]).await.expect_success();
    let secret = shown.event("clusterSecret")["clusterSecret"].as_str().unwrap().to_owned();
    let second = Node::with("cluster.join", &address).with("cluster.secret", secret);
    let second = second.with("node.name", "node-2").start().await;
    alice.session.at(&second).wait_until_accepted().await;
    by_directory(&["operator-token", "reset", "--json"])
        .await
        .expect_success()
        .event("operatorToken");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_that_lost_its_data_is_replaced_by_one_with_another_number() {
    let mut cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    cluster.node(2).kill_9();
    let mut namesake = cluster.next_node().with("node.name", "node-2").start_process();
    assert_eq!(namesake.wait_for_exit().await.code(), Some(1));
    assert!(namesake.log.text().contains("--replace"), "{}", namesake.log.text());
    cluster.replace_node(2).await;
    cluster.wait_until_balanced().await;
    let members = cluster.status().await.unwrap().nodes("member");
    assert_eq!(members.into_iter().collect::<Vec<_>>(), [1, 3, 4]);
    alice.session.at(cluster.node(4)).expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_fourth_node_receives_replicas_and_the_first_can_leave() {
    let mut cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    cluster.add_node().await;
    cluster.wait_until_balanced().await;
    cluster.remove_node(2, 1).await;
    wait::until("the first node has left", async || {
        let status = cluster.status_from(2).await?;
        let members: Vec<_> = status.nodes("member").into_iter().collect();
        (members == [2, 3, 4] && status.nodes("draining").is_empty()).then_some(())
    })
    .await;
    assert_eq!(cluster.node(1).stop().await, Some(0));
    cluster.wait_until_balanced().await;
    alice.session.at(cluster.node(4)).expect_active().await;
}
