//! Bodies of forms (URL Standard §5).

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use utoipa::ToSchema;
use utoipa::openapi::Required;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::request_body::{RequestBody, RequestBodyBuilder};

use super::{FORM, Input, Schemas, reference};
use crate::call::Call;
use crate::error::{Detail, Error};

/// Maximum number of fields of a form.
const MAX_FIELDS: usize = 100;

/// Fields of a posted form. All fields are texts. The handler validates them, because a page
/// displays their errors in its form.
pub struct Form<T>(pub T);

impl<T: DeserializeOwned + ToSchema + Send + 'static> Input for Form<T> {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[FORM];

    fn decode(_: &Call, body: &[u8]) -> Result<Self, Error> {
        serde_json::from_value(fields(body)?).map(Self).map_err(malformed)
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        let content = ContentBuilder::new().schema(Some(reference::<T>(schemas))).build();
        let body = RequestBodyBuilder::new().content(FORM, content);
        Some(body.required(Some(Required::True)).build())
    }
}

/// Returns the fields of a form as a JSON object.
fn fields(body: &[u8]) -> Result<Value, Error> {
    let mut fields = Map::new();
    for (name, value) in url::form_urlencoded::parse(body) {
        if fields.len() == MAX_FIELDS {
            let message = format!("must have at most {MAX_FIELDS} fields");
            return Err(Error::invalid(vec![Detail::new("body", message)]));
        }
        if fields.insert(name.clone().into_owned(), Value::from(&*value)).is_some() {
            return Err(Error::invalid(vec![Detail::new(name, "must occur only once")]));
        }
    }
    Ok(Value::Object(fields))
}

fn malformed(_: serde_json::Error) -> Error {
    Error::invalid(vec![Detail::new("body", "must have text fields only")])
}
