//! Nodes on different continents. `tests/long/network` is the long run.

use std::time::Duration;

use janua_tests::command::Janua;
use janua_tests::relay::LinkQuality;
use janua_tests::slow_links::{RelayedCluster, Traffic};
use janua_tests::wait;

#[tokio::test]
#[ignore = "needs root"]
async fn distant_nodes_serve_report_their_distance_and_log_in_with_two_round_trips() {
    let round_trip = Duration::from_millis(250);
    let mut nodes = RelayedCluster::start(2, LinkQuality::default()).await;
    nodes.relay.set_all(LinkQuality { round_trip, ..LinkQuality::default() });
    let measured = wait::until("the status has the round trip of each pair", async || {
        let pairs = nodes.reported_round_trips().await;
        (pairs.len() == 6 && pairs.iter().all(|ms| (200.0..400.0).contains(ms))).then_some(())
    });
    assert!(Traffic::during(&nodes.users, measured).await.report("load"));

    let fastest = nodes.time_distant_logins(3).await[0];
    assert!(fastest < round_trip * 3, "{fastest:?}");

    let first = nodes.cluster.node(1);
    assert!(first.metric("janua_peer_round_trip_seconds{peer=\"node-2\"}").await > Some(0.2));
    let printed = Janua::command(["cluster", "status"]).against(first).run().await.stdout;
    assert!(printed.contains("round trip  to node-1"), "{printed}");
}
