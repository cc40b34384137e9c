//! Conversion from OpenAPI 3.1, which utoipa generates, to 3.0, which more tools support. It covers
//! only the differences that occur in this API. A test checks that no 3.1 keyword remains.

use serde_json::{Map, Value, json};

/// Converts a document to OpenAPI 3.0.3.
pub fn of(mut document: Value) -> Value {
    let schemas = document["components"]["schemas"].clone();
    rewrite(&mut document, &schemas);
    document["openapi"] = "3.0.3".into();
    document
}

fn rewrite(value: &mut Value, schemas: &Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| rewrite(item, schemas)),
        Value::Object(members) => {
            lift_description(members);
            or_null(members, schemas);
            alternatives_or_null(members);
            if members.get("in").is_some_and(|place| place == "query") {
                members.entry("schema").and_modify(|schema| never_null(schema, schemas));
            }
            for (name, value) in members.iter_mut() {
                match (name.as_str(), value) {
                    // These members hold data, not schemas.
                    ("example" | "examples" | "default" | "enum", _) => {}
                    // The keys of `properties` are field names of the API, not schema keywords.
                    ("properties", Value::Object(fields)) => {
                        fields.values_mut().for_each(|field| rewrite(field, schemas));
                    }
                    (_, value) => rewrite(value, schemas),
                }
            }
            of_schema(members);
        }
        _ => {}
    }
}

fn of_schema(schema: &mut Map<String, Value>) {
    types(schema);
    alternatives(schema);
    if let Some(value) = schema.remove("const") {
        schema.insert("enum".into(), json!([value]));
    }
    if let Some(Value::Array(examples)) = schema.get_mut("examples") {
        let first = (!examples.is_empty()).then(|| examples.swap_remove(0));
        schema.remove("examples");
        schema.extend(first.map(|first| ("example".to_owned(), first)));
    }
    for (exclusive, bound) in [("exclusiveMinimum", "minimum"), ("exclusiveMaximum", "maximum")] {
        if let Some(limit) = schema.get(exclusive).filter(|limit| limit.is_number()).cloned() {
            schema.insert(bound.into(), limit);
            schema.insert(exclusive.into(), true.into());
        }
    }
    schema.remove("propertyNames");
    // OpenAPI 3.0 ignores members beside a reference.
    if schema.len() > 1
        && let Some(reference) = schema.remove("$ref")
    {
        schema.insert("allOf".into(), json!([{ "$ref": reference }]));
    }
}

/// Converts `type: [T, "null"]` to a nullable type.
fn types(schema: &mut Map<String, Value>) {
    let Some(Value::Array(types)) = schema.get_mut("type") else { return };
    types.retain(|name| name != "null");
    if let [only] = &types[..] {
        let only = only.clone();
        schema.insert("type".into(), only);
        schema.insert("nullable".into(), true.into());
        if let Some(Value::Array(values)) = schema.get_mut("enum")
            && !values.contains(&Value::Null)
        {
            values.push(Value::Null);
        }
    }
}

/// Moves the description of `T` in `oneOf: [T, { type: "null" }]` to the outer schema. utoipa puts
/// the description of an optional field on `T`, where that of a referenced type would replace it.
fn lift_description(schema: &mut Map<String, Value>) {
    let Some(Value::Array(items)) = schema.get_mut("oneOf") else { return };
    if items.len() != 2 || !items.iter().any(is_null) {
        return;
    }
    let description = items.iter_mut().find_map(|item| item.as_object_mut()?.remove("description"));
    if let Some(description) = description {
        schema.entry("description").or_insert(description);
    }
}

/// Converts `oneOf: [{ type: "null" }, T]` to a nullable `T`, if `T` has a single type. A
/// referenced `T` is copied, because 3.0 cannot express null beside a reference.
fn or_null(schema: &mut Map<String, Value>, schemas: &Value) {
    for name in ["oneOf", "anyOf"] {
        let Some(Value::Array(items)) = schema.get(name) else { continue };
        let others: Vec<_> = items.iter().filter(|item| !is_null(item)).collect();
        let [only] = others[..] else { continue };
        let only = resolved(only, schemas);
        let Some(kind) = only["type"].as_str().filter(|_| items.len() > 1) else { continue };
        let kind = json!([kind, "null"]);
        let written = only.as_object().cloned();
        schema.remove(name);
        for (word, value) in written.into_iter().flatten() {
            schema.entry(word).or_insert(value);
        }
        schema.insert("type".into(), kind);
    }
}

/// Converts `oneOf: [{ oneOf: [A, B] }, { type: "null" }]` to `oneOf: [A, B]` with a nullable `A`.
fn alternatives_or_null(schema: &mut Map<String, Value>) {
    let Some(Value::Array(items)) = schema.get("oneOf") else { return };
    let [inner, null] = &items[..] else { return };
    let Some(kind) = inner["oneOf"][0]["type"].as_str().filter(|_| is_null(null)) else { return };
    let mut merged = inner.clone();
    merged["oneOf"][0]["type"] = json!([kind, "null"]);
    if let Value::Object(members) = merged {
        schema.extend(members);
    }
}

fn is_null(schema: &Value) -> bool {
    schema["type"] == "null"
}

fn resolved<'a>(schema: &'a Value, schemas: &'a Value) -> &'a Value {
    let reference = schema["$ref"].as_str().and_then(|text| text.rsplit('/').next());
    reference.and_then(|name| schemas.get(name)).unwrap_or(schema)
}

/// Removes null from the schema of a query parameter, which is always a text.
fn never_null(schema: &mut Value, schemas: &Value) {
    let Value::Object(members) = schema else { return };
    or_null(members, schemas);
    if members.get("default").is_some_and(Value::is_null) {
        members.remove("default");
    }
    if let Some(Value::Array(kinds)) = members.get_mut("type") {
        kinds.retain(|kind| kind != "null");
        if let [only] = &kinds[..] {
            let only = only.clone();
            members.insert("type".into(), only);
        }
    }
}

/// Converts all remaining null alternatives.
fn alternatives(schema: &mut Map<String, Value>) {
    for name in ["oneOf", "anyOf"] {
        let items = schema.get_mut(name).and_then(Value::as_array_mut);
        for item in items.into_iter().flatten().filter(|item| is_null(item)) {
            *item = json!({ "type": "object", "nullable": true, "enum": [null] });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn turned(schema: Value) -> Value {
        of(json!({ "schema": schema }))["schema"].clone()
    }

    #[test]
    fn null_types_become_nullable() {
        let text = turned(json!({ "type": ["string", "null"], "maxLength": 3 }));
        assert_eq!(text, json!({ "type": "string", "nullable": true, "maxLength": 3 }));
        let one_of_two = turned(json!({ "type": ["string", "null"], "enum": ["a"] }));
        assert_eq!(one_of_two, json!({ "type": "string", "nullable": true, "enum": ["a", null] }));
    }

    #[test]
    fn an_enum_lists_null_once() {
        let schema = turned(json!({ "type": ["string", "null"], "enum": ["a", null] }));
        assert_eq!(schema["enum"], json!(["a", null]));
    }

    #[test]
    fn nullable_references_are_inlined() {
        let place = json!({ "type": "object", "properties": { "city": { "type": "string" } } });
        let reference = json!({ "$ref": "#/components/schemas/Place" });
        let schema = json!({ "oneOf": [{ "type": "null" }, reference], "description": "where" });
        let document = json!({ "schema": schema, "components": { "schemas": { "Place": place } } });
        let mut expected = place;
        expected["nullable"] = true.into();
        expected["description"] = "where".into();
        assert_eq!(of(document)["schema"], expected);
        let either = json!({ "oneOf": [{ "type": "null" }, { "oneOf": [reference, reference] }] });
        let null = json!({ "type": "object", "nullable": true, "enum": [null] });
        assert_eq!(turned(either)["oneOf"][0], null);
    }

    #[test]
    fn an_optional_field_keeps_its_own_description() {
        let place = json!({ "type": "object", "description": "A place" });
        let reference = json!({ "$ref": "#/components/schemas/Place", "description": "Home" });
        let schema = json!({ "oneOf": [reference, { "type": "null" }] });
        let document = json!({ "schema": schema, "components": { "schemas": { "Place": place } } });
        let expected = json!({ "type": "object", "nullable": true, "description": "Home" });
        assert_eq!(of(document)["schema"], expected);
    }

    #[test]
    fn null_joins_the_first_of_several_types() {
        let types = json!({ "oneOf": [{ "type": "string" }, { "type": "integer" }] });
        let expected = json!([{ "type": "string", "nullable": true }, { "type": "integer" }]);
        assert_eq!(turned(json!({ "oneOf": [types, { "type": "null" }] }))["oneOf"], expected);
    }

    #[test]
    fn query_parameters_are_never_nullable() {
        let parameter =
            |schema| turned(json!({ "in": "query", "schema": schema }))["schema"].clone();
        let text = json!({ "type": "string" });
        assert_eq!(parameter(json!({ "type": ["string", "null"], "default": null })), text);
        assert_eq!(parameter(json!({ "oneOf": [{ "type": "null" }, text] })), text);
    }

    #[test]
    fn keywords_of_3_1_are_converted_to_3_0() {
        let both = [
            (json!({ "const": 1 }), json!({ "enum": [1] })),
            (json!({ "examples": ["a", "b"] }), json!({ "example": "a" })),
            (json!({ "exclusiveMinimum": 0 }), json!({ "minimum": 0, "exclusiveMinimum": true })),
            (
                json!({ "$ref": "#/x", "description": "y" }),
                json!({ "allOf": [{ "$ref": "#/x" }], "description": "y" }),
            ),
        ];
        for (old, new) in both {
            assert_eq!(turned(old), new);
        }
    }

    #[test]
    fn property_names_and_examples_remain_unchanged() {
        let schema = json!({
            "properties": { "const": { "type": "string" }, "type": { "type": "string" } },
            "example": { "type": ["string", "null"] },
        });
        assert_eq!(turned(schema.clone()), schema);
    }
}
