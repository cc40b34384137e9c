//! Requests that this node's replica serves instead of the leader: those to endpoints that declare
//! `token_check`. The replica identifies the caller, has the leader count the request, waits
//! for the leader's commit position, and runs the usual pipeline.
//!
//! Invariant: a replica only accepts. It returns a success, or the leader's verdict that a rate
//! limit is exhausted. Every other request is forwarded, with its count if it has one.

use std::pin::pin;
use std::sync::Arc;

use http::HeaderValue;
use janua_actors::replica_reads::ReplicaRead;
use janua_base::ids::{ShardId, TenantNumber};

use super::LeaderForwarder;
use crate::app::App;
use crate::browser::cors;
use crate::checks;
use crate::endpoint::Endpoint;
use crate::error::Error;
use crate::limits::key::Network;
use crate::limits::visitors::CountedFor;
use crate::limits::{RateLimitSubject, remote};
use crate::pipeline::identification::identify;
use crate::pipeline::{self, access};
use crate::request::body::Stream;
use crate::response::output::Response;
use crate::response::response_headers;

impl<'a, B: Stream> LeaderForwarder<'_, 'a, B> {
    /// Answers the request from the replica of a shard. Returns `None` if it has to be forwarded.
    pub(super) async fn answer_from_replica(&mut self, shard: ShardId) -> Option<Response> {
        let app: &'a Arc<App> = self.app;
        let is_new = self.context.counted.is_none();
        let endpoint =
            self.context.endpoint.filter(|endpoint| endpoint.is_token_check && is_new)?;
        let mut read = app.runtime().ok()?.start_replica_read(shard)?;

        // The limit depends on the caller, so records that may be stale select it.
        let subject = self.rate_limit_subject(endpoint, &read).await?;
        let index = read.request_index(remote::encode_count(endpoint.limit, &subject)?).await?;
        let verdict = app.limits.decode_verdict(index.verdict.as_ref()?)?;
        let is_rejected = verdict.rejection.is_some();
        // A rejected request has used nothing of its limit. If it is forwarded, the leader decides again.
        self.context.counted = (!is_rejected).then_some(verdict.status);

        let was_behind = read.is_behind(&index);
        read.catch_up(&index).await?;
        if (was_behind || is_rejected) && self.rate_limit_subject(endpoint, &read).await? != subject
        {
            // The API key has a new rate, whose counter lacks this request.
            self.context.counted = None;
            return None;
        }
        let mut response = match verdict.rejection {
            None => self.accept(&read).await?,
            Some(error) => self.reject(endpoint, error),
        };
        read.finish().await?;

        let headers = response.headers_mut();
        headers.insert(response_headers::NODE, HeaderValue::from_maybe_shared(index.leader).ok()?);
        if is_rejected {
            response_headers::rate_limit(headers, verdict.status);
        }
        Some(response)
    }

    /// Returns the subject of the rate limits, if the caller has access and belongs to the shard.
    async fn rate_limit_subject(
        &mut self,
        endpoint: &Endpoint,
        read: &ReplicaRead<'_>,
    ) -> Option<RateLimitSubject> {
        let app = self.app;
        let key = self.context.check_key;
        if let Some(subject) = read.scope(async { checks::subject_of(app, key?) }).await {
            let shard = app.runtime().ok()?.shard_of(TenantNumber(subject.tenant));
            return (shard == read.shard()).then_some(subject);
        }
        if endpoint.counted_for == CountedFor::InResponse {
            // Boxed to keep the future small for session checks.
            return Box::pin(self.subject_in_response(read)).await;
        }
        let identifying =
            Box::pin(identify(self.app, endpoint, self.request, self.body, self.context));
        let (caller, client) = read.scope(identifying).await;
        let caller = caller.ok().filter(|caller| access::check(endpoint, caller).is_ok())?;
        let is_in_shard = caller.tenant.as_ref()?.shard().id() == read.shard();
        is_in_shard.then(|| caller.rate_limit_subject(endpoint.counted_for, Network::of(client)))
    }

    /// Runs the pipeline without a count, only to find the party that the handler names.
    async fn subject_in_response(&mut self, read: &ReplicaRead<'_>) -> Option<RateLimitSubject> {
        let counted = self.context.counted.replace(None);
        self.context.is_trial = true;
        let response = self.accept(read).await;
        self.context.is_trial = false;
        self.context.counted = counted;
        let is_in_shard = self.context.tenant.as_ref()?.shard().id() == read.shard();
        response.and(self.context.subject).filter(|_| is_in_shard)
    }

    /// Runs the pipeline on the replica, and returns the response if it is a success.
    async fn accept(&mut self, read: &ReplicaRead<'_>) -> Option<Response> {
        let was_admitted = self.context.admitted;
        let attempt = {
            let app = self.app;
            let request = self.request;
            let deadline = self.deadline;
            read.scope(pin!(pipeline::attempt(app, request, self.body, self.context, deadline)))
                .await
        };
        // The handler has changed nothing, so the leader may treat the request as new.
        self.context.admitted = was_admitted;
        attempt.ok().filter(|response| response.status().is_success())
    }

    /// Returns the response for an exhausted rate limit.
    fn reject(&self, endpoint: &Endpoint, error: Error) -> Response {
        let mut response =
            self.app.protocols.error_response(self.app, Some(endpoint), self.request, error);
        cors::add_replica_headers(self.app, self.request, response.headers_mut());
        response
    }
}
