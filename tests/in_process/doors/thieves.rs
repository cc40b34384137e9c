//! The thief of a password, and the things that he prepares before its owner reacts.

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Authenticator, Response, Session, User};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PROVIDER, SIGN_IN, SIGN_UP, Scene, claims};

const ANN: &str = "ann@acme.example";
const NEW_PASSWORD: &str = "A-second-river-41!";

impl Scene {
    /// Creates Ann with a verified address and a password.
    async fn create_ann(&self) -> User {
        let new = json!({ "email": ANN, "password": PASSWORD, "emailVerified": true });
        let id = self.manage(Method::POST, "/users", new).await.text_of("id");
        let api = self.api.clone();
        let session = Session::of(&api, api.login(ANN, PASSWORD).await.data());
        User { api, id, email: ANN.into(), password: PASSWORD.into(), session }
    }

    async fn try_reset_password(&self) -> Response {
        self.api.post("/auth/password/forgot", json!({ "email": ANN })).await.expect_ok(200);
        let token = self.last_mail(ANN).await.unwrap().token();
        let reset = json!({ "token": token, "newPassword": NEW_PASSWORD });
        self.api.post("/auth/password/reset", reset).await
    }

    /// Resets Ann's password, and signs in with the new one.
    async fn reset_password(&self) -> Session {
        self.try_reset_password().await.expect_ok(200);
        Session::of(&self.api, self.api.login(ANN, NEW_PASSWORD).await.expect_ok(200).data())
    }

    async fn log_in_with(&self, passkey: &mut Authenticator) -> Response {
        let signed = passkey.sign(&self.api.begin_passkey_login(json!({})).await);
        self.api.complete_passkey_login(signed).await
    }

    /// Links the account with these claims at the tenant's provider.
    async fn link(&self, session: &Session, claims: &Value) {
        self.issuer.link(session, PROVIDER, claims).await;
    }
}

#[tokio::test]
async fn after_a_password_reset_only_the_passkey_that_the_owner_confirms_signs_in() {
    let scene = Scene::start().await;
    let ann = scene.create_ann().await;
    let (mut own, _) = ann.session.register_passkey().await;
    // He shares her session.
    let (mut stolen, _) = ann.session.register_passkey().await;
    let session = scene.reset_password().await;
    for passkey in [&mut own, &mut stolen] {
        let refused = scene.log_in_with(passkey).await.expect_error(401, "invalid_credentials");
        assert!(refused.text.contains("paused"), "{}", refused.text);
    }
    let mut browser = scene.open(SIGN_IN).await;
    browser.submit(SIGN_IN, &[("email", ANN), ("password", NEW_PASSWORD)]).await;
    browser.go_to("/ui/passkeys").await;
    browser.expect_text("Paused since a reset.");
    browser.go_to(&browser.link("/ui/step-up")).await;
    browser.expect_text("data-passkey=\"get\"");

    session.step_up_with(&mut own).await.expect_ok(200);
    scene.log_in_with(&mut own).await.expect_ok(200);
    scene.log_in_with(&mut stolen).await.expect_error(401, "invalid_credentials");
    let listed = session.get("/passkeys").await.data()["passkeys"].clone();
    assert_eq!([&listed[0]["paused"], &listed[1]["paused"]], [false, true]);
}

#[tokio::test]
async fn after_a_password_reset_a_linked_account_signs_in_only_as_the_mailbox_or_after_a_new_link()
{
    let scene =
        Scene::with(&[("limits.authentication", "0"), ("limits.password_reset", "0")]).await;
    let ann = scene.create_ann().await;
    let thief = claims("mallory@example.com");
    scene.link(&ann.session, &thief).await;
    assert_eq!(scene.log_in_at(PROVIDER, &thief).await.text_of("user.id"), ann.id);
    let session = scene.reset_password().await;
    scene.log_in_at(PROVIDER, &thief).await.expect_error(409, "account_link_required");

    // Her own account replaces his. After another reset, she links it again.
    let private = claims("ann@example.com");
    scene.link(&session, &private).await;
    scene.link(&scene.reset_password().await, &private).await;
    assert_eq!(scene.log_in_at(PROVIDER, &private).await.text_of("user.id"), ann.id);

    scene.reset_password().await;
    assert_eq!(scene.log_in_at(PROVIDER, &claims(ANN)).await.text_of("user.id"), ann.id);
    scene.reset_password().await;
    assert_eq!(scene.log_in_at(PROVIDER, &claims(ANN)).await.text_of("user.id"), ann.id);
}

#[tokio::test]
async fn a_colleague_with_the_password_takes_no_account_through_the_connection() {
    let scene = Scene::start().await;
    let ann = scene.create_ann().await;
    let acme = scene.organization("acme", false).await;
    let connection = scene.connect(&acme, true).await;
    let member = json!({ "userId": ann.id, "role": "admin" });
    scene.manage(Method::POST, &format!("{acme}/members"), member).await;
    let colleague = claims("mallory@acme.example");
    let refused = scene.issuer.try_link(&ann.session, &connection, &colleague).await;
    refused.expect_error(409, "identity_already_linked");

    // The provider has not verified this address, so it cannot move the account.
    let mut unverified = colleague.clone();
    unverified["email_verified"] = false.into();
    scene.issuer.link(&ann.session, &connection, &unverified).await;
    scene.reset_password().await;
    scene.log_in_at(&connection, &colleague).await.expect_error(409, "account_link_required");
    assert_eq!(scene.log_in_at(&connection, &claims(ANN)).await.text_of("user.id"), ann.id);
    scene.reset_password().await;
    assert_eq!(scene.log_in_at(&connection, &claims(ANN)).await.text_of("user.id"), ann.id);
}

#[tokio::test]
async fn under_required_single_sign_on_no_reset_pauses_the_passkey_of_an_owner() {
    let scene = Scene::start().await;
    let ann = scene.create_ann().await;
    let (mut passkey, _) = ann.session.register_passkey().await;
    let acme = scene.organization("acme", true).await;
    let owner = json!({ "userId": ann.id, "role": "owner" });
    scene.manage(Method::POST, &format!("{acme}/members"), owner).await;
    scene.try_reset_password().await.expect_error(403, "sso_required");
    scene.log_in_with(&mut passkey).await.expect_ok(200);
}

#[tokio::test]
async fn an_export_omits_what_a_reset_has_paused_and_suspends_only_a_user_who_needs_it() {
    let scene = Scene::start().await;
    let ann = scene.create_ann().await;
    scene.link(&ann.session, &claims("mallory@example.com")).await;
    ann.session.register_passkey().await;
    scene.reset_password().await;
    for (mfa, causes) in [("optional", Value::Null), ("required", json!(["second_factor"]))] {
        scene.configure(json!({ "login": { "mfa": mfa } })).await;
        let export = scene.api.request(Method::POST, "/admin/tenants/default/users/export");
        let export = export.bearer_auth(scene.node.keys().unwrap().operator_token());
        let page = answer(export.json(&json!({}))).await.expect_ok(200).data().clone();
        assert_eq!(page["omitted"], json!({ "paused links": 1, "paused passkeys": 1 }));
        let line = &page["users"][0];
        assert_eq!([&line["passkeys"], &line["identities"]], [&Value::Null; 2]);
        assert_eq!(line["suspendFor"], causes);
    }
}

#[tokio::test]
async fn a_first_factor_ends_a_requested_address_and_a_further_one_does_not() {
    let scene = Scene::start().await;
    let ann = scene.create_ann().await;
    let request = async |session: &Session, email: &str| {
        session.put("/users/me", json!({ "email": email })).await.expect_ok(200);
        json!({ "token": scene.last_mail(email).await.unwrap().token() })
    };
    let confirm = "/users/me/verify-email/confirm";
    let thief = ann.log_in().await;
    let link = request(&thief, "mallory@example.com").await;
    ann.session.register_passkey().await;
    thief.post(confirm, link).await.expect_error(401, "invalid_token");

    let link = request(&ann.session, "ann@example.com").await;
    ann.enrol_app().await;
    ann.session.post(confirm, link).await.expect_ok(200);
}

#[tokio::test]
async fn a_proof_counts_only_while_its_factor_exists() {
    let scene = Scene::start().await;
    let ann = scene.create_ann().await;
    let thief = ann.log_in().await;
    let (mut passkey, id) = thief.register_passkey().await;
    let by_passkey = Session::of(&scene.api, scene.log_in_with(&mut passkey).await.data());
    thief.delete(&format!("/passkeys/{id}")).await.expect_ok(200);
    let (_, lost) = ann.session.register_passkey().await;
    for session in [thief, by_passkey] {
        let begun = session.post("/auth/passkeys/register/begin", json!({ "password": PASSWORD }));
        begun.await.expect_error(403, "mfa_required");
    }

    // Her proof is of the newer passkey, so it outlasts the lost one.
    ann.session.register_passkey().await;
    ann.session.delete(&format!("/passkeys/{lost}")).await.expect_ok(200);
    ann.enrol_app().await;
}

#[tokio::test]
async fn a_list_of_allowed_domains_admits_only_the_reader_of_such_an_address() {
    let scene = Scene::start().await;
    scene.configure(json!({ "registrationDomains": { "allow": ["acme.example"] } })).await;
    let registered = scene.api.registration(ANN, PASSWORD).await.expect_ok(201);
    assert!(registered.data().get("session").is_none(), "{}", registered.text);
    scene.api.login(ANN, PASSWORD).await.expect_error(403, "email_not_verified");

    let token = scene.last_mail(ANN).await.unwrap().token();
    let proof = json!({ "token": token, "password": PASSWORD });
    scene.api.post("/auth/verify-email", proof).await.expect_ok(200);
    scene.api.login(ANN, PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn a_page_prints_no_cookie_and_a_neighbour_accepts_none_of_its_values() {
    let scene = Scene::start().await;
    let operator = scene.node.keys().unwrap().operator_token();
    let request = scene.api.request(Method::POST, "/admin/tenants").bearer_auth(operator);
    let tenant = json!({ "id": "neighbour", "slug": "neighbour", "name": "Neighbour" });
    answer(request.json(&tenant)).await.expect_ok(201);
    let mut browser = scene.open("/ui/sign-up?tenant=neighbour").await;
    let read_by_styles = browser.form_token().to_owned();
    assert!(!browser.page.text.contains(browser.cookie("janua-form-neighbour").unwrap()));

    browser.go_to(SIGN_UP).await;
    assert!(!browser.page.text.contains(browser.cookie("janua-form").unwrap()));
    let fields = [("email", ANN), ("password", PASSWORD)];
    let mut forged = browser.clone();
    forged.submit(SIGN_UP, &[&fields[..], &[("formToken", &read_by_styles)]].concat()).await;
    assert_eq!(forged.page.status, 403);
    browser.submit(SIGN_UP, &fields).await;
    browser.expect_signed_in().await;
}
