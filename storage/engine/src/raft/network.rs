//! Network for openraft: one client for each shard and peer, all on the same links. Without links,
//! every peer is unreachable.

use std::collections::BTreeMap;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::stream::{self, FuturesOrdered};
use futures::{Stream, StreamExt};
use janua_base::ids::ShardId;
use openraft::alias::{SnapshotOf, VoteOf};
use openraft::async_runtime::Instant as _;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{BasicNode, OptionalSend, TokioInstant};

use super::Types;
use crate::lease;
use crate::link::wire::{Request, Response};
use crate::link::{Lane, Link, Peer, PeerError, snapshot};
use crate::payload::payload_of;
use crate::shard::Shard;
use crate::snapshot::SnapshotFile;

/// Limits of the append requests in flight to one peer: on a local network, and on any.
const PIPELINE: (usize, usize) = (16, 192);
/// Size of the entries in flight to one peer from which further requests wait.
const PIPELINE_BYTES: usize = 4 * 1024 * 1024;
/// Time for which entries wait for a connection before Raft gets an error.
///
/// Decision: Raft retries an error at once. Without this wait it would be busy with an unreachable
/// peer, while the reachable ones wait for their entries.
const AWAY: Duration = Duration::from_secs(1);
/// Pause between attempts to reach a peer.
const BACKOFF: Duration = Duration::from_millis(50);

/// Creates the clients of one shard.
pub struct Network {
    /// Shard to which the traffic belongs.
    shard: ShardId,
    /// Links that carry the traffic.
    link: Option<Arc<Link>>,
    shipments: BTreeMap<u64, Arc<Shipments>>,
}

impl Network {
    /// Creates the network of one Raft instance.
    pub fn new(shard: ShardId, link: Option<Arc<Link>>) -> Self {
        Self { shard, link, shipments: BTreeMap::new() }
    }
}

/// Counters of the requests that ship entries or a snapshot to one peer.
#[derive(Default)]
struct Shipments {
    started: AtomicU64,
    ended: AtomicU64,
}

/// Request with entries or a snapshot. It is in flight until this value is dropped.
struct Shipment(Arc<Shipments>);

impl Shipment {
    fn start(shipments: &Arc<Shipments>) -> Self {
        shipments.started.fetch_add(1, Ordering::SeqCst);
        Self(shipments.clone())
    }
}

impl Drop for Shipment {
    fn drop(&mut self) {
        self.0.ended.fetch_add(1, Ordering::SeqCst);
    }
}

/// Client for one peer.
pub struct PeerClient {
    shard: ShardId,
    node: u64,
    /// Connection for append requests.
    lane: Lane,
    way: Option<(Arc<Link>, Arc<Peer>)>,
    shipments: Arc<Shipments>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, _node: &BasicNode) -> PeerClient {
        let way = self.link.as_ref().map(|link| (link.clone(), link.peer(target)));
        let shipments = self.shipments.entry(target).or_default().clone();
        PeerClient { shard: self.shard, node: target, lane: Lane::Entries, way, shipments }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &BasicNode) -> PeerClient {
        PeerClient { lane: Lane::Heartbeats, ..self.new_client(target, node).await }
    }
}

type Failure = RPCError<Types>;

/// The result of an append request at the peer, if it has answered.
type AppendAnswer = Result<AppendResult<Types>, Failure>;

fn unreachable(problem: impl ToString) -> Failure {
    Unreachable::from_string(problem).into()
}

impl PeerClient {
    fn way(&self) -> Result<&(Arc<Link>, Arc<Peer>), Failure> {
        self.way.as_ref().ok_or_else(|| unreachable("this node has no links"))
    }

    fn shard(&self) -> Result<Arc<Shard>, Failure> {
        let (link, _) = self.way()?;
        link.shard(self.shard.0).ok_or_else(|| unreachable("the shard does not run"))
    }

    async fn call(&self, request: Request, deadline: Duration) -> Result<Response, Failure> {
        let (_, peer) = self.way()?;
        let answered = peer.send(Lane::Heartbeats, self.shard, request).map_err(unreachable)?;
        peer.answer(answered, deadline).await.map_err(unreachable)
    }

    async fn request_vote(
        &self,
        request: Request,
        option: &RPCOption,
    ) -> Result<VoteResponse<Types>, Failure> {
        match self.call(request, option.hard_ttl()).await? {
            Response::Vote(answer) => Ok(answer),
            _ => Err(unreachable("unexpected type of response")),
        }
    }
}

/// Answered append request.
struct AnsweredAppend {
    bytes: usize,
    answer: AppendAnswer,
}

/// Append requests in flight to one peer.
struct Pipeline<S> {
    peer: Arc<Peer>,
    lane: Lane,
    shard: Arc<Shard>,
    shipments: Arc<Shipments>,
    /// Requests to send; `None` at the end of the stream.
    input: Option<S>,
    sent: FuturesOrdered<BoxFuture<'static, AnsweredAppend>>,
    /// Size of the entries in flight.
    bytes: usize,
}

impl<S> Pipeline<S> {
    /// Checks whether another request may be sent. Each 2 ms of the round trip allow one more, so
    /// that a proposal does not wait for the answers to earlier ones.
    fn has_room(&self) -> bool {
        let limit = PIPELINE.0 + self.shard.round_trip().as_millis() as usize / 2;
        self.sent.len() < limit.min(PIPELINE.1) && self.bytes < PIPELINE_BYTES
    }

    fn send(&mut self, request: AppendEntriesRequest<Types>) {
        let payloads = request.entries.iter().filter_map(payload_of);
        let bytes: usize = payloads.map(|payload| payload.content.len()).sum();
        self.bytes += bytes;
        let answer =
            append(self.shard.clone(), &self.peer, self.lane, self.shipments.clone(), request);
        let answered = async move { AnsweredAppend { bytes, answer: answer.await } };
        self.sent.push_back(Box::pin(answered));
    }
}

/// Queues an append request at once, and returns the wait for its answer, which extends the lease.
///
/// Invariant: Raft receives the conflict of a heartbeat only if no shipment was in flight meanwhile. Heartbeats have
/// their own connection, so an emptied replica may have its entries again before the conflict arrives. Raft would
/// treat it as a second loss of entries. A conflict that still exists is reported by a later answer.
fn append(
    shard: Arc<Shard>,
    peer: &Peer,
    lane: Lane,
    shipments: Arc<Shipments>,
    request: AppendEntriesRequest<Types>,
) -> impl Future<Output = AppendAnswer> + use<> {
    let term = request.vote.leader_id.term;
    let node = peer.node();
    let sent = TokioInstant::now();
    let promise = lease::promise_for(shard.round_trip(), shard.liveness.idle_allowance());
    let promise_ms = u16::try_from(promise.as_millis()).unwrap_or(u16::MAX);
    let shipment = matches!(lane, Lane::Entries).then(|| Shipment::start(&shipments));
    let ended_before = shipments.ended.load(Ordering::SeqCst);
    let answered = peer.send(lane, shard.id(), Request::Append { request, promise_ms });
    async move {
        let answer = answered.map_err(unreachable)?.await;
        let answer = answer.unwrap_or(Err(PeerError::Unreached(node))).map_err(unreachable)?;
        let Response::Append(answer) = answer else {
            return Err(unreachable("unexpected type of response"));
        };
        let answer = answer.map_err(AppendError::from);
        if !matches!(answer, Err(AppendError::HigherVote(_))) {
            shard.lease.record(term, node, sent, Duration::from_millis(promise_ms.into()));
        }
        let may_be_outdated =
            shipment.is_none() && shipments.started.load(Ordering::SeqCst) > ended_before;
        if may_be_outdated && matches!(answer, Err(AppendError::Conflict { .. })) {
            return Err(unreachable("the conflict of a heartbeat may be outdated"));
        }
        Ok(answer)
    }
}

/// Returns the next answer of a pipeline, and the rest of the pipeline.
async fn next_answer<S>(
    pipeline: Option<Pipeline<S>>,
) -> Option<(AppendAnswer, Option<Pipeline<S>>)>
where
    S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
{
    let mut pipeline = pipeline?;
    loop {
        let room = pipeline.input.is_some() && pipeline.has_room();
        let Pipeline { input, sent, .. } = &mut pipeline;
        let request = tokio::select! {
            biased;
            Some(sent) = sent.next() => {
                pipeline.bytes -= sent.bytes;
                // After an error, the peer has rejected the following requests as well.
                let rest = matches!(sent.answer, Ok(Ok(_))).then_some(pipeline);
                return Some((sent.answer, rest));
            }
            request = next_of(input), if room => request,
            else => return None,
        };
        match request {
            Some(request) => pipeline.send(request),
            None => pipeline.input = None,
        }
    }
}

async fn next_of<S: Stream + Unpin>(input: &mut Option<S>) -> Option<S::Item> {
    input.as_mut()?.next().await
}

impl RaftNetworkV2<Types> for PeerClient {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> AppendAnswer {
        let (_, peer) = self.way()?;
        append(self.shard()?, peer, self.lane, self.shipments.clone(), request).await
    }

    /// Sends further entries while earlier ones are still in flight. The link preserves their
    /// order, and answers are processed in it.
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, AppendAnswer>, Failure>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        Box::pin(async move {
            let (_, peer) = self.way()?;
            if !peer.up_within(AWAY).await {
                return Err(unreachable(PeerError::Unreached(self.node)));
            }
            let pipeline = Pipeline {
                peer: peer.clone(),
                lane: self.lane,
                shard: self.shard()?,
                shipments: self.shipments.clone(),
                input: Some(input),
                sent: FuturesOrdered::new(),
                bytes: 0,
            };
            let answers: BoxStream<'s, _> = Box::pin(stream::unfold(Some(pipeline), next_answer));
            Ok(answers)
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, Failure> {
        // The request counts as the vote of this node for itself.
        self.shard()?.release_vote(&request).await;
        self.request_vote(Request::Vote(request), &option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, Failure> {
        self.request_vote(Request::PreVote(request), &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: VoteOf<Types>,
        snapshot: SnapshotOf<Types, SnapshotFile>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let no_links = || StreamingError::Unreachable(Unreachable::from_string("no links"));
        let (link, peer) = self.way.as_ref().ok_or_else(no_links)?;
        let id = self.shard.0;
        let is_disputed = || link.shard(id).is_none_or(|shard| shard.is_disputed());
        let withheld =
            || StreamingError::Unreachable(Unreachable::from_string("the shard is disputed"));
        if is_disputed() {
            return Err(withheld());
        }
        let dispute_begins = async {
            while !is_disputed() {
                tokio::time::sleep(BACKOFF).await;
            }
        };
        let _shipment = Shipment::start(&self.shipments);
        let meta = snapshot.meta;
        let file = snapshot.snapshot;
        let unsent = |problem: String| {
            tracing::warn!(
                node = self.node,
                shard = self.shard.0,
                problem,
                "a snapshot was not sent"
            );
            StreamingError::Unreachable(Unreachable::from_string(problem))
        };
        let sending = async {
            // Wait as for entries, since Raft retries at once.
            if !peer.up_within(AWAY).await {
                return Err(unsent(PeerError::Unreached(self.node).to_string()));
            }
            // A lost peer must not block the snapshots of the others until a deadline has passed.
            tokio::select! {
                biased;
                sent = snapshot::send(link, peer, self.shard, vote, meta, file) => {
                    sent.map_err(|error| unsent(error.to_string()))
                }
                () = peer.down() => Err(unsent(PeerError::Unreached(self.node).to_string())),
            }
        };
        tokio::select! {
            biased;
            () = dispute_begins => Err(withheld()),
            sent = sending => sent,
            closed = cancel => Err(StreamingError::Closed(closed)),
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, Failure> {
        match self.call(Request::Transfer(request), option.hard_ttl()).await? {
            Response::Transfer(answer) => Ok(answer),
            _ => Err(unreachable("unexpected type of response")),
        }
    }

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(std::iter::repeat(BACKOFF)))
    }
}
