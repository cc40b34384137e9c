//! Mistakes of a developer lead to an explanation or to the right address.

use janua_tests::Node;
use janua_tests::chromium::Browser;
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::json;

/// Waits for a line of the log that names an address and a setting.
async fn expect_report(node: &Node, address: &str, setting: &str) {
    node.log.wait_for(address).await;
    let log = node.log.text();
    assert!(log.lines().any(|line| line.contains(address) && line.contains(setting)), "{log}");
}

#[tokio::test]
async fn page_and_log_name_an_unlisted_address_and_its_setting() {
    let node = Node::start().await;
    let path = "/ui/sign-in?redirect_uri=https://app.example/back%3Fkey%3Dhunter2";
    let visitor = Visitor::open(&node, path).await;
    assert_eq!(visitor.page.status, 400);
    visitor.expect_text("<code>https://app.example/back?…</code>");
    visitor.expect_text("redirectUrls");
    expect_report(&node, "https://app.example/back", "redirectUrls").await;

    node.configure(json!({ "allowedOrigins": ["https://listed.example"] })).await;
    for origin in ["https://listed.example", "https://other.example"] {
        let request = node.api.request(Method::OPTIONS, "/auth/login").header("Origin", origin);
        answer(request.header("Access-Control-Request-Method", "POST")).await;
    }
    expect_report(&node, "https://other.example", "allowedOrigins").await;
    let log = node.log.text();
    assert!(!log.contains("listed.example") && !log.contains("hunter2"), "{log}");
}

#[tokio::test]
#[ignore = "needs Chromium"]
async fn a_passkey_at_an_unlisted_origin_names_it_and_its_setting() {
    let node = Node::start().await;
    let browser = Browser::visiting(&node).await;
    browser.open("/ui/sign-in").await;
    browser.press("Sign in with a passkey").await;
    browser.expect_text(&format!("Passkeys do not work at {}.", browser.origin())).await;
    browser.expect_text("webauthn.origins").await;
    expect_report(&node, browser.origin(), "webauthn.origins").await;
}

#[tokio::test]
async fn pages_at_another_loopback_name_redirect_to_localhost() {
    let node = Node::start().await;
    let page = "/ui/sign-in?lang=es";
    for (host, mode, path, target) in [
        ("127.0.0.1:3000", "cors", page, "http://localhost:3000"),
        ("[::1]:3000", "navigate", "/ui/account", "http://localhost:3000"),
        ("127.0.0.1:3001", "navigate", page, "http://localhost:3001"),
        ("localhost:3001", "navigate", page, ""),
        ("id.example:3000", "navigate", page, ""),
        ("127.0.0.1:3000", "navigate", "/users/me", ""),
    ] {
        let request = node.api.request(Method::GET, path).header("Host", host);
        let response = answer(request.header("Sec-Fetch-Mode", mode)).await;
        let location = if target.is_empty() { String::new() } else { format!("{target}{path}") };
        assert_eq!(response.header("location"), location, "{host}{path}");
    }
}
