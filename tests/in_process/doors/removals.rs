//! Employees who lose their membership: their next login, and the events that an application receives.

use janua::api::EventKind;
use janua_tests::node::answer;
use janua_tests::users::{PASSWORD, User};
use janua_tests::visitor::Visitor;
use janua_tests::{Response, Session, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PROVIDER, SIGN_IN, Scene, claims};

const ANN: &str = "ann@acme.example";

/// The configuration file of `docs/guides/b2b-application.md`. A test of the SDK compares it with the guide.
const GUIDE: &str = include_str!("../../../sdk/typescript/examples/b2b/janua.yaml");

/// The things that continue the logins of one employee.
struct Logins {
    user: String,
    session: Session,
    browser: Visitor,
    key: String,
}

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

    async fn require_single_sign_on(&self) {
        let required = json!({ "settings": { "ssoRequired": true } });
        self.scene.manage(Method::PATCH, &self.path, required).await;
    }

    /// Signs an employee in by the API and in a browser, and creates a personal key.
    async fn log_in_everywhere(&self, email: &str) -> Logins {
        let scene = &self.scene;
        scene.configure(json!({ "accessKeys": { "enabled": true } })).await;
        let login = self.sign_in(email).await.expect_ok(200);
        let session = Session::of(&scene.api, login.data());
        let created = session.post("/users/me/access-keys", json!({ "name": "Script" })).await;
        let mut browser = scene.open(SIGN_IN).await;
        browser.submit(SIGN_IN, &[("email", email), ("action", "sso")]).await;
        scene.return_from_issuer(&mut browser, email).await;
        let key = created.expect_ok(201).text_of("key");
        Logins { user: login.text_of("user.id"), session, browser, key }
    }

    /// Returns for the refresh token, the cookie and the key whether it works.
    async fn try_logins(&self, logins: &mut Logins) -> [bool; 3] {
        let refreshed = logins.session.refresh().await;
        if refreshed.status == 200 {
            logins.session = Session::of(&self.scene.api, &json!({ "session": refreshed.data() }));
        }
        logins.browser.go_to("/ui/account").await;
        let key = json!({ "key": logins.key });
        let verified = self.scene.manage(Method::POST, "/access-keys/verify", key).await;
        let has_page = logins.browser.page.text.contains("Your account");
        [refreshed.status == 200, has_page, verified.data()["valid"] == true]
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

    sessions.remove(1).expect_revoked().await;
    for session in sessions {
        session.refresh().await.expect_error(403, "sso_required");
    }
    for email in emails {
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

#[tokio::test]
async fn the_webhook_of_the_guide_reports_each_way_in_which_a_member_loses_access() {
    let acme = Company::start().await;
    let scene = &acme.scene;
    let receiver = WebhookReceiver::start().await;
    let guide: Value = yaml_serde::from_str(GUIDE).unwrap();
    let webhook =
        json!({ "url": receiver.url(), "events": guide["webhooks"]["trellis"]["events"] });
    scene.manage(Method::POST, "/webhooks", webhook).await;
    let expect_event = async |name: &str, user: &str| {
        let is_wanted =
            |event: &Value| event["type"] == name && event["data"]["object"]["id"] == user;
        let find = async || receiver.received().into_iter().find(|call| is_wanted(&call.body));
        let event = wait::until(name, find).await.body;
        assert_eq!(event["organizationId"].as_str(), acme.path.rsplit('/').next(), "{event}");
    };

    let removed = acme.join("removed@acme.example").await;
    acme.remove(&removed).await;
    expect_event("organization.member_removed", &removed).await;

    let login = acme.sign_in("leaving@acme.example").await.expect_ok(200);
    let leaving = Session::of(&scene.api, login.data());
    leaving.post(&format!("{}/leave", acme.path), json!({})).await.expect_ok(200);
    expect_event("organization.member_removed", &login.text_of("user.id")).await;

    let deactivated = acme.join("deactivated@acme.example").await;
    acme.set_active(&deactivated, false).await;
    expect_event("organization.member_suspended", &deactivated).await;
    acme.provision(Method::DELETE, &format!("/{deactivated}"), Value::Null).await;
    expect_event("organization.member_removed", &deactivated).await;

    // The deactivation of a guest leaves the account active, so `user.suspended` does not report it.
    let guest = User::register(scene.api.clone(), "guest").await.id;
    scene.manage(Method::POST, &format!("{}/members", acme.path), json!({ "userId": guest })).await;
    acme.set_active(&guest, false).await;
    expect_event("organization.member_suspended", &guest).await;

    let suspended = acme.join("suspended@acme.example").await;
    scene.manage(Method::POST, &format!("/users/{suspended}/suspend"), json!({})).await;
    expect_event("user.suspended", &suspended).await;

    let deleted = acme.join("deleted@acme.example").await;
    scene.manage(Method::DELETE, &format!("/users/{deleted}"), Value::Null).await;
    expect_event("organization.member_removed", &deleted).await;
}

#[tokio::test]
async fn an_embedding_application_receives_a_deactivation_and_its_end() {
    let acme = Company::start().await;
    let ann = acme.join(ANN).await;
    let names = ["organization.member_suspended", "organization.member_reactivated"];
    let mut events =
        acme.scene.node.tenant("default").events().types(&names).start().await.unwrap();
    let organization_id = acme.path.replace("/organizations/", "");

    acme.set_active(&ann, false).await;
    let suspended = EventKind::MemberSuspended {
        organization_id: organization_id.clone(),
        user_id: ann.clone(),
    };
    assert_eq!(events.next().await.unwrap().unwrap().kind, suspended);
    acme.set_active(&ann, true).await;
    let reactivated = EventKind::MemberReactivated { organization_id, user_id: ann };
    assert_eq!(events.next().await.unwrap().unwrap().kind, reactivated);
}

#[tokio::test]
async fn a_new_address_at_the_provider_undoes_no_removal() {
    let acme = Company::start().await;
    acme.remove(&acme.join(ANN).await).await;
    acme.join("bob@acme.example").await;
    for (name, status) in [("ann", 403), ("bob", 200)] {
        let mut moved = claims(&format!("{name}@acme.example"));
        moved["email"] = format!("new.{name}@acme.example").into();
        acme.scene.log_in_at(&acme.connection, &moved).await.expect_http(status);
    }
}

#[tokio::test]
async fn a_removed_employee_cannot_move_her_account_out_of_required_single_sign_on() {
    let acme = Company::start().await;
    let scene = &acme.scene;
    let login = acme.sign_in("ann@acme.example").await.expect_ok(200);
    let session = Session::of(&scene.api, login.data());
    let private = json!({ "email": "ann@example.com" });
    session.put("/users/me", private.clone()).await.expect_ok(200);
    let link = json!({ "token": scene.last_mail("ann@example.com").await.unwrap().token() });

    acme.remove(&login.text_of("user.id")).await;
    acme.require_single_sign_on().await;
    session.put("/users/me", private).await.expect_error(403, "sso_required");
    let confirm = async || session.post("/users/me/verify-email/confirm", link.clone()).await;
    confirm().await.expect_error(403, "sso_required");

    let member = json!({ "userId": login.text_of("user.id"), "role": "member" });
    scene.manage(Method::POST, &format!("{}/members", acme.path), member).await;
    confirm().await.expect_ok(200);
}

#[tokio::test]
async fn a_removal_under_required_single_sign_on_ends_every_login_for_good() {
    let acme = Company::start().await;
    acme.require_single_sign_on().await;
    let mut ann = acme.log_in_everywhere(ANN).await;
    let mut colleague = acme.log_in_everywhere("bob@acme.example").await;
    acme.remove(&ann.user).await;
    assert_eq!(acme.try_logins(&mut ann).await, [false; 3]);
    assert_eq!(acme.try_logins(&mut colleague).await, [true; 3]);

    acme.scene.invite(&acme.path, ANN).await;
    assert_eq!(acme.join(ANN).await, ann.user);
    assert_eq!(acme.try_logins(&mut ann).await, [false; 3]);
}

#[tokio::test]
async fn single_sign_on_that_is_required_later_stops_a_removed_employee_but_not_one_who_may_return()
{
    let acme = Company::start().await;
    let scene = &acme.scene;
    let mut ann = acme.log_in_everywhere(ANN).await;
    let mut leaver = acme.log_in_everywhere("bob@acme.example").await;
    let other = scene.organization("globex", false).await;
    scene.manage(Method::POST, &format!("{other}/members"), json!({ "userId": ann.user })).await;
    acme.remove(&ann.user).await;
    leaver.session.post(&format!("{}/leave", acme.path), json!({})).await.expect_ok(200);
    assert_eq!(acme.try_logins(&mut ann).await, [true; 3]);

    acme.require_single_sign_on().await;
    assert_eq!(acme.try_logins(&mut ann).await, [false; 3]);
    // The selection of another organization would issue a new access token.
    let selected = ann.session.post(&format!("{other}/switch"), json!({})).await;
    selected.expect_error(403, "sso_required");
    assert_eq!(acme.try_logins(&mut leaver).await, [true; 3]);

    let connection = format!("{}/connections/{}", acme.path, acme.connection);
    scene.manage(Method::PATCH, &connection, json!({ "jitProvisioning": false })).await;
    assert_eq!(acme.try_logins(&mut leaver).await, [false; 3]);
}

#[tokio::test]
async fn disabling_a_connection_lets_no_other_provider_count_as_single_sign_on() {
    let acme = Company::start().await;
    let scene = &acme.scene;
    acme.require_single_sign_on().await;
    acme.join(ANN).await;
    let connection = format!("{}/connections/{}", acme.path, acme.connection);
    scene.manage(Method::PATCH, &connection, json!({ "enabled": false })).await;
    scene.log_in_at(PROVIDER, &claims(ANN)).await.expect_error(403, "sso_required");

    scene.manage(Method::PATCH, &acme.path, json!({ "settings": { "ssoFallback": true } })).await;
    scene.log_in_at(PROVIDER, &claims(ANN)).await.expect_ok(200);
}
