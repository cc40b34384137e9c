//! An exported configuration, with its secrets, reproduces the tenant.

mod generator;

use std::collections::BTreeMap;
use std::env;

use http::{Method, Request};
use janua_tests::endpoints;
use serde_json::{Value, json};

use crate::support::send;
use crate::test_server::{TestServer, bearing};

/// A part of every secret in these tests.
const SECRET: &str = "S3CRET";

/// Each section, with the path that changes or deletes its resources.
const SECTIONS: [(&str, &str); 13] = [
    ("settings", "/tenant"),
    ("settings", "/tenant/logos/{scheme}"),
    ("texts", "/tenant/texts/{language}"),
    ("groups", "/groups/{groupId}"),
    ("permissions", "/permissions/{permissionId}"),
    ("roles", "/tenant/roles/{key}"),
    ("apiKeys", "/api-keys/{keyId}"),
    ("clients", "/clients/{clientId}"),
    ("resourceServers", "/resource-servers/{resourceServerId}"),
    ("trustedIssuers", "/trusted-issuers/{issuerId}"),
    ("webhooks", "/webhooks/{webhookId}"),
    ("hooks", "/hooks/{point}"),
    ("ldapConnections", "/ldap-connections/{ldapId}"),
];

/// Paths below which resources belong to the operator, to users or to organizations.
/// The document does not hold the keys that sign.
const OTHER_PATHS: [&str; 9] = [
    "/tenant/saml/",
    "/admin/",
    "/users/",
    "/passkeys/",
    "/sessions",
    "/organizations/",
    "/roles/",
    "/scim/",
    "/groups/{groupId}/members/",
];

const PATH: &str = "/tenant/configuration";

struct Tenant<'a> {
    server: &'a TestServer,
    id: String,
    key: String,
}

impl<'a> Tenant<'a> {
    async fn create(server: &'a TestServer, id: String) -> Self {
        let request = bearing(Request::post("/admin/tenants"), &server.operator);
        let created = server.send(request, &json!({ "id": id, "slug": id })).await.json();
        let key = created["data"]["secretKey"].as_str().unwrap().to_owned();
        Self { server, id, key }
    }

    async fn send(&self, method: Method, path: &str, body: &str) -> Value {
        let request = Request::builder().method(method).uri(path).header("x-api-key", &self.key);
        let request = request.header("content-type", "application/json");
        let answer = send(&self.server.app, request, &body.replace("TENANT", &self.id)).await;
        assert!(answer.status < 300, "{}: {}\n{body}", self.id, answer.json());
        answer.json()["data"].take()
    }

    /// Applies a document, and checks that a second run has no changes. Returns the changes.
    async fn apply(&self, document: &Value, query: &str) -> Value {
        let mut document = document.clone();
        document["tenant"] = json!(self.id);
        let path = format!("{PATH}{query}");
        let body = document.to_string();
        let plan = self.send(Method::PUT, &path, &body).await;
        assert!(!plan.to_string().contains(SECRET), "{}: {plan}", self.id);
        let second = self.send(Method::PUT, PATH, &body).await;
        assert_eq!(second["changes"], json!([]), "the second run at {}", self.id);
        plan["changes"].clone()
    }

    /// Returns the document without `tenant`.
    async fn export(&self) -> Value {
        let mut document = self.send(Method::GET, PATH, "").await;
        assert!(!document.to_string().contains(SECRET), "{}: {document}", self.id);
        document.as_object_mut().unwrap().remove("tenant");
        document
    }

    async fn expect_export(&self, expected: &Value) {
        let [actual, expected] = [leaves(&self.export().await), leaves(expected)];
        for path in actual.keys().chain(expected.keys()) {
            assert_eq!(actual.get(path), expected.get(path), "{path:?} at {}", self.id);
        }
    }
}

/// Returns the values in nested objects by their paths.
fn leaves(value: &Value) -> BTreeMap<Vec<String>, Value> {
    let Some(fields) = value.as_object().filter(|fields| !fields.is_empty()) else {
        return BTreeMap::from([(Vec::new(), value.clone())]);
    };
    let mut found = BTreeMap::new();
    for (name, field) in fields {
        for (mut path, leaf) in leaves(field) {
            path.insert(0, name.clone());
            found.insert(path, leaf);
        }
    }
    found
}

fn with_secrets(export: &Value, original: &Value) -> Value {
    let mut document = export.clone();
    for (path, value) in leaves(original) {
        if value.to_string().contains(SECRET) {
            *path.iter().fold(&mut document, |parent, name| &mut parent[name.as_str()]) = value;
        }
    }
    document
}

/// `JANUA_SEEDS` sets the number of documents. The id of each tenant contains its seed.
#[tokio::test(flavor = "multi_thread")]
async fn the_export_of_a_random_configuration_reproduces_it_in_an_empty_tenant() {
    let server = TestServer::new().await;
    let seeds: u64 = env::var("JANUA_SEEDS").map_or(10, |seeds| seeds.parse().unwrap());
    let reused = Tenant::create(&server, "reused".into()).await;
    for seed in 0..seeds {
        let document = generator::document(seed);
        let original = Tenant::create(&server, format!("original-{seed}")).await;
        original.apply(&document, "").await;
        let export = original.export().await;

        let copy = Tenant::create(&server, format!("copy-{seed}")).await;
        let mut complete = with_secrets(&export, &document);
        complete["source"] = document["source"].clone();
        copy.apply(&complete, "").await;
        copy.expect_export(&export).await;

        // A field that both exports lack would be a change here.
        let changes = copy.apply(&document, "").await;
        assert_eq!(changes, json!([]), "the export of seed {seed} is incomplete");

        // The result does not depend on the previous document.
        reused.apply(&document, "?allowDelete=true&force=true").await;
        reused.expect_export(&export).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_export_of_resources_from_the_api_reproduces_them_and_adopts_them() {
    let server = TestServer::new().await;
    let original = Tenant::create(&server, "original".into()).await;
    let group = original.send(Method::POST, "/groups", r#"{"name": "admins"}"#).await;
    // The third name is also the key that the second resource would receive.
    for (n, name) in ["same", "same", "same-2"].into_iter().enumerate() {
        let url = format!("https://8.8.8.8/{n}");
        let access = json!({ "allow": { "groupIds": [group["id"]] } });
        for (path, body) in [
            ("/api-keys", json!({ "name": name, "type": "secret", "rateLimit": 100 + n })),
            ("/resource-servers", json!({ "name": name, "identifier": url })),
            ("/trusted-issuers", json!({ "issuer": url })),
            ("/webhooks", json!({ "url": url, "events": ["user.created"], "active": n == 0 })),
            ("/clients", json!({ "name": name, "redirectUris": [url], "access": access })),
        ] {
            original.send(Method::POST, path, &body.to_string()).await;
        }
    }
    let export = original.export().await;
    let copy = Tenant::create(&server, "copy".into()).await;
    for (tenant, action) in [(copy, "create"), (original, "update")] {
        let changes = tenant.apply(&export, "").await;
        let matching = changes.as_array().unwrap().iter().filter(|one| one["action"] == action);
        assert_eq!(matching.count(), 16, "{changes}");
        tenant.expect_export(&export).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_configurable_resource_has_a_section_and_every_field_has_random_values() {
    for endpoint in endpoints::documented() {
        let path = endpoint.path;
        let is_change = [Method::PUT, Method::PATCH, Method::DELETE].contains(&endpoint.method);
        if is_change && path != PATH && !OTHER_PATHS.iter().any(|other| path.starts_with(other)) {
            assert!(SECTIONS.iter().any(|(_, known)| *known == path), "{path} has no section");
        }
    }
    let server = TestServer::new().await;
    let schema = send(&server.app, Request::get("/configuration.schema.json"), "").await.json();
    for (section, _) in SECTIONS {
        assert!(schema["properties"][section].is_object(), "{section} is not registered");
    }
    let template = generator::template();
    let words: Vec<&str> = template.split(|letter: char| !letter.is_alphanumeric()).collect();
    let paths = leaves(&schema);
    let pairs = paths.keys().flat_map(|path| path.windows(2));
    let fields = pairs.filter(|pair| pair[0] == "properties").map(|pair| pair[1].as_str());
    let mut missing: Vec<&str> = fields.filter(|field| !words.contains(field)).collect();
    missing.dedup();
    assert!(missing.is_empty(), "template.yaml lacks {missing:?}");
}
