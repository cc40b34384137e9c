//! Founding: a node creates a cluster only when the operator wants it.

use std::fs;

use futures::future::join_all;
use janua_tests::cluster::{Cluster, OPERATOR_TOKEN, SECRET, Status, free_address};
use janua_tests::command::{Backup, Janua};
use janua_tests::{Node, Setup, wait};

use super::refusal;

/// Returns the settings of a node whose cluster port is on all addresses.
fn on_all_addresses(address: &str) -> Setup {
    let port = address.rsplit_once(':').expect("a port").1;
    Node::with("cluster.listen", format!("0.0.0.0:{port}"))
        .with("cluster.advertise", address)
        .with("cluster.secret", SECRET)
}

async fn status(node: &Node) -> Status {
    let answer =
        node.api.request(reqwest::Method::GET, "/admin/cluster").bearer_auth(OPERATOR_TOKEN);
    let answer = janua_tests::node::send(answer).await.expect("an answer");
    Status(answer.data().clone())
}

async fn cluster_id(node: &Node) -> String {
    status(node).await.0["clusterId"].as_str().expect("an id").to_owned()
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_founder_without_its_disk_creates_no_second_cluster() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(2).register("alice").await;
    let founder = cluster.node(1);
    founder.kill_9();
    fs::remove_dir_all(founder.data_dir()).unwrap();
    let log = refusal(founder.setup(), &[]).await;
    assert!(log.contains("has lost its data") && log.contains("--replace"), "{log}");
    // It rejoins as the message says.
    let join = format!("cluster.join={}", cluster.addresses()[1]);
    founder.restart_with(&["--set", &join, "--replace"]).await;
    alice.session.at(founder).wait_until_accepted().await;
    super::has_members(&cluster, 2, &[2, 3, 4]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_off_loopback_creates_a_cluster_only_after_init() {
    let setup = on_all_addresses(&free_address());
    let log = refusal(&setup, &[]).await;
    assert!(log.contains("janua cluster init") && log.contains("--replace"), "{log}");
    let node = setup.creates_cluster().start().await;
    node.register("alice").await;
    node.restart().await;
    let init = || Janua::command(["cluster", "init", "--data-dir"]).and(node.data_dir()).run();
    init().await.expect_failure(1, "already belongs to cluster");
    // The permission was for the first cluster alone.
    node.kill_9();
    fs::remove_dir_all(node.data_dir()).unwrap();
    let log = refusal(node.setup(), &[]).await;
    assert!(log.contains("--replace"), "{log}");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_that_was_started_without_cluster_join_is_refused_later() {
    let address = free_address();
    let with_secret = || Node::with("cluster.secret", SECRET);
    let first = with_secret().with("cluster.listen", &address).start().await;
    let second = with_secret().with("node.name", "node-2").start().await;
    let alice = second.register("alice").await;
    assert_eq!(second.stop().await, Some(0));
    let join = format!("cluster.join={address}");
    let log = refusal(second.setup(), &["--set", &join]).await;
    assert!(log.contains("belongs to another cluster"), "{log}");
    assert!(log.contains("accounts in this directory exist nowhere else"), "{log}");
    // Nothing was lost.
    second.restart().await;
    alice.session.expect_active().await;
    first.register("bob").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn nodes_with_one_configuration_wait_until_one_creates_the_cluster() {
    let addresses = [(); 3].map(|()| free_address());
    let setup = |number: usize| {
        Node::with("cluster.listen", &addresses[number - 1])
            .with("cluster.join", addresses.join(","))
            .with("cluster.secret", SECRET)
            .with("node.name", format!("node-{number}"))
            .with("bootstrap.operator_token", OPERATOR_TOKEN)
    };
    let nodes = [1, 2, 3].map(|number| setup(number).start_unobserved());
    for node in &nodes {
        node.log.wait_for("janua cluster init").await;
    }
    let init = Janua::command(["cluster", "init", "--json", "--data-dir"]).and(nodes[1].data_dir());
    let created = init.run().await.expect_success().event("clusterInit");
    join_all(nodes.iter().map(Node::wait_until_ready)).await;
    assert_eq!(created["created"], true);
    let alice = nodes[0].register("alice").await;
    alice.session.at(&nodes[2]).wait_until_accepted().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn nodes_that_all_may_create_a_cluster_create_one() {
    let addresses = [(); 3].map(|()| free_address());
    let start = |number: usize| {
        Node::with("cluster.listen", &addresses[number - 1])
            .with("cluster.join", addresses.join(","))
            .with("cluster.secret", SECRET)
            .with("node.name", format!("node-{number}"))
            .with("bootstrap.operator_token", OPERATOR_TOKEN)
            .creates_cluster()
            .start()
    };
    let nodes = join_all((1..=3).map(start)).await;
    let ids = join_all(nodes.iter().map(cluster_id)).await;
    assert!(ids.iter().all(|id| *id == ids[0]), "{ids:?}");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn one_backup_on_three_machines_is_degraded_until_they_form_one_cluster() {
    let original = Cluster::of(1).await;
    let backup = Backup::of(original.node(1), original.node(1).directory()).await;
    let addresses = [(); 3].map(|()| free_address());
    let mut nodes = Vec::new();
    for (index, secret) in
        [SECRET, SECRET, "the-secret-of-the-staging-environment"].into_iter().enumerate()
    {
        let setup = Node::with("cluster.listen", &addresses[index])
            .with("cluster.join", addresses.join(","))
            .with("cluster.secret", secret)
            .with("cluster.shards", original.shards())
            .with("node.name", format!("node-{}", index + 1));
        let restored = backup.restore(&setup.data_dir()).run().await.expect_success();
        assert!(restored.stdout.contains("other machines need empty directories"), "{restored:?}");
        nodes.push(setup.start().await);
    }
    for (node, own) in nodes.iter().zip(&addresses) {
        let names_others = |status: &Status| {
            addresses.iter().all(|address| status.warns(address) == (address != own))
        };
        let found = wait::until("the status names the others", async || {
            Some(status(node).await).filter(names_others)
        })
        .await;
        assert_eq!(found.0["health"], "degraded");
        assert!(found.warns("has another cluster.secret") && found.warns("empty data directories"));
        node.wait_until_ready().await;
    }

    // The operator follows the warning.
    nodes[1..].iter().for_each(|node| node.kill_9());
    for node in &nodes[1..] {
        fs::remove_dir_all(node.data_dir()).unwrap();
        node.restart_with(&["--set", &format!("cluster.secret={SECRET}")]).await;
    }
    let resume = Janua::command(["cluster", "resume"]).against(&nodes[0]);
    resume.with("JANUA_OPERATOR_TOKEN", OPERATOR_TOKEN).run().await.expect_success();
    wait::until("one healthy cluster remains", async || {
        let status = status(&nodes[0]).await;
        (status.is_healthy() && status.nodes("member").len() == 3).then_some(())
    })
    .await;
}
