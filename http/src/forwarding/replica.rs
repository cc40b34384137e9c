//! Requests that change nothing, which this node's replica serves instead of the leader. The replica identifies the caller,
//! has the leader count the request, waits for the leader's commit position, and runs the usual pipeline.
//!
//! Invariant: a replica returns only a success, a redirect, or the leader's verdict that a rate limit is
//! exhausted. It forwards every other request, with its count if it has one. Only the leader can commit an
//! expiry, so a session that a replica rejected could otherwise be accepted again later.

use std::pin::pin;

use http::HeaderValue;
use janua_actors::error::NotLeader;
use janua_actors::replica_reads::{ReadIndex, ReplicaRead};
use janua_base::ids::TenantNumber;

use super::LeaderForwarder;
use crate::endpoint::Endpoint;
use crate::error::RetryReason;
use crate::limits::remote::{self, Verdict};
use crate::limits::visitors::CountedFor;
use crate::limits::{Limit, RateLimitSubject};
use crate::request::body::Stream;
use crate::response::output::Response;
use crate::response::response_headers;
use crate::steps::body::peek;
use crate::steps::{Answer, Count, access, cache, count, identify, route};

/// The limit in which a request counts, and its subject.
type Charge = (Limit, RateLimitSubject);

impl<B: Stream> LeaderForwarder<'_, '_, B> {
    /// Answers the request from a replica. Returns `None` if it has to be forwarded to the shard in `wanted`.
    pub(super) async fn answer_from_replica(&mut self, wanted: &mut NotLeader) -> Option<Response> {
        let endpoint = self.target.endpoint.filter(|_| self.progress.attempt == 0)?;
        let is_read = endpoint.reads_at_replica()?;
        let body = peek(self.request, endpoint, self.body).await.ok()?;
        if !is_read(&self.request.head.headers, &body) {
            return None;
        }
        // A request starts at the default tenant, unless its headers name one. Its URL may then name another.
        let first = wanted.shard;
        match self.answer_in_shard(endpoint, wanted).await {
            None if wanted.shard != first => self.answer_in_shard(endpoint, wanted).await,
            response => response,
        }
    }

    async fn answer_in_shard(
        &mut self,
        endpoint: &Endpoint,
        wanted: &mut NotLeader,
    ) -> Option<Response> {
        self.progress.add_credentials(wanted.credentials);
        let mut read = self.app.runtime().ok()?.start_replica_read(wanted.shard)?;
        let (index, verdict) = self.count_and_catch_up(endpoint, &mut read).await?;
        let mut response = match verdict {
            Some(Verdict { status, rejection: Some(error) }) => {
                let mut response = self.error_response(error);
                response_headers::rate_limit(response.headers_mut(), status);
                response
            }
            _ => match self.accept(&read).await? {
                Ok(answer) => answer.response,
                Err(other) => {
                    *wanted = other;
                    return None;
                }
            },
        };
        read.finish().await?;
        let leader = HeaderValue::from_maybe_shared(index.leader).ok()?;
        response.headers_mut().insert(response_headers::NODE, leader);
        self.target.tenant.iter().for_each(|tenant| tenant.count_request());
        Some(response)
    }

    /// Has the leader count the request, unless it was counted before, and waits for the commit position.
    async fn count_and_catch_up(
        &mut self,
        endpoint: &Endpoint,
        read: &mut ReplicaRead<'_>,
    ) -> Option<(ReadIndex, Option<Verdict>)> {
        if self.progress.count != Count::Pending {
            let index = read.request_index(None).await?;
            read.catch_up(&index).await?;
            return Some((index, None));
        }
        // The limit depends on the caller, so records that may be stale select it.
        let charge @ (limit, subject) = self.charge(endpoint, read).await?;
        let count = (TenantNumber(subject.tenant), remote::encode_count(limit, &subject)?);
        let index = read.request_index(Some(count)).await?;
        let verdict = self.app.limits.decode_verdict(index.verdict.as_ref()?)?;
        // A rejected request has used nothing of its limit. If it is forwarded, the leader decides again.
        let is_rejected = verdict.rejection.is_some();
        if !is_rejected {
            self.progress.count = Count::after(verdict.status);
        } else if endpoint.limit.is_of_revocation() {
            return None;
        }

        let was_behind = read.is_behind(&index);
        read.catch_up(&index).await?;
        if (was_behind || is_rejected) && self.charge(endpoint, read).await? != charge {
            // The API key has a new rate, whose counter lacks this request.
            self.progress.count = Count::Pending;
            return None;
        }
        Some((index, Some(verdict)))
    }

    /// Returns the limit of the request, if the caller has access and the leader of this shard keeps the counter.
    async fn charge(&mut self, endpoint: &Endpoint, read: &ReplicaRead<'_>) -> Option<Charge> {
        let app = self.app;
        let route = route::find(self.request).ok()?;
        let key = cache::key_of(&route, self.body).await;
        let charge = match read.scope(async { cache::payer_of(app, key?) }).await {
            Some(subject) => (endpoint.limit, subject),
            // Both are boxed to keep the future small for cached checks.
            None if endpoint.counted_for == CountedFor::InResponse => {
                (endpoint.limit, Box::pin(self.subject_in_response(read)).await?)
            }
            None => {
                let Self { body, progress, .. } = self;
                let select = Box::pin(async {
                    let identified = identify::caller(route, body, progress).await;
                    access::check_level(endpoint, identified.caller.as_ref().ok()?).ok()?;
                    count::limit_of(&identified, body, progress).await.ok()?
                });
                read.scope(select).await?
            }
        };
        let shard = app.runtime().ok()?.shard_of(TenantNumber(charge.1.tenant));
        (shard == read.shard() && !read.needs_leader()).then_some(charge)
    }

    /// Runs the pipeline without a count, only to find the party that the handler names.
    async fn subject_in_response(&mut self, read: &ReplicaRead<'_>) -> Option<RateLimitSubject> {
        let progress = self.progress;
        self.progress.count = Count::Probe;
        let answer = self.accept(read).await;
        self.progress = progress;
        answer?.ok()?.payer
    }

    /// Runs the pipeline on the replica. Returns the answer unless it is an error, or the other shard that the request needs.
    async fn accept(&mut self, read: &ReplicaRead<'_>) -> Option<Result<Answer, NotLeader>> {
        let was_admitted = self.progress.is_admitted;
        let result = read.scope(pin!(self.attempt())).await;
        match result {
            _ if read.needs_leader() => {}
            Ok(answer) if answer.response.status().as_u16() < 400 => {
                self.progress.is_admitted = was_admitted;
                return Some(Ok(answer));
            }
            Err(RetryReason::NotLeader(other)) if other.shard != read.shard() => {
                return Some(Err(other));
            }
            _ => {}
        }
        // The handler has changed nothing, so the leader may treat the request as new.
        self.progress.is_admitted = was_admitted;
        None
    }
}
