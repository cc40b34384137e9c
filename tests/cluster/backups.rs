//! Backups of a cluster can be created at any node, independent of its shards.

use std::path::Path;

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN, SECRET};
use janua_tests::command::{Backup, Janua};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, User};

/// Starts a single node on a directory from a cluster.
async fn alone(data_dir: &Path) -> Node {
    Node::prepare().with_data_in(data_dir).with("cluster.shards", 4).start().await
}

async fn restored(backup: &Backup) -> (tempfile::TempDir, Node) {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data_dir = directory.path().join("data");
    backup.restore(&data_dir).run().await.expect_success();
    let node = alone(&data_dir).await;
    (directory, node)
}

async fn expect_users(node: &Node, users: &[User]) {
    for user in users {
        let login = node.api.login(&user.email, PASSWORD).await.expect_ok(200);
        assert_eq!(login.text_of("user.id"), user.id);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_backup_contains_all_shards_at_any_node() {
    let cluster = Cluster::of(5).await;
    let mut users = Vec::new();
    for number in 1..=5 {
        users.push(cluster.node(number).register(&format!("user-{number}")).await);
    }
    let first = Backup::of(cluster.node(1), cluster.node(1).directory()).await;
    users.push(cluster.node(2).register("later").await);
    let again = async |number: usize| {
        let node = cluster.node(number);
        let backup = Backup { file: node.directory().join("another"), key: first.key.clone() };
        let command = Janua::command(["backup", "--json"]).and(&backup.file).against(node);
        command.run().await.expect_success();
        backup
    };
    let (fourth, fifth) = tokio::join!(again(4), again(5));
    let (_directory, node) = restored(&first).await;
    expect_users(&node, &users[..5]).await;
    for backup in [fourth, fifth] {
        let (_directory, node) = restored(&backup).await;
        expect_users(&node, &users).await;
        let tenants = node.api.request(reqwest::Method::GET, "/admin/tenants");
        let tenants = janua_tests::node::answer(tenants.bearer_auth(OPERATOR_TOKEN)).await;
        assert_eq!(tenants.expect_ok(200).data()["totalCount"], 1);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn one_of_three_nodes_becomes_a_new_cluster() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    for number in 1..=3 {
        cluster.node(number).kill_9();
    }
    let data_dir = cluster.node(2).data_dir();
    let recover = Janua::command(["cluster", "recover", "--yes", "--json", "--data-dir"]);
    let recovered = recover.and(&data_dir).run().await.expect_success();
    assert_eq!(recovered.event("recovered")["tenants"], 1);
    let node = alone(&data_dir).await;
    assert_eq!(node.api.me(&alice.session.access_token).await.status, 401);
    expect_users(&node, &[alice]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_recovery_is_rejected_while_a_quorum_is_available() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    let data_dir = cluster.node(2).data_dir();
    let recover = |arguments: &[&str]| {
        let command = Janua::command(["cluster", "recover", "--yes", "--data-dir"]).and(&data_dir);
        let command = command.with("JANUA_CLUSTER__SECRET", SECRET);
        arguments.iter().fold(command, |command, argument| command.and(argument))
    };
    cluster.node(2).kill_9();
    recover(&[]).run().await.expect_failure(1, "a quorum is still available: node 1 (");
    // A suspended node can resume, and would form a quorum with this one.
    cluster.node(1).kill_9();
    cluster.node(3).signal("STOP");
    recover(&[]).run().await.expect_failure(1, "node 3 (");
    cluster.node(3).signal("CONT");
    cluster.node(2).restart().await;
    alice.session.at(cluster.node(2)).wait_until_accepted().await;

    cluster.node(2).kill_9();
    let recovered = recover(&["--force", "--json"]).run().await.expect_success();
    assert_eq!(recovered.event("survived")["living"][0]["node"], 3);
    assert_eq!(recovered.event("recovered")["tenants"], 1);
    let node = alone(&data_dir).await;
    expect_users(&node, &[alice]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_lost_operator_token_is_replaced_while_the_cluster_serves() {
    let cluster = Cluster::of(3).await;
    let as_operator = async |number: usize, token: &str| {
        let request = cluster.node(number).api.request(reqwest::Method::GET, "/admin/tenants");
        janua_tests::node::answer(request.bearer_auth(token)).await
    };
    let data_dir = cluster.node(2).data_dir();
    let reset = |secret: &str| {
        let command = Janua::command(["operator-token", "reset", "--json", "--data-dir"]);
        command.and(&data_dir).with("JANUA_CLUSTER__SECRET", secret)
    };
    reset("some-other-secret-0123456789-abcdef").run().await.expect_failure(1, "cluster.secret");
    as_operator(1, OPERATOR_TOKEN).await.expect_ok(200);
    let token = reset(SECRET).run().await.expect_success().event("operatorToken");
    let token = token["operatorToken"].as_str().unwrap();
    for number in 1..=3 {
        as_operator(number, token).await.expect_ok(200);
        as_operator(number, OPERATOR_TOKEN).await.expect_error(401, "invalid_token");
    }
}
