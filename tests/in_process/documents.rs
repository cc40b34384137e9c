//! Tests of the OpenAPI document: it is valid OpenAPI 3.0. It contains every endpoint of the API, and
//! the server accepts the documented limits. `schemas` has the tests with generated values.

use std::collections::BTreeSet;

use http::{Method, Request};
use janua_http::endpoint::{Access, Endpoint};
use janua_tests::endpoints;
use serde_json::{Map, Value, json};

use crate::support::send;
use crate::test_server::{TestServer, bearing, token};

async fn openapi(server: &TestServer) -> Value {
    send(&server.app, Request::get("/openapi.json"), "").await.json()
}

/// Visits every object of a document, with its key.
fn each<'a>(name: &str, value: &'a Value, visit: &mut impl FnMut(&str, &'a Map<String, Value>)) {
    match value {
        Value::Object(members) => {
            visit(name, members);
            members.iter().for_each(|(name, value)| each(name, value, visit));
        }
        Value::Array(items) => items.iter().for_each(|item| each(name, item, visit)),
        _ => {}
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_document_is_openapi_3_0() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    assert_eq!(document["openapi"], "3.0.3");
    let known = ["openapi", "info", "servers", "paths", "components", "tags", "security"];
    assert!(document.as_object().unwrap().keys().all(|key| known.contains(&key.as_str())));
    let mut ids = BTreeSet::new();
    each("", &document, &mut |name, object| {
        // The fields of a schema may have any name.
        if name != "properties" {
            assert!(object.get("type").is_none_or(Value::is_string), "{object:?}");
            assert_ne!(object.get("type"), Some(&json!("null")), "{object:?}");
            for word in ["const", "$schema", "propertyNames", "prefixItems", "if", "$defs"] {
                assert!(!object.contains_key(word), "3.0 does not know {word}: {object:?}");
            }
            for bound in ["exclusiveMinimum", "exclusiveMaximum"] {
                assert!(object.get(bound).is_none_or(Value::is_boolean), "{object:?}");
            }
            assert!(object.get("examples").is_none_or(Value::is_object), "{object:?}");
        }
        if let Some(reference) = object.get("$ref").and_then(Value::as_str) {
            assert_eq!(object.len(), 1, "nothing beside a reference is read: {object:?}");
            let target = document.pointer(reference.trim_start_matches('#'));
            assert!(target.is_some_and(Value::is_object), "{reference} leads nowhere");
        }
        if let Some(id) = object.get("operationId") {
            assert!(ids.insert(id.to_string()), "{id} stands twice");
        }
    });
    assert_eq!(ids.len(), endpoints::documented().len());
}

#[tokio::test(flavor = "multi_thread")]
async fn every_successful_response_has_a_documented_content() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    for endpoint in endpoints::documented() {
        let operation = &document["paths"][endpoint.path][endpoint.method.as_str().to_lowercase()];
        let responses = operation["responses"].as_object().unwrap();
        let is_success = |(status, _): &(&String, &Value)| status.starts_with(['2', '3']);
        let (status, success) = responses.iter().find(is_success).unwrap();
        if status.starts_with('3') || *status == "204" {
            // A redirect has no content of its own.
            continue;
        }
        let content = success["content"].as_object().into_iter().flatten();
        let schemas: Vec<_> = content.map(|(_, content)| &content["schema"]).collect();
        assert!(!schemas.is_empty(), "{} {}", endpoint.method, endpoint.path);
        assert!(schemas.iter().all(|schema| schema.is_object()), "{operation}");
    }
}

/// Adds the JSON pointer of each property without a description, in or below a value.
fn find_undescribed(pointer: &str, value: &Value, found: &mut Vec<String>) {
    let below = |name: &str| format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1"));
    for (index, item) in value.as_array().into_iter().flatten().enumerate() {
        find_undescribed(&format!("{pointer}/{index}"), item, found);
    }
    for (name, member) in value.as_object().into_iter().flatten() {
        match name.as_str() {
            // These members hold data, not schemas.
            "example" | "examples" | "default" | "enum" => {}
            "properties" => {
                for (field, schema) in member.as_object().into_iter().flatten() {
                    let pointer = format!("{pointer}/properties/{field}");
                    // OpenAPI 3.0 allows no member beside a reference.
                    if schema["$ref"].is_null()
                        && schema["description"].as_str().is_none_or(str::is_empty)
                    {
                        found.push(pointer.clone());
                    }
                    find_undescribed(&pointer, schema, found);
                }
            }
            _ => find_undescribed(&below(name), member, found),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_property_has_a_description() {
    let document = openapi(&TestServer::new().await).await;
    let mut missing = Vec::new();
    find_undescribed("", &document, &mut missing);
    assert!(missing.is_empty(), "{} properties have no description: {missing:#?}", missing.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_document_contains_the_api_and_no_hosted_page() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    let is_wrong = |endpoint: &&Endpoint| {
        let is_page = endpoints::is_page(endpoint) || ["/", "/ui"].contains(&endpoint.path);
        // The metadata of an issuer describes the endpoints for OAuth clients.
        document["paths"].get(endpoint.path).is_some() == (is_page || endpoints::is_oauth(endpoint))
    };
    let wrong: Vec<_> = server.app.endpoints().filter(is_wrong).map(|one| one.path).collect();
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_document_has_an_introduction() {
    let document = openapi(&TestServer::new().await).await;
    let introduction = document["info"]["description"].as_str().unwrap();
    for topic in ["Tenants", "Credentials", "Errors", "Pagination", "Idempotency", "Limits"] {
        assert!(introduction.contains(&format!("## {topic}\n")), "{topic}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn every_page_of_a_session_redirects_to_the_login_page() {
    let server = TestServer::new().await;
    let needs_session = |endpoint: &&Endpoint| endpoint.access == Access::Session;
    for page in server.app.endpoints().filter(needs_session).filter(|one| endpoints::is_page(one)) {
        let request = Request::builder().method(page.method.clone()).uri(page.path);
        let answer = send(&server.app, request.header("accept", "text/html"), "").await;
        assert_eq!(answer.status, 303, "{} {}", page.method, page.path);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_error_pages_of_links_are_documented() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    for path in ["/auth/magic-link/verify", "/auth/oauth/{provider}/callback"] {
        let request = Request::get(path.replace("{provider}", "google"));
        let answer = send(&server.app, request.header("accept", "text/html"), "").await;
        assert!(answer.header("content-type").starts_with("text/html"), "{path}: {answer:?}");
        let response = &document["paths"][path]["get"]["responses"][answer.status.to_string()];
        let reference = response["$ref"].as_str().map(|name| name.trim_start_matches('#'));
        let shared = reference.and_then(|pointer| document.pointer(pointer));
        assert!(shared.unwrap_or(response)["content"]["text/html"].is_object(), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_required_field_of_a_request_cannot_be_null() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    let mut bodies = BTreeSet::<&str>::new();
    for endpoint in endpoints::documented() {
        let operation = &document["paths"][endpoint.path][endpoint.method.as_str().to_lowercase()];
        each("", &operation["requestBody"], &mut |_, object| {
            bodies.extend(object.get("$ref").and_then(Value::as_str));
        });
    }
    assert!(bodies.contains("#/components/schemas/DomainRequest"), "{bodies:?}");
    for body in bodies {
        let schema = document.pointer(body.trim_start_matches('#')).unwrap();
        each(body, schema, &mut |_, object| {
            let fields = object.get("properties").unwrap_or(&Value::Null);
            let required = object.get("required").and_then(Value::as_array).into_iter().flatten();
            for field in required.filter_map(Value::as_str) {
                assert_ne!(fields[field]["nullable"], true, "{body}: {field}");
            }
        });
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_of_no_permission_is_rejected_as_documented() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    let schema = &document["components"]["schemas"]["CheckPermissionsRequest"];
    assert_eq!(schema["properties"]["permissions"]["minItems"], 1, "{schema}");
    let user = server.register("a@example.com").await;
    let path = format!("/users/{}/permissions/check", user["user"]["id"].as_str().unwrap());
    let request = bearing(Request::post(path), &token(&user));
    let answer = server.send(request, &json!({ "permissions": [] })).await;
    answer.expect_error(400, "validation_error");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_operation_documents_its_access_and_tag() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    let tags = document["tags"].as_array().unwrap();
    let described: BTreeSet<_> = tags.iter().map(|tag| tag["name"].as_str().unwrap()).collect();
    for word in ["contact", "license"] {
        assert!(document["info"][word]["url"].is_string(), "{}", document["info"]);
    }
    let mut used = BTreeSet::new();
    for endpoint in endpoints::documented() {
        let operation = &document["paths"][endpoint.path][endpoint.method.as_str().to_lowercase()];
        let securities = operation["security"].as_array().expect("a list, be it empty");
        assert_eq!(securities.is_empty(), endpoint.access == Access::Service, "{operation}");
        assert!(operation["description"].as_str().is_some_and(|text| text.starts_with("Needs ")));
        let mut parameters = operation["parameters"].as_array().into_iter().flatten();
        let has_header = parameters.any(|parameter| parameter["name"] == "X-Organization-ID");
        let is_in_path = endpoint.path.contains("{orgId}");
        let selects_by_header = endpoint.access.selects_organization() && !is_in_path;
        assert_eq!(has_header, selects_by_header, "{} {}", endpoint.method, endpoint.path);
        used.insert(operation["tags"][0].as_str().unwrap());
    }
    assert_eq!(used, described);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_of_a_challenge_is_documented() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    let body = &document["components"]["schemas"]["VerifyLinkRequest"]["properties"];
    for name in ["codeChallenge", "codeChallengeMethod"] {
        assert!(body[name]["pattern"].is_string(), "{name}: {body}");
    }
    let sent = |challenge: Value, method: Value| json!({ "token": "ml_x", "codeChallenge": challenge, "codeChallengeMethod": method });
    let challenge = body["codeChallenge"]["example"].clone();
    for (body, field) in [
        (sent(Value::Null, "S256".into()), "codeChallenge"),
        (sent("short".into(), "S256".into()), "codeChallenge"),
        (sent(challenge.clone(), "plain".into()), "codeChallengeMethod"),
    ] {
        let refused = server.post("/auth/magic-link/verify", body).await;
        refused.expect_error(400, "validation_error");
        assert_eq!(refused.json()["error"]["details"][0]["field"], field);
    }
    let right = sent(challenge, "S256".into());
    server.post("/auth/magic-link/verify", right).await.expect_error(401, "invalid_token");
}

/// Returns a text of this length that satisfies the other rules of `field`.
fn text(field: &str, length: usize) -> String {
    match field {
        "avatar" => format!("https://a.example/{}", "x".repeat(length - 18)),
        "locale" => format!("en-US{}-{}", "-variant".repeat(3), "x".repeat(length - 30)),
        _ => "ü".repeat(length),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn documented_maximum_lengths_are_accepted() {
    let server = TestServer::new().await;
    let access_token = token(&server.register("user@example.com").await);
    let schemas = openapi(&server).await["components"]["schemas"].clone();
    let bodies = [
        (Method::POST, "/auth/register", "RegisterRequest", ""),
        (Method::POST, "/auth/login", "LogInRequest", ""),
        (Method::POST, "/auth/login", "DeviceInfo", "deviceInfo"),
        (Method::PUT, "/users/me", "UpdateRequest", ""),
        (Method::POST, "/users/me/change-password", "ChangePasswordRequest", ""),
        (Method::DELETE, "/users/me", "DeleteRequest", ""),
    ];
    let mut tried = 0;
    for (method, path, schema, within) in bodies {
        for (name, field) in schemas[schema]["properties"].as_object().unwrap() {
            let Some(max) = field["maxLength"].as_u64() else {
                continue;
            };
            let complains = async |length: usize| {
                let value = json!({ name: text(name, length) });
                let body = if within.is_empty() { value } else { json!({ within: value }) };
                let request = Request::builder().method(method.clone()).uri(path);
                let answer = server.send(bearing(request, &access_token), &body).await.json();
                let at = if within.is_empty() { name.clone() } else { format!("{within}.{name}") };
                let details = answer["error"]["details"].as_array().cloned().unwrap_or_default();
                details.iter().any(|detail| detail["field"] == at)
            };
            assert!(!complains(max as usize).await, "{schema}.{name} of {max} is refused");
            assert!(complains(max as usize + 1).await, "{schema}.{name} of more is taken");
            tried += 1;
        }
    }
    assert!(tried >= 13, "{tried}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_settings_of_a_tenant_match_their_schema() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    let schemas = &document["components"]["schemas"];
    let path = "/admin/tenants/default";
    let shown = server.get(path, &server.operator).await.json()["data"]["settings"].clone();
    let complete = &schemas["Tenant"]["properties"]["settings"];
    let names = |value: &Value| value.as_object().unwrap().keys().cloned().collect::<BTreeSet<_>>();
    assert_eq!(names(&complete["properties"]), names(&shown));
    assert_eq!(complete["additionalProperties"], false);

    let patched = async |at: &[&str], value: Value| {
        let patch = at.iter().rev().fold(value, |value, name| json!({ (*name): value }));
        let request = bearing(Request::patch(path), &server.operator);
        server.send(request, &json!({ "settings": patch })).await.status
    };
    let patch = &schemas["ConfigureRequest"]["properties"]["settings"]["properties"];
    for (section, described) in patch.as_object().unwrap() {
        assert_eq!(described["nullable"], true, "{section}");
        let fields = described["properties"].as_object().into_iter().flatten();
        let fields = fields.map(|(name, field)| (vec![section.as_str(), name], field));
        for (at, field) in fields.chain([(vec![section.as_str()], described)]) {
            for value in field["enum"].as_array().into_iter().flatten() {
                assert_eq!(patched(&at, value.clone()).await, 200, "{at:?} {value}");
            }
            if field["type"] == "integer" {
                let [min, max] = ["minimum", "maximum"].map(|key| field[key].as_f64().unwrap());
                for (value, status) in [(min, 200), (max, 200), (min - 1.0, 400), (max + 1.0, 400)]
                {
                    assert_eq!(patched(&at, json!(value as i64)).await, status, "{at:?} {value}");
                }
            }
        }
    }
    assert_eq!(patched(&["colour"], json!("red")).await, 400);
    for (at, array) in [
        (vec!["tokens"], json!([3600, 604_800, false, "ES256"])),
        (vec!["sms"], json!(["https://a.example"])),
        (vec!["oauth", "acme"], json!(["id", "https://a.example", true])),
    ] {
        assert_eq!(patched(&at, array).await, 400, "an array is no object: {at:?}");
    }
    assert_eq!(patched(&["oauth", "acme", "clientId"], json!("id")).await, 200);
    for name in ["", "a/b", "a b", "ä", &"a".repeat(65)] {
        let at = ["oauth", name];
        assert_eq!(patched(&at, json!({})).await, 400, "{name} stands in no address");
        assert_eq!(patched(&at, Value::Null).await, 200, "{name} may go");
    }
    for page in ["https://*.example.com/back", "https://app.example.com/*"] {
        assert_eq!(patched(&["redirectUrls"], json!([page])).await, 400, "{page} fits nothing");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_node_serves_its_documentation_as_markdown() {
    let server = TestServer::new().await;
    let index = send(&server.app, Request::get("/console/docs/llms.txt"), "").await;
    assert!(index.body.starts_with(b"# Janua\n\n> "), "{index:?}");
    let page = send(&server.app, Request::get("/console/docs/index.md"), "").await;
    assert_eq!(page.header("content-type"), "text/markdown; charset=utf-8");
    assert!(String::from_utf8_lossy(&page.body).contains("](project/ARCHITECTURE.md)"));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_postman_collection_has_each_body_with_its_media_type() {
    let server = TestServer::new().await;
    let document = openapi(&server).await;
    let collection = send(&server.app, Request::get("/postman/collection.json"), "").await.json();
    let folders = collection["item"].as_array().unwrap();
    let items: Vec<_> =
        folders.iter().flat_map(|folder| folder["item"].as_array().unwrap()).collect();
    let mut media_types = BTreeSet::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        let url = "{{baseUrl}}".to_owned() + &path.replace('{', ":").replace('}', "");
        for (method, operation) in methods.as_object().unwrap() {
            let Some(content) = operation["requestBody"]["content"].as_object() else { continue };
            let method = method.to_uppercase();
            let mut requests = items.iter().map(|item| &item["request"]);
            let request =
                requests.rfind(|one| one["method"] == method && one["url"]["raw"] == url).unwrap();
            let headers = request["header"].as_array().unwrap();
            let header = headers.iter().find(|header| header["key"] == "Content-Type");
            let media_type = header.and_then(|header| header["value"].as_str()).unwrap_or_default();
            assert!(content.contains_key(media_type), "{method} {path}: {request}");
            let body = &request["body"];
            let is_json = body["raw"].as_str().is_some_and(|raw| raw.starts_with('{'));
            assert!(is_json || body["urlencoded"][0].is_object(), "{method} {path}: {body}");
            media_types.insert(media_type);
        }
    }
    assert!(media_types.len() >= 4, "JSON, SCIM, lines and forms: {media_types:?}");
}
