//! A client that calls any operation of the OpenAPI document with the credential that it needs.

use http::Request;
use serde_json::{Map, Value, json};
use url::form_urlencoded::Serializer;

use super::document::{Document, Operation, items, members};
use crate::support::{TestResponse, send};
use crate::test_server::{TestServer, bearing, token};

/// Starts a server without rate limits that lists the redirect URLs of the examples.
pub async fn start() -> (TestServer, Document) {
    let server = TestServer::with(|settings| {
        settings.rates.authentication = "0".parse().unwrap();
        settings.rates.api = "0".parse().unwrap();
    })
    .await;
    let urls = ["https://app.example.com/auth/callback", "https://app.example.com/settings"];
    let request = bearing(Request::patch("/admin/tenants/default"), &server.operator);
    let configured = server.send(request, &json!({ "settings": { "redirectUrls": urls } })).await;
    assert_eq!(configured.status, 200, "{configured:?}");
    let document = send(&server.app, Request::get("/openapi.json"), "").await.json();
    (server, Document::new(document))
}

/// Returns the schemas of the query and of the JSON body of an operation, as the fields of one object.
pub fn input_schema(operation: &Operation<'_>) -> Value {
    let mut fields = Map::new();
    let mut example = Map::new();
    for parameter in items(&operation.json["parameters"]).filter(|one| one["in"] == "query") {
        let name = parameter["name"].as_str().unwrap();
        let schema = &parameter["schema"];
        fields.insert(name.to_owned(), schema.clone());
        // A callback needs either `code` or `error`, so neither is required.
        if parameter["required"] == true || name == "code" {
            let given = parameter.get("example").or(schema.get("example"));
            example.insert(name.to_owned(), given.unwrap_or(&schema["minimum"]).clone());
        }
    }
    let mut input = json!({ "query": { "properties": fields, "example": example } });
    if let Some(body) = operation.json["requestBody"]["content"].get("application/json") {
        input["body"] = body["schema"].clone();
    }
    json!({ "properties": input })
}

/// The owner of an organization.
pub struct Client<'a> {
    server: &'a TestServer,
    access_token: String,
    user: String,
    organization: String,
}

impl<'a> Client<'a> {
    pub async fn register(server: &'a TestServer, name: &str) -> Self {
        let registered = server.register(&format!("{name}@example.com")).await;
        let access_token = token(&registered);
        let request = bearing(Request::post("/organizations"), &access_token);
        let created = server.send(request, &json!({ "name": name })).await.json();
        let id = |object: &Value| object["id"].as_str().unwrap().to_owned();
        Self {
            server,
            access_token,
            user: id(&registered["user"]),
            organization: id(&created["data"]),
        }
    }

    /// Sends an input that has the fields of [`input_schema`].
    pub async fn call(&self, operation: &Operation<'_>, input: &Value) -> TestResponse {
        let mut query = Serializer::new(String::new());
        for (name, value) in members(&input["query"]) {
            query.append_pair(
                name,
                &value.as_str().map_or_else(|| value.to_string(), str::to_owned),
            );
        }
        let uri = format!("{}?{}", self.path(operation), query.finish());
        let mut request = Request::builder().method(operation.method.as_str()).uri(uri);
        if items(&operation.json["parameters"]).any(|one| one["name"] == "X-Organization-ID") {
            request = request.header("x-organization-id", &self.organization);
        }
        let takes =
            |scheme: &str| items(&operation.json["security"]).any(|one| one.get(scheme).is_some());
        if takes("accessToken") {
            request = bearing(request, &self.access_token);
        } else if takes("secretKey") {
            request = request.header("x-api-key", &self.server.secret);
        } else if takes("operatorToken") {
            request = bearing(request, &self.server.operator);
        }
        match input.get("body") {
            Some(body) => self.server.send(request, body).await,
            None => send(&self.server.app, request, "").await,
        }
    }

    /// Returns the path with the client's own ids. Other parameters name nothing that exists.
    fn path(&self, operation: &Operation<'_>) -> String {
        let segments = operation.path.split('/').map(|segment| match segment {
            "{orgId}" => &self.organization,
            "{userId}" => &self.user,
            "{tenantId}" => "default",
            "{language}" => "en",
            _ if segment.starts_with('{') => "unknown",
            _ => segment,
        });
        segments.collect::<Vec<&str>>().join("/")
    }
}
