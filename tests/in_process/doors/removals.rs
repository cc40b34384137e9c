//! Employees who lose their membership: their next login, and the events that an application receives.

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Response, Session};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PROVIDER, SIGN_IN, Scene, claims};

const ANN: &str = "ann@acme.example";

/// Acme with a connection and a directory.
struct Company {
    scene: Scene,
    path: String,
    connection: String,
    scim_token: String,
}

impl Company {
    async fn start() -> Self {
        let scene = Scene::start().await;
        let path = scene.organization("acme", false).await;
        let connection = scene.connect(&path, true).await;
        let issued = scene.manage(Method::POST, &format!("{path}/scim/token"), json!({})).await;
        Self { scene, path, connection, scim_token: issued.text_of("token") }
    }

    async fn sign_in(&self, email: &str) -> Response {
        self.scene.log_in_at(&self.connection, &claims(email)).await
    }

    /// Lets an employee join by single sign-on, and returns the user id.
    async fn join(&self, email: &str) -> String {
        self.sign_in(email).await.expect_ok(200).text_of("user.id")
    }

    async fn remove(&self, user: &str) {
        let path = format!("{}/members/{user}", self.path);
        self.scene.manage(Method::DELETE, &path, Value::Null).await;
    }

    /// Sends a request of the directory, which must succeed.
    async fn provision(&self, method: Method, path: &str, body: Value) {
        let request = self.scene.api.request(method, &format!("/scim/v2/Users{path}"));
        let request = request.bearer_auth(&self.scim_token);
        let response = answer(if body.is_null() { request } else { request.json(&body) }).await;
        assert!(response.status < 300, "{path}: {}", response.text);
    }

    async fn set_active(&self, user: &str, is_active: bool) {
        let operations = json!([{ "op": "replace", "path": "active", "value": is_active }]);
        let patch = json!({ "Operations": operations });
        self.provision(Method::PATCH, &format!("/{user}"), patch).await;
    }
}

#[tokio::test]
async fn a_removed_employee_is_told_to_ask_for_an_invitation_and_joins_with_one() {
    let acme = Company::start().await;
    let scene = &acme.scene;
    let ann = acme.join(ANN).await;
    acme.remove(&ann).await;

    let mut respelled = claims(ANN);
    respelled["email"] = "Ann@ACME.example".into();
    let refused = scene.log_in_at(&acme.connection, &respelled).await;
    refused.expect_error(403, "insufficient_permissions");
    let mut tab = scene.open(SIGN_IN).await;
    tab.submit(SIGN_IN, &[("email", ANN), ("action", "sso")]).await;
    scene.return_from_issuer(&mut tab, ANN).await;
    tab.expect_heading("You need an invitation");
    tab.expect_text("Ask one of its administrators for an invitation.");
    assert!(tab.cookie("janua-session").is_none());

    let connection = format!("{}/connections/{}", acme.path, acme.connection);
    let shown = scene.manage(Method::GET, &connection, Value::Null).await;
    let cause = shown.text_of("lastFailure.message");
    assert!(cause.contains("was removed") && !cause.contains(ANN), "{cause}");
    let check = format!("/users/{ann}/login-check");
    let found = scene.manage(Method::GET, &check, Value::Null).await;
    assert_eq!(found.data()["blockers"][0]["code"], "member_removed");

    scene.invite(&acme.path, ANN).await;
    assert_eq!(scene.manage(Method::GET, &check, Value::Null).await.data()["blockers"], json!([]));
    assert_eq!(acme.join(ANN).await, ann);
    scene.manage(Method::GET, &format!("{}/members/{ann}", acme.path), Value::Null).await;
}

#[tokio::test]
async fn a_directory_ends_its_deactivation_and_its_deletion_but_a_login_does_not() {
    let acme = Company::start().await;
    let ann = acme.join(ANN).await;
    acme.set_active(&ann, false).await;
    acme.sign_in(ANN).await.expect_error(403, "account_suspended");
    acme.set_active(&ann, true).await;
    assert_eq!(acme.join(ANN).await, ann);

    acme.provision(Method::DELETE, &format!("/{ann}"), Value::Null).await;
    acme.sign_in(ANN).await.expect_error(403, "insufficient_permissions");
    acme.provision(Method::POST, "", json!({ "userName": ANN })).await;
    assert_ne!(acme.join(ANN).await, ann, "the directory has deleted the first account");
}

#[tokio::test]
async fn required_single_sign_on_binds_a_member_a_removed_employee_and_an_outsider_alike() {
    let acme = Company::start().await;
    let scene = &acme.scene;
    let api = &scene.api;
    let emails = ["member@acme.example", "removed@acme.example", "outsider@acme.example"];
    let mut sessions = Vec::new();
    for email in emails {
        let new = json!({ "email": email, "emailVerified": true, "password": PASSWORD });
        scene.manage(Method::POST, "/users", new).await;
        sessions.push(Session::of(api, api.login(email, PASSWORD).await.expect_ok(200).data()));
    }
    acme.join(emails[0]).await;
    let removed = acme.join(emails[1]).await;
    scene.manage(Method::PATCH, &acme.path, json!({ "settings": { "ssoRequired": true } })).await;
    acme.remove(&removed).await;

    for (email, session) in emails.into_iter().zip(sessions) {
        session.refresh().await.expect_error(403, "sso_required");
        api.login(email, PASSWORD).await.expect_error(403, "sso_required");
        scene.log_in_at(PROVIDER, &claims(email)).await.expect_error(403, "sso_required");
        api.post("/auth/magic-link/send", json!({ "email": email })).await.expect_ok(200);
        let link = json!({ "token": scene.last_mail(email).await.unwrap().token() });
        api.post("/auth/magic-link/verify", link).await.expect_error(403, "sso_required");

        let mut tab = scene.open(SIGN_IN).await;
        tab.submit(SIGN_IN, &[("email", email), ("password", PASSWORD)]).await;
        assert!(tab.redirect_target().starts_with(scene.issuer.base()), "{email}");
    }

    acme.join(emails[2]).await;
    acme.sign_in(emails[1]).await.expect_error(403, "insufficient_permissions");
    let private = "removed@example.com";
    let change = json!({ "email": private, "emailVerified": true });
    scene.manage(Method::PATCH, &format!("/users/{removed}"), change).await;
    api.login(private, PASSWORD).await.expect_ok(200);
}
