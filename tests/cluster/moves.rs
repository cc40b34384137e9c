//! Tenants that move between shards, or are suspended, while clients use every node.

use std::time::Duration;

use janua_tests::clients::Clients;
use janua_tests::cluster::{Cluster, Status};
use janua_tests::command::{Backup, Janua};
use janua_tests::node::Api;
use janua_tests::restored_tenant::{Customer, expect_valid_audit_log};
use janua_tests::users::{PASSWORD, User};
use janua_tests::workload::Workload;
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::{Value, json};

const TENANT: &str = "/admin/tenants/default";

async fn tenant(node: &Node) -> Value {
    node.operator(Method::GET, TENANT, None).await.data().clone()
}

async fn start_move(node: &Node, shard: u64) -> janua_tests::Response {
    node.operator(Method::POST, &format!("{TENANT}/move"), Some(json!({ "shard": shard }))).await
}

async fn wait_until_in(node: &Node, shard: u64) {
    wait::until("the tenant has moved", async || {
        (tenant(node).await["shard"] == shard).then_some(())
    })
    .await;
}

async fn import_users(node: &Node, count: usize) {
    let lines = (0..count).map(|number| {
        json!({ "email": format!("imported-{number}@example.com") }).to_string() + "\n"
    });
    let request =
        node.server(Method::POST, "/users/import").header("Content-Type", "application/x-ndjson");
    janua_tests::node::answer(request.body(String::from_iter(lines))).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_tenant_moves_through_all_shards_without_a_failed_request() {
    let cluster = Cluster::of(4).await;
    let nodes: Vec<Api> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
    import_users(cluster.node(1), 500).await;
    let clients = Clients::of(cluster.nodes(), 3).await;
    let work = Workload::start(&nodes, 1, 2).await;
    for (number, shard) in [(1, 2), (2, 3), (4, 1), (3, 2)] {
        cluster.move_default_tenant(number, shard).await;
    }
    clients.finish().await;
    work.finish().await.verify(&nodes).await;
    for node in cluster.nodes() {
        node.restart().await;
        assert_eq!(tenant(node).await["shard"], 2);
        let verified =
            janua_tests::node::answer(cluster.node(1).server(Method::GET, "/audit/verify")).await;
        assert_eq!(verified.expect_ok(200).data()["valid"], true);
    }
    let status = cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
    assert_eq!([1, 2].map(|shard| status.0["shards"][shard]["tenants"].clone()), [0, 1]);
    wait::until("the former shards have erased their copies", async || {
        let logs = String::from_iter(cluster.nodes().iter().map(|node| node.log.text()));
        (logs.matches("a former copy of a tenant is erased").count() >= 2).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_move_ends_although_a_leader_is_killed_at_each_step() {
    let cluster = Cluster::of(3).await;
    let nodes: Vec<Api> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
    import_users(cluster.node(1), 200).await;
    let work = Workload::start(&nodes, 2, 1).await;
    let mut from = 1;
    let mut to = 2;
    for step in ["is being copied", "is frozen", "is handed over"] {
        for victim in 0..3 {
            let status = cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
            // Each node has the id of its number.
            let leader = |shard| status.leader_of(shard).unwrap() as usize;
            let victim = leader([from, to, 0][victim]);
            let count = || {
                cluster
                    .nodes()
                    .iter()
                    .map(|node| node.log.text().matches(step).count())
                    .sum::<usize>()
            };
            let before = count();
            let other = cluster.other_than(&[victim]);
            let kill = async {
                wait::until(step, async || (count() > before).then_some(())).await;
                cluster.node(victim).kill_9();
            };
            tokio::join!(start_move(other, to), kill).0.expect_ok(202);
            wait_until_in(other, to).await;
            cluster.node(victim).restart().await;
            (from, to) = (to, from);
        }
    }
    work.finish().await.verify(&nodes).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_move_waits_for_the_quorum_of_its_target_and_can_be_cancelled() {
    let cluster = Cluster::of(4).await;
    let alice = cluster.node(1).register("alice").await;
    let status = cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
    let voters = status.voters_of(1);
    let others = status.voters_of(2);
    let outsider = *others.difference(&voters).next().unwrap();
    let lost = [outsider, *others.intersection(&voters).next().unwrap()].map(|id| id as usize);
    lost.iter().for_each(|number| cluster.node(*number).kill_9());
    let node = cluster.other_than(&lost);
    alice.session.at(node).wait_until_accepted().await;
    assert_eq!(start_move(node, 2).await.expect_ok(202).data()["movingTo"], 2);
    start_move(node, 3).await.expect_error(409, "move_in_progress");
    tokio::time::timeout(Duration::from_secs(5), node.register("bob"))
        .await
        .expect("the tenant serves");
    assert_eq!(start_move(node, 1).await.expect_ok(202).data()["movingTo"], Value::Null);
    start_move(node, 2).await.expect_ok(202);
    tokio::join!(cluster.node(lost[0]).restart(), cluster.node(lost[1]).restart());
    wait_until_in(node, 2).await;
    alice.session.at(node).expect_active().await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_moved_tenant_is_there_once_after_a_recovery_and_after_a_restore() {
    let cluster = Cluster::of(3).await;
    let first = cluster.node(1);
    let third = cluster.node(3);
    let alice = first.register("alice").await;
    cluster.status_when(1, "the cluster is healthy", Status::is_healthy).await;
    cluster.move_default_tenant(1, 3).await;
    let bob = third.register("bob").await;
    let backup = Backup::of(third, third.directory()).await;
    first.kill_9();
    cluster.node(2).kill_9();
    cluster.recover(3, &[1, 2]).run().await.expect_success();

    let setup = Node::prepare().with("bootstrap.operator_token", third.keys().operator);
    let setup = setup.with("cluster.shards", cluster.shards());
    backup.restore(&setup.data_dir()).run().await.expect_success();
    for node in [third, &setup.start().await] {
        for user in [&alice, &bob] {
            node.api.login(&user.email, &user.password).await.expect_ok(200);
        }
        assert_eq!(tenant(node).await["shard"], 3);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_suspension_is_true_on_every_node_and_the_load_of_all_nodes_is_summed() {
    let cluster = Cluster::of(4).await;
    let alice = cluster.node(1).register("alice").await;
    for (command, status) in [("reactivate", 200), ("suspend", 403), ("reactivate", 200)] {
        Janua::command(["tenant", command, "default"])
            .against(cluster.node(2))
            .run()
            .await
            .expect_success();
        for node in cluster.nodes().iter().cycle().take(20) {
            alice.session.at(node).me().await.expect_http(status);
        }
    }
    let rate = tenant(cluster.node(4)).await["requestsPerSecond"].as_f64().unwrap();
    assert!((1.0..1.2).contains(&rate), "{rate}");
    for node in cluster.nodes() {
        node.log.wait_for("tenant=\"default\"").await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn every_node_backs_up_and_restores_a_tenant_while_the_others_serve() {
    let cluster = Cluster::of(4).await;
    let nodes: Vec<Api> = cluster.nodes().iter().map(|node| node.api.clone()).collect();
    cluster.node(1).create_tenant("acme").await;
    let mut customer = Customer::of(&nodes[0].for_tenant("acme")).await;
    let work = Workload::start(&nodes, 1, 2).await;
    for (number, node) in cluster.nodes().iter().enumerate() {
        let backup = Backup::of_tenant(node, "acme").await;
        let late = User::register(node.api.for_tenant("acme"), "late").await;
        if number % 2 == 0 {
            node.operator(Method::DELETE, "/admin/tenants/acme?purge=true", None)
                .await
                .expect_ok(200);
        }
        backup.restore_tenant(node, "acme").and("--replace").run().await.expect_success();
        for api in &nodes {
            api.me(&late.session.access_token).await.expect_http(401);
            api.for_tenant("acme").login(&customer.user.email, PASSWORD).await.expect_ok(200);
        }
    }
    customer.expect_logins(&nodes[3].for_tenant("acme")).await;
    expect_valid_audit_log(cluster.node(2), "acme").await;
    work.finish().await.verify(&nodes).await;
}
