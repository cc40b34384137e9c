//! Changed and wrong addresses.

use futures::future::join_all;
use janua_tests::Node;
use janua_tests::cluster::{Cluster, SECRET, free_address};

use super::{has_members, refusal};

/// Restarts these nodes at new addresses, which `cluster.join` lists.
async fn move_nodes(cluster: &Cluster, numbers: &[usize]) {
    let mut addresses = cluster.addresses().to_vec();
    for number in numbers {
        cluster.node(*number).kill_9();
        addresses[number - 1] = free_address();
    }
    let join = format!("cluster.join={}", addresses.join(","));
    join_all(numbers.iter().map(async |number| {
        let listen = format!("cluster.listen={}", addresses[number - 1]);
        cluster.node(*number).restart_with(&["--set", &listen, "--set", &join]).await;
    }))
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn all_nodes_get_new_addresses_at_once() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    move_nodes(&cluster, &[1, 2, 3]).await;
    for number in 1..=3 {
        alice.session.at(cluster.node(number)).wait_until_accepted().await;
    }
    // The records contain the new addresses.
    has_members(&cluster, 1, &[1, 2, 3]).await;
    cluster.wait_until_balanced().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn two_of_three_nodes_get_new_addresses_at_once() {
    let cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    move_nodes(&cluster, &[1, 3]).await;
    for number in 1..=3 {
        alice.session.at(cluster.node(number)).wait_until_accepted().await;
    }
    cluster.wait_until_balanced().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_on_all_addresses_must_say_where_it_is() {
    for join in ["", "127.0.0.1:7000"] {
        let setup = Node::with("cluster.listen", "0.0.0.0:0").with("cluster.join", join);
        let log = refusal(&setup, &[]).await;
        assert!(log.contains("cluster.advertise"), "{log}");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_with_a_wrong_address_does_not_join() {
    let mut cluster = Cluster::of(1).await;
    let alice = cluster.node(1).register("alice").await;
    let nowhere = free_address();
    let member = cluster.addresses()[0].clone();
    for wrong in [nowhere, member] {
        let process = cluster.next_node().with("cluster.advertise", &wrong).start_process();
        process.log.wait_for("cluster.advertise").await;
        assert!(cluster.status().await.unwrap().nodes("joining").is_empty());
    }
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_may_list_its_own_address_first() {
    let cluster = Cluster::of(1).await;
    let own = free_address();
    let member = &cluster.addresses()[0];
    let port = own.rsplit_once(':').expect("a port").1;
    let second = Node::with("cluster.listen", &own)
        .with("cluster.join", format!("localhost:{port},{own},{member}"))
        .with("cluster.secret", SECRET)
        .with("node.name", "node-2")
        .start()
        .await;
    second.register("alice").await;
    second.restart().await;
}
