//! The OpenID provider as its clients and the tenant's servers use it.

mod configuration;
mod credentials;
mod custom_claims;
mod exchange;
mod former_server;
mod forward_auth;
mod groups;
mod management;
mod metadata;
mod missing_rules;
mod options;
mod realm;
mod rights;
mod strangers;
mod tokens;
mod workloads;

use janua_tests::Node;
use janua_tests::oauth_client::OAuthClient;
use reqwest::Method;
use serde_json::{Value, json};

const API: &str = "https://api.example";

async fn create_api(node: &Node) -> String {
    let scopes = json!([{ "name": "read", "description": "Read" }, { "name": "write" }]);
    let body = json!({ "name": "API", "identifier": API, "scopes": scopes, "accessTtl": 300 });
    node.manage(Method::POST, "/resource-servers", body).await.expect_ok(201).text_of("id")
}

/// Creates a client that obtains tokens with the scope `read` for itself.
async fn create_service(node: &Node, mut fields: Value) -> OAuthClient {
    fields["grantTypes"] = json!(["client_credentials"]);
    fields["resources"] = json!([{ "identifier": API, "scopes": ["read"] }]);
    OAuthClient::create(node, fields).await
}

const CLIENT_CREDENTIALS: (&str, &str) = ("grant_type", "client_credentials");
