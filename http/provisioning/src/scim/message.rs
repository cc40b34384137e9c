//! Bodies of requests and responses: JSON objects with the media type of SCIM (RFC 7644 §3.1).

use http::header::{CONTENT_TYPE, ETAG, LOCATION};
use http::{HeaderValue, StatusCode};
use janua_http::error::Error;
use janua_http::request::input::{Input, RawRequest, Schemas};
use janua_http::request::json;
use janua_http::response::body::Body;
use janua_http::response::output::{Output, Response};
use janua_provisioning_actors::scim::ShownResource;
use janua_scim::path::Attributes;
use serde_json::Value;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::request_body::{RequestBody, RequestBodyBuilder};
use utoipa::openapi::schema::Type;
use utoipa::openapi::{ObjectBuilder, RefOr, Required, ResponseBuilder, Schema};

use super::MEDIA_TYPE;

/// A body that is any JSON object.
pub struct ScimBody(pub Attributes);

impl Input for ScimBody {
    const TAKES_BODY: bool = true;
    /// Some directories send SCIM messages as plain JSON (RFC 7644 §3.1).
    const MEDIA_TYPES: &'static [&'static str] = &[MEDIA_TYPE, "application/json"];

    fn decode(_: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        json::decode_fields(body).map(Self)
    }

    fn describe(_: &mut Schemas) -> Option<RequestBody> {
        Some(request_body(object()))
    }
}

/// Describes the body of a request.
pub fn request_body(schema: RefOr<Schema>) -> RequestBody {
    let content = ContentBuilder::new().schema(Some(schema)).build();
    RequestBodyBuilder::new().content(MEDIA_TYPE, content).required(Some(Required::True)).build()
}

/// A response with a JSON object. `STATUS` is the usual status.
pub struct Scim<const STATUS: u16>(pub Response);

impl<const STATUS: u16> Scim<STATUS> {
    /// Creates a response with the usual status.
    pub fn new(body: Value) -> Self {
        Self::of_text(body.to_string())
    }

    /// Creates a response with JSON text.
    pub fn of_text(body: String) -> Self {
        let mut response = Response::new(Body::from(body));
        *response.status_mut() = usual(STATUS);
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
        Self(response)
    }

    /// Creates a response with a resource.
    pub fn resource(ShownResource { text, version, location }: ShownResource) -> Self {
        let Self(mut response) = Self::of_text(text);
        for (name, value) in [(ETAG, version), (LOCATION, location)] {
            if let Ok(value) = HeaderValue::from_str(&value)
                && (name == ETAG || STATUS == 201)
            {
                response.headers_mut().insert(name, value);
            }
        }
        Self(response)
    }
}

impl<const STATUS: u16> Output for Scim<STATUS> {
    fn respond(self) -> Result<Response, Error> {
        Ok(self.0)
    }

    fn describe(_: &mut Schemas) -> (StatusCode, utoipa::openapi::Response) {
        let status = usual(STATUS);
        let response =
            ResponseBuilder::new().description(status.canonical_reason().unwrap_or_default());
        if status == StatusCode::NO_CONTENT {
            return (status, response.build());
        }
        let content = ContentBuilder::new().schema(Some(object())).build();
        (status, response.content(MEDIA_TYPE, content).build())
    }
}

fn usual(status: u16) -> StatusCode {
    StatusCode::from_u16(status).unwrap_or_default()
}

fn object() -> RefOr<Schema> {
    ObjectBuilder::new().schema_type(Type::Object).build().into()
}
