//! One login for the account page and all applications.

use janua_pages::form::browser_binding;
use janua_tests::chromium::Browser;
use janua_tests::node::answer;
use janua_tests::server::Server;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Session, User};
use reqwest::Method;
use serde_json::json;

/// Starts two applications, and allows redirects to them.
async fn applications(node: &Node) -> [Server; 2] {
    let start = || Server::start(|_, _| (200, json!("An application")));
    let servers = [start().await, start().await];
    node.configure(json!({ "redirectUrls": servers.each_ref().map(callback) })).await;
    servers
}

fn callback(application: &Server) -> String {
    format!("{}/callback", application.base)
}

async fn ask_for_login(browser: &Browser, application: &Server) {
    browser.open(&format!("/ui/sign-in?redirect_uri={}", callback(application))).await;
}

async fn sign_in(browser: &Browser, user: &User) {
    browser.sign_in(&user.email, PASSWORD).await;
}

/// Waits until the browser is at the application, which then exchanges its code.
async fn session_of(node: &Node, browser: &Browser, application: &Server) -> Session {
    let start = format!("{}?code=", callback(application));
    browser.wait_for_url(&start).await;
    let body = json!({ "code": browser.address().await.strip_prefix(&start) });
    let exchanged = node.api.post("/auth/oauth/exchange", body).await;
    Session::of(&node.api, exchanged.expect_ok(200).data())
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn one_login_and_one_logout_serve_two_applications_and_the_account_page() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let [shop, forum] = applications(&node).await;
    let browser = Browser::visiting(&node).await;
    ask_for_login(&browser, &shop).await;
    sign_in(&browser, &alice).await;
    let in_shop = session_of(&node, &browser, &shop).await;
    ask_for_login(&browser, &forum).await;
    browser.press("Continue as alice@example.com").await;
    let in_forum = session_of(&node, &browser, &forum).await;
    browser.open("/ui/account").await;
    browser.expect_heading("Your account").await;
    let text = browser.text().await;
    assert_eq!(text.matches("Last active").count(), 2, "the registration and the browser: {text}");

    in_shop.log_out().await.expect_ok(200);
    in_forum.expect_revoked().await;
    browser.open("/ui/account").await;
    browser.expect_heading("Sign in").await;
    ask_for_login(&browser, &forum).await;
    assert!(!browser.has_control("Continue as alice@example.com").await);
    alice.session.expect_active().await;
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn an_owner_with_110_permissions_stays_signed_in() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.creates_organization("Acme").await;
    for number in 0..110 {
        let body = json!({ "id": format!("quarterly_reports_{number}:approve"), "name": "A" });
        answer(node.server(Method::POST, "/permissions").json(&body)).await.expect_ok(201);
    }
    let [shop, _] = applications(&node).await;
    let browser = Browser::visiting(&node).await;
    ask_for_login(&browser, &shop).await;
    sign_in(&browser, &alice).await;
    let session = session_of(&node, &browser, &shop).await;
    assert!(session.access_token.len() > 4096, "the token would fit into a cookie");
    browser.open("/ui/account").await;
    browser.expect_heading("Your account").await;
    browser.press("Sign out").await;
    browser.expect_heading("You are signed out").await;
    session.expect_revoked().await;
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn a_change_of_the_password_ends_a_copied_cookie() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    let mut copy = visitor.clone();
    copy.expect_signed_in().await;
    visitor.go_to("/ui/password").await;
    let change = [("currentPassword", PASSWORD), ("password", "Another-long-river-28!")];
    visitor.submit("/ui/password", &change).await;
    visitor.expect_heading("Your account");
    copy.go_to("/ui/account").await;
    copy.expect_heading("Sign in");
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn a_link_to_the_callback_yields_no_code() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let [shop, _] = applications(&node).await;
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
    let binding = browser_binding(visitor.cookie("janua-form").expect("a cookie"));
    let state = format!("{binding}.redirect_uri%3D{}", callback(&shop));
    visitor.go_to(&format!("/ui/callback?linked=1&state={state}")).await;
    visitor.expect_text("Continue as");
}
