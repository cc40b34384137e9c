//! Field types of requests and forms. Each type validates and describes itself.
//!
//! ```ignore
//! #[derive(Deserialize, Validate, ToSchema)]
//! pub struct ForgotPasswordRequest {
//!     #[garde(dive)]
//!     email: Email,
//! }
//!
//! let address: EmailAddress = body.email.value()?;
//! ```
//!
//! A field type is a [`Field`] with a [`Rule`]. A rule checks only the syntax. The actors decide if a
//! well-formed value is acceptable.
//!
//! Decision: an invalid value does not fail the deserialization. The field keeps the violation, so that
//! one response lists all invalid fields.
//!
//! Invariant: the schema of a rule accepts every value that the rule accepts, and may accept more. Otherwise
//! a client that validates against the OpenAPI document would refuse to send valid requests.

mod claims;
mod contact;
mod data;
mod features;
mod field;
mod ids;
mod names;
mod network;
mod permissions;
pub mod pkce;
mod rule;
mod secrets;

pub use self::claims::{ClaimFailure, CustomClaim};
pub use self::contact::{Email, Locale, Phone, Username, email_or_username};
pub use self::data::{Binary, Confirmation, Image, Metadata, OptionalBinary, Time};
pub use self::features::Features;
pub(crate) use self::field::SCHEMA_PREFIX;
pub use self::field::{Field, FieldValue, check};
pub use self::ids::{ExternalId, ExternalUserId, TenantId, UserId};
pub use self::names::{Name, RequiredName, Slug, is_provider_name};
pub use self::network::{Domain, Domains, IpRange, IpRanges, PictureUrl};
pub use self::permissions::{
    MAX_PERMISSIONS, NonEmptyPermissions, Permissions, Role, SinglePermission, SystemRoles,
    TenantRoleKey,
};
pub use self::rule::{Rule, Violation, not_empty, string_or_integer};
pub use self::secrets::{OneTimeCode, Password, SigningSecret, Token};
pub use crate::request::input::string;
