//! Parsing of the objects in a line. An unknown field fails the line; most invalid values are left out.

use garde::Validate;
use janua_http::error::{Detail, Error};
use janua_http::request::{input, json};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use utoipa::PartialSchema;
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{Object, Schema};

/// Maximum number of unknown fields, or of invalid entries of one list, that a response names.
const MAX_NAMED: usize = 10;

/// Maximum length of the name of an unknown field in a response.
const MAX_NAME_BYTES: usize = 64;

/// The fields of a JSON object.
pub type Fields = Map<String, Value>;

/// The fields that identify the user of a line.
pub const IDS: [&str; 3] = ["externalId", "formerId", "id"];

/// The schema of a struct.
pub fn schema_of<T: PartialSchema>() -> Object {
    match T::schema() {
        RefOr::T(Schema::Object(object)) => object,
        _ => Object::new(),
    }
}

/// Rejects unknown fields, and names the first ones after `path`. A field such as `blocked` must not be ignored.
pub fn reject_unknown(fields: &Fields, schema: &Object, path: &str) -> Result<(), Error> {
    let unknown = fields.keys().filter(|name| !schema.properties.contains_key(*name));
    let detail = |name: &String| {
        Detail::new(
            format!("{path}{}", &name[..name.floor_char_boundary(MAX_NAME_BYTES)]),
            "is not known",
        )
    };
    let details: Vec<_> = unknown.take(MAX_NAMED).map(detail).collect();
    if details.is_empty() { Ok(()) } else { Err(Error::invalid(details)) }
}

/// Decodes and validates an object.
pub fn decode<T: DeserializeOwned + Validate<Context = ()>>(fields: &Fields) -> Result<T, Error> {
    let body = serde_path_to_error::deserialize(fields).map_err(json::explain)?;
    input::validate(&body)?;
    Ok(body)
}

/// Parses an object. Its invalid fields move to `losses`, unless one of them is essential.
pub fn without_invalid<T>(
    fields: &mut Fields,
    essential: &[&str],
    losses: &mut Vec<Detail>,
    parse: impl Fn(&Fields) -> Result<T, Error>,
) -> Result<T, Error> {
    loop {
        let error = match parse(fields) {
            Ok(value) => return Ok(value),
            Err(error) => error,
        };
        let before = losses.len();
        for detail in error.details() {
            let name = detail.field.split(['.', '[']).next().unwrap_or_default();
            if essential.contains(&name) {
                return Err(error);
            }
            if fields.remove(name).is_some() {
                losses.push(detail.clone());
            }
        }
        if losses.len() == before {
            return Err(error);
        }
    }
}

/// Parses the entries of the list `name`. Invalid ones, and those beyond `max`, move to `losses`.
pub fn valid_entries<T>(
    list: Vec<Value>,
    name: &str,
    max: usize,
    losses: &mut Vec<Detail>,
    mut parse: impl FnMut(Value, &mut Vec<Detail>) -> Result<T, Error>,
) -> Vec<T> {
    let mut valid = Vec::new();
    let mut lost = Vec::new();
    for (index, entry) in list.into_iter().enumerate() {
        if valid.len() == max {
            losses.push(Detail::new(
                name,
                format!("has more than {max} entries; the rest is left out"),
            ));
            break;
        }
        let mut details = Vec::new();
        match parse(entry, &mut details) {
            Ok(entry) => valid.push(entry),
            Err(error) => details = error.details().to_vec(),
        }
        lost.extend(details.into_iter().map(|Detail { field, message, .. }| {
            let separator = if field.is_empty() { "" } else { "." };
            Detail::new(format!("{name}[{index}]{separator}{field}"), message)
        }));
    }
    let further = lost.split_off(MAX_NAMED.min(lost.len())).len();
    losses.extend(lost);
    losses.extend(
        (further > 0).then(|| Detail::new(name, format!("has {further} further invalid values"))),
    );
    valid
}

/// Replaces each of these fields by an empty list if it is no list, and notes that in `losses`.
///
/// A list is complete, so an absent one would leave the user with everything that an earlier import has given.
pub fn empty_invalid_lists(fields: &mut Fields, names: &[&'static str], losses: &mut Vec<Detail>) {
    for name in names {
        if let Some(value) = fields.get_mut(*name).filter(|it| !it.is_null() && !it.is_array()) {
            *value = Value::Array(Vec::new());
            losses.push(Detail::new(*name, "must be an array"));
        }
    }
}

/// Removes the invalid entries of a list, for the same reason. They move to `losses`.
pub fn retain_valid(
    fields: &mut Fields,
    name: &'static str,
    max: usize,
    losses: &mut Vec<Detail>,
    mut check: impl FnMut(&Value) -> Result<(), Error>,
) {
    empty_invalid_lists(fields, &[name], losses);
    if let Some(Value::Array(list)) = fields.get_mut(name) {
        let entries = std::mem::take(list);
        *list = valid_entries(entries, name, max, losses, |entry, _| check(&entry).map(|()| entry));
    }
}

/// The error for an entry of a list.
pub fn invalid_entry(message: impl ToString) -> Error {
    Error::invalid(vec![Detail::new("", message.to_string())])
}

/// Converts the ids that are whole numbers to text. Many systems number their users and organizations.
pub fn convert_numeric_ids(fields: &mut Fields, names: &[&str]) {
    for name in names {
        if let Some(id) = fields.get_mut(*name).filter(|id| id.is_u64()) {
            *id = id.to_string().into();
        }
    }
}
