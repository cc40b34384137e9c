//! The slug of a tenant in the place of its id.

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::json;

async fn register_in(node: &Node, tenant: &str) -> Response {
    let request = node.api.request(Method::POST, "/auth/register").header("X-Tenant-ID", tenant);
    answer(request.json(&json!({ "email": "ada@example.com", "password": PASSWORD }))).await
}

#[tokio::test]
async fn a_slug_names_its_tenant_in_paths_queries_and_grants() {
    let node = Node::start().await;
    let id = node.create_tenant("acme").await;
    let renamed = json!({ "name": "Acme" });
    let tenant = node.operator(Method::PATCH, "/admin/tenants/acme", Some(renamed)).await;
    assert_eq!(tenant.expect_ok(200).text_of("id"), id);
    for (method, path) in [
        (Method::GET, "/admin/tenants/acme"),
        (Method::GET, "/admin/outbox?tenantId=acme"),
        (Method::POST, "/admin/tenants/acme/signing-keys/rotate"),
        (Method::POST, "/admin/tenants/acme/signing-keys/revoke"),
    ] {
        node.operator(method, path, None).await.expect_ok(200);
    }
    for path in ["/tenants/acme/.well-known/jwks.json", "/ui/sign-in?tenant=acme"] {
        assert_eq!(node.api.get(path).await.status, 200, "{path}");
    }
    let metadata = node.api.get("/tenants/acme/.well-known/openid-configuration").await;
    assert!(metadata.text.contains(&format!("/tenants/{id}\"")), "the issuer contains the id");

    let grants = json!([{ "role": "viewer", "tenantId": "acme" }]);
    let body = json!({ "email": "sam@example.com", "grants": grants });
    let sam = node.operator(Method::POST, "/admin/administrators", Some(body)).await.expect_ok(201);
    assert_eq!(sam.data()["grants"], json!([{ "role": "viewer", "tenantId": id }]));
}

#[tokio::test]
async fn a_slug_in_the_header_agrees_only_with_credentials_of_its_tenant() {
    let node = Node::start().await;
    let body = json!({ "slug": "acme" });
    let acme = node.operator(Method::POST, "/admin/tenants", Some(body)).await.expect_ok(201);
    node.create_tenant("globex").await;
    let token = register_in(&node, "acme").await.expect_ok(201).text_of("session.accessToken");
    let key = acme.text_of("secretKey");
    let get = |path| node.api.request(Method::GET, path);
    for (slug, status) in [("acme", 200), ("globex", 403), ("unknown", 403)] {
        for request in [
            get("/users/me").bearer_auth(&token),
            get("/users/me").bearer_auth(&token).header("X-API-Key", &key),
            get("/auth/oauth/providers").bearer_auth(&token),
            get("/users").header("X-API-Key", &key),
            get("/users").header("X-API-Key", &key).bearer_auth(node.keys().operator),
        ] {
            let response = answer(request.header("X-Tenant-ID", slug)).await;
            assert_eq!(response.status, status, "{slug}: {}", response.text);
        }
    }
}

#[tokio::test]
async fn the_slug_of_a_deleted_tenant_is_unknown_until_another_tenant_takes_it() {
    let node = Node::start().await;
    for _ in 0..2 {
        node.create_tenant("acme").await;
        register_in(&node, "acme").await.expect_ok(201);
        node.operator(Method::DELETE, "/admin/tenants/acme?purge=true", None).await.expect_ok(200);
        let unknown = register_in(&node, "acme").await.expect_error(404, "resource_not_found");
        assert!(
            unknown.text.contains(r#"No tenant has the id or slug \"acme\""#),
            "{}",
            unknown.text
        );
    }
}
