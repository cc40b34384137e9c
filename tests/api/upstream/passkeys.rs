//! A first factor does not change the rules that demand a user's passkey.

use janua_tests::User;
use janua_tests::authenticator::Authenticator;

use super::*;

/// A user whose only factor is a passkey, and a provider that maps one group.
struct Scene {
    node: Node,
    issuer: Issuer,
    user: User,
    passkey: Authenticator,
    group: String,
}

impl Scene {
    async fn start(trusts_mfa: bool) -> Self {
        let (node, issuer) = scene().await;
        let user = node.register_verified("ann").await;
        let (passkey, _) = user.session.register_passkey().await;
        let group =
            node.manage(Method::POST, "/groups", json!({ "name": "IT" })).await.text_of("id");
        let mapping = json!([{ "group": "it", "groupId": group }]);
        let acme = json!({ "enabled": true, "trustMfa": trusts_mfa, "groupMapping": mapping });
        node.configure(json!({ "oauth": { "acme": acme } })).await;
        Self { node, issuer, user, passkey, group }
    }

    async fn sign_in(&self, sends_groups: bool) -> Response {
        let mut claims =
            json!({ "sub": "ann-1", "email": self.user.email, "email_verified": true });
        if sends_groups {
            claims["groups"] = json!(["it"]);
        }
        sign_in(&self.node, &self.issuer, &claims).await.expect_ok(200)
    }

    async fn present_passkey(&mut self, login: &Response) -> Session {
        assert_eq!(login.data()["mfaMethods"], json!(["passkey"]), "{}", login.text);
        let api = &self.node.api;
        let token = login.text_of("tempToken");
        let signed =
            self.passkey.sign(&api.begin_passkey_login(json!({ "tempToken": token })).await);
        Session::of(
            api,
            api.send_factor(&token, "passkey", "credential", signed).await.expect_ok(200).data(),
        )
    }

    async fn expect_links_and_members(&self, links: usize, members: usize) {
        let group =
            self.node.manage(Method::GET, &format!("/groups/{}", self.group), Value::Null).await;
        assert_eq!(group.data()["memberCount"], members);
        assert_eq!(identities(&self.user.session).await.len(), links);
    }
}

async fn expect_no_new_factor(session: &Session) {
    let begun = session.post("/auth/passkeys/register/begin", json!({})).await;
    begun.expect_error(403, "mfa_required");
}

#[tokio::test]
async fn the_groups_before_and_after_a_login_demand_the_passkey_and_change_only_with_it() {
    let mut scene = Scene::start(false).await;
    scene.node.configure(json!({ "login": { "mfaGroupIds": [scene.group] } })).await;
    let joining = scene.sign_in(true).await;
    scene.expect_links_and_members(0, 0).await;
    scene.present_passkey(&joining).await;
    scene.user.session.delete("/users/me/identities/acme").await.expect_error(403, "mfa_required");

    let leaving = scene.sign_in(false).await;
    scene.expect_links_and_members(1, 1).await;
    scene.present_passkey(&leaving).await;
    scene.expect_links_and_members(1, 0).await;
    assert!(scene.sign_in(false).await.data()["session"].is_object());
}

#[tokio::test]
async fn a_new_link_with_trusted_mfa_needs_the_passkey_once() {
    let mut scene = Scene::start(true).await;
    scene.sign_in(true).await;
    let login = scene.sign_in(true).await;
    scene.expect_links_and_members(0, 0).await;
    scene.present_passkey(&login).await;
    let session = Session::of(&scene.node.api, scene.sign_in(true).await.data());
    expect_no_new_factor(&session).await;
}

#[tokio::test]
async fn the_action_to_enroll_needs_the_passkey_once() {
    let mut scene = Scene::start(false).await;
    let path = format!("/users/{}", scene.user.id);
    let action = json!({ "requiredActions": ["enroll_mfa"] });
    scene.node.manage(Method::PATCH, &path, action.clone()).await.expect_ok(200);
    scene.user.enter_password().await;
    let login = scene.user.guess(&scene.user.password).await;
    scene.present_passkey(&login).await;
    assert!(scene.user.guess(&scene.user.password).await.data()["session"].is_object());

    // The backend can replace a lost passkey.
    scene.node.manage(Method::PATCH, &path, action).await.expect_ok(200);
    scene.node.manage(Method::DELETE, &format!("{path}/mfa"), Value::Null).await.expect_ok(200);
    let login = scene.user.guess(&scene.user.password).await;
    assert_eq!(login.data()["requiresAction"], json!(["enroll_mfa"]));
}

#[tokio::test]
async fn a_remembered_device_replaces_the_passkey_for_no_new_factor_or_trusted_link() {
    let mut scene = Scene::start(true).await;
    scene.node.configure(json!({ "login": { "mfa": "required", "rememberMfaDays": 30 } })).await;
    let api = &scene.node.api;
    let token = scene.user.enter_password().await;
    let signed = scene.passkey.sign(&api.begin_passkey_login(json!({ "tempToken": token })).await);
    let factor = json!({ "tempToken": token, "method": "passkey", "credential": signed, "rememberDevice": true });
    let device = api.post("/auth/login/mfa", factor).await.expect_ok(200).text_of("deviceToken");
    let User { email, password, .. } = &scene.user;
    let login = json!({ "email": email, "password": password, "deviceToken": device });
    let remembered = api.post("/auth/login", login).await.expect_ok(200);
    expect_no_new_factor(&Session::of(api, remembered.data())).await;

    let mut browser = Browser::new(api);
    let claims = json!({ "sub": "ann-1", "email": email, "email_verified": true });
    let back = scene.issuer.approve(&start_login(&mut browser).await, &claims);
    let callback = format!("{}?{}", back.path(), back.query().expect("a query"));
    let page = location(&browser.visit(&callback).await);
    let device = remembered.text_of("deviceToken");
    let code = json!({ "code": parameter(&page, "code"), "deviceToken": device });
    let linking = api.post("/auth/oauth/exchange", code).await.expect_ok(200);
    assert_eq!(linking.data()["mfaMethods"], json!(["passkey"]));
}
