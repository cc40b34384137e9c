//! Requests that this node's replica serves instead of the leader: those to endpoints that declare
//! `token_check`. The replica identifies the caller, has the leader count the request, waits
//! for the leader's commit position, and runs the usual pipeline.
//!
//! Invariant: a replica only accepts. It returns a success, or the leader's verdict that a rate
//! limit is exhausted. Every other request is forwarded, with its count if it has one.

use std::pin::pin;

use http::HeaderValue;
use janua_actors::replica_reads::ReplicaRead;
use janua_base::ids::{ShardId, TenantNumber};

use super::LeaderForwarder;
use crate::endpoint::Endpoint;
use crate::limits::key::Network;
use crate::limits::visitors::CountedFor;
use crate::limits::{RateLimitSubject, remote};
use crate::request::body::Stream;
use crate::response::output::Response;
use crate::response::response_headers;
use crate::steps::identify::{self, Identified};
use crate::steps::{Answer, Count, access, cache, route};

impl<B: Stream> LeaderForwarder<'_, '_, B> {
    /// Answers the request from the replica of a shard. Returns `None` if it has to be forwarded.
    pub(super) async fn answer_from_replica(&mut self, shard: ShardId) -> Option<Response> {
        let app = self.app;
        let is_new = self.progress.count == Count::Pending;
        let endpoint = self.target.endpoint.filter(|endpoint| endpoint.is_token_check && is_new)?;
        let mut read = app.runtime().ok()?.start_replica_read(shard)?;

        // The limit depends on the caller, so records that may be stale select it.
        let subject = self.rate_limit_subject(endpoint, &read).await?;
        let index = read.request_index(remote::encode_count(endpoint.limit, &subject)?).await?;
        let verdict = app.limits.decode_verdict(index.verdict.as_ref()?)?;
        let is_rejected = verdict.rejection.is_some();
        // A rejected request has used nothing of its limit. If it is forwarded, the leader decides again.
        if !is_rejected {
            self.progress.count = Count::after(verdict.status);
        }

        let was_behind = read.is_behind(&index);
        read.catch_up(&index).await?;
        if (was_behind || is_rejected) && self.rate_limit_subject(endpoint, &read).await? != subject
        {
            // The API key has a new rate, whose counter lacks this request.
            self.progress.count = Count::Pending;
            return None;
        }
        let mut response = match verdict.rejection {
            None => self.accept(&read).await?.response,
            Some(error) => self.error_response(error),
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
        let route = route::find(self.request).ok()?;
        let key = cache::key_of(&route, self.body).await;
        if let Some(subject) = read.scope(async { cache::payer_of(app, key?) }).await {
            let shard = app.runtime().ok()?.shard_of(TenantNumber(subject.tenant));
            return (shard == read.shard()).then_some(subject);
        }
        if endpoint.counted_for == CountedFor::InResponse {
            // Boxed to keep the future small for session checks.
            return Box::pin(self.subject_in_response(read)).await;
        }
        let identifying = Box::pin(identify::caller(route, self.body, &self.progress));
        let Identified { caller, client, .. } = read.scope(identifying).await;
        let caller = caller.ok().filter(|caller| access::check_level(endpoint, caller).is_ok())?;
        let is_in_shard = caller.tenant.as_ref()?.shard().id() == read.shard();
        is_in_shard.then(|| caller.rate_limit_subject(endpoint.counted_for, Network::of(client)))
    }

    /// Runs the pipeline without a count, only to find the party that the handler names.
    async fn subject_in_response(&mut self, read: &ReplicaRead<'_>) -> Option<RateLimitSubject> {
        let count = std::mem::replace(&mut self.progress.count, Count::Probe);
        let answer = self.accept(read).await;
        self.progress.count = count;
        let is_in_shard = self.target.tenant.as_ref()?.shard().id() == read.shard();
        answer?.payer.filter(|_| is_in_shard)
    }

    /// Runs the pipeline on the replica, and returns the answer if it is a success.
    async fn accept(&mut self, read: &ReplicaRead<'_>) -> Option<Answer> {
        let was_admitted = self.progress.is_admitted;
        let result = read.scope(pin!(self.attempt())).await;
        // The handler has changed nothing, so the leader may treat the request as new.
        self.progress.is_admitted = was_admitted;
        result.ok().filter(|answer| answer.response.status().is_success())
    }
}
