//! No request of the API reaches the tenant `console` as a tenant.

use super::*;

#[tokio::test]
async fn the_tenant_of_the_console_does_not_exist_for_the_api() {
    let node = Node::start().await;
    let ada = Administrator::with_role(&node, "operator").await;
    let account = json!({ "email": ada.email, "password": PASSWORD });
    for (path, body) in [
        ("/auth/login", account.clone()),
        ("/auth/register", account),
        ("/auth/password/forgot", json!({ "email": ada.email })),
        ("/auth/magic-link/send", json!({ "email": ada.email })),
    ] {
        let request = node.api.request(Method::POST, path).json(&body);
        let refused = answer(request.header("X-Tenant-ID", "console")).await;
        refused.expect_error(404, "resource_not_found");
    }
    for path in ["/users", "/api-keys", "/tenant"] {
        get_in(&ada, "console", path).await.expect_error(404, "resource_not_found");
        let request = node.api.request(Method::GET, path).bearer_auth(node.keys().operator);
        answer(request.header("X-Tenant-ID", "console")).await.expect_http(404);
    }
    for method in [Method::GET, Method::DELETE] {
        node.operator(method, "/admin/tenants/console", None).await.expect_http(404);
    }
    node.api.get("/ui/sign-in?tenant=console").await.expect_http(404);
    let tenants = ada.get("/admin/tenants").await.expect_ok(200);
    assert_eq!(column(&tenants, "tenants", "id"), ["default"]);
    let body = json!({ "name": "Console", "slug": "console" });
    ada.send(Method::POST, "/admin/tenants", body).await.expect_http(409);
}

#[tokio::test]
async fn credentials_of_the_console_and_of_tenants_do_not_mix() {
    let node = Node::start().await;
    let mut ada = Administrator::with_role(&node, "operator").await;
    node.api.login(&ada.email, PASSWORD).await.expect_error(401, "invalid_credentials");

    let mut visitor = Visitor::open(&node, "/console/sign-in").await;
    let fields = [("email", ada.email.as_str()), ("password", PASSWORD)];
    visitor.submit("/console/sign-in", &fields).await;
    let field = visitor.page.text.split_once(r#"name="firstFactor" value=""#).expect("a token").1;
    let token = field.split('"').next().expect("a token");
    assert_eq!(node.api.send_code(token, &ada.app.code().await).await.status, 401);

    let alice = node.register("alice").await;
    let mut visitor = Visitor::open(&node, "/console/sign-in").await;
    let fields = [("email", alice.email.as_str()), ("password", PASSWORD)];
    visitor.submit("/console/sign-in", &fields).await;
    assert_eq!(visitor.page.status, 401, "{}", visitor.page.text);
    for credential in [node.keys().operator, node.keys().secret, alice.session.access_token] {
        ada.cookie = credential;
        ada.me().await.expect_error(401, "invalid_token");
    }
}
