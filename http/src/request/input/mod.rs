//! Types that a handler can read from a request.

mod form;
mod strict;

use garde::Validate;
use http::HeaderMap;
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use utoipa::ToSchema;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::request_body::{RequestBody, RequestBodyBuilder};
use utoipa::openapi::schema::{Object, Type};
use utoipa::openapi::{ObjectBuilder, Ref, RefOr, Required, Schema};

pub use self::form::Form;
pub use self::strict::StrictJson;
use crate::error::Error;
use crate::request::lines::Chunks;
use crate::request::{json, validation};
use crate::settings::Settings;

/// Schemas that a description references, by name.
pub type Schemas = Vec<(String, RefOr<Schema>)>;

/// Function that describes a body in OpenAPI and adds the schemas that it references.
pub type Describe = fn(&mut Schemas) -> Option<RequestBody>;

/// The media type of most bodies.
pub const JSON: &str = "application/json";

/// The media type of HTML forms (URL Standard §5).
pub const FORM: &str = "application/x-www-form-urlencoded";

/// The media type of a body with one JSON value on each line.
pub const NDJSON: &str = "application/x-ndjson";

/// Maximum number of invalid fields that a response lists.
const MAX_DETAILS: usize = 100;

/// The parts of a request from which an input is decoded, beside its body.
pub struct RawRequest<'a> {
    /// The query string, without the question mark.
    pub query: &'a str,
    /// The request's headers.
    pub headers: &'a HeaderMap,
    /// The settings of this node.
    pub settings: &'a Settings,
    /// The body, for an input that reads it as a stream.
    pub(crate) chunks: &'a Mutex<Option<Chunks>>,
}

/// Input of a handler, beside the call.
pub trait Input: Sized + Send + 'static {
    /// True if the pipeline reads a body before it calls the handler.
    const TAKES_BODY: bool;

    /// The media types of the body.
    const MEDIA_TYPES: &'static [&'static str] = &[JSON];

    /// True if the handler itself reads the body, line by line.
    const TAKES_LINES: bool = false;

    /// Decodes the input from the request.
    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error>;

    /// Describes the body; see [`Describe`].
    fn describe(_: &mut Schemas) -> Option<RequestBody> {
        None
    }

    /// Returns the query parameters as the properties of an object, and adds the schemas that they reference.
    fn query(_: &mut Schemas) -> Option<Object> {
        None
    }
}

/// No input. A body is ignored.
pub struct Empty;

impl Input for Empty {
    const TAKES_BODY: bool = false;

    fn decode(_: &RawRequest<'_>, _: &[u8]) -> Result<Self, Error> {
        Ok(Self)
    }
}

/// A JSON body that has passed the validation of its type.
pub struct Json<T>(pub T);

impl<T> Input for Json<T>
where
    T: DeserializeOwned + Validate<Context = ()> + ToSchema + Send + 'static,
{
    const TAKES_BODY: bool = true;

    fn decode(_: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let value: T = json::decode(body)?;
        validate(&value)?;
        Ok(Self(value))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        Some(json_body(reference::<T>(schemas), Required::True))
    }
}

/// A JSON body whose fields are all optional. An absent body is an empty object.
pub struct OptionalJson<T>(pub T);

impl<T> Input for OptionalJson<T>
where
    T: DeserializeOwned + Validate<Context = ()> + ToSchema + Send + 'static,
{
    const TAKES_BODY: bool = true;

    fn decode(request: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        let Json(value) = Json::decode(request, if body.is_empty() { b"{}" } else { body })?;
        Ok(Self(value))
    }

    fn describe(schemas: &mut Schemas) -> Option<RequestBody> {
        Some(json_body(reference::<T>(schemas), Required::False))
    }
}

fn json_body(schema: RefOr<Schema>, required: Required) -> RequestBody {
    let content = ContentBuilder::new().schema(Some(schema)).build();
    RequestBodyBuilder::new().content(JSON, content).required(Some(required)).build()
}

/// Validates a value by the rules of its type.
pub fn validate(value: &impl Validate<Context = ()>) -> Result<(), Error> {
    value.validate().map_err(validation_error)
}

fn validation_error(report: garde::Report) -> Error {
    let detail = |(path, error): &(garde::Path, garde::Error)| {
        validation::detail(in_camel_case(&path.to_string()), error)
    };
    Error::invalid(report.iter().take(MAX_DETAILS).map(detail).collect())
}

/// Adds the schema of `T` with all schemas that it references, and returns a reference to it.
pub fn reference<T: ToSchema>(schemas: &mut Schemas) -> RefOr<Schema> {
    schemas.push((T::name().into_owned(), T::schema()));
    T::schemas(schemas);
    Ref::from_schema_name(T::name()).into()
}

/// Returns the schema of a string with an example.
pub fn string(example: &str) -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String).examples([example])
}

/// Returns the schema of a body that is plain text.
pub fn plain_text(_: &mut Schemas) -> RefOr<Schema> {
    ObjectBuilder::new().schema_type(Type::String).build().into()
}

/// Field names whose JSON form differs from camel case.
const IRREGULAR: [(&str, &str); 2] = [("clientDataJson", "clientDataJSON"), ("r#", "")];

/// Converts a Rust field path from garde into the JSON field path of the client.
fn in_camel_case(path: &str) -> String {
    let mut text = String::with_capacity(path.len());
    let mut after_underscore = false;
    for character in path.chars() {
        match character {
            '_' => after_underscore = true,
            _ if after_underscore => {
                text.extend(character.to_uppercase());
                after_underscore = false;
            }
            _ => text.push(character),
        }
    }
    IRREGULAR.iter().fold(text, |text, (made, meant)| text.replace(made, meant))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_have_their_json_names() {
        assert_eq!(in_camel_case("device_info.user_agent"), "deviceInfo.userAgent");
        assert_eq!(in_camel_case("email"), "email");
        assert_eq!(in_camel_case("response.client_data_json"), "response.clientDataJSON");
        assert_eq!(in_camel_case("r#type"), "type");
    }
}
