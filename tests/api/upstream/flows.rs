//! The documented OAuth flows.

use janua_tests::browser::{location, parameter};
use janua_tests::issuer::Signature;
use janua_tests::oidc_provider::OidcProvider;
use janua_tests::response::has_exactly;
use janua_tests::{Browser, Node, Session};
use reqwest::Url;
use serde_json::{Value, json};

use super::{HERE, PAGE, alice, body, configure, post_form, scene, sign_in, start_login};

#[tokio::test]
async fn the_known_providers_are_listed_and_the_configured_ones_enabled() {
    let (node, _issuer) = scene().await;
    let listed = node.api.get("/auth/oauth/providers").await.expect_ok(200);
    let discovery = node.api.get("/tenants/default/.well-known/openid-configuration").await;
    let base = discovery.body["issuer"].as_str().unwrap().trim_end_matches("/tenants/default");
    let icon = |name| format!("{base}/ui/assets/{name}.svg");
    let expected = json!({ "providers": [
        { "id": "google", "name": "Google", "enabled": false, "icon": icon("google") },
        { "id": "github", "name": "GitHub", "enabled": false, "icon": icon("github") },
        { "id": "microsoft", "name": "Microsoft", "enabled": false, "icon": icon("microsoft") },
        { "id": "acme", "name": "Acme", "enabled": true, "icon": null },
    ] });
    assert_eq!(*listed.data(), expected);
    configure(&node, json!({ "oauth": { "google": { "clientId": "x", "enabled": true } } })).await;
    let listed = node.api.get("/auth/oauth/providers").await;
    assert_eq!(listed.data()["providers"][0]["enabled"], true);
}

#[tokio::test]
async fn a_page_posts_the_code_and_gets_the_documented_answer() {
    let (node, issuer) = scene().await;
    let answer = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    has_exactly(answer.data(), &["user", "session", "deviceToken", "isNewUser"]);
    has_exactly(&answer.data()["user"], &["id", "email", "firstName", "lastName"]);
    has_exactly(&answer.data()["session"], &["accessToken", "refreshToken", "expiresAt"]);
    assert_eq!(answer.data()["isNewUser"], true);
    let session = Session::of(&node.api, answer.data());
    let me = session.me().await.expect_ok(200);
    for (name, value) in [
        ("email", json!("alice@example.com")),
        ("firstName", json!("Alice")),
        ("lastName", json!("Liddell")),
        ("emailVerified", json!(true)),
    ] {
        assert_eq!(me.data()[name], value, "{name}");
    }
    let again = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    assert_eq!(again.data()["isNewUser"], false);
    assert_eq!(again.data()["user"]["id"], answer.data()["user"]["id"]);
}

#[tokio::test]
async fn a_browser_is_led_back_to_its_page_with_a_code_that_becomes_the_session() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let authorization_url = start_login(&mut browser).await;
    let back = issuer.approve(&authorization_url, &alice());
    assert!(back.as_str().starts_with(&format!("{HERE}/auth/oauth/acme/callback?")), "{back}");
    let landed = location(&browser.asks(back.as_str()).await);
    assert!(landed.as_str().starts_with(&format!("{PAGE}?")), "{landed}");
    assert_eq!(parameter(&landed, "state"), "page-state");
    let code = parameter(&landed, "code");
    assert!(code.starts_with("code_"), "{landed}");
    assert!(!landed.as_str().contains("rt_") && !landed.as_str().contains("eyJ"), "{landed}");
    let exchange = || node.api.post("/auth/oauth/exchange", json!({ "code": code }));
    let answer = exchange().await.expect_ok(200);
    has_exactly(answer.data(), &["user", "session", "deviceToken", "requiresMfa", "isNewUser"]);
    assert_eq!(answer.data()["isNewUser"], true);
    Session::of(&node.api, answer.data()).expect_active().await;
    exchange().await.expect_error(401, "token_used");
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn a_certified_issuer_is_understood() {
    let callback = format!("{HERE}/auth/oauth/acme/callback");
    let page = "http://localhost:5173/callback";
    let provider = OidcProvider::start(&[&callback, page], &alice());
    let setup = provider.known_as("acme", Node::prepare());
    let node = setup.with("oauth.acme.redirect_uris", page).start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;

    let mut browser = Browser::new(&node.api);
    let start = |page: &str| format!("{HERE}/auth/oauth/acme?redirect_uri={page}&state=x");
    let landed = browser.follow(&start(PAGE), PAGE).await;
    assert_eq!((parameter(&landed, "error"), parameter(&landed, "state")), ("".into(), "x".into()));
    let code = json!({ "code": parameter(&landed, "code") });
    let answer = node.api.post("/auth/oauth/exchange", code).await.expect_ok(200);
    assert_eq!(
        (&answer.data()["isNewUser"], &answer.data()["user"]["emailVerified"]),
        (&true.into(), &true.into())
    );

    let landed = browser.follow(&start(page), page).await;
    let answer = post_form(&node, &landed).await.expect_ok(200);
    assert_eq!(
        (&answer.data()["isNewUser"], &answer.data()["user"]["firstName"]),
        (&false.into(), &"Alice".into())
    );
}

#[tokio::test]
async fn a_provider_of_the_tenant_overrides_that_of_the_deployment() {
    let (node, issuer) = scene().await;
    let own = json!({
        "clientId": "janua", "clientSecret": janua_tests::issuer::SECRET,
        "issuer": issuer.base(), "enabled": true,
    });
    configure(&node, json!({ "oauth": { "own": own, "acme": { "enabled": false } } })).await;
    let mut browser = Browser::new(&node.api);
    let off = format!("/auth/oauth/acme?redirect_uri={PAGE}");
    browser.visit(&off).await.expect_error(404, "resource_not_found");
    let authorization_url = super::start_login_with(&mut browser, "own").await;
    let back = issuer.approve(&authorization_url, &alice());
    let answer = node.api.post("/auth/oauth/own/callback", body(&back)).await;
    answer.expect_ok(200);
}

#[tokio::test]
async fn requested_scopes_are_sent_to_the_provider() {
    let (node, _issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let scope = |authorization_url: &Url| parameter(authorization_url, "scope");
    let path = format!("/auth/oauth/acme?redirect_uri={PAGE}");
    let usual = location(&browser.visit(&path).await);
    assert_eq!(scope(&usual), "openid email profile");
    let own = location(&browser.visit(&format!("{path}&scope=openid%20calendar")).await);
    assert_eq!(scope(&own), "openid calendar");
    let bad = browser.visit(&format!("{path}&scope=a%22b")).await;
    assert_eq!(bad.expect_error(400, "validation_error").fields_at_fault(), ["scope"].into());
}

#[tokio::test]
async fn claims_missing_in_the_token_come_from_userinfo() {
    let (node, issuer) = scene().await;
    issuer.use_userinfo_only(None);
    let answer = sign_in(&node, &issuer, &alice()).await.expect_ok(200);
    assert_eq!(answer.data()["user"]["email"], "alice@example.com");
    issuer.use_userinfo_only(Some("mallory"));
    let answer = sign_in(&node, &issuer, &alice()).await;
    answer.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn a_login_can_be_retried_after_a_provider_failure() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    issuer.set_down(true);
    let answer = post_form(&node, &back).await.expect_error(503, "service_unavailable");
    assert!(!answer.header("retry-after").is_empty());
    issuer.set_down(false);
    issuer.set_busy(true);
    post_form(&node, &back).await.expect_error(503, "service_unavailable");
    issuer.set_busy(false);
    post_form(&node, &back).await.expect_ok(200);
}

#[tokio::test]
async fn an_unreachable_issuer_is_reported() {
    let setup = Node::with("oauth.acme.issuer", "http://127.0.0.1:9");
    let setup = setup.with("oauth.acme.client_id", "x").with("oauth.acme.client_secret", "y");
    let node = setup.start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    let mut browser = Browser::new(&node.api);
    let answer = browser.visit(&format!("/auth/oauth/acme?redirect_uri={PAGE}")).await;
    answer.expect_error(503, "service_unavailable");
    let answer = browser.visit(&format!("/auth/oauth/nobody?redirect_uri={PAGE}")).await;
    answer.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn a_provider_error_is_returned_to_the_page() {
    let (node, _issuer) = scene().await;
    for (error, reported) in [("access_denied", "access_denied"), ("<script>", "server_error")] {
        let mut browser = Browser::new(&node.api);
        let state = parameter(&start_login(&mut browser).await, "state");
        let issuer = _issuer.base();
        let path = format!("/auth/oauth/acme/callback?state={state}&error={error}&iss={issuer}");
        let landed = location(&browser.visit(&path).await);
        assert_eq!(parameter(&landed, "error"), reported);
        assert_eq!(parameter(&landed, "state"), "page-state");
        browser.visit(&path).await.expect_error(401, "token_used");
    }
}

#[tokio::test]
async fn a_repeated_callback_is_answered_as_before() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    let send = || {
        let request = node.api.request(reqwest::Method::POST, "/auth/oauth/acme/callback");
        janua_tests::node::answer(request.header("Idempotency-Key", "one").json(&body(&back)))
    };
    let first = send().await.expect_ok(200);
    let second = send().await.expect_ok(200);
    let token = |answer: &Value| answer["session"]["refreshToken"].clone();
    assert_eq!(token(first.data()), token(second.data()));
    assert_eq!(second.data()["isNewUser"], true);
}

#[tokio::test]
async fn a_flow_outlives_a_restart() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    node.restart().await;
    let landed = location(&browser.asks(back.as_str()).await);
    node.restart().await;
    let code = json!({ "code": parameter(&landed, "code") });
    node.api.post("/auth/oauth/exchange", code).await.expect_ok(200);
}

#[tokio::test]
async fn a_browser_names_its_tenant_in_the_address() {
    let (node, _issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let path = format!("/auth/oauth/acme?redirect_uri={PAGE}&tenant_id=");
    location(&browser.visit(&format!("{path}default")).await);
    browser.visit(&format!("{path}ten_other")).await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn a_callback_without_a_valid_flow_shows_an_error_page() {
    let (node, _issuer) = scene().await;
    let path = "/auth/oauth/acme/callback?state=state_1_nonsense&code=x";
    let browser = node.api.request(reqwest::Method::GET, path).header("accept", "text/html");
    let response = janua_tests::node::answer(browser).await;
    assert_eq!(
        (response.status, response.header("content-type")),
        (401, "text/html; charset=utf-8")
    );
    assert!(!response.text.contains("nonsense"), "{}", response.text);
    node.api.get(path).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn a_page_may_post_the_code_and_the_state_that_it_receives_to_the_callback() {
    let (node, issuer) = scene().await;
    let mut browser = Browser::new(&node.api);
    let back = issuer.approve(&start_login(&mut browser).await, &alice());
    let page = location(&browser.asks(back.as_str()).await);
    let code = parameter(&page, "code");
    // The page of a victim sends the `state` of its own login with an attacker's code.
    for (provider, state) in
        [("acme", json!("victim")), ("acme", json!(null)), ("google", json!("page-state"))]
    {
        let path = format!("/auth/oauth/{provider}/callback");
        let refused = node.api.post(&path, json!({ "code": code, "state": state })).await;
        refused.expect_error(401, "invalid_token");
    }
    let login = post_form(&node, &page).await.expect_ok(200);
    assert_eq!((&login.data()["isNewUser"], login.header("set-cookie")), (&json!(true), ""));
    Session::of(&node.api, login.data()).expect_active().await;
    post_form(&node, &page).await.expect_error(401, "token_used");

    let without_state = json!({ "code": issuer.login_code(&node.api, "acme", &alice()).await });
    node.api.post("/auth/oauth/acme/callback", without_state).await.expect_ok(200);
}

#[tokio::test]
async fn a_missing_name_comes_from_userinfo_or_from_the_full_name() {
    let (node, issuer) = scene().await;
    issuer.sign(Signature::Own, |claims| {
        claims["name"] = "Lovelace, Ada".into();
        claims["given_name"].take();
        claims["family_name"].take();
    });
    for (is_down, first, last) in [(false, "Alice", "Liddell"), (true, "Ada", "Lovelace")] {
        issuer.set_userinfo_down(is_down);
        let person = json!({ "sub": first, "email": format!("{first}@example.com") });
        let login = sign_in(&node, &issuer, &super::changed(&alice(), person)).await.expect_ok(200);
        assert_eq!(
            [login.text_of("user.firstName"), login.text_of("user.lastName")],
            [first, last]
        );
    }
}
