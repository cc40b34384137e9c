//! Logins that the identity provider initiates.

use janua_tests::Response;
use janua_tests::browser::parameter;
use janua_tests::node::answer;
use janua_tests::saml::{
    APPLICATION, Assertion, Login, SigningKey, exchange, form, redirect_target,
};
use janua_tests::visitor::Visitor;
use serde_json::{Value, json};
use url::Position;

use super::{ALICE, Scene, expect_invalid_field};

async fn post(scene: &Scene, assertion: &Assertion, relay_state: Option<&str>) -> Response {
    let xml = assertion.signed_by(&scene.provider.key);
    answer(form(&scene.node.api, &scene.connection, &xml, relay_state)).await
}

/// Returns the login code that the application receives, if any.
fn code(posted: &Response) -> Option<String> {
    let page = (posted.status != 401).then(|| redirect_target(posted))?;
    assert!(page.as_str().starts_with(&format!("{APPLICATION}?")), "{page}");
    Some(parameter(&page, "code")).filter(|code| !code.is_empty())
}

/// Posts the response of a tile. Returns the path and the query of the page that follows.
async fn tile(scene: &Scene) -> String {
    let url = redirect_target(&post(scene, &scene.assertion(ALICE), None).await);
    assert_eq!(url.path(), "/ui/sign-in");
    url[Position::BeforePath..].to_owned()
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_tile_starts_a_login_only_after_a_click() {
    let scene = Scene::start().await;
    scene.node.configure(json!({ "applicationUrl": "https://app.example.com" })).await;
    let mut tab = Visitor::open(&scene.node, &tile(&scene).await).await;
    assert_eq!((tab.page.status, tab.page.header("refresh")), (200, ""));
    tab.expect_text("Continue with acme.example");
    assert!(!scene.has_account(ALICE).await);

    tab.submit("/ui/provider", &[]).await;
    let url = tab.redirect_target().parse().unwrap();
    let login = Login::at(url, &scene.node.api, &scene.connection);
    let callback = redirect_target(&login.post(&scene.response(&login, ALICE)).await);
    tab.go_to(&callback[Position::BeforePath..]).await;
    let page = redirect_target(&tab.page);
    tab.go_to(&page[Position::BeforePath..]).await;
    let target = format!("https://app.example.com/?janua_organization={}", scene.acme.id);
    assert_eq!(tab.redirect_target(), target);
    assert_eq!(scene.reason().await, Value::Null);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_provider_that_does_not_name_the_request_causes_a_failure() {
    let scene = Scene::start().await;
    let xml = scene.assertion(ALICE).signed_by(&scene.provider.key);
    assert!(scene.start_login().await.finish(&xml).await.is_err());
    assert_eq!(scene.reason().await, "request");
    assert!(!scene.has_account(ALICE).await);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_provider_initiates_a_login_only_to_a_registered_redirect_url() {
    let scene = Scene::start().await;
    tile(&scene).await;
    let elsewhere = json!({ "idpInitiatedRedirectUri": "https://evil.example/" });
    expect_invalid_field(scene.try_change(elsewhere).await, "idpInitiatedRedirectUri");
    let on = json!({ "idpInitiatedRedirectUri": APPLICATION });
    assert_eq!(scene.change(on.clone()).await["idpInitiatedRedirectUri"], APPLICATION);

    let valid = || scene.assertion(ALICE);
    for rejected in [
        Assertion { request_id: Some("_a-request".into()), ..valid() },
        Assertion { audience: "https://other.example".into(), ..valid() },
        scene.assertion("alice@bank.example"),
    ] {
        assert_eq!(code(&post(&scene, &rejected, None).await), None);
    }
    assert!(!scene.has_account("alice@").await);
    let open_flow = scene.start_login().await.relay_state();
    for relay_state in [None, Some("https://evil.example/"), Some(&*open_flow)] {
        let code = code(&post(&scene, &valid(), relay_state).await).unwrap();
        assert_eq!(exchange(&scene.node.api, &code).await.me().await.text_of("email"), ALICE);
    }

    scene.change(json!({ "idpInitiatedRedirectUri": Value::Null })).await;
    tile(&scene).await;
    scene.change(on).await;
    scene.change(json!({ "enabled": false })).await;
    assert!((400..500).contains(&post(&scene, &valid(), None).await.status));
    scene.change(json!({ "enabled": true })).await;
    scene.node.configure(json!({ "redirectUrls": [] })).await;
    tile(&scene).await;
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn an_assertion_is_accepted_once_even_after_a_restart() {
    let scene = Scene::start().await;
    scene.change(json!({ "idpInitiatedRedirectUri": APPLICATION })).await;
    let assertion = scene.assertion(ALICE);
    assert!(code(&post(&scene, &assertion, None).await).is_some());
    assert_eq!(code(&post(&scene, &assertion, None).await), None);
    scene.node.restart().await;
    assert_eq!(code(&post(&scene, &assertion, None).await), None);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn only_signed_responses_of_the_provider_become_the_last_failure() {
    let scene = Scene::start().await;
    let valid = scene.assertion(ALICE);
    let forged = valid.signed_by(&SigningKey::generate());
    let navigation =
        form(&scene.node.api, &scene.connection, &forged, None).header("Accept", "text/html");
    let page = answer(navigation).await;
    let link = format!("connection={}", scene.connection.text("id"));
    assert!(page.status == 401 && page.text.contains(&link), "{}", page.text);
    post(&scene, &Assertion { request_id: Some("_ended".into()), ..valid.clone() }, None).await;
    tile(&scene).await;
    assert_eq!(scene.reason().await, Value::Null);

    scene.change(json!({ "idpInitiatedRedirectUri": APPLICATION })).await;
    assert!(code(&post(&scene, &valid, None).await).is_some());
    for (assertion, reason) in [
        (Assertion { audience: "urn:other".into(), ..valid.clone() }, "audience"),
        (Assertion { status: "Responder", ..valid.clone() }, "status"),
        (scene.assertion("alice@bank.example"), "account"),
        (valid, "replay"),
    ] {
        assert_eq!(code(&post(&scene, &assertion, None).await), None);
        assert_eq!(scene.reason().await, reason);
    }
}
