//! Reader of the OpenAPI document: it validates values and builds examples, like the tool of a client.

use std::cell::RefCell;
use std::collections::HashMap;

use regex::Regex;
use serde_json::{Map, Value};

/// Pattern of the format `date-time` (RFC 3339 §5.6, with the space that its note allows).
const DATE_TIME: &str =
    r"^[0-9]{4}-[0-9]{2}-[0-9]{2}[Tt ][0-9:]{8}(\.[0-9]+)?([Zz]|[+-][0-9:]{5})$";

/// An OpenAPI 3.0 document.
#[derive(Default)]
pub struct Document {
    pub json: Value,
    patterns: RefCell<HashMap<String, Regex>>,
}

/// An operation of the document.
pub struct Operation<'a> {
    pub method: String,
    pub path: &'a str,
    pub json: &'a Value,
}

/// Returns the members of an object; none for another value.
pub fn members(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

/// Returns the items of an array; none for another value.
pub fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

impl Document {
    pub fn new(json: Value) -> Self {
        Self { json, ..Self::default() }
    }

    pub fn operations(&self) -> Vec<Operation<'_>> {
        let operations = members(&self.json["paths"]).flat_map(|(path, methods)| {
            members(methods).map(|(method, json)| Operation {
                method: method.to_uppercase(),
                path,
                json,
            })
        });
        operations.collect()
    }

    /// Returns the schema to which a reference leads.
    pub fn resolve<'a>(&'a self, schema: &'a Value) -> &'a Value {
        let reference = schema["$ref"].as_str();
        reference.map_or(schema, |reference| self.json.pointer(&reference[1..]).unwrap())
    }

    /// True if the value is valid by the schema.
    pub fn accepts(&self, schema: &Value, value: &Value) -> bool {
        let schema = self.resolve(schema);
        let alternatives = items(&schema["oneOf"]).filter(|one| self.accepts(one, value));
        has_type(schema, value)
            && schema["enum"].as_array().is_none_or(|values| values.contains(value))
            && items(&schema["allOf"]).all(|part| self.accepts(part, value))
            && (schema.get("oneOf").is_none() || alternatives.count() == 1)
            && self.accepts_content(schema, value)
    }

    fn accepts_content(&self, schema: &Value, value: &Value) -> bool {
        let is_within = |min: &str, max: &str, number: f64| {
            schema[min].as_f64().is_none_or(|min| min <= number)
                && schema[max].as_f64().is_none_or(|max| number <= max)
        };
        match value {
            Value::String(text) => {
                is_within("minLength", "maxLength", text.chars().count() as f64)
                    && schema["pattern"].as_str().is_none_or(|pattern| self.matches(pattern, text))
                    && self.has_format(schema, text)
            }
            Value::Number(number) => is_within("minimum", "maximum", number.as_f64().unwrap()),
            Value::Array(list) => {
                is_within("minItems", "maxItems", list.len() as f64)
                    && list.iter().all(|item| self.accepts(&schema["items"], item))
            }
            Value::Object(fields) => self.accepts_fields(schema, fields),
            Value::Null | Value::Bool(_) => true,
        }
    }

    fn accepts_fields(&self, schema: &Value, fields: &Map<String, Value>) -> bool {
        let accepts_field = |(name, value): (&String, &Value)| {
            let field = schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]);
            *field != false && self.accepts(field, value)
        };
        items(&schema["required"]).all(|name| fields.contains_key(name.as_str().unwrap()))
            && fields.iter().all(accepts_field)
    }

    fn has_format(&self, schema: &Value, text: &str) -> bool {
        match schema["format"].as_str() {
            Some("date-time") => self.matches(DATE_TIME, text),
            Some("date") => self.matches(DATE_TIME, &format!("{text}T00:00:00Z")),
            Some("password") | None => true,
            Some(format) => panic!("the format {format} needs a check here"),
        }
    }

    fn matches(&self, pattern: &str, text: &str) -> bool {
        let mut patterns = self.patterns.borrow_mut();
        if !patterns.contains_key(pattern) {
            patterns.insert(pattern.to_owned(), Regex::new(pattern).unwrap());
        }
        patterns[pattern].is_match(text)
    }

    /// Returns the example that `/docs` shows for a schema.
    pub fn example(&self, schema: &Value) -> Value {
        let schema = self.resolve(schema);
        let given =
            [&schema["example"], &schema["default"], &schema["enum"][0], &schema["minimum"]];
        if let Some(given) = given.into_iter().find(|given| !given.is_null()) {
            return given.clone();
        }
        if let Some(first) = schema["allOf"].get(0).or(schema["oneOf"].get(0)) {
            return self.example(first);
        }
        match schema["type"].as_str() {
            Some("array") => vec![self.example(&schema["items"])].into(),
            Some("boolean") => true.into(),
            Some("integer") => 0.into(),
            _ => {
                let field = |(name, field): (&String, &Value)| (name.clone(), self.example(field));
                members(&schema["properties"]).map(field).collect::<Map<_, _>>().into()
            }
        }
    }
}

fn has_type(schema: &Value, value: &Value) -> bool {
    let Some(name) = schema["type"].as_str() else { return true };
    match value {
        Value::Null => schema["nullable"] == true,
        Value::Bool(_) => name == "boolean",
        Value::Number(_) => name == "integer" || name == "number",
        Value::String(_) => name == "string",
        Value::Array(_) => name == "array",
        Value::Object(_) => name == "object",
    }
}
