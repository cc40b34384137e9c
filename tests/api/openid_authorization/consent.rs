//! The consent page, and the page of the user's applications.

use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

use super::{Application, PAGE, scene, with_form};

#[tokio::test]
async fn consent_is_asked_once_for_each_scope_and_resource() {
    let (node, _, alice, mut tab) = scene(json!({})).await;
    let api = "https://api.example";
    let logo = "https://cdn.example/logo.png";
    let scopes = json!([{ "name": "notes:list" }, { "name": "notes:read", "description": "Read your notes" }]);
    let resource = json!({ "name": "Notes API", "identifier": api, "scopes": scopes });
    answer(node.server(Method::POST, "/resource-servers").json(&resource)).await.expect_ok(201);
    let resources = json!([{ "identifier": api, "scopes": ["notes:list", "notes:read"] }]);
    let settings = json!({ "firstParty": false, "logoUrl": logo, "resources": resources });
    let notes = Application::create(&node, settings).await;

    tab.open(&notes.address(&[("scope", "openid email")])).await;
    tab.expect_consent();
    for text in ["Authorize Notes", "app.example", &alice.email, "See your email address", logo] {
        tab.0.expect_text(text);
    }
    tab.0.expect_text("until you revoke it");
    assert!(tab.page().header("content-security-policy").contains("https://cdn.example"));
    tab.decide("deny").await;
    tab.expect_error("access_denied");

    for (request, text) in [
        (&[("scope", "openid email")][..], "See your email address"),
        (&[("scope", "openid profile")], "See your name"),
        (&[("scope", "openid notes:list"), ("resource", api)], "Notes API"),
        (&[("scope", "notes:read"), ("resource", api)], "Read your notes"),
    ] {
        tab.open(&notes.address(request)).await;
        tab.0.expect_text(text);
        tab.decide("allow").await;
        assert_eq!(tab.page().status, 200, "a form is never followed by a redirect");
        notes.redeem(&tab).await;
        notes.tokens(&mut tab, request).await;
    }
    notes.tokens(&mut tab, &[("scope", "profile email")]).await;
    tab.open(&notes.address(&[("prompt", "consent")])).await;
    tab.expect_consent();
}

#[tokio::test]
async fn a_native_client_always_asks_and_a_first_party_never() {
    let native = "http://127.0.0.1/cb";
    let settings =
        |is_own| json!({ "authMethod": "none", "redirectUris": [native], "firstParty": is_own });
    let (node, own, _, mut tab) = scene(settings(true)).await;
    tab.open(&own.address(&[("redirect_uri", native), ("prompt", "consent")])).await;
    tab.code();
    let other = Application::create(&node, settings(false)).await;
    for _ in 0..2 {
        tab.open(&other.address(&[("redirect_uri", native)])).await;
        tab.decide("allow").await;
        tab.code();
    }
}

#[tokio::test]
async fn consent_is_valid_only_from_its_page_and_for_its_user() {
    let (node, notes, _, mut tab) = scene(json!({ "firstParty": false })).await;
    tab.open(&notes.address(&[])).await;
    let of_alice = tab.page().clone();
    let address = tab.0.link(PAGE);
    let forged = with_form(tab.0.request(Method::POST, &address), "decision=allow".into());
    let rejected = answer(forged).await;
    assert_eq!((rejected.status, rejected.header("cross-origin-opener-policy")), (403, ""));
    node.configure(json!({ "allowedOrigins": ["https://app.example"] })).await;
    let read = answer(
        tab.0.request(Method::GET, &notes.address(&[])).header("Origin", "https://app.example"),
    )
    .await;
    assert_eq!(read.header("access-control-allow-origin"), "", "no other page reads the form");
    tab.open(&format!("{address}&decision=allow")).await;
    tab.expect_consent();

    let bob = node.register("bob").await;
    tab.follow_link("/ui/sign-in").await;
    tab.sign_in(&bob).await;
    tab.0.page = of_alice;
    tab.decide("allow").await;
    tab.expect_consent();
    tab.0.expect_text(&bob.email);
}

#[tokio::test]
async fn the_pages_of_a_login_name_the_client_once() {
    let (_node, notes, _, mut tab) = scene(json!({})).await;
    tab.open(&notes.address(&[("prompt", "login")])).await;
    for path in ["/ui/sign-up", "/ui/sign-in"] {
        tab.follow_link(path).await;
        tab.0.expect_text("to continue to Notes");
        assert!(!tab.page().text.contains("<bdi>app.example"), "{path} also names the host");
    }
}

#[tokio::test]
async fn a_user_revokes_an_application_on_the_account_page() {
    let (_node, notes, _, mut tab) = scene(json!({ "firstParty": false })).await;
    tab.open(&notes.address(&[])).await;
    tab.decide("allow").await;
    let tokens = notes.redeem(&tab).await;
    tab.open("/ui/account").await;
    tab.follow_link("/ui/applications").await;
    tab.0.expect_text("Notes");
    tab.0.expect_text("Confirm your identity");
    tab.submit("/ui/applications", &[]).await;
    tab.0.expect_text("You have not authorized any applications.");
    assert!(!notes.is_active(&tokens).await);
    tab.open(&notes.address(&[])).await;
    tab.expect_consent();
}

#[tokio::test]
async fn only_the_redirect_uri_of_the_request_forces_consent() {
    let native = "http://127.0.0.1/cb";
    let uris = [super::BACK, native];
    let settings = json!({ "authMethod": "none", "redirectUris": uris, "firstParty": false });
    let (_node, notes, _, mut tab) = scene(settings).await;
    tab.open(&notes.address(&[])).await;
    tab.decide("allow").await;
    notes.tokens(&mut tab, &[]).await;
    tab.open(&notes.address(&[("redirect_uri", native)])).await;
    tab.expect_consent();
}

#[tokio::test]
async fn a_silent_request_without_consent_reveals_no_membership() {
    let (node, notes, alice, mut tab) = scene(json!({ "firstParty": false })).await;
    alice.session.creates_organization("Acme").await;
    node.register("bob").await.session.creates_organization("Globex").await;
    for slug in ["acme", "globex", "unknown"] {
        tab.open(&notes.address(&[("prompt", "none"), ("organization", slug)])).await;
        tab.expect_error("consent_required");
    }
}
