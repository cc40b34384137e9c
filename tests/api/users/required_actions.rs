//! `requiredActions`: the steps that the backend demands of one user.

use janua_tests::second_factors::App;
use janua_tests::users::User;
use janua_tests::visitor::Visitor;
use janua_tests::{Response, mails};

use super::*;

const OWN: &str = "A-second-river-41!";

async fn patch(node: &Node, user: &User, body: Value) -> Response {
    node.manage(Method::PATCH, &format!("/users/{}", user.id), body).await
}

async fn require(node: &Node, user: &User, actions: &[&str]) {
    patch(node, user, json!({ "requiredActions": actions })).await.expect_ok(200);
}

async fn expect_actions(node: &Node, user: &User, actions: &[&str]) {
    let found = node.manage(Method::GET, &format!("/users/{}", user.id), Value::Null).await;
    assert_eq!(found.data()["requiredActions"], json!(actions));
}

async fn set_password(node: &Node, token: &str, password: &str) -> Response {
    node.api.post("/auth/login/password", json!({ "tempToken": token, "password": password })).await
}

async fn log_in_by_mail(node: &Node, user: &User) -> Response {
    node.api.post("/auth/magic-link/verify", node.magic_link(&user.email).await).await
}

/// Asserts the only open step of a login, and returns its token.
fn token_at(login: &Response, step: &str) -> String {
    assert_eq!(login.data()["requiresAction"], json!([step]), "{}", login.text);
    assert!(login.data().get("session").is_none());
    login.text_of("tempToken")
}

#[tokio::test]
async fn only_the_backend_writes_required_actions() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    patch(&node, &alice, json!({ "requiredActions": ["accept_terms"] }))
        .await
        .expect_error(400, "validation_error");
    require(&node, &alice, &["set_password", "enroll_mfa", "set_password"]).await;
    alice.session.put("/users/me", json!({ "requiredActions": [] })).await;
    patch(&node, &alice, json!({ "password": OWN })).await.expect_ok(200);
    expect_actions(&node, &alice, &["enroll_mfa", "set_password"]).await;
    patch(&node, &alice, json!({ "requiredActions": null })).await.expect_ok(200);
    assert!(alice.guess(OWN).await.data()["session"].is_object());
}

#[tokio::test]
async fn new_logins_enroll_a_factor_also_after_a_reset() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    require(&node, &alice, &["enroll_mfa"]).await;
    alice.session.refresh().await.expect_ok(200);
    token_at(&alice.guess(PASSWORD).await, "enroll_mfa");
    node.manage(Method::POST, &format!("/users/{}/reset", alice.id), Value::Null)
        .await
        .expect_ok(200);
    let token = token_at(&log_in_by_mail(&node, &alice).await, "enroll_mfa");
    let app = node.api.post("/auth/login/mfa/enroll", json!({ "tempToken": token })).await;
    let code = App::with_secret(&app.text_of("secret")).code().await;
    assert!(node.api.send_code(&token, &code).await.data()["session"].is_object());
    expect_actions(&node, &alice, &[]).await;
}

#[tokio::test]
async fn a_factor_from_an_existing_session_completes_the_action() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let bob = node.register_verified("bob").await;
    require(&node, &alice, &["enroll_mfa"]).await;
    require(&node, &bob, &["enroll_mfa"]).await;
    let mut app = alice.enrol_app().await;
    bob.session.register_passkey().await;
    expect_actions(&node, &alice, &[]).await;
    expect_actions(&node, &bob, &[]).await;

    // An earlier factor counts once a login has presented it.
    require(&node, &alice, &["enroll_mfa"]).await;
    alice.enter_password().await;
    expect_actions(&node, &alice, &["enroll_mfa"]).await;
    alice.log_in_with(&mut app).await;
    expect_actions(&node, &alice, &[]).await;
}

#[tokio::test]
async fn a_replaced_temporary_password_ends_other_sessions_and_logins() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    require(&node, &alice, &["set_password"]).await;
    let own = token_at(&alice.guess(PASSWORD).await, "set_password");
    let other = token_at(&alice.guess(PASSWORD).await, "set_password");
    set_password(&node, &own, PASSWORD).await.expect_error(400, "validation_error");
    set_password(&node, &own, "password1").await.expect_error(422, "weak_password");
    alice.session.expect_active().await;

    let done = set_password(&node, &own, OWN).await.expect_ok(200);
    node.api.refresh(&done.text_of("session.refreshToken")).await.expect_ok(200);
    alice.session.expect_revoked().await;
    set_password(&node, &other, "tulip-Gravel-91-orbit").await.expect_error(401, "invalid_token");
    alice.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
    assert!(alice.guess(OWN).await.data()["session"].is_object());
}

#[tokio::test]
async fn a_login_by_mail_neither_sets_nor_guesses_the_temporary_password() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    require(&node, &alice, &["set_password"]).await;
    node.configure(json!({ "terms": { "version": "v1" } })).await;
    let token = token_at(&log_in_by_mail(&node, &alice).await, "accept_terms");
    for password in [PASSWORD, OWN] {
        set_password(&node, &token, password).await.expect_error(401, "invalid_token");
    }
    let terms = json!({ "tempToken": token, "version": "v1" });
    assert!(node.api.post("/auth/login/terms", terms).await.data()["session"].is_object());
    expect_actions(&node, &alice, &["set_password"]).await;
}

#[tokio::test]
async fn the_new_password_follows_the_second_factor_or_a_remembered_device() {
    let node = Node::start().await;
    node.configure(json!({ "login": { "rememberMfaDays": 7 } })).await;
    let alice = node.register_verified("alice").await;
    let code = alice.enrol_app().await.code().await;
    require(&node, &alice, &["set_password"]).await;
    let token = alice.enter_password().await;
    set_password(&node, &token, OWN).await.expect_error(403, "mfa_required");
    let factor =
        json!({ "tempToken": token, "method": "totp", "code": code, "rememberDevice": true });
    token_at(&node.api.post("/auth/login/mfa", factor).await, "set_password");
    let device = set_password(&node, &token, OWN).await.text_of("deviceToken");

    require(&node, &alice, &["set_password"]).await;
    let login = json!({ "email": alice.email, "password": OWN, "deviceToken": device });
    let token = token_at(&node.api.post("/auth/login", login).await, "set_password");
    assert!(set_password(&node, &token, PASSWORD).await.data()["session"].is_object());
}

#[tokio::test]
async fn a_change_or_a_reset_link_ends_the_temporary_password() {
    let node = Node::start().await;
    let mut alice = node.register_verified("alice").await;
    require(&node, &alice, &["set_password"]).await;
    let same = json!({ "currentPassword": PASSWORD, "newPassword": PASSWORD });
    alice
        .session
        .post("/users/me/change-password", same)
        .await
        .expect_error(400, "validation_error");
    alice.change_password(OWN).await;
    expect_actions(&node, &alice, &[]).await;

    require(&node, &alice, &["enroll_mfa", "set_password"]).await;
    let link =
        node.manage(Method::POST, &format!("/users/{}/password-link", alice.id), Value::Null).await;
    let reset = async |password: &str| {
        let body =
            json!({ "token": mails::token_in(&link.text_of("url")), "newPassword": password });
        node.api.post("/auth/password/reset", body).await
    };
    let refused = reset(OWN).await.expect_error(400, "validation_error");
    assert!(refused.text.contains("must differ"), "{}", refused.text);
    expect_actions(&node, &alice, &["enroll_mfa", "set_password"]).await;
    reset(PASSWORD).await.expect_ok(200);
    expect_actions(&node, &alice, &["enroll_mfa"]).await;
}

#[tokio::test]
async fn the_hosted_page_replaces_a_temporary_password() {
    let node = Node::start().await;
    node.configure(json!({ "terms": { "version": "v1" } })).await;
    let email = "ada@example.com";
    let new = json!({ "email": email, "password": PASSWORD, "requiredActions": ["set_password"] });
    node.manage(Method::POST, "/users", new).await.expect_ok(201);
    let mut ada = Visitor::open(&node, "/ui/sign-in").await;
    ada.submit("/ui/sign-in", &[("email", email), ("password", PASSWORD)]).await;
    ada.go_to("/ui/terms").await;
    for (password, text) in
        [(PASSWORD, "differs from the temporary one"), ("short", "Use at least")]
    {
        ada.submit("/ui/new-password", &[("password", password)]).await;
        ada.expect_text(text);
    }
    ada.submit("/ui/new-password", &[("password", OWN)]).await;
    ada.submit("/ui/terms", &[]).await;
    ada.expect_heading("Your account");
}
