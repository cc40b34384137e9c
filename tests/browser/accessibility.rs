//! Accessibility of the pages with axe-core, in both colour schemes, with and without form errors
//! (WCAG 2.2 AA).

use janua_tests::Node;
use janua_tests::chromium::Browser;
use janua_tests::customers::Customer;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::json;

use crate::mail::link_to;

/// Asserts that axe-core finds no violation on the current page. `page` also names its screenshots.
pub async fn has_no_barriers(browser: &Browser, page: &str) {
    browser.save_screenshots(page).await;
    let barriers = browser.accessibility_violations().await;
    assert!(barriers.is_empty(), "{page}: {barriers:#?}");
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn the_pages_have_no_accessibility_violations() {
    let node = Node::start().await;
    node.configure(json!({ "branding": { "primaryColor": "#ffcc00" } })).await;
    let alice = node.register("alice").await;
    alice.enrol_app().await;
    let browser = Browser::visiting(&node).await;
    for page in [
        "/ui/sign-in",
        "/ui/sign-in?lang=es",
        "/ui/sign-in?login_hint=ada@example.com",
        "/ui/sign-up",
        "/ui/magic-link",
        "/ui/email-code",
        "/ui/magic-link?token=ml_1_x",
        "/ui/forgot",
        "/ui/reset?token=rst_1_x",
        "/ui/verify?token=evt_1_x",
        "/ui/done/mail-sent",
        "/ui/done/nothing",
    ] {
        browser.open(page).await;
        has_no_barriers(&browser, page).await;
    }
    let acme = Customer::create(&node, "acme").await;
    acme.add_domain().await;
    let link = acme.send(Method::POST, "/setup-links", json!({})).await.expect_ok(201);
    let link = link.text_of("url");
    browser.open(link.strip_prefix("http://localhost:3000").expect("a page")).await;
    has_no_barriers(&browser, "/ui/setup").await;
    browser.open("/ui/sign-up").await;
    browser.press("Create account").await;
    browser.expect_text("Enter a password.").await;
    has_no_barriers(&browser, "a sign-up with faults").await;
    browser.fill("email", "bob@example.com").await;
    browser.fill("password", PASSWORD).await;
    browser.press("Create account").await;
    browser.expect_heading("Your account").await;
    has_no_barriers(&browser, "a new account").await;
    browser.open("/ui/passkeys").await;
    has_no_barriers(&browser, "/ui/passkeys without a passkey").await;
    browser.open("/ui/sign-in").await;
    browser.sign_in(&alice.email, PASSWORD).await;
    browser.expect_heading("Two-step verification").await;
    has_no_barriers(&browser, "/ui/mfa").await;
    node.api.post("/auth/magic-link/send", json!({ "email": alice.email })).await.expect_ok(200);
    browser.open(&link_to(&node, "/ui/magic-link", &alice.email).await).await;
    browser.press("Sign in now").await;
    browser.expect_text("Didn’t set up two-step verification?").await;
    has_no_barriers(&browser, "/ui/mfa with an app that may be a stranger's").await;
    browser.confirm("Remove it and sign in").await;
    browser.expect_heading("Choose a new password").await;
    has_no_barriers(&browser, "/ui/password after a reset").await;
    let new = json!({ "email": "new@example.com", "password": PASSWORD, "requiredActions": ["set_password"] });
    node.manage(Method::POST, "/users", new).await.expect_ok(201);
    browser.open("/ui/sign-in").await;
    browser.sign_in("new@example.com", PASSWORD).await;
    browser.expect_text("Your password is temporary").await;
    has_no_barriers(&browser, "/ui/new-password").await;
    node.configure(json!({ "terms": { "version": "1" } })).await;
    for button in ["Accept and continue", "Set up an authenticator app"] {
        browser.open("/ui/sign-in").await;
        browser.sign_in("bob@example.com", PASSWORD).await;
        browser.expect_text(button).await;
        has_no_barriers(&browser, button).await;
        node.configure(json!({ "login": { "mfa": "required", "rememberMfaDays": 30 } })).await;
    }
    browser.press("Set up an authenticator app").await;
    browser.expect_text("Remember this device").await;
    has_no_barriers(&browser, "/ui/mfa/enroll with a secret").await;
}
