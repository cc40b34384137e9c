//! Error responses: code, status and message. No other module sets the status of an error.
//!
//! The message is for the client and describes the next step. Details for the operator are logged
//! where the error occurs. Neither contains secrets.

mod catalogue;
mod code;
mod conversion;
mod shared_codes;

use std::borrow::Cow;
use std::fmt::Display;
use std::time::Duration;

use http::HeaderValue;
use http::header::{ALLOW, CONNECTION, CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use janua_actors::error::NotLeader;
pub use janua_actors::error::{Detail, Problem};
use janua_base::ids::ShardId;
use janua_state::frame::command::Rejection;
use serde::Serialize;

pub use self::catalogue::Code;
pub use self::code::{Row, Sample, row};
pub use self::shared_codes::{
    IN_ORGANIZATION, LOGIN_MAIL, LOGIN_STEP, NEW_PASSWORD, REAUTHENTICATION, RESTRICTED_SESSION,
    SIGN_UP,
};
use crate::response::output::Response;
use crate::response::response_headers::RateLimitStatus;

/// Maximum length of a message or of the name of a field, in bytes. Both may repeat text of the request.
const MAX_TEXT_BYTES: usize = 512;

/// Maximum number of details of an error.
const MAX_DETAILS: usize = 50;

/// Reason why an attempt has no response yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetryReason {
    /// Another node leads the required shard.
    NotLeader(NotLeader),
    /// A command was proposed to this shard, and its outcome is unknown.
    OutcomeUnknown(ShardId),
}

/// An error response. It is boxed to keep `Result` small.
#[derive(Debug)]
pub struct Error(Box<Parts>);

#[derive(Debug)]
struct Parts {
    code: Code,
    /// The rejection that the error reports, if a rule has caused it.
    rejection: Option<Rejection>,
    message: Cow<'static, str>,
    details: Vec<Detail>,
    retry_after: Option<Duration>,
    allow: Option<HeaderValue>,
    limit_status: Option<RateLimitStatus>,
    closes: bool,
    is_outcome_unknown: bool,
    is_stale_form: bool,
    retry_reason: Option<RetryReason>,
}

impl Error {
    /// Creates an error with a code and a message that tells the client what to do.
    pub fn new(code: Code, message: impl Into<Cow<'static, str>>) -> Self {
        Self(Box::new(Parts {
            code,
            rejection: None,
            message: shorten(message),
            details: Vec::new(),
            retry_after: None,
            allow: None,
            limit_status: None,
            closes: false,
            is_outcome_unknown: false,
            is_stale_form: false,
            retry_reason: None,
        }))
    }

    /// Creates the 503 error for a request that may have succeeded.
    pub(crate) fn outcome_unknown() -> Self {
        let message = "The outcome of the request is unknown; check it, or try again with the same Idempotency-Key";
        Self::unavailable(message, Duration::from_secs(1)).with_unknown_outcome()
    }

    /// Marks the error of a request that may have succeeded.
    pub(crate) fn with_unknown_outcome(mut self) -> Self {
        self.0.is_outcome_unknown = true;
        self
    }

    /// True if the request may have succeeded despite this error.
    pub fn is_outcome_unknown(&self) -> bool {
        self.0.is_outcome_unknown
    }

    /// Creates a 400 error with the invalid fields.
    pub fn invalid(details: Vec<Detail>) -> Self {
        Self::from(Code::ValidationError).with_details(details)
    }

    /// Prefixes the fields in the details with the field of the enclosing object.
    pub fn within(mut self, field: &str) -> Self {
        for detail in &mut self.0.details {
            detail.field = shorten(format!("{field}.{}", detail.field)).into();
        }
        self
    }

    /// Renames a field in the details, for a request that has another name for it.
    pub fn rename_field(mut self, from: &str, to: &str) -> Self {
        for detail in self.0.details.iter_mut().filter(|detail| detail.field == from) {
            detail.field = to.into();
        }
        self
    }

    /// Creates a 401 error for a request without the required login.
    pub fn authentication_required() -> Self {
        Code::AuthenticationRequired.into()
    }

    /// Creates a 401 error for a token or key that is unknown, expired, revoked or of another
    /// tenant.
    pub fn invalid_token() -> Self {
        Code::InvalidToken.into()
    }

    /// Creates a 403 error for a request whose key, token and `X-Tenant-ID` name different tenants.
    pub fn tenant_mismatch() -> Self {
        Code::TenantMismatch.into()
    }

    /// Creates a 403 error for endpoints that only the operator may use.
    pub fn operator_required() -> Self {
        let message = "Only the operator token may do this; send it as Authorization: Bearer jop_…";
        Self::new(Code::InsufficientPermissions, message)
    }

    /// Creates a 403 error for a form that was issued to another browser or has expired.
    pub fn stale_form() -> Self {
        let message = "The form has expired, or belongs to another browser; open its page again";
        let mut error = Self::new(Code::InsufficientPermissions, message);
        error.0.is_stale_form = true;
        error
    }

    /// True if a reload of the form's page resolves this error. Its code also stands for a missing permission.
    pub fn is_stale_form(&self) -> bool {
        self.0.is_stale_form
    }

    /// Creates a 404 error, for a resource that does not exist or that the caller may not access.
    pub fn not_found() -> Self {
        Code::ResourceNotFound.into()
    }

    /// Creates a 405 error with the methods that the path supports.
    pub fn method_not_allowed(allow: HeaderValue) -> Self {
        let mut error = Self::from(Code::MethodNotAllowed);
        error.0.allow = Some(allow);
        error
    }

    /// Creates a 429 error with a `Retry-After` of `wait`.
    pub fn rate_limited(wait: Duration) -> Self {
        Self::from(Code::RateLimitExceeded).after(wait)
    }

    /// Logs a cause, and creates a 500 error that does not reveal it. The cause must contain no secret.
    pub fn internal(cause: impl Display) -> Self {
        tracing::error!(%cause, "a request failed with an internal error");
        Code::InternalError.into()
    }

    /// Creates a 503 error with a `Retry-After` of `wait`.
    pub fn unavailable(message: impl Into<Cow<'static, str>>, wait: Duration) -> Self {
        Self::new(Code::ServiceUnavailable, message).after(wait)
    }

    /// Returns the example of an error code for the API documents.
    pub(crate) fn sample(code: Code) -> Self {
        match code.sample() {
            Some(Sample::Detail(field, message)) => {
                Self::from(code).with_details(vec![Detail::new(field, message)])
            }
            Some(Sample::RetryAfter(seconds)) => {
                Self::from(code).after(Duration::from_secs(seconds))
            }
            None => code.into(),
        }
    }

    /// Replaces the message of the code.
    pub fn with_message(mut self, message: impl Into<Cow<'static, str>>) -> Self {
        self.0.message = shorten(message);
        self
    }

    /// Replaces the message if the error has this code.
    pub fn with_message_for(self, code: Code, message: &'static str) -> Self {
        if self.0.code == code { self.with_message(message) } else { self }
    }

    /// Adds details about fields.
    pub fn with_details(mut self, details: Vec<Detail>) -> Self {
        let bound = |Detail { field, message, problem }| Detail {
            field: shorten(field).into(),
            message: shorten(message).into(),
            problem,
        };
        self.0.details = details.into_iter().take(MAX_DETAILS).map(bound).collect();
        self
    }

    /// Adds the time until the client should retry.
    pub fn after(mut self, wait: Duration) -> Self {
        self.0.retry_after = Some(wait);
        self
    }

    /// Adds the status of the rate limit that counted the request, beside the caller's own limit.
    pub fn counted(mut self, limit_status: Option<RateLimitStatus>) -> Self {
        self.0.limit_status = limit_status;
        self
    }

    /// Closes the connection after the response, because the rest of the request is not read.
    pub fn closing(mut self) -> Self {
        self.0.closes = true;
        self
    }

    /// Marks an error that another node may resolve. The client receives it only if no other node
    /// can respond.
    pub(crate) fn on(mut self, retry_reason: RetryReason) -> Self {
        self.0.retry_reason = Some(retry_reason);
        self
    }

    /// Returns the reason to retry the request on another node, if there is one.
    pub(crate) fn retry_reason(&self) -> Option<RetryReason> {
        self.0.retry_reason
    }

    /// Returns the error code.
    pub fn code(&self) -> Code {
        self.0.code
    }

    /// Returns the message for the client.
    pub(crate) fn message(&self) -> &str {
        &self.0.message
    }

    /// Returns the details about fields.
    pub fn details(&self) -> &[Detail] {
        &self.0.details
    }

    /// Returns the time until the client should retry.
    pub fn retry_after(&self) -> Option<Duration> {
        self.0.retry_after
    }

    /// Returns the methods that the path supports, if the error is about the method.
    pub fn allowed_methods(&self) -> Option<&HeaderValue> {
        self.0.allow.as_ref()
    }

    /// Returns the error description on one line.
    pub fn in_one_line(&self) -> String {
        let details = self.0.details.iter();
        let details: Vec<_> =
            details.map(|detail| format!("{}: {}", detail.field, detail.message)).collect();
        if details.is_empty() { self.0.message.to_string() } else { details.join("; ") }
    }

    /// Returns the body of the response.
    pub fn envelope(&self) -> impl Serialize {
        let parts = &*self.0;
        let retry_after = parts.retry_after.map(whole_seconds);
        let code = parts.code.as_str();
        let message = &*parts.message;
        let details = &*parts.details;
        let challenge = match &parts.rejection {
            Some(Rejection::ChallengeRequired(Some(json))) => serde_json::from_str(json).ok(),
            _ => None,
        };
        Envelope { success: false, error: Body { code, message, details, retry_after, challenge } }
    }

    /// Converts the error into a response with the JSON envelope.
    pub fn into_response(self) -> Response {
        // The envelope has only strings and numbers, so this cannot fail. Even an empty body would
        // keep the error status.
        let body = serde_json::to_vec(&self.envelope()).unwrap_or_default();
        let parts = *self.0;
        let mut response = Response::new(body.into());
        *response.status_mut() = parts.code.status();
        if let Some(limit_status) = parts.limit_status {
            response.extensions_mut().insert(limit_status);
        }
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
        if let Some(challenge) = parts.code.challenge() {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static(challenge));
        }
        if let Some(wait) = parts.retry_after {
            headers.insert(RETRY_AFTER, HeaderValue::from(whole_seconds(wait)));
        }
        if let Some(allow) = parts.allow {
            headers.insert(ALLOW, allow);
        }
        if parts.closes {
            headers.insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

impl From<Code> for Error {
    fn from(code: Code) -> Self {
        Self::new(code, code.message())
    }
}

/// Removes the middle of a long text. The violated rule stands before or after the repeated value.
pub fn shorten<'a>(text: impl Into<Cow<'a, str>>) -> Cow<'a, str> {
    let text = text.into();
    if text.len() <= MAX_TEXT_BYTES {
        return text;
    }
    let head = text.floor_char_boundary(MAX_TEXT_BYTES / 2);
    let tail = text.ceil_char_boundary(text.len() - MAX_TEXT_BYTES / 4);
    format!("{}…{}", &text[..head], &text[tail..]).into()
}

fn whole_seconds(wait: Duration) -> u64 {
    let seconds = wait.as_secs() + u64::from(wait.subsec_nanos() > 0);
    seconds.max(1)
}

#[derive(Serialize)]
struct Envelope<'a> {
    success: bool,
    error: Body<'a>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Body<'a> {
    code: &'static str,
    message: &'a str,
    #[serde(skip_serializing_if = "<[Detail]>::is_empty")]
    details: &'a [Detail],
    #[serde(skip_serializing_if = "Option::is_none")]
    retry_after: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    challenge: Option<serde_json::Value>,
}

#[cfg(test)]
mod tests;
