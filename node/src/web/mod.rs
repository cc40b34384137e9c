//! Protection of an application's own routes. The responses are those of the middleware in the SDKs.

#[cfg(feature = "axum")]
mod extractors;
mod guard;
mod page;
mod rejection;
pub(crate) mod requests;
#[cfg(feature = "axum")]
mod routes;
mod visitor;

pub use self::guard::{Guard, Guarded};
pub use self::rejection::Rejection;
