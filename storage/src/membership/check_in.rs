//! Check of a returning node with the members of its cluster, before it opens its data. It detects a
//! second process with the same identity, a wrong name, and a configuration for another cluster.

use std::io;
use std::time::Duration;

use futures::future::join_all;
use janua_base::timestamp::Timestamp;
use janua_base::version::{OLDEST, TooOld};
use janua_engine::link::wire::Hello;
use janua_engine::link::{
    self, Channel, Identity, IdentityError, ProcessInfo, Refusal, Rejected, Secrets,
};
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

use super::node_identity::{NodeIdentity, hex};

/// Time limit for members to respond, before a node starts without them.
const RESPONSE: Duration = Duration::from_millis(500);
/// Further round trips that a distant member receives: TCP, TLS and hello, with a lost packet.
const ROUND_TRIPS: u32 = 6;
/// Time for which members may take the last process of this node for alive.
const LAST_PROCESS: Duration = Duration::from_secs(3);
/// Pause between two checks.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Returning node that contacts the members of its cluster.
pub struct CheckIn<'a> {
    /// Identity in the data directory; `None` if the directory contains a cluster that never ran.
    pub identity: Option<&'a NodeIdentity>,
    pub process: &'a ProcessInfo,
    /// Addresses in `cluster.join`.
    pub seeds: &'a [String],
    /// Secrets of the cluster.
    pub secrets: &'a Secrets,
    /// Newest version that this node supports.
    pub supported: u16,
}

/// Reasons why a node must not start.
#[derive(Debug, thiserror::Error)]
pub enum CheckInError {
    /// A member rejects the process.
    #[error("this node cannot start: {0}")]
    Refused(Refusal),
    /// The node has left the cluster for good.
    #[error(
        "this node (number {0}) has been removed from the cluster. To join again it needs an empty data directory: this \
         one contains an old copy of the cluster's data"
    )]
    Removed(u64),
    /// The configuration names another cluster.
    #[error(
        "cluster.join names {address}, which belongs to another cluster than the data directory: clear \
         cluster.join to continue with the cluster of this directory ({cluster}), or use another, empty \
         data directory to join the other one. The accounts in this directory exist nowhere else"
    )]
    OtherCluster {
        address: String,
        /// Id of the cluster in the data directory.
        cluster: String,
    },
    /// The node's certificate could not be created.
    #[error(transparent)]
    Identity(#[from] IdentityError),
}

/// Response from one address.
struct Response {
    address: String,
    is_seed: bool,
    result: io::Result<()>,
}

/// Waits for the time in which a running member responds. The system of a member that hangs or starts
/// still accepts connections, which shows the round trip.
async fn response_time(address: &str) {
    sleep(RESPONSE).await;
    let start = Instant::now();
    if timeout(RESPONSE, TcpStream::connect(address)).await.is_ok() {
        sleep(start.elapsed() * ROUND_TRIPS).await;
    }
}

impl CheckIn<'_> {
    /// Returns the agreed version, if it is newer than this node supports. A node that was offline may
    /// not have it in its own directory.
    pub async fn run(&self, now: Timestamp) -> Result<u16, CheckInError> {
        let node = self.identity.map_or(0, |identity| identity.node);
        if self.identity.is_some_and(|identity| identity.removed.contains(&node)) {
            return Err(CheckInError::Removed(node));
        }
        let identity = Identity::new(self.secrets, node, now)?;
        let start = Instant::now();
        loop {
            let round = Instant::now();
            let responses = self.contact_all(&identity).await;
            // Distant members notice the end of a process later.
            let deadline = start + LAST_PROCESS + round.elapsed() * 3;
            match self.evaluate(responses) {
                Err(CheckInError::Refused(Refusal::Duplicate { .. }))
                    if Instant::now() < deadline =>
                {
                    sleep(RETRY_PAUSE).await;
                }
                result => return result,
            }
        }
    }

    async fn contact_all(&self, identity: &Identity) -> Vec<Response> {
        let (peers, own) = match self.identity {
            Some(identity) => (identity.peers.values().collect(), identity.address.as_ref()),
            None => (Vec::new(), None),
        };
        // Another process may use a copy of the directory at the last address of this node.
        let own = own.filter(|address| **address != self.process.address);
        let known = peers.into_iter().chain(own).map(|address| (address, false));
        let targets = known.chain(self.seeds.iter().map(|seed| (seed, true)));
        let contacted = targets.map(|(name, is_seed)| async move {
            let addresses = timeout(RESPONSE, link::resolve(name)).await;
            let addresses = addresses.ok().and_then(Result::ok).unwrap_or_default();
            join_all(addresses.into_iter().map(|address| async move {
                let result = self.contact(identity, &address).await;
                Response { address, is_seed, result }
            }))
            .await
        });
        join_all(contacted).await.into_iter().flatten().collect()
    }

    async fn contact(&self, identity: &Identity, address: &str) -> io::Result<()> {
        let hello = Hello {
            cluster: self.identity.map(|identity| identity.cluster),
            from: self.identity.map_or(0, |identity| identity.node),
            data: self.supported,
            name: self.process.name.clone(),
            address: self.process.address.clone(),
            run: self.process.run,
            ..Hello::default()
        };
        let connected = link::connect(identity, address, Channel::Control, hello);
        tokio::select! {
            connected = connected => connected.map(drop),
            () = response_time(address) => Err(io::ErrorKind::TimedOut.into()),
        }
    }

    /// Decides from the responses. A node of another cluster prevents only the start of a lone founder, whose first
    /// start has lacked `cluster.join`. All other nodes start, and report it in the status.
    fn evaluate(&self, responses: Vec<Response>) -> Result<u16, CheckInError> {
        let lone_founder =
            self.identity.filter(|identity| identity.founded && identity.peers.is_empty());
        let mut agreed = OLDEST;
        let mut other = None;
        for Response { address, is_seed, result } in responses {
            match result {
                Ok(_) => {}
                Err(error) => match Rejected::reason(&error) {
                    Some(Refusal::TooOld(TooOld { agreed: theirs, .. })) => {
                        agreed = agreed.max(*theirs);
                    }
                    Some(Refusal::OtherCluster) if is_seed => other = Some(address),
                    Some(Refusal::Removed(node)) => return Err(CheckInError::Removed(*node)),
                    Some(
                        refusal @ (Refusal::Duplicate { .. }
                        | Refusal::NameTaken { .. }
                        | Refusal::Superseded { .. }),
                    ) => return Err(CheckInError::Refused(refusal.clone())),
                    _ => {}
                },
            }
        }
        let Some((address, founder)) = other.zip(lone_founder) else { return Ok(agreed) };
        Err(CheckInError::OtherCluster { address, cluster: hex(&founder.cluster) })
    }
}
