//! The rate limit of logins through a connection.

use futures::future::join_all;
use janua_tests::Response;
use janua_tests::browser::parameter;
use janua_tests::issuer::PAGE;
use janua_tests::users::PASSWORD;
use serde_json::json;
use url::Position;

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
    for (email, password, action, expected) in [
        ("ann@acme.example", PASSWORD, "continue", (429, "auth")),
        ("ann@example.com", "", "", (429, "auth")),
        ("ann@acme.example", "", "sso", (200, "sso")),
    ] {
        let mut tab = scene.open(&format!("{SIGN_IN}?provider={connection}")).await;
        let fields = [("email", email), ("password", password), ("action", action)];
        tab.post_form(SIGN_IN, &fields).await;
        let response = tab.page.clone();
        tab.follow().await;
        assert_eq!((tab.page.status, bucket(&response)), expected);
    }
    for status in [302, 429] {
        let started = scene.api.get(&format!("/auth/sso/{connection}?redirect_uri={PAGE}")).await;
        assert_eq!((started.status, bucket(&started)), (status, "sso"));
    }
}

#[tokio::test]
async fn a_login_in_two_steps_is_one_attempt_and_its_first_step_sends_no_mail() {
    let scene = Scene::with(&[]).await;
    let email = ("email", "ann@example.com");
    let mut tab = scene.open(SIGN_IN).await;
    tab.submit(SIGN_IN, &[email]).await;
    tab.post_form(SIGN_IN, &[("password", PASSWORD)]).await;
    assert_eq!((bucket(&tab.page), tab.page.header("x-ratelimit-remaining")), ("auth", "9"));

    scene.configure(json!({ "login": { "methods": ["magicLink"] } })).await;
    tab.go_to(SIGN_IN).await;
    tab.submit(SIGN_IN, &[email, ("action", "continue")]).await;
    tab.expect_heading("Sign in");
    tab.submit("/ui/magic-link/send", &[]).await;
    tab.expect_heading("Check your email");
}

/// Sends callbacks of a connection at once, and returns their statuses. `code` replaces those of the provider.
async fn call_back_at_once(scene: &Scene, connection: &str, code: Option<&str>) -> Vec<u16> {
    let mut callbacks = Vec::new();
    for number in 0..12 {
        let claims = claims(&format!("{number}@acme.example"));
        let (path, mut body) = scene.issuer.callback(&scene.api, connection, &claims).await;
        if let Some(code) = code {
            body["code"] = code.into();
        }
        callbacks.push((path, body));
    }
    let sent = callbacks.iter().map(|(path, body)| scene.api.post(path, body.clone()));
    let mut statuses: Vec<_> = join_all(sent).await.iter().map(|it| it.status).collect();
    statuses.sort_unstable();
    statuses
}

#[tokio::test]
async fn invented_codes_reach_a_provider_only_as_often_as_logins_may_fail() {
    let scene = Scene::with(&[("limits.authentication", "3/day")]).await;
    let connection = scene.connect(&scene.organization("acme", false).await, true).await;
    let statuses = call_back_at_once(&scene, &connection, Some("invented")).await;
    assert_eq!(statuses, [vec![401; 3], vec![429; 9]].concat());
    assert_eq!(scene.issuer.exchanges(), 3);
    let login = scene.api.login("ann@example.com", PASSWORD).await;
    assert_eq!((login.status, bucket(&login)), (429, "auth"));

    let other = scene.connect(&scene.organization("globex", false).await, true).await;
    scene.log_in_at(&other, &claims("bob@globex.example")).await.expect_ok(200);
}

#[tokio::test]
async fn an_invented_code_counts_on_the_hosted_pages_too() {
    let scene = Scene::with(&[("limits.authentication", "1/day")]).await;
    let connection = scene.connect(&scene.organization("acme", false).await, true).await;
    for status in [302, 429] {
        let mut tab = scene.open(&format!("{SIGN_IN}?connection={connection}")).await;
        tab.submit("/ui/provider", &[]).await;
        let url = tab.redirect_target().parse().unwrap();
        let back = scene.issuer.approve(&url, &claims("ann@acme.example"));
        tab.go_to(&back[Position::BeforePath..].replace("code=", "code=invented-")).await;
        assert_eq!(tab.page.status, status);
    }
    assert_eq!(scene.issuer.exchanges(), 1);
}

#[tokio::test]
async fn an_invented_code_counts_at_a_provider_of_the_tenant_too() {
    let scene = Scene::with(&[("limits.authentication", "3/day")]).await;
    let claims = claims("ann@example.com");
    let mut callbacks = Vec::new();
    for _ in 0..2 {
        callbacks.push(scene.issuer.callback(&scene.api, PROVIDER, &claims).await);
    }
    for ((path, mut body), status) in callbacks.into_iter().zip([401, 429]) {
        body["code"] = "invented".into();
        assert_eq!(scene.api.post(&path, body).await.status, status);
    }
    assert_eq!(scene.issuer.exchanges(), 1);
}

#[tokio::test]
async fn an_office_returns_from_its_provider_at_once_even_after_wrong_passwords() {
    let scene = Scene::with(&[("limits.authentication", "2/day")]).await;
    let connection = scene.connect(&scene.organization("acme", false).await, true).await;
    for status in [401, 401, 429] {
        assert_eq!(scene.api.login("ann@example.com", PASSWORD).await.status, status);
    }
    assert_eq!(call_back_at_once(&scene, &connection, None).await, [200; 12]);
}
