//! The steps of a request, in the order in which [`pipeline`](crate::pipeline) calls them:
//!
//! | step | returns | has established |
//! |---|---|---|
//! | `route` | `Route` | the endpoint, and that this host serves it |
//! | `identify` | `Identified` | the caller, or the reason why there is none |
//! | `count` | `Counted` | that the caller is valid, and that no rate limit refuses the request so far |
//! | `access` | `Authorized` | that the caller may use the endpoint |
//! | `body` | `Ready` | the input of the handler |
//! | `handler` | `Answer` | the response |
//! | `finish` | `Attempt` | the error's format, and the headers for limits and CORS |
//!
//! `cache` and `once` surround the steps from `identify` to `handler`.
//!
//! Invariant: each step takes the result of the one before it, and only `count` and `access` can create `Counted` and
//! `Authorized`. A handler's `Call` comes from `Authorized`, so the pipeline cannot run a handler without both checks.

pub mod access;
pub(crate) mod body;
pub(crate) mod cache;
pub(crate) mod cors;
pub(crate) mod count;
mod fetch_destination;
pub(crate) mod finish;
pub(crate) mod handler;
mod head_checks;
pub(crate) mod idempotency;
pub(crate) mod identify;
pub(crate) mod once;
mod progress;
pub(crate) mod route;

use std::sync::Arc;

use http::Version;
use janua_state::cluster::hosts::TenantHost;

pub(crate) use self::progress::{Count, Progress};
use crate::app::App;
use crate::hosts::Site;
use crate::limits::RateLimitSubject;
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// A request that this node has received, without its body. No step changes it.
pub(crate) struct Incoming<'a> {
    pub app: &'a Arc<App>,
    pub head: RequestHead,
    pub sender: Sender,
}

/// The party from which this node has received a request.
pub(crate) enum Sender {
    Client {
        version: Version,
        site: Site,
    },
    /// Another node, which has checked the version and the host.
    Node,
}

impl Incoming<'_> {
    /// Returns the tenant's host at which a client has sent the request.
    pub fn host(&self) -> Option<&Arc<TenantHost>> {
        match &self.sender {
            Sender::Client { site, .. } => site.host.as_ref(),
            Sender::Node => None,
        }
    }
}

/// A response of this node.
pub(crate) struct Answer {
    pub response: Response,
    /// The party that pays for a token check.
    pub payer: Option<RateLimitSubject>,
}

impl From<Response> for Answer {
    fn from(response: Response) -> Self {
        Self { response, payer: None }
    }
}
