//! SAML in Chromium with `pysaml2`. The provider is on another site than the node (`127.0.0.1` and
//! `localhost`), so the browser sends no `SameSite=Lax` cookie with its post to the ACS.

use janua_tests::Node;
use janua_tests::chromium::Browser;
use janua_tests::customers::Customer;
use janua_tests::ports::free_port;
use janua_tests::saml::{Connection, PySaml2};
use reqwest::Method;
use serde_json::{Value, json};

const ALICE: &str = "alice@acme.example";

/// Signs in on the provider's page, whose buttons select the protection of the response.
async fn sign_in_at_provider(browser: &Browser, choice: &str) {
    browser.expect_heading("pysaml2").await;
    browser.fill("email", ALICE).await;
    browser.press(choice).await;
}

#[tokio::test]
#[ignore = "needs Chromium, Node.js, Python and xmlsec1"]
async fn a_real_provider_is_connected_by_a_link_and_signs_an_employee_in() {
    let port = free_port();
    let node = Node::with("outbound.allow_private_addresses", true)
        .with("http.listen", format!("127.0.0.1:{port}"))
        .with("http.public_url", format!("http://localhost:{port}"))
        .start()
        .await;
    let acme = Customer::create(&node, "acme").await;
    node.verifies_domain(&acme.id, &acme.domain).await;
    let connection = async || {
        let listed = acme.send(Method::GET, "/connections", Value::Null).await.expect_ok(200);
        Connection(listed.data()["connections"][0].clone())
    };
    let link = acme.send(Method::POST, "/setup-links", json!({})).await.expect_ok(201);
    let browser = Browser::visiting(&node).await;
    let page = link.text_of("url").replace(browser.origin(), "");
    browser.open(&page).await;

    browser.press("Use SAML instead").await;
    browser.expect_text("/acs").await;
    let provider = PySaml2::start(connection().await.text("spMetadataUrl"));
    assert_eq!(browser.accessibility_violations().await, Vec::<String>::new());
    browser.fill("metadataUrl", &provider.metadata_url).await;
    browser.press("Save and continue").await;
    browser.expect_text("Connection saved.").await;
    browser.open(&format!("{page}&step=test")).await;
    for (choice, result) in
        [("Sign nothing", "signature"), ("Sign the response", "alice@acme.example can sign in")]
    {
        browser.press("Start a test login").await;
        sign_in_at_provider(&browser, choice).await;
        browser.expect_text(result).await;
    }
    browser.expect_text("urn:oid:2.5.4.42").await;
    browser.confirm("Finish setup").await;
    browser.expect_heading("Single sign-on is on").await;

    let first_certificates = connection().await.0["certificates"].clone();
    for choice in [
        "Sign the response",
        "Sign the assertion",
        "Encrypt the assertion",
        "Replace the certificate",
        "Accept only HTTP-POST",
    ] {
        browser.open("/ui/sign-in").await;
        browser.fill("email", ALICE).await;
        browser.press("Continue").await;
        browser.press("Continue with single sign-on").await;
        sign_in_at_provider(&browser, choice).await;
        browser.expect_text("You are signed in as alice@acme.example.").await;
        browser.press("Sign out").await;
        browser.expect_heading("You are signed out").await;
    }
    // The page for a response without a flow has this link.
    browser.open(&format!("/ui/sign-in?connection={}", connection().await.text("id"))).await;
    browser.press("Continue with acme.example").await;
    browser.expect_text("Posted request").await;
    sign_in_at_provider(&browser, "Sign the response").await;
    browser.expect_text("You are signed in as alice@acme.example.").await;
    assert_ne!(connection().await.0["certificates"], first_certificates);
    let members = acme.send(Method::GET, "/members", Value::Null).await;
    assert!(members.text.contains("Liddell"), "{}", members.text);
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}
