//! Link to one peer, from the handshake until it breaks.
//!
//! Frames are collected while the previous batch is in transit, so that many calls share the cost
//! of one message. The number and size of pending calls are bounded; excess calls are rejected at
//! once.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use janua_base::task;
use metrics::Counter;
use parking_lot::Mutex;
use ractor::{ActorId, ActorRef};
use ractor_cluster::NodeSessionMessage;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::timeout;

use super::GatewayMessage;
use super::chunks::{Chunks, Grants};
use super::frame::{self, Frame, Kind};
use janua_base::payer::Party;

/// Maximum number of pending calls to one peer.
pub(super) const MAX_CALLS: usize = 2048;

/// Maximum size of the pending calls to one peer, in bytes.
const MAX_BYTES: usize = 32 * 1024 * 1024;

/// Size that takes as much of a link as one call.
const BYTES_PER_PLACE: usize = MAX_BYTES / MAX_CALLS;

/// A sender may hold this many places for each free one: three quarters of an idle link.
const PER_FREE_PLACE: usize = 3;

/// Maximum number of frames that are collected at a time.
const GATHERED: usize = 256;

/// Reason for a call without a reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// There is no link to the peer. It did not receive the call.
    #[error("the node cannot be reached")]
    Unreachable,
    /// Too many calls are pending. The call had no effect.
    #[error("too many requests are in flight to the node")]
    Busy,
    /// The link broke, or the call timed out. The peer may have processed the request.
    #[error("the answer was lost")]
    Unknown,
}

/// Reply of a peer.
pub struct CallReply {
    /// The complete reply, or its head.
    pub bytes: Bytes,
    /// The rest of the reply, if it follows in chunks.
    pub rest: Option<Chunks>,
}

type CallResult = Result<CallReply, CallError>;

/// Link to a peer.
pub(super) struct PeerLink {
    pub peer: u64,
    session: ActorRef<NodeSessionMessage>,
    outgoing: mpsc::UnboundedSender<Frame>,
    /// Pending calls. `None` after the link has broken.
    pending: Mutex<Option<HashMap<u64, oneshot::Sender<CallResult>>>>,
    calls: Semaphore,
    bytes: AtomicUsize,
    /// Places that the pending calls of each sender hold.
    places: Mutex<HashMap<Party, usize>>,
    /// The peer's flow control for request bodies that are sent in chunks.
    pub grants: Grants,
    /// Receivers of the chunks of replies.
    replies: Mutex<HashMap<u64, mpsc::UnboundedSender<Bytes>>>,
    since: Instant,
    last_received_ms: AtomicU64,
    round_trip: Mutex<Duration>,
    meters: Meters,
}

struct Meters {
    requests: Counter,
    hashes: Counter,
    signatures: Counter,
    writes: Counter,
    reads: Counter,
    read_indexes: Counter,
    shed: Counter,
    lost: Counter,
}

impl Meters {
    fn of(name: &str) -> Self {
        let calls = |kind: &'static str| metrics::counter!("janua_gateway_calls_total", "peer" => name.to_owned(), "kind" => kind);
        Self {
            requests: calls("request"),
            hashes: calls("hash"),
            signatures: calls("sign"),
            writes: calls("write"),
            reads: calls("read"),
            read_indexes: calls("read_index"),
            shed: metrics::counter!("janua_gateway_shed_total", "peer" => name.to_owned()),
            lost: metrics::counter!("janua_gateway_lost_total", "peer" => name.to_owned()),
        }
    }
}

impl PeerLink {
    /// Opens a link over this session to the peer's gateway actor. Every batch starts with this
    /// node's id and the number of the link.
    pub fn open(
        (node, number): (u64, u64),
        peer: u64,
        name: &str,
        session: ActorRef<NodeSessionMessage>,
        remote: ActorRef<GatewayMessage>,
    ) -> Arc<Self> {
        let (outgoing, waiting) = mpsc::unbounded_channel();
        let sending = send((node, number), waiting, remote);
        let connection = session.clone();
        // Frames were lost in a panic, so the nodes must connect again.
        let close_on_panic = move |end: Result<_, _>| {
            if end.is_err() {
                connection.stop(None);
            }
        };
        task::named("gateway sender").spawn_reporting(sending, close_on_panic).detach();
        Arc::new(Self {
            peer,
            session,
            outgoing,
            pending: Mutex::new(Some(HashMap::new())),
            calls: Semaphore::new(MAX_CALLS),
            bytes: AtomicUsize::new(0),
            places: Mutex::default(),
            grants: Grants::default(),
            replies: Mutex::default(),
            since: Instant::now(),
            last_received_ms: AtomicU64::new(0),
            round_trip: Mutex::default(),
            meters: Meters::of(name),
        })
    }

    /// The session of the link.
    pub fn session(&self) -> ActorId {
        self.session.get_id()
    }

    /// Calls the peer and waits for its reply, for at most `within`.
    pub async fn call(
        &self,
        (kind, call): (Kind, u64),
        head: Bytes,
        body: Bytes,
        within: Duration,
    ) -> CallResult {
        let within_ms = u32::try_from(within.as_millis()).unwrap_or(u32::MAX);
        let frame = Frame { kind, call, within_ms, head, body };
        let _inside = self.admit(frame.len()).inspect_err(|_| self.meters.shed.increment(1))?;
        self.meters.count(kind);
        let answered = self.register_call(call)?;
        let _expected = PendingCall { link: self, call };
        self.outgoing.send(frame).map_err(|_| CallError::Unreachable)?;
        match timeout(within, answered).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) | Err(_) => {
                self.meters.lost.increment(1);
                Err(CallError::Unknown)
            }
        }
    }

    fn admit(&self, length: usize) -> Result<CallPermit<'_>, CallError> {
        let permit = self.calls.try_acquire().map_err(|_| CallError::Busy)?;
        let free_bytes = MAX_BYTES.saturating_sub(self.bytes.load(Ordering::Relaxed));
        let free = self.calls.available_permits().min(free_bytes / BYTES_PER_PLACE);
        let sender = crate::request::payer::current().0;
        let mut places = self.places.lock();
        let held = places.entry(sender).or_default();
        if sender != Party::Backend && *held > free * PER_FREE_PLACE {
            return Err(CallError::Busy);
        }
        *held += 1 + length / BYTES_PER_PLACE;
        drop(places);
        let inside = CallPermit { link: self, sender, length, _permit: permit };
        let before = self.bytes.fetch_add(length, Ordering::Relaxed);
        // A single pending call may have any size.
        if before > 0 && before + length > MAX_BYTES { Err(CallError::Busy) } else { Ok(inside) }
    }

    fn register_call(&self, call: u64) -> Result<oneshot::Receiver<CallResult>, CallError> {
        let (sender, answered) = oneshot::channel();
        let mut pending = self.pending.lock();
        pending.as_mut().ok_or(CallError::Unreachable)?.insert(call, sender);
        Ok(answered)
    }

    /// Delivers a reply to the waiting caller.
    pub fn deliver_reply(&self, call: u64, answer: CallResult) {
        let waiting = self.pending.lock().as_mut().and_then(|pending| pending.remove(&call));
        if let Some(waiting) = waiting {
            // The caller may have given up.
            let _ = waiting.send(answer);
        }
    }

    /// Creates the receiver for the rest of a reply.
    pub fn open_reply_body(&self, call: u64) -> mpsc::UnboundedReceiver<Bytes> {
        let (sender, arriving) = mpsc::unbounded_channel();
        self.replies.lock().insert(call, sender);
        arriving
    }

    /// Forwards a chunk of a reply to its reader. The number of chunks is limited to those that the
    /// reader requested.
    pub fn deliver_chunk(&self, call: u64, chunk: Bytes) {
        if let Some(reply) = self.replies.lock().get(&call) {
            // A reader that has stopped has already cancelled the transfer.
            let _ = reply.send(chunk);
        }
    }

    /// Drops the receiver of the rest of a reply.
    pub fn close_reply_body(&self, call: u64) {
        if self.replies.lock().remove(&call).is_some() {
            self.send(Frame::without_content(Kind::Cancel, call));
        }
    }

    /// Sends a frame that requires no reply.
    pub fn send(&self, frame: Frame) {
        // Frames are lost if the link has broken.
        let _ = self.outgoing.send(frame);
    }

    /// Records that the peer has sent something.
    pub fn record_message(&self) {
        let now = u64::try_from(self.since.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.last_received_ms.store(now, Ordering::Relaxed);
    }

    /// Time since the last message of the peer.
    pub fn idle_time(&self) -> Duration {
        let last_received = Duration::from_millis(self.last_received_ms.load(Ordering::Relaxed));
        self.since.elapsed().saturating_sub(last_received)
    }

    /// Stores a measured round trip, if there is one. Returns the latest.
    pub fn update_round_trip(&self, measured: Option<Duration>) -> Duration {
        let mut latest = self.round_trip.lock();
        *latest = measured.unwrap_or(*latest);
        *latest
    }

    /// Closes the session. The gateway then creates a new one.
    pub fn disconnect(&self) {
        self.session.stop(Some("silent".into()));
    }

    /// Fails all pending calls after the link has broken.
    pub fn end(&self) {
        self.pending.lock().take();
        self.replies.lock().clear();
    }
}

impl Meters {
    fn count(&self, kind: Kind) {
        match kind {
            Kind::Request | Kind::Stream => self.requests.increment(1),
            Kind::Hash => self.hashes.increment(1),
            Kind::Sign => self.signatures.increment(1),
            Kind::Write => self.writes.increment(1),
            Kind::Read => self.reads.increment(1),
            Kind::ReadIndex => self.read_indexes.increment(1),
            _ => {}
        }
    }
}

/// Share of one call in the limits for pending calls.
struct CallPermit<'a> {
    link: &'a PeerLink,
    sender: Party,
    length: usize,
    _permit: tokio::sync::SemaphorePermit<'a>,
}

impl Drop for CallPermit<'_> {
    fn drop(&mut self) {
        let mut places = self.link.places.lock();
        let held = places.remove(&self.sender).unwrap_or_default();
        if let rest @ 1.. = held.saturating_sub(1 + self.length / BYTES_PER_PLACE) {
            places.insert(self.sender, rest);
        }
        self.link.bytes.fetch_sub(self.length, Ordering::Relaxed);
    }
}

/// A pending call. Dropping it before the reply arrives cancels the call.
struct PendingCall<'a> {
    link: &'a PeerLink,
    call: u64,
}

impl Drop for PendingCall<'_> {
    fn drop(&mut self) {
        let waits = |pending: &mut HashMap<_, _>| pending.remove(&self.call).is_some();
        if self.link.pending.lock().as_mut().is_some_and(waits) {
            self.link.send(Frame::without_content(Kind::Cancel, self.call));
        }
    }
}

/// Sends the queued frames in batches until the link or the peer's gateway has closed.
async fn send(
    (node, number): (u64, u64),
    mut waiting: mpsc::UnboundedReceiver<Frame>,
    remote: ActorRef<GatewayMessage>,
) {
    let mut gathered = Vec::with_capacity(GATHERED);
    while waiting.recv_many(&mut gathered, GATHERED).await > 0 {
        // Other tasks that are ready may add frames to the batch.
        tokio::task::yield_now().await;
        while gathered.len() < GATHERED
            && let Ok(frame) = waiting.try_recv()
        {
            gathered.push(frame);
        }
        let mut gone = false;
        let mut cast = |batch: &mut Vec<u8>| {
            let batch = std::mem::replace(batch, frame::begin(node, number));
            gone |= remote.cast(GatewayMessage::Frames(batch)).is_err();
        };
        let mut batch = frame::begin(node, number);
        for frame in gathered.drain(..) {
            frame.append(&mut batch, &mut cast);
        }
        cast(&mut batch);
        if gone {
            return;
        }
    }
}
