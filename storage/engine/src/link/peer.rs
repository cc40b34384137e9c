//! Connections to one other node for the Raft traffic of all shards, one for each `Lane`. They start
//! and end together, and reconnect with back-off.
//!
//! Invariant: each request gets one answer or one error. Requests have no deadline, so when the connection
//! ends, all its pending requests fail at once. Otherwise their callers would wait forever.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join;
use janua_base::ids::ShardId;
use janua_base::task;
use janua_base::version::TooOld;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::identity::Channel;
use super::outbound::{Connection, Lane, MAX_REQUESTS, QueuedRequest};
use super::round_trip::RoundTrip;
use super::wire::{Request, Response};
use super::{Link, Refusal, Rejected};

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

/// Connection to one node.
pub struct Peer {
    node: u64,
    heartbeats: mpsc::Sender<QueuedRequest>,
    entries: mpsc::Sender<QueuedRequest>,
    pub(super) round_trip: Mutex<RoundTrip>,
    up: watch::Sender<bool>,
    /// Time at which the connection last ended.
    lost: Mutex<Option<Instant>>,
    /// One snapshot at a time, so that a peer that accepts none does not block the others.
    pub(super) snapshot: Semaphore,
    ended: CancellationToken,
}

impl Peer {
    /// Connects to a node, and reconnects whenever the connection ends.
    pub fn start(link: &Arc<Link>, node: u64) -> Arc<Self> {
        let (heartbeats, queued_heartbeats) = mpsc::channel(MAX_REQUESTS);
        let (entries, queued_entries) = mpsc::channel(MAX_REQUESTS);
        let peer = Arc::new(Self {
            node,
            heartbeats,
            entries,
            round_trip: Mutex::default(),
            up: watch::Sender::new(false),
            lost: Mutex::default(),
            snapshot: Semaphore::new(1),
            ended: link.closing.child_token(),
        });
        let connector = Connector { link: link.clone(), peer: peer.clone(), refused: None };
        let connecting = connector.run(queued_heartbeats, queued_entries);
        task::named("node connection").on(&link.runtime).spawn(connecting).detach();
        peer
    }

    /// Returns the node's id.
    pub fn node(&self) -> u64 {
        self.node
    }

    /// Returns the time that the network adds to the timeout of a request.
    pub fn margin(&self) -> Duration {
        self.round_trip.lock().margin()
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

    /// Queues a request, in the order of the calls for its lane. The returned channel receives the answer.
    pub fn send(
        &self,
        lane: Lane,
        shard: ShardId,
        request: Request,
    ) -> Result<oneshot::Receiver<Result<Response, PeerError>>, PeerError> {
        if !self.is_up() {
            return Err(PeerError::Unreached(self.node));
        }
        let (answer, answered) = oneshot::channel();
        let queue = match lane {
            Lane::Heartbeats => &self.heartbeats,
            Lane::Entries => &self.entries,
        };
        let queued = QueuedRequest { shard, request, answer };
        queue.try_send(queued).map_err(|_| PeerError::Busy(self.node))?;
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
    async fn run(
        mut self,
        mut heartbeats: mpsc::Receiver<QueuedRequest>,
        mut entries: mpsc::Receiver<QueuedRequest>,
    ) {
        while task::catch_panic(
            "node connection",
            self.stay_connected(&mut heartbeats, &mut entries),
        )
        .await
        .is_err()
        {
            self.set_up(false);
            sleep(task::RESTART_DELAY).await;
        }
    }

    async fn stay_connected(
        &mut self,
        heartbeats: &mut mpsc::Receiver<QueuedRequest>,
        entries: &mut mpsc::Receiver<QueuedRequest>,
    ) {
        let mut backoff = BACKOFF.0;
        loop {
            let start = Instant::now();
            let connect = || self.link.connect(self.peer.node, Channel::Raft);
            let connected = tokio::select! {
                biased;
                connected = try_join(connect(), connect()) => connected,
                () = self.peer.ended.cancelled() => return self.set_up(false),
            };
            match connected {
                Ok((first, second)) => {
                    backoff = BACKOFF.0;
                    self.refused = None;
                    self.set_up(true);
                    let open =
                        |lane| Connection::new(&self.link, &self.peer, lane, start.elapsed());
                    let ended = tokio::select! {
                        biased;
                        ended = open(Lane::Heartbeats).serve(first, heartbeats) => ended,
                        ended = open(Lane::Entries).serve(second, entries) => ended,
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
            while heartbeats.try_recv().is_ok() || entries.try_recv().is_ok() {}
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
        // The time comes first. Without it, `is_lost_for` would report a long outage.
        if self.peer.is_up() && !up {
            *self.peer.lost.lock() = Some(Instant::now());
        }
        self.peer.up.send_replace(up);
        self.link.update_shard_latencies();
        self.link.changed();
        if up {
            tracing::info!(node = self.peer.node, "connected to a node");
        }
    }
}
