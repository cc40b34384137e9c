//! Tests of the schemas in the OpenAPI document: they accept every value that the server accepts, and
//! their examples are valid.

mod client;
mod document;
mod examples;
mod scim;
mod values;

use garde::Validate;
use janua_http::types::fields;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use utoipa::PartialSchema;

use self::client::{Client, input_schema};
use self::document::{Document, members};

/// Maximum number of values that a failure lists for one field.
const MAX_LISTED: usize = 3;

/// Returns the valid values of a field type that its schema rejects.
fn mismatches<F>(values: &[Value]) -> Vec<String>
where
    F: DeserializeOwned + Validate<Context = ()> + PartialSchema,
{
    let name = std::any::type_name::<F>();
    let schema = json!(F::schema());
    let document = Document::default();
    let is_valid =
        |value: &&Value| F::deserialize(*value).is_ok_and(|field| field.validate().is_ok());
    let valid: Vec<_> = values.iter().filter(is_valid).collect();
    if valid.is_empty() {
        return vec![format!("{name}: no generated value is valid")];
    }
    let rejected = valid.into_iter().filter(|value| !document.accepts(&schema, value));
    rejected.take(MAX_LISTED).map(|value| format!("{name}: {value}")).collect()
}

#[test]
fn the_schema_of_a_field_type_accepts_every_valid_value() {
    let values = values::all();
    let mismatches = [
        mismatches::<fields::Binary>(&values),
        mismatches::<fields::Confirmation>(&values),
        mismatches::<fields::Domain>(&values),
        mismatches::<fields::Domains>(&values),
        mismatches::<fields::Email>(&values),
        mismatches::<fields::ExternalId>(&values),
        mismatches::<fields::PictureUrl>(&values),
        mismatches::<fields::IpRange>(&values),
        mismatches::<fields::IpRanges>(&values),
        mismatches::<fields::Metadata>(&values),
        mismatches::<fields::Name>(&values),
        mismatches::<fields::NonEmptyPermissions>(&values),
        mismatches::<fields::OneTimeCode>(&values),
        mismatches::<fields::Password>(&values),
        mismatches::<fields::Permissions>(&values),
        mismatches::<fields::Phone>(&values),
        mismatches::<fields::RequiredName>(&values),
        mismatches::<fields::Role>(&values),
        mismatches::<fields::SinglePermission>(&values),
        mismatches::<fields::Slug>(&values),
        mismatches::<fields::SystemRoles>(&values),
        mismatches::<fields::TenantId>(&values),
        mismatches::<fields::Time>(&values),
        mismatches::<fields::Token>(&values),
        mismatches::<fields::UserId>(&values),
    ]
    .concat();
    assert!(mismatches.is_empty(), "{mismatches:#?}");
}

/// The example of an object, with another value in one field.
struct Variant {
    field: String,
    value: Value,
    object: Value,
}

/// Returns the variants of an object's example that its schema rejects.
fn rejected_variants(document: &Document, schema: &Value, at: &str) -> Vec<Variant> {
    let example = document.example(schema);
    let mut variants = Vec::new();
    // A reference with a description stands in `allOf`.
    let schema = document.resolve(schema["allOf"].get(0).unwrap_or(schema));
    for (name, field) in members(&schema["properties"]) {
        let path = format!("{at}/{name}");
        let own = candidates(document, field, &path).into_iter();
        let own = own.filter(|value| !document.accepts(field, value));
        let own = own.map(|value| Variant { field: path.clone(), object: value.clone(), value });
        for inner in own.chain(rejected_variants(document, field, &path)) {
            let mut object = example.clone();
            object[name] = inner.object;
            variants.push(Variant { object, ..inner });
        }
    }
    variants
}

/// Returns the values to try in a field. A query has no JSON types, so its values keep their type.
fn candidates(document: &Document, field: &Value, path: &str) -> Vec<Value> {
    let example = document.example(field);
    let mut candidates: Vec<Value> = match &example {
        Value::String(text) => {
            values::texts([text.as_str()], 20).into_iter().map(Value::from).collect()
        }
        Value::Array(list) => {
            let texts = values::texts(list.iter().filter_map(Value::as_str), 20);
            texts.into_iter().map(|text| json!([text])).collect()
        }
        _ => Vec::new(),
    };
    let is_possible =
        |value: &Value| path.starts_with("/body/") || (example.is_number() && value.is_number());
    candidates.extend(values::others().into_iter().filter(is_possible));
    candidates
}

#[tokio::test(flavor = "multi_thread")]
async fn no_request_succeeds_with_a_value_that_its_schema_rejects() {
    let (server, document) = client::start().await;
    let client = Client::register(&server, "owner").await;
    let mut tried = 0;
    let mut accepted = Vec::<(String, Value)>::new();
    for operation in document.operations() {
        for variant in rejected_variants(&document, &input_schema(&operation), "") {
            let field = format!("{} {} {}", operation.method, operation.path, variant.field);
            let listed = accepted.iter().filter(|(known, _)| *known == field).count();
            tried += 1;
            if listed < MAX_LISTED && client.call(&operation, &variant.object).await.status < 400 {
                accepted.push((field, variant.value));
            }
        }
    }
    let accepted: Vec<_> =
        accepted.iter().map(|(field, value)| format!("{field}: {value}")).collect();
    assert!(accepted.is_empty(), "{accepted:#?}");
    assert!(tried > 2000, "only {tried} values were tried");
}
