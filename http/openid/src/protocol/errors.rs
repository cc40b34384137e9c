//! Error responses for clients (RFC 6749 §5.2), and the challenges of `/userinfo` (RFC 6750 §3, RFC 9449 §7.1).

use http::header::WWW_AUTHENTICATE;
use http::{HeaderValue, StatusCode};
use janua_http::endpoint::Endpoint;
use janua_http::error::{Code, Error, row};
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::Response;
use janua_openid_actors::{CLIENT_ALGORITHMS, ErrorCode, OAuthError};
use serde_json::json;

use super::authorization;
use crate::userinfo;

/// The path names no issuer, or a document that it does not have.
pub(crate) const NOT_FOUND: Code = Code::Extension(&row(
    StatusCode::NOT_FOUND,
    "invalid_request",
    "No issuer has this URL; check the id of the tenant",
));

/// A request to `/userinfo` has no access token.
pub(crate) const NO_TOKEN: Code = Code::Extension(&row(
    StatusCode::UNAUTHORIZED,
    "invalid_token",
    "Send the access token in the Authorization header or in the form",
));

/// Returns the row of an error code. Only those that are listed with a status have another one than 400.
macro_rules! rows {
    ($code:expr; $($own:ident = $status:ident),*; $($other:ident)*) => {
        match $code {
            $(ErrorCode::$own => const { &row(StatusCode::$status, ErrorCode::$own.name(), "") },)*
            $(ErrorCode::$other => {
                const { &row(StatusCode::BAD_REQUEST, ErrorCode::$other.name(), "") }
            })*
        }
    };
}

/// Converts the error of a use case.
pub(crate) fn oauth_error(error: OAuthError) -> Error {
    let (code, description) = match error {
        OAuthError::Rejected(code, description) => (code, description),
        OAuthError::Request(error) => return error.into(),
    };
    let row = rows! {
        code;
        InvalidClient = UNAUTHORIZED, InvalidToken = UNAUTHORIZED, InsufficientScope = FORBIDDEN;
        InvalidRequest InvalidGrant UnauthorizedClient UnsupportedGrantType UnsupportedResponseType
        InvalidScope InvalidTarget AccessDenied AuthorizationPending SlowDown ExpiredToken
        InvalidDpopProof InvalidRedirectUri InvalidClientMetadata RequestNotSupported
        RequestUriNotSupported InvalidRequestUri LoginRequired ConsentRequired InteractionRequired
    };
    Error::new(Code::Extension(row), description)
}

/// Creates the response for an error, also for one of the pipeline.
pub(super) fn response(
    endpoint: Option<&Endpoint>,
    request: &RequestHead,
    error: Error,
) -> Response {
    let code = error.code();
    let name = match (code, code.status().as_u16()) {
        (Code::Extension(_), _) => code.as_str(),
        (Code::QuotaExceeded, _) | (_, 429 | 503 | 507) => "temporarily_unavailable",
        (_, 500..) => "server_error",
        _ => ErrorCode::InvalidRequest.name(),
    };
    let is_allowed = |letter: &char| matches!(letter, ' '..='~') && !matches!(letter, '"' | '\\');
    let description: String = error.in_one_line().chars().filter(is_allowed).collect();
    let is_userinfo = endpoint.is_some_and(userinfo::takes_access_token);
    let status = match code {
        Code::UnsupportedMediaType => StatusCode::BAD_REQUEST,
        _ if is_userinfo && name == ErrorCode::InvalidDpopProof.name() => StatusCode::UNAUTHORIZED,
        _ => code.status(),
    };
    let has_scheme = |scheme| authorization(&request.headers, scheme).is_some();
    let challenge = if is_userinfo && matches!(status.as_u16(), 400 | 401 | 403) {
        let dpop = format!("DPoP algs=\"{}\"", CLIENT_ALGORITHMS.join(" "));
        let parameters = format!("error=\"{name}\", error_description=\"{description}\"");
        Some(match code {
            NO_TOKEN => format!("Bearer realm=\"janua\", {dpop}"),
            _ if has_scheme("DPoP") => format!("{dpop}, {parameters}"),
            _ => format!("Bearer {parameters}"),
        })
    } else {
        (status == StatusCode::UNAUTHORIZED && has_scheme("Basic"))
            .then(|| "Basic realm=\"janua\"".into())
    };

    let body = json!({ "error": name, "error_description": description }).to_string();
    let mut response = error.into_response().map(|_| body.into());
    *response.status_mut() = status;
    response.headers_mut().remove(WWW_AUTHENTICATE);
    if let Some(Ok(challenge)) = challenge.map(HeaderValue::try_from) {
        response.headers_mut().insert(WWW_AUTHENTICATE, challenge);
    }
    response
}
