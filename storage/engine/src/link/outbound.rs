//! Requests of this node on one connection to a peer, and the pings that measure its round trip.
//!
//! Decision: a request has no deadline here. It waits for as long as its connection is alive, since
//! a repetition would only add load to a slow link or disk.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::pin::pin;
use std::time::Duration;

use bytes::BytesMut;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep};

use super::inbound::KEEP_ALIVE;
use super::round_trip::{MAX_MARGIN, sleep_until_passed};
use super::wire::{self, Incoming, Outgoing, Read, Reader, Request, Response};
use super::{Link, Peer, PeerError, Stream, authority_of};

/// Maximum number of requests that wait to be written, and of those that wait for an answer.
pub const MAX_REQUESTS: usize = 4096;
/// Maximum interval between pings.
const PING: Duration = Duration::from_millis(250);
/// Time by which a ping may be early, so that it shares the packet of a request.
const PING_WINDOW: Duration = Duration::from_millis(100);
/// Time without a message after which a peer counts as lost, even if its connection is open.
const SILENCE: Duration = Duration::from_millis(900);
/// Delay of a pong beyond the usual round trip after which its clock reading is too old.
const MAX_CLOCK_DELAY: Duration = Duration::from_millis(400);

/// One of the two connections for the Raft traffic to a peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lane {
    /// Heartbeats, votes and pings. They are small, and never wait behind entries.
    Heartbeats,
    /// Log entries.
    Entries,
}

type Responder = oneshot::Sender<Result<Response, PeerError>>;

/// Request that waits to be written.
pub struct QueuedRequest {
    pub shard: ShardId,
    pub request: Request,
    pub answer: Responder,
}

/// Open connection to a peer.
pub struct Connection<'a> {
    link: &'a Link,
    peer: &'a Peer,
    lane: Lane,
    /// Duration of the handshake, which replaces the margin until the first message.
    handshake: Duration,
    /// Pending requests in the order in which they were sent. They also fail in this order.
    pending: Mutex<BTreeMap<u64, Responder>>,
    /// Sending times of the unanswered pings.
    pings: Mutex<VecDeque<Instant>>,
    last_message: Mutex<Option<Instant>>,
}

impl<'a> Connection<'a> {
    /// Creates the state of a connection that has just finished its handshake.
    pub fn new(link: &'a Link, peer: &'a Peer, lane: Lane, handshake: Duration) -> Self {
        let (pending, pings, last_message) = Default::default();
        Self { link, peer, lane, handshake, pending, pings, last_message }
    }

    /// Serves the connection, and returns the error that ended it.
    pub async fn serve(
        self,
        stream: Stream,
        waiting: &mut mpsc::Receiver<QueuedRequest>,
    ) -> io::Error {
        let authority = authority_of(&stream);
        let opened = Instant::now();
        let (from, to) = tokio::io::split(stream);
        tokio::select! {
            biased;
            revoked = self.link.revoked(self.peer.node(), authority) => revoked,
            () = sleep_until_passed(|| self.deadline(opened)) => io::ErrorKind::TimedOut.into(),
            Err(error) = self.write(to, waiting) => error,
            Err(error) = self.read(from) => error,
        }
    }

    /// Returns the time at which the connection counts as lost without another message.
    fn deadline(&self, opened: Instant) -> Instant {
        let silence = match self.lane {
            Lane::Heartbeats => SILENCE,
            Lane::Entries => KEEP_ALIVE * 5,
        };
        match *self.last_message.lock() {
            Some(last) => last + silence + self.peer.margin(),
            None => opened + silence + self.handshake.min(MAX_MARGIN),
        }
    }

    async fn write(
        &self,
        mut to: impl AsyncWrite + Unpin,
        waiting: &mut mpsc::Receiver<QueuedRequest>,
    ) -> io::Result<()> {
        let has_pings = self.lane == Lane::Heartbeats;
        let mut next_ping = pin!(sleep(Duration::ZERO));
        let mut buffer = BytesMut::new();
        let mut round = Vec::new();
        let mut next_id = 0;
        loop {
            tokio::select! {
                biased;
                () = &mut next_ping, if has_pings => {}
                count = waiting.recv_many(&mut round, MAX_REQUESTS) => {
                    if count == 0 {
                        return Err(io::ErrorKind::UnexpectedEof.into());
                    }
                    // Heartbeats of several shards at the same time are written together.
                    tokio::task::yield_now().await;
                    while let Ok(more) = waiting.try_recv() {
                        round.push(more);
                    }
                }
            }
            for QueuedRequest { shard, request, answer } in round.drain(..) {
                let id = next_id;
                next_id += 1;
                if !answer.is_closed() && self.register(id, answer) {
                    wire::put(&mut buffer, &Outgoing::Request { id, shard: shard.0, request })?;
                }
            }
            if has_pings && next_ping.deadline() <= Instant::now() + PING_WINDOW {
                wire::put(&mut buffer, &self.link.ping())?;
                self.pings.lock().push_back(Instant::now());
                next_ping.as_mut().reset(Instant::now() + PING);
            }
            to.write_all(&buffer).await?;
            to.flush().await?;
            buffer.clear();
        }
    }

    /// Registers a request as pending. Rejects it and returns `false` if there are too many.
    fn register(&self, id: u64, answer: Responder) -> bool {
        let mut pending = self.pending.lock();
        if pending.len() >= MAX_REQUESTS {
            pending.retain(|_, waits| !waits.is_closed());
        }
        if pending.len() >= MAX_REQUESTS {
            drop(answer.send(Err(PeerError::Busy(self.peer.node()))));
            return false;
        }
        pending.insert(id, answer);
        true
    }

    async fn read(&self, from: impl AsyncRead + Unpin) -> io::Result<()> {
        let mut reader = Reader::new(from, wire::MAX_FRAME_BYTES);
        let node = self.peer.node();
        let run = self.link.seen.connected_run(node);
        loop {
            match reader.next().await? {
                Read::Understood(Incoming::Response { id, answer, writes }) => {
                    self.link.seen.record_writes(node, run, writes);
                    self.respond(id, answer);
                }
                Read::Unknown(Some(id)) => {
                    self.respond(id, Err("the response cannot be decoded".into()));
                }
                Read::Understood(Incoming::Pong { time, condition }) => {
                    self.link.record_condition(node, *condition);
                    self.record_pong(time);
                }
                // The peer receives no pings.
                Read::Understood(Incoming::KeepAlive) if self.lane == Lane::Heartbeats => continue,
                Read::Understood(Incoming::KeepAlive) | Read::Unknown(None) => {}
            }
            *self.last_message.lock() = Some(Instant::now());
        }
    }

    fn respond(&self, id: u64, answer: Result<Response, String>) {
        if let Some(responder) = self.pending.lock().remove(&id) {
            let failed = |problem| PeerError::Failed(self.peer.node(), problem);
            // The caller may have given up.
            drop(responder.send(answer.map_err(failed)));
        }
    }

    fn record_pong(&self, time: Timestamp) {
        let Some(sent) = self.pings.lock().pop_front() else { return };
        let delay = self.peer.round_trip.lock().record(sent.elapsed());
        self.link.update_shard_latencies();
        if delay <= MAX_CLOCK_DELAY {
            self.link.compare_clocks(self.peer.node(), time);
        }
    }
}
