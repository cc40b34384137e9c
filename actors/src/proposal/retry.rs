//! Retry of a change that conflicts with concurrent ones.

use janua_state::frame::command::Rejection;

use crate::error::RequestError;

/// Maximum number of attempts of one change.
const MAX_ATTEMPTS: usize = 8;

/// Repeats `attempt` while it is rejected with [`Rejection::Stale`]. Each attempt must read the state again.
///
/// # Errors
/// `Unavailable` with `reason` if every attempt was stale.
pub async fn retry_if_stale<T, F: Future<Output = Result<T, RequestError>>>(
    reason: &str,
    attempt: impl Fn() -> F,
) -> Result<T, RequestError> {
    for _ in 0..MAX_ATTEMPTS {
        match attempt().await {
            Err(RequestError::Rejected(Rejection::Stale, _)) => {}
            result => return result,
        }
    }
    Err(RequestError::unavailable(reason))
}
