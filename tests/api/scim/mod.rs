//! SCIM: users and groups of a directory.

mod deviations;
mod entra;
mod guests;
mod okta;
mod peers;
mod protocol;
mod tokens;
mod users;

use janua_tests::node::{Api, answer};
use janua_tests::{Node, Response, User};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

pub const USER: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
pub const GROUP: &str = "urn:ietf:params:scim:schemas:core:2.0:Group";
pub const ENTERPRISE: &str = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
const PATCH: &str = "urn:ietf:params:scim:api:messages:2.0:PatchOp";

/// Client of a directory.
#[derive(Clone)]
pub struct ScimClient {
    pub api: Api,
    pub token: String,
}

/// An organization with its owner and its directory.
struct Acme {
    id: String,
    owner: User,
    directory: ScimClient,
}

impl Acme {
    /// Creates an organization with the domain `example.com`, whose owner has issued a token.
    async fn new(node: &Node, owner: &str) -> Self {
        let acme = Self::without_domain(node, owner).await;
        node.verifies_domain(&acme.id, "example.com").await;
        acme
    }

    /// Creates an organization that has only guests.
    async fn without_domain(node: &Node, owner: &str) -> Self {
        let owner = node.register(owner).await;
        node.set_verified(&owner, true).await;
        let body = json!({ "name": format!("Acme of {}", owner.email) });
        let id = owner.session.post("/organizations", body).await.expect_ok(201).text_of("id");
        let path = format!("/organizations/{id}/scim/token");
        let issued = owner.session.post(&path, json!({})).await.expect_ok(201);
        let directory = ScimClient { api: node.api.clone(), token: issued.text_of("token") };
        Self { id, owner, directory }
    }
}

impl ScimClient {
    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.api.request(method, &format!("/scim/v2{path}"));
        request.bearer_auth(&self.token).header("Content-Type", "application/scim+json")
    }

    pub async fn get(&self, path: &str) -> Response {
        answer(self.request(Method::GET, path)).await
    }

    async fn send(&self, method: Method, path: &str, body: &Value) -> Response {
        answer(self.request(method, path).body(body.to_string())).await
    }

    pub async fn post(&self, path: &str, body: Value) -> Response {
        self.send(Method::POST, path, &body).await
    }

    pub async fn put(&self, path: &str, body: Value) -> Response {
        self.send(Method::PUT, path, &body).await
    }

    pub async fn patch(&self, path: &str, operations: Value) -> Response {
        let body = json!({ "schemas": [PATCH], "Operations": operations });
        self.send(Method::PATCH, path, &body).await
    }

    pub async fn delete(&self, path: &str) -> Response {
        answer(self.request(Method::DELETE, path)).await
    }

    /// Creates `NAME@example.com`, and returns the path of the user.
    async fn create_user(&self, name: &str) -> String {
        let created = self.post("/Users", new_user(name)).await.expect_status(201);
        format!("/Users/{}", created.body["id"].as_str().expect("an id"))
    }

    /// Creates a group, and returns its path.
    async fn create_group(&self, name: &str, members: &[&str]) -> String {
        let members: Value = members.iter().map(|path| json!({ "value": id_of(path) })).collect();
        let body = json!({ "schemas": [GROUP], "displayName": name, "members": members });
        let created = self.post("/Groups", body).await.expect_status(201);
        format!("/Groups/{}", created.body["id"].as_str().expect("an id"))
    }

    /// Lists the `userName` or `displayName` of all resources that match a filter.
    async fn find(&self, path: &str, filter: &str) -> Vec<String> {
        let path = format!("{path}?{}", query(&[("filter", filter)]));
        let found = self.get(&path).await.expect_status(200);
        let resources = found.body["Resources"].as_array().expect("a list").clone();
        assert_eq!(found.body["totalResults"], resources.len());
        let name = |one: &Value| {
            one["userName"].as_str().or(one["displayName"].as_str()).map(str::to_owned)
        };
        resources.iter().filter_map(name).collect()
    }
}

/// A query string, in which every special character is escaped.
pub fn query(parameters: &[(&str, &str)]) -> String {
    let escape = |text: &str| {
        let bytes = text.bytes().map(|byte| match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' => char::from(byte).to_string(),
            _ => format!("%{byte:02X}"),
        });
        bytes.collect::<String>()
    };
    let pairs = parameters.iter().map(|(name, value)| format!("{name}={}", escape(value)));
    pairs.collect::<Vec<_>>().join("&")
}

fn new_user(name: &str) -> Value {
    let email = format!("{name}@example.com");
    json!({
        "schemas": [USER],
        "userName": email,
        "externalId": format!("external-{name}"),
        "name": { "givenName": name, "familyName": "Example" },
        "emails": [{ "value": email, "type": "work", "primary": true }],
        "active": true,
    })
}

fn id_of(path: &str) -> &str {
    path.rsplit('/').next().expect("a path")
}
