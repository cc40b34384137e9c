//! Sessions with other nodes: ractor_cluster over streams that are already encrypted and
//! authenticated.
//!
//! Decision: of two nodes, only the one with the greater id connects and reconnects, so that a pair has one
//! session.
//!
//! ractor_cluster requires a listener of its own, which would bypass the authentication of nodes. It is
//! therefore bound to the loopback interface and has no certificate, so that no handshake with it can
//! succeed.

use std::collections::{HashMap, HashSet};
use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use janua_base::ids::ShardId;
use janua_base::task;
use ractor::{Actor, ActorRef};
use ractor_cluster::node::{NodeConnectionMode, NodeServerSessionInformation};
use ractor_cluster::{
    BoxRead, BoxWrite, ClusterBidiStream, IncomingEncryptionMode, NodeEventSubscription,
    NodeServer, NodeServerMessage,
};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::watch;

use super::{Gateway, GatewayMessage};
use crate::error::RequestError;

/// Maximum length of a batch from another node; far above the length of batches that are sent.
const MAX_BATCH_BYTES: u64 = 2 * 1024 * 1024;

/// Timeout for a connection to become a link.
const HANDSHAKE: Duration = Duration::from_secs(2);

/// Delay before a reconnection: the first one, and the maximum.
const PAUSES: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(200));

/// Both ends of a connection are already authenticated, so the cookie that ractor_cluster requires
/// protects nothing.
const COOKIE: &str = "janua";

/// Another node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Peer {
    /// The node's id.
    pub id: u64,
    /// The node's name.
    pub name: String,
}

/// A connection to another node.
pub type Stream = Box<dyn Duplex>;

/// A bidirectional byte stream.
pub trait Duplex: AsyncRead + AsyncWrite + Send + Unpin + 'static {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Duplex for T {}

/// The other nodes of the cluster, and mutually authenticated, encrypted connections with them.
pub trait Links: Send + Sync + 'static {
    /// The id of this node.
    fn node(&self) -> u64;

    /// The current list of other nodes.
    fn peers(&self) -> watch::Receiver<Vec<Peer>>;

    /// The latest term of a shard that other nodes report, and its leader.
    fn leader_of(&self, _: ShardId) -> Option<(u64, u64)> {
        None
    }

    /// True if a node responds.
    fn is_up(&self, _: u64) -> bool {
        true
    }

    /// The usual round trip to a node that responds.
    fn round_trip(&self, _: u64) -> Option<Duration> {
        None
    }

    /// Changes when another node reports that it leads a shard, connects or disconnects.
    fn leader_changes(&self) -> watch::Receiver<u64> {
        watch::channel(0).1
    }

    /// Connects to another node. The attempt has its own time limit.
    fn connect(&self, peer: u64) -> BoxFuture<'static, io::Result<Stream>>;

    /// The next incoming connection, with the id of its node. Returns `None` if there will be no
    /// more.
    fn accept(&self) -> BoxFuture<'_, Option<(u64, Stream)>>;
}

/// Maintains a session with every peer while the gateway runs. `name` is that of the gateway's actor.
pub(super) async fn maintain(
    gateway: &Gateway,
    links: Arc<dyn Links>,
    actor: ActorRef<GatewayMessage>,
    name: String,
) -> Result<(), RequestError> {
    let failed = |error: &dyn std::fmt::Display| RequestError::unavailable(error.to_string());
    let rejecting_acceptor =
        Some(IncomingEncryptionMode::Tls(rejecting_acceptor().map_err(|error| failed(&error))?));
    let isolated = Some(NodeConnectionMode::Isolated);
    // ractor_cluster treats two nodes with the same host and port as one, so each has its own host
    // name.
    let server =
        NodeServer::new(0, COOKIE.into(), name.clone(), name, rejecting_acceptor, isolated)
            .with_listen_addr(IpAddr::V4(Ipv4Addr::LOCALHOST))
            .with_max_inbound_frame_size(MAX_BATCH_BYTES);
    #[expect(clippy::disallowed_methods, reason = "`Gateway::problem` reports its end")]
    let (server, _) = Actor::spawn(None, server, ()).await.map_err(|error| failed(&error))?;
    let subscription = Box::new(Events(actor));
    let subscribe = NodeServerMessage::SubscribeToEvents { id: "gateway".into(), subscription };
    server.cast(subscribe).map_err(|error| failed(&error))?;
    gateway.0.server.set(server.clone()).ok();
    let listener = task::named("gateway listener").spawn_restarting({
        let links = links.clone();
        let server = server.clone();
        move || accept(links.clone(), server.clone())
    });
    let connector = task::named("gateway connection").spawn_restarting({
        let gateway = gateway.clone();
        move || connect_to_peers(gateway.clone(), links.clone(), server.clone())
    });
    gateway.0.running.lock().extend([listener, connector]);
    Ok(())
}

/// Passes incoming connections to the server.
async fn accept(links: Arc<dyn Links>, server: ActorRef<NodeServerMessage>) {
    while let Some((peer, stream)) = links.accept().await {
        if add_session(&server, peer, stream, true).is_err() {
            return;
        }
    }
}

/// Connects to every peer with a lower id, now and whenever one is added.
async fn connect_to_peers(
    gateway: Gateway,
    links: Arc<dyn Links>,
    server: ActorRef<NodeServerMessage>,
) {
    let mut peers = links.peers();
    let mut connections = HashMap::new();
    loop {
        let present: HashSet<u64> = peers.borrow_and_update().iter().map(|peer| peer.id).collect();
        connections.retain(|peer, _| present.contains(peer));
        for peer in present.into_iter().filter(|peer| *peer < gateway.node()) {
            connections.entry(peer).or_insert_with(|| {
                let gateway = gateway.clone();
                let links = links.clone();
                let server = server.clone();
                let connect = move || call(gateway.clone(), links.clone(), server.clone(), peer);
                task::named("gateway connection").spawn_restarting(connect)
            });
        }
        if peers.changed().await.is_err() {
            return;
        }
    }
}

/// Keeps the connection to one peer until that node is removed.
async fn call(
    gateway: Gateway,
    links: Arc<dyn Links>,
    server: ActorRef<NodeServerMessage>,
    peer: u64,
) {
    let is_peer = |peers: &Vec<Peer>| peers.iter().any(|known| known.id == peer);
    let mut peers = links.peers();
    let mut changes = gateway.changes();
    let mut pause = PAUSES.0;
    while is_peer(&peers.borrow_and_update()) {
        if gateway.reaches(peer) {
            pause = PAUSES.0;
            tokio::select! {
                _ = changes.wait_for(|_| !gateway.reaches(peer)) => {}
                changed = peers.changed() => if changed.is_err() { return },
            }
            continue;
        }
        match links.connect(peer).await {
            Ok(stream) => {
                if add_session(&server, peer, stream, false).is_err() {
                    return;
                }
                // A connection that does not become a link in time is retried.
                let reached = changes.wait_for(|_| gateway.reaches(peer));
                if gateway.arrives_within(peer, HANDSHAKE, reached).await {
                    continue;
                }
            }
            Err(error) => tracing::debug!(peer, %error, "a node cannot be called"),
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(PAUSES.1);
    }
}

fn add_session(
    server: &ActorRef<NodeServerMessage>,
    peer: u64,
    stream: Stream,
    is_server: bool,
) -> Result<(), ()> {
    let stream = Box::new(NamedStream { peer, stream });
    let opened = NodeServerMessage::ConnectionOpenedExternal { stream, is_server };
    server.cast(opened).map_err(drop)
}

/// A stream with the name of its peer.
struct NamedStream {
    peer: u64,
    stream: Stream,
}

impl ClusterBidiStream for NamedStream {
    fn split(self: Box<Self>) -> (BoxRead, BoxWrite) {
        let (read, write) = tokio::io::split(self.stream);
        (Box::new(read), Box::new(write))
    }

    fn peer_label(&self) -> Option<String> {
        Some(self.peer.to_string())
    }
}

/// Notifies the gateway's actor when sessions open or close.
struct Events(ActorRef<GatewayMessage>);

impl NodeEventSubscription for Events {
    fn node_session_opened(&self, _: NodeServerSessionInformation) {}

    fn node_session_authenticated(&self, _: NodeServerSessionInformation) {}

    fn node_session_ready(&self, session: NodeServerSessionInformation) {
        let _ = self.0.cast(GatewayMessage::Ready(session));
    }

    fn node_session_disconnected(&self, session: NodeServerSessionInformation) {
        let _ = self.0.cast(GatewayMessage::Ended(session));
    }
}

/// Resolver that never returns a certificate.
#[derive(Debug)]
struct NoCertificate;

impl ResolvesServerCert for NoCertificate {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        None
    }
}

fn rejecting_acceptor() -> Result<tokio_rustls::TlsAcceptor, rustls::Error> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let config = rustls::ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(NoCertificate));
    Ok(Arc::new(config).into())
}
