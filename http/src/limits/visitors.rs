//! Rate limits of the requests that an application sends for its visitors.
//!
//! Invariant: these requests do not count toward the limit of the application's secret key or IP address.
//! Otherwise one visitor could use up that limit, for example with forged tokens, and block the logins of all
//! others.

use super::RateLimitSubject;
use crate::error::Error;
use crate::request::input::Schemas;
use crate::response::output::{Output, Response};

/// The party for which an endpoint counts a request. Except for `OwnSession`, it applies to those with a secret key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CountedFor {
    /// The secret key; in the bucket `auth`, the IP address of its client.
    Server,
    /// The session of the access token, or of `refreshToken` or `accessToken` in the body.
    Session,
    /// Only the session, and not also its user. A thief with another session must not block the endpoint.
    OwnSession,
    /// The login whose `code` is in the body. The handler must reject an unknown code without a write.
    Login,
    /// Nobody, if the request reloads a cached document (`Cache-Control: no-cache`). Forged tokens cause such requests.
    NobodyOnReload,
    /// The party that the handler returns in [`Paid`], because only its result identifies the party. The handler runs
    /// before the count, so it only reads a few records. Its errors count for nobody. A handler that writes calls
    /// [`Limits::take_many`](super::Limits::take_many) first instead.
    InResponse,
}

/// A response, with the party for which its request counts.
pub struct Paid<O>(pub O, pub RateLimitSubject);

impl<O: Output> Output for Paid<O> {
    fn respond(self) -> Result<Response, Error> {
        let mut response = self.0.respond()?;
        response.extensions_mut().insert(self.1);
        Ok(response)
    }

    fn describe(schemas: &mut Schemas) -> (http::StatusCode, utoipa::openapi::Response) {
        O::describe(schemas)
    }
}
