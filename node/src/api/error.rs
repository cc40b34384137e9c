//! The error of a typed call.

use std::fmt;
use std::time::Duration;

use http::StatusCode;
use janua_http::error::Code;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// The error of a call, as the REST API reports it.
///
/// Each call can fail with these codes. Its documentation names the others.
///
/// | code | cause |
/// |---|---|
/// | `validation_error` | A value is invalid; [`details`](Self::details) names it. |
/// | `resource_not_found`, `organization_not_found` | The tenant or an id is unknown. |
/// | `tenant_suspended` | The tenant is suspended. |
/// | `service_unavailable` | The cluster has no quorum, or the node has stopped. A change may still have taken effect. |
/// | `insufficient_permissions`, `rate_limit_exceeded` | A call [as a user](crate::Session::client) exceeds that user's rights or rate limit. |
///
/// With the feature `axum`, it is a response with the status and the JSON of the API.
///
/// ```
/// # async fn example(tenant: janua::api::Tenant) -> Result<(), janua::ApiError> {
/// use janua::api::NewOrganization;
///
/// match tenant.organizations().create(NewOrganization::named("Acme").slug("acme")).await {
///     Err(error) if error.code() == "slug_taken" => println!("Choose another slug"),
///     created => println!("Created {}", created?.id),
/// }
/// # Ok(()) }
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiError {
    status: StatusCode,
    body: Box<ErrorBody>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct ErrorBody {
    code: String,
    message: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    details: Vec<Detail>,
    #[serde(skip_serializing_if = "Option::is_none")]
    retry_after: Option<u64>,
}

/// An invalid value of a call.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Detail {
    /// Name of the field in the REST API, such as `email` or `permissions[2]`.
    pub field: String,
    /// The rule that the value must meet.
    pub message: String,
}

impl ApiError {
    pub(crate) fn new(status: StatusCode, code: &str, message: impl Into<String>) -> Self {
        let code = code.into();
        let message = message.into();
        let body = ErrorBody { code, message, details: Vec::new(), retry_after: None };
        Self { status, body: Box::new(body) }
    }

    pub(crate) fn of(code: Code, message: impl Into<String>) -> Self {
        Self::new(code.status(), code.as_str(), message)
    }

    /// Reads an error response. One of another protocol, such as SCIM, keeps its text as the message.
    pub(crate) fn parse(status: StatusCode, body: &[u8]) -> Self {
        #[derive(Deserialize)]
        struct Envelope {
            error: Box<ErrorBody>,
        }
        match serde_json::from_slice(body) {
            Ok(Envelope { error }) => Self { status, body: error },
            Err(_) => {
                let code = format!("http_{}", status.as_u16());
                Self::new(status, &code, String::from_utf8_lossy(body))
            }
        }
    }

    pub(crate) fn after(mut self, wait: Duration) -> Self {
        self.body.retry_after = Some(wait.as_secs());
        self
    }

    /// Returns the error response of the API.
    pub(crate) fn envelope(&self) -> Value {
        json!({ "success": false, "error": self.body })
    }

    /// Returns the code from the catalogue of errors, such as `email_already_exists`. Codes are stable, unlike messages.
    pub fn code(&self) -> &str {
        &self.body.code
    }

    /// Returns the HTTP status that belongs to the code.
    pub fn status(&self) -> StatusCode {
        self.status
    }

    /// Returns the explanation in English, without the details.
    pub fn message(&self) -> &str {
        &self.body.message
    }

    /// Returns the invalid values.
    pub fn details(&self) -> &[Detail] {
        &self.body.details
    }

    /// Returns the time to wait before the next attempt, if the error names one.
    pub fn retry_after(&self) -> Option<Duration> {
        self.body.retry_after.map(Duration::from_secs)
    }

    /// True if the same call may succeed later: the status is 429 or 503.
    pub fn is_transient(&self) -> bool {
        matches!(self.status, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE)
    }
}

impl fmt::Display for ApiError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.message())?;
        for (index, Detail { field, message }) in self.details().iter().enumerate() {
            write!(f, "{} {field} {message}", if index == 0 { ":" } else { ";" })?;
        }
        Ok(())
    }
}

impl std::error::Error for ApiError {}
