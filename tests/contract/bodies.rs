//! Validation of the request bodies of every endpoint.

use janua_http::endpoint::{Access, Endpoint};
use janua_tests::administrators::Administrator;
use janua_tests::endpoints;
use janua_tests::node::answer;
use janua_tests::{Node, Response, User};
use reqwest::Method;
use serde_json::{Value, json};

/// Media type of the tested bodies; pages post forms.
const JSON: &str = "application/json";

async fn send(
    node: &Node,
    endpoint: &Endpoint,
    (alice, organization, administrator): (&User, &str, &Administrator),
    body: &Value,
) -> Response {
    let method = Method::from_bytes(endpoint.method.as_str().as_bytes()).expect("a method");
    let path = endpoint.path.replace("{tenantId}", "default").replace("{keyId}", "nobodys");
    let path = path.replace("{orgId}", organization);
    let request = node.api.request(method, &path).header("X-Organization-ID", organization);
    let request = request.json(body);
    answer(match endpoint.access {
        Access::Session => request.bearer_auth(&alice.session.access_token),
        Access::Operator | Access::OperatorOr(_) => request.bearer_auth(node.keys().operator),
        Access::Permission(_)
        | Access::Server
        | Access::SessionOr(_)
        | Access::Organization(_)
        | Access::TenantOrOrganization(_)
        | Access::ClientOr(_) => request.header("X-API-Key", node.keys().secret),
        Access::Administrator => administrator.authorize(request),
        Access::Public | Access::Service | Access::Client => request,
    })
    .await
}

#[track_caller]
fn expect_object_required(answer: Response, field: &str) {
    let answer = answer.expect_error(400, "validation_error");
    let expected = json!([{ "field": field, "message": "expected an object" }]);
    assert_eq!(answer.body["error"]["details"], expected, "{}", answer.text);
}

/// An array of nulls, which a lenient parser would accept as a struct.
fn nulls(schema: &Value) -> Value {
    let fields = schema["properties"].as_object().map_or(0, |fields| fields.len());
    vec![Value::Null; fields].into()
}

#[tokio::test]
async fn an_array_is_not_accepted_as_an_object() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let administrator = Administrator::with_role(&node, "viewer").await;
    let caller = (&alice, organization.as_str(), &administrator);
    let document = node.api.get("/openapi.json").await.body;
    let resolve = |schema: &Value| match schema["$ref"].as_str() {
        Some(reference) => document.pointer(&reference[1..]).expect("a schema").clone(),
        None => schema.clone(),
    };
    let mut bodies = 0;
    let mut inner = 0;
    let endpoints = endpoints::with_api_credentials();
    let of_json =
        |endpoint: &&Endpoint| endpoint.takes_body && endpoint.media_types.contains(&JSON);
    for endpoint in endpoints.iter().filter(of_json) {
        // A body of SCIM is any object, and its errors have a form of their own.
        if endpoints::is_scim(endpoint) {
            for array in [json!([]), json!([null]), json!(["Mallory"])] {
                let answer = send(&node, endpoint, caller, &array).await;
                let answer = answer.expect_scim_error(400, "invalidSyntax");
                assert_eq!(answer.body["detail"], "body: expected an object");
            }
            continue;
        }
        let operation = &document["paths"][endpoint.path][endpoint.method.as_str().to_lowercase()];
        let body = &operation["requestBody"]["content"]["application/json"]["schema"];
        let body = resolve(body);
        for array in [json!([]), nulls(&body), json!(["Mallory"])] {
            expect_object_required(send(&node, endpoint, caller, &array).await, "body");
        }
        bodies += 1;
        for (name, field) in body["properties"].as_object().into_iter().flatten() {
            let field = resolve(field.get("allOf").map_or(field, |all| &all[0]));
            if field["properties"].is_object() {
                let array = json!({ name: nulls(&field) });
                expect_object_required(send(&node, endpoint, caller, &array).await, name);
                inner += 1;
            }
        }
    }
    assert!(bodies >= 8 && inner >= 2, "{bodies} bodies, {inner} objects within");
    assert_eq!(alice.session.me().await.data()["firstName"], Value::Null);
}
