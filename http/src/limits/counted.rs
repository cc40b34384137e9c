//! Rate limits of email addresses. The replicated state counts the mails; this module only reports
//! the limits.

use janua_state::frame::command::Rejection;
use janua_state::frame::level::{Bucket, Level};
use janua_state::frame::limits::Exhausted;

use super::RateLimitStatus;
use crate::error::Error;
use crate::request::input::Schemas;
use crate::response::output::{Output, Response};

/// A response to a request that was counted for an email address.
pub struct Counted<O, B = Bucket>(pub O, pub Option<Level<B>>);

impl<O: Output, B: Into<&'static str> + Send + 'static> Output for Counted<O, B> {
    fn respond(self) -> Result<Response, Error> {
        let Self(output, level) = self;
        let mut response = output.respond()?;
        if let Some(level) = level {
            response.extensions_mut().insert(RateLimitStatus::from(level));
        }
        Ok(response)
    }

    fn describe(schemas: &mut Schemas) -> (http::StatusCode, utoipa::openapi::Response) {
        O::describe(schemas)
    }
}

impl From<Exhausted<&'static str>> for Error {
    fn from(Exhausted { retry_after, level }: Exhausted<&'static str>) -> Self {
        Self::from(Rejection::LimitReached { retry_after, level: None }).counted(Some(level.into()))
    }
}

impl<B: Into<&'static str>> From<Level<B>> for RateLimitStatus {
    fn from(level: Level<B>) -> Self {
        let Level { bucket, limit, remaining, full_at } = level;
        Self { bucket: bucket.into(), limit, remaining, reset: full_at.unix_ms().div_ceil(1000) }
    }
}

/// Returns the limit with fewer remaining requests. If both are equal, returns the one that takes
/// longer to refill.
pub fn nearest(
    one: Option<RateLimitStatus>,
    other: Option<RateLimitStatus>,
) -> Option<RateLimitStatus> {
    let nearness = |limit_status: &RateLimitStatus| {
        (limit_status.remaining, std::cmp::Reverse(limit_status.reset))
    };
    [one, other].into_iter().flatten().min_by_key(nearness)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_with_fewer_remaining_requests_is_reported() {
        let limit_status =
            |bucket, remaining, reset| RateLimitStatus { bucket, limit: 10, remaining, reset };
        let auth = limit_status("auth", 9, 6);
        let reset = limit_status("password_reset", 2, 1200);
        assert_eq!(nearest(Some(auth), Some(reset)), Some(reset));
        let spent = limit_status("auth", 1, 60);
        assert_eq!(nearest(Some(spent), Some(reset)), Some(spent));
        let even = limit_status("auth", 2, 60);
        assert_eq!(nearest(Some(even), Some(reset)), Some(reset));
        assert_eq!(nearest(None, Some(reset)), Some(reset));
        assert_eq!(nearest(Some(auth), None), Some(auth));
    }
}
