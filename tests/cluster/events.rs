//! Event streams on any node, across fail-over.

use std::time::Duration;

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::answer;
use janua_tests::{Node, wait};
use reqwest::{Method, Response};
use serde_json::{Value, json};
use tokio::time::timeout;

async fn open(node: &Node, after: u64) -> Response {
    let path = format!("/events/stream?after={after}&types=user.created");
    let request = node.api.request(Method::GET, &path).bearer_auth(OPERATOR_TOKEN);
    let response = request.header("X-Tenant-ID", "default").send().await.expect("a response");
    assert_eq!(response.status(), 200);
    response
}

/// The addresses of the next new users.
async fn read(stream: &mut Response, count: usize) -> Vec<String> {
    let mut text = String::new();
    let mut found = Vec::new();
    while found.len() < count {
        let chunk = stream.chunk().await.expect("a body").expect("an open stream");
        text += std::str::from_utf8(&chunk).expect("text");
        while let Some((message, rest)) = text.split_once("\n\n") {
            if let Some((_, data)) = message.split_once("data: ") {
                let event: Value = serde_json::from_str(data).expect("JSON");
                found.push(
                    event["data"]["object"]["email"].as_str().expect("an address").to_owned(),
                );
            }
            text = rest.to_owned();
        }
    }
    found
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_stream_on_a_follower_continues_while_the_leader_changes() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = cluster.other_than(&[leader]);
    let mut stream = open(follower, 0).await;
    let mut expected = vec![follower.register("alice").await.email];
    cluster.node(leader).kill_9();
    let bob = wait::until("there is another leader", async || {
        let answer = follower.api.registration("bob@example.com", "A-long-river-27!").await;
        matches!(answer.status, 201 | 409).then_some("bob@example.com")
    });
    expected.push(bob.await.into());
    expected.push(follower.register("carol").await.email);
    assert_eq!(read(&mut stream, 3).await, expected);
    // Another node continues the stream from any position.
    cluster.node(leader).restart().await;
    let mut again = open(cluster.node(leader), 0).await;
    assert_eq!(read(&mut again, 3).await, expected);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn every_node_serves_a_stream_also_without_a_replica() {
    let cluster = Cluster::of(4).await;
    let alice = cluster.node(1).register("alice").await;
    let mut streams = Vec::new();
    for node in cluster.nodes() {
        // The replicas may not have this key yet.
        let key = json!({ "name": "Streams", "type": "secret", "scopes": ["audit:read"] });
        let key = answer(cluster.node(1).server(Method::POST, "/api-keys").json(&key)).await;
        let request = node.api.request(Method::GET, "/events/stream?after=0&types=user.created");
        let request = request.header("X-API-Key", key.expect_ok(201).text_of("key"));
        streams.push(request.send().await.expect("a response"));
    }
    let expected = [alice.email, cluster.node(2).register("bob").await.email];
    for stream in &mut streams {
        assert_eq!(read(stream, 2).await, expected);
    }
    // The node that relays a stream ends it when it stops.
    let voters = cluster.agreed_voters().await;
    let relay = (1..=4).find(|number| !voters.contains(&(*number as u64))).expect("a fourth node");
    cluster.node(relay).signal("TERM");
    expect_end(&mut streams[relay - 1]).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_stream_ends_at_once_when_its_replica_moves() {
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = cluster.other_than(&[leader]);
    let mut kept = open(cluster.node(leader), 0).await;
    let mut moved = open(follower, 0).await;
    cluster.set_replicas(leader, 1).await.expect_ok(200);
    expect_end(&mut moved).await;
    let mut again = open(follower, 0).await;
    let expected = [follower.register("alice").await.email];
    assert_eq!(read(&mut again, 1).await, expected);
    assert_eq!(read(&mut kept, 1).await, expected);
}

/// Waits for the regular end of a stream, for less than the 15 seconds after which it checks its replica anyway.
async fn expect_end(stream: &mut Response) {
    let end = async { while stream.chunk().await.expect("a complete body").is_some() {} };
    timeout(Duration::from_secs(8), end).await.expect("the stream ends");
}
