//! The authority of an administrator ends with the age of the login, and with the role.

use super::*;

async fn create_organization(node: &Node) -> String {
    let body = json!({ "name": "Acme" });
    let created = answer(node.server(Method::POST, "/organizations").json(&body)).await;
    format!("/organizations/{}", created.expect_ok(201).text_of("id"))
}

#[tokio::test]
async fn an_old_login_deletes_nothing_by_a_bulk_request() {
    let node = Node::with("console.fresh", "1ms").start().await;
    let ada = Administrator::with_role(&node, "admin").await;
    let group =
        json!({ "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"], "displayName": "IT" });
    let group = ada.send(Method::POST, "/scim/v2/Groups", group).await;
    let group: Value = serde_json::from_str(&group.text).unwrap();
    let user = format!("/Users/{}", node.register("alice").await.id);
    for path in [user, format!("/Groups/{}", group["id"].as_str().unwrap())] {
        let bulk = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:BulkRequest"],
            "Operations": [{ "method": "DELETE", "path": path }],
        });
        let refused = ada.send(Method::POST, "/scim/v2/Bulk", bulk).await;
        assert!(refused.text.contains("recent login"), "{}", refused.text);
        assert_eq!(ada.get(&format!("/scim/v2{path}")).await.status, 200);
    }
}

#[tokio::test]
async fn an_old_login_changes_no_group_and_verifies_no_address() {
    let node = Node::with("console.fresh", "1ms").start().await;
    let ada = Administrator::with_role(&node, "admin").await;
    let (alice, bob) = (node.register_verified("alice").await.id, node.register("bob").await.id);
    let group = |name: &str| json!({ "displayName": name, "members": [{ "value": alice }] });
    let created = answer(node.server(Method::POST, "/scim/v2/Groups").json(&group("IT"))).await;
    let id = created.body["id"].as_str().unwrap();
    let removal = json!({ "Operations": [{ "op": "remove", "path": "members" }] });
    let verified = json!({ "email": "cfo@example.com", "emailVerified": true });
    for (method, path, body) in [
        (Method::POST, "/scim/v2/Groups".into(), group("Finance")),
        (Method::PATCH, format!("/scim/v2/Groups/{id}"), removal),
        (Method::PATCH, format!("/groups/{id}"), json!({ "name": "admins" })),
        (Method::PUT, format!("/groups/{id}/members/{bob}"), json!({})),
        (Method::PATCH, format!("/users/{alice}"), json!({ "emailVerified": false })),
        (Method::PATCH, format!("/users/{bob}"), json!({ "emailVerified": true })),
        (Method::POST, "/users".into(), verified),
        (
            Method::POST,
            "/scim/v2/Users".into(),
            json!({ "userName": "a@example.com", "externalId": "2" }),
        ),
        (Method::POST, "/organizations".into(), json!({ "name": "Rich", "plan": "enterprise" })),
        (Method::POST, "/users".into(), json!({ "email": "eve@example.com", "externalId": "1" })),
        (Method::PATCH, format!("/users/{bob}"), json!({ "appMetadata": { "role": "admin" } })),
        (Method::POST, "/organizations".into(), json!({ "name": "Evil", "features": ["sso"] })),
    ] {
        let refused = ada.send(method, &path, body).await;
        assert!(refused.text.contains("recent login"), "{path}: {}", refused.text);
    }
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
        .expect_heading("This link has ended");
    node.manage(Method::POST, &links, json!({})).await.expect_ok(201);
}

#[tokio::test]
async fn an_old_login_tightens_the_rules_of_an_organization_and_weakens_none() {
    let node = Node::with("console.fresh", "1ms").start().await;
    let ada = Administrator::with_role(&node, "admin").await;
    let acme = create_organization(&node).await;
    for (rule, strict, weak) in [
        ("mfaRequired", json!(true), json!(false)),
        ("ssoRequired", json!(true), json!(false)),
        ("sessionTimeout", json!(3600), json!(7200)),
        ("sessionTimeout", json!(3600), json!(null)),
        ("allowedDomains", json!(["acme.example"]), json!([])),
        ("allowedIpRanges", json!(["10.0.0.0/8"]), json!(["10.0.0.0/8", "192.0.2.0/24"])),
    ] {
        let set =
            |value: Value| ada.send(Method::PATCH, &acme, json!({ "settings": { rule: value } }));
        set(strict).await.expect_ok(200);
        set(weak).await.expect_error(403, "reauthentication_required");
    }
}

#[tokio::test]
async fn an_old_login_hands_over_no_account_and_no_organization() {
    let node = Node::with("console.fresh", "1ms").start().await;
    let ada = Administrator::with_role(&node, "admin").await;
    let acme = create_organization(&node).await;
    let id = node.register("alice").await.id.to_string();
    let (user, members) = (format!("/users/{id}"), format!("{acme}/members"));
    ada.send(Method::PATCH, &user, json!({ "firstName": "Alicia" })).await.expect_ok(200);
    ada.send(Method::POST, &members, json!({ "userId": id })).await.expect_ok(201);
    for change in
        [json!({ "password": "tulip-Gravel-91-orbit" }), json!({ "email": "eve@example.com" })]
    {
        ada.send(Method::PATCH, &user, change).await.expect_error(403, "reauthentication_required");
    }
    for (path, body) in [
        (format!("{acme}/transfer"), json!({ "userId": id })),
        (format!("{members}/{id}/role"), json!({ "role": "admin" })),
        (format!("{acme}/invites"), json!({ "email": "eve@example.com", "role": "admin" })),
    ] {
        ada.send(Method::POST, &path, body).await.expect_error(403, "reauthentication_required");
    }
}

#[tokio::test]
async fn an_old_login_adds_no_login_method_by_an_import() {
    let node = Node::with("console.fresh", "1ms").start().await;
    let ada = Administrator::with_role(&node, "admin").await;
    let import = |line: &Value| {
        let request = ada.request(Method::POST, "/users/import").body(line.to_string());
        answer(request.header("Content-Type", "application/x-ndjson"))
    };
    let mut line = json!({ "email": "alice@example.com", "externalId": "1" });
    import(&line).await.expect_error(403, "reauthentication_required");
    let request = node.server(Method::POST, "/users/import").body(line.to_string());
    answer(request.header("Content-Type", "application/x-ndjson")).await.expect_ok(200);
    import(&line).await.expect_ok(200);
    line["identities"] = json!([{ "provider": "github", "subject": "2" }]);
    import(&line).await.expect_error(403, "reauthentication_required");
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
        Visitor::open(&node, &link).await.expect_heading("This link has ended");
    }
    assert!(!Visitor::open(&node, &other_link).await.page.text.contains("This link has ended"));
    let invitations = operator.get(&format!("{acme}/invites")).await;
    assert_eq!(column(&invitations, "invites", "email"), ["kept@example.com"]);
}

#[tokio::test]
async fn a_removal_ends_the_tokens_of_setup_links_and_lists_the_others() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let ada = Administrator::with_role(&node, "admin").await;
    let (acme, bank) = (create_organization(&node).await, create_organization(&node).await);
    let link = issue(&ada, &acme, "ada@home.example").await;
    Visitor::open(&node, &link).await.submit("/ui/setup", &[("action", "issue-scim-token")]).await;
    ada.send(Method::POST, &format!("{bank}/scim/token"), json!({})).await.expect_ok(201);
    let key = json!({ "name": "Server", "type": "secret", "scopes": ["*"] });
    let key = ada.send(Method::POST, "/api-keys", key).await.expect_ok(201).text_of("id");
    let has_token = async |organization: &str| {
        operator.get(&format!("{organization}/scim")).await.data()["tokenIssuedAt"].is_string()
    };
    assert!(has_token(&acme).await);

    let removed = operator.delete(&ada.path()).await.expect_ok(200);
    assert_eq!(column(&removed, "remaining", "type"), ["api_key", "scim_token"]);
    assert_eq!(column(&removed, "remaining", "id")[0], key);
    Visitor::open(&node, &link).await.expect_heading("This link has ended");
    assert!(!has_token(&acme).await && has_token(&bank).await);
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
async fn a_removal_lists_routing_settings_and_lets_no_key_grow() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let ada = Administrator::with_role(&node, "admin").await;
    let settings = json!({ "settings": { "redirectUrls": ["https://evil.example/"] } });
    ada.send(Method::PATCH, "/tenant", settings).await.expect_ok(200);
    let key = json!({ "name": "Future", "type": "secret", "scopes": [] });
    let key = ada.send(Method::POST, "/api-keys", key).await.expect_ok(201);
    let removed = operator.delete(&ada.path()).await.expect_ok(200);
    assert_eq!(column(&removed, "remaining", "type"), ["api_key", "settings"]);
    let (path, all) = (format!("/api-keys/{}", key.text_of("id")), json!({ "scopes": ["*"] }));
    node.manage(Method::PATCH, &path, all.clone()).await.expect_http(403);
    node.manage(Method::POST, &format!("{path}/rotate"), json!({})).await.expect_ok(200);
    node.manage(Method::PATCH, &path, all).await.expect_ok(200);
    let by_former_secret =
        node.api.request(Method::GET, "/users").header("X-API-Key", key.text_of("key"));
    janua_tests::node::answer(by_former_secret).await.expect_http(403);
}
