//! The role of an identity provider: it reads the requests of applications, and writes responses.

mod metadata;
mod request;
mod response;

pub use metadata::{Application, metadata};
pub use request::{Login, MAX_REQUEST_BYTES, Purpose, Request};
pub use response::{Assertion, Attribute, NameIdFormat, Refusal, Response};

const MFA_CONTEXT: &str = "https://refeds.org/profile/mfa";
