//! A user whose only factor is a passkey, and the parties that have another way into her account.

use janua_tests::issuer::PAGE;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Authenticator, Response, Session, User};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PROVIDER, SIGN_IN, Scene, claims};

const ANN: &str = "ann@acme.example";
const ADD_PASSKEY: &str = "/auth/passkeys/register/begin";
const STEP_UP: &str = "/ui/step-up";

/// Creates Ann with a verified address, a password and a passkey. Returns the passkey with its id.
async fn create_ann(scene: &Scene) -> (User, Authenticator, String) {
    let new = json!({ "email": ANN, "password": PASSWORD, "emailVerified": true });
    let id = scene.manage(Method::POST, "/users", new).await.text_of("id");
    let api = scene.api.clone();
    let session = Session::of(&api, api.login(ANN, PASSWORD).await.data());
    let (passkey, passkey_id) = session.register_passkey().await;
    (User { api, id, email: ANN.into(), password: PASSWORD.into(), session }, passkey, passkey_id)
}

/// Creates an organization with `mfaRequired`, and returns its path.
async fn strict_organization(scene: &Scene) -> String {
    let path = scene.organization("globex", false).await;
    scene.manage(Method::PATCH, &path, json!({ "settings": { "mfaRequired": true } })).await;
    path
}

async fn add_admin(scene: &Scene, organization: &str, user: &User) {
    let member = json!({ "userId": user.id, "role": "admin" });
    scene.manage(Method::POST, &format!("{organization}/members"), member).await;
}

async fn sign_in_on_page(scene: &Scene) -> Visitor {
    let mut visitor = scene.open(SIGN_IN).await;
    visitor.submit(SIGN_IN, &[("email", ANN), ("password", PASSWORD)]).await;
    visitor
}

/// Sends each sensitive change. The deletion of the account comes last.
async fn change_everything(session: &Session, passkey_id: &str) -> Vec<Response> {
    let link = format!("/auth/oauth/{PROVIDER}/link");
    let deletion = json!({ "password": PASSWORD, "confirmation": "DELETE" });
    vec![
        session.post("/users/me/mfa/totp/enroll", json!({ "password": PASSWORD })).await,
        session.post(ADD_PASSKEY, json!({ "password": PASSWORD })).await,
        session.put("/users/me", json!({ "email": "new@example.com" })).await,
        session.post(&link, json!({ "redirectUri": PAGE })).await,
        session.delete(&format!("/passkeys/{passkey_id}")).await,
        session.delete_with("/users/me", deletion).await,
    ]
}

#[tokio::test]
async fn each_sensitive_change_needs_the_passkey_although_no_rule_demands_it() {
    let scene = Scene::start().await;
    let (ann, mut passkey, id) = create_ann(&scene).await;
    let session = ann.log_in().await;
    let thief = ann.log_in().await;
    session.step_up_with(&mut passkey).await.expect_ok(200);
    for refused in change_everything(&thief, &id).await {
        refused.expect_error(403, "mfa_required");
    }
    for accepted in change_everything(&session, &id).await {
        accepted.expect_ok(200);
    }
}

#[tokio::test]
async fn a_step_up_takes_only_an_own_passkey_even_if_passkeys_sign_nobody_in() {
    let scene = Scene::start().await;
    let (ann, mut passkey, _) = create_ann(&scene).await;
    let mallory = User::register(scene.api.clone(), "mallory").await;
    let (mut foreign, _) = mallory.session.register_passkey().await;
    scene.configure(json!({ "login": { "methods": ["password"] } })).await;
    let session = ann.log_in().await;
    let options = mallory.session.post("/users/me/mfa/step-up/challenge", json!({})).await;
    let signed = json!({ "credential": foreign.sign(options.data()) });
    session.post("/users/me/mfa/step-up", signed).await.expect_error(401, "invalid_token");
    let enroll =
        async || session.post("/users/me/mfa/totp/enroll", json!({ "password": PASSWORD })).await;
    enroll().await.expect_error(403, "mfa_required");

    session.step_up_with(&mut passkey).await.expect_ok(200);
    enroll().await.expect_ok(200);
}

#[tokio::test]
async fn the_thief_of_an_account_at_a_provider_cannot_start_anew_by_a_deletion_or_by_unlinking() {
    let scene = Scene::start().await;
    let log_in =
        async || Session::of(&scene.api, scene.log_in_at(PROVIDER, &claims(ANN)).await.data());
    let (mut passkey, _) = log_in().await.register_passkey().await;
    let session = log_in().await;
    let delete =
        async || session.delete_with("/users/me", json!({ "confirmation": "DELETE" })).await;
    let unlink = async || session.delete(&format!("/users/me/identities/{PROVIDER}")).await;
    delete().await.expect_error(403, "mfa_required");
    unlink().await.expect_error(403, "mfa_required");

    session.step_up_with(&mut passkey).await.expect_ok(200);
    unlink().await.expect_http(200);
    delete().await.expect_ok(200);
}

#[tokio::test]
async fn an_employer_does_not_replace_the_passkey_by_a_deletion_in_the_directory() {
    let scene = Scene::start().await;
    let api = &scene.api;
    let (ann, mut passkey, _) = create_ann(&scene).await;
    let globex = strict_organization(&scene).await;
    add_admin(&scene, &globex, &ann).await;
    let acme = scene.organization("acme", false).await;
    scene.manage(Method::PATCH, &acme, json!({ "features": ["sso", "scim"] })).await;
    let connection = scene.connect(&acme, true).await;
    let token = scene.manage(Method::POST, &format!("{acme}/scim/token"), json!({})).await;
    let scim = |method, path: &str| api.request(method, path).bearer_auth(token.text_of("token"));
    let provision = async || {
        let request = scim(Method::POST, "/scim/v2/Users").json(&json!({ "userName": ANN }));
        assert_eq!(answer(request).await.status, 201);
    };
    provision().await;
    let employer = Session::of(api, scene.log_in_at(&connection, &claims(ANN)).await.data());
    employer.post(ADD_PASSKEY, json!({})).await.expect_error(403, "mfa_required");

    let deleted = answer(scim(Method::DELETE, &format!("/scim/v2/Users/{}", ann.id))).await;
    assert_eq!(deleted.status, 204);
    provision().await;
    let login = scene.log_in_at(&connection, &claims(ANN)).await.expect_ok(200);
    assert_eq!(login.data()["mfaMethods"], json!(["passkey"]), "{}", login.text);
    let temp_token = login.text_of("tempToken");
    let step = json!({ "tempToken": temp_token });
    api.post("/auth/login/mfa/enroll", step.clone()).await.expect_error(403, "mfa_required");
    api.post("/auth/login/mfa/disown", step.clone()).await.expect_error(404, "resource_not_found");

    let signed = passkey.sign(&api.begin_passkey_login(step).await);
    let entered = api.send_factor(&temp_token, "passkey", "credential", signed).await;
    Session::of(api, entered.data()).get(&format!("{globex}/members")).await.expect_ok(200);
}

#[tokio::test]
async fn the_thief_of_the_password_adds_no_passkey_after_leaving_an_organization() {
    let scene = Scene::start().await;
    let (ann, mut passkey, _) = create_ann(&scene).await;
    let globex = strict_organization(&scene).await;
    add_admin(&scene, &globex, &ann).await;
    let thief = ann.log_in().await;
    thief.post(&format!("{globex}/leave"), json!({})).await.expect_ok(200);
    thief.post(ADD_PASSKEY, json!({})).await.expect_error(403, "mfa_required");

    add_admin(&scene, &globex, &ann).await;
    let members = format!("{globex}/members");
    thief.get(&members).await.expect_error(403, "mfa_required");
    let signed = passkey.sign(&scene.api.begin_passkey_login(json!({})).await);
    let login = scene.api.complete_passkey_login(signed).await;
    Session::of(&scene.api, login.data()).get(&members).await.expect_ok(200);
}

#[tokio::test]
async fn a_page_asks_for_the_passkey_and_a_copy_of_the_cookie_gains_nothing() {
    let scene = Scene::start().await;
    let (_, mut passkey, id) = create_ann(&scene).await;
    let mut ann = sign_in_on_page(&scene).await;
    let mut thief = ann.clone();
    let removal = [("action", "remove"), ("passkey", id.as_str())];
    ann.go_to("/ui/passkeys").await;
    ann.submit("/ui/passkeys", &removal).await;
    ann.expect_heading("Two-step verification");

    let begin = ann
        .request(Method::POST, "/ui/step-up/passkey")
        .header("content-type", "application/x-www-form-urlencoded")
        .body(format!("formToken={}", ann.form_token()));
    let signed = passkey.sign(answer(begin).await.data()).to_string();
    ann.submit(STEP_UP, &[("credential", &signed)]).await;
    ann.expect_heading("Passkeys");
    thief.go_to("/ui/passkeys").await;
    thief.expect_heading("Sign in");
    ann.submit("/ui/passkeys", &removal).await;
    ann.expect_text("Passkey removed.");
}

#[tokio::test]
async fn a_user_who_has_lost_her_passkey_signs_in_and_asks_support_to_remove_it() {
    let scene = Scene::start().await;
    let (ann, mut lost, _) = create_ann(&scene).await;
    let mut browser = sign_in_on_page(&scene).await;
    browser.expect_heading("Your account");
    browser.go_to(STEP_UP).await;
    browser.expect_text("Ask Janua support");
    scene.configure(json!({ "login": { "mfa": "required" } })).await;
    sign_in_on_page(&scene).await.expect_text("Ask Janua support");
    scene.configure(json!({ "login": { "mfa": "optional" } })).await;

    scene.manage(Method::DELETE, &format!("/users/{}/mfa", ann.id), Value::Null).await;
    let signed = lost.sign(&scene.api.begin_passkey_login(json!({})).await);
    scene.api.complete_passkey_login(signed).await.expect_error(401, "invalid_credentials");
    ann.log_in().await.register_passkey().await;
}

#[tokio::test]
async fn a_user_under_required_single_sign_on_shows_her_passkey_to_another_organization() {
    let scene = Scene::start().await;
    let (ann, _, _) = create_ann(&scene).await;
    let globex = strict_organization(&scene).await;
    add_admin(&scene, &globex, &ann).await;
    let connection = scene.connect(&scene.organization("acme", true).await, true).await;
    let mut tab = scene.open(&format!("{SIGN_IN}?connection={connection}")).await;
    tab.submit("/ui/provider", &[]).await;
    scene.return_from_issuer(&mut tab, ANN).await;

    let id = globex.rsplit('/').next().unwrap();
    tab.go_to(&format!("/ui/organization/members?organization={id}")).await;
    assert_eq!(tab.page.status, 403);
    tab.expect_text(&format!(r#"href="{STEP_UP}?"#));
    tab.expect_text(&format!("return_page=%2Fui%2Forganization%2Fmembers%3Forganization%3D{id}"));
}
