//! Bodies without unknown fields. A misspelled rule of access must not be ignored.

use std::marker::PhantomData;

use serde_json::Value;
use utoipa::ToSchema;
use utoipa::openapi::request_body::RequestBody;
use utoipa::openapi::schema::ArrayItems;
use utoipa::openapi::{RefOr, Schema};

use super::{Input, Json, RawRequest, Schemas, reference};
use crate::error::{Detail, Error};
use crate::request::json;

/// Maximum length of an unknown name in an error.
const MAX_NAME_BYTES: usize = 64;

/// A [`Json`] body that has, at every depth, only the fields of its schema and those of the response `R`.
/// A caller can therefore send back the resource that it has read.
pub struct StrictJson<T, R>(pub T, pub PhantomData<fn() -> R>);

impl<T, R> Input for StrictJson<T, R>
where
    Json<T>: Input,
    T: ToSchema + Send + 'static,
    R: ToSchema + 'static,
{
    const TAKES_BODY: bool = true;

    fn decode(raw: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let mut named = Schemas::new();
        let request = reference::<T>(&mut named);
        let response = reference::<R>(&mut named);
        let fields = Value::Object(json::decode_fields(body)?);
        if let Some(path) = find_unknown(&fields, vec![&request, &response], &named) {
            return Err(Error::invalid(vec![Detail::new(&path[1..], "is not known")]));
        }
        Json::<T>::decode(raw, body).map(|Json(value)| Self(value, PhantomData))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        Json::<T>::describe(schemas)
    }
}

/// Returns the path of the first field that none of the schemas has, such as `.resources[0].scope`.
/// An object without declared fields may have any.
fn find_unknown<'a>(
    value: &Value,
    mut schemas: Vec<&'a RefOr<Schema>>,
    named: &'a Schemas,
) -> Option<String> {
    let mut properties = Vec::new();
    let mut items = Vec::<&RefOr<Schema>>::new();
    while let Some(schema) = schemas.pop() {
        match schema {
            RefOr::Ref(link) => {
                let name = link.ref_location.rsplit('/').next().unwrap_or_default();
                schemas.extend(named.iter().find(|one| one.0 == name).map(|one| &one.1));
            }
            RefOr::T(Schema::AllOf(parts)) => schemas.extend(&parts.items),
            RefOr::T(Schema::OneOf(parts)) => schemas.extend(&parts.items),
            RefOr::T(Schema::Object(object)) => properties.extend(&object.properties),
            RefOr::T(Schema::Array(array)) => {
                if let ArrayItems::RefOrSchema(item) = &array.items {
                    items.push(item);
                }
            }
            RefOr::T(_) => {}
        }
    }
    match value {
        Value::Object(fields) if !properties.is_empty() => {
            fields.iter().find_map(|(name, field)| {
                let known: Vec<_> =
                    properties.iter().filter(|one| one.0 == name).map(|one| one.1).collect();
                if known.is_empty() {
                    return Some(format!(".{}", &name[..name.floor_char_boundary(MAX_NAME_BYTES)]));
                }
                find_unknown(field, known, named).map(|rest| format!(".{name}{rest}"))
            })
        }
        Value::Array(values) => values.iter().enumerate().find_map(|(index, item)| {
            find_unknown(item, items.clone(), named).map(|rest| format!("[{index}]{rest}"))
        }),
        _ => None,
    }
}
