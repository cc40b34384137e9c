//! Administrators on all nodes of a cluster.

use janua_tests::administrators::Administrator;
use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_revoked_role_or_session_fails_on_every_node_at_once() {
    let cluster = Cluster::of(4).await;
    let status = cluster.status().await.expect("a status");
    let has_replica =
        |number| status.id_of(number).is_some_and(|id| status.voters_of(0).contains(&id));
    let home =
        cluster.node((1..=4).find(|number| !has_replica(*number)).expect("a node without shard 0"));
    let first = cluster.node(1);
    let mut tenants = vec!["default".to_owned()];
    for slug in ["second", "third", "fourth"] {
        tenants.push(first.create_tenant(slug).await);
    }
    let grants = |role| {
        json!(Vec::from_iter(tenants.iter().map(|id| json!({ "role": role, "tenantId": id }))))
    };

    let ada = Administrator::create(home, grants("admin")).await;
    let expect_everywhere = async |method: Method, status: u16| {
        for (index, node) in cluster.nodes().iter().enumerate() {
            for tenant in &tenants {
                let mut request = ada.authorize(node.api.request(method.clone(), "/users"));
                if method == Method::POST {
                    let email = format!("user-{index}@example.com");
                    request = request.json(&json!({ "email": email }));
                }
                answer(request.header("X-Tenant-ID", tenant)).await.expect_http(status);
            }
        }
    };
    expect_everywhere(Method::POST, 201).await;

    let demotion = json!({ "grants": grants("viewer") });
    home.operator(Method::PATCH, &ada.path(), Some(demotion)).await.expect_ok(200);
    expect_everywhere(Method::POST, 403).await;
    expect_everywhere(Method::GET, 200).await;

    ada.delete("/admin/me/session").await.expect_ok(200);
    expect_everywhere(Method::GET, 401).await;
}
