//! The way of an employee from the email address to single sign-on.

use janua_tests::issuer::PAGE;
use janua_tests::users::{PASSWORD, User};
use reqwest::Method;
use serde_json::json;

use super::{INVITATION, SIGN_IN, SIGN_UP, Scene, claims};

const BUTTON: &str = "Continue with single sign-on";
const ANN: &str = "ann@acme.example";

#[tokio::test]
async fn the_second_step_depends_on_the_domain_and_reveals_no_account() {
    let scene = Scene::start().await;
    scene.connect(&scene.organization("acme", false).await, true).await;
    scene.connect(&scene.organization("disabled", false).await, false).await;
    let first_step = scene.open(SIGN_IN).await;
    assert!(!first_step.page.text.contains(BUTTON) && !first_step.page.text.contains("Forgot"));
    let pages_of = async |email: &str| {
        let mut tab = first_step.clone();
        tab.submit(SIGN_IN, &[("email", email)]).await;
        assert_eq!(tab.page.status, 200);
        let second_step = tab.page.text.clone();
        tab.submit(SIGN_IN, &[("password", "Wrong-river-11!")]).await;
        assert_eq!(tab.page.status, 401);
        [second_step, tab.page.text.replace(tab.refusal(), "")]
    };
    for (email, password, has_connection) in [
        (ANN, Some(PASSWORD), true),
        ("ann@disabled.example", Some(PASSWORD), false),
        ("ann@example.com", None, false),
    ] {
        let without_account = pages_of(email).await;
        let new = json!({ "email": email, "emailVerified": true, "password": password });
        scene.manage(Method::POST, "/users", new).await;
        assert_eq!(pages_of(email).await, without_account);
        for page in without_account {
            let (above, below) = page.split_once("current-password").unwrap();
            assert_eq!(above.contains(BUTTON), has_connection, "{email}");
            for method in ["/ui/magic-link/send", "data-passkey", "/ui/provider"] {
                assert!(below.contains(method), "{method}");
            }
        }
    }
}

#[tokio::test]
async fn the_first_step_leads_to_required_single_sign_on_and_else_accepts_a_password() {
    let scene = Scene::start().await;
    for (name, is_required) in [("optional", false), ("required", true)] {
        scene.connect(&scene.organization(name, is_required).await, true).await;
        let email = format!("ann@{name}.example");
        let new = json!({ "email": email, "emailVerified": true, "password": PASSWORD });
        scene.manage(Method::POST, "/users", new).await;
        for (password, heading) in [("", "Sign in"), (PASSWORD, "Your account")] {
            let mut tab = scene.open(SIGN_IN).await;
            tab.submit(SIGN_IN, &[("email", &email), ("password", password)]).await;
            if is_required {
                assert!(tab.redirect_target().contains("login_hint=ann%40required.example"));
            } else {
                tab.expect_heading(heading);
            }
        }
    }
}

#[tokio::test]
async fn each_step_reports_the_error_of_its_own_field() {
    let scene = Scene::start().await;
    let mut tab = scene.open(SIGN_IN).await;
    for (email, error) in [("", "Enter your email address."), ("ann", "Enter an address such as")] {
        tab.submit(SIGN_IN, &[("email", email)]).await;
        tab.expect_text(error);
    }
    tab.submit(SIGN_IN, &[("email", ANN), ("action", "sso")]).await;
    tab.expect_text("is not set up");
    tab.submit(SIGN_IN, &[("email", ANN)]).await;
    tab.submit(SIGN_IN, &[]).await;
    tab.expect_text("Enter a password.");
}

#[tokio::test]
async fn no_page_asks_for_a_password_if_the_domain_requires_single_sign_on() {
    let scene = Scene::start().await;
    for (name, is_required) in [("optional", false), ("required", true)] {
        let organization = scene.organization(name, is_required).await;
        scene.connect(&organization, true).await;
        let email = format!("ann@{name}.example");
        scene.invite(&organization, &email).await;
        for (page, form) in [
            (scene.last_mail(&email).await.unwrap().page().to_owned(), "/ui/provider"),
            (format!("{SIGN_IN}?login_hint={email}"), SIGN_IN),
            (format!("{SIGN_UP}?login_hint={email}"), SIGN_UP),
        ] {
            let mut tab = scene.open(&page).await;
            tab.expect_text(BUTTON);
            assert_eq!(tab.page.text.contains("type=\"password\""), !is_required, "{page}");
            assert_eq!(tab.page.text.contains("data-passkey"), form == SIGN_IN, "{page}");
            tab.submit(form, &[("email", &email), ("action", "sso")]).await;
            scene.return_from_issuer(&mut tab, &email).await;
            tab.expect_heading("Your account");
        }
    }
}

#[tokio::test]
async fn the_tile_of_a_provider_ends_in_the_default_application() {
    let scene = Scene::start().await;
    let connection = scene.connect(&scene.organization("acme", false).await, true).await;
    scene.configure(json!({ "applicationUrl": "https://app.example" })).await;
    let mut tab = scene.open(&format!("{SIGN_IN}?connection={connection}")).await;
    scene.issuer.sign_in(&mut tab, &claims(ANN)).await;
    assert!(tab.redirect_target().starts_with("https://app.example/?janua_organization=org_"));
}

#[tokio::test]
async fn the_first_single_sign_on_warns_only_a_user_with_another_login_method() {
    let scene = Scene::start().await;
    let connection = scene.connect(&scene.organization("acme", false).await, true).await;
    for (email, password) in [(ANN, None), ("ben@acme.example", Some(PASSWORD))] {
        let new = json!({ "email": email, "emailVerified": true, "password": password });
        scene.manage(Method::POST, "/users", new).await;
        scene.log_in_at(&connection, &claims(email)).await.expect_ok(200);
        let is_warned = scene.last_mail(email).await.is_some_and(|mail| mail.is_change_notice());
        assert_eq!(is_warned, password.is_some(), "{email}");
    }
}

#[tokio::test]
async fn an_account_that_moves_to_a_domain_that_requires_single_sign_on_is_bound_by_it() {
    let scene = Scene::start().await;
    let connection = scene.connect(&scene.organization("acme", true).await, true).await;
    let ann = User::register(scene.api.clone(), "ann").await;
    let change = json!({ "email": ANN, "currentPassword": PASSWORD });
    ann.session.put("/users/me", change).await.expect_ok(200);
    let token = scene.last_mail(ANN).await.unwrap().token();
    ann.session.post("/auth/verify-email", json!({ "token": token })).await.expect_ok(200);

    scene.api.login(ANN, PASSWORD).await.expect_error(403, "sso_required");
    let login = scene.log_in_at(&connection, &claims(ANN)).await.expect_ok(200);
    assert_eq!(login.text_of("user.id"), ann.id);
}

#[tokio::test]
async fn without_a_connection_an_invited_employee_joins_by_a_provider_of_the_tenant() {
    let scene = Scene::start().await;
    scene.invite(&scene.organization("acme", true).await, ANN).await;
    let mut tab = scene.open(scene.last_mail(ANN).await.unwrap().page()).await;
    assert!(!tab.page.text.contains("new-password"));
    scene.issuer.sign_in(&mut tab, &claims(ANN)).await;
    tab.submit(INVITATION, &[("action", "accept")]).await;
    tab.expect_text("You have joined the organization.");
}

#[tokio::test]
async fn an_employee_without_an_organization_is_offered_single_sign_on() {
    let scene = Scene::start().await;
    scene.connect(&scene.organization("acme", false).await, true).await;
    let mut tab = scene.open(SIGN_UP).await;
    tab.submit(SIGN_UP, &[("email", ANN), ("password", PASSWORD)]).await;
    tab.go_to(&format!("/ui/continue?redirect_uri={PAGE}&prompt=select_organization")).await;
    tab.expect_heading("Join an organization");
    tab.submit(SIGN_IN, &[("action", "sso")]).await;
    assert!(tab.redirect_target().contains("login_hint=ann%40acme.example"));
}

#[tokio::test]
async fn a_session_from_before_the_requirement_is_led_to_single_sign_on() {
    let scene = Scene::start().await;
    let acme = scene.organization("acme", false).await;
    scene.connect(&acme, true).await;
    let ann = json!({ "email": ANN, "emailVerified": true, "password": PASSWORD });
    let id = scene.manage(Method::POST, "/users", ann).await.text_of("id");
    let member = json!({ "userId": id, "role": "member" });
    scene.manage(Method::POST, &format!("{acme}/members"), member).await;
    let mut tab = scene.open(SIGN_IN).await;
    tab.submit(SIGN_IN, &[("email", ANN), ("password", PASSWORD)]).await;
    scene.manage(Method::PATCH, &acme, json!({ "settings": { "ssoRequired": true } })).await;

    tab.go_to(&format!("{SIGN_IN}?redirect_uri={PAGE}")).await;
    assert!(!tab.page.text.contains("Continue as"));
    tab.submit(SIGN_IN, &[("email", ANN)]).await;
    scene.return_from_issuer(&mut tab, ANN).await;
    assert!(tab.redirect_target().starts_with(PAGE));
}

#[tokio::test]
async fn a_role_from_the_groups_of_a_login_names_single_sign_on_as_its_actor() {
    let scene = Scene::start().await;
    let acme = scene.organization("acme", false).await;
    let connection = scene.connect(&acme, true).await;
    let mapping = json!({ "groups": { "it": "admin" } });
    scene.manage(Method::PUT, &format!("{acme}/role-mapping"), mapping).await;
    let mut claims = claims(ANN);
    for groups in [json!([]), json!(["it"])] {
        claims["groups"] = groups;
        scene.log_in_at(&connection, &claims).await.expect_ok(200);
    }
    let query = json!({ "eventType": "organization.role_changed" });
    let found = scene.manage(Method::POST, "/audit/events", query).await;
    let details = json!({ "actor": "sso", "previousRole": "member", "role": "admin" });
    assert_eq!(found.data()["events"][0]["details"], details);
}

#[tokio::test]
async fn a_username_returns_to_the_first_step_under_required_single_sign_on() {
    let scene = Scene::start().await;
    scene.connect(&scene.organization("acme", true).await, true).await;
    let new =
        json!({ "email": ANN, "emailVerified": true, "username": "annie", "password": PASSWORD });
    scene.manage(Method::POST, "/users", new).await;
    let mut tab = scene.open(SIGN_IN).await;
    tab.submit(SIGN_IN, &[("email", "annie"), ("password", PASSWORD)]).await;
    tab.expect_text("Email address or username");
    assert!(!scene.open("/ui/forgot?login_hint=annie").await.page.text.contains("value=\"annie"));
}
