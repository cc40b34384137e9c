//! The responses of guards: a redirect, a page for a person, or the error format of the API.

use std::fmt;
use std::time::Duration;

use http::header::{
    CACHE_CONTROL, CONTENT_TYPE, LOCATION, RETRY_AFTER, WWW_AUTHENTICATE, X_CONTENT_TYPE_OPTIONS,
};
use http::{HeaderMap, HeaderValue, Response, StatusCode};
use janua_http::error::Code;

use super::{page, requests};
use crate::api::ApiError;

/// `Cache-Control` of a response for one visitor.
pub(super) const PRIVATE: HeaderValue = HeaderValue::from_static("private, no-store");

/// The response with which an extractor refuses a request. It is the response of a [`Guard`](crate::Guard).
pub struct Rejection(Box<Response<String>>);

impl Rejection {
    /// Creates a 303 redirect.
    pub(super) fn redirect(url: &str) -> Self {
        let mut response = private(StatusCode::SEE_OTHER, String::new());
        response.headers_mut().extend(HeaderValue::from_str(url).ok().map(|url| (LOCATION, url)));
        Self(Box::new(response))
    }

    /// Creates the response for an error: a page if the request accepts one, else JSON. `page` replaces the plain page.
    pub(crate) fn of(error: &ApiError, request: &HeaderMap, page: Option<String>) -> Self {
        let status = error.status();
        let (media_type, body) = if requests::accepts_page(request) {
            ("text/html; charset=utf-8", page.unwrap_or_else(|| page::plain(error)))
        } else {
            ("application/json", error.envelope().to_string())
        };
        let mut response = private(status, body);
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
        headers.extend(error.retry_after().map(|wait| (RETRY_AFTER, wait.as_secs().into())));
        headers.extend(challenge(status, request).map(|value| (WWW_AUTHENTICATE, value)));
        Self(Box::new(response))
    }

    /// Returns the status of the response.
    pub fn status(&self) -> StatusCode {
        self.0.status()
    }

    pub(crate) fn into_http(self) -> Response<String> {
        *self.0
    }
}

impl fmt::Debug for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Rejection").field(&self.status()).finish()
    }
}

/// The reason for which a guard does not admit a request.
pub(super) enum Denial {
    /// The user lacks the permission with this name.
    Permission(String),
    /// The user is not in the group with this name.
    Group(String),
    /// The organization lacks the feature with this name.
    Feature(String),
    Other(ApiError),
}

impl Denial {
    /// Returns the error of the response.
    pub fn error(&self) -> ApiError {
        match self {
            Self::Permission(name) => forbidden(format!("You need the permission {name}.")),
            Self::Group(name) => forbidden(format!("You must be a member of the group {name}.")),
            Self::Feature(name) => {
                let message = format!("Your plan does not include the feature {name}.");
                ApiError::of(Code::FeatureNotEnabled, message)
            }
            Self::Other(error) => error.clone(),
        }
    }
}

fn private(status: StatusCode, body: String) -> Response<String> {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(CACHE_CONTROL, PRIVATE);
    response
}

/// Returns the header `WWW-Authenticate` of an error (RFC 6750 §3).
fn challenge(status: StatusCode, request: &HeaderMap) -> Option<HeaderValue> {
    let has_token = requests::bearer(request).is_some();
    let text = match status {
        StatusCode::UNAUTHORIZED if has_token => r#"Bearer error="invalid_token""#,
        StatusCode::UNAUTHORIZED => "Bearer",
        StatusCode::FORBIDDEN if has_token => r#"Bearer error="insufficient_scope""#,
        _ => return None,
    };
    Some(HeaderValue::from_static(text))
}

pub(super) fn invalid_token() -> ApiError {
    let message = "The access token is invalid or expired, or its session has ended.";
    ApiError::of(Code::InvalidToken, message)
}

/// Returns the error for an access key at a route that admits only users.
pub(super) fn needs_user() -> ApiError {
    forbidden("This route needs a login.")
}

pub(super) fn needs_login() -> ApiError {
    ApiError::of(Code::AuthenticationRequired, "Sign in to continue.")
}

pub(super) fn restricted() -> ApiError {
    let message = "You have signed in as the guest of an organization, and cannot continue with that login. \
        Sign in with your own password or passkey, or ask that organization about its rules.";
    ApiError::of(Code::AuthenticationRequired, message)
}

pub(super) fn forbidden(message: impl Into<String>) -> ApiError {
    ApiError::of(Code::InsufficientPermissions, message)
}

pub(super) fn foreign_change() -> ApiError {
    let message = "This request must come from a page of the application.";
    ApiError::new(StatusCode::FORBIDDEN, "cross_origin_request", message)
}

/// The cause may describe the deployment, so the visitor does not receive it.
pub(super) fn unavailable() -> ApiError {
    ApiError::of(Code::ServiceUnavailable, "Sign-in is unavailable. Try again in a moment.")
        .after(Duration::from_secs(5))
}

/// Logs a mistake in the application's code, and returns it with its remedy.
pub(super) fn mistake(message: &str) -> ApiError {
    tracing::error!("{message}");
    ApiError::of(Code::InternalError, message)
}
