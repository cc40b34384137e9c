//! Pods of Kubernetes: all nodes have the same configuration, and one name has all their addresses.

use std::fs;

use futures::future::join_all;
use janua_tests::cluster::{OPERATOR_TOKEN, SECRET, Status};
use janua_tests::command::Janua;
use janua_tests::network::Network;
use janua_tests::node::send;
use janua_tests::{Node, Setup, wait};
use reqwest::Method;

use super::refusal;

/// Name of the headless service.
const SERVICE: &str = "janua-nodes";
const SHARDS: u64 = 4;

/// Returns the settings of a pod. Its environment contains its name and address; the rest is the same
/// for all pods.
fn pod(network: &Network, number: usize) -> Setup {
    let address = network.address(number);
    Node::with("node.name", format!("janua-{number}"))
        .in_namespace(network.namespace(number))
        .with("http.listen", format!("{address}:0"))
        .with("cluster.listen", "0.0.0.0:7000")
        .with("cluster.advertise", format!("{address}:7000"))
        .with("cluster.join", format!("{SERVICE}:7000"))
        .with("cluster.secret", SECRET)
        .with("cluster.shards", SHARDS)
        .with("bootstrap.operator_token", OPERATOR_TOKEN)
}

/// Waits until the cluster tolerates the loss of a node.
async fn has_three_voters(node: &Node) {
    wait::until("each shard has three voters", async || {
        let request = node.api.request(Method::GET, "/admin/cluster").bearer_auth(OPERATOR_TOKEN);
        let answer = send(request).await.ok().filter(|answer| answer.status == 200)?;
        let status = Status(answer.data().clone());
        (0..SHARDS).all(|shard| status.voters_of(shard).len() == 3).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn pods_find_each_other_by_the_name_of_their_service() {
    let mut network = Network::of(3);
    network.set_name(SERVICE);
    let pods = [1, 2, 3].map(|number| pod(&network, number));
    let init = Janua::command(["cluster", "init", "--data-dir"]).and(pods[0].data_dir());
    let (nodes, created) = tokio::join!(join_all(pods.map(Setup::start)), init.run());
    created.expect_success();
    let [first, second, third] = nodes.as_slice() else { panic!("three nodes") };
    let alice = third.register("alice").await;

    has_three_voters(third).await;

    // The pod that has created the cluster loses its volume.
    first.kill_9();
    fs::remove_dir_all(first.data_dir()).unwrap();
    let log = refusal(first.setup(), &[]).await;
    assert!(log.contains("janua cluster remove janua-1"), "{log}");
    let remove = Janua::command(["cluster", "remove", "janua-1"]).against(second);
    remove.run().await.expect_success();
    first.restart().await;
    alice.session.at(first).wait_until_accepted().await;
    let log = second.log.text();
    assert!(!log.contains("leads back to this node"), "{log}");

    // All pods are rescheduled, and get new addresses.
    nodes.iter().for_each(Node::kill_9);
    network.change_addresses();
    network.set_name(SERVICE);
    join_all(nodes.iter().zip(1..).map(async |(node, number)| {
        let address = network.address(number);
        let listen = format!("http.listen={address}:0");
        let advertise = format!("cluster.advertise={address}:7000");
        node.restart_with(&["--set", &listen, "--set", &advertise]).await;
    }))
    .await;
    for node in &nodes {
        alice.session.at(node).wait_until_accepted().await;
    }
}
