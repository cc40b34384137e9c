//! Changes of a tenant or an organization that would strand somebody, and the questions that come first.

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Response, Session, User};
use reqwest::Method;
use serde_json::{Value, json};

use super::{SIGN_IN, Scene};

const DOMAINS: &str = "/ui/organization/domains";
const MEMBER: &str = "/ui/organization/member";
const SETTINGS: &str = "/ui/organization/settings";

impl Scene {
    /// Sends a request of the backend, which may fail.
    async fn try_manage(&self, method: Method, path: &str, body: Value) -> Response {
        let key = self.node.keys().unwrap().secret_key();
        let request = self.api.request(method, path).header("X-API-Key", key);
        answer(if body.is_null() { request } else { request.json(&body) }).await
    }

    /// Adds a member with a password, and returns the user id.
    async fn add_member(&self, organization: &str, email: &str) -> String {
        let user = json!({ "email": email, "password": PASSWORD, "emailVerified": true });
        let id = self.manage(Method::POST, "/users", user).await.text_of("id");
        self.manage(Method::POST, &format!("{organization}/members"), json!({ "userId": id }))
            .await;
        id
    }
}

#[tokio::test]
async fn another_relying_party_needs_force_and_then_removes_the_passkeys_with_a_mail() {
    let scene = Scene::start().await;
    let ann = User::register(scene.api.clone(), "ann").await;
    ann.session.register_passkey().await;
    ann.session.register_passkey().await;
    scene.configure(json!({ "webauthn": { "rpName": "Renamed" } })).await;
    let webauthn = json!({ "rpId": "login.example", "origins": ["https://login.example"] });
    let mut change = json!({ "settings": { "webauthn": webauthn } });
    for (method, path) in [(Method::PATCH, "/tenant"), (Method::PUT, "/tenant/configuration")] {
        let refused = scene.try_manage(method, path, change.clone()).await;
        let text = refused.expect_error(409, "domain_in_use").text;
        assert!(text.contains(r#"{"field":"passkeys","message":"2"}"#), "{text}");
    }

    change["force"] = true.into();
    scene.manage(Method::PATCH, "/tenant", change).await;
    let mail = scene.last_mail(&ann.email).await.unwrap();
    assert!(mail.subject.starts_with("Add a new passkey"), "{mail:?}");
    let session = ann.log_in().await;
    assert_eq!(session.get("/passkeys").await.data()["passkeys"], json!([]));
    User { session, ..ann }.enrol_app().await;
}

#[tokio::test]
async fn the_page_asks_before_it_removes_a_domain_that_members_use() {
    let scene = Scene::start().await;
    let acme = scene.organization("acme", false).await;
    let mut owner = scene.sign_in_to(&acme, "owner").await;
    for email in ["ann@acme.example", "bob@acme.example"] {
        scene.add_member(&acme, email).await;
    }
    let domains = async || {
        let listed = scene.manage(Method::GET, &format!("{acme}/domains"), Value::Null).await;
        listed.data()["domains"].as_array().unwrap().len()
    };
    owner.go_to(DOMAINS).await;
    owner.submit(DOMAINS, &[("action", "remove")]).await;
    owner.expect_text("2 members still have an email address at this domain.");
    assert_eq!(domains().await, 1);

    owner.submit(DOMAINS, &[("action", "remove")]).await;
    owner.expect_text("Domain removed.");
    assert_eq!(domains().await, 0);
}

#[tokio::test]
async fn the_last_domain_under_required_single_sign_on_needs_force() {
    let scene = Scene::start().await;
    let acme = scene.organization("acme", true).await;
    let further = json!({ "domain": "apex.example", "verified": true });
    scene.manage(Method::POST, &format!("{acme}/domains"), further).await;
    scene.manage(Method::DELETE, &format!("{acme}/domains/acme.example"), Value::Null).await;
    let last = format!("{acme}/domains/apex.example");
    let refused = scene.try_manage(Method::DELETE, &last, Value::Null).await;
    assert!(refused.expect_error(409, "domain_in_use").fields_at_fault().contains("ssoRequired"));
    scene.manage(Method::DELETE, &format!("{last}?force=true"), Value::Null).await;
}

#[tokio::test]
async fn a_domain_that_may_keep_a_removed_member_out_needs_force() {
    let scene = Scene::start().await;
    let acme = scene.organization("acme", true).await;
    let further = json!({ "domain": "apex.example", "verified": true });
    scene.manage(Method::POST, &format!("{acme}/domains"), further).await;
    let leaver = scene.add_member(&acme, "leaver@acme.example").await;
    scene.manage(Method::DELETE, &format!("{acme}/members/{leaver}"), Value::Null).await;
    let old = format!("{acme}/domains/acme.example");
    let refused = scene.try_manage(Method::DELETE, &old, Value::Null).await;
    assert!(refused.expect_error(409, "domain_in_use").fields_at_fault().contains("ssoRequired"));
    scene.manage(Method::DELETE, &format!("{old}?force=true"), Value::Null).await;
}

#[tokio::test]
async fn a_transfer_says_that_it_ends_the_scim_token_and_the_settings_show_it_until_a_new_one() {
    let scene = Scene::start().await;
    let acme = scene.organization("acme", false).await;
    let mut owner = scene.sign_in_to(&acme, "owner").await;
    scene.manage(Method::PATCH, &acme, json!({ "features": ["scim"] })).await;
    let heir = scene.add_member(&acme, "heir@example.com").await;
    let issue = async |email: &str| {
        let session = Session::of(&scene.api, scene.api.login(email, PASSWORD).await.data());
        session.post(&format!("{acme}/scim/token"), json!({})).await.expect_ok(201);
    };
    let page = format!("{MEMBER}?user={heir}");
    owner.go_to(&page).await;
    assert!(!owner.page.text.contains("Directory sync will stop"));
    issue("owner@example.com").await;
    owner.go_to(&page).await;
    owner.expect_text("Directory sync will stop");
    owner.submit(MEMBER, &[("action", "transfer")]).await;

    let mut tab = scene.open(SIGN_IN).await;
    tab.submit(SIGN_IN, &[("email", "heir@example.com"), ("password", PASSWORD)]).await;
    tab.go_to(SETTINGS).await;
    tab.expect_text("Directory sync has stopped");
    let state = scene.manage(Method::GET, &format!("{acme}/scim"), Value::Null).await;
    assert!(state.text_of("failure").contains("has ended"));
    issue("heir@example.com").await;
    tab.go_to(SETTINGS).await;
    assert!(!tab.page.text.contains("Directory sync has stopped"));
}

#[tokio::test]
async fn a_document_deletes_no_group_whose_rule_stays() {
    let scene = Scene::start().await;
    let path = "/tenant/configuration?allowDelete=true";
    scene.manage(Method::PUT, path, json!({ "groups": { "staff": {} } })).await;
    let groups = scene.manage(Method::GET, "/groups", Value::Null).await;
    let id = &groups.data()["groups"][0]["id"];
    scene.configure(json!({ "login": { "mfaGroupIds": [id] } })).await;
    scene.try_manage(Method::PUT, path, json!({})).await.expect_error(409, "managed_resource");
    scene.manage(Method::PUT, path, json!({ "settings": { "login": { "mfaGroups": [] } } })).await;
}

#[tokio::test]
async fn a_group_that_requires_a_factor_is_deleted_only_after_its_rule() {
    let scene = Scene::start().await;
    let id = scene.manage(Method::POST, "/groups", json!({ "name": "staff" })).await.text_of("id");
    scene.configure(json!({ "login": { "mfaGroupIds": [id] } })).await;
    let path = format!("/groups/{id}");
    scene
        .try_manage(Method::DELETE, &path, Value::Null)
        .await
        .expect_error(409, "managed_resource");
    scene.configure(json!({ "login": { "mfaGroupIds": [] } })).await;
    scene.manage(Method::DELETE, &path, Value::Null).await;
}
