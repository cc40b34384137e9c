//! Errors of SCIM as errors of requests.

use janua_actors::error::{Detail, Problem, RequestError};
use janua_scim::error::{ScimError, TOO_MANY};
use janua_state::frame::command::Rejection;

/// True if an error concerns the size of a whole request, and not one of its operations.
pub(super) fn is_bound(error: &RequestError) -> bool {
    let RequestError::Rejected(rejection, details) = error else { return false };
    *rejection == Rejection::TooManyChanges
        || details.iter().any(|detail| detail.problem == Problem::Protocol(TOO_MANY))
}

/// Creates an error with its SCIM type.
pub fn scim_error(
    scim_type: &'static str,
    field: impl Into<String>,
    message: impl Into<String>,
) -> RequestError {
    let detail = Detail::new(field, message).of_kind(Problem::Protocol(scim_type));
    RequestError::Rejected(Rejection::InvalidInput, vec![detail])
}

/// Converts an error of the syntax or of the budget.
pub fn request_error(error: ScimError) -> RequestError {
    match error {
        ScimError::Invalid { scim_type, field, message } => scim_error(scim_type, field, message),
        ScimError::Stopped => RequestError::unavailable(error.to_string()),
    }
}
