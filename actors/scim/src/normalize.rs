//! Conversion of attributes into the form that their schema defines. Unknown attributes and extensions stay as they are.
//!
//! Directories deviate from the schema. These forms are accepted:
//! - names in another case
//! - booleans as texts: `"True"` (Microsoft Entra ID)
//! - a single value in place of a list, and a list of one value in place of this value
//! - a text in place of a complex value: `"manager": "usr_…"`

use serde_json::{Map, Value};

use crate::error::{INVALID_VALUE, ScimError};
use crate::path::Attributes;
use crate::schema::{self, Attribute, DataType, Mutability, ResourceType};

/// Converts a whole resource. Attributes that clients cannot change are removed.
pub fn resource(
    resource_type: ResourceType,
    attributes: Attributes,
) -> Result<Attributes, ScimError> {
    let mut converted = Attributes::new();
    for (name, value) in attributes {
        if let Some(definition) = resource_type.attribute(&name) {
            if definition.mutability != Mutability::ReadOnly
                && let Some(value) = self::value(Some(definition), definition.name, value)?
            {
                converted.insert(definition.name.into(), value);
            }
        } else if let Some(extension) = resource_type.extension(&name) {
            let Value::Object(members) = value else {
                return Err(invalid(&name, "must be an object"));
            };
            let members = object(extension.attributes, &name, members)?;
            if !members.is_empty() {
                converted.insert(extension.id.into(), Value::Object(members));
            }
        } else if !is_unassigned(&value) {
            converted.insert(name, value);
        }
    }
    for (name, value) in &converted {
        require_single_primary(name, value)?;
    }
    Ok(converted)
}

/// Converts the value of an attribute. `None` means that the attribute has no value (RFC 7643 §2.5).
pub fn value(
    definition: Option<&'static Attribute>,
    name: &str,
    value: Value,
) -> Result<Option<Value>, ScimError> {
    let Some(definition) = definition else {
        return Ok(Some(value).filter(|value| !is_unassigned(value)));
    };
    if !definition.is_multi_valued {
        let value = match value {
            Value::Array(mut items) if items.len() <= 1 => items.pop().unwrap_or_default(),
            value => value,
        };
        return single(definition, name, value);
    }
    let items = match value {
        Value::Array(items) => items,
        single => vec![single],
    };
    let mut converted = Vec::with_capacity(items.len());
    for item in items {
        converted.extend(single(definition, name, item)?);
    }
    Ok(Some(converted).filter(|items| !items.is_empty()).map(Value::Array))
}

/// Converts one value of an attribute that the schema may not define.
pub fn item(
    definition: Option<&'static Attribute>,
    value: Value,
) -> Result<Option<Value>, ScimError> {
    match definition {
        Some(definition) => single(definition, definition.name, value),
        None => Ok(Some(value)),
    }
}

/// Converts one value.
fn single(
    definition: &'static Attribute,
    name: &str,
    value: Value,
) -> Result<Option<Value>, ScimError> {
    let converted = match (definition.data_type, value) {
        (_, Value::Null) => return Ok(None),
        (DataType::Complex, Value::Object(members)) => {
            let members = object(definition.attributes, name, members)?;
            return Ok(Some(members).filter(|members| !members.is_empty()).map(Value::Object));
        }
        (DataType::Complex, Value::String(text)) => {
            if schema::find(definition.attributes, "value").is_none() {
                return Err(invalid(name, "must be an object"));
            }
            if text.is_empty() {
                return Ok(None);
            }
            Value::Object(Map::from_iter([("value".to_owned(), Value::String(text))]))
        }
        (DataType::Complex, _) => return Err(invalid(name, "must be an object")),
        (DataType::Boolean, value @ Value::Bool(_)) => value,
        (DataType::Boolean, Value::String(text)) => match text.to_ascii_lowercase().as_str() {
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            _ => return Err(invalid(name, "must be true or false")),
        },
        (DataType::Boolean, _) => return Err(invalid(name, "must be true or false")),
        (_, value @ Value::String(_)) => value,
        (_, Value::Number(number)) => Value::String(number.to_string()),
        _ => return Err(invalid(name, "must be a text")),
    };
    Ok(Some(converted))
}

fn object(
    attributes: &'static [Attribute],
    name: &str,
    members: Attributes,
) -> Result<Attributes, ScimError> {
    let mut converted = Attributes::new();
    for (member, value) in members {
        let definition = schema::find(attributes, &member);
        let spelling = definition.map_or(member.as_str(), |known| known.name).to_owned();
        if let Some(value) = self::value(definition, &format!("{name}.{spelling}"), value)? {
            converted.insert(spelling, value);
        }
    }
    Ok(converted)
}

fn is_unassigned(value: &Value) -> bool {
    value.is_null() || value.as_array().is_some_and(Vec::is_empty)
}

/// True if a value of a list is the primary one.
pub fn is_primary(item: &Value) -> bool {
    item.get("primary").is_some_and(|primary| *primary == Value::Bool(true))
}

fn require_single_primary(name: &str, value: &Value) -> Result<(), ScimError> {
    let items = value.as_array().map_or(&[][..], Vec::as_slice);
    let has_several = items.iter().filter(|item| is_primary(item)).count() > 1;
    if has_several { Err(invalid(name, "has more than one primary value")) } else { Ok(()) }
}

/// Creates the error of an attribute with an unsuitable value.
pub fn invalid(name: &str, message: &str) -> ScimError {
    ScimError::new(INVALID_VALUE, name, message)
}
