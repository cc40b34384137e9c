//! Errors of the start and the operation of a node.

use std::fmt;

use crate::api::ApiError;
use crate::config::Problem;

/// The reason why a node does not run, or why an operation has failed. Its text is one line for the operator, without secrets.
#[derive(Debug, Clone, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The configuration is invalid. The list has every invalid key.
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("; "))]
    Configuration(Vec<Problem>),
    /// This version of Janua is too old for its cluster.
    #[error("{0}")]
    TooOld(String),
    /// The data is from Janua 0.3.0 or 0.2.0. That version must open it once, and stop regularly, before it can migrate.
    #[error("{0}")]
    OlderData(String),
    /// An operation has failed, such as binding a port or opening the data directory.
    #[error("{0}")]
    Operation(String),
    /// The node has rejected a call.
    #[error(transparent)]
    Api(#[from] ApiError),
}

/// Creates the error of an operation.
pub(crate) fn failed(problem: impl fmt::Display) -> Error {
    Error::Operation(problem.to_string())
}
