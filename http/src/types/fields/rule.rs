//! Rules of field types, and the parts that several rules share.

use std::fmt::Display;

use janua_actors::error::REQUIRED;
use serde::Serialize;
use serde::de::DeserializeOwned;
use utoipa::openapi::schema::{OneOfBuilder, Type};
use utoipa::openapi::{ObjectBuilder, Schema};

/// Syntax of a field type: its parser and its schema.
pub trait Rule: 'static {
    /// JSON type that a client sends.
    type Sent: Default + Serialize + DeserializeOwned;

    /// Type that a handler receives.
    type Value: Clone;

    /// Validates and converts a sent value.
    fn parse(sent: &Self::Sent) -> Result<Self::Value, Violation>;

    /// Returns a schema with an example. It accepts every value that `parse` accepts.
    fn schema() -> impl Into<Schema>;
}

/// Reason why a value is invalid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Violation {
    pub(super) error: garde::Error,
    /// Index of the invalid entry of a list.
    pub(super) entry: Option<usize>,
}

impl Violation {
    /// Creates a violation. The message follows the name of the field: "must be …".
    pub fn new(message: impl Display) -> Self {
        Self { error: garde::Error::new(message.to_string()), entry: None }
    }

    /// Creates the violation of an absent or empty field.
    pub fn missing() -> Self {
        Self::new(REQUIRED)
    }

    /// Attributes the violation to one entry of a list.
    pub fn at(self, entry: usize) -> Self {
        Self { entry: Some(entry), ..self }
    }
}

/// Rejects an empty text.
pub fn not_empty(text: &str) -> Result<(), Violation> {
    if text.is_empty() { Err(Violation::missing()) } else { Ok(()) }
}

/// Returns the schema of a string that a client may also send as a whole number. The description
/// of the string applies to both forms.
pub fn string_or_integer(string: ObjectBuilder) -> Schema {
    let integer = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0)).examples([1000]);
    let mut string = string.build();
    let either = OneOfBuilder::new().description(string.description.take());
    Schema::OneOf(either.item(string).item(integer).build())
}
