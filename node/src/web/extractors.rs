//! The extractors and responses for axum.

use axum::body::Body;
use axum::extract::{FromRequestParts, OptionalFromRequestParts};
use axum::response::{IntoResponse, Response};
use http::HeaderMap;
use http::request::Parts;

use super::rejection::{self, Rejection};
use super::visitor::{Credential, Visitor};
use crate::api::ApiError;
use crate::sessions::{Caller, Session};

const MISSING_GUARD: &str = "This route extracts a session, but has no guard. Add .layer(janua.require_login()), \
    .layer(janua.require(PERMISSION)) or .layer(janua.allow_anonymous())";

fn visitor(head: &Parts) -> Result<&Visitor, Rejection> {
    head.extensions.get().ok_or_else(|| reject(&rejection::mistake(MISSING_GUARD), head))
}

/// Returns the response of a guard that requires a login.
fn demand_login(visitor: &Visitor, head: &Parts) -> Rejection {
    visitor.demand_login(head).unwrap_or_else(|error| reject(&error, head))
}

/// Returns the caller, if there is one. An unknown result is an error, so an outage signs nobody out.
fn optional(head: &Parts) -> Result<Option<Caller>, Rejection> {
    let visitor = visitor(head)?;
    match visitor.credential() {
        Credential::Refused(error) if error.is_transient() => Err(reject(&error, head)),
        _ => Ok(visitor.caller()),
    }
}

fn reject(error: &ApiError, head: &Parts) -> Rejection {
    Rejection::of(error, &head.headers, None)
}

impl<S: Sync> FromRequestParts<S> for Caller {
    type Rejection = Rejection;

    async fn from_request_parts(head: &mut Parts, _: &S) -> Result<Self, Rejection> {
        let visitor = visitor(head)?;
        visitor.caller().ok_or_else(|| demand_login(visitor, head))
    }
}

impl<S: Sync> OptionalFromRequestParts<S> for Caller {
    type Rejection = Rejection;

    async fn from_request_parts(head: &mut Parts, _: &S) -> Result<Option<Self>, Rejection> {
        optional(head)
    }
}

impl<S: Sync> FromRequestParts<S> for Session {
    type Rejection = Rejection;

    async fn from_request_parts(head: &mut Parts, _: &S) -> Result<Self, Rejection> {
        let visitor = visitor(head)?;
        visitor.caller().and_then(session).ok_or_else(|| demand_login(visitor, head))
    }
}

impl<S: Sync> OptionalFromRequestParts<S> for Session {
    type Rejection = Rejection;

    async fn from_request_parts(head: &mut Parts, _: &S) -> Result<Option<Self>, Rejection> {
        Ok(optional(head)?.and_then(session))
    }
}

fn session(caller: Caller) -> Option<Session> {
    match caller {
        Caller::Session(session) => Some(session),
        Caller::AccessKey(_) => None,
    }
}

impl IntoResponse for Rejection {
    fn into_response(self) -> Response {
        self.into_http().map(Body::from)
    }
}

/// Responds with the status and the JSON of the API, so a handler can use `?`.
impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        Rejection::of(&self, &HeaderMap::new(), None).into_response()
    }
}
