//! Errors that SCIM defines (RFC 7644 §3.12).

use janua_storage::command::Rejection;

use crate::error::{Detail, Problem, RequestError};

/// The filter cannot be parsed, or compares an attribute in a way that its type does not allow.
pub const INVALID_FILTER: &str = "invalidFilter";
/// The request does not have the form of its message.
pub const INVALID_SYNTAX: &str = "invalidSyntax";
/// The path of a PATCH operation cannot be parsed.
pub const INVALID_PATH: &str = "invalidPath";
/// A PATCH operation selects no value.
pub const NO_TARGET: &str = "noTarget";
/// A value is missing or does not fit its attribute.
pub const INVALID_VALUE: &str = "invalidValue";
/// The request exceeds a bound of its work.
pub const TOO_MANY: &str = "tooMany";
/// Another resource has the value.
pub const UNIQUENESS: &str = "uniqueness";
/// The attribute cannot be changed or removed.
pub const MUTABILITY: &str = "mutability";

/// True if an error concerns the size of a whole request, and not one of its operations.
pub fn is_bound(error: &RequestError) -> bool {
    let RequestError::Rejected(rejection, details) = error else { return false };
    *rejection == Rejection::TooManyChanges
        || details.iter().any(|detail| detail.problem == Problem::Scim(TOO_MANY))
}

/// Creates an error with its SCIM type.
pub fn scim_error(
    scim_type: &'static str,
    field: impl Into<String>,
    message: impl Into<String>,
) -> RequestError {
    let detail = Detail::new(field, message).of_kind(Problem::Scim(scim_type));
    RequestError::Rejected(Rejection::InvalidInput, vec![detail])
}
