//! Schemas of the two fields of a PKCE code challenge (RFC 7636). They depend on each other, so
//! [`janua_actors::request::pkce`] parses them together.

use utoipa::openapi::Object;
use utoipa::openapi::schema::{SchemaType, Type};

use super::string;

/// Returns the schema of a code challenge: a SHA-256 hash, base64url (RFC 7636 §4.2).
pub fn challenge() -> Object {
    string("E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM")
        .schema_type(nullable_string())
        .pattern(Some("^[A-Za-z0-9_-]{42}[AEIMQUYcgkosw048]$"))
        .description(Some("PKCE code challenge for the exchange of the code (RFC 7636)"))
        .build()
}

/// Returns the schema of the method of a code challenge.
pub fn challenge_method() -> Object {
    string("S256")
        .schema_type(nullable_string())
        .pattern(Some("^S256$"))
        .description(Some("`S256`; required with a challenge"))
        .build()
}

fn nullable_string() -> SchemaType {
    [Type::String, Type::Null].into_iter().collect()
}
