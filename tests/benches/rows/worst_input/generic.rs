//! Bodies that follow from OpenAPI: the example of each endpoint, with one hostile field at a time.

use std::collections::BTreeMap;

use janua_http::endpoint::{Access, Endpoint};
use janua_tests::endpoints;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, User};
use reqwest::{Method, RequestBuilder};
use serde_json::{Map, Value, json};

use super::Meter;
use super::shapes::{self, SIZE, Shape};

const FORM: &str = "application/x-www-form-urlencoded";

/// The owner of an organization, with resources that paths can name.
pub struct Owner {
    pub user: User,
    pub browser: Visitor,
    /// Values of path parameters.
    pub ids: BTreeMap<&'static str, String>,
}

impl Owner {
    /// Registers a user, who creates an organization.
    pub async fn new(node: &Node, name: &str) -> Self {
        let user = node.register(name).await;
        node.set_verified(&user, true).await;
        let organization = user.session.creates_organization(name).await;
        let browser = node.signed_in(&user).await;
        let mut ids = BTreeMap::from([
            ("orgId", organization),
            ("userId", user.id.clone()),
            ("tenantId", "default".into()),
            ("provider", "google".into()),
        ]);
        let hook = json!({ "url": "https://example.com/hook", "events": ["group.deleted"] });
        for (parameter, path, body) in [
            ("roleId", "/roles", json!({ "name": "Role", "permissions": ["users:read"] })),
            ("groupId", "/scim/v2/Groups", json!({ "displayName": "Group" })),
            ("webhookId", "/webhooks", hook),
        ] {
            let created = user.session.post(path, body).await.body;
            let id = created.get("data").unwrap_or(&created)["id"].as_str();
            ids.insert(parameter, id.unwrap_or("unknown").into());
        }
        Self { user, browser, ids }
    }

    /// Creates a request without a body. `prefers_session` chooses the credential if the endpoint accepts both.
    pub fn request(
        &self,
        node: &Node,
        endpoint: &Endpoint,
        prefers_session: bool,
    ) -> RequestBuilder {
        let method = Method::from_bytes(endpoint.method.as_str().as_bytes()).expect("a method");
        let segments = endpoint.path.split('/').map(|segment| match segment.strip_prefix('{') {
            Some(name) => {
                self.ids.get(name.trim_end_matches('}')).map_or("unknown", String::as_str)
            }
            None => segment,
        });
        let path = segments.collect::<Vec<_>>().join("/");
        if endpoints::is_page(endpoint) {
            return self.browser.request(method, &path).header("Sec-Fetch-Site", "same-origin");
        }
        let request =
            node.api.request(method, &path).header("X-Organization-ID", &self.ids["orgId"]);
        match endpoint.access {
            Access::Public | Access::Service => request,
            Access::Session => request.bearer_auth(&self.user.session.access_token),
            Access::Operator | Access::OperatorOr(_) => request.bearer_auth(node.keys().operator),
            Access::SessionOr(_)
            | Access::Organization(_)
            | Access::TenantOrOrganization(_)
            | Access::ClientOr(_)
                if prefers_session =>
            {
                request.bearer_auth(&self.user.session.access_token)
            }
            _ => request.header("X-API-Key", node.keys().secret),
        }
    }

    /// A usual value of a field.
    fn usual(&self, name: &str, schema: &Value) -> Option<Value> {
        Some(match name {
            "formToken" => janua_tests::visitor::form_token(&self.browser.cookie_header()).into(),
            "organization" => self.ids["orgId"].clone().into(),
            "email" => self.user.email.clone().into(),
            "password" | "currentPassword" => self.user.password.clone().into(),
            "name" => "Name".into(),
            "action" => "save".into(),
            _ => return schema.get("example").or(schema["enum"].get(0)).cloned(),
        })
    }
}

/// The schema to which a reference leads.
fn resolve<'a>(document: &'a Value, schema: &'a Value) -> &'a Value {
    let schema = schema["allOf"].get(0).unwrap_or(schema);
    let reference = schema["$ref"].as_str().and_then(|text| document.pointer(&text[1..]));
    reference.unwrap_or(schema)
}

/// The usual body of a schema, and its variants with one hostile field.
fn bodies(
    document: &Value,
    schema: &Value,
    owner: &Owner,
    size: usize,
) -> (Value, Vec<(String, Value)>) {
    let mut usual = Map::new();
    let mut fields = Vec::new();
    let schema = resolve(document, schema);
    // Other fields could make the request fail before it reaches the hostile one.
    let is_usual =
        |name: &str| schema.get("example").is_none_or(|example| example.get(name).is_some());
    for (name, field) in schema["properties"].as_object().into_iter().flatten() {
        let field = resolve(document, field);
        let named = |(shape, value): Shape| (format!("{shape} in `{name}`"), value);
        let hostile: Vec<_> = if field["properties"].is_object() {
            let (inner, hostile) = bodies(document, field, owner, size);
            usual.extend(is_usual(name).then(|| (name.clone(), inner)));
            hostile
        } else {
            let value = owner.usual(name, field).filter(|_| is_usual(name));
            usual.extend(value.map(|value| (name.clone(), value)));
            let shapes = match field["type"].as_str() {
                _ if name == "formToken" => Vec::new(),
                Some("boolean" | "integer" | "number") => Vec::new(),
                Some("array") => shapes::lists(),
                Some("object") => shapes::objects(),
                _ => shapes::texts(size),
            };
            shapes.into_iter().map(named).collect()
        };
        fields.extend(hostile.into_iter().map(|(input, value)| (name, input, value)));
    }
    let variants = fields.into_iter().map(|(name, input, value)| {
        let mut body = usual.clone();
        body.insert(name.clone(), value);
        (input, body.into())
    });
    let variants = variants.collect();
    (usual.into(), variants)
}

/// Returns the schemas and the operation of a hosted form, which the OpenAPI document omits.
fn describe_form(endpoint: &Endpoint) -> (Value, Value) {
    let mut schemas = Vec::new();
    let body = (endpoint.input)(&mut schemas);
    let schemas: BTreeMap<_, _> = schemas.into_iter().collect();
    (json!({ "components": { "schemas": schemas } }), json!({ "requestBody": body }))
}

/// The usual body of an endpoint, and its variants with one hostile field.
pub fn bodies_of(
    document: &Value,
    endpoint: &Endpoint,
    owner: &Owner,
) -> (Value, Vec<(String, Value)>) {
    let (document, operation) = if endpoint.is_documented {
        let method = endpoint.method.as_str().to_lowercase();
        (document.clone(), document["paths"][endpoint.path][method].clone())
    } else {
        describe_form(endpoint)
    };
    let schema = &operation["requestBody"]["content"][endpoint.media_types[0]]["schema"];
    bodies(&document, schema, owner, SIZE)
}

/// Encodes a body as JSON or as a form.
pub fn encode(media_type: &str, body: &Value) -> String {
    if media_type != FORM {
        return body.to_string();
    }
    // A hostile client does not escape its texts. The shapes contain no separator of fields.
    let fields = body.as_object().into_iter().flatten();
    let pairs =
        fields.map(|(name, value)| format!("{name}={}", value.as_str().unwrap_or_default()));
    pairs.collect::<Vec<_>>().join("&")
}

/// Measures every endpoint with a body. Those that change the settings of the tenant are the last ones.
pub async fn measure(meter: &mut Meter) {
    let document = meter.node.api.get("/openapi.json").await.body;
    let mut endpoints = endpoints::all();
    endpoints.retain(|endpoint| endpoint.takes_body);
    endpoints.sort_by_key(|endpoint| endpoint.path.contains("tenant"));
    for (number, endpoint) in endpoints.iter().enumerate() {
        let owner = Owner::new(&meter.node, &format!("owner-{number}")).await;
        let media_type = endpoint.media_types[0];
        let (usual, mut variants) = bodies_of(&document, endpoint, &owner);
        for (shape, value) in shapes::objects() {
            let mut body = usual.as_object().expect("an object").clone();
            body.extend(value.as_object().expect("an object").clone());
            variants.push((format!("{shape} as unknown fields"), body.into()));
        }
        let name = format!("{} {}", endpoint.method, endpoint.path);
        for (input, body) in variants {
            let body = encode(media_type, &body);
            let request = |node: &Node| {
                owner.request(node, endpoint, false).header("Content-Type", media_type).body(body)
            };
            meter.measure(&name, &input, request).await;
        }
    }
}
