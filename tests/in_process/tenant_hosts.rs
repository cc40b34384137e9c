//! Redirects between the hosts of a tenant.

use http::Request;
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::{TestServer, bearing};

/// Starts a server whose tenant `acme` has the host `a.example`.
async fn start() -> TestServer {
    let server = TestServer::new().await;
    let request = bearing(Request::post("/admin/tenants"), &server.operator);
    assert_eq!(server.send(request, &json!({ "id": "acme", "slug": "acme" })).await.status, 201);
    change(&server, "acme", json!({ "publicUrl": "https://a.example" })).await;
    server
}

async fn change(server: &TestServer, tenant: &str, body: Value) -> Value {
    let request = bearing(Request::patch(format!("/admin/tenants/{tenant}")), &server.operator);
    let response = server.send(request, &body).await;
    assert_eq!(response.status, 200, "{response:?}");
    response.json()["data"].take()
}

async fn visit(server: &TestServer, host: &str, path: &str) -> TestResponse {
    send(&server.app, Request::get(path).header("host", host), "").await
}

#[tokio::test]
async fn a_proxy_that_replaces_the_host_leads_to_a_page_with_the_cause() {
    let (server, first) = (start().await, "/ui/sign-in?tenant=acme");
    let mut path = first.to_owned();
    for _ in 0..4 {
        let redirect = visit(&server, "127.0.0.1:3000", &path).await;
        path = redirect.header("location").strip_prefix("https://a.example").unwrap().into();
    }
    let page = visit(&server, "127.0.0.1:3000", &path).await;
    assert_eq!(page.status, 421);
    assert!(String::from_utf8_lossy(&page.body).contains("replaces the Host header"));

    // A visitor who only repeats a link still arrives.
    assert_eq!(visit(&server, "127.0.0.1:3000", first).await.status, 302);
    assert_eq!(visit(&server, "a.example", &path).await.status, 200);
}
