//! Zones, leader zones and read replicas.

use std::collections::BTreeSet;

use futures::future::join_all;
use janua_tests::cluster::{Cluster, Status};
use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::wait;
use janua_tests::workload::Workload;
use reqwest::Method;
use serde_json::json;

use crate::replica_reads::from_replica;

async fn until(cluster: &Cluster, what: &str, holds: impl Fn(&Status) -> bool) -> Status {
    wait::until(what, async || cluster.status().await.filter(|status| holds(status))).await
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn six_nodes_serve_every_tenant_through_the_loss_of_each_zone() {
    let cluster = Cluster::in_zones(&["a", "a", "b", "b", "c", "c"]).await;
    let mut tenants = vec!["default".to_owned()];
    for number in 1..cluster.shards() {
        tenants.push(cluster.node(1).create_tenant(&format!("tenant-{number}")).await);
    }
    let in_every_tenant = async |number: usize, path: &str, zone: usize, status: u16| {
        let body = json!({ "email": format!("zone-{zone}@example.com"), "password": PASSWORD });
        for tenant in &tenants {
            let request = cluster.node(number).api.request(Method::POST, path);
            answer(request.header("X-Tenant-ID", tenant).json(&body)).await.expect_ok(status);
        }
    };
    let tolerates = async |zones: u64| {
        let holds = |status: &Status| status.0["toleratedZoneFailures"] == zones;
        until(&cluster, "the status has the tolerated zones", holds).await
    };
    assert_eq!(tolerates(1).await.0["nodes"][2]["zone"], "b");
    let apis: Vec<_> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
    let workload = Workload::start(&apis, 1, 1).await;
    for (zone, nodes) in cluster.nodes().chunks(2).enumerate() {
        nodes.iter().for_each(|node| node.kill_9());
        in_every_tenant((2 * zone + 2) % 6 + 1, "/auth/register", zone, 201).await;
        tolerates(0).await;
        join_all(nodes.iter().map(|node| node.restart())).await;
        tolerates(1).await;
    }
    workload.finish().await.verify(&apis).await;
    for zone in 0..3 {
        in_every_tenant(2 * zone + 1, "/auth/login", zone, 200).await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_zone_is_set_at_a_restart_and_leaders_stay_in_their_zones() {
    let cluster = Cluster::in_zones(&["a", "a", ""]).await;
    let status = cluster.status().await.expect("a status").0;
    let warnings = status["warnings"].to_string();
    assert!(warnings.contains("zone a holds a majority"), "{warnings}");
    assert!(warnings.contains("node-3 has no zone"), "{warnings}");
    assert_eq!(status["toleratedZoneFailures"], 0);
    wait::until("the gauge counts every shard", async || {
        (cluster.node(1).metric("janua_cluster_shards_with_zone_majority").await? == 4.0)
            .then_some(())
    })
    .await;
    cluster.change(1, json!({ "leaderZones": ["b"] })).await.expect_error(400, "validation_error");

    let command = Janua::command(["cluster", "leader-zones", "a"]).against(cluster.node(3));
    command.run().await.expect_success();
    until(&cluster, "zone a leads", |status| status.led_by(1) == 2 && status.led_by(2) == 2).await;
    cluster.node(2).kill_9();
    until(&cluster, "the rest of zone a leads", |status| status.led_by(1) == 4).await;

    cluster.node(2).restart_with(&["--set", "node.zone=b"]).await;
    let status =
        until(&cluster, "a zone may fail", |status| status.0["toleratedZoneFailures"] == 1).await;
    assert!(!status.0["warnings"].to_string().contains("majority"), "{status:?}");
    assert_eq!(status.0["leaderZones"], json!(["a"]));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn read_replicas_answer_session_checks_without_a_vote_and_leave_again() {
    let cluster = Cluster::with(3, &[("cluster.replicas", "1")]).await;
    let alice = cluster.node(1).register("alice").await;
    let leader = cluster.leader_of_the_default_tenant().await;
    for invalid in [json!(-1), json!(1.5), json!("some"), json!(true), json!(65536)] {
        let response = cluster.change(1, json!({ "readReplicas": invalid })).await;
        assert!(response.expect_error(400, "validation_error").text.contains("readReplicas"));
    }
    let set = async |value: &str, copies: usize| {
        let command = Janua::command(["cluster", "read-replicas", value]).against(cluster.node(2));
        command.run().await.expect_success();
        cluster.wait_until_balanced().await;
        let status = cluster.status_from(3).await.expect("a status");
        assert_eq!(status.0["readReplicas"].to_string().trim_matches('"'), value);
        assert_eq!(status.0["shards"][1]["replicas"].as_array().map(Vec::len), Some(copies));
        assert_eq!(status.voters_of(1), BTreeSet::from([leader as u64]));
        assert_eq!(status.0["toleratedFailures"], 0);
    };
    set("all", 3).await;
    for learner in (1..=3).filter(|number| *number != leader).map(|number| cluster.node(number)) {
        let session = alice.log_in().await.at(learner);
        from_replica(learner, async || session.me().await).await.expect_ok(200);
        // The learner misses the logout.
        learner.signal("STOP");
        session.at(cluster.node(leader)).log_out().await;
        learner.signal("CONT");
        session.expect_revoked().await;
    }
    set("1", 2).await;
    set("0", 1).await;
    for node in cluster.nodes() {
        alice.session.at(node).expect_active().await;
    }
}
