//! The rate limit of logins through a connection.

use janua_tests::Response;
use janua_tests::browser::parameter;
use janua_tests::issuer::PAGE;
use janua_tests::users::PASSWORD;
use serde_json::json;

use super::{PROVIDER, SIGN_IN, Scene, claims};

const EXCHANGE: &str = "/auth/oauth/exchange";

fn bucket(response: &Response) -> &str {
    response.header("x-ratelimit-bucket")
}

#[tokio::test]
async fn two_hundred_new_employees_sign_in_from_one_ip_address_with_the_default_limits() {
    let scene = Scene::with(&[]).await;
    let connection = scene.connect(&scene.organization("acme", false).await, true).await;
    scene.configure(json!({ "terms": { "version": "1" } })).await;
    let sign_in_page = scene.open(&format!("{SIGN_IN}?redirect_uri={PAGE}")).await;
    for number in 0..100 {
        let email = format!("page-{number}@acme.example");
        let mut tab = sign_in_page.clone();
        tab.submit(SIGN_IN, &[("email", &email), ("action", "sso")]).await;
        scene.return_from_issuer(&mut tab, &email).await;
        tab.submit("/ui/terms", &[]).await;
        let code = parameter(&tab.redirect_target().parse().unwrap(), "code");
        scene.api.post(EXCHANGE, json!({ "code": code })).await.expect_ok(200);

        let claims = claims(&format!("api-{number}@acme.example"));
        let code = scene.issuer.login_code(&scene.api, &connection, &claims).await;
        let login = scene.api.post(EXCHANGE, json!({ "code": code })).await.expect_ok(200);
        let accepted = json!({ "tempToken": login.text_of("tempToken"), "version": "1" });
        scene.api.post("/auth/login/terms", accepted).await.expect_ok(200);
    }
    let other = scene.api.login("ann@example.com", PASSWORD).await;
    assert_eq!((bucket(&other), other.header("x-ratelimit-remaining")), ("auth", "9"));
}

#[tokio::test]
async fn other_logins_keep_their_limit_and_single_sign_on_has_one_too() {
    let scene =
        Scene::with(&[("limits.authentication", "2/day"), ("limits.sso_factor", "1")]).await;
    let connection = scene.connect(&scene.organization("acme", false).await, true).await;
    let code = scene.issuer.login_code(&scene.api, PROVIDER, &claims("ann@example.com")).await;
    let refused = scene.api.post(EXCHANGE, json!({ "code": code })).await;
    assert_eq!((refused.status, bucket(&refused)), (429, "auth"));
    for (email, password, expected) in [
        ("ann@acme.example", PASSWORD, (429, "auth")),
        ("ann@example.com", "", (429, "auth")),
        ("ann@acme.example", "", (200, "sso")),
    ] {
        let mut tab = scene.open(&format!("{SIGN_IN}?provider={connection}")).await;
        tab.submit(SIGN_IN, &[("email", email), ("password", password)]).await;
        assert_eq!((tab.page.status, bucket(&tab.page)), expected);
    }
    for status in [302, 429] {
        let started = scene.api.get(&format!("/auth/sso/{connection}?redirect_uri={PAGE}")).await;
        assert_eq!((started.status, bucket(&started)), (status, "sso"));
    }
}
