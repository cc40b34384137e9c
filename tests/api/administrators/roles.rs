//! Grants of administrators, and the permissions that only servers and administrators have.

use super::*;

#[tokio::test]
async fn an_administrator_sees_only_the_granted_tenants() {
    let node = Node::start().await;
    let acme = node.create_tenant("acme").await;
    let other = node.create_tenant("other").await;
    let ada = Administrator::create(&node, json!([grant("viewer", &acme)])).await;
    let tenants = ada.get("/admin/tenants").await.expect_ok(200);
    assert_eq!(column(&tenants, "tenants", "id"), [acme.as_str()]);
    get_in(&ada, &acme, "/users").await.expect_ok(200);
    for tenant in [other.as_str(), "default", "ten_missing"] {
        get_in(&ada, tenant, "/users").await.expect_error(404, "resource_not_found");
        ada.get(&format!("/admin/tenants/{tenant}")).await.expect_error(404, "resource_not_found");
    }
    ada.get(&format!("/admin/tenants/{acme}")).await.expect_error(403, "insufficient_permissions");
    ada.get("/users").await.expect_error(404, "resource_not_found");

    node.operator(Method::DELETE, &format!("/admin/tenants/{acme}?purge=true"), None).await;
    assert_eq!(ada.me().await.expect_ok(200).data()["grants"], json!([]));
    assert_eq!(ada.get("/admin/tenants").await.expect_ok(200).data()["tenants"], json!([]));
}

#[tokio::test]
async fn nobody_grants_more_than_they_hold() {
    let node = Node::start().await;
    let acme = node.create_tenant("acme").await;
    let other = node.create_tenant("other").await;
    let grants = json!([grant("admin", "default"), grant("viewer", &acme)]);
    let admin = Administrator::create(&node, grants).await;
    for (wanted, status) in [
        (json!({ "role": "operator" }), 403),
        (grant("admin", &acme), 403),
        (grant("viewer", &other), 404),
    ] {
        let change = json!({ "grants": [wanted] });
        admin.send(Method::PATCH, &admin.path(), change).await.expect_http(status);
        let invitation = json!({ "email": "eve@example.com", "grants": [wanted] });
        admin.send(Method::POST, ADMINISTRATORS, invitation).await.expect_http(status);
    }
}

#[tokio::test]
async fn an_admin_manages_only_the_grants_of_the_own_tenant() {
    let node = Node::start().await;
    let acme = node.create_tenant("acme").await;
    let operator = Administrator::with_role(&node, "operator").await;
    let admin = Administrator::with_role(&node, "admin").await;
    let grants = json!([grant("support", "default"), grant("admin", &acme)]);
    let sam = Administrator::create(&node, grants).await;

    let listed = admin.get(ADMINISTRATORS).await.expect_ok(200);
    assert_eq!(column(&listed, "administrators", "id").len(), 2);
    assert!(!listed.text.contains(&acme) && !listed.text.contains(&operator.id), "{}", listed.text);
    admin.delete(&operator.path()).await.expect_error(404, "resource_not_found");

    admin.delete(&sam.path()).await.expect_ok(200);
    sam.get("/users").await.expect_error(404, "resource_not_found");
    get_in(&sam, &acme, "/users").await.expect_ok(200);
    operator.delete(&sam.path()).await.expect_ok(200);
    assert_eq!(sam.me().await.status, 401);

    let vic = Administrator::with_role(&node, "viewer").await;
    admin.send(Method::PATCH, &vic.path(), json!({ "grants": [] })).await.expect_ok(200);
    assert_eq!(vic.me().await.status, 401, "the account ends with its last grant");
}

#[tokio::test]
async fn the_last_operator_remains() {
    let node = Node::start().await;
    let ada = Administrator::with_role(&node, "operator").await;
    let invitation = json!({ "email": "later@example.com", "grants": [{ "role": "operator" }] });
    ada.send(Method::POST, ADMINISTRATORS, invitation).await.expect_ok(201);
    let demotion = json!({ "grants": [grant("admin", "default")] });
    ada.send(Method::PATCH, &ada.path(), demotion.clone()).await.expect_error(409, "last_owner");
    node.operator(Method::DELETE, &ada.path(), None).await.expect_error(409, "last_owner");

    Administrator::with_role(&node, "operator").await;
    ada.send(Method::PATCH, &ada.path(), demotion).await.expect_ok(200);
    ada.get("/admin/cluster").await.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn support_helps_a_user_but_sets_neither_password_nor_address() {
    let node = Node::start().await;
    let sam = Administrator::with_role(&node, "support").await;
    let alice = node.register("alice").await;
    let user = format!("/users/{}", alice.id);
    for change in [json!({ "password": "A-second-river-41" }), json!({ "email": "a@evil.example" })]
    {
        let refused = sam.send(Method::PATCH, &user, change).await;
        refused.expect_error(403, "insufficient_permissions");
    }
    let session = format!("{user}/sessions/{}", alice.session.id().await);
    sam.delete(&session).await.expect_ok(200);
    alice.session.expect_revoked().await;
}

#[tokio::test]
async fn a_key_that_writes_users_also_supports_them() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    for (scope, status) in [("users:read", 403), ("users:support", 200), ("users:write", 200)] {
        let body = json!({ "name": scope, "type": "secret", "scopes": [scope] });
        let key = answer(node.server(Method::POST, "/api-keys").json(&body)).await.expect_ok(201);
        let session = alice.log_in().await.id().await;
        let path = format!("/users/{}/sessions/{session}", alice.id);
        let request = node.api.request(Method::DELETE, &path);
        answer(request.header("X-API-Key", key.text_of("key"))).await.expect_http(status);
    }
}

#[tokio::test]
async fn roles_of_organizations_cannot_have_the_permissions_of_servers() {
    let node = Node::start().await;
    let acme = node.register("alice").await.session.creates_organization("acme").await;
    for name in ["users:support", "tenant:read", "tenant:write"] {
        let role = json!({ "name": "helper", "permissions": [name] });
        let granted = node.server_within(&acme, Method::POST, "/roles", role).await;
        assert!(granted.status == 400 && granted.text.contains("permissions"), "{}", granted.text);
        let permission = json!({ "id": name, "name": "Mine" });
        let defined = answer(node.server(Method::POST, "/permissions").json(&permission)).await;
        assert_eq!(defined.status, 409, "{}", defined.text);
    }
}
