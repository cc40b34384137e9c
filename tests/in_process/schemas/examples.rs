//! Tests of the examples in the OpenAPI document.

use serde_json::Value;

use super::client::{self, Client, input_schema};
use super::document::{Document, items, members};

/// Returns all schemas of the document that are no references, each with its location.
fn schemas(document: &Document) -> Vec<(String, &Value)> {
    let components = &document.json["components"];
    let mut found = Vec::new();
    for (name, schema) in members(&components["schemas"]) {
        collect(name.clone(), schema, &mut found);
    }
    for (name, header) in members(&components["headers"]) {
        collect(name.clone(), &header["schema"], &mut found);
    }
    for operation in document.operations() {
        let at = format!("{} {}", operation.method, operation.path);
        for parameter in items(&operation.json["parameters"]) {
            collect(format!("{at} {}", parameter["name"]), &parameter["schema"], &mut found);
        }
        let responses = members(&operation.json["responses"]).map(|(_, response)| response);
        for message in responses.chain([&operation.json["requestBody"]]) {
            collect(at.clone(), &message["content"]["application/json"]["schema"], &mut found);
        }
    }
    found
}

/// Adds a schema and its parts. The example of a list or a map covers its entries.
fn collect<'a>(at: String, schema: &'a Value, found: &mut Vec<(String, &'a Value)>) {
    if !schema.is_object() {
        return;
    }
    for (name, field) in members(&schema["properties"]) {
        collect(format!("{at}.{name}"), field, found);
    }
    if schema.get("example").is_none() {
        let parts = items(&schema["allOf"]).chain(items(&schema["oneOf"]));
        for part in parts.chain([&schema["items"], &schema["additionalProperties"]]) {
            collect(at.clone(), part, found);
        }
    }
    found.push((at, schema));
}

#[tokio::test(flavor = "multi_thread")]
async fn every_text_and_number_has_an_example() {
    let (_server, document) = client::start().await;
    let has_example = |schema: &Value| {
        ["example", "enum", "default"].iter().any(|key| schema.get(key).is_some())
            || schema["format"] == "date-time"
    };
    let mut texts = schemas(&document);
    texts.retain(|(_, schema)| schema["type"] == "string" || schema["type"] == "integer");
    let lacking: Vec<_> =
        texts.iter().filter(|(_, text)| !has_example(text)).map(|(at, _)| at).collect();
    assert!(lacking.is_empty(), "{lacking:#?}");
    assert!(texts.len() > 500, "only {} texts were found", texts.len());
}

#[tokio::test(flavor = "multi_thread")]
async fn every_example_is_valid_by_its_schema() {
    let (_server, document) = client::start().await;
    let is_invalid = |(_, schema): &(String, &Value)| {
        schema.get("example").is_some_and(|example| !document.accepts(schema, example))
    };
    let invalid: Vec<_> =
        schemas(&document).into_iter().filter(is_invalid).map(|(at, _)| at).collect();
    assert!(invalid.is_empty(), "{invalid:#?}");
}

/// A new connection requests the discovery document of its issuer, which does not exist in the example.
const CONNECTIONS: &str = "/organizations/{orgId}/connections";
/// The example names shard 1, and this server has only shard 0.
const MOVE: &str = "/admin/tenants/{tenantId}/move";
/// A ticket is valid only in the cluster that has issued it.
const RESTORE: &str = "/admin/tenant-restores/continue";

#[tokio::test(flavor = "multi_thread")]
async fn the_example_of_every_request_passes_validation() {
    let (server, document) = client::start().await;
    let mut operations = document.operations();
    operations.retain(|operation| ![CONNECTIONS, MOVE, RESTORE].contains(&operation.path));
    // The examples for operators change the tenant.
    operations.sort_by_key(|operation| operation.path.starts_with("/admin/"));
    let inputs = operations.iter().map(|one| (one, document.example(&input_schema(one))));
    let has_input =
        |input: &Value| input.get("body").is_some() || members(&input["query"]).count() > 0;
    let mut requests = Vec::new();
    for (operation, input) in inputs.filter(|(_, input)| has_input(input)) {
        let client = Client::register(&server, &format!("owner-{}", requests.len())).await;
        requests.push((client, operation, input));
    }
    let mut succeeded = 0;
    let mut invalid = Vec::new();
    for (client, operation, input) in requests {
        let response = client.call(operation, &input).await;
        succeeded += usize::from(response.status < 400);
        if response.status == 400 || response.status == 422 {
            invalid.push(format!(
                "{} {}: {}",
                operation.method,
                operation.path,
                response.json()["error"]
            ));
        }
    }
    assert!(invalid.is_empty(), "{invalid:#?}");
    assert!(succeeded >= 20, "only {succeeded} requests succeeded");
}
