//! The SDKs: each one runs its own tests against real nodes.

mod python;
mod typescript;

use std::process::{Command, Stdio};

use janua_tests::Node;
use janua_tests::cluster::Cluster;
use janua_tests::node::Keys;

/// Runs the tests of an SDK against a node.
async fn pass_with_node(tests: Command) {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    pass(tests, &[&node], node.keys()).await;
}

/// Runs the tests of an SDK against a cluster of three nodes. The tests kill the first node, which leads the tenant.
async fn pass_with_failing_cluster(mut tests: Command) {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let mut nodes = vec![cluster.node(leader)];
    nodes.extend((1..=3).filter(|number| *number != leader).map(|number| cluster.node(number)));
    tests.env("JANUA_LEADER_PID", nodes[0].process_id().to_string());
    pass(tests, &nodes, cluster.node(1).keys()).await;
}

/// Runs tests. Environment variables contain the addresses of the nodes and the keys of the default tenant.
async fn pass(mut tests: Command, nodes: &[&Node], keys: Keys) {
    let addresses: Vec<_> = nodes.iter().map(|node| node.api.base()).collect();
    tests.env("JANUA_URL", addresses.join(","));
    tests.env("JANUA_SECRET_KEY", keys.secret).env("JANUA_OPERATOR_TOKEN", keys.operator);
    // The runner writes to this test's own output. Collected output would be lost if the test timed out.
    let running = tokio::task::spawn_blocking(move || tests.stdin(Stdio::null()).status());
    let status = running.await.expect("the task ends").expect("the test runner starts");
    assert!(status.success(), "the SDK's tests failed with {status}; see their output");
}
