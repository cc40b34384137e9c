//! The tenant setting `requireVerifiedEmail`.

use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response};
use serde_json::{Value, json};

const EMAIL: &str = "alice@example.com";
const OTHER: &str = "Eight-loud-rivers-93!";

async fn require(node: &Node) {
    node.configure(json!({ "requireVerifiedEmail": true })).await;
}

/// Confirms the newest link to an address.
async fn confirm(node: &Node, email: &str, password: Option<&str>) -> Response {
    let token = node.mail_to(email).await.token();
    node.api.post("/auth/verify-email", json!({ "token": token, "password": password })).await
}

#[tokio::test]
async fn the_first_session_needs_the_link_and_the_password() {
    let node = Node::start().await;
    require(&node).await;
    let registered = node.api.registration(EMAIL, PASSWORD).await.expect_ok(201);
    assert_eq!(registered.data()["session"], Value::Null);
    node.api.registration(EMAIL, OTHER).await.expect_error(409, "email_already_exists");
    node.api.login(EMAIL, OTHER).await.expect_error(401, "invalid_credentials");
    assert_eq!(node.mails_to(EMAIL).await.len(), 1, "a wrong password sends no mail");
    node.api.login(EMAIL, PASSWORD).await.expect_error(403, "email_not_verified");
    assert_eq!(node.mails_to(EMAIL).await.len(), 2);

    confirm(&node, EMAIL, None).await.expect_error(401, "authentication_required");
    confirm(&node, EMAIL, Some(OTHER)).await.expect_error(401, "invalid_credentials");
    confirm(&node, EMAIL, Some(PASSWORD)).await.expect_ok(200);
    confirm(&node, EMAIL, Some(PASSWORD)).await.expect_error(401, "token_used");
    node.api.login(EMAIL, PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn the_owner_of_an_address_replaces_the_password_of_a_stranger() {
    let node = Node::start().await;
    require(&node).await;
    node.api.registration(EMAIL, PASSWORD).await.expect_ok(201);
    node.api.post("/auth/magic-link/send", json!({ "email": EMAIL })).await.expect_ok(200);
    let body = json!({ "token": node.mail_to(EMAIL).await.token() });
    node.api.post("/auth/magic-link/verify", body).await.expect_ok(200);
    node.api.login(EMAIL, PASSWORD).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn no_login_method_admits_an_unverified_address() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let (mut key, _) = alice.session.register_passkey().await;
    bob.enrol_app().await;
    require(&node).await;

    node.api.login(&bob.email, PASSWORD).await.expect_error(403, "email_not_verified");
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_error(403, "email_not_verified");
    alice.session.expect_active().await;
    confirm(&node, &alice.email, Some(PASSWORD)).await.expect_ok(200);
    let signed = key.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
}

#[tokio::test]
async fn a_link_allows_no_more_guesses_than_a_login() {
    let node = Node::start().await;
    node.configure(json!({ "requireVerifiedEmail": true, "lockout": { "attempts": 2 } })).await;
    node.api.registration(EMAIL, PASSWORD).await.expect_ok(201);
    for _ in 0..2 {
        confirm(&node, EMAIL, Some(OTHER)).await.expect_error(401, "invalid_credentials");
    }
    assert_eq!(confirm(&node, EMAIL, Some(PASSWORD)).await.code(), "account_locked");
}

#[tokio::test]
async fn a_tenant_that_hides_accounts_reveals_none_by_the_requirement() {
    let node = Node::start().await;
    node.configure(json!({ "requireVerifiedEmail": true, "hideExistingAccounts": true })).await;
    node.api.registration(EMAIL, PASSWORD).await.expect_ok(201);
    node.api.login(EMAIL, PASSWORD).await.expect_error(401, "invalid_credentials");
    confirm(&node, EMAIL, Some(PASSWORD)).await.expect_ok(200);
    node.api.registration(EMAIL, OTHER).await.expect_ok(201);
    node.api.login(EMAIL, PASSWORD).await.expect_ok(200);
}
