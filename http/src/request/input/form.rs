//! Bodies of forms (URL Standard §5).

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use utoipa::ToSchema;
use utoipa::openapi::Required;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::request_body::{RequestBody, RequestBodyBuilder};

use super::{FORM, Input, RawRequest, Schemas, reference};
use crate::error::{Detail, Error};

/// Maximum number of fields of a form.
const MAX_FIELDS: usize = 100;

/// Maximum length of a field, in bytes. A page repeats the fields of a rejected form.
const MAX_FIELD_BYTES: usize = 16 * 1024;

/// Fields with documents or pictures, which have their own limits.
const DOCUMENTS: [&str; 3] = ["SAMLResponse", "metadataXml", "image"];

/// Fields of a posted form. All fields are texts. The handler validates them, because a page
/// displays their errors in its form.
pub struct Form<T>(pub T);

impl<T: DeserializeOwned + ToSchema + Send + 'static> Input for Form<T> {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[FORM];

    fn decode(_: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        T::deserialize(fields(body)?).map(Self).map_err(malformed)
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        let content = ContentBuilder::new().schema(Some(reference::<T>(schemas))).build();
        let body = RequestBodyBuilder::new().content(FORM, content);
        Some(body.required(Some(Required::True)).build())
    }
}

/// Returns the fields of a form as a JSON object.
fn fields(body: &[u8]) -> Result<Map<String, Value>, Error> {
    let mut fields = Map::new();
    for (name, value) in url::form_urlencoded::parse(body) {
        if fields.len() == MAX_FIELDS {
            let message = format!("must have at most {MAX_FIELDS} fields");
            return Err(Error::invalid(vec![Detail::new("body", message)]));
        }
        if value.len() > MAX_FIELD_BYTES && !DOCUMENTS.contains(&&*name) {
            let message = format!("must have at most {MAX_FIELD_BYTES} bytes");
            return Err(Error::invalid(vec![Detail::new(name, message)]));
        }
        if fields.insert(name.clone().into_owned(), Value::from(&*value)).is_some() {
            return Err(Error::invalid(vec![Detail::new(name, "must occur only once")]));
        }
    }
    Ok(fields)
}

fn malformed(_: serde_json::Error) -> Error {
    Error::invalid(vec![Detail::new("body", "must have text fields only")])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_document_may_be_long() {
        let form = |name| fields(format!("{name}={}", "a".repeat(MAX_FIELD_BYTES + 1)).as_bytes());
        assert!(form("email").is_err() && form("SAMLResponse").is_ok());
    }
}
