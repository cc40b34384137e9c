//! Links between nodes: mutual TLS over TCP. Two connections to each peer carry the Raft traffic
//! of all shards. Others carry snapshots, calls between actors, and control requests, so that none
//! delays another.
//!
//! Links identify nodes by number. Membership is defined by the records, not here.

mod accept;
mod condition;
mod connect;
mod digests;
mod discovery;
mod hello;
mod identity;
mod inbound;
mod leaders;
mod outbound;
mod peer;
mod probation;
mod processes;
mod refusal;
mod revocation;
mod round_trip;
#[cfg(test)]
mod simulated;
pub mod snapshot;
#[cfg(test)]
mod tests;
pub mod wire;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::task;
use parking_lot::{Mutex, RwLock};
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tokio::sync::{Notify, Semaphore, mpsc, watch};
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

pub use self::connect::{connect, exchange, resolve};
pub use self::identity::{Channel, Identity, IdentityError, PROTOCOL, Secrets, expected_node};
pub use self::outbound::Lane;
pub use self::peer::{Peer, PeerError};
pub use self::processes::ProcessInfo;
use self::processes::SeenProcesses;
pub use self::refusal::{Refusal, Rejected};
pub(crate) use self::round_trip::ShardLatency;
use janua_base::ids::ShardId;
use janua_base::node_clock::NodeClock;
use janua_base::timestamp::Timestamp;
use janua_base::version::DataVersions;

use self::wire::Hello;
use super::shard::Shard;

/// Authenticated, encrypted connection to another node.
#[cfg(not(test))]
pub type Stream = tokio_rustls::TlsStream<tokio::net::TcpStream>;
#[cfg(not(test))]
pub use self::revocation::authority_of;
#[cfg(test)]
pub use self::simulated::{Stream, authority_of};

/// Time limit for each step of a new connection: DNS, TCP, TLS and the hellos.
const CONNECT: Duration = Duration::from_secs(2);
/// Maximum number of actor connections that wait to be accepted.
const MAX_WAITING_CONNECTIONS: usize = 16;
/// Maximum number of snapshots sent at once. Others wait, so that disk and network remain
/// available.
const SNAPSHOTS: usize = 2;

/// Function that answers requests on the control channel.
pub type Control = Arc<dyn Fn(u64, Vec<u8>) -> BoxFuture<'static, Vec<u8>> + Send + Sync>;

/// Function that accepts a node, or returns the reason for rejecting it.
pub type Admission = Box<dyn Fn(&Hello) -> Result<(), Refusal> + Send + Sync>;

/// Function that returns the number of durable log writes.
pub type CountWrites = Box<dyn Fn() -> u64 + Send + Sync>;

/// Links of a node.
pub struct Link {
    node: u64,
    process: ProcessInfo,
    data_versions: Arc<DataVersions>,
    /// Version that each other node last reported as supported.
    peer_versions: RwLock<BTreeMap<u64, u16>>,
    identity: watch::Sender<Arc<Identity>>,
    runtime: Handle,
    cluster: OnceLock<[u8; 16]>,
    shards: OnceLock<Vec<Weak<Shard>>>,
    control: OnceLock<Control>,
    admission: OnceLock<Admission>,
    addresses: RwLock<BTreeMap<u64, String>>,
    peers: Mutex<BTreeMap<u64, Arc<Peer>>>,
    met: Mutex<HashMap<u64, Arc<Notify>>>,
    /// Term and leader of each shard, as reported by the leaders.
    leaders: RwLock<BTreeMap<ShardId, (u64, u64)>>,
    /// Counter of changes to `leaders` and to connections.
    leader_changes: watch::Sender<u64>,
    /// Nodes that are about to stop, or must not lead for another reason.
    leaving: RwLock<BTreeSet<u64>>,
    /// This node is about to stop.
    is_leaving: AtomicBool,
    /// The log of this node waits for its disk.
    is_stalled: AtomicBool,
    /// The disk of this node is full, and other nodes can lead.
    is_out_of_space: AtomicBool,
    conditions: Mutex<condition::Conditions>,
    seen: Arc<SeenProcesses>,
    /// Nodes that were removed from the cluster.
    removed: watch::Sender<BTreeSet<u64>>,
    /// Number of log writes at the start of this process, and their present number.
    writes: OnceLock<(u64, CountWrites)>,
    /// Reason for which this process must stop, or has left the cluster.
    rejection: watch::Sender<Option<Refusal>>,
    changed: Arc<Notify>,
    clock: Arc<NodeClock>,
    /// Limits the snapshots sent at once.
    snapshots: Semaphore,
    actors: mpsc::Sender<(u64, Stream)>,
    incoming: Mutex<Option<mpsc::Receiver<(u64, Stream)>>>,
    closing: CancellationToken,
}

impl Link {
    /// Creates the links of a process of `node`. Tasks run on `runtime`;
    /// `changed` is notified when a connection starts or ends.
    pub fn new(
        node: u64,
        process: ProcessInfo,
        identity: Identity,
        runtime: Handle,
        changed: Arc<Notify>,
        data_versions: Arc<DataVersions>,
        clock: Arc<NodeClock>,
    ) -> Arc<Self> {
        let (actors, incoming) = mpsc::channel(MAX_WAITING_CONNECTIONS);
        Arc::new(Self {
            node,
            process,
            data_versions,
            peer_versions: RwLock::default(),
            identity: watch::Sender::new(Arc::new(identity)),
            runtime,
            cluster: OnceLock::new(),
            shards: OnceLock::new(),
            control: OnceLock::new(),
            admission: OnceLock::new(),
            addresses: RwLock::default(),
            peers: Mutex::default(),
            met: Mutex::default(),
            leaders: RwLock::default(),
            leader_changes: watch::Sender::new(0),
            leaving: RwLock::default(),
            is_leaving: AtomicBool::new(false),
            is_stalled: AtomicBool::new(false),
            is_out_of_space: AtomicBool::new(false),
            conditions: Mutex::default(),
            seen: Arc::default(),
            removed: watch::Sender::default(),
            writes: OnceLock::new(),
            rejection: watch::Sender::default(),
            changed,
            clock,
            snapshots: Semaphore::new(SNAPSHOTS),
            actors,
            incoming: Mutex::new(Some(incoming)),
            closing: CancellationToken::new(),
        })
    }

    /// Starts to accept connections at a port.
    pub fn open(self: &Arc<Self>, port: std::net::TcpListener) -> io::Result<()> {
        #[cfg(test)]
        if let Some(port) = simulated::port() {
            let accept = simulated::accept(self.clone(), port);
            task::named("cluster listener").on(&self.runtime).spawn(accept).detach();
            return Ok(());
        }
        port.set_nonblocking(true)?;
        let _runtime = self.runtime.enter();
        self.listen(TcpListener::from_std(port)?);
        Ok(())
    }

    /// Starts to accept connections.
    pub fn listen(self: &Arc<Self>, listener: TcpListener) {
        let link = self.clone();
        let listener = Arc::new(listener);
        let accept = move || accept::accept(link.clone(), listener.clone());
        task::named("cluster listener").on(&self.runtime).spawn_restarting(accept).detach();
    }

    /// Replaces this node's certificate and the trusted authorities. Connections whose peers were
    /// authenticated by another authority end.
    pub fn show(&self, identity: Identity) {
        self.identity.send_replace(Arc::new(identity));
    }

    /// Returns the certificate of this node.
    pub fn identity(&self) -> Arc<Identity> {
        self.identity.borrow().clone()
    }

    /// Returns the Raft id of this node.
    pub fn node(&self) -> u64 {
        self.node
    }

    /// Returns the address at which others reach this node.
    pub fn address(&self) -> &str {
        &self.process.address
    }

    /// Returns the random number of this process.
    pub fn run(&self) -> u64 {
        self.process.run
    }

    /// Sets the function that counts the log writes of this node, before its process adds any.
    pub fn count_writes(&self, count: CountWrites) {
        self.writes.set((count(), count)).ok();
    }

    /// Searches for missing nodes at these addresses, until the link closes.
    pub fn search_at(self: &Arc<Self>, seeds: Vec<String>) {
        if !seeds.is_empty() {
            let link = self.clone();
            let discover = move || discovery::discover(link.clone(), seeds.clone());
            task::named("node discovery").on(&self.runtime).spawn_restarting(discover).detach();
        }
    }

    /// Subscribes to the reason for which this process must stop, or has left the cluster.
    pub fn rejection(&self) -> watch::Receiver<Option<Refusal>> {
        self.rejection.subscribe()
    }

    /// Sets the cluster; nodes of other clusters are rejected.
    pub fn belong_to(&self, cluster: [u8; 16]) {
        self.cluster.set(cluster).ok();
    }

    /// Returns the cluster's id, if it is known.
    pub fn cluster(&self) -> Option<[u8; 16]> {
        self.cluster.get().copied()
    }

    /// Sets the shards that receive Raft traffic.
    pub fn serve(&self, shards: &[Arc<Shard>]) {
        self.shards.set(shards.iter().map(Arc::downgrade).collect()).ok();
    }

    /// Sets the function that answers the control channel.
    pub fn answer_control(&self, control: Control) {
        self.control.set(control).ok();
    }

    /// Returns the clock of this node.
    pub fn clock(&self) -> &Arc<NodeClock> {
        &self.clock
    }

    /// Sets the function that accepts or rejects nodes.
    pub fn admit_by(&self, admission: Admission) {
        self.admission.set(admission).ok();
    }

    /// Records the address of a node.
    pub fn learn(&self, node: u64, address: &str) {
        let known = self.addresses.read().get(&node).is_some_and(|known| known == address);
        if !known && node != self.node && node != 0 && !self.is_removed(node) {
            self.addresses.write().insert(node, address.to_owned());
            self.notice(node).notify_one();
        }
    }

    /// Returns the connection to a node, and starts one if there is none.
    pub fn peer(self: &Arc<Self>, node: u64) -> Arc<Peer> {
        let mut peers = self.peers.lock();
        if self.is_removed(node) {
            // A group keeps a removed member until its leader has replaced it.
            let peer = Peer::start(self, node);
            peer.end();
            return peer;
        }
        peers.entry(node).or_insert_with(|| Peer::start(self, node)).clone()
    }

    /// Checks whether a node is connected and responds.
    pub fn is_up(&self, node: u64) -> bool {
        node == self.node || self.peers.lock().get(&node).is_some_and(|peer| peer.is_up())
    }

    /// Checks whether the connection to a node is down, or was at any time since `then`. A node
    /// that reconnects at once has still lost its leadership.
    pub fn is_lost_since(&self, node: u64, then: Instant) -> bool {
        let peer = self.peers.lock().get(&node).cloned();
        node != self.node && peer.is_none_or(|peer| !peer.is_up() || peer.was_lost_since(then))
    }

    /// Ends the connections with a removed node. It learns the reason when it connects again.
    pub fn forget(&self, node: u64) {
        self.removed.send_if_modified(|removed| removed.insert(node));
        let (peer, nodes) = {
            let mut peers = self.peers.lock();
            (peers.remove(&node), peers.len() + 1)
        };
        if let Some(peer) = peer {
            peer.end();
            self.clock.forget(node, nodes);
        }
        self.addresses.write().remove(&node);
        self.seen.forget(node);
    }

    /// Checks whether a node was removed from the cluster.
    pub fn is_removed(&self, node: u64) -> bool {
        self.removed.borrow().contains(&node)
    }

    /// Checks whether the cluster has other nodes.
    pub(crate) fn has_peers(&self) -> bool {
        !self.peers.lock().is_empty()
    }

    /// Returns once a node was removed from the cluster.
    async fn removed(&self, node: u64) {
        // The sender lives as long as the link.
        drop(self.removed.subscribe().wait_for(|removed| removed.contains(&node)).await);
    }

    /// Returns the receiver of actor connections from other nodes. Only the first call returns it.
    pub fn actor_connections(&self) -> Option<mpsc::Receiver<(u64, Stream)>> {
        self.incoming.lock().take()
    }

    /// Ends all connections, and accepts no more.
    pub fn close(&self) {
        self.closing.cancel();
    }

    /// Sends a request to a node on the control channel. The margin extends the deadline.
    pub async fn call(&self, node: u64, request: &[u8], deadline: Duration) -> io::Result<Vec<u8>> {
        let round_trip = async {
            let mut stream = self.connect(node, Channel::Control).await?;
            let authority = authority_of(&stream);
            tokio::select! {
                biased;
                revoked = self.revoked(node, authority) => Err(revoked),
                answer = exchange(&mut stream, request) => answer,
            }
        };
        let deadline = deadline + self.margin(node);
        timeout(deadline, round_trip).await.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()))
    }

    /// Opens a connection to a node for one channel.
    pub async fn connect(&self, node: u64, channel: Channel) -> io::Result<Stream> {
        let address = self.addresses.read().get(&node).cloned().filter(|_| !self.is_removed(node));
        let address = address.ok_or_else(|| io::Error::other("its address is not known"))?;
        let hello = self.member_hello(node);
        let (stream, theirs) = connect(&self.identity(), &address, channel, hello).await?;
        let theirs = Hello { from: node, ..theirs };
        self.record_version(&theirs).map_err(io::Error::other)?;
        if channel == Channel::Raft {
            self.check_data(&theirs).map_err(io::Error::other)?;
            self.record_process(&theirs);
        }
        Ok(stream)
    }

    pub(crate) fn shard(&self, id: u16) -> Option<Arc<Shard>> {
        self.shards.get()?.get(usize::from(id))?.upgrade()
    }

    fn compare_clocks(&self, node: u64, time: Timestamp) {
        let nodes = self.peers.lock().len() + 1;
        if self.clock.compare(node, time, nodes) {
            self.changed();
        }
    }

    fn changed(&self) {
        self.changed.notify_one();
        self.move_on();
    }

    fn move_on(&self) {
        self.leader_changes.send_modify(|leader_changes| *leader_changes += 1);
    }

    fn notice(&self, node: u64) -> Arc<Notify> {
        self.met.lock().entry(node).or_default().clone()
    }

    /// Returns when a node has connected or its address has changed.
    async fn met(&self, node: u64) {
        self.notice(node).notified().await;
    }

    async fn closed(&self) {
        self.closing.cancelled().await;
    }
}
