//! The host of a tenant on several nodes.

use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn every_node_follows_a_change_of_a_host_at_once() {
    let cluster = Cluster::of(3).await;
    let first = &cluster.nodes()[0];
    for id in ["acme", "globex"] {
        let tenant = json!({ "id": id, "slug": id });
        first.operator(Method::POST, "/admin/tenants", Some(tenant)).await.expect_ok(201);
        let base = first.give_domain(id).await.base();
        for node in cluster.nodes() {
            let get =
                |path: &str| node.api.request(Method::GET, path).header("Host", "acme.localhost");
            let discovery = answer(get("/.well-known/webfinger?resource=acct:a@example.com")).await;
            assert_eq!(discovery.body["links"][0]["href"], format!("{base}/tenants/{id}"));
            answer(get("/ui/sign-in")).await.expect_http(200);
            answer(get("/metrics").header("Origin", "https://a.example")).await.expect_http(404);
            let start = format!("/auth/oauth/google?tenant_id={id}");
            assert_eq!(node.api.get(&start).await.header("location"), format!("{base}{start}"));
        }
        let path = format!("/admin/tenants/{id}");
        let removal = json!({ "publicUrl": null });
        first.operator(Method::PATCH, &path, Some(removal)).await.expect_ok(200);
    }
}
