//! The welcome mail, whose link sets a password.

use janua_tests::Response;
use janua_tests::administrators::Administrator;

use super::*;

const EMAIL: &str = "ada@example.com";

/// Creates a user with a welcome mail, and returns the user's path.
async fn hire(node: &Node) -> String {
    let new = json!({ "email": EMAIL, "sendWelcome": true });
    format!(
        "/users/{}",
        node.manage(Method::POST, "/users", new).await.expect_ok(201).text_of("id")
    )
}

async fn welcome(node: &Node, user: &str) -> Response {
    node.manage(Method::POST, &format!("{user}/welcome"), Value::Null).await
}

async fn redeem(node: &Node, token: &str) -> Response {
    node.api.post("/auth/password/reset", json!({ "token": token, "newPassword": PASSWORD })).await
}

#[tokio::test]
async fn a_welcome_link_sets_a_password_and_verifies_the_address_while_resets_are_off() {
    let node = Node::start().await;
    node.configure(json!({ "passwords": { "reset": false } })).await;
    hire(&node).await;
    let mail = node.mail_to(EMAIL).await;
    assert!(mail.subject.starts_with("Welcome") && mail.text.contains("7 days"), "{mail:?}");
    redeem(&node, &mail.token()).await.expect_ok(200);
    assert_eq!(node.api.login(EMAIL, PASSWORD).await.data()["user"]["emailVerified"], true);
}

#[tokio::test]
async fn a_welcome_link_ends_with_its_successor_and_with_the_address() {
    let node = Node::start().await;
    let user = hire(&node).await;
    let first = node.mail_to(EMAIL).await.token();
    welcome(&node, &user).await.expect_ok(200);
    redeem(&node, &first).await.expect_error(401, "invalid_token");
    let second = node.mail_to(EMAIL).await.token();
    for email in ["other@example.com", EMAIL] {
        node.manage(Method::PATCH, &user, json!({ "email": email })).await.expect_ok(200);
        redeem(&node, &second).await.expect_error(401, "invalid_token");
    }
    welcome(&node, &user).await.expect_ok(200);
    let third = node.mail_to(EMAIL).await.token();
    // A stranger's request is no successor.
    node.api.post("/auth/password/forgot", json!({ "email": EMAIL })).await.expect_ok(200);
    redeem(&node, &third).await.expect_ok(200);
}

#[tokio::test]
async fn a_welcome_link_ends_with_its_author() {
    let node = Node::start().await;
    let operator = Administrator::with_role(&node, "operator").await;
    let author = Administrator::with_role(&node, "admin").await;
    let new = json!({ "email": EMAIL, "sendWelcome": true });
    let id = author.send(Method::POST, "/users", new).await.text_of("id");
    operator.send(Method::DELETE, &author.path(), json!({})).await.expect_ok(200);
    redeem(&node, &node.mail_to(EMAIL).await.token()).await.expect_error(401, "invalid_token");

    let key = json!({ "name": "Hiring", "type": "secret", "scopes": ["users:write"] });
    let key = node.manage(Method::POST, "/api-keys", key).await;
    let request = node.api.request(Method::POST, &format!("/users/{id}/welcome"));
    answer(request.header("X-API-Key", key.text_of("key"))).await.expect_ok(200);
    node.manage(Method::DELETE, &format!("/api-keys/{}", key.text_of("id")), Value::Null)
        .await
        .expect_ok(200);
    redeem(&node, &node.mail_to(EMAIL).await.token()).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_welcome_needs_an_address_and_the_method_password() {
    let node = Node::start().await;
    for (settings, mut new) in [
        (json!({ "usernames": { "emailOptional": true } }), json!({ "username": "ada" })),
        (json!({ "login": { "methods": ["magicLink"] } }), json!({ "email": EMAIL })),
    ] {
        node.configure(settings).await;
        new["sendWelcome"] = json!(true);
        node.manage(Method::POST, "/users", new.clone())
            .await
            .expect_error(400, "validation_error");
        new["sendWelcome"] = json!(false);
        let id = node.manage(Method::POST, "/users", new).await.expect_ok(201).text_of("id");
        welcome(&node, &format!("/users/{id}")).await.expect_error(400, "validation_error");
    }
    assert!(node.mails_to(EMAIL).await.is_empty());
}
