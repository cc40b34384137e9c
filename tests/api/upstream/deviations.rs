//! Deviations of real providers from the standard.

use janua_tests::browser::{location, parameter};
use janua_tests::issuer::{Issuer, Signature};
use janua_tests::tls_proxy::TlsProxy;
use janua_tests::{Browser, Node, Session};
use serde_json::{Value, json};

use super::{
    PAGE, alice, body, changed, configure, post_form, scene, sign_in, start_login, start_login_with,
};

#[tokio::test]
async fn claims_that_are_not_used_may_have_any_form() {
    let (node, issuer) = scene().await;
    issuer.sign(Signature::Own, |claims| {
        // Auth0, LinkedIn, and a provider with times as text.
        claims["updated_at"] = "2025-01-15T10:30:00.000Z".into();
        claims["locale"] = json!({ "country": "US", "language": "en" });
        claims["exp"] = claims["exp"].to_string().into();
        claims["email_verified"] = "true".into();
    });
    let answer = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    let session = Session::of(&node.api, answer.data());
    assert_eq!(session.me().await.data()["emailVerified"], true);
}

#[tokio::test]
async fn claims_that_are_used_may_have_several_forms() {
    let (node, issuer) = scene().await;
    for (at, (name, value)) in [
        ("sub", json!(4711)),
        ("aud", json!([janua_tests::issuer::CLIENT])),
        ("azp", json!(janua_tests::issuer::CLIENT)),
        ("email", json!(" Carol@Example.COM ")),
        ("email", json!(["dave@example.com"])),
        ("email_verified", json!(1)),
        ("given_name", json!({})),
        ("picture", json!({ "data": { "url": "https://cdn.example.com/a.png" } })),
    ]
    .into_iter()
    .enumerate()
    {
        let email = format!("user{at}@example.com");
        let user = changed(&alice(), json!({ "sub": format!("user-{at}"), "email": email }));
        let claim = name;
        let sent = value.clone();
        issuer.sign(Signature::Own, move |claims| claims[claim] = sent.clone());
        let answer = sign_in(&node, &issuer, &user).await;
        assert_eq!(answer.status, 200, "{name}: {value}: {}", answer.text);
    }
}

#[tokio::test]
async fn deviations_with_a_risk_need_a_setting() {
    let issuer = Issuer::start().await;
    // The tenant's provider is on loopback, which only the operator may allow.
    let node = Node::with("outbound.allow_private_addresses", "true").start().await;
    let settings = |more: Value| {
        let mut provider = json!({
            "clientId": janua_tests::issuer::CLIENT, "clientSecret": janua_tests::issuer::SECRET,
            "issuer": issuer.base(), "enabled": true,
        });
        for (name, value) in more.as_object().expect("an object") {
            provider[name] = value.clone();
        }
        json!({ "redirectUrls": [PAGE], "oauth": { "acme": provider } })
    };
    issuer.sign(Signature::Own, |claims| {
        claims["aud"] = json!([janua_tests::issuer::CLIENT, "project"]);
    });
    configure(&node, settings(json!({}))).await;
    sign_in(&node, &issuer, &alice()).await.expect_error(401, "invalid_credentials");
    node.log.wait_for("trustedAudiences").await;
    configure(&node, settings(json!({ "trustedAudiences": ["project"] }))).await;
    sign_in(&node, &issuer, &alice()).await.expect_ok(200);

    issuer.sign(Signature::Own, |claims| {
        claims.as_object_mut().expect("claims").remove("nonce");
    });
    sign_in(&node, &issuer, &alice()).await.expect_error(401, "invalid_credentials");
    configure(&node, settings(json!({ "requireNonce": false }))).await;
    sign_in(&node, &issuer, &alice()).await.expect_ok(200);

    let mut bob = changed(&alice(), json!({ "sub": "bob", "email": "bob@example.com" }));
    bob.as_object_mut().expect("claims").remove("email_verified");
    configure(&node, settings(json!({ "trustEmail": true }))).await;
    let answer = sign_in(&node, &issuer, &bob).await.expect_ok(200);
    let session = Session::of(&node.api, answer.data());
    assert_eq!(session.me().await.data()["emailVerified"], true);
}

#[tokio::test]
async fn userinfo_may_be_a_signed_token() {
    let (node, issuer) = scene().await;
    issuer.sign_userinfo();
    let answer = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    assert_eq!(answer.text_of("user.email"), "alice@example.com");
}

#[tokio::test]
async fn a_replaced_key_is_accepted_at_once() {
    let (node, issuer) = scene().await;
    sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    for id in [Some("own"), None, Some("new")] {
        issuer.replace_key(id);
        sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    }
}

#[tokio::test]
async fn a_provider_may_return_the_browser_with_a_form() {
    let issuer = Issuer::start().await;
    let setup = Node::with("oauth.apple.base_url", issuer.base())
        .with("oauth.apple.client_id", janua_tests::issuer::CLIENT)
        .with("oauth.apple.client_secret", janua_tests::issuer::SECRET);
    let node = setup.start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    let mut browser = Browser::new(&node.api);
    let authorization_url = start_login_with(&mut browser, "apple").await;
    assert_eq!(parameter(&authorization_url, "response_mode"), "form_post");
    let back = issuer.approve(&authorization_url, &alice());
    let form = back.query().expect("parameters").to_owned() + "&user=%7B%7D";
    // The browser sends no cookie with the form of another site.
    let request = node.api.request(reqwest::Method::POST, "/auth/oauth/apple/callback");
    let request = request.header("content-type", "application/x-www-form-urlencoded").body(form);
    let redirected = janua_tests::node::answer(request).await;
    assert_eq!(redirected.status, 302, "{}", redirected.text);
    let path = redirected.header("location");
    assert!(!path.contains("user="), "names do not appear in an address: {path}");
    let landed = location(&browser.visit(path).await);
    assert!(parameter(&landed, "code").starts_with("code_"), "{landed}");
}

#[tokio::test]
async fn a_provider_may_read_the_secret_only_from_a_form() {
    let (node, issuer) = scene().await;
    issuer.accept_only_forms();
    sign_in(&node, &issuer, &alice()).await.expect_ok(200);
}

#[tokio::test]
async fn a_provider_may_reject_pkce_and_a_secret_in_a_header() {
    let issuer = Issuer::start().await;
    issuer.accept_only_forms();
    issuer.reject_pkce();
    issuer.sign(Signature::Own, |claims| {
        claims.as_object_mut().expect("claims").remove("nonce");
    });
    let setup = Node::with("oauth.linkedin.base_url", issuer.base())
        .with("oauth.linkedin.client_id", janua_tests::issuer::CLIENT)
        .with("oauth.linkedin.client_secret", janua_tests::issuer::SECRET);
    let node = setup.start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    let authorization_url = start_login_with(&mut Browser::new(&node.api), "linkedin").await;
    assert_eq!(parameter(&authorization_url, "code_challenge"), "");
    let back = issuer.approve_unchecked(&authorization_url, &alice());
    node.api.post("/auth/oauth/linkedin/callback", body(&back)).await.expect_ok(200);
}

#[tokio::test]
async fn a_provider_may_have_a_private_certificate_authority() {
    let issuer = Issuer::start().await;
    let proxy = TlsProxy::start(issuer.base()).await;
    issuer.set_public_base(proxy.base());
    let trusting = Issuer::known_at(proxy.base(), "acme", Node::prepare());
    let trusting = trusting.with("oauth.acme.ca_file", proxy.authority().display());
    let node = trusting.start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    let mut browser = Browser::new(&node.api);
    let authorization_url = start_login(&mut browser).await;
    let back = issuer.approve_unchecked(&authorization_url, &alice());
    post_form(&node, &back).await.expect_ok(200);

    let node = Issuer::known_at(proxy.base(), "acme", Node::prepare()).start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    let path = format!("/auth/oauth/acme?redirect_uri={PAGE}");
    let answer = Browser::new(&node.api).visit(&path).await;
    answer.expect_error(503, "service_unavailable");
}
