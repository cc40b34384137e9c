//! Connection to one other node for the Raft traffic of all shards. It reconnects with back-off,
//! and limits the requests in flight.
//!
//! Invariant: each request gets one answer or one error. When the connection ends, all its pending
//! requests fail at once.

use std::collections::BTreeMap;
use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::BytesMut;
use janua_base::ids::ShardId;
use janua_base::version::TooOld;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::identity::Channel;
use super::wire::{self, Incoming, Outgoing, Read, Reader, Request, Response};
use super::{Link, Refusal, Rejected, authority_of};

/// Maximum number of requests that wait to be written to one peer.
const WAITING: usize = 1024;
/// Maximum number of requests that wait for an answer of one peer.
const IN_FLIGHT: usize = 4096;
/// Maximum interval between pings.
const PING: Duration = Duration::from_millis(250);
/// Time by which a ping may be early, so that it shares the packet of a request.
const PING_WINDOW: Duration = Duration::from_millis(100);
/// Time without a message after which a peer counts as lost, even if its connection is open.
const SILENCE: Duration = Duration::from_millis(800);
/// Minimum and maximum pause between attempts to connect.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(150));
/// Pause after a rejection, which usually lasts.
const REFUSED_BACKOFF: Duration = Duration::from_secs(2);

/// Reason why a request has no answer. It may have been processed.
#[derive(Debug, Clone, thiserror::Error)]
pub enum PeerError {
    /// There is no connection, or it ended.
    #[error("node {0} is unreachable")]
    Unreached(u64),
    /// Too many requests are in flight.
    #[error("too many requests are in flight to node {0}")]
    Busy(u64),
    /// The peer returned an error.
    #[error("node {0} returned an error: {1}")]
    Failed(u64, String),
    /// The deadline has passed.
    #[error("node {0} has not answered in time")]
    Late(u64),
}

struct PendingRequest {
    shard: ShardId,
    request: Request,
    answer: oneshot::Sender<Result<Response, PeerError>>,
}

/// Connection to one node.
pub struct Peer {
    node: u64,
    queued: mpsc::Sender<PendingRequest>,
    up: watch::Sender<bool>,
    /// Time at which the connection last ended.
    lost: Mutex<Option<Instant>>,
    /// One snapshot at a time, so that a peer that accepts none does not block the others.
    pub(super) snapshot: Semaphore,
    ended: CancellationToken,
}

/// Pending requests in the order in which they were sent. They also fail in this order.
type Pending = Mutex<BTreeMap<u64, oneshot::Sender<Result<Response, PeerError>>>>;

impl Peer {
    /// Connects to a node, and reconnects whenever the connection ends.
    pub fn start(link: &Arc<Link>, node: u64) -> Arc<Self> {
        let (queued, waiting) = mpsc::channel(WAITING);
        let peer = Arc::new(Self {
            node,
            queued,
            up: watch::Sender::new(false),
            lost: Mutex::default(),
            snapshot: Semaphore::new(1),
            ended: link.closing.child_token(),
        });
        let connector = Connector { link: link.clone(), peer: peer.clone(), refused: None };
        link.runtime.spawn(connector.run(waiting));
        peer
    }

    /// Returns the node's id.
    pub fn node(&self) -> u64 {
        self.node
    }

    /// Checks whether the connection is up.
    pub fn is_up(&self) -> bool {
        *self.up.borrow()
    }

    /// Waits until the connection is up; returns `false` after `time`.
    pub async fn up_within(&self, time: Duration) -> bool {
        let mut up = self.up.subscribe();
        matches!(timeout(time, up.wait_for(|up| *up)).await, Ok(Ok(_)))
    }

    /// Waits until the connection is down.
    pub async fn down(&self) {
        let mut up = self.up.subscribe();
        // The sender lives as long as the peer.
        drop(up.wait_for(|up| !*up).await);
    }

    /// Subscribes to the state of the connection.
    #[cfg(test)]
    pub fn follow(&self) -> watch::Receiver<bool> {
        self.up.subscribe()
    }

    /// Checks whether the connection has ended since `then`.
    pub fn was_lost_since(&self, then: Instant) -> bool {
        self.lost.lock().is_some_and(|lost| lost > then)
    }

    /// Checks whether the connection has been down for this time.
    pub fn is_lost_for(&self, time: Duration) -> bool {
        !self.is_up() && self.lost.lock().is_none_or(|lost| lost.elapsed() > time)
    }

    /// Ends the connection permanently.
    pub fn end(&self) {
        self.ended.cancel();
    }

    /// Queues a request, in the order of the calls. The returned channel receives the answer.
    pub fn send(
        &self,
        shard: ShardId,
        request: Request,
    ) -> Result<oneshot::Receiver<Result<Response, PeerError>>, PeerError> {
        if !self.is_up() {
            return Err(PeerError::Unreached(self.node));
        }
        let (answer, answered) = oneshot::channel();
        let queued = PendingRequest { shard, request, answer };
        self.queued.try_send(queued).map_err(|_| PeerError::Busy(self.node))?;
        Ok(answered)
    }

    /// Waits for the answer to a request.
    pub async fn answer(
        &self,
        answered: oneshot::Receiver<Result<Response, PeerError>>,
        deadline: Duration,
    ) -> Result<Response, PeerError> {
        match timeout(deadline, answered).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) => Err(PeerError::Unreached(self.node)),
            Err(_) => Err(PeerError::Late(self.node)),
        }
    }
}

impl Link {
    /// Records that a member has rejected this process for good.
    fn reject(&self, refusal: &Refusal) {
        self.rejection.send_if_modified(|known| {
            let is_first = known.is_none();
            if is_first {
                tracing::error!(%refusal, "the cluster rejects this node");
                *known = Some(refusal.clone());
            }
            is_first
        });
    }
}

struct Connector {
    link: Arc<Link>,
    peer: Arc<Peer>,
    /// Last logged reason of a rejection, so that it is logged once, and its first occurrence.
    refused: Option<(String, Instant)>,
}

impl Connector {
    async fn run(mut self, mut waiting: mpsc::Receiver<PendingRequest>) {
        let mut backoff = BACKOFF.0;
        loop {
            let connected = tokio::select! {
                biased;
                connected = self.link.connect(self.peer.node, Channel::Raft) => connected,
                () = self.peer.ended.cancelled() => return self.set_up(false),
            };
            match connected {
                Ok(stream) => {
                    backoff = BACKOFF.0;
                    self.refused = None;
                    self.set_up(true);
                    let authority = authority_of(&stream);
                    let ended = tokio::select! {
                        biased;
                        revoked = self.link.revoked(self.peer.node, authority) => revoked,
                        ended = self.serve(stream, &mut waiting) => ended,
                        () = self.peer.ended.cancelled() => return self.set_up(false),
                    };
                    self.set_up(false);
                    let problem = match ended.kind() {
                        // The text of rustls contains a link to its documentation.
                        io::ErrorKind::UnexpectedEof => "it has closed the connection".into(),
                        _ => ended.to_string(),
                    };
                    tracing::warn!(node = self.peer.node, problem, "lost a node");
                }
                Err(error) => backoff = self.log_rejection(&error).unwrap_or(backoff),
            }
            // Requests that came too late for the connection fail now.
            while waiting.try_recv().is_ok() {}
            tokio::select! {
                biased;
                () = sleep(backoff) => {}
                () = self.link.met(self.peer.node) => backoff = BACKOFF.0,
                () = self.peer.ended.cancelled() => return self.set_up(false),
            }
            backoff = (backoff * 2).min(BACKOFF.1);
        }
    }

    /// Logs a rejection once, and returns the back-off after it. Unreachable nodes are logged when
    /// their connection ends.
    fn log_rejection(&mut self, error: &io::Error) -> Option<Duration> {
        let refusal = Rejected::reason(error);
        let is_too_old = error.get_ref().is_some_and(|inner| inner.is::<TooOld>());
        if refusal.is_none() && !is_too_old {
            if let Some((_, since)) = &mut self.refused {
                *since = Instant::now();
            }
            return None;
        }
        let reason = error.to_string();
        let known = self.refused.take().filter(|(known, _)| *known == reason);
        let is_new = known.is_none();
        let (reason, since) = self.refused.insert(known.unwrap_or((reason, Instant::now())));
        match refusal {
            Some(refusal) if refusal.is_final(since.elapsed()) => self.link.reject(refusal),
            // The other node has only just started, or takes the last process of this one for alive.
            Some(refusal) if refusal.is_brief() => return Some(BACKOFF.1 / 2),
            Some(_) if is_new => {
                tracing::error!(node = self.peer.node, reason, "a peer rejects this node");
            }
            None if is_new => tracing::warn!(node = self.peer.node, reason, "a node is too old"),
            _ => {}
        }
        Some(REFUSED_BACKOFF / 2)
    }

    fn set_up(&self, up: bool) {
        self.link.record_connection(self.peer.node, up);
        if self.peer.up.send_replace(up) && !up {
            *self.peer.lost.lock() = Some(Instant::now());
        }
        self.link.changed();
        if up {
            tracing::info!(node = self.peer.node, "connected to a node");
        }
    }

    /// Serves a connection, and returns the error that ended it.
    async fn serve(
        &self,
        stream: super::Stream,
        waiting: &mut mpsc::Receiver<PendingRequest>,
    ) -> io::Error {
        let (from, to) = tokio::io::split(stream);
        let pending = Pending::default();
        let last_message = LastMessage::new();
        let reading = self.read(from, &pending, &last_message);
        let writing = self.write(to, waiting, &pending, &last_message);
        tokio::select! {
            biased;
            Err(error) = writing => error,
            Err(error) = reading => error,
            else => io::ErrorKind::UnexpectedEof.into(),
        }
    }

    async fn write(
        &self,
        mut to: impl AsyncWrite + Unpin,
        waiting: &mut mpsc::Receiver<PendingRequest>,
        pending: &Pending,
        last_message: &LastMessage,
    ) -> io::Result<()> {
        let mut next_ping = pin!(sleep(Duration::ZERO));
        let (mut buffer, mut round, mut next_id) = (BytesMut::new(), Vec::new(), 0);
        loop {
            tokio::select! {
                biased;
                () = &mut next_ping => {}
                count = waiting.recv_many(&mut round, WAITING) => {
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
            for PendingRequest { shard, request, answer } in round.drain(..) {
                if answer.is_closed() {
                    continue;
                }
                let id = next_id;
                next_id += 1;
                {
                    let mut pending = pending.lock();
                    if pending.len() >= IN_FLIGHT {
                        pending.retain(|_, waits| !waits.is_closed());
                    }
                    if pending.len() >= IN_FLIGHT {
                        drop(answer.send(Err(PeerError::Busy(self.peer.node))));
                        continue;
                    }
                    pending.insert(id, answer);
                }
                wire::put(&mut buffer, &Outgoing::Request { id, shard: shard.0, request })?;
            }
            if next_ping.deadline() <= Instant::now() + PING_WINDOW {
                if last_message.silent_for() > SILENCE {
                    return Err(io::ErrorKind::TimedOut.into());
                }
                wire::put(&mut buffer, &self.link.ping())?;
                next_ping.as_mut().reset(Instant::now() + PING);
            }
            to.write_all(&buffer).await?;
            to.flush().await?;
            buffer.clear();
        }
    }

    async fn read(
        &self,
        from: impl AsyncRead + Unpin,
        pending: &Pending,
        last_message: &LastMessage,
    ) -> io::Result<()> {
        let (mut reader, node) = (Reader::new(from, wire::MAX_FRAME_BYTES), self.peer.node);
        let run = self.link.seen.connected_run(node);
        loop {
            let message: Read<Incoming> = reader.next().await?;
            last_message.update();
            let (id, answer) = match message {
                Read::Understood(Incoming::Response { id, answer, writes }) => {
                    self.link.seen.record_writes(node, run, writes);
                    (id, answer)
                }
                Read::Unknown(Some(id)) => (id, Err("the response cannot be decoded".into())),
                Read::Understood(Incoming::Pong { time, condition }) => {
                    self.link.record_condition(node, *condition);
                    self.link.compare_clocks(node, time);
                    continue;
                }
                Read::Unknown(None) => continue,
            };
            if let Some(queued) = pending.lock().remove(&id) {
                // The caller may have given up.
                drop(queued.send(answer.map_err(|problem| PeerError::Failed(node, problem))));
            }
        }
    }
}

/// Time of the last message from the peer.
struct LastMessage {
    start: Instant,
    at_ms: AtomicU64,
}

impl LastMessage {
    fn new() -> Self {
        Self { start: Instant::now(), at_ms: AtomicU64::new(0) }
    }

    fn elapsed_ms(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    fn update(&self) {
        self.at_ms.store(self.elapsed_ms(), Ordering::Relaxed);
    }

    fn silent_for(&self) -> Duration {
        Duration::from_millis(self.elapsed_ms().saturating_sub(self.at_ms.load(Ordering::Relaxed)))
    }
}
