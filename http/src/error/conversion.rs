//! Conversion of the actors' rejections into error responses.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_base::error::StorageError;
use janua_state::frame::command::Rejection;

use super::catalogue::own_message;
use super::{Code, Error, RetryReason};
use crate::response::response_headers::RateLimitStatus;

/// `Retry-After` of most temporary failures.
const ONE_SECOND: Duration = Duration::from_secs(1);

/// `Retry-After` while the outbox is full.
const ONE_MINUTE: Duration = Duration::from_secs(60);

impl From<Rejection> for Error {
    fn from(rejection: Rejection) -> Self {
        let code = Code::from(&rejection);
        let mut error = Self::new(code, own_message(&rejection).unwrap_or(code.message().into()));
        error.0.rejection = Some(rejection.clone());
        match rejection {
            Rejection::AccountLocked { retry_after } => error.after(retry_after),
            Rejection::LimitReached { retry_after, level } => {
                error.after(retry_after).counted(level.map(RateLimitStatus::from))
            }
            Rejection::HookFailed | Rejection::DecisionRequired(_) => error.after(ONE_SECOND),
            // Its limit counts characters, so it is not shortened again.
            Rejection::DeniedByHook(message) if !message.is_empty() => {
                error.0.message = message.into();
                error
            }
            Rejection::OutboxFull => error.after(ONE_MINUTE),
            _ if code == Code::ServiceUnavailable => {
                tracing::warn!(?rejection, "a request could not be served");
                error.after(ONE_SECOND)
            }
            _ => error,
        }
    }
}

impl Error {
    /// The message of a hook for the user, if the error is a denial with one.
    pub fn hook_message(&self) -> Option<&str> {
        match &self.0.rejection {
            Some(Rejection::DeniedByHook(message)) if !message.is_empty() => Some(message),
            _ => None,
        }
    }

    /// True if the error reports this rejection. Its code may belong to several.
    pub fn is(&self, rejection: &Rejection) -> bool {
        self.0.rejection.as_ref() == Some(rejection)
    }
}

impl From<StorageError> for Error {
    fn from(error: StorageError) -> Self {
        if matches!(error, StorageError::ReadLimit) {
            return Self::new(Code::PayloadTooLarge, "The request reads more than 48 MiB");
        }
        RequestError::from(error).into()
    }
}

impl From<RequestError> for Error {
    fn from(error: RequestError) -> Self {
        let unavailable = || Self::from(Code::ServiceUnavailable).after(ONE_SECOND);
        match error {
            RequestError::Rejected(rejection, details) => {
                Self::from(rejection).with_details(details)
            }
            RequestError::Overloaded { retry_after } => {
                Self::from(Code::ServiceUnavailable).after(retry_after)
            }
            RequestError::NotLeader(not_leader) => {
                unavailable().on(RetryReason::NotLeader(not_leader))
            }
            RequestError::OutcomeUnknown { shard, reason } => {
                tracing::debug!(%shard, reason, "the outcome of a write is unknown");
                unavailable().on(RetryReason::OutcomeUnknown(shard))
            }
            RequestError::QuorumLost(_) => {
                Self::unavailable("The cluster has lost its quorum; try again later", ONE_SECOND)
            }
            RequestError::Recovering(_) => {
                Self::unavailable("The cluster is being recovered; try again shortly", ONE_SECOND)
            }
            RequestError::TenantLost => Self::unavailable(
                "The data of this tenant was lost; the operator has to restore or delete it",
                ONE_MINUTE,
            ),
            RequestError::TooNew(problem) => {
                Self::unavailable(format!("Not available yet; {problem}"), ONE_MINUTE)
            }
            RequestError::Unavailable { reason } => {
                tracing::warn!(reason = &*super::shorten(reason), "a request could not be served");
                unavailable()
            }
        }
    }
}
