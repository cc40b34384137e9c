//! The steps of a login, and their binding to one browser.

use janua_tests::Browser;
use janua_tests::browser::parameter;
use janua_tests::saml::{Login, attribute, exchange, redirect_target};
use serde_json::json;

use super::{ALICE, Scene, expect_error, expect_no_login};

const MALLORY: &str = "mallory@acme.example";

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn an_address_leads_to_the_provider_with_a_minimal_request() {
    let scene = Scene::start().await;
    let found = scene.node.api.post("/auth/sso/discover", json!({ "email": ALICE })).await;
    assert_eq!(found.expect_ok(200).text_of("connectionId"), scene.connection.text("id"));
    let login = Login::start_with(&scene.node.api, &scene.connection, "&login_hint=alice").await;
    let url = &login.url;
    let request = login.request();
    assert!(url.as_str().starts_with(&format!("{}&", scene.provider.sso_url())), "{url}");
    assert!((1..=80).contains(&login.relay_state().len()), "{url}");
    assert_eq!(parameter(url, "Signature"), "");
    assert_eq!(attribute(&request, "Destination"), scene.provider.sso_url());
    assert_eq!(attribute(&request, "AssertionConsumerServiceURL"), scene.connection.text("acsUrl"));
    assert!(request.contains(&format!(">{}<", scene.connection.text("spEntityId"))), "{request}");
    for absent in ["RequestedAuthnContext", "Format=", "Subject"] {
        assert!(!request.contains(absent), "{request}");
    }

    let wish = r#"<IDPSSODescriptor WantAuthnRequestsSigned="true""#;
    let xml = scene.provider.metadata().replace("<IDPSSODescriptor", wish);
    scene.change(json!({ "metadataXml": xml })).await;
    let signed = scene.start_login().await;
    let algorithm = "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256";
    assert_eq!(parameter(&signed.url, "SigAlg"), algorithm);
    assert_ne!(parameter(&signed.url, "Signature"), "");
    assert_ne!(attribute(&signed.request(), "ID"), attribute(&request, "ID"));
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_account_is_created_at_the_callback_which_works_once() {
    let scene = Scene::start().await;
    let mut login = scene.start_login().await;
    let mut second_tab = login.browser.clone();
    let posted = login.post(&scene.response(&login, ALICE)).await;
    let callback = redirect_target(&posted);
    assert_eq!(callback.path(), format!("/auth/oauth/{}/callback", scene.connection.text("id")));
    assert_eq!(parameter(&callback, "state"), login.relay_state());
    assert!(!scene.has_account(ALICE).await);

    let code = login.follow(&posted).await.unwrap();
    let session = exchange(&scene.node.api, &code).await;
    let me = session.me().await.expect_ok(200);
    assert_eq!((me.text_of("email"), &me.data()["emailVerified"]), (ALICE.into(), &json!(true)));
    assert!(scene.has_account(ALICE).await);
    expect_no_login(&second_tab.asks(callback.as_str()).await);
    assert_eq!(session.list().await.len(), 1);
    assert!(!scene.node.log.text().contains(&parameter(&callback, "code")));
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_starter_of_a_login_cannot_collect_the_session_of_a_victim() {
    let scene = Scene::start().await;
    let path = format!("/auth/oauth/{}/callback", scene.connection.text("id"));
    let own = scene.start_login().await;
    let own_callback = redirect_target(&own.post(&scene.response(&own, MALLORY)).await);
    for guess in ["", "guess", &parameter(&own_callback, "code")] {
        // Mallory has the cookie. Alice opens Mallory's link, and her browser receives the secret.
        let mut login = scene.start_login().await;
        redirect_target(&login.post(&scene.response(&login, ALICE)).await);
        let state = login.relay_state();
        expect_no_login(&login.browser.visit(&format!("{path}?state={state}&code={guess}")).await);
        expect_no_login(
            &scene.node.api.post(&path, json!({ "state": state, "code": guess })).await,
        );
    }
    let mut early = scene.start_login().await;
    let without_response = format!("{path}?state={}&code=guess", early.relay_state());
    expect_no_login(&early.browser.visit(&without_response).await);
    assert!(!scene.has_account(ALICE).await);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_victim_is_not_signed_in_by_the_response_to_another_browser() {
    let scene = Scene::start().await;
    let callback_of_mallory = async || {
        let login = scene.start_login().await;
        redirect_target(&login.post(&scene.response(&login, MALLORY)).await)
    };
    for mut victim in [Browser::new(&scene.node.api), scene.start_login().await.browser] {
        expect_no_login(&victim.asks(callback_of_mallory().await.as_str()).await);
    }
    let callback = callback_of_mallory().await;
    let [state, code] = ["state", "code"].map(|name| parameter(&callback, name));
    let body = json!({ "state": state, "code": code });
    expect_no_login(&scene.node.api.post(callback.path(), body).await);

    let mut victim = scene.start_login().await;
    let foreign = scene.response(&scene.start_login().await, MALLORY);
    expect_error(victim.finish(&foreign).await, "invalid_credentials");
    assert_eq!(scene.reason().await, "request");
    assert!(!scene.has_account(MALLORY).await);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_login_code_needs_the_verifier_of_its_challenge() {
    // RFC 7636, appendix B.
    let challenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
    let verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
    let scene = Scene::start().await;
    let query = format!("&code_challenge={challenge}&code_challenge_method=S256");
    for (verifier, status) in [(None, 401), (Some(verifier), 200)] {
        let mut login = Login::start_with(&scene.node.api, &scene.connection, &query).await;
        let posted = login.post(&scene.response(&login, ALICE)).await;
        let body =
            json!({ "code": login.follow(&posted).await.unwrap(), "codeVerifier": verifier });
        scene.node.api.post("/auth/oauth/exchange", body).await.expect_http(status);
    }
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_login_and_a_spent_assertion_id_survive_a_restart() {
    let scene = Scene::start().await;
    let mut login = scene.start_login().await;
    let assertion = scene.assertion(ALICE);
    let response = login.answered_by(assertion.clone()).signed_by(&scene.provider.key);
    let posted = login.post(&response).await;
    scene.node.restart().await;
    assert_eq!(login.post(&response).await.status, 401);
    login.follow(&posted).await.unwrap();
    expect_error(scene.sign_in(assertion).await, "invalid_credentials");
    assert_eq!(scene.reason().await, "replay");
}
