//! Forwarding: any node serves any client. The node that receives a request runs the pipeline. If
//! another node leads the required shard, the whole request is forwarded to that node. It runs the
//! same pipeline and returns the response.
//!
//! A node with a replica answers reads itself (`replica`).
//!
//! Decision: an endpoint does not declare its shard, because the tenant is often known only after
//! authentication. The runtime returns an error if another node leads the tenant, and the whole request then
//! runs again there. After its first effect, a request stays on its node, or it would take effect twice
//! (`steps::once`). That node keeps the response for a short time, in case a connection loses it (`kept`).
//!
//! Decision: a forwarded request is never forwarded again, so nodes that disagree about the leader cannot
//! pass it in a circle. A node that does not lead the shard says so in its reply, and the first node retries
//! at the leader until the client's deadline.
//!
//! Decision: the tenant's leader counts a request in the rate limit, and the result travels with the request
//! if it is forwarded again. With a counter on each node, a client could multiply its limit by using all
//! nodes. A request that fails before any tenant is known counts on the node that rejects it.

mod codec;
mod kept;
mod loss;
mod replica;
mod worker;

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use janua_actors::error::NotLeader;
use janua_actors::gateway::{CallError, CallReply, Gateway};
use janua_actors::request::context::Operation;
use janua_actors::routing::Leader;
use janua_base::ids::ShardId;
use janua_base::payer::Party;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use crate::app::App;
use crate::endpoint::Endpoint;
use crate::error::{Error, RetryReason};
use crate::limits::key::Network;
use crate::pipeline;
use crate::request::body::{OutgoingBody, RequestBody, Stream};
use crate::response::output::Response;
use crate::steps::body::peek;
use crate::steps::finish::{self, Target};
use crate::steps::{Answer, Incoming, Progress, cors};
use crate::streams::event_stream;

pub(crate) use worker::ForwardedRequestHandler;

use codec::Reply;
use loss::SimulatedLoss;

/// Maximum time for a response from the former leader after a new leader was elected.
const GRACE: Duration = Duration::from_millis(100);

/// Round trips that extend this time: one for the response, and two for a lost packet.
const GRACE_ROUND_TRIPS: u32 = 3;

/// Period in which an idempotent request is retried. It is shorter than the ten seconds in which a
/// used refresh token still returns its successor. A retry therefore never looks like token theft.
const REPEATS_FOR: Duration = Duration::from_secs(8);

/// Period in which a request that runs once may start again. The log remembers its writes for a minute.
const RESTARTS_FOR: Duration = Duration::from_secs(45);

/// Time that is reserved to return the response.
const RETURN: Duration = Duration::from_millis(20);

/// First and longest pause between attempts.
const PAUSES: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(50));

/// Reason why an attempt has ended without a response.
enum AttemptError {
    /// Another attempt may succeed.
    Retry(Retry),
    /// The request fails with this error.
    Failed(Error),
}

impl From<Error> for AttemptError {
    fn from(error: Error) -> Self {
        Self::Failed(error)
    }
}

/// Input of the next attempt.
struct Retry {
    reason: RetryReason,
    /// Id of the leader, as reported by the node that received the attempt.
    hint: Option<u64>,
}

impl Retry {
    fn local(reason: RetryReason) -> Self {
        Self { reason, hint: None }
    }
}

/// A request that is forwarded to the leader of the required shard.
pub(crate) struct LeaderForwarder<'b, 'a, B> {
    app: &'a App,
    request: &'a Incoming<'a>,
    body: &'b mut RequestBody<B>,
    progress: Progress,
    /// The endpoint and the tenant that the last attempt on this node has found.
    target: Target<'a>,
    started: Instant,
    deadline: Instant,
    search: Search,
    loss: SimulatedLoss,
}

/// State of the search for the leader of a shard.
#[derive(Default)]
struct Search {
    shard: Option<ShardId>,
    /// Nodes that were tried in this round and do not lead.
    contacted: BTreeSet<u64>,
}

impl Search {
    /// Starts a new search if the shard has changed.
    fn set_shard(&mut self, shard: ShardId) {
        if self.shard != Some(shard) {
            *self = Self { shard: Some(shard), contacted: BTreeSet::new() };
        }
    }

    /// Records an attempt at a node. Starts a new round if the node was already tried.
    fn record_attempt(&mut self, peer: u64) {
        if !self.contacted.insert(peer) {
            self.contacted = BTreeSet::from([peer]);
        }
    }
}

impl<'b, 'a, B: Stream> LeaderForwarder<'b, 'a, B> {
    /// Creates the forwarder of a request. `times` reaches from its arrival to the client's deadline.
    pub fn new(
        request: &'a Incoming<'a>,
        body: &'b mut RequestBody<B>,
        progress: Progress,
        target: Target<'a>,
        times: Range<Instant>,
    ) -> Self {
        let Range { start: started, end: deadline } = times;
        let (search, loss) = Default::default();
        Self { app: request.app, request, body, progress, target, started, deadline, search, loss }
    }

    /// Forwards the request to the leader of the required shard, until a node responds or the
    /// deadline passes. This node's replica has the first attempt.
    pub async fn run(mut self, mut reason: RetryReason) -> (Response, Target<'a>) {
        if let RetryReason::NotLeader(wanted) = &mut reason
            && let Ok(Some(response)) =
                timeout_at(self.deadline, self.answer_from_replica(wanted)).await
        {
            return (response, self.target);
        }
        let mut retry = Retry::local(reason);
        let mut pause = Duration::ZERO;
        let answered = loop {
            if let RetryReason::OutcomeUnknown(_) = retry.reason {
                if self.idempotent() {
                    self.deadline = self.deadline.min(self.started + REPEATS_FOR);
                }
                self.progress.start_next_attempt();
            }
            let outcome_unknown = self.progress.attempt > 0;
            if outcome_unknown && self.runs_once() {
                self.deadline = self.deadline.min(self.started + RESTARTS_FOR);
            }
            // A node without peers stores nothing by which a second attempt could find the first.
            if outcome_unknown && self.runs_once() && self.request.head.operation.is_none() {
                break Err(Error::outcome_unknown());
            }
            // Attempts with the same number could not end each other.
            if self.progress.attempt == u8::MAX {
                break Err(Error::outcome_unknown());
            }
            if !self.body.is_whole() {
                break Err(Error::outcome_unknown());
            }
            match self.retry(&retry, pause).await {
                Ok(response) => break Ok(response),
                Err(AttemptError::Retry(next)) => retry = next,
                Err(_) if outcome_unknown && (self.runs_once() || self.idempotent()) => {
                    break Err(Error::outcome_unknown());
                }
                Err(AttemptError::Failed(error)) => break Err(error),
            }
            metrics::counter!("janua_forwarding_retries_total").increment(1);
            pause = (pause * 2).clamp(PAUSES.0, PAUSES.1);
        };
        let response = answered.unwrap_or_else(|error| {
            let mut response = self.error_response(error);
            finish::add_headers(self.request, &self.progress, &mut response);
            response
        });
        (response, self.target)
    }

    /// Returns the response for an error that no attempt has formatted.
    fn error_response(&self, error: Error) -> Response {
        let head = &self.request.head;
        let mut response =
            self.app.protocols.error_response(self.app, self.target.endpoint, head, error);
        cors::add_replica_headers(self.app, head, response.headers_mut());
        response
    }

    /// Makes another attempt on this node.
    async fn attempt(&mut self) -> Result<Answer, RetryReason> {
        let attempt =
            pipeline::attempt(self.request, self.body, &mut self.progress, self.deadline).await;
        self.target = attempt.target;
        attempt.result
    }

    /// Makes another attempt at the current leader.
    async fn retry(&mut self, retry: &Retry, pause: Duration) -> Result<Response, AttemptError> {
        let shard = match retry.reason {
            RetryReason::NotLeader(not_leader) => {
                self.progress.add_credentials(not_leader.credentials);
                not_leader.shard
            }
            RetryReason::OutcomeUnknown(shard) => shard,
        };
        let next_try = Instant::now() + pause;
        if next_try >= self.deadline {
            return Err(leaderless().into());
        }
        // A timer waits for its next tick even without a pause, which would delay each forwarded request.
        if !pause.is_zero() {
            sleep_until(next_try).await;
        }
        let runtime = self.app.runtime()?;
        self.search.set_shard(shard);
        let leader = runtime.node().find_leader(shard, &self.search.contacted, retry.hint);
        let leader = timeout_at(self.deadline, leader).await.map_err(|_| leaderless())?;
        match leader.map_err(Error::from)? {
            Leader::Local => match self.attempt().await {
                Ok(answer) => Ok(answer.response),
                Err(reason) => Err(AttemptError::Retry(Retry::local(reason))),
            },
            Leader::Remote { node, term } => self.send(node, term, shard).await,
        }
    }

    /// Sends the request to another node.
    async fn send(
        &mut self,
        peer: u64,
        term: u64,
        shard: ShardId,
    ) -> Result<Response, AttemptError> {
        self.search.record_attempt(peer);
        let runtime = self.app.runtime()?;
        let Some(gateway) = runtime.gateway() else { return Err(leaderless().into()) };
        let has_replica = runtime.has_replica(shard);
        let endpoint = self.target.endpoint;
        let body = match endpoint {
            Some(endpoint) => peek(self.request, endpoint, self.body).await,
            None => Ok(Bytes::new()),
        };
        let fault = body.as_ref().err().copied();
        let reply_id = gateway.operation().filter(|_| self.runs_once());
        let head = codec::request(&self.request.head, &self.progress, has_replica, reply_id, fault);
        let body = body.unwrap_or_default();
        let deadline = self.deadline;
        let left = deadline.saturating_duration_since(Instant::now()).saturating_sub(RETURN);
        tracing::debug!(
            request_id = self.request.head.request_id.to_str().unwrap_or_default(),
            %shard,
            node = gateway.name_of(peer),
            "a request goes to another node"
        );
        let lines = endpoint.is_some_and(|it| it.takes_lines) && !self.body.is_empty();
        let settings = &self.app.settings;
        // Only the leader verifies the credentials.
        let sender = Party::Network(Network::of(self.request.head.client));
        let replied = tokio::select! {
            biased;
            replied = janua_actors::request::payer::scope(sender, None, async {
                if lines {
                    let mut body = OutgoingBody(self.body, settings);
                    gateway.forward_chunks(peer, head, &mut body, left).await
                } else {
                    let replied = gateway.forward(peer, head, body, left).await;
                    match (self.loss.apply(replied), reply_id) {
                        (Err(CallError::Unknown), Some(id)) => {
                            fetch_again(gateway, peer, id, deadline).await
                        }
                        (replied, _) => replied,
                    }
                }
            }) => replied,
            // A streamed body cannot be sent again, and the code that reads it writes to the new
            // leader.
            () = async {
                runtime.node().wait_for_new_leader(shard, peer, term).await;
                // A former leader finishes the request, as long as it lives.
                if reply_id.is_some() {
                    gateway.wait_until_down(peer).await;
                }
                // Without a connection no response can be on its way, and the wait would only prolong each failover.
                if gateway.reaches(peer) {
                    sleep(GRACE + gateway.round_trip(peer) * GRACE_ROUND_TRIPS).await;
                }
            }, if !lines => Err(CallError::Unknown),
            () = gateway.wait_for_silence(peer) => Err(CallError::Unknown),
        };
        let retry = |reason, hint| Err(AttemptError::Retry(Retry { reason, hint }));
        match replied.map(|reply| codec::reply(reply, self.app.limits.bucket_names())) {
            Ok(Some(Reply::Answer(mut response))) => {
                event_stream::relay(self.app, &mut response);
                Ok(response)
            }
            Ok(Some(Reply::NotLeader(reply))) => {
                self.progress.merge(reply.progress);
                retry(RetryReason::NotLeader(NotLeader::to(reply.shard)), reply.hint)
            }
            Ok(Some(Reply::OutcomeUnknown(shard))) => {
                retry(RetryReason::OutcomeUnknown(shard), None)
            }
            Ok(None) => {
                tracing::warn!(node = gateway.name_of(peer), "a node could not read a request");
                Err(leaderless().into())
            }
            Err(CallError::Busy) => {
                let message = "The server is busy; try again shortly";
                Err(Error::unavailable(message, Duration::from_secs(1)).into())
            }
            Err(CallError::Unreachable) => {
                retry(RetryReason::NotLeader(NotLeader::to(shard)), None)
            }
            Err(CallError::Unknown) | Ok(Some(Reply::NotKept)) => {
                retry(RetryReason::OutcomeUnknown(shard), None)
            }
        }
    }

    fn idempotent(&self) -> bool {
        self.target.endpoint.is_some_and(|endpoint| endpoint.idempotent)
    }

    fn runs_once(&self) -> bool {
        self.target.endpoint.is_some_and(Endpoint::runs_once)
    }
}

/// Fetches the reply that a broken connection has lost. Any failure leaves the outcome of the request unknown.
async fn fetch_again(
    gateway: &Gateway,
    peer: u64,
    reply_id: Operation,
    deadline: Instant,
) -> Result<CallReply, CallError> {
    loop {
        sleep(PAUSES.1).await;
        let is_linked = timeout_at(deadline, gateway.wait_for_link(peer)).await == Ok(true);
        let left = deadline.saturating_duration_since(Instant::now());
        if !is_linked || left.is_zero() {
            return Err(CallError::Unknown);
        }
        if let Ok(reply) = gateway.forward(peer, codec::fetch(reply_id), Bytes::new(), left).await {
            return Ok(reply);
        }
    }
}

fn leaderless() -> Error {
    let message = "Temporarily unavailable; try again";
    Error::unavailable(message, Duration::from_secs(1))
}
