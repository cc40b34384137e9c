//! Manipulated OAuth flows.

use janua_tests::browser::{location, parameter};
use janua_tests::issuer::Issuer;
use janua_tests::{Browser, Node, Session, concurrently};
use reqwest::Url;
use serde_json::json;

use super::{
    PAGE, alice, body, changed, configure, post_form, scene, sign_in, start_login, start_login_with,
};

fn mallory() -> serde_json::Value {
    changed(&alice(), json!({ "sub": "mallory", "email": "mallory@example.com" }))
}

#[tokio::test]
async fn an_unlisted_redirect_uri_is_rejected() {
    let (node, _issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    for page in [
        "//evil.example",
        "/%5Cevil.example",
        "https://evil.example/auth/callback",
        "https://app.example.com@evil.example/auth/callback",
        "https://evil.example%5C@app.example.com/auth/callback",
        "https://app.example.com%09/auth/callback",
        "https://app.example.com/auth%0D%0Acallback",
        "http://app.example.com/auth/callback",
        "https://app.example.com:8443/auth/callback",
        "https://app.example.com/auth/callback/",
        "https://app.example.com/auth/callback?next=//evil.example",
        "https://app.example.com/auth/callback%23x",
        "javascript:alert(1)",
        "data:text/html,x",
        "",
    ] {
        let answer = browser.visit(&format!("/auth/oauth/acme?redirect_uri={page}")).await;
        let answer = answer.expect_error(400, "validation_error");
        assert_eq!(answer.fields_at_fault(), ["redirect_uri"].into(), "{page}");
        assert_eq!(answer.header("location"), "");
    }
    let twice = format!("/auth/oauth/acme?redirect_uri={PAGE}&redirect_uri=https://evil.example");
    browser.visit(&twice).await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_removed_redirect_uri_is_rejected() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    configure(&node, json!({ "redirectUrls": [] })).await;
    browser.asks(back.as_str()).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_state_is_single_use_under_concurrency() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    post_form(&node, &back).await.expect_ok(200);
    post_form(&node, &back).await.expect_error(401, "token_used");
    browser.asks(back.as_str()).await.expect_error(401, "token_used");

    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    let api = node.api.clone();
    let body = body(&back);
    let answers = concurrently(8, |_| {
        let api = api.clone();
        let body = body.clone();
        async move { api.post("/auth/oauth/acme/callback", body).await }
    });
    let mut statuses: Vec<_> = answers.await.into_iter().map(|answer| answer.status).collect();
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 401, 401, 401, 401, 401, 401, 401]);
}

#[tokio::test]
async fn an_unknown_state_is_rejected() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    let code = parameter(&back, "code");
    for state in ["nonsense".to_owned(), format!("state_1_{}", "x".repeat(43))] {
        let body = json!({ "code": code, "state": state });
        let answer = node.api.post("/auth/oauth/acme/callback", body).await;
        answer.expect_error(401, "invalid_token");
        let path = format!("/auth/oauth/acme/callback?code={code}&state={state}");
        browser.visit(&path).await.expect_error(401, "invalid_token");
    }
    let without = json!({ "code": code });
    node.api.post("/auth/oauth/acme/callback", without).await.expect_error(400, "validation_error");
    post_form(&node, &back).await.expect_ok(200);
}

#[tokio::test]
async fn a_code_is_rejected_in_another_flow() {
    let (node, issuer) = scene().await;
    let mut hers = Browser::new(&node.api);
    let mut his = Browser::new(&node.api);
    let her_back = issuer.approve(&start_login(&mut hers).await, &alice());
    let his_back = issuer.approve(&start_login(&mut his).await, &mallory());
    // He uses the stolen code in his own flow, which has another PKCE verifier.
    let injected =
        json!({ "code": parameter(&her_back, "code"), "state": parameter(&his_back, "state") });
    let answer = node.api.post("/auth/oauth/acme/callback", injected).await;
    answer.expect_error(401, "invalid_credentials");
    // A rejected code ends its flow.
    post_form(&node, &his_back).await.expect_error(401, "token_used");
}

#[tokio::test]
async fn nonces_and_challenges_belong_to_their_flow() {
    let (node, issuer) = scene().await;
    for swapped in ["nonce", "code_challenge"] {
        let mut hers = Browser::new(&node.api);
        let mut his = Browser::new(&node.api);
        let hers = start_login(&mut hers).await;
        let his = start_login(&mut his).await;
        let mut twisted = his.clone();
        let pairs = his.query_pairs().map(|(name, value)| match &*name {
            name if name == swapped => (name.to_owned(), parameter(&hers, name)),
            name => (name.to_owned(), value.into_owned()),
        });
        let pairs: Vec<_> = pairs.collect();
        twisted.query_pairs_mut().clear().extend_pairs(pairs);
        let back = issuer.approve(&twisted, &alice());
        post_form(&node, &back).await.expect_error(401, "invalid_credentials");
    }
}

#[tokio::test]
async fn a_removed_challenge_is_detected() {
    let (node, issuer) = scene().await;
    let authorization_url = start_login(&mut Browser::new(&node.api)).await;
    let mut stripped = authorization_url.clone();
    let kept = authorization_url.query_pairs().into_owned();
    let kept: Vec<_> = kept.filter(|(name, _)| !name.starts_with("code_challenge")).collect();
    stripped.query_pairs_mut().clear().extend_pairs(kept);
    let back = issuer.approve_unchecked(&stripped, &alice());
    post_form(&node, &back).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn login_csrf_is_prevented() {
    let (node, issuer) = scene().await;
    let mut his = Browser::new(&node.api);
    let mut hers = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut his).await, &mallory());
    // Her browser opens the callback URL of his login; it has a login of its own in progress.
    start_login(&mut hers).await;
    hers.asks(back.as_str()).await.expect_error(401, "invalid_token");
    let landed = location(&his.asks(back.as_str()).await);
    assert!(parameter(&landed, "code").starts_with("code_"));
}

#[tokio::test]
async fn the_cookie_of_a_flow_is_kept_from_scripts_and_other_sites() {
    let issuer = Issuer::start().await;
    for (public, name) in
        [("http://localhost:3000", "janua_oauth_"), ("https://id.example", "__Host-janua_oauth_")]
    {
        let node = issuer.known_as("acme", Node::with("http.public_url", public)).start().await;
        configure(&node, json!({ "redirectUrls": [PAGE] })).await;
        let path = format!("/auth/oauth/acme?redirect_uri={PAGE}");
        let answer = Browser::new(&node.api).visit(&path).await;
        let cookie = answer.header("set-cookie");
        assert!(cookie.starts_with(name), "{cookie}");
        for part in ["Path=/", "HttpOnly", "SameSite=Lax", "Max-Age=600"] {
            assert!(cookie.contains(part), "{cookie}");
        }
        assert_eq!(cookie.contains("Secure"), public.starts_with("https"), "{cookie}");
    }
}

/// Starts a second provider, which an attacker controls.
async fn two_providers() -> (Node, Issuer, Issuer) {
    let honest = Issuer::start().await;
    let evil = Issuer::start().await;
    let setup = evil.known_as("evil", honest.known_as("acme", Node::prepare()));
    let node = setup.start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    (node, honest, evil)
}

#[tokio::test]
async fn a_provider_cannot_answer_for_another() {
    let (node, honest, evil) = two_providers().await;
    let mut browser = Browser::new(&node.api);
    let authorization_url = start_login(&mut browser).await;
    let back = honest.approve(&authorization_url, &alice());
    // The code arrives at the wrong callback, and is not sent to any provider.
    let wrong = back.as_str().replace("/acme/", "/evil/");
    browser.asks(&wrong).await.expect_error(401, "invalid_token");
    let answer = node.api.post("/auth/oauth/evil/callback", body(&back)).await;
    answer.expect_error(401, "invalid_token");
    // Responses with the issuer of another provider or without an issuer are rejected too.
    let mut mixed: Url = back.clone();
    let pairs = |iss: Option<&str>| {
        let pairs = back.query_pairs().into_owned().filter(|(name, _)| name != "iss");
        pairs.chain(iss.map(|iss| ("iss".to_owned(), iss.to_owned()))).collect::<Vec<_>>()
    };
    for iss in [Some(evil.base()), None] {
        mixed.query_pairs_mut().clear().extend_pairs(pairs(iss));
        browser.asks(mixed.as_str()).await.expect_error(401, "invalid_token");
    }
    let mut posted = body(&back);
    posted["iss"] = evil.base().into();
    node.api.post("/auth/oauth/acme/callback", posted).await.expect_error(401, "invalid_token");
    location(&browser.asks(back.as_str()).await);
}

#[tokio::test]
async fn a_subject_means_something_only_at_its_provider() {
    let (node, honest, evil) = two_providers().await;
    let hers = sign_in(&node, &honest, &alice()).await.expect_ok(200);
    let copy = changed(&mallory(), json!({ "sub": "alice-1" }));
    let mut browser = Browser::new(&node.api);
    let back = evil.approve(&start_login_with(&mut browser, "evil").await, &copy);
    let answer = node.api.post("/auth/oauth/evil/callback", body(&back)).await.expect_ok(200);
    assert_ne!(answer.data()["user"]["id"], hers.data()["user"]["id"]);
    let session = Session::of(&node.api, answer.data());
    assert_eq!(session.me().await.data()["email"], "mallory@example.com");
}

#[tokio::test]
async fn errors_are_returned_to_the_page_as_codes() {
    let (node, issuer) = scene().await;
    node.register("alice").await;
    let unverified = changed(&alice(), json!({ "email_verified": false }));
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &unverified);
    let landed = location(&browser.asks(back.as_str()).await);
    assert_eq!(parameter(&landed, "error"), "account_link_required");
    assert_eq!(parameter(&landed, "state"), "page-state");
    assert_eq!(parameter(&landed, "code"), "");
}

#[tokio::test]
async fn no_secret_of_a_flow_is_logged() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let authorization_url = start_login(&mut browser).await;
    let back = issuer.approve(&authorization_url, &alice());
    location(&browser.asks(back.as_str()).await);
    post_form(&node, &back).await.expect_error(401, "token_used");
    let log = node.log.text();
    for secret in [
        parameter(&back, "code"),
        parameter(&back, "state"),
        parameter(&authorization_url, "nonce"),
        janua_tests::issuer::SECRET.to_owned(),
    ] {
        assert!(!log.contains(&secret), "the log holds {secret}");
    }
}

#[tokio::test]
async fn a_discovery_document_of_another_issuer_is_rejected() {
    let (node, issuer) = scene().await;
    issuer.set_public_base("https://other.example");
    let started = node.api.get(&format!("/auth/oauth/acme?redirect_uri={PAGE}")).await;
    assert_eq!(started.status, 503, "{}", started.text);
    node.log.wait_for("names another issuer").await;
}

#[tokio::test]
async fn an_authorization_endpoint_that_is_no_web_address_is_not_returned() {
    let (node, issuer) = scene().await;
    issuer.publish_authorization_endpoint("javascript:alert(document.domain)//");
    let started = node.api.get(&format!("/auth/oauth/acme?redirect_uri={PAGE}")).await;
    assert_eq!(started.status, 503, "{}", started.text);
}
