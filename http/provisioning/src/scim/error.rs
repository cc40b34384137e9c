//! Errors in the form that SCIM defines (RFC 7644 §3.12).

use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use janua_http::error::{Code, Error, Problem};
use janua_http::request::input::Schemas;
use janua_http::response::body::Body;
use janua_http::response::output::Response;
use janua_http::types::fields::string;
use janua_scim::error::{INVALID_SYNTAX, INVALID_VALUE, UNIQUENESS};
use serde_json::{Value, json};
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, Ref, RefOr, Schema};

use super::MEDIA_TYPE;

/// Creates the response for an error.
pub fn response(error: Error) -> Response {
    let status = status(&error);
    let body = body(&error);
    let mut response = error.into_response();
    *response.status_mut() = status;
    *response.body_mut() = Body::from(body.to_string());
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(MEDIA_TYPE));
    response
}

/// The body of an error response.
pub fn body(error: &Error) -> Value {
    let detail = match error.code() {
        // SCIM has no type for these errors. The code distinguishes a conflict from an existing user.
        code @ (Code::MemberLimitReached | Code::QuotaExceeded | Code::InsufficientStorage) => {
            format!("{}: {}", code.as_str(), error.in_one_line())
        }
        _ => error.in_one_line(),
    };
    let mut body = json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:Error"],
        "status": status(error).as_str(),
        "detail": detail,
    });
    if let Some(scim_type) = scim_type(error) {
        body["scimType"] = scim_type.into();
    }
    body
}

/// Adds the schema of an error body, and returns a reference to it.
pub fn schema(schemas: &mut Schemas) -> RefOr<Schema> {
    let urns = ArrayBuilder::new()
        .items(string("urn:ietf:params:scim:api:messages:2.0:Error"))
        .description(Some("URN that marks the body as a SCIM error (RFC 7644 §3.12)."));
    let status = string("400").description(Some("HTTP status of the response, as text."));
    let kind = string("invalidValue")
        .description(Some("Kind of error, such as `uniqueness`. Absent if SCIM defines none."));
    let detail = string("userName: is required")
        .description(Some("Explanation of the error, as readable text."));
    let body = ObjectBuilder::new()
        .property("schemas", urns)
        .property("status", status)
        .property("scimType", kind)
        .property("detail", detail)
        .required("schemas")
        .required("status");
    schemas.push(("ScimError".into(), body.build().into()));
    Ref::from_schema_name("ScimError").into()
}

/// The status of an error. SCIM has none for values that a policy rejects.
pub fn status(error: &Error) -> StatusCode {
    match error.code().status() {
        StatusCode::UNPROCESSABLE_ENTITY => StatusCode::BAD_REQUEST,
        status => status,
    }
}

fn scim_type(error: &Error) -> Option<&'static str> {
    let named = error.details().iter().find_map(|detail| match detail.problem {
        Problem::Protocol(name) => Some(name),
        _ => None,
    });
    let is_malformed = error.details().iter().any(|detail| detail.field == "body");
    match error.code() {
        _ if named.is_some() => named,
        Code::EmailAlreadyExists | Code::MemberAlreadyExists | Code::NameTaken => Some(UNIQUENESS),
        Code::ValidationError if is_malformed => Some(INVALID_SYNTAX),
        _ if status(error) == StatusCode::BAD_REQUEST => Some(INVALID_VALUE),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_has_the_type_that_scim_defines() {
        let types = [
            (Code::EmailAlreadyExists, "409", Some("uniqueness")),
            (Code::ValidationError, "400", Some("invalidValue")),
            (Code::WeakPassword, "400", Some("invalidValue")),
            (Code::ResourceNotFound, "404", None),
            (Code::PreconditionFailed, "412", None),
        ];
        for (code, status, scim_type) in types {
            let body = body(&code.into());
            assert_eq!(body["status"], status);
            assert_eq!(body.get("scimType").and_then(Value::as_str), scim_type, "{status}");
        }
    }
}
