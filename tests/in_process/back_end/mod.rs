//! The requests of a product's back end: lookups, its own fields of organizations, and its permissions.

mod account_pages;
mod addresses;
mod audit_names;
mod audit_origins;
mod audit_page;
mod audit_sentences;
mod configuration;
mod document_keys;
mod environments;
mod guards;
mod joining;
mod keys;
mod lookups;
mod permissions;
mod previews;
mod product_events;
mod storage;
mod tenant;
mod tenant_roles;
mod user_lists;
mod user_support;
mod versions;
mod visitors;

use http::Request;
use serde_json::{Value, json};

use crate::support::TestResponse;
use crate::test_server::{TestServer, bearing, token};

/// A user with a session.
struct Person {
    id: String,
    token: String,
}

/// A tenant with the organization Acme, which Alice owns and in which Bob is a member.
struct Product {
    server: TestServer,
    alice: Person,
    bob: Person,
    /// Id of the organization.
    acme: String,
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

async fn register(server: &TestServer, name: &str) -> Person {
    let registered = server.register(&format!("{name}@example.com")).await;
    Person { id: text(&registered["user"]["id"]), token: token(&registered) }
}

#[track_caller]
fn data(response: TestResponse) -> Value {
    assert!(response.status < 300, "{response:?}");
    response.json()["data"].clone()
}

impl Product {
    async fn new() -> Self {
        Self::on(TestServer::new().await).await
    }

    async fn on(server: TestServer) -> Self {
        let alice = register(&server, "alice").await;
        let bob = register(&server, "bob").await;
        let mut product = Self { server, alice, bob, acme: String::new() };
        let acme = json!({ "name": "Acme", "ownerId": product.alice.id });
        product.acme = text(&product.must("POST /organizations", acme).await["id"]);
        product.add(&product.bob, "member").await;
        product
    }

    /// Sends `METHOD PATH` with a user's token or a secret key. `~` stands for the path of Acme.
    async fn send(&self, credential: &str, line: &str, body: Value) -> TestResponse {
        let (method, path) = line.split_once(' ').unwrap();
        let path = path.replace('~', &format!("/organizations/{}", self.acme));
        let request = Request::builder().method(method).uri(path);
        let request = if credential.starts_with("jsk_") {
            request.header("x-api-key", credential)
        } else {
            bearing(request, credential)
        };
        self.server.send(request, &body).await
    }

    /// Sends a request of the back end.
    async fn call(&self, line: &str, body: Value) -> TestResponse {
        self.send(&self.server.secret, line, body).await
    }

    /// Sends a request of the back end that must succeed, and returns its data.
    async fn must(&self, line: &str, body: Value) -> Value {
        data(self.call(line, body).await)
    }

    async fn get(&self, path: &str) -> Value {
        self.must(&format!("GET {path}"), Value::Null).await
    }

    /// Returns one field of each entry of a list.
    async fn column(&self, path: &str, list: &str, field: &str) -> Value {
        let page = self.get(path).await;
        page[list].as_array().unwrap().iter().map(|entry| entry[field].clone()).collect()
    }

    /// Creates a secret key with these scopes.
    async fn key_with(&self, scopes: &[&str]) -> String {
        let key = json!({ "name": "Back office", "type": "secret", "scopes": scopes });
        text(&self.must("POST /api-keys", key).await["key"])
    }

    async fn add(&self, person: &Person, role: &str) {
        self.must("POST ~/members", json!({ "userId": person.id, "role": role })).await;
    }
}
