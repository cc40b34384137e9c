//! The storage quota of a tenant.

use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::oauth_client::{self, CALLBACK, OAuthClient};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn only_the_operator_sets_the_quota_whose_three_states_the_status_names() {
    let node = Node::with("tenancy.default_storage_quota", 5000).start().await;
    let alice = node.register("alice").await;
    let janua = async |line: &str| {
        Janua::command(line.split(' '))
            .and("--json")
            .against(&node)
            .run()
            .await
            .expect_success()
            .json()
    };
    let tenant = janua("tenant get default").await;
    assert!(
        tenant["storageQuota"].is_null() && tenant["storageUsed"].as_u64() > Some(0),
        "{tenant}"
    );
    assert_eq!(janua("tenant create globex").await["storageQuota"], 5000);
    janua("tenant create acme --storage-quota 2").await;
    assert_eq!(janua("tenant list --search acme").await["tenants"][0]["storageQuota"], 2);

    let own = node.server(Method::PATCH, "/tenant").json(&json!({ "storageQuota": 1 << 30 }));
    answer(own).await.expect_error(403, "insufficient_permissions");

    let expect_state = async |quota: u64, state: &str| {
        let tenant = janua(&format!("tenant set default storageQuota={quota}")).await;
        let warnings = janua("cluster status").await["warnings"].to_string();
        assert_eq!(tenant["storageState"], state);
        assert!(warnings.contains(&format!("the tenant default is {state}")), "{warnings}");
    };
    let path = format!("/users/{}", alice.id);
    let metadata = json!({ "metadata": { "a": "x".repeat(16_000) } });
    node.manage(Method::PATCH, &path, metadata).await.expect_ok(200);
    expect_state(janua("tenant get default").await["storageUsed"].as_u64().expect("a size"), "low")
        .await;
    node.api.registration("bob@example.com", PASSWORD).await.expect_error(409, "quota_exceeded");

    expect_state(1, "full").await;
    node.manage(Method::PATCH, &path, json!({ "firstName": "Al" })).await.expect_ok(200);
    answer(node.server(Method::POST, &format!("{path}/suspend"))).await.expect_ok(200);
    answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
    assert_eq!(janua("tenant set default storageQuota=null").await["storageState"], "normal");
    node.register("bob").await;
}

async fn by_backend(node: &Node, method: Method, path: &str, body: Value) -> Response {
    let request = node.server(method, path);
    answer(if body.is_null() { request } else { request.json(&body) }).await
}

#[tokio::test]
async fn a_low_tenant_accepts_the_changes_of_its_backend_within_the_budget_of_a_user() {
    let node = Node::with("limits.account_changes", "3/day").start().await;
    let alice = node.register("alice").await;
    let path = format!("/users/{}", alice.id);
    let change = async |body: Value| by_backend(&node, Method::PATCH, &path, body).await;
    change(json!({ "metadata": { "a": "x".repeat(16_000) } })).await.expect_ok(200);
    node.set_quota(node.storage_used().await).await;

    for (path, field) in [("/users", "email"), ("/scim/v2/Users", "userName")] {
        let refused =
            by_backend(&node, Method::POST, path, json!({ field: "bob@example.com" })).await;
        assert!(refused.text.contains("storage quota"), "{}", refused.text);
    }
    alice
        .session
        .put("/users/me", json!({ "firstName": "Al" }))
        .await
        .expect_error(409, "quota_exceeded");
    for (name, status) in [("A", 200), ("B", 200), ("C", 200), ("D", 429)] {
        change(json!({ "firstName": name })).await.expect_http(status);
    }
    for (action, status) in [("suspend", 200), ("reactivate", 429)] {
        by_backend(&node, Method::POST, &format!("{path}/{action}"), Value::Null)
            .await
            .expect_http(status);
    }
    node.set_quota(1 << 30).await;
    change(json!({ "firstName": "D" })).await.expect_ok(200);
}

#[tokio::test]
async fn a_full_tenant_accepts_logins_refreshes_and_removals() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let acme = alice.session.creates_organization("Acme").await;
    node.adds_member(&acme, &bob, "admin").await;
    let group =
        node.manage(Method::POST, "/groups", json!({ "name": "Staff" })).await.text_of("id");
    let membership = format!("/groups/{group}/members/{}", bob.id);
    by_backend(&node, Method::PUT, &membership, Value::Null).await.expect_ok(200);
    node.manage(Method::PUT, "/tenant/texts/nl", json!({ "texts": {} })).await.expect_ok(200);
    let client = OAuthClient::create(&node, json!({})).await;
    node.set_quota(1).await;

    node.api.registration("carol@example.com", PASSWORD).await.expect_error(409, "quota_exceeded");
    let used = node.storage_used().await;
    alice.guess("Wrong-river-11!").await.expect_error(401, "invalid_credentials");
    assert_eq!(node.storage_used().await, used);
    let session = alice.log_in().await.refresh_tokens().await;
    let code =
        client.code(&mut node.signed_in(&alice).await, &[("scope", "openid offline_access")]).await;
    let tokens = answer(client.redemption(&code)).await;
    let tokens = client.refresh(tokens.member("refresh_token")).await;
    assert!(client.is_active(tokens.member("access_token")).await);
    answer(client.redemption(&code)).await.expect_oauth_error(400, "invalid_grant");
    assert!(!client.is_active(tokens.member("access_token")).await);

    let member = format!("/organizations/{acme}/members/{}", bob.id);
    session
        .post(&format!("{member}/role"), json!({ "role": "viewer" }))
        .await
        .expect_error(409, "quota_exceeded");
    session.delete(&member).await.expect_ok(200);
    let client = format!("/clients/{}", client.id);
    by_backend(&node, Method::PATCH, &client, json!({ "enabled": false }))
        .await
        .expect_error(409, "quota_exceeded");
    for path in [client.as_str(), membership.as_str(), "/tenant/texts/nl"] {
        by_backend(&node, Method::DELETE, path, Value::Null).await.expect_ok(200);
    }
    by_backend(&node, Method::PUT, &membership, Value::Null)
        .await
        .expect_error(409, "quota_exceeded");
    let deletion = json!({ "password": PASSWORD, "confirmation": "DELETE" });
    bob.session.delete_with("/users/me", deletion).await.expect_ok(200);
}

#[tokio::test]
async fn a_full_tenant_removes_a_leaver_from_a_group_and_refuses_the_successor() {
    let node = Node::start().await;
    let leaver = node.register("alice").await.id;
    let successor = node.register("bob").await.id;
    let with = |user: &str| json!({ "displayName": "Staff", "members": [{ "value": user }] });
    let group = by_backend(&node, Method::POST, "/scim/v2/Groups", with(&leaver)).await;
    let path = format!("/scim/v2/Groups/{}", group.member("id"));
    node.set_quota(1).await;

    let refused = by_backend(&node, Method::PUT, &path, with(&successor)).await;
    assert!(refused.text.contains("storage quota"), "{}", refused.text);
    let group = by_backend(&node, Method::GET, &path, Value::Null).await.expect_status(200).text;
    assert!(!group.contains(&leaver) && !group.contains(&successor), "{group}");
    node.set_quota(1 << 30).await;
    let group = by_backend(&node, Method::PUT, &path, with(&successor)).await.expect_status(200);
    assert!(group.text.contains(&successor), "{}", group.text);
}

#[tokio::test]
async fn a_stranger_cannot_fill_a_low_tenant_with_new_secrets() {
    let node = Node::start().await;
    let session = node.register("stranger").await.session;
    let id = session.creates_organization("Acme").await;
    let webhook = json!({ "url": "https://93.184.216.34/", "events": ["tenant.deleted"] });
    let webhook = session.within(&id, Method::POST, "/webhooks", Some(webhook)).await.text_of("id");
    let rotation = format!("/webhooks/{webhook}/rotate-secret");
    let rotate = async || session.within(&id, Method::POST, &rotation, None).await;
    rotate().await.expect_ok(200);
    let used = node.storage_used().await;
    node.set_quota(used).await;

    rotate().await.expect_error(409, "quota_exceeded");
    let password = json!({ "currentPassword": PASSWORD, "newPassword": "Another-river-77!" });
    let token = format!("/organizations/{id}/scim/token");
    for (path, body) in [(token.as_str(), json!({})), ("/users/me/change-password", password)] {
        session.post(path, body).await.expect_error(409, "quota_exceeded");
    }
    answer(node.server(Method::POST, &rotation).header("X-Organization-ID", &id))
        .await
        .expect_ok(200);
}

#[tokio::test]
async fn a_denial_by_an_application_stores_nothing_beyond_the_quota() {
    let node = Node::start().await;
    let browser = node.signed_in(&node.register("alice").await).await;
    let client = OAuthClient::create(&node, json!({ "access": { "allow": {} } })).await;
    let endpoint = oauth_client::path("authorize");
    let id = &client.id;
    let url = format!(
        "{endpoint}?client_id={id}&redirect_uri={CALLBACK}&response_type=code&scope=openid"
    );
    for (quota, has_event) in [(1, false), (1 << 30, true)] {
        node.set_quota(quota).await;
        let used = node.storage_used().await;
        answer(browser.request(Method::GET, &url)).await;
        assert_eq!(node.storage_used().await > used, has_event);
    }
}

#[tokio::test]
async fn a_full_tenant_stores_no_new_address_or_passkey_and_no_repeated_reset() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.put("/users/me", json!({ "email": "new@example.com" })).await.expect_ok(200);
    let token = json!({ "token": node.mail_to("new@example.com").await.token() });
    let bob = node.register("bob").await;
    bob.enrol_app().await;
    // This unfinished login removes the password and the sessions, and leaves the app.
    let link = node.magic_link(&bob.email).await;
    node.api.post("/auth/magic-link/verify", link).await.expect_ok(200);
    node.set_quota(1).await;
    for (path, body) in
        [("/auth/verify-email", token), ("/auth/passkeys/register/begin", json!({}))]
    {
        alice.session.post(path, body).await.expect_error(409, "quota_exceeded");
    }
    for user in [&alice, &alice, &bob, &bob] {
        let reset = format!("/users/{}/reset", user.id);
        by_backend(&node, Method::POST, &reset, Value::Null).await.expect_ok(200);
    }
    let export = node.server(Method::GET, "/audit/export").send().await.unwrap();
    let events = export.text().await.unwrap();
    assert_eq!(events.lines().filter(|line| line.contains("user.reset")).count(), 2);
}
