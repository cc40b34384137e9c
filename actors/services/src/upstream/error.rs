//! Errors of logins at upstream providers.

use crate::fair::PoolError;
use crate::outbound::OutboundError;

/// Failure of an operation at a provider.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UpstreamError {
    /// The provider has not confirmed the login. Only a test login receives the reason.
    #[error("the provider has not confirmed the login")]
    LoginRejected(Option<String>),
    /// The provider is unreachable or misconfigured. The reason is for the operator.
    #[error("{0}")]
    Unavailable(String),
    /// No slot for outgoing calls was free.
    #[error(transparent)]
    Pool(#[from] PoolError),
}

impl UpstreamError {
    pub(super) fn unavailable(reason: impl Into<String>) -> Self {
        Self::Unavailable(reason.into())
    }
}

impl From<OutboundError> for UpstreamError {
    fn from(error: OutboundError) -> Self {
        Self::Unavailable(error.to_string())
    }
}
