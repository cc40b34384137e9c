//! Clocks that are wrong by weeks, and are corrected while the nodes run.

use std::time::Duration;

use janua_tests::cluster::{Cluster, is_ready};
use janua_tests::command::Janua;
use janua_tests::node::Node;
use janua_tests::response::unix_seconds;
use janua_tests::users::User;
use janua_tests::wait;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// Logs in, and returns the expiry of the session in seconds.
async fn session_expiry(node: &Node, user: &User) -> i64 {
    let answer = wait::until("a login succeeds", async || {
        let answer = node.api.login(&user.email, &user.password).await;
        (answer.status == 200).then_some(answer)
    });
    unix_seconds(&answer.await.data()["session"]["expiresAt"])
}

async fn wait_until_ready(node: &Node, ready: bool) {
    wait::until("the readiness changes", async || {
        (is_ready(&node.api).await == ready).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_node_that_starts_weeks_behind_returns_with_the_right_time() {
    let mut cluster = Cluster::with_faults(None, 3).await;
    let alice = cluster.node(1).register("alice").await;
    let third = cluster.node(3);
    assert_eq!(third.stop().await, Some(0));
    third.faults().set_clock_behind(60 * DAY);
    let corrects = async {
        // The others would reject its certificate for another month.
        third.log.wait_for("the clocks are weeks apart").await;
        cluster.node(1).register("bob").await;
        third.faults().clear();
    };
    tokio::join!(third.restart(), corrects);
    alice.session.at(third).wait_until_accepted().await;
    // A new node with such a clock does not join, and its log names the reason.
    let fourth = cluster.next_node();
    fourth.faults.as_ref().expect("fault injection").set_clock_behind(60 * DAY);
    let process = fourth.start_process();
    process.log.wait_for("the clocks are weeks apart").await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn clocks_that_jump_by_weeks_stop_no_cluster() {
    let cluster = Cluster::with_faults(None, 3).await;
    let alice = cluster.node(1).register("alice").await;
    let first = cluster.node(1);
    let third = cluster.node(3);
    let before = session_expiry(first, &alice).await;
    // The third host sleeps for 40 days, which pass for the others.
    third.signal("STOP");
    for number in [1, 2] {
        cluster.node(number).faults().set_clock_ahead(40 * DAY);
    }
    wait::until("the time has passed", async || {
        let expiry = session_expiry(first, &alice).await;
        (expiry > before + 39 * 24 * 3600).then_some(())
    })
    .await;
    third.signal("CONT");
    wait_until_ready(third, false).await;
    third.faults().set_clock_ahead(40 * DAY);
    wait_until_ready(third, true).await;
    assert!(session_expiry(third, &alice).await > before + 39 * 24 * 3600);
    // All three were wrong together, and go back at the same time.
    cluster.nodes().iter().for_each(|node| node.faults().clear());
    for node in cluster.nodes() {
        session_expiry(node, &alice).await;
    }
    for node in cluster.nodes() {
        assert_eq!(node.stop().await, Some(0));
        node.restart().await;
    }
    let warnings = first.api.get("/health/ready").await.text;
    assert!(warnings.contains("janua cluster set-time"), "{warnings}");
    wait::until("the time is set", async || {
        let set = Janua::command(["cluster", "set-time", "--yes"]).against(first).run().await;
        (set.code == Some(0)).then_some(())
    })
    .await;
    let expiry = session_expiry(third, &alice).await;
    assert!(expiry < before + 24 * 3600, "{expiry} and {before}");
}
