//! Activity tracking of connections, in order to close idle and slow ones, and to estimate their memory.
//!
//! hyper has a timeout for request heads, but only for HTTP/1. It needs a timer for each request
//! and does not start before the version is known. A check every few seconds covers all cases.

use std::convert::Infallible;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use super::buffers;
use crate::memory::{Charge, Place};
use crate::settings::Timeouts;

/// Activity of a connection. Times are milliseconds since it was accepted.
pub struct Activity {
    accepted: Instant,
    in_flight: AtomicU32,
    /// True until the first request.
    is_new: AtomicBool,
    /// True for HTTP/2. Its streams are multiplexed, so bytes between requests are not a slow head.
    is_http2: AtomicBool,
    /// End of the last request.
    quiet_since: AtomicU64,
    /// Start of the head that is being received, plus one; zero if there is none.
    head_since: AtomicU64,
    /// True if bytes were written and not flushed yet.
    is_sending: AtomicBool,
    place: Arc<Place>,
    /// The limit of hyper for a head, in bytes.
    max_head: usize,
    /// Bytes received since the connection last had nothing to do.
    burst: AtomicUsize,
    max_burst: AtomicUsize,
    /// Signals a read that waits for memory.
    paused: Notify,
}

/// Reason to close a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CloseReason {
    /// The head of a request was not completed in time.
    SlowHead,
    /// The connection had no request for too long.
    Idle,
}

/// Guard of a request in progress.
pub struct InFlight {
    activity: Arc<Activity>,
    _charge: Charge,
}

impl Activity {
    /// Creates the state of a newly accepted connection.
    pub fn new(place: Arc<Place>, max_head: usize) -> Self {
        place.resize(buffers::CONNECTION_BYTES);
        Self {
            accepted: Instant::now(),
            in_flight: AtomicU32::new(0),
            is_new: AtomicBool::new(true),
            is_http2: AtomicBool::new(false),
            quiet_since: AtomicU64::new(0),
            head_since: AtomicU64::new(0),
            is_sending: AtomicBool::new(false),
            place,
            max_head,
            burst: AtomicUsize::new(0),
            max_burst: AtomicUsize::new(0),
            paused: Notify::new(),
        }
    }

    /// Records that the head of a request is complete. The request holds `bytes` of memory.
    pub fn begin(self: &Arc<Self>, is_http2: bool, bytes: usize) -> InFlight {
        self.in_flight.fetch_add(1, Ordering::Relaxed);
        self.head_since.store(0, Ordering::Relaxed);
        if self.is_new.load(Ordering::Relaxed) {
            self.is_http2.store(is_http2, Ordering::Relaxed);
            self.is_new.store(false, Ordering::Relaxed);
            self.estimate_buffers();
        }
        InFlight { activity: Arc::clone(self), _charge: self.place.charge(bytes) }
    }

    /// Returns the place of the connection in the pool of memory.
    pub fn place(&self) -> &Arc<Place> {
        &self.place
    }

    /// Returns the reason to close the connection now, if there is one.
    pub fn close_reason(&self, timeouts: &Timeouts) -> Option<CloseReason> {
        if self.in_flight.load(Ordering::Relaxed) > 0 {
            return None;
        }
        let waited = |since: u64| Duration::from_millis(self.now().saturating_sub(since));
        let head_since = self.head_since.load(Ordering::Relaxed);
        if self.is_new.load(Ordering::Relaxed) {
            return (waited(0) >= timeouts.head).then_some(CloseReason::SlowHead);
        }
        if head_since > 0 && waited(head_since - 1) >= timeouts.head {
            return Some(CloseReason::SlowHead);
        }
        let quiet_since = self.quiet_since.load(Ordering::Relaxed);
        (waited(quiet_since) >= timeouts.idle).then_some(CloseReason::Idle)
    }

    fn now(&self) -> u64 {
        self.accepted.elapsed().as_millis() as u64
    }

    /// Wakes the task of the connection whenever a paused read may continue.
    ///
    /// Decision: the read itself does not wait in the queue. hyper may stop to poll it, and it would keep its turn.
    pub async fn resume_reads(&self) -> Infallible {
        loop {
            self.paused.notified().await;
            self.place.pool().wait_for_room().await;
        }
    }

    /// True if the connection must read nothing now. The body of an HTTP/1 request already has its memory.
    fn must_pause(&self) -> bool {
        let reads_only_body =
            self.in_flight.load(Ordering::Relaxed) > 0 && !self.is_http2.load(Ordering::Relaxed);
        self.place.is_displaced() || (self.place.pool().is_overdrawn() && !reads_only_body)
    }

    fn estimate_buffers(&self) {
        let is_http1 =
            !self.is_new.load(Ordering::Relaxed) && !self.is_http2.load(Ordering::Relaxed);
        let burst = self.max_burst.load(Ordering::Relaxed);
        self.place.resize(buffers::of_connection(burst, self.max_head, is_http1));
    }

    fn record_bytes(&self, count: usize) {
        let burst = self.burst.fetch_add(count, Ordering::Relaxed).saturating_add(count);
        if self.max_burst.fetch_max(burst, Ordering::Relaxed) < burst {
            self.estimate_buffers();
        }
        let between_requests = self.in_flight.load(Ordering::Relaxed) == 0
            && self.head_since.load(Ordering::Relaxed) == 0
            && !self.is_http2.load(Ordering::Relaxed);
        if between_requests {
            self.head_since.store(self.now() + 1, Ordering::Relaxed);
        }
    }
}

impl InFlight {
    /// True if the earlier responses of the connection were sent completely.
    pub fn is_next(&self) -> bool {
        !self.activity.is_sending.load(Ordering::Relaxed)
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        let activity = &self.activity;
        activity.quiet_since.store(activity.now(), Ordering::Relaxed);
        if activity.in_flight.fetch_sub(1, Ordering::Relaxed) == 1 && self.is_next() {
            activity.burst.store(0, Ordering::Relaxed);
        }
    }
}

/// A stream that reports its use to the activity tracking. After its drop, the owner receives the inner stream.
pub struct TrackedStream<S> {
    /// `None` only during the drop.
    stream: Option<(S, oneshot::Sender<S>)>,
    activity: Arc<Activity>,
}

impl<S: Unpin> TrackedStream<S> {
    /// Wraps `stream`.
    pub fn new(stream: S, activity: Arc<Activity>) -> (Self, oneshot::Receiver<S>) {
        let (owner, returned) = oneshot::channel();
        (Self { stream: Some((stream, owner)), activity }, returned)
    }

    fn poll<T>(
        &mut self,
        poll: impl FnOnce(Pin<&mut S>) -> Poll<io::Result<T>>,
    ) -> Poll<io::Result<T>> {
        match &mut self.stream {
            Some((stream, _)) => poll(Pin::new(stream)),
            None => Poll::Ready(Err(io::ErrorKind::NotConnected.into())),
        }
    }
}

impl<S> Drop for TrackedStream<S> {
    fn drop(&mut self) {
        if let Some((stream, owner)) = self.stream.take() {
            // Without an owner, the connection closes.
            drop(owner.send(stream));
        }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for TrackedStream<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.activity.must_pause() {
            self.activity.paused.notify_one();
            return Poll::Pending;
        }
        let before = buffer.filled().len();
        let read = self.poll(|stream| stream.poll_read(context, buffer));
        if buffer.filled().len() > before {
            self.activity.record_bytes(buffer.filled().len() - before);
        }
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for TrackedStream<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.activity.is_sending.store(true, Ordering::Relaxed);
        self.poll(|stream| stream.poll_write(context, bytes))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = self.poll(|stream| stream.poll_flush(context));
        if flushed.is_ready() {
            self.activity.is_sending.store(false, Ordering::Relaxed);
        }
        flushed
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll(|stream| stream.poll_shutdown(context))
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.activity.is_sending.store(true, Ordering::Relaxed);
        self.poll(|stream| stream.poll_write_vectored(context, slices))
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.as_ref().is_some_and(|(stream, _)| stream.is_write_vectored())
    }
}
