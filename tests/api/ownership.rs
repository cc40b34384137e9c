//! The owner of an address signs in to an account that was registered with it before any
//! verification.

use janua_tests::response::has_exactly;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, Session, User};
use serde_json::{Value, json};

const PAGE: &str = "https://app.example.com/auth/callback";

/// Requests a magic link for an address; returns its token.
async fn link_to(node: &Node, email: &str) -> String {
    node.api.post("/auth/magic-link/send", json!({ "email": email })).await.expect_ok(200);
    node.mail_to(email).await.token()
}

async fn post_form(node: &Node, body: Value) -> Response {
    node.api.post("/auth/magic-link/verify", body).await
}

#[tokio::test]
async fn a_verified_address_leaves_password_and_sessions_as_they_are() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let body = json!({ "token": node.mail_to(&alice.email).await.token() });
    node.api.post("/auth/verify-email", body).await.expect_ok(200);
    alice.session.expect_active().await;
    alice.log_in().await;
    assert_eq!(alice.session.me().await.data()["hasPassword"], true);
}

#[tokio::test]
async fn a_stranger_s_passkey_does_not_outlive_the_reset_of_an_owner_who_had_confirmed() {
    let node = Node::start().await;
    let mallory = node.register("alice").await;
    let (mut before, _) = mallory.session.register_passkey().await;
    // The owner follows the link in the mail, without having registered.
    let body = json!({ "token": node.mail_to(&mallory.email).await.token() });
    node.api.post("/auth/verify-email", body).await.expect_ok(200);
    let (mut after, _) = mallory.session.register_passkey().await;
    let forgotten = json!({ "email": mallory.email });
    node.api.post("/auth/password/forgot", forgotten).await.expect_ok(200);
    let (token, password) = (node.mail_to(&mallory.email).await.token(), "A-second-river-41!");
    let body = json!({ "token": token, "newPassword": password });
    node.api.post("/auth/password/reset", body).await.expect_ok(200);
    let notice = node.mail_to(&mallory.email).await;
    assert_eq!(notice.subject, "Choose a new password for Janua");

    let entered = node.api.login(&mallory.email, password).await.expect_ok(200);
    let session = Session::of(&node.api, entered.data());
    let owner = User { session, password: password.into(), ..mallory };
    let mut app = owner.enrol_app().await;
    for passkey in [&mut before, &mut after] {
        let passkey_options = node.api.begin_passkey_login(json!({})).await;
        let signed = passkey.sign(&passkey_options);
        node.api.complete_passkey_login(signed).await.expect_error(401, "invalid_credentials");
    }
    owner.log_in_with(&mut app).await.expect_active().await;
}

#[tokio::test]
async fn the_registrant_of_a_foreign_address_loses_access_to_its_owner() {
    let node = Node::start().await;
    let mallory = node.register("alice").await;
    let token = link_to(&node, &mallory.email).await;
    let answer = post_form(&node, json!({ "token": token })).await.expect_ok(200);
    Session::of(&node.api, answer.data()).expect_active().await;
    mallory.session.expect_revoked().await;
    mallory.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn a_user_whose_password_is_removed_is_notified_and_sets_a_new_one() {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    for by_code in [false, true] {
        let mut alice = node.register(&format!("alice-{by_code}")).await;
        let token = link_to(&node, &alice.email).await;
        let entered = if by_code {
            let led = post_form(&node, json!({ "token": token, "redirectUri": PAGE })).await;
            let address = led.expect_ok(200).text_of("redirectTo");
            let (_, code) = address.split_once("?code=").expect("a code");
            node.api.post("/auth/oauth/exchange", json!({ "code": code })).await.expect_ok(200)
        } else {
            post_form(&node, json!({ "token": token })).await.expect_ok(200)
        };
        assert_eq!(entered.data()["passwordRemoved"], true, "{}", entered.text);
        let notice = node.mail_to(&alice.email).await;
        assert_eq!(notice.subject, "Choose a new password for Janua");
        assert!(notice.link.contains("/ui/forgot?tenant="), "{}", notice.link);
        alice.guess(PASSWORD).await.expect_error(401, "invalid_credentials");

        let session = Session::of(&node.api, entered.data());
        assert_eq!(session.me().await.data()["hasPassword"], false);
        alice.password = "A-second-river-41!".into();
        let body = json!({ "newPassword": alice.password });
        session.post("/users/me/change-password", body).await.expect_ok(200);
        assert_eq!(session.me().await.data()["hasPassword"], true);
        alice.log_in().await;
        let again = post_form(&node, json!({ "token": link_to(&node, &alice.email).await }))
            .await
            .expect_ok(200);
        has_exactly(again.data(), &["user", "session", "deviceToken"]);
        alice.log_in().await;
    }
}
