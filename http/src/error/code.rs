//! Row type of the error catalogue, and the functions that read it.

use http::StatusCode;
use janua_services::texts::Texts;

use super::Code;

/// Declaration of an error code: a row of the catalogue, or of an extension.
#[derive(Debug, PartialEq, Eq, Hash)]
pub struct Row {
    status: StatusCode,
    code: &'static str,
    message: &'static str,
    rejects_token: bool,
    sample: Option<Sample>,
    is_for_forms: bool,
    field: Option<&'static str>,
}

/// Example of an error part that only some codes have, for the OpenAPI document.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Sample {
    /// One entry of `details`: its field and message.
    Detail(&'static str, &'static str),
    /// `retryAfter`, seconds.
    RetryAfter(u64),
}

/// Creates a row with the columns that every code has.
pub const fn row(status: StatusCode, code: &'static str, message: &'static str) -> Row {
    Row {
        status,
        code,
        message,
        rejects_token: false,
        sample: None,
        is_for_forms: false,
        field: None,
    }
}

impl Row {
    /// Marks a 401 for a rejected token, as opposed to a missing one.
    pub const fn rejects_token(self) -> Self {
        Self { rejects_token: true, ..self }
    }

    /// Adds an example of the error part that only some codes have.
    pub const fn sample(self, sample: Sample) -> Self {
        Self { sample: Some(sample), ..self }
    }

    /// Lets forms show the error, perhaps beside a field. Other codes are shown on a separate page.
    ///
    /// The key of the text is `error.CODE`. Its placeholder `{brand}` is the product's name. `{number}` is the number
    /// of minutes until the next attempt is accepted.
    pub const fn form(self, field: Option<&'static str>) -> Self {
        Self { is_for_forms: true, field, ..self }
    }
}

/// Declares the codes. A row lists the rejections that have the code in parentheses.
macro_rules! catalogue {
    ($($(#[$doc:meta])* $code:ident($($rejection:ident),*) = $row:expr;)*) => {
        /// Error codes of the API.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum Code {
            $($(#[$doc])* $code,)*
            /// A code that an extension declares. The endpoints that list it register it.
            Extension(&'static Row),
        }

        impl Code {
            /// All codes of the core.
            pub const ALL: &[Self] = &[$(Self::$code,)*];

            pub(super) const fn row(self) -> &'static Row {
                match self {
                    $(Self::$code => const { &$row },)*
                    Self::Extension(row) => row,
                }
            }
        }

        impl From<&Rejection> for Code {
            fn from(rejection: &Rejection) -> Self {
                match rejection {
                    $($(Rejection::$rejection { .. } => Self::$code,)*)*
                }
            }
        }
    };
}

pub(super) use catalogue;

impl Code {
    /// Returns the code as in the error response.
    pub const fn as_str(self) -> &'static str {
        self.row().code
    }

    /// Returns the status of the response.
    pub const fn status(self) -> StatusCode {
        self.row().status
    }

    /// Returns the default message.
    pub const fn message(self) -> &'static str {
        self.row().message
    }

    /// Returns the example of the error part that only some codes have.
    pub const fn sample(self) -> Option<Sample> {
        self.row().sample
    }

    /// Returns the text for forms, if a form can show the error.
    pub fn form_text(self, texts: &Texts) -> Option<&str> {
        let text = || texts.get(&format!("error.{}", self.as_str())).unwrap_or(self.message());
        self.row().is_for_forms.then(text)
    }

    /// Returns the field of a form that the error concerns.
    pub const fn form_field(self) -> Option<&'static str> {
        self.row().field
    }

    /// Returns the `WWW-Authenticate` header of a 401 (RFC 6750 §3).
    pub(super) fn challenge(self) -> Option<&'static str> {
        match self.row() {
            Row { rejects_token: true, .. } => Some("Bearer error=\"invalid_token\""),
            Row { status: StatusCode::UNAUTHORIZED, .. } => Some("Bearer"),
            _ => None,
        }
    }
}
