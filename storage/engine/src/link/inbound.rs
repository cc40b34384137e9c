//! Requests of another node to the shards of this one.
//!
//! Invariant: requests reach a shard in the order of their arrival, although many are in progress. The leader
//! pipelines its appends, and Raft would reject one that overtakes its predecessor as a conflict.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::raft::AppendError;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, sleep};

use super::wire::{self, Incoming, Outgoing, Read, Reader, Request, Response};
use super::{Link, Stream};
use crate::shard::{Running, Shard};

/// Maximum number of requests of one node in progress; beyond it, its connection is not read.
const UNDER_WAY: usize = 1024;
/// Maximum number of answers that wait to be written.
const WAITING: usize = 2048;
/// Maximum interval between messages. The peer can so distinguish a slow link or disk from a lost connection.
pub const KEEP_ALIVE: Duration = Duration::from_secs(2);

/// Serves a connection until it ends.
pub async fn serve(link: &Arc<Link>, from: u64, stream: Stream) -> io::Result<()> {
    let (read, write) = tokio::io::split(stream);
    let (answers, waiting) = mpsc::channel(WAITING);
    tokio::select! {
        // Answers go first. Their number is limited by the requests, while a flood of requests
        // could occupy the task completely.
        biased;
        ended = write_all(write, waiting) => ended,
        ended = read_all(link, from, Reader::new(read, wire::MAX_FRAME_BYTES), answers) => ended,
    }
}

async fn read_all(
    link: &Arc<Link>,
    from: u64,
    mut reader: Reader<impl tokio::io::AsyncRead + Unpin>,
    answers: mpsc::Sender<Incoming>,
) -> io::Result<()> {
    let gone = |_| io::Error::from(io::ErrorKind::BrokenPipe);
    let mut under_way = FuturesUnordered::new();
    let run = link.seen.connected_run(from);
    let mut pongs = 0;
    loop {
        tokio::select! {
            biased;
            Some(answer) = under_way.next() => answers.send(answer).await.map_err(gone)?,
            message = reader.next::<Outgoing>(), if under_way.len() < UNDER_WAY => match message? {
                Read::Unknown(id) => {
                    tracing::debug!(from, "a node of a newer version has sent an unknown request");
                    let Some(id) = id else { continue };
                    let answer = Err("the request is not supported".into());
                    answers.send(link.answer(id, answer)).await.map_err(gone)?;
                }
                Read::Understood(Outgoing::Ping { leaving, leads, writes }) => {
                    link.record_leaders(from, leaving, &leads);
                    link.seen.record_writes(from, run, writes);
                    let time = link.clock().system_time();
                    let condition = link.condition(pongs);
                    pongs += 1;
                    answers.send(Incoming::Pong { time, condition }).await.map_err(gone)?;
                }
                Read::Understood(Outgoing::Request { id, shard, request }) => {
                    // Invariant: requests reach Raft in the order of their arrival, at their first poll. With tokio's
                    // budget, a request could yield before that, and a later one would report a false conflict.
                    under_way.push(unconstrained(answer(link, link.shard(shard), id, request)));
                }
            },
        }
    }
}

async fn answer(link: &Link, shard: Option<Arc<Shard>>, id: u64, request: Request) -> Incoming {
    let Some(shard) = shard else { return link.answer(id, Err("there is no such shard".into())) };
    let stopped = || link.answer(id, Err("the shard does not run".into()));
    let Some(running) = shard.running() else { return stopped() };
    tokio::select! {
        biased;
        answer = handle(link, &shard, &running, request) => link.answer(id, answer),
        // openraft may never answer a request that arrives while it ends.
        () = running.ended() => stopped(),
    }
}

async fn handle(
    link: &Link,
    shard: &Shard,
    running: &Running,
    request: Request,
) -> Result<Response, String> {
    let raft = &running.raft;
    match request {
        Request::Append { request, promise_ms } => {
            // Invariant: the promise not to vote exists before Raft accepts the request, and is durable
            // before the answer. Otherwise a concurrent vote or a restart could break the lease that the
            // leader derives from this answer. An earlier term needs no promise, because Raft rejects it.
            if request.vote.leader_id.term >= shard.core.log.voted_term() {
                shard.promises.extend(Duration::from_millis(promise_ms.into()));
            }
            let answer = raft.append_entries(request).await.map_err(text)?;
            if !matches!(answer, Err(AppendError::HigherVote(_))) {
                shard.liveness.record_message(shard.liveness.now());
                shard.promises.persist().await.map_err(text)?;
            }
            Ok(Response::Append(answer.map_err(Into::into)))
        }
        Request::Vote(request) => shard.vote(running, link, request).await.map(Response::Vote),
        Request::PreVote(request) => {
            shard.pre_vote(running, link, request).await.map(Response::Vote)
        }
        Request::Transfer(request) => {
            if !link.may_lead(shard) {
                return Err("its clock or its disk does not allow it to lead".into());
            }
            if shard.core.log.lacks_earlier_entries() {
                return Err("it cannot lead: it lacks entries of its removed replica".into());
            }
            raft.handle_transfer_leader(request).await.map(Response::Transfer).map_err(text)
        }
    }
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

async fn write_all(
    mut to: impl AsyncWrite + Unpin,
    mut waiting: mpsc::Receiver<Incoming>,
) -> io::Result<()> {
    let mut buffer = BytesMut::new();
    let mut round = Vec::new();
    let mut silence = pin!(sleep(KEEP_ALIVE));
    loop {
        tokio::select! {
            biased;
            count = waiting.recv_many(&mut round, WAITING) => {
                if count == 0 {
                    return Ok(());
                }
            }
            () = &mut silence => round.push(Incoming::KeepAlive),
        }
        // Answers that are ready at the same time are written together.
        tokio::task::yield_now().await;
        while let Ok(more) = waiting.try_recv() {
            round.push(more);
        }
        for answer in round.drain(..) {
            wire::put(&mut buffer, &answer)?;
        }
        to.write_all(&buffer).await?;
        to.flush().await?;
        buffer.clear();
        silence.as_mut().reset(Instant::now() + KEEP_ALIVE);
    }
}
