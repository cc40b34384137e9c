//! The configuration document in a cluster: files at the start, and the loss of a leader.

use std::sync::atomic::{AtomicU64, Ordering};

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::{Node, answer, send};
use janua_tests::wait;
use reqwest::{Method, RequestBuilder};
use serde_json::{Map, Value, json};

const GROUPS: usize = 20;

/// Returns a document in which the settings and all groups show the revision.
fn document(tenant: &str, revision: u64) -> Value {
    let group = |n| (format!("group-{n}"), json!({ "description": revision.to_string() }));
    let groups: Map<String, Value> = (0..GROUPS).map(group).collect();
    let settings = json!({ "tokens": { "accessTtl": 600 + revision } });
    json!({ "tenant": tenant, "revision": revision, "settings": settings, "groups": groups })
}

fn request(node: &Node, method: Method, tenant: &str) -> RequestBuilder {
    let request = node.api.request(method, "/tenant/configuration");
    request.bearer_auth(OPERATOR_TOKEN).header("X-Tenant-ID", tenant)
}

/// Returns the revision at a node, and asserts that all of it is applied.
async fn revision_at(node: &Node, tenant: &str) -> u64 {
    let export = wait::until("the tenant has a leader", async || {
        send(request(node, Method::GET, tenant)).await.ok().filter(|one| one.status != 503)
    });
    let export = export.await.expect_http(200).data().clone();
    let revision = export["settings"]["tokens"]["accessTtl"].as_u64().expect("seconds") - 600;
    let groups = export["groups"].as_object().expect("groups").values();
    let described: Vec<_> = groups.map(|group| group["description"].clone()).collect();
    assert_eq!(described, vec![json!(revision.to_string()); GROUPS]);
    revision
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn three_nodes_with_files_of_two_revisions_end_with_the_newer_one() {
    let started = AtomicU64::new(0);
    let setup = move || {
        let setup = Node::prepare();
        let revision = 1 + started.fetch_add(1, Ordering::Relaxed) % 2;
        let file = setup.directory.path().join("acme.json");
        std::fs::write(&file, document("acme", revision).to_string()).unwrap();
        setup.with("bootstrap.configuration", file.display())
    };
    let cluster = Cluster::with_setup(3, 2, Box::new(setup)).await;
    cluster.node(1).restart().await;
    for (node, result) in cluster.nodes().iter().zip(["ignored", "applied", "ignored"]) {
        let line = format!("bootstrap.configuration is {result}");
        wait::until(&line, async || node.log.text().contains(&line).then_some(())).await;
        assert_eq!(revision_at(node, "acme").await, 2);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_leader_that_is_killed_during_an_apply_leaves_the_old_or_the_new_configuration() {
    let cluster = Cluster::of(3).await;
    let number = cluster.leader_of_the_default_tenant().await;
    let leader = cluster.node(number);
    let acknowledged = AtomicU64::new(0);
    let applying = async {
        loop {
            let next = acknowledged.load(Ordering::Relaxed) + 1;
            let apply = request(leader, Method::PUT, "default").json(&document("default", next));
            let Ok(response) = send(apply).await else { return next };
            if response.status != 503 {
                response.expect_http(200);
                acknowledged.store(next, Ordering::Relaxed);
            }
        }
    };
    let killing = async {
        let is_busy = async || (acknowledged.load(Ordering::Relaxed) > 2).then_some(());
        wait::until("documents are applied without a pause", is_busy).await;
        leader.kill_9();
    };
    let (interrupted, ()) = tokio::join!(applying, killing);
    let revision = revision_at(cluster.other_than(&[number]), "default").await;
    assert!([interrupted - 1, interrupted].contains(&revision), "{revision} of {interrupted}");
    leader.restart().await;
    assert_eq!(revision_at(leader, "default").await, revision);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_given_key_works_and_ends_whichever_node_leads_its_tenant() {
    let cluster = Cluster::with_setup(3, 4, Box::new(Node::prepare)).await;
    cluster.wait_until_balanced().await;
    for number in 0..4 {
        let node = cluster.node(1);
        let tenant = node.create_tenant(&format!("tenant-{number}")).await;
        let key = format!("jsk_{}", format!("k{number}").repeat(32));
        let keys = json!({ "ci": { "type": "secret", "scopes": ["users:read"], "key": key } });
        let apply = async |keys: &Value| {
            let put = node.api.request(Method::PUT, "/tenant/configuration?allowDelete=true");
            let put = put.bearer_auth(OPERATOR_TOKEN).header("X-Tenant-ID", &tenant);
            answer(put.json(&json!({ "apiKeys": keys }))).await.expect_http(200);
        };
        let expect_at_all_nodes = async |status| {
            for Node { api, .. } in cluster.nodes() {
                let list = api.request(Method::GET, "/users").header("X-API-Key", &key);
                answer(list).await.expect_http(status);
            }
        };
        apply(&keys).await;
        expect_at_all_nodes(200).await;
        apply(&json!({})).await;
        expect_at_all_nodes(401).await;
    }
}
