//! The gateway: calls between nodes. Each node has one actor that other nodes can send to, over
//! ractor_cluster. All other actors are local.
//!
//! A call ends in one of three ways: a reply, a failure without any effect, or an unknown outcome
//! because the link broke or the call timed out. The caller handles each case.

mod actor;
pub(crate) mod backup;
mod cancellable_stream;
mod chunks;
pub(crate) mod distance;
mod frame;
mod hashing;
mod inbound;
mod link;
pub(crate) mod log_pages;
mod members;
mod receiving_node;
pub(crate) mod remote;
mod sessions;
mod signing;

#[cfg(test)]
mod tests;

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

pub use actor::GatewayMessage;
use bytes::Bytes;
pub use chunks::{Chunk, Chunks, Source};
use dashmap::DashMap;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use janua_base::codec;
use janua_base::ids::ShardId;
use janua_base::task::{self, Task};
pub use link::{CallError, CallReply};
pub use members::MemberLinks;
use parking_lot::Mutex;
use ractor::{Actor, ActorRef, ActorStatus};
pub use sessions::{Links, Peer, Stream};
use tokio::sync::{SetOnce, watch};

use self::actor::GatewayActor;
pub(crate) use self::frame::Kind;
use self::frame::{Frame, Part};
use self::link::PeerLink;
pub use self::receiving_node::ReceivingNode;
use crate::cluster::moves::release::report_copy;
use crate::cluster::recovery;
use crate::error::RequestError;
use crate::request::context::Operation;
use crate::runtime::LocalNode;
use crate::{mail, session};

/// Time for the last replies to be transmitted.
const DRAIN_DELAY: Duration = Duration::from_millis(100);

/// Time after which a peer that does not respond counts as lost.
const LOST: Duration = Duration::from_millis(1_500);

/// Handler of requests that other nodes have received.
pub trait RequestHandler: Send + Sync + 'static {
    /// Answers a request whose client waits for `within`. If its body arrives in `chunks`, they are
    /// requested as they are read.
    fn work(
        &self,
        request: Bytes,
        chunks: Option<Chunks>,
        within: Duration,
    ) -> BoxFuture<'static, ReplyContent>;

    /// Answers the message of a replica that serves requests itself.
    fn read_index(&self, message: Bytes) -> BoxFuture<'static, Option<Vec<u8>>>;
}

/// Reply to another node.
pub enum ReplyContent {
    /// Head and body.
    Whole(Bytes, Bytes),
    /// The head, and a body that is sent as its reader requests it.
    Chunks(Bytes, BoxStream<'static, Chunk>),
}

/// A call of another node that is being processed.
struct ActiveCall(Gateway);

impl Drop for ActiveCall {
    fn drop(&mut self) {
        self.0.0.active_calls.send_modify(|count| *count -= 1);
    }
}

/// Calls other nodes and serves their calls. Clones share the same gateway.
#[derive(Clone)]
pub struct Gateway(Arc<Inner>);

struct Inner {
    node: u64,
    local: Weak<LocalNode>,
    worker: SetOnce<Arc<dyn RequestHandler>>,
    links: DashMap<u64, Arc<PeerLink>>,
    others: Arc<dyn Links>,
    peers: watch::Receiver<Vec<Peer>>,
    /// Number of times that links have opened or closed.
    changes: watch::Sender<u64>,
    /// Starts at the time of the start, so that it exceeds the numbers of all earlier runs.
    next_link: AtomicU64,
    /// Random number of the node's current run.
    incarnation: u64,
    next_call: AtomicU64,
    /// Number of calls of other nodes that are being processed.
    active_calls: watch::Sender<usize>,
    /// The connection tasks and the root actor.
    running: Mutex<Vec<Task>>,
    server: OnceLock<ActorRef<ractor_cluster::NodeServerMessage>>,
    actor: OnceLock<ActorRef<GatewayMessage>>,
}

impl Gateway {
    /// Starts the gateway of a node, with links to all its peers. The future is boxed, so that only
    /// this crate compiles the actors.
    pub(crate) fn start(
        local: &Arc<LocalNode>,
        links: Arc<dyn Links>,
    ) -> BoxFuture<'static, Result<Self, RequestError>> {
        let first_call = u64::from_be_bytes(local.clock.random());
        let first_link = local.clock.now().unix_ms();
        Box::pin(Self::start_with(Arc::downgrade(local), links, (first_call, first_link)))
    }

    async fn start_with(
        local: Weak<LocalNode>,
        links: Arc<dyn Links>,
        (first_call, first_link): (u64, u64),
    ) -> Result<Self, RequestError> {
        let gateway = Self(Arc::new(Inner {
            node: links.node(),
            local,
            worker: SetOnce::new(),
            links: DashMap::new(),
            peers: links.peers(),
            others: links.clone(),
            changes: watch::Sender::new(0),
            // After a restart, a node must not accept replies to calls of its previous run.
            next_link: first_link.into(),
            incarnation: first_call,
            next_call: first_call.into(),
            active_calls: watch::Sender::default(),
            running: Mutex::default(),
            server: OnceLock::new(),
            actor: OnceLock::new(),
        }));
        let failed = |error: ractor::SpawnErr| RequestError::unavailable(error.to_string());
        let name = actor::unique_name(gateway.node());
        #[expect(clippy::disallowed_methods, reason = "`Gateway::problem` reports its end")]
        let spawned = Actor::spawn(Some(name.clone()), GatewayActor, gateway.clone()).await;
        let (actor, _) = spawned.map_err(failed)?;
        gateway.0.actor.set(actor.clone()).ok();
        sessions::maintain(&gateway, links, actor, name).await?;
        Ok(gateway)
    }

    /// Returns when all calls of other nodes are complete, or after this time.
    pub async fn finish(&self, within: Duration) {
        let mut active_calls = self.0.active_calls.subscribe();
        if !self.has_peers() {
            return;
        }
        let finished = active_calls.wait_for(|count| *count == 0);
        if tokio::time::timeout(within, finished).await.is_err() {
            tracing::warn!("cancelling unfinished calls of other nodes");
        }
        // A call ends when its reply is queued, so the last replies may still be on their way.
        tokio::time::sleep(DRAIN_DELAY + self.max_round_trip()).await;
    }

    /// Counts a call as active until the returned guard is dropped.
    fn count_call(&self) -> ActiveCall {
        self.0.active_calls.send_modify(|count| *count += 1);
        ActiveCall(self.clone())
    }

    /// Closes all links.
    pub fn stop(&self) {
        self.0.running.lock().clear();
        if let Some(server) = self.0.server.get() {
            server.stop(None);
        }
        if let Some(actor) = self.0.actor.get() {
            actor.stop(None);
        }
    }

    /// Reason why no other node can connect to this one, if an internal error causes that.
    pub fn problem(&self) -> Option<String> {
        let has_stopped = |status| matches!(status, ActorStatus::Stopping | ActorStatus::Stopped);
        let server = self.0.server.get().is_some_and(|server| has_stopped(server.get_status()));
        let actor = self.0.actor.get().is_some_and(|actor| has_stopped(actor.get_status()));
        let problem = || "the node no longer receives calls of other nodes: start it again".into();
        (server || actor).then(problem)
    }

    /// Sets the handler for requests that other nodes forward.
    pub fn serve(&self, worker: Arc<dyn RequestHandler>) {
        self.0.worker.set(worker).ok();
    }

    /// The id of this node.
    pub fn node(&self) -> u64 {
        self.0.node
    }

    /// True if the cluster has other nodes.
    pub fn has_peers(&self) -> bool {
        !self.0.peers.borrow().is_empty()
    }

    /// Creates an operation id if there are other nodes that may have to retry the request.
    pub fn operation(&self) -> Option<Operation> {
        let node = self.0.node;
        let incarnation = self.0.incarnation;
        self.has_peers().then(|| Operation { node, incarnation, number: self.next_call() })
    }

    /// The latest term of a shard that other nodes report, and its leader.
    pub fn leader_of(&self, shard: ShardId) -> Option<(u64, u64)> {
        self.0.others.leader_of(shard)
    }

    /// Changes when another node reports that it leads a shard, connects or disconnects.
    pub fn leader_changes(&self) -> watch::Receiver<u64> {
        self.0.others.leader_changes()
    }

    /// True if there is a link to this node.
    pub fn reaches(&self, peer: u64) -> bool {
        self.0.links.contains_key(&peer)
    }

    /// True if there is a link to this node, and it responds.
    pub fn is_responsive(&self, peer: u64) -> bool {
        self.reaches(peer) && self.0.others.is_up(peer)
    }

    /// The other nodes that respond.
    pub(crate) fn responsive_peers(&self) -> Vec<u64> {
        let peers: Vec<u64> = self.0.peers.borrow().iter().map(|peer| peer.id).collect();
        peers.into_iter().filter(|peer| self.is_responsive(*peer)).collect()
    }

    /// Returns when a peer has been silent for longer than high load would explain.
    pub async fn wait_for_silence(&self, peer: u64) {
        let mut leader_changes = self.leader_changes();
        loop {
            // Without a sender, the value never changes again.
            if leader_changes.wait_for(|_| !self.0.others.is_up(peer)).await.is_err() {
                return std::future::pending().await;
            }
            let back = leader_changes.wait_for(|_| self.0.others.is_up(peer));
            if !self.arrives_within(peer, LOST, back).await {
                return;
            }
        }
    }

    /// Returns as soon as a peer does not respond, which high load may also cause.
    pub async fn wait_until_down(&self, peer: u64) {
        if self.leader_changes().wait_for(|_| !self.0.others.is_up(peer)).await.is_err() {
            std::future::pending().await
        }
    }

    /// Waits for a link to a peer. Returns false if there is none in the time that a new connection takes.
    pub async fn wait_for_link(&self, peer: u64) -> bool {
        let mut changes = self.changes();
        self.arrives_within(peer, LOST, changes.wait_for(|_| self.reaches(peer))).await
    }

    /// Changes when a link opens or closes.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.0.changes.subscribe()
    }

    /// The name of a peer.
    pub fn name_of(&self, peer: u64) -> String {
        let peers = self.0.peers.borrow();
        let known = peers.iter().find(|known| known.id == peer);
        known.map_or_else(|| peer.to_string(), |known| known.name.clone())
    }

    /// Forwards a request to another node.
    pub async fn forward(
        &self,
        peer: u64,
        head: Bytes,
        body: Bytes,
        within: Duration,
    ) -> Result<CallReply, CallError> {
        self.call(peer, Kind::Request, head, body, within).await
    }

    /// Forwards a request whose body is sent in chunks. The body is not read until the other node
    /// has confirmed that it can serve the request.
    pub async fn forward_chunks(
        &self,
        peer: u64,
        head: Bytes,
        source: &mut impl Source,
        within: Duration,
    ) -> Result<CallReply, CallError> {
        let link = self.link(peer).ok_or(CallError::Unreachable)?;
        link.call_in_chunks(self.next_call(), head, source, within).await
    }

    pub(crate) fn call(
        &self,
        peer: u64,
        kind: Kind,
        head: Bytes,
        body: Bytes,
        within: Duration,
    ) -> BoxFuture<'_, Result<CallReply, CallError>> {
        Box::pin(async move {
            let link = self.link(peer).ok_or(CallError::Unreachable)?;
            link.call((kind, self.next_call()), head, body, within).await
        })
    }

    fn next_call(&self) -> u64 {
        self.0.next_call.fetch_add(1, Ordering::Relaxed)
    }

    fn link(&self, peer: u64) -> Option<Arc<PeerLink>> {
        self.0.links.get(&peer).map(|link| link.clone())
    }

    /// Sends a reply over the current link, or over the one that is being established.
    async fn reply(&self, peer: u64, frame: Frame) {
        let mut changes = self.changes();
        let linked = changes.wait_for(|_| self.reaches(peer));
        if self.arrives_within(peer, Duration::from_secs(1), linked).await
            && let Some(link) = self.link(peer)
        {
            link.send(frame);
        }
    }

    /// Processes a call of a peer. Returns `None` if processing did not complete.
    async fn work(&self, peer: u64, part: Part, chunks: Option<Chunks>) -> Option<ReplyContent> {
        let received = Instant::now();
        let within = Duration::from_millis(part.within_ms.into());
        let work = async {
            match part.kind {
                Kind::Request | Kind::Stream => {
                    // A starting node has links before it can serve requests.
                    let worker = self.0.worker.wait().await;
                    let left = within.saturating_sub(received.elapsed());
                    let work = worker.work(part.bytes, chunks, left);
                    Some(ReceivingNode::new(self.clone(), peer, left).scope(work).await)
                }
                Kind::ReadIndex => whole(self.0.worker.get()?.read_index(part.bytes).await),
                Kind::Hash => whole(hashing::work(&self.0.local.upgrade()?, &part.bytes).await),
                Kind::Sign => whole(signing::work(&self.0.local.upgrade()?, &part.bytes).await),
                Kind::Write => whole(remote::write(&self.0.local.upgrade()?, &part.bytes).await),
                Kind::Read => whole(remote::read(&self.0.local.upgrade()?, &part.bytes).await),
                Kind::Position => {
                    whole(backup::position(&self.0.local.upgrade()?, &part.bytes).await)
                }
                Kind::Tenants => {
                    whole(recovery::list_tenants(&*self.0.local.upgrade()?, &part.bytes).await)
                }
                Kind::Copy => {
                    let report = report_copy(&*self.0.local.upgrade()?, &part.bytes).await;
                    whole(codec::encode(&report).ok())
                }
                Kind::LogPage => {
                    whole(log_pages::answer(&*self.0.local.upgrade()?, &part.bytes).await)
                }
                Kind::Load => whole(codec::encode(&self.0.local.upgrade()?.meters.report()).ok()),
                Kind::Outbox => {
                    whole(mail::stored::answer(&self.0.local.upgrade()?, &part.bytes).await)
                }
                Kind::MailStatus => whole(mail::status::answer(&self.0.local.upgrade()?).await),
                Kind::BackUp => backup::part(&self.0.local.upgrade()?, &part.bytes).await,
                Kind::Watch => session::serve_watcher(&self.0.local.upgrade()?, &part.bytes),
                _ => None,
            }
        };
        tokio::time::timeout(within, task::catch_panic("gateway call", work)).await.ok()?.ok()?
    }
}

fn whole(done: Option<Vec<u8>>) -> Option<ReplyContent> {
    done.map(|done| ReplyContent::Whole(done.into(), Bytes::new()))
}
