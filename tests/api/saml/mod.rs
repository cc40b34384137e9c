//! Single sign-on with SAML 2.0. The crate `janua-saml` tests dialects and attacks on the XML.

mod attributes;
mod certificates;
mod connections;
mod deployments;
mod guide;
mod logins;
mod rejections;
mod setup_link;
mod trust;
mod unsolicited;

use janua_tests::customers::Customer;
use janua_tests::node::answer;
use janua_tests::saml::{APPLICATION, Assertion, Connection, Login, Provider, SigningKey};
use janua_tests::{Node, Response, Session, Setup};
use reqwest::Method;
use serde_json::{Value, json};

const ALICE: &str = "alice@acme.example";

/// Prepares a node that calls the providers of a test.
fn prepare() -> Setup {
    Node::with("outbound.allow_private_addresses", true)
}

/// The organization `acme`, with a verified domain and a connection by `metadataUrl`.
struct Scene {
    node: Node,
    acme: Customer,
    provider: Provider,
    connection: Connection,
}

impl Scene {
    async fn start() -> Self {
        Self::with(prepare(), Provider::start().await).await
    }

    async fn with(setup: Setup, provider: Provider) -> Self {
        let node = setup.start().await;
        node.configure(json!({ "redirectUrls": [APPLICATION] })).await;
        let acme = Customer::create(&node, "acme").await;
        node.verifies_domain(&acme.id, &acme.domain).await;
        let connection = acme.connect_saml(json!({ "metadataUrl": provider.metadata_url() })).await;
        Self { node, acme, provider, connection }
    }

    /// Sends a `GET` request with the secret key; returns `data`.
    async fn read(&self, path: &str) -> Value {
        answer(self.node.server(Method::GET, path)).await.expect_ok(200).data().clone()
    }

    /// Returns the current state of the connection.
    async fn shown(&self) -> Value {
        self.read(&format!("/organizations/{}{}", self.acme.id, self.connection.path())).await
    }

    /// Returns the `reason` of the connection's last failure.
    async fn reason(&self) -> Value {
        self.shown().await["lastFailure"]["reason"].clone()
    }

    /// Returns true if an account has this address.
    async fn has_account(&self, email: &str) -> bool {
        self.read("/users").await.to_string().contains(email)
    }

    async fn try_change(&self, fields: Value) -> Response {
        self.acme.send(Method::PATCH, &self.connection.path(), fields).await
    }

    async fn change(&self, fields: Value) -> Value {
        self.try_change(fields).await.expect_ok(200).data().clone()
    }

    fn assertion(&self, email: &str) -> Assertion {
        self.provider.assertion(&self.connection, email)
    }

    async fn start_login(&self) -> Login {
        Login::start(&self.node.api, &self.connection).await
    }

    /// Returns a valid response to a login.
    fn response(&self, login: &Login, email: &str) -> String {
        login.answered_by(self.assertion(email)).signed_by(&self.provider.key)
    }

    /// Runs a whole login. Returns the session, or the application's `error`.
    async fn sign_in(&self, assertion: Assertion) -> Result<Session, String> {
        self.sign_in_with(&self.provider.key, assertion).await
    }

    async fn sign_in_with(
        &self,
        key: &SigningKey,
        assertion: Assertion,
    ) -> Result<Session, String> {
        let mut login = self.start_login().await;
        login.finish(&login.answered_by(assertion).signed_by(key)).await
    }
}

async fn user_id(session: &Session) -> String {
    session.me().await.expect_ok(200).text_of("id")
}

#[track_caller]
fn expect_error(result: Result<Session, String>, error: &str) {
    assert_eq!(result.err().as_deref(), Some(error));
}

/// Asserts that a response of the callback contains neither a login code nor a session.
#[track_caller]
fn expect_no_login(response: &Response) {
    let is_rejected = (400..500).contains(&response.status);
    let target = response.header("location");
    assert!(is_rejected || target.contains("error="), "{target} {}", response.text);
}

#[track_caller]
fn expect_invalid_field(response: Response, field: &str) {
    let response = response.expect_error(400, "validation_error");
    assert!(response.fields_at_fault().contains(field), "{field}: {}", response.text);
}

/// Returns one field of each object in a list.
fn each<'a>(list: &'a Value, field: &str) -> Vec<&'a str> {
    let objects = list.as_array().unwrap_or_else(|| panic!("not a list: {list}"));
    objects.iter().map(|object| object[field].as_str().expect("a text")).collect()
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_connection_keeps_its_urls_and_logins_when_its_tenant_receives_a_domain() {
    let scene = Scene::start().await;
    let api = scene.node.give_domain("default").await;
    assert_eq!(scene.shown().await["acsUrl"], scene.connection.0["acsUrl"]);
    let started = Login::start(&api, &scene.connection).await;
    let mut login = Login::at(started.url, &scene.node.api, &scene.connection);
    login.browser = started.browser;
    let response = scene.response(&login, ALICE);
    login.finish(&response).await.unwrap().expect_active().await;
}
