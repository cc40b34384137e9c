//! Streams of a session on any node, across a failover.

use std::time::Duration;

use janua_tests::cluster::Cluster;
use janua_tests::wait;
use reqwest::Method;
use tokio::time::timeout;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn watchers_survive_a_failover_also_at_a_node_without_a_replica() {
    let cluster = Cluster::of(4).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = cluster.other_than(&[leader]);
    let alice = follower.register("alice").await;
    let early = alice.log_in().await;
    let late = alice.log_in().await;
    let mut streams = Vec::new();
    for session in [&early, &late] {
        for number in (1..=4).filter(|number| *number != leader) {
            let request =
                session.at(cluster.node(number)).request(Method::GET, "/sessions/current/stream");
            let stream = request.send().await.expect("a response");
            assert_eq!(stream.status(), 200);
            streams.push(stream);
        }
    }
    let survivors = streams.split_off(3);
    early.log_out().await.expect_ok(200);
    expect_logout(streams).await;

    cluster.node(leader).kill_9();
    wait::until("there is another leader", async || (late.me().await.status == 200).then_some(()))
        .await;
    late.log_out().await.expect_ok(200);
    expect_logout(survivors).await;
}

/// Waits for the ends of streams, for less than the 15 seconds after which an actor checks its session anyway.
async fn expect_logout(streams: Vec<reqwest::Response>) {
    for stream in streams {
        let text = timeout(Duration::from_secs(8), stream.text()).await.expect("the stream ends");
        let text = text.expect("a complete body");
        assert!(
            text.ends_with("event: session.ended\ndata: {\"reason\":\"logout\"}\n\n"),
            "{text}"
        );
    }
}
