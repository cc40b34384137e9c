//! Errors of logins at upstream providers.

use crate::fair::PoolError;
use crate::outbound::OutboundError;

/// Failure of an operation at a provider.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum UpstreamError {
    /// The provider has not confirmed the login. Only the error of a connection has the reason.
    #[error("the provider has not confirmed the login")]
    LoginRejected(Option<String>),
    /// The provider is unreachable or misconfigured. The reason is for the operator.
    #[error("{0}")]
    Unavailable(String),
    /// The provider's rate limit withholds its metadata or keys. The logins of a stranger can exhaust that limit.
    #[error("{0}")]
    RateLimited(String),
    /// An error that the provider or its settings have caused. No input of a stranger leads to it.
    #[error("{0}")]
    Fault(Box<Self>),
    /// No slot for outgoing calls was free.
    #[error(transparent)]
    Pool(#[from] PoolError),
}

impl UpstreamError {
    /// Marks the error as a [`Self::Fault`].
    pub(super) fn into_fault(self) -> Self {
        Self::Fault(Box::new(self))
    }

    pub(super) fn unavailable(reason: impl Into<String>) -> Self {
        Self::Unavailable(reason.into())
    }
}

impl From<OutboundError> for UpstreamError {
    fn from(error: OutboundError) -> Self {
        Self::Unavailable(error.to_string())
    }
}
