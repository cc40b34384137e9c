//! Errors that SCIM defines (RFC 7644 §3.12).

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

/// Failure to parse, check or apply a part of a request.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ScimError {
    /// The request breaks a rule of SCIM.
    #[error("{field}: {message}")]
    Invalid {
        /// One of the constants of this module.
        scim_type: &'static str,
        /// Name of the attribute or parameter.
        field: String,
        /// The rule that the value must meet.
        message: String,
    },
    /// The budget has ended the work: it needs a thread, or its client has disconnected.
    #[error("the work of a request was stopped")]
    Stopped,
}

impl ScimError {
    /// Creates the error of a field that breaks a rule.
    pub fn new(
        scim_type: &'static str,
        field: impl Into<String>,
        message: impl Into<String>,
    ) -> Self {
        Self::Invalid { scim_type, field: field.into(), message: message.into() }
    }
}
