//! Responses of handlers: the envelope `{success, data | message}`, or other content without it.

use http::header::{CACHE_CONTROL, CONTENT_TYPE, ETAG, LOCATION, SET_COOKIE};
use http::{HeaderValue, StatusCode};
use serde::Serialize;
use utoipa::ToSchema;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::schema::{ObjectBuilder, Schema, Type};
use utoipa::openapi::{RefOr, ResponseBuilder};

use crate::error::Error;
use crate::request::input::{Schemas, reference, string};
use crate::response::body::Body;
use crate::response::serialize::StoredObjectFormatter;

/// An HTTP response.
pub type Response = http::Response<Body>;

/// Function that describes a response in OpenAPI and adds the schemas that it references.
pub type Describe = fn(&mut Schemas) -> (StatusCode, utoipa::openapi::Response);

/// Return type of a handler.
pub trait Output: Send + 'static {
    /// Creates the response.
    fn respond(self) -> Result<Response, Error>;

    /// Describes the response; see [`Describe`].
    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response);
}

/// 200 with data.
pub struct Data<T>(pub T);

/// 200 with an entity tag and data.
pub struct Tagged<T>(pub String, pub T);

/// 201 with data.
pub struct Created<T>(pub T);

/// 201 with data, and a message if a further step is required.
pub struct CreatedWith<T>(pub Option<&'static str>, pub T);

/// 200 with a message.
pub struct Done(pub &'static str);

/// 202 with a message.
pub struct Accepted(pub &'static str);

/// 202 with data.
pub struct Started<T>(pub T);

/// 200 with a message and data.
pub struct DoneWith<T>(pub &'static str, pub T);

/// 302 with optional cookies.
#[derive(Debug, Default)]
pub struct Redirect {
    /// Target URL.
    pub location: String,
    /// `Set-Cookie` headers.
    pub cookies: Vec<HeaderValue>,
}

/// 200 with data, or 302.
pub enum DataOrRedirect<T> {
    Data(Box<T>),
    Redirect(Redirect),
}

/// The same response with additional cookies.
pub struct WithCookies<O>(pub O, pub Vec<HeaderValue>);

/// A response without the envelope, for example standardized JSON or a document.
pub struct Raw(pub Response);

impl<T: Serialize + ToSchema + Send + 'static> Output for Data<T> {
    fn respond(self) -> Result<Response, Error> {
        envelope(StatusCode::OK, None, Some(self.0))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        let data = reference::<T>(schemas);
        (StatusCode::OK, described("Success", enveloped(Message::Never, Some(data))))
    }
}

impl<T: Serialize + ToSchema + Send + 'static> Output for Tagged<T> {
    fn respond(self) -> Result<Response, Error> {
        let etag = HeaderValue::try_from(self.0)
            .map_err(|_| Error::internal("an entity tag is no valid header"))?;
        let mut response = Data(self.1).respond()?;
        response.headers_mut().insert(ETAG, etag);
        Ok(response)
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<T>::describe(schemas)
    }
}

impl<T: Serialize + ToSchema + Send + 'static> Output for Created<T> {
    fn respond(self) -> Result<Response, Error> {
        envelope(StatusCode::CREATED, None, Some(self.0))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        let data = reference::<T>(schemas);
        (StatusCode::CREATED, described("Created", enveloped(Message::Never, Some(data))))
    }
}

impl<T: Serialize + ToSchema + Send + 'static> Output for CreatedWith<T> {
    fn respond(self) -> Result<Response, Error> {
        envelope(StatusCode::CREATED, self.0, Some(self.1))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        let data = reference::<T>(schemas);
        (StatusCode::CREATED, described("Created", enveloped(Message::Sometimes, Some(data))))
    }
}

impl<T: Serialize + ToSchema + Send + 'static> Output for Started<T> {
    fn respond(self) -> Result<Response, Error> {
        envelope(StatusCode::ACCEPTED, None, Some(self.0))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        let data = reference::<T>(schemas);
        (StatusCode::ACCEPTED, described("Accepted", enveloped(Message::Never, Some(data))))
    }
}

impl Output for Done {
    fn respond(self) -> Result<Response, Error> {
        envelope::<()>(StatusCode::OK, Some(self.0), None)
    }

    fn describe(_: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        (StatusCode::OK, described("Success", enveloped(Message::Always, None)))
    }
}

impl Output for Accepted {
    fn respond(self) -> Result<Response, Error> {
        envelope::<()>(StatusCode::ACCEPTED, Some(self.0), None)
    }

    fn describe(_: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        (StatusCode::ACCEPTED, described("Accepted", enveloped(Message::Always, None)))
    }
}

impl<T: Serialize + ToSchema + Send + 'static> Output for DoneWith<T> {
    fn respond(self) -> Result<Response, Error> {
        envelope(StatusCode::OK, Some(self.0), Some(self.1))
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        let data = reference::<T>(schemas);
        (StatusCode::OK, described("Success", enveloped(Message::Always, Some(data))))
    }
}

impl Output for Redirect {
    fn respond(self) -> Result<Response, Error> {
        let Ok(location) = HeaderValue::from_bytes(self.location.as_bytes()) else {
            return Err(Error::internal("the target of a redirect is no valid header"));
        };
        let mut response = Response::default();
        *response.status_mut() = StatusCode::FOUND;
        response.headers_mut().insert(LOCATION, location);
        for cookie in self.cookies {
            response.headers_mut().append(SET_COOKIE, cookie);
        }
        Ok(response)
    }

    fn describe(_: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        (StatusCode::FOUND, ResponseBuilder::new().description("Redirect").build())
    }
}

impl<T: Serialize + ToSchema + Send + 'static> Output for DataOrRedirect<T> {
    fn respond(self) -> Result<Response, Error> {
        match self {
            Self::Data(data) => Data(*data).respond(),
            Self::Redirect(redirect) => redirect.respond(),
        }
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        Data::<T>::describe(schemas)
    }
}

impl<O: Output> Output for WithCookies<O> {
    fn respond(self) -> Result<Response, Error> {
        let mut response = self.0.respond()?;
        for cookie in self.1 {
            response.headers_mut().append(SET_COOKIE, cookie);
        }
        Ok(response)
    }

    fn describe(schemas: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        O::describe(schemas)
    }
}

impl Output for Raw {
    fn respond(self) -> Result<Response, Error> {
        Ok(self.0)
    }

    fn describe(_: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        (StatusCode::OK, ResponseBuilder::new().description("Success").build())
    }
}

#[derive(Serialize)]
struct Envelope<T> {
    success: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<&'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    data: Option<T>,
}

pub(crate) fn envelope<T: Serialize>(
    status: StatusCode,
    message: Option<&'static str>,
    data: Option<T>,
) -> Result<Response, Error> {
    Ok(uncached(status, json(&Envelope { success: true, message, data })?))
}

/// Sets the status of a response, and forbids caches to store it.
fn uncached(status: StatusCode, mut response: Response) -> Response {
    *response.status_mut() = status;
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// Creates a 200 response with a value as JSON, without the envelope.
pub fn json(value: &impl Serialize) -> Result<Response, Error> {
    let mut body = Vec::with_capacity(512);
    let mut json = serde_json::Serializer::with_formatter(&mut body, StoredObjectFormatter);
    value.serialize(&mut json).map_err(serialization_error)?;
    Ok(json_response(body))
}

fn serialization_error(error: serde_json::Error) -> Error {
    Error::internal(format!("a response could not be serialized as JSON: {error}"))
}

fn json_response(body: Vec<u8>) -> Response {
    let mut response = Response::new(Body::from(body));
    // Reserves capacity for headers that the pipeline adds, because growing the map costs more than
    // creating it.
    response.headers_mut().reserve(20);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

fn described(description: &str, schema: RefOr<Schema>) -> utoipa::openapi::Response {
    let content = ContentBuilder::new().schema(Some(schema)).build();
    ResponseBuilder::new().description(description).content("application/json", content).build()
}

/// Presence of a message in a response.
#[derive(PartialEq)]
enum Message {
    Always,
    Sometimes,
    Never,
}

fn enveloped(message: Message, data: Option<RefOr<Schema>>) -> RefOr<Schema> {
    let success = ObjectBuilder::new()
        .schema_type(Type::Boolean)
        .description(Some("Always true: the request has succeeded."));
    let mut envelope = ObjectBuilder::new().property("success", success).required("success");
    if message != Message::Never {
        let text = string("Operation completed successfully")
            .description(Some("Summary of the outcome, as readable text."));
        envelope = envelope.property("message", text);
    }
    if message == Message::Always {
        envelope = envelope.required("message");
    }
    if let Some(data) = data {
        envelope = envelope.property("data", data).required("data");
    }
    envelope.build().into()
}
