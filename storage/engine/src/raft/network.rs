//! Network for openraft: one client for each shard and peer, all on the same links. Without links,
//! every peer is unreachable.

use std::collections::VecDeque;
use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use futures::stream::{self, FuturesOrdered};
use futures::{Stream, StreamExt};
use janua_base::ids::ShardId;
use openraft::alias::{SnapshotOf, VoteOf};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, StreamAppendResult,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::{BasicNode, OptionalSend};
use tokio::sync::oneshot;

use super::{LogId, Types};
use crate::link::wire::{Request, Response};
use crate::link::{Link, Peer, PeerError, snapshot};
use crate::snapshot::SnapshotFile;

/// Maximum number of append requests in flight to one peer.
const PIPELINE: usize = 16;
/// Time limit for a peer to write entries to disk. Its liveness is monitored separately.
const APPEND_DEADLINE: Duration = Duration::from_secs(5);
/// Time for which entries wait for a connection before Raft gets an error.
///
/// Decision: Raft retries an error at once. Without this wait it would be busy with an unreachable
/// peer, while the reachable ones wait for their entries.
const AWAY: Duration = Duration::from_secs(1);
/// Pause between attempts to reach a peer.
const BACKOFF: Duration = Duration::from_millis(50);

/// Creates the clients of one shard.
#[derive(Clone)]
pub struct Network {
    /// Shard to which the traffic belongs.
    pub shard: ShardId,
    /// Links that carry the traffic.
    pub link: Option<Arc<Link>>,
}

/// Client for one peer.
pub struct PeerClient {
    shard: ShardId,
    node: u64,
    way: Option<(Arc<Link>, Arc<Peer>)>,
}

impl RaftNetworkFactory<Types> for Network {
    type Network = PeerClient;

    async fn new_client(&mut self, target: u64, _node: &BasicNode) -> PeerClient {
        let way = self.link.as_ref().map(|link| (link.clone(), link.peer(target)));
        PeerClient { shard: self.shard, node: target, way }
    }
}

type Failure = RPCError<Types>;
type Answered = oneshot::Receiver<Result<Response, PeerError>>;

fn unreachable(problem: impl ToString) -> Failure {
    Unreachable::from_string(problem).into()
}

impl PeerClient {
    fn way(&self) -> Result<&(Arc<Link>, Arc<Peer>), Failure> {
        self.way.as_ref().ok_or_else(|| unreachable("this node has no links"))
    }

    async fn call(&self, request: Request, deadline: Duration) -> Result<Response, Failure> {
        let (_, peer) = self.way()?;
        let answered = peer.send(self.shard, request).map_err(unreachable)?;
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
    previous: Option<LogId>,
    last: Option<LogId>,
    answer: Result<AppendEntriesResponse<Types>, Failure>,
}

/// Append requests in flight to one peer.
struct Pipeline<S> {
    peer: Arc<Peer>,
    shard: ShardId,
    /// Requests to send; `None` at the end of the stream.
    input: Option<S>,
    sent: FuturesOrdered<BoxFuture<'static, AnsweredAppend>>,
    /// Last entry of each request in flight, in the same order.
    lasts: VecDeque<Option<LogId>>,
}

impl<S> Pipeline<S> {
    fn send(&mut self, request: AppendEntriesRequest<Types>) {
        let previous = request.prev_log_id;
        let last = request.entries.last().map(|entry| entry.log_id).or(previous);
        let answered = self.peer.send(self.shard, Request::Append(request));
        self.lasts.push_back(last);
        self.sent.push_back(Box::pin(sent(self.peer.clone(), (previous, last), answered)));
    }
}

impl AnsweredAppend {
    /// Checks whether openraft would also take this answer for one to the next request, whose last
    /// entry is `next`.
    ///
    /// Decision: openraft matches answers by their last entry, and uses the sending time of the
    /// last request with that entry. A request without entries repeats the last entry of the one
    /// before it. Its time would extend the lease although the peer has not seen it. So the answer
    /// is dropped, and the next one acknowledges both requests.
    fn also_answers(&self, next: Option<&Option<LogId>>) -> bool {
        let is_success = matches!(&self.answer, Ok(answer) if answer.is_success());
        is_success && next.is_some_and(|next| *next <= self.last)
    }
}

type AppendResult = Result<StreamAppendResult<Types>, Failure>;

/// Returns the next answer of a pipeline, and the rest of the pipeline.
async fn next_answer<S>(
    pipeline: Option<Pipeline<S>>,
) -> Option<(AppendResult, Option<Pipeline<S>>)>
where
    S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static,
{
    let mut pipeline = pipeline?;
    loop {
        let room = pipeline.input.is_some() && pipeline.sent.len() < PIPELINE;
        let Pipeline { input, sent, .. } = &mut pipeline;
        let request = tokio::select! {
            biased;
            Some(sent) = sent.next() => {
                pipeline.lasts.pop_front();
                if sent.also_answers(pipeline.lasts.front()) {
                    continue;
                }
                return Some(answered(sent, pipeline));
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

/// Ends the pipeline after an error: the peer has rejected the following requests as well.
fn answered<S>(sent: AnsweredAppend, rest: Pipeline<S>) -> (AppendResult, Option<Pipeline<S>>) {
    match sent.answer {
        Ok(answer) => {
            let result = answer.into_stream_result(sent.previous, sent.last);
            let rest = result.is_ok().then_some(rest);
            (Ok(result), rest)
        }
        Err(failure) => (Err(failure), None),
    }
}

async fn sent(
    peer: Arc<Peer>,
    request: (Option<LogId>, Option<LogId>),
    answered: Result<Answered, PeerError>,
) -> AnsweredAppend {
    let (previous, last) = request;
    let answer = match answered {
        Ok(answered) => peer.answer(answered, APPEND_DEADLINE).await,
        Err(lost) => Err(lost),
    };
    let answer = match answer {
        Ok(Response::Append(answer)) => Ok(answer),
        Ok(_) => Err(unreachable("unexpected type of response")),
        Err(lost) => Err(unreachable(lost)),
    };
    AnsweredAppend { previous, last, answer }
}

impl RaftNetworkV2<Types> for PeerClient {
    type SnapshotData = SnapshotFile;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> Result<AppendEntriesResponse<Types>, Failure> {
        match self.call(Request::Append(request), APPEND_DEADLINE).await? {
            Response::Append(answer) => Ok(answer),
            _ => Err(unreachable("unexpected type of response")),
        }
    }

    /// Sends further entries while earlier ones are still in flight. The link preserves their
    /// order, and answers are processed in it.
    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, AppendResult>, Failure>>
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
                shard: self.shard,
                input: Some(input),
                sent: FuturesOrdered::new(),
                lasts: VecDeque::new(),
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
        let (meta, file) = (snapshot.meta, snapshot.snapshot);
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

#[cfg(test)]
mod tests {
    use super::*;

    fn at(index: u64) -> Option<LogId> {
        Some(LogId::new(3.into(), index))
    }

    #[test]
    fn a_reply_confirms_no_later_request() {
        let answer = |answer| AnsweredAppend { previous: at(6), last: at(7), answer };
        let success = answer(Ok(AppendEntriesResponse::Success));
        assert!(success.also_answers(Some(&at(7))), "the next one carries no entries");
        assert!(!success.also_answers(Some(&at(8))));
        assert!(!success.also_answers(None));
        let conflict = answer(Ok(AppendEntriesResponse::Conflict));
        assert!(!conflict.also_answers(Some(&at(7))), "what was refused is told at once");
        assert!(!answer(Err(unreachable("gone"))).also_answers(Some(&at(7))));
    }
}
