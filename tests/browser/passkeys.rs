//! Passkeys on the pages, with Chromium's virtual authenticator.

use janua_tests::chromium::Browser;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, User};
use serde_json::json;

/// Starts a node that accepts passkeys from its own pages, and a browser for it.
async fn browser_for(node: &Node) -> Browser {
    let browser = Browser::visiting(node).await;
    let webauthn = json!({ "rpId": "localhost", "origins": [browser.origin()] });
    node.configure(json!({ "webauthn": webauthn })).await;
    browser
}

async fn sign_in(browser: &Browser, user: &User) {
    browser.open("/ui/sign-in").await;
    browser.sign_in(&user.email, PASSWORD).await;
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn a_passkey_is_added_and_signs_its_owner_in_without_an_address() {
    let node = Node::start().await;
    let browser = browser_for(&node).await;
    let alice = node.register("alice").await;
    sign_in(&browser, &alice).await;
    browser.expect_heading("Your account").await;
    let authenticator = browser.add_authenticator().await;
    browser.press("Passkeys").await;
    browser.expect_text("You have no passkeys yet.").await;
    browser.press("Add a passkey").await;
    browser.expect_text("The passkey was added.").await;
    assert!(!browser.text().await.contains("You have no passkeys yet."));
    browser.open("/ui/account").await;
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;

    // User verification fails: the page shows a message, and nothing else happens.
    browser.set_user_verified(&authenticator, false).await;
    browser.open("/ui/sign-in?lang=en").await;
    browser.press("Sign in with a passkey").await;
    browser.expect_text("No passkey was chosen.").await;
    browser.set_user_verified(&authenticator, true).await;
    browser.press("Sign in with a passkey").await;
    browser.expect_heading("Your account").await;
    browser.expect_text("You are signed in as alice@example.com.").await;
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn a_passkey_cannot_be_added_after_the_session_has_ended() {
    let node = Node::start().await;
    let browser = browser_for(&node).await;
    let alice = node.register("alice").await;
    sign_in(&browser, &alice).await;
    browser.expect_heading("Your account").await;
    browser.press("Passkeys").await;
    browser.expect_text("You have no passkeys yet.").await;
    alice.session.delete("/sessions").await.expect_ok(200);
    browser.press("Add a passkey").await;
    browser.expect_heading("Sign in").await;
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn a_passkey_is_a_second_factor() {
    let node = Node::start().await;
    let browser = browser_for(&node).await;
    let alice = node.register("alice").await;
    sign_in(&browser, &alice).await;
    browser.expect_heading("Your account").await;
    let mut app = alice.enrol_app().await;
    let authenticator = browser.add_authenticator().await;
    browser.open("/ui/passkeys").await;
    browser.press("Add a passkey").await;
    browser.expect_heading("Two-step verification").await;
    browser.fill("code", &app.code().await).await;
    browser.press("Confirm").await;
    browser.expect_heading("Passkeys").await;
    browser.press("Add a passkey").await;
    browser.expect_text("The passkey was added.").await;
    // Otherwise the passkey that the page offers in the address field would be used immediately.
    browser.set_user_verified(&authenticator, false).await;
    browser.open("/ui/account").await;
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;

    sign_in(&browser, &alice).await;
    browser.expect_heading("Two-step verification").await;
    browser.set_user_verified(&authenticator, true).await;
    browser.press("Use a passkey").await;
    browser.expect_heading("Your account").await;
    browser.set_user_verified(&authenticator, false).await;
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;

    sign_in(&browser, &alice).await;
    browser.expect_heading("Two-step verification").await;
    browser.press("Use the authenticator app").await;
    browser.fill("code", &app.code().await).await;
    browser.press("Confirm").await;
    browser.expect_heading("Your account").await;
}
