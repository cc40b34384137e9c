//! Credentials that the old program issues, and that must work in every mix.

use janua_tests::administrators::Administrator;
use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::oauth_client::OAuthClient;
use janua_tests::saml::{self, APPLICATION, Connection, Provider};
use janua_tests::visitor::Visitor;
use janua_tests::{App, Authenticator, Node, Session, User};
use reqwest::Method;
use serde_json::json;

pub struct Credentials {
    user: User,
    session: Session,
    passkey: Authenticator,
    /// Users with a second factor. They take turns, because each code of an app works once.
    second_factors: Vec<(User, App)>,
    browser: Visitor,
    client: OAuthClient,
    client_refresh_token: String,
    secret_key: String,
    access_key: String,
    scim_token: String,
    administrator: Administrator,
    social: Issuer,
    saml: (Provider, Connection),
    saml_application: String,
}

impl Credentials {
    pub async fn issue(node: &Node, social: Issuer) -> Self {
        let settings = json!({ "redirectUrls": [APPLICATION], "accessKeys": { "enabled": true } });
        node.configure(settings).await;
        let user = node.register_verified("alice").await;
        let mut browser = node.signed_in(&user).await;
        let client = OAuthClient::create(node, json!({})).await;
        let tokens = client.tokens(&mut browser, "openid offline_access").await;
        let mut second_factors = Vec::new();
        for name in ["bob", "carol", "dave"] {
            let user = node.register(name).await;
            second_factors.push((user.clone(), user.enrol_app().await));
        }
        let acme = Customer::create(node, "acme").await;
        let provider = Provider::start().await;
        node.verifies_domain(&acme.id, &acme.domain).await;
        let connection = acme.connect_saml(json!({ "metadataXml": provider.metadata() })).await;
        let create = async |path: String, body| node.manage(Method::POST, &path, body).await;
        let key = create(format!("/users/{}/access-keys", user.id), json!({ "name": "CI" })).await;
        let scim = create(format!("/organizations/{}/scim/token", acme.id), json!({})).await;
        let wiki = json!({ "entityId": "wiki", "acsUrls": ["https://wiki.example/acs"] });
        let wiki = create(
            "/clients".into(),
            json!({ "name": "Wiki", "access": { "allow": null }, "saml": wiki }),
        )
        .await;
        Self {
            session: user.log_in().await,
            passkey: user.session.register_passkey().await.0,
            client_refresh_token: tokens.member("refresh_token").into(),
            secret_key: node.keys().secret,
            access_key: key.text_of("key"),
            scim_token: scim.text_of("token"),
            administrator: Administrator::with_role(node, "operator").await,
            saml: (provider, connection),
            saml_application: wiki.text_of("id"),
            user,
            second_factors,
            browser,
            client,
            social,
        }
    }

    /// Uses each credential at a node.
    pub async fn check(&mut self, node: &Node) {
        self.check_logins(node).await;
        self.session = self.session.at(node).refresh_tokens().await;
        self.session.me().await.expect_ok(200);
        let client = self.client.at(node);
        self.browser.switch_to(node);
        client.tokens(&mut self.browser, "openid").await;
        self.browser.start_saml_login("default", &self.saml_application).await;
        let tokens = client.refresh(&self.client_refresh_token).await.expect_http(200);
        assert!(client.is_active(tokens.member("access_token")).await);
        self.client_refresh_token = tokens.member("refresh_token").into();
        let request = node.api.request(Method::POST, "/access-keys/verify");
        let request = request.header("X-API-Key", &self.secret_key);
        let verified = answer(request.json(&json!({ "key": self.access_key }))).await;
        assert_eq!(verified.expect_ok(200).data()["valid"], true);
        self.administrator.switch_to(&node.api);
        self.administrator.me().await.expect_ok(200);
        self.check_directory(node).await;
    }

    async fn check_logins(&mut self, node: &Node) {
        let api = &node.api;
        let signed = self.passkey.sign(&api.begin_passkey_login(json!({})).await);
        let login = api.complete_passkey_login(signed).await.expect_ok(200);
        assert_eq!(login.text_of("user.id"), self.user.id);

        self.second_factors.rotate_left(1);
        let (user, app) = &mut self.second_factors[0];
        user.api = api.clone();
        user.log_in_with(app).await;
        let code = app.backup_codes.pop().expect("a backup code");
        api.send_backup_code(&user.enter_password().await, &code).await.expect_ok(200);

        let claims = json!({ "sub": "erin", "email": "erin@example.com", "email_verified": true });
        saml::exchange(api, &self.social.login_code(api, "social", &claims).await).await;

        let (provider, connection) = &self.saml;
        let mut login = saml::Login::start(api, connection).await;
        let assertion = login.answered_by(provider.assertion(connection, "frank@acme.example"));
        login.finish(&assertion.signed_by(&provider.key)).await.expect("a session");
    }

    async fn check_directory(&self, node: &Node) {
        let request = |method, path: &str| {
            node.api.request(method, &format!("/scim/v2/Users{path}")).bearer_auth(&self.scim_token)
        };
        let user = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
            "userName": "grace@acme.example",
        });
        let created = answer(request(Method::POST, "").json(&user)).await.expect_http(201);
        let path = format!("/{}", created.member("id"));
        answer(request(Method::DELETE, &path)).await.expect_http(204);
    }
}
