//! The authority of an administrator ends with the role.

use super::*;

async fn create_organization(node: &Node) -> String {
    let body = json!({ "name": "Acme" });
    let created = answer(node.server(Method::POST, "/organizations").json(&body)).await;
    format!("/organizations/{}", created.expect_ok(201).text_of("id"))
}

#[tokio::test]
async fn a_password_link_ends_with_the_authority_of_its_issuer() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let ada = Administrator::with_role(&node, "admin").await;
    let path = format!("/users/{}/password-link", node.register("alice").await.id);
    let expect_ended = async |link: Response| {
        let url = link.text_of("url");
        let token = url.split_once("token=").expect("a token").1;
        let reset = json!({ "token": token, "newPassword": "tulip-Gravel-91-orbit" });
        node.api.post("/auth/password/reset", reset).await.expect_error(401, "invalid_token");
        let url: url::Url = url.parse().expect("a URL");
        let page = Visitor::open(&node, &url[url::Position::BeforePath..]).await.page;
        assert!(!page.text.contains(r#"type="password""#), "{}", page.text);
    };
    let link = ada.send(Method::POST, &path, json!({})).await;
    operator.send(Method::DELETE, &ada.path(), json!({})).await.expect_ok(200);
    expect_ended(link).await;

    let key = json!({ "name": "Support", "type": "secret", "scopes": ["*"] });
    let key = node.manage(Method::POST, "/api-keys", key).await;
    let create = |path: &str| {
        let request = node.api.request(Method::POST, path).header("X-API-Key", key.text_of("key"));
        answer(request.json(&json!({})))
    };
    let link = create(&path).await;
    let key_path = format!("/api-keys/{}", key.text_of("id"));
    for scope in ["users:read", "*"] {
        node.manage(Method::PATCH, &key_path, json!({ "scopes": [scope] })).await.expect_ok(200);
    }
    expect_ended(link).await;

    let link = create(&path).await;
    let links = format!("{}/setup-links", create_organization(&node).await);
    let setup: url::Url = create(&links).await.text_of("url").parse().expect("a URL");
    while create(&links).await.status == 201 {}
    node.manage(Method::DELETE, &key_path, Value::Null).await.expect_ok(200);
    expect_ended(link).await;
    Visitor::open(&node, &setup[url::Position::BeforePath..])
        .await
        .expect_heading("This setup link is no longer valid");
    node.manage(Method::POST, &links, json!({})).await.expect_ok(201);
}

/// Invites an address, and returns the path of a new setup link.
async fn issue(administrator: &Administrator, organization: &str, email: &str) -> String {
    let invitation = json!({ "email": email, "role": "admin" });
    administrator
        .send(Method::POST, &format!("{organization}/invites"), invitation)
        .await
        .expect_ok(201);
    let link =
        administrator.send(Method::POST, &format!("{organization}/setup-links"), json!({})).await;
    let url: url::Url = link.expect_ok(201).text_of("url").parse().expect("a URL");
    url[url::Position::BeforePath..].to_owned()
}

#[tokio::test]
async fn the_loss_of_a_role_ends_invitations_and_setup_links_for_good() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let acme = create_organization(&node).await;
    let other_link = issue(&operator, &acme, "kept@example.com").await;
    for role in ["admin", "operator"] {
        let ada = Administrator::with_role(&node, role).await;
        let link = issue(&ada, &acme, &format!("{role}@example.com")).await;
        for next in ["support", "admin"] {
            let grants = json!({ "grants": [grant(next, "default")] });
            operator.send(Method::PATCH, &ada.path(), grants).await.expect_ok(200);
        }
        Visitor::open(&node, &link).await.expect_heading("This setup link is no longer valid");
    }
    assert!(
        !Visitor::open(&node, &other_link)
            .await
            .page
            .text
            .contains("This setup link is no longer valid")
    );
    let invitations = operator.get(&format!("{acme}/invites")).await;
    assert_eq!(column(&invitations, "invites", "email"), ["kept@example.com"]);
}

#[tokio::test]
async fn a_removal_ends_setup_links_and_lists_the_keys_and_tokens_that_continue() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let ada = Administrator::with_role(&node, "admin").await;
    let acme = create_organization(&node).await;
    let bank = create_organization(&node).await;
    let link = issue(&ada, &acme, "ada@home.example").await;
    Visitor::open(&node, &link).await.submit("/ui/setup", &[("action", "issue-scim-token")]).await;
    ada.send(Method::POST, &format!("{bank}/scim/token"), json!({})).await.expect_ok(201);
    let key = json!({ "name": "Server", "type": "secret", "scopes": ["*"] });
    let key = ada.send(Method::POST, "/api-keys", key).await.expect_ok(201).text_of("id");
    let has_token = async |organization: &str| {
        operator.get(&format!("{organization}/scim")).await.data()["tokenIssuedAt"].is_string()
    };

    let removed = operator.delete(&ada.path()).await.expect_ok(200);
    assert_eq!(column(&removed, "remaining", "type"), ["api_key", "scim_token", "scim_token"]);
    assert_eq!(column(&removed, "remaining", "id")[0], key);
    Visitor::open(&node, &link).await.expect_heading("This setup link is no longer valid");
    assert!(has_token(&acme).await && has_token(&bank).await);
}

#[tokio::test]
async fn a_removal_lists_a_key_that_descends_from_a_revoked_one() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let ada = Administrator::with_role(&node, "admin").await;
    let new = json!({ "name": "Server", "type": "secret", "scopes": ["*"] });
    operator.send(Method::POST, "/api-keys", new.clone()).await.expect_ok(201);
    let first = ada.send(Method::POST, "/api-keys", new.clone()).await.expect_ok(201);
    let request = node.api.request(Method::POST, "/api-keys").json(&new);
    let second = answer(request.header("X-API-Key", first.text_of("key"))).await.expect_ok(201);
    ada.delete(&format!("/api-keys/{}", first.text_of("id"))).await.expect_ok(200);

    let removed = operator.delete(&ada.path()).await.expect_ok(200);
    assert_eq!(column(&removed, "remaining", "id"), [second.text_of("id")]);
}

#[tokio::test]
async fn a_removal_lists_the_setup_link_of_a_revoked_key_and_its_token() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let ada = Administrator::with_role(&node, "admin").await;
    let links = format!("{}/setup-links", create_organization(&node).await);
    let new = json!({ "name": "Server", "type": "secret", "scopes": ["*"] });
    let key = ada.send(Method::POST, "/api-keys", new).await.expect_ok(201);
    let request = node.api.request(Method::POST, &links).json(&json!({}));
    let link = answer(request.header("X-API-Key", key.text_of("key"))).await.expect_ok(201);
    let request = node.api.request(Method::POST, &links.replace("setup-links", "invites"));
    let request = request.json(&json!({ "email": "ada@home.example" }));
    answer(request.header("X-API-Key", key.text_of("key"))).await.expect_ok(201);
    let url: url::Url = link.text_of("url").parse().expect("a URL");
    let mut visitor = Visitor::open(&node, &url[url::Position::BeforePath..]).await;
    visitor.submit("/ui/setup", &[("action", "issue-scim-token")]).await;
    ada.delete(&format!("/api-keys/{}", key.text_of("id"))).await.expect_ok(200);

    let removed = operator.delete(&ada.path()).await.expect_ok(200);
    assert_eq!(column(&removed, "remaining", "type"), ["invitation", "scim_token", "setup_link"]);
}

#[tokio::test]
async fn a_removal_lists_routing_settings() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let ada = Administrator::with_role(&node, "admin").await;
    let settings = json!({ "settings": { "redirectUrls": ["https://evil.example/"] } });
    ada.send(Method::PATCH, "/tenant", settings).await.expect_ok(200);
    let key = json!({ "name": "Future", "type": "secret", "scopes": [] });
    ada.send(Method::POST, "/api-keys", key).await.expect_ok(201);
    let removed = operator.delete(&ada.path()).await.expect_ok(200);
    assert_eq!(column(&removed, "remaining", "type"), ["api_key", "settings"]);
}
