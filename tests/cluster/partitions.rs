//! Network partitions: a disconnected node rejects requests that it cannot answer correctly.

use std::time::{Duration, Instant};

use janua_tests::cluster::Cluster;
use janua_tests::network::Network;
use janua_tests::node::send;
use janua_tests::visitor::Visitor;
use janua_tests::{Session, User, wait};
use reqwest::Method;
use serde_json::json;

/// Starts three nodes with separate hosts.
async fn three() -> Cluster {
    Cluster::on_network(Network::of(3), 3).await
}

async fn expect_status(session: &Session, status: u16) {
    wait::until(&format!("it is answered {status}"), async || {
        (session.me().await.status == status).then_some(())
    })
    .await;
}

/// Repeats a check while leadership may still move.
async fn log_out(session: &Session) {
    wait::until("it is logged out", async || {
        let body = json!({ "refreshToken": session.refresh_token });
        let request = session.request(Method::POST, "/auth/logout").json(&body);
        (send(request).await.ok()?.status == 200).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_disconnected_leader_serves_no_stale_data() {
    let cluster = three().await;
    let network = cluster.network().expect("hosts");
    let leader = cluster.leader_of_the_default_tenant().await;
    let alice = cluster.node(leader).register("alice").await;
    let revoked = alice.log_in().await;
    network.isolate(leader);
    let other = cluster.other_than(&[leader]);
    alice.session.at(other).wait_until_accepted().await;
    log_out(&revoked.at(other)).await;
    // The disconnected node never accepts the session, and soon reports that it is unavailable.
    for _ in 0..5 {
        let started = Instant::now();
        let answer = revoked.me().await;
        assert_eq!(answer.status, 503, "{}", answer.text);
        assert!(started.elapsed() < Duration::from_secs(8), "it took {:?}", started.elapsed());
        assert!(answer.headers.contains_key("retry-after"));
    }
    assert_eq!(cluster.node(leader).api.login(&alice.email, &alice.password).await.status, 503);
    network.heal();
    expect_status(&revoked, 401).await;
    expect_status(&alice.session, 200).await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_disconnected_follower_accepts_no_session() {
    let cluster = three().await;
    let network = cluster.network().expect("hosts");
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = (1..=3).find(|number| *number != leader).expect("a follower");
    let alice = cluster.node(leader).register("alice").await;
    let cut_off = alice.session.at(cluster.node(follower));
    cut_off.me().await.expect_ok(200);
    network.isolate(follower);
    // The follower has not noticed the partition yet.
    let page = Visitor::open(cluster.node(follower), "/ui/sign-in");
    let (me, list, page, ()) =
        tokio::join!(cut_off.me(), cut_off.get("/sessions"), page, log_out(&alice.session));
    assert_eq!([me.status, list.status, page.page.status], [503; 3], "{}", me.text);
    network.heal();
    let answered = async || Some(cut_off.me().await).filter(|me| me.status != 503);
    wait::until("the follower answers", answered).await.expect_error(401, "session_revoked");
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_reconnected_follower_causes_no_election() {
    let cluster = three().await;
    let network = cluster.network().expect("hosts");
    let leader = cluster.leader_of_the_default_tenant().await;
    let follower = (1..=3).find(|number| *number != leader).expect("a follower");
    let alice = cluster.node(leader).register("alice").await;
    let cut_off = alice.session.at(cluster.node(follower));
    let mut grown = true;
    // If the machine pauses for a long time, the other follower may start an election correctly.
    for _ in 0..3 {
        network.isolate(follower);
        expect_status(&cut_off, 503).await;
        let before = cluster.term_of_the_default_tenant().await;
        network.heal();
        expect_status(&cut_off, 200).await;
        grown = cluster.term_of_the_default_tenant().await != before;
        if !grown {
            break;
        }
    }
    assert!(!grown, "each time that it comes back, the term has grown");
}

#[tokio::test]
#[ignore = "needs root"]
async fn responses_are_linearizable_if_two_nodes_only_reach_a_third() {
    let cluster = three().await;
    let network = cluster.network().expect("hosts");
    let leader = cluster.leader_of_the_default_tenant().await;
    let others: Vec<_> = network.others(leader).collect();
    network.disconnect(others[0], others[1]);
    assert!(!network.can_reach(others[0], others[1]));
    let alice = User::register(cluster.node(others[0]).api.clone(), "alice").await;
    alice.session.at(cluster.node(others[1])).expect_active().await;
    alice.session.at(cluster.node(others[1])).log_out().await;
    alice.session.expect_revoked().await;
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_leader_that_receives_nothing_steps_down() {
    let cluster = three().await;
    let network = cluster.network().expect("hosts");
    let leader = cluster.leader_of_the_default_tenant().await;
    let alice = cluster.node(leader).register("alice").await;
    let revoked = alice.log_in().await;
    network.others(leader).for_each(|other| network.drop_packets(other, leader));
    let other = cluster.other_than(&[leader]);
    alice.session.at(other).wait_until_accepted().await;
    log_out(&revoked.at(other)).await;
    assert_eq!(revoked.me().await.status, 503);
    network.heal();
    expect_status(&revoked, 401).await;
}
