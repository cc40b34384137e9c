//! The pages on which the owner of an address takes over an earlier registration.

use janua_tests::chromium::Browser;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, wait};
use serde_json::json;

use crate::mail::link_to;

const BACK: &str = "https://app.example.com/auth/callback";
const NEW: &str = "Eight-loud-rivers-93!";

/// Requests a sign-in link; returns its path.
async fn sign_in_link(node: &Node, email: &str) -> String {
    node.api.post("/auth/magic-link/send", json!({ "email": email })).await.expect_ok(200);
    link_to(node, "/ui/magic-link", email).await
}

/// Returns true if a login with a mailed link removes the password.
async fn is_unconfirmed(node: &Node, email: &str) -> bool {
    let link = sign_in_link(node, email).await;
    let token = janua_tests::mails::token_in(&link);
    let entered = node.api.post("/auth/magic-link/verify", json!({ "token": token })).await;
    entered.expect_ok(200).data()["passwordRemoved"] == true
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn an_unverified_user_signs_in_by_link_in_another_browser_and_sets_a_new_password() {
    let node = Node::start().await;
    node.register("alice").await;
    let browser = Browser::visiting(&node).await;
    browser.open("/ui/magic-link").await;
    browser.fill("email", "alice@example.com").await;
    browser.press("Send the link").await;
    browser.expect_heading("Check your email").await;
    browser.open(&link_to(&node, "/ui/magic-link", "alice@example.com").await).await;
    browser.press("Sign in now").await;
    browser.expect_heading("Choose a new password").await;
    browser.expect_text("Your old password no longer works").await;
    browser.fill("password", "password1").await;
    browser.press("Save the new password").await;
    browser.expect_text("This password is too easy to guess.").await;
    browser.expect_text("Your old password no longer works").await;
    browser.fill("password", NEW).await;
    browser.press("Save the new password").await;
    browser.expect_heading("Your account").await;
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;

    browser.open("/ui/sign-in").await;
    browser.sign_in("alice@example.com", PASSWORD).await;
    browser.expect_text("Invalid email address or password.").await;
    browser.fill("password", NEW).await;
    browser.press("Sign in").await;
    browser.expect_heading("Your account").await;
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}

#[tokio::test]
async fn a_link_in_the_registering_browser_keeps_the_password() {
    let node = Node::start().await;
    let email = "alice@example.com";
    let mut alice = Visitor::open(&node, "/ui/sign-up").await;
    alice.submit("/ui/sign-up", &[("email", email), ("password", PASSWORD)]).await;
    alice.submit("/ui/account", &[("action", "sign-out")]).await;
    alice.go_to("/ui/magic-link").await;
    alice.submit("/ui/magic-link/send", &[("email", email)]).await;
    alice.go_to(&link_to(&node, "/ui/magic-link", email).await).await;
    alice.submit("/ui/magic-link", &[]).await;
    alice.expect_heading("Your account");
    node.api.login(email, PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn the_application_waits_until_the_new_password_is_set_or_refused() {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    for (name, action) in [("alice", "/ui/password"), ("bob", "/ui/continue")] {
        let user = node.register(name).await;
        let mut visitor =
            Visitor::open(&node, &format!("/ui/magic-link?redirect_uri={BACK}")).await;
        visitor.submit("/ui/magic-link/send", &[("email", &user.email)]).await;
        visitor.go_to(&link_to(&node, "/ui/magic-link", &user.email).await).await;
        visitor.submit("/ui/magic-link", &[]).await;
        visitor.expect_heading("Choose a new password");
        visitor.post_form(action, &[("password", NEW)]).await;
        assert!(visitor.redirect_target().starts_with(BACK), "{}", visitor.page.text);
        visitor.expect_signed_in().await;
        let signed_in = node.api.login(&user.email, NEW).await.status;
        assert_eq!(signed_in, if name == "alice" { 200 } else { 401 });
    }
}

#[tokio::test]
async fn a_user_without_a_password_sets_one_on_the_account_page() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = Visitor::open(&node, &sign_in_link(&node, &alice.email).await).await;
    visitor.submit("/ui/magic-link", &[]).await;
    visitor.submit("/ui/continue", &[]).await;
    visitor.expect_heading("Your account");
    let page = visitor.link("/ui/password");
    visitor.go_to(&page).await;
    visitor.expect_heading("Set a password");
    visitor.submit("/ui/password", &[("password", NEW)]).await;
    visitor.expect_heading("Your account");
    visitor.go_to("/ui/password").await;
    visitor.expect_heading("Change your password");
    node.api.login(&alice.email, NEW).await.expect_ok(200);
}

#[tokio::test]
async fn an_attackers_second_factor_does_not_lock_out_the_owner() {
    let node = Node::start().await;
    let mallory = node.register("alice").await;
    mallory.enrol_app().await;
    let mut own = Visitor::open(&node, "/ui/sign-in").await;
    own.submit("/ui/sign-in", &[("email", &mallory.email), ("password", PASSWORD)]).await;
    own.expect_heading("Two-step verification");
    assert!(!own.page.text.contains("/ui/mfa/disown"), "a password alone removes nothing");
    let mut owner = Visitor::open(&node, &sign_in_link(&node, &mallory.email).await).await;
    owner.submit("/ui/magic-link", &[]).await;
    owner.expect_heading("Two-step verification");
    owner.expect_text("Didn’t set up two-step verification?");
    owner.submit("/ui/mfa/disown", &[]).await;
    owner.expect_heading("Choose a new password");
    owner.submit("/ui/continue", &[]).await;
    owner.expect_heading("Your account");
    mallory.session.expect_revoked().await;
}

#[tokio::test]
async fn a_browser_that_is_signed_in_confirms_as_the_owner() {
    let node = Node::start().await;
    let email = node.register("alice").await.email;
    let mut alice = Visitor::open(&node, "/ui/sign-in").await;
    alice.submit("/ui/sign-in", &[("email", &email), ("password", PASSWORD)]).await;
    alice.expect_heading("Your account");
    alice.go_to(&link_to(&node, "/ui/verify", &email).await).await;
    alice.submit("/ui/verify", &[]).await;
    alice.expect_heading("Your email address is confirmed");
    assert!(!is_unconfirmed(&node, &email).await);
}

#[tokio::test]
async fn the_browser_in_which_the_account_was_registered_confirms_as_the_owner() {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    let email = "alice@example.com";
    let mut alice = Visitor::open(&node, &format!("/ui/sign-up?redirect_uri={BACK}")).await;
    alice.post_form("/ui/sign-up", &[("email", email), ("password", PASSWORD)]).await;
    assert!(alice.redirect_target().starts_with(BACK));
    alice.expect_signed_in().await;
    // Without a session, only its cookie identifies the browser.
    alice.go_to("/ui/account").await;
    alice.submit("/ui/account", &[("action", "sign-out")]).await;
    let link = link_to(&node, "/ui/verify", email).await;
    alice.go_to(&link).await;
    alice.submit("/ui/verify", &[]).await;
    alice.expect_heading("Your email address is confirmed");
    assert!(!is_unconfirmed(&node, email).await);
}

#[tokio::test]
async fn any_other_browser_confirms_nothing_with_the_link_alone() {
    let node = Node::start().await;
    let mallory = node.register("alice").await;
    let mut owner = Visitor::open(&node, &link_to(&node, "/ui/verify", &mallory.email).await).await;
    owner.submit("/ui/verify", &[]).await;
    owner.expect_text("Enter a password.");
    assert_eq!(mallory.session.me().await.data()["emailVerified"], false);
    assert!(is_unconfirmed(&node, &mallory.email).await);
    mallory.session.expect_revoked().await;
}

#[tokio::test]
async fn another_browser_returns_to_the_link_after_a_login() {
    let node = Node::start().await;
    let email = node.register("alice").await.email;
    let mut alice = Visitor::open(&node, &link_to(&node, "/ui/verify", &email).await).await;
    alice.go_to(&alice.link("/ui/sign-in")).await;
    alice.submit("/ui/sign-in", &[("email", &email), ("password", PASSWORD)]).await;
    alice.submit("/ui/verify", &[]).await;
    alice.expect_heading("Your email address is confirmed");
    assert!(!is_unconfirmed(&node, &email).await);
}

#[tokio::test]
async fn a_changed_address_is_confirmed_and_restored_on_pages() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    alice.session.put("/users/me", json!({ "email": "new@example.com" })).await.expect_ok(200);
    let link = link_to(&node, "/ui/verify", "new@example.com").await;
    let mut reader = Visitor::open(&node, &link).await;
    reader.submit("/ui/verify", &[("password", PASSWORD)]).await;
    reader.expect_heading("Your email address has been changed");
    alice.session.expect_active().await;
    let notice = wait::until("the old address has a notice", async || {
        let link = link_to(&node, "/ui/verify", &alice.email).await;
        link.contains("change=undo").then_some(link)
    });
    let mut owner = Visitor::open(&node, &notice.await).await;
    owner.submit("/ui/verify", &[]).await;
    owner.expect_heading("The change has been undone");
    alice.session.expect_revoked().await;
    alice.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
}
