//! The cluster reports its failures: in its status, on the command line, in metrics, and to clients.

use std::time::{Duration, Instant};

use janua_tests::administrators::Administrator;
use janua_tests::cluster::{Cluster, is_ready};
use janua_tests::command::Janua;
use janua_tests::relay::LinkQuality;
use janua_tests::slow_links::RelayedCluster;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::{Value, json};

/// Waits until the cluster status at a node meets a condition.
async fn status_when(node: &Node, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
    wait::until(what, async || {
        let status = node.operator(Method::GET, "/admin/cluster", None).await;
        Some(status.data().clone()).filter(|data| status.status == 200 && holds(data))
    })
    .await
}

fn has_election(status: &Value, cause: &str, from: u64) -> bool {
    let mut elections = status["elections"].as_array().into_iter().flatten();
    elections.any(|election| election["cause"] == cause && election["from"] == from)
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_setting_of_the_cluster_in_which_nodes_differ_is_named_without_its_value() {
    let mut cluster = Cluster::of(2).await;
    let setup = cluster.next_node().with("tokens.access_ttl", "77min").with("sessions.actors", 5);
    let _third = setup.start().await;
    let is_named = |status: &Value| status["warnings"].to_string().contains("has one value");
    let status = status_when(cluster.node(2), "a difference is reported", is_named).await;
    let warnings = status["warnings"].as_array().expect("a list").iter().filter_map(Value::as_str);
    assert_eq!(
        Vec::from_iter(warnings.filter(|warning| warning.contains("has one value"))),
        [
            "tokens.access_ttl has one value on node-1, node-2 and another on node-3: give all nodes the same value, and restart the changed ones"
        ]
    );
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn each_failed_node_and_the_lost_quorum_are_reported() {
    let cluster = Cluster::with(3, &[("http.shutdown_delay", "60s")]).await;
    let first = cluster.node(1);
    let print_status = async || Janua::command(["cluster", "status"]).against(first).run().await;
    let alice = first.register("alice").await;
    let is_complete = |status: &Value| {
        (0..3).all(|at| status["nodes"][at]["diskFreeBytes"].as_u64() > Some(0))
            && status["health"] == "healthy"
    };
    let status = status_when(first, "every node reports and has caught up", is_complete).await;
    assert_eq!(status["toleratedFailures"], 1, "{status}");
    assert!(has_election(&status, "transfer", 1), "{status}");
    assert!(
        print_status().await.expect_success().stdout.starts_with("healthy: tolerates 1 failure\n")
    );
    wait::until("each node has a point, and the first one has requests", async || {
        let metrics = cluster.node(2).operator(Method::GET, "/admin/cluster/metrics", None).await;
        let points = |at: usize| metrics.data()["nodes"][at]["points"].as_array().cloned();
        let is_busy = |point: &Value| {
            point["requests"].as_u64() > Some(0) && point["p99Ms"].as_f64() > Some(0.0)
        };
        (points(0)?.iter().any(is_busy) && !points(2)?.is_empty()).then_some(())
    })
    .await;

    cluster.node(3).kill_9();
    let killed = Instant::now();
    let status = status_when(first, "the node is missed", |status| {
        status["health"] == "degraded" && status["nodes"][2]["reachable"] == false
    })
    .await;
    assert!(killed.elapsed() < Duration::from_secs(5));
    let lost = &status["nodes"][2];
    assert_eq!(lost["diskBytes"], Value::Null);
    // A node's record has only the three numbers.
    let version = env!("CARGO_PKG_VERSION").trim_end_matches("-dev");
    assert!(lost["lastSeenAt"].is_string() && lost["programVersion"] == version, "{lost}");
    status_when(first, "its shard has another leader", |status| has_election(status, "failure", 3))
        .await;
    let printed = print_status().await;
    let verdict = printed.stdout.lines().next().unwrap_or_default();
    assert!(verdict.starts_with("degraded: node-3 unreachable for "), "{verdict}");
    assert_eq!((printed.code, verdict.ends_with(" s; tolerates 0 failures")), (Some(3), true));
    assert_eq!(first.metric("janua_cluster_nodes_reachable").await, Some(2.0));

    cluster.node(2).kill_9();
    wait::until("the node has no quorum", async || {
        let view = first.api.get("/health/cluster").await.expect_ok(200);
        (view.data()["shardsWithoutQuorum"] == json!([0, 1, 2, 3])).then_some(())
    })
    .await;
    let printed = print_status().await;
    assert_eq!(printed.code, Some(3), "{}", printed.stderr);
    for part in ["quorum lost", "node-2 unreachable", "node-3 unreachable", "janua cluster recover"]
    {
        assert!(printed.stdout.contains(part), "{part}: {}", printed.stdout);
    }
    // The first request waits for an election, but not for its timeout of 15 seconds. Later ones do not wait.
    for limit in [10, 1] {
        let sent = Instant::now();
        let (read, write) = tokio::join!(
            first.api.me(&alice.session.access_token),
            first.api.login(&alice.email, PASSWORD)
        );
        assert!(sent.elapsed() < Duration::from_secs(limit), "{:?}", sent.elapsed());
        for answer in [read, write] {
            assert!(answer.expect_error(503, "service_unavailable").text.contains("quorum"));
        }
    }

    tokio::join!(cluster.node(2).restart(), cluster.node(3).restart());
    status_when(first, "the cluster has recovered", |status| status["health"] == "healthy").await;
    alice.session.wait_until_accepted().await;

    cluster.node(3).signal("TERM");
    let status = status_when(first, "the stopping node does not count", |status| {
        status["warnings"].to_string().contains("node-3: the node is stopping")
            && status["health"] == "degraded"
    })
    .await;
    assert_eq!(status["toleratedFailures"], 0, "{status}");
    assert!(is_ready(&first.api).await && is_ready(&cluster.node(2).api).await);
}

#[tokio::test]
#[ignore = "needs root"]
async fn a_returning_node_counts_when_it_has_caught_up_and_leads_after_its_probation() {
    let mut nodes = RelayedCluster::start(3, LinkQuality::default()).await;
    let RelayedCluster { relay, cluster, .. } = &mut nodes;
    let number = cluster.leader_of_the_default_tenant().await;
    let lost = cluster.node(number);
    let other = cluster.other_than(&[number]);
    let listen = format!("http.listen={}", lost.api.address());
    let alice = other.register("alice").await;
    lost.kill_9();
    for update in 100..200 {
        let metadata = json!({ "text": update.to_string().repeat(1300) });
        alice.session.put("/users/me", json!({ "metadata": metadata })).await.expect_ok(200);
    }
    relay.set_links_of(number, LinkQuality { bytes_per_second: Some(1e5), ..Default::default() });
    let returned = Instant::now();
    let while_behind = async {
        let warning = format!("node-{number} is behind in shard");
        let is_named = |status: &Value| status["warnings"].to_string().contains(&warning);
        let status = status_when(other, "the node is named", is_named).await;
        assert_eq!(
            (&status["health"], &status["toleratedFailures"]),
            (&json!("degraded"), &json!(0))
        );
        assert!(!is_ready(&lost.api).await);
    };
    let arguments = ["--set", &listen];
    tokio::join!(lost.restart_with(&arguments), while_behind);
    let status = status_when(other, "the node responds", |_| true).await;
    assert_eq!(status["toleratedFailures"], 1, "{status}");
    let mut replicas = status["shards"][1]["replicas"].as_array().into_iter().flatten();
    assert!(replicas.all(|replica| replica["lagEntries"].as_u64() < Some(10)), "{status}");

    // Requests for the status fill the slow link, and a slow node receives no leadership.
    relay.set_all(LinkQuality::default());
    status_when(other, "it leads", |status| status["nodes"][number - 1]["leads"] != json!([]))
        .await;
    assert!(returned.elapsed() >= Duration::from_secs(10));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_leader_with_a_slow_disk_gives_way() {
    let cluster = Cluster::with_faults(None, 3).await;
    let slow = cluster.leader_of_the_default_tenant().await;
    let alice = cluster.node(slow).register("alice").await;
    cluster.node(slow).faults().slow_disk(Duration::from_millis(120));
    wait::until("it leads no shard", async || {
        alice.log_in().await;
        (cluster.status().await?.led_by(slow) == 0).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_lost_quorum_is_reported_although_the_view_of_the_cluster_is_hidden() {
    const BANNER: &str = "/console/health/cluster";
    let cluster = Cluster::with(3, &[("http.public_metrics", "false")]).await;
    let first = cluster.node(1);
    let mut administrator = Administrator::with_role(first, "admin").await;
    let status = || Janua::command(["cluster", "status"]);
    let remote = status().against(first).run().await;
    assert!(remote.stdout.contains("tolerates"), "{}", remote.stderr);
    cluster.wait_until_replicated().await;

    cluster.node(2).kill_9();
    cluster.node(3).kill_9();
    wait::until("the administrator sees the lost nodes", async || {
        let view = administrator.get(BANNER).await;
        (view.text.matches(r#""reachable":false"#).count() == 2).then_some(())
    })
    .await;
    let local = status().and("--data-dir").and(first.data_dir()).run().await;
    assert!(local.stdout.contains("quorum lost; node-2 unreachable"), "{}", local.stderr);

    first.api.get("/health/cluster").await.expect_http(404);
    administrator.cookie.push('x');
    for view in [first.api.get(BANNER).await, administrator.get(BANNER).await] {
        assert_eq!(view.body, json!({ "nodes": [], "shardsWithoutQuorum": [0] }));
    }
}
