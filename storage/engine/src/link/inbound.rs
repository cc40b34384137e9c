//! Requests of another node to the shards of this one.
//!
//! Invariant: requests reach a shard in the order of their arrival, while many are in progress.

use std::io;
use std::sync::Arc;

use bytes::BytesMut;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use openraft::raft::VoteRequest;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::mpsc;

use super::wire::{self, Incoming, Outgoing, Read, Reader, Request, Response};
use super::{Link, Stream};
use crate::heartbeat_scheduler::has_idle_leader;
use crate::raft::Types;
use crate::shard::Shard;

/// Maximum number of requests of one node in progress; beyond it, its connection is not read.
const UNDER_WAY: usize = 1024;
/// Maximum number of answers that wait to be written.
const WAITING: usize = 2048;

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
                    let (time, condition) = (link.clock().system_time(), link.condition());
                    answers.send(Incoming::Pong { time, condition }).await.map_err(gone)?;
                }
                Read::Understood(Outgoing::Request { id, request: Request::Transfer(_), .. })
                    if !link.may_lead() =>
                {
                    let answer = Err("its clock or its disk does not allow it to lead".into());
                    answers.send(link.answer(id, answer)).await.map_err(gone)?;
                }
                Read::Understood(Outgoing::Request { id, shard, request }) => {
                    // Futures are first polled in the order in which they are added here.
                    under_way.push(answer(link, link.shard(shard), id, request));
                }
            },
        }
    }
}

async fn answer(link: &Link, shard: Option<Arc<Shard>>, id: u64, request: Request) -> Incoming {
    let answer = match shard {
        Some(shard) => handle(link, &shard, request).await,
        None => Err("there is no such shard".into()),
    };
    link.answer(id, answer)
}

async fn handle(link: &Link, shard: &Shard, request: Request) -> Result<Response, String> {
    let running = shard.running().ok_or("the shard does not run")?;
    let raft = &running.raft;
    match request {
        Request::Append(request) => {
            let answer = raft.append_entries(request).await.map_err(text)?;
            if !matches!(answer, openraft::raft::AppendEntriesResponse::HigherVote(_)) {
                // openraft grants the lease when it processes the request, which is earlier than
                // now. With the earlier time, this node could start an election that it would
                // reject itself.
                shard.liveness.record_message(shard.liveness.now());
            }
            Ok(Response::Append(answer))
        }
        Request::Vote(request) => {
            may_vote_for(shard, &request)?;
            shard.liveness.check_vote(request.leadership_transfer)?;
            let answer = raft.vote(request).await.map_err(text)?;
            if answer.vote_granted {
                shard.liveness.record_message(shard.liveness.now());
            }
            Ok(Response::Vote(answer))
        }
        Request::PreVote(request) => {
            may_vote_for(shard, &request)?;
            shard.liveness.check_vote(false)?;
            if has_idle_leader(shard, &running, link) {
                return Err("the shard has a leader".into());
            }
            raft.pre_vote(request).await.map(Response::Vote).map_err(text)
        }
        Request::Transfer(request) => {
            if shard.core.log.lacks_earlier_entries() {
                return Err("it cannot lead: it lacks entries of its removed replica".into());
            }
            raft.handle_transfer_leader(request).await.map(Response::Transfer).map_err(text)
        }
    }
}

/// Rejects a candidate whose log is behind the last entry that this node ever had, even a deleted
/// one.
fn may_vote_for(shard: &Shard, request: &VoteRequest<Types>) -> Result<(), String> {
    if request.last_log_id < shard.core.log.held() {
        Err("the candidate lacks log entries that this node has acknowledged".into())
    } else {
        Ok(())
    }
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

async fn write_all(
    mut to: impl AsyncWrite + Unpin,
    mut waiting: mpsc::Receiver<Incoming>,
) -> io::Result<()> {
    let (mut buffer, mut round) = (BytesMut::new(), Vec::new());
    while waiting.recv_many(&mut round, WAITING).await > 0 {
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
    }
    Ok(())
}
