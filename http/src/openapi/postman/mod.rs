//! Postman collection (format 2.1.0) of the API. Its first folder follows a user from registration
//! to logout. Then it has a folder for each tag, with a request for each endpoint.
//!
//! Invariant: a run continues only if a request names the next one, and only those of the first
//! folder do (`before_request.js`). Otherwise a run would call every endpoint, and for example
//! replace the signing key.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use crate::request::input::{FORM, NDJSON};

const FORMAT: &str = "https://schema.getpostman.com/json/collection/v2.1.0/collection.json";

/// Maximum depth of a generated example.
const DEPTH: usize = 8;

/// Variables that `after_response.js` sets. A parameter or a field with such a name uses them.
const SESSION_VARIABLES: [&str; 3] = ["accessToken", "refreshToken", "userId"];

/// Creates the collection from an OpenAPI 3.0 document.
pub fn of(document: &Value, public_url: &str) -> Value {
    let schemas = &document["components"]["schemas"];
    let mut folders: BTreeMap<&str, Vec<Value>> = BTreeMap::new();
    for (path, methods) in members(&document["paths"]) {
        for (method, operation) in members(methods) {
            let tag = operation["tags"][0].as_str().unwrap_or_default();
            folders.entry(tag).or_default().push(item(path, method, operation, schemas));
        }
    }
    // Parsing cannot fail for this file; a test runs its requests.
    let quick_start: Value =
        serde_json::from_str(include_str!("quick_start.json")).unwrap_or_default();
    let mut items = vec![quick_start];
    items.extend(folders.into_iter().map(|(name, item)| json!({ "name": name, "item": item })));

    let variable = |key: &str, value: &str| json!({ "key": key, "value": value });
    let mut variables = vec![
        variable("baseUrl", public_url),
        variable("apiKey", "your-api-key"),
        variable("operatorToken", ""),
    ];
    variables.extend(SESSION_VARIABLES.map(|key| variable(key, "")));

    json!({
        "info": {
            "name": document["info"]["title"],
            "description": include_str!("description.md"),
            "schema": FORMAT,
        },
        "variable": variables,
        "event": [
            script("prerequest", include_str!("before_request.js")),
            script("test", include_str!("after_response.js")),
        ],
        "item": items,
    })
}

fn script(event: &str, source: &str) -> Value {
    let lines: Vec<_> = source.lines().collect();
    json!({ "listen": event, "script": { "exec": lines } })
}

/// Returns a reference to the session variable with this name, such as `{{userId}}`.
fn session_variable(name: &str) -> Option<String> {
    SESSION_VARIABLES.contains(&name).then(|| format!("{{{{{name}}}}}"))
}

fn members(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    value.as_object().into_iter().flatten().map(|(name, value)| (name.as_str(), value))
}

fn item(path: &str, method: &str, operation: &Value, schemas: &Value) -> Value {
    let mut request = json!({
        "method": method.to_ascii_uppercase(),
        "description": operation["description"],
        "auth": auth(operation),
        "url": url(path, operation),
    });
    let mut headers = Vec::new();
    if takes(operation, &["accessToken", "apiKey", "secretKey"]) {
        headers.push(json!({ "key": "X-API-Key", "value": "{{apiKey}}" }));
    }
    if let Some((media_type, content)) = members(&operation["requestBody"]["content"]).next() {
        headers.push(json!({ "key": "Content-Type", "value": media_type }));
        request["body"] = body(media_type, &example(content, schemas));
    }
    request["header"] = headers.into();
    json!({ "name": operation["summary"], "request": request })
}

/// Returns the example of a request body, with the session variables in their fields.
fn example(content: &Value, schemas: &Value) -> Value {
    let given = content.get("example").cloned();
    let mut example = given.unwrap_or_else(|| sample(&content["schema"], schemas, DEPTH));
    for (name, value) in example.as_object_mut().into_iter().flatten() {
        if let Some(variable) = session_variable(name) {
            *value = variable.into();
        }
    }
    example
}

/// Encodes an example for a media type. All other types of the API are JSON, such as that of SCIM.
fn body(media_type: &str, example: &Value) -> Value {
    let options = json!({ "raw": { "language": "json" } });
    let raw = |text: String| json!({ "mode": "raw", "raw": text, "options": options });
    match media_type {
        FORM => {
            let fields = members(example).map(|(key, value)| json!({ "key": key, "value": value }));
            json!({ "mode": "urlencoded", "urlencoded": fields.collect::<Vec<_>>() })
        }
        NDJSON => raw(format!("{example}\n")),
        _ => raw(format!("{example:#}")),
    }
}

/// True if an operation accepts one of these security schemes.
fn takes(operation: &Value, schemes: &[&str]) -> bool {
    let wanted = operation["security"].as_array().into_iter().flatten();
    wanted.flat_map(members).any(|(scheme, _)| schemes.contains(&scheme))
}

fn auth(operation: &Value) -> Value {
    let bearer = |variable: &str| {
        let token = json!({ "key": "token", "value": variable, "type": "string" });
        json!({ "type": "bearer", "bearer": [token] })
    };
    if takes(operation, &["accessToken"]) {
        bearer("{{accessToken}}")
    } else if takes(operation, &["operatorToken"]) && !takes(operation, &["secretKey"]) {
        bearer("{{operatorToken}}")
    } else {
        json!({ "type": "noauth" })
    }
}

fn url(path: &str, operation: &Value) -> Value {
    let part = |part: &str| match part.strip_prefix('{').and_then(|part| part.strip_suffix('}')) {
        Some(name) => format!(":{name}"),
        None => part.to_owned(),
    };
    let parts: Vec<_> = path.trim_start_matches('/').split('/').map(part).collect();
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    let of = |location: &'static str| {
        parameters.clone().filter(move |parameter| parameter["in"] == location).map(|parameter| {
            let variable = parameter["name"].as_str().and_then(session_variable);
            let described = json!({
                "key": parameter["name"],
                "value": variable.unwrap_or_default(),
                "description": parameter["schema"]["description"],
            });
            (described, parameter["required"] == true)
        })
    };
    let query = of("query").map(|(mut described, required)| {
        described["disabled"] = (!required).into();
        described
    });
    json!({
        "raw": format!("{{{{baseUrl}}}}/{}", parts.join("/")),
        "host": ["{{baseUrl}}"],
        "path": parts,
        "query": query.collect::<Vec<_>>(),
        "variable": of("path").map(|(described, _)| described).collect::<Vec<_>>(),
    })
}

/// Creates an example value with the required members of a schema.
fn sample(schema: &Value, schemas: &Value, depth: usize) -> Value {
    let given = [&schema["example"], &schema["default"], &schema["enum"][0]];
    if let Some(given) = given.into_iter().find(|given| !given.is_null()) {
        return given.clone();
    }
    let reference = schema["$ref"].as_str().and_then(|text| text.rsplit('/').next());
    let inner = reference
        .map(|name| &schemas[name])
        .or_else(|| ["allOf", "oneOf", "anyOf"].into_iter().find_map(|word| schema[word].get(0)));
    if let Some(inner) = inner.filter(|_| depth > 0) {
        return sample(inner, schemas, depth - 1);
    }
    match schema["type"].as_str().unwrap_or_default() {
        "object" if depth > 0 => {
            let required = schema["required"].as_array().into_iter().flatten();
            let names = required.filter_map(Value::as_str);
            let field = |name: &str| {
                let value = sample(&schema["properties"][name], schemas, depth - 1);
                (name.to_owned(), value)
            };
            names.map(field).collect::<Map<_, _>>().into()
        }
        "object" => json!({}),
        "array" => json!([]),
        "integer" | "number" => schema.get("minimum").cloned().unwrap_or(json!(0)),
        "boolean" => json!(false),
        _ => json!(""),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::input::JSON;

    fn document() -> Value {
        let body = json!({ "$ref": "#/components/schemas/Change" });
        let change = json!({
            "type": "object",
            "required": ["name", "inner", "kind"],
            "properties": {
                "name": { "type": "string", "example": "Alice" },
                "inner": { "type": "object" },
                "kind": { "enum": ["one", "two"] },
                "other": { "type": "string" },
            },
        });
        let operation = json!({
            "tags": ["users"],
            "summary": "Change a user",
            "security": [{ "secretKey": [] }, { "operatorToken": [] }],
            "parameters": [
                { "name": "userId", "in": "path", "required": true, "schema": {} },
                { "name": "why", "in": "query", "schema": { "description": "a reason" } },
            ],
            "requestBody": { "content": { JSON: { "schema": body } } },
        });
        json!({
            "info": { "title": "Janua API" },
            "paths": {
                "/users/{userId}": { "patch": operation },
            },
            "components": { "schemas": { "Change": change } },
        })
    }

    #[test]
    fn an_endpoint_becomes_a_request_with_parameters_and_credentials() {
        let collection = of(&document(), "https://id.example");
        assert_eq!(collection["variable"][0]["value"], "https://id.example");
        assert_eq!(collection["item"].as_array().map(Vec::len), Some(2));
        assert_eq!(collection["item"][0]["name"], "Quick start");
        let folder = &collection["item"][1];
        assert_eq!(
            (&folder["name"], &folder["item"][0]["name"]),
            (&json!("users"), &json!("Change a user"))
        );
        let request = &folder["item"][0]["request"];
        assert_eq!(request["method"], "PATCH");
        assert_eq!(request["auth"]["type"], "noauth");
        let headers = json!([
            { "key": "X-API-Key", "value": "{{apiKey}}" },
            { "key": "Content-Type", "value": JSON },
        ]);
        assert_eq!(request["header"], headers);
        assert_eq!(request["url"]["raw"], "{{baseUrl}}/users/:userId");
        assert_eq!(request["url"]["variable"][0]["key"], "userId");
        assert_eq!(request["url"]["variable"][0]["value"], "{{userId}}");
        assert_eq!(request["url"]["query"][0]["disabled"], true);
        let body: Value = serde_json::from_str(request["body"]["raw"].as_str().unwrap()).unwrap();
        assert_eq!(body, json!({ "name": "Alice", "inner": {}, "kind": "one" }));
    }
}
