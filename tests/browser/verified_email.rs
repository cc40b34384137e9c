//! The pages of a tenant with `requireVerifiedEmail`.

use janua_tests::Node;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use serde_json::json;

use crate::mail::link_to;
use crate::providers;

const EMAIL: &str = "alice@example.com";
const VERIFY: &str = "/ui/verify";
const CREDENTIALS: [(&str, &str); 2] = [("email", EMAIL), ("password", PASSWORD)];

/// Registers in a new browser, and returns it with the mailed link.
async fn sign_up(node: &Node) -> (Visitor, String) {
    node.configure(json!({ "requireVerifiedEmail": true })).await;
    let mut visitor = Visitor::open(node, "/ui/sign-up").await;
    visitor.submit("/ui/sign-up", &CREDENTIALS).await;
    visitor.expect_heading("Check your email");
    assert_eq!(visitor.cookie("janua-session"), None);
    (visitor, link_to(node, VERIFY, EMAIL).await)
}

#[tokio::test]
async fn the_registering_browser_confirms_without_the_password() {
    let node = Node::start().await;
    let (mut visitor, link) = sign_up(&node).await;
    visitor.go_to(&link).await;
    assert!(!visitor.page.text.contains("name=\"password\""), "{}", visitor.page.text);
    visitor.submit(VERIFY, &[]).await;
    visitor.expect_heading("Your email address is confirmed");
    node.api.login(EMAIL, PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn another_browser_confirms_only_with_the_password() {
    let node = Node::start().await;
    let (mut registering, link) = sign_up(&node).await;
    let mut reader = Visitor::open(&node, &link).await;
    for (password, text) in [("", "Enter a password."), ("Wrong-river-11!", "Incorrect password.")]
    {
        reader.submit(VERIFY, &[("password", password)]).await;
        reader.expect_text(text);
    }
    registering.go_to("/ui/sign-in").await;
    registering.submit("/ui/sign-in", &CREDENTIALS).await;
    assert_eq!(registering.page.status, 403);
    registering.expect_text("Verify your email address to sign in.");
    reader.submit(VERIFY, &[("password", PASSWORD)]).await;
    reader.expect_heading("Your email address is confirmed");
    registering.submit("/ui/sign-in", &CREDENTIALS).await;
    registering.expect_heading("Your account");
}

#[tokio::test]
async fn an_address_that_the_provider_has_not_verified_needs_the_link_in_the_same_browser() {
    let (node, issuer) = providers::scene().await;
    node.configure(json!({ "requireVerifiedEmail": true })).await;
    let sign_up = async |visitor: &mut Visitor| {
        visitor.go_to("/ui/sign-up").await;
        visitor.submit("/ui/provider", &[]).await;
        let claims = json!({ "sub": "a", "email": EMAIL, "email_verified": false });
        let page = providers::wait_until_accepted(visitor, &issuer, &claims).await;
        visitor.go_to(&page).await;
    };
    let mut visitor = Visitor::open(&node, "/ui/sign-up").await;
    sign_up(&mut visitor).await;
    visitor.expect_heading("Check your email");
    let link = link_to(&node, VERIFY, EMAIL).await;
    Visitor::open(&node, &link).await.expect_text("Sign in to confirm that this account is yours.");
    visitor.go_to(&link).await;
    visitor.submit(VERIFY, &[]).await;
    sign_up(&mut visitor).await;
    visitor.expect_heading("Your account");
}
