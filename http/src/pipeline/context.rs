//! State of a request in the pipeline.

use std::sync::{Arc, OnceLock};

use http::Version;
use janua_actors::error::VerifiedCredentials;
use janua_actors::tenant::TenantRef;
use janua_state::cluster::hosts::TenantHost;

use crate::checks::CheckKey;
use crate::endpoint::Endpoint;
use crate::error::{Code, Error};
use crate::forwarding;
use crate::limits::{RateLimitStatus, RateLimitSubject};
use crate::response::output::Response;

/// State of one request, kept across forwarding attempts.
#[derive(Default)]
pub(crate) struct RequestContext<'a> {
    /// HTTP version of the request; `None` for a forwarded request.
    pub version: Option<Version>,
    /// The tenant of the host; `None` for a forwarded request too.
    pub host: Option<Arc<TenantHost>>,
    /// The error for a request that this host or listener does not serve.
    pub misdirected: Option<Code>,
    pub endpoint: Option<&'a Endpoint>,
    /// Status of the rate limit after the request was counted. The inner `None` means that the
    /// limit is off.
    pub counted: Option<Option<RateLimitStatus>>,
    /// Key of a token check in the cache.
    pub check_key: Option<CheckKey>,
    /// The party that pays for a successful token check.
    pub subject: Option<RateLimitSubject>,
    /// The error of the rate limit, if a revocation continues beyond it.
    pub exceeded: Option<Error>,
    /// Verified credentials, which other nodes need not verify again.
    pub credentials: VerifiedCredentials,
    /// True if the request has reached its handler, on this or another node.
    pub admitted: bool,
    /// True if the request has reached its handler in this attempt.
    pub handled: bool,
    /// True if this node has a replica of the shard to whose leader it forwards the request.
    pub has_replica: bool,
    /// True while a replica runs the request only to find the party that pays.
    pub is_trial: bool,
    pub tenant: Option<TenantRef>,
    /// See `Call::named`.
    pub named: Arc<OnceLock<Option<TenantRef>>>,
}

impl RequestContext<'_> {
    /// Restores the state that the sending node has included in a forwarded request.
    pub fn of_forwarded(request: &forwarding::Request) -> Self {
        Self {
            counted: request.counted,
            credentials: request.credentials,
            admitted: request.admitted,
            ..Self::default()
        }
    }

    /// Adds the results of a node that does not lead the required shard.
    pub fn merge_reply(&mut self, reply: &forwarding::NotLeaderReply) {
        self.add_credentials(reply.not_leader.credentials);
        self.counted = self.counted.or(reply.counted);
        self.admitted |= reply.admitted;
    }

    /// Applies the rate limit to a revocation that has exceeded it and has failed.
    pub fn limit_failed_revocation(
        &mut self,
        result: Result<Response, Error>,
    ) -> Result<Response, Error> {
        match (result, self.exceeded.take()) {
            (Err(error), Some(_)) if error.retry_reason().is_some() => {
                // The next attempt counts again, and finds its own result.
                self.counted = None;
                Err(error)
            }
            (Err(error), Some(exceeded)) if error.code().status().is_client_error() => {
                Err(exceeded)
            }
            (result, _) => result,
        }
    }

    /// The tenant for which this node has processed the request.
    pub fn served_tenant(&self) -> Option<&TenantRef> {
        self.named.get().map_or(self.tenant.as_ref(), Option::as_ref)
    }

    /// True if the endpoint reads a body of lines as a stream.
    pub fn takes_lines(&self) -> bool {
        self.endpoint.is_some_and(|endpoint| endpoint.takes_lines)
    }

    /// Adds credentials that another step has verified.
    pub fn add_credentials(&mut self, credentials: VerifiedCredentials) {
        self.credentials.token = credentials.token.or(self.credentials.token);
        self.credentials.operator |= credentials.operator;
    }
}
