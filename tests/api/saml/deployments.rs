//! Providers as customers have configured them: with only HTTP-POST, or for a former service provider.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_tests::browser::Browser;
use janua_tests::node::answer;
use janua_tests::saml::{APPLICATION, Assertion, attribute};
use reqwest::Method;
use serde_json::{Value, json};

use super::{ALICE, Scene, expect_error, expect_invalid_field};

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_provider_with_only_http_post_receives_a_form() {
    let scene = Scene::start().await;
    let alice = scene.sign_in(scene.assertion(ALICE)).await.unwrap();
    let xml = scene.provider.metadata().replace("HTTP-Redirect", "HTTP-POST");
    scene.change(json!({ "metadataXml": xml })).await;
    let id = scene.connection.text("id");
    let link =
        alice.post(&format!("/auth/oauth/{id}/link"), json!({ "redirectUri": APPLICATION })).await;
    let link = link.expect_ok(200).text_of("authorizationUrl").replace("http://localhost:3000", "");
    let mut browser = Browser::new(&scene.node.api);
    for path in [format!("/auth/sso/{id}?redirect_uri={APPLICATION}"), link] {
        let page = browser.visit(&path).await;
        assert_eq!(
            (page.status, attribute(&page.text, "action")),
            (200, &*scene.provider.sso_url())
        );
        // Without `allow-same-origin`, the post has no `SameSite` cookies of the application.
        let policy = page.header("content-security-policy");
        assert!(policy.ends_with("; sandbox allow-forms allow-scripts"), "{policy}");
        let request =
            String::from_utf8(STANDARD.decode(attribute(&page.text, "value")).unwrap()).unwrap();
        assert!(request.starts_with("<samlp:AuthnRequest") && !request.contains("Signature"));
    }
    assert_eq!(browser.visit("/ui/saml?token=unknown").await.status, 401);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn only_a_server_sets_the_names_of_a_former_service_provider() {
    let scene = Scene::start().await;
    let entity = "urn:auth0:example:acme";
    let alias = "https://old.example/callback?connection=acme";
    let path = format!("/organizations/{}{}", scene.acme.id, scene.connection.path());
    let patch = |body: Value| answer(scene.node.server(Method::PATCH, &path).json(&body));
    let former =
        || Assertion { audience: entity.into(), recipient: alias.into(), ..scene.assertion(ALICE) };
    for (field, value, invalid, reason) in
        [("spEntityId", entity, "", "audience"), ("acsAlias", alias, "javascript:a", "recipient")]
    {
        expect_error(scene.sign_in(former()).await, "invalid_credentials");
        assert_eq!(scene.reason().await, reason);
        assert_eq!(scene.try_change(json!({ field: value })).await.status, 403);
        let new = json!({ "type": "saml", "enabled": false, field: value });
        assert_eq!(scene.acme.send(Method::POST, "/connections", new).await.status, 403);
        expect_invalid_field(patch(json!({ field: invalid })).await, field);
        assert_eq!(patch(json!({ field: value })).await.expect_ok(200).text_of(field), value);
    }
    assert_eq!(scene.shown().await["acsUrl"], scene.connection.text("acsUrl"));
    let request = scene.start_login().await.request();
    assert!(request.contains(entity) && request.contains(alias), "{request}");
    for assertion in [former(), scene.assertion(ALICE)] {
        scene.sign_in(assertion).await.unwrap();
    }
    patch(json!({ "spEntityId": null, "acsAlias": null })).await.expect_ok(200);
    expect_error(scene.sign_in(former()).await, "invalid_credentials");
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_first_address_in_a_verified_domain_counts_and_a_rejection_is_recorded() {
    let scene = Scene::start().await;
    let private = || scene.assertion("alice@home.example");
    expect_error(scene.sign_in(private()).await, "email_domain_not_allowed");
    let failure = &scene.shown().await["lastFailure"];
    let message = "Expected an email address in a verified domain [acme.example], received a user at home.example";
    assert_eq!([&failure["reason"], &failure["message"]], ["account", message]);
    let all = private().with(&[("email", ALICE), ("email", "liddell@acme.example")]);
    assert_eq!(scene.sign_in(all).await.unwrap().me().await.text_of("email"), ALICE);
}
