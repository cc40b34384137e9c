//! Logins that the identity provider initiates.

use janua_tests::Response;
use janua_tests::browser::parameter;
use janua_tests::node::answer;
use janua_tests::saml::{APPLICATION, Assertion, SigningKey, exchange, form, redirect_target};
use serde_json::{Value, json};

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

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_provider_initiates_a_login_only_to_a_registered_redirect_url() {
    let scene = Scene::start().await;
    assert_eq!(post(&scene, &scene.assertion(ALICE), None).await.status, 401);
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
    assert_eq!(post(&scene, &valid(), None).await.status, 401);
    scene.change(on).await;
    scene.change(json!({ "enabled": false })).await;
    assert!((400..500).contains(&post(&scene, &valid(), None).await.status));
    scene.change(json!({ "enabled": true })).await;
    scene.node.configure(json!({ "redirectUrls": [] })).await;
    assert_eq!(post(&scene, &valid(), None).await.status, 401);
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
    assert!(page.header("refresh").ends_with(&link), "{:?}", page.headers);
    post(&scene, &Assertion { request_id: Some("_ended".into()), ..valid.clone() }, None).await;
    assert_eq!(scene.reason().await, Value::Null);
    post(&scene, &valid, None).await.expect_error(401, "invalid_token");
    assert_eq!(scene.reason().await, "request");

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
