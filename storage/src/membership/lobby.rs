//! Cluster port of a node that belongs to no cluster yet. It tells the nodes that connect that no
//! cluster is here, and detects members that expect one of their nodes at this address.

use std::io;
use std::net::TcpListener as Port;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use janua_base::timestamp::Timestamp;
use janua_engine::link::wire::{self, Hello, Welcome};
use janua_engine::link::{Identity, Refusal, Secrets, expected_node};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::rustls::server::Acceptor;

/// Time limit for one connection.
const VISIT: Duration = Duration::from_secs(10);
/// Maximum number of concurrent connections.
const MAX_VISITS: usize = 64;
/// Pause after a failed accept.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Cluster port of a node that belongs to no cluster yet.
pub struct Lobby<'a> {
    /// Port of the node.
    pub port: &'a Port,
    /// Secrets of the cluster.
    pub secrets: &'a Secrets,
    /// Number of this run.
    pub run: u64,
    /// Returns the current time.
    pub now: &'a (dyn Fn() -> Timestamp + Sync),
    /// Returns the rank of this node if it is about to create a cluster.
    pub rank: &'a (dyn Fn() -> Option<u64> + Sync),
}

/// Node that a member of a cluster expects at this address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpectedNode {
    /// Number of the node, if the member has named it.
    pub node: Option<u64>,
    /// Address of the member, if it has the secret of this node.
    pub member: Option<String>,
}

impl Lobby<'_> {
    /// Answers connections for ever.
    pub async fn attend(&self) -> io::Error {
        loop {
            if let Err(error) = self.answer_all(false).await {
                return error;
            }
        }
    }

    /// Answers connections until a member of a cluster expects one of its nodes here.
    pub async fn wait_for_member(&self) -> io::Result<ExpectedNode> {
        self.answer_all(true).await
    }

    /// Answers connections. Returns only if the port fails, or if `ends` is set and a member expects a
    /// node here.
    async fn answer_all(&self, ends: bool) -> io::Result<ExpectedNode> {
        let port = self.port.try_clone()?;
        port.set_nonblocking(true)?;
        let listener = TcpListener::from_std(port)?;
        let mut visits = FuturesUnordered::new();
        loop {
            tokio::select! {
                accepted = listener.accept(), if visits.len() < MAX_VISITS => match accepted {
                    Ok((stream, _)) => visits.push(timeout(VISIT, self.answer(stream))),
                    Err(_) => sleep(RETRY_PAUSE).await,
                },
                Some(answered) = visits.next() => if ends && let Ok(Some(expected)) = answered {
                    return Ok(expected);
                }
            }
        }
    }

    /// Answers one connection. The name in the handshake shows which node the other one expects,
    /// even if it has another secret.
    async fn answer(&self, stream: TcpStream) -> Option<ExpectedNode> {
        let handshake = LazyConfigAcceptor::new(Acceptor::default(), stream).await.ok()?;
        let expected = handshake.client_hello().server_name().and_then(expected_node);
        let greeted = async {
            let identity = Identity::new(self.secrets, expected.unwrap_or(0), (self.now)());
            let identity = identity.map_err(io::Error::other)?;
            let mut stream = handshake.into_stream(identity.server()).await?;
            let hello: Hello = wire::read(&mut stream, wire::MAX_HELLO_BYTES).await?;
            let refusal = if hello.run == self.run {
                Refusal::SameProcess
            } else {
                Refusal::NoCluster((self.rank)())
            };
            wire::write(&mut stream, &Welcome::No(refusal)).await?;
            io::Result::Ok(hello)
        };
        let hello = greeted.await.ok();
        // A member that returns contacts every stored address, before it names any node.
        let returns =
            hello.as_ref().is_some_and(|hello| hello.cluster.is_some() && hello.from != 0);
        let member = hello.map(|hello| hello.address);
        (expected.is_some() || returns).then_some(ExpectedNode { node: expected, member })
    }
}
