//! Cluster membership: the nodes, and the placement of shards on them. It reads the nodes' records
//! in shard 0. The engine then moves every group that this node leads to its placement.

mod admission;
pub mod check_in;
pub mod control;
mod disks;
mod drain;
mod exclusions;
mod foreign_nodes;
pub mod join;
mod large_tenants;
mod leader_choice;
pub mod liveness;
pub mod lobby;
mod monitor;
pub mod node_identity;
pub mod operator_token;
pub mod placement;
mod planner;
mod propose;
mod rebuild;
mod reconcile;
pub mod recovery;
pub mod repair;
mod run;
mod set_time;
pub mod status;
#[cfg(test)]
mod tests;
mod version_agreement;
mod zones;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::join_all;
use janua_base::codec;
use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_base::space::SpaceState;
use janua_base::task::Task;
use janua_base::timestamp::Timestamp;
use janua_engine::link::{Identity, IdentityError, Link, PROTOCOL, Secrets};
use janua_engine::{Members, Shards};
use janua_state::cluster::{self, Announce, Cluster, Node, NodeState, ShardMap, Version};
use janua_state::frame::view::View;
use parking_lot::Mutex;
use tokio::sync::{Notify, watch};

use self::control::{ControlRequest, ControlResponse, Report};
use self::monitor::Observations;
pub use self::monitor::{Election, ElectionCause, LocalView, Reachability};
use self::node_identity::NodeIdentity;
pub use self::propose::ProposalError;
pub use self::set_time::TimeNotSet;
use self::status::{Describe, Sample};
pub use self::version_agreement::{ClusterSettings, StartError};

/// Time limit for a connected node to answer a request, in addition to the exchanges with it.
const CALL_DEADLINE: Duration = Duration::from_secs(4);
/// Number of exchanges that a request takes at most: TCP, TLS, hello, request and commit, with lost packets.
const CALL_EXCHANGES: u32 = 12;

/// Function that returns the current time and random bytes, which the layer above provides.
pub type TimeAndSeed = Arc<dyn Fn() -> (Timestamp, [u8; 32]) + Send + Sync>;

/// Parameters of a node.
pub struct NodeOptions {
    pub name: String,
    /// Failure domain.
    pub zone: Option<String>,
    /// Address for clients.
    pub http_address: String,
    /// The setting `http.public_url`, which a new node must have too.
    pub public_url: String,
    /// Addresses in `cluster.join`.
    pub seeds: Vec<String>,
    /// Data directory.
    pub data_dir: PathBuf,
    /// Identity from the data directory at the start.
    pub identity: Option<NodeIdentity>,
    /// The node has just created the cluster.
    pub founded: bool,
    /// The setting `cluster.max_data_version`.
    pub max_data_version: Option<u16>,
    /// Clusters from which a new one was recovered.
    pub supersedes: Vec<[u8; 16]>,
    /// Number of replicas of each shard, until it is recorded.
    pub replicas: usize,
    /// Minimum time between the move of a connected node's last replica and its removal. Load balancers notice
    /// meanwhile that the node is not ready.
    pub removal_delay: Duration,
    /// Time without a reachable majority after which requests no longer wait for an election.
    pub quorum_timeout: Duration,
    /// Secrets of the cluster.
    pub secrets: Secrets,
}

/// Records of all nodes.
pub type Known = Option<Arc<Vec<Node>>>;

/// Returns the versions of a node that supports this data version.
pub fn version(supported: u16) -> Version {
    let parts = [
        env!("CARGO_PKG_VERSION_MAJOR"),
        env!("CARGO_PKG_VERSION_MINOR"),
        env!("CARGO_PKG_VERSION_PATCH"),
    ];
    Version {
        protocol: PROTOCOL,
        data: supported,
        program: parts.map(|part| part.parse().unwrap_or_default()),
    }
}

/// Membership of this node in the cluster. Its tasks end when it is dropped.
pub struct Membership {
    inner: Arc<Inner>,
    _tasks: Vec<Task>,
}

struct Inner {
    shards: Arc<Shards>,
    link: Arc<Link>,
    options: NodeOptions,
    identity: Mutex<NodeIdentity>,
    key: Key,
    stamp: TimeAndSeed,
    /// Signals possible changes of the nodes' records.
    records_changed: Notify,
    /// Signals possible changes of the records of their disks.
    disks_changed: watch::Sender<()>,
    /// Records of all nodes, including removed ones, once they are known.
    known: watch::Sender<Known>,
    /// Counter of requests to transfer leadership to the preferred nodes at once.
    rebalances: watch::Sender<u64>,
    /// This node is draining, and its replicas have moved.
    is_drained: AtomicBool,
    /// This node has left the cluster. Each request reads it, so it does not take the lock of `identity`.
    is_removed: AtomicBool,
    /// Planned nodes of all shards.
    shard_map: watch::Sender<ShardMap>,
    /// Signals possible changes of the cluster-wide settings.
    settings_changed: Notify,
    /// Lock held while a node joins or a version is agreed on.
    proposal_lock: tokio::sync::Mutex<()>,
    /// Current secrets of the cluster.
    secrets: Mutex<Secrets>,
    observations: Mutex<Observations>,
    /// Descriptions of the foreign nodes that the last search has found.
    foreign_nodes: Mutex<Vec<String>>,
    /// Source of this node's facts.
    describe: OnceLock<Describe>,
    /// This node's samples of the last hour, oldest first.
    samples: Mutex<VecDeque<Sample>>,
}

/// Reads this node's replica of shard 0.
fn read_registry<T>(
    shards: &Shards,
    read: impl FnOnce(&dyn Records) -> Result<T, StorageError>,
) -> Result<T, StorageError> {
    let records = shards.shard(ShardId(0)).follow();
    read(&records.map_err(|unavailable| StorageError::Io(unavailable.to_string()))?)
}

impl Membership {
    /// Starts the membership. The cluster's id must be in the records or in the directory.
    pub fn start(
        shards: Arc<Shards>,
        options: NodeOptions,
        key: Key,
        stamp: TimeAndSeed,
    ) -> Result<Option<Self>, StartError> {
        let Some(link) = shards.link().cloned() else { return Ok(None) };
        let data_versions = shards.data_versions();
        // The node waits for a bad replica of shard 0 like a new one.
        let has_records = !shards.shard(ShardId(0)).is_outdated();
        if has_records {
            data_versions.record_agreed(read_registry(&shards, cluster::agreed)?);
        }
        data_versions.check_node(data_versions.supported())?;
        let cluster = match &options.identity {
            Some(identity) => identity.cluster,
            None => read_registry(&shards, |records| {
                let recorded = View::new(records, TenantNumber::CLUSTER).get::<Cluster>(())?;
                let missing = || StorageError::Damaged("a cluster without an id".into());
                Ok(recorded.ok_or_else(missing)?.id)
            })?,
        };
        let mut identity = options.identity.clone().unwrap_or(NodeIdentity {
            node: shards.node_id(),
            cluster,
            shards: shards.iter().count() as u16,
            incarnation: 0,
            agreed: data_versions.agreed(),
            founded: options.founded,
            address: None,
            supersedes: options.supersedes.clone(),
            peers: BTreeMap::new(),
            removed: BTreeSet::new(),
        });
        identity.incarnation += 1;
        identity.address = Some(link.address().to_owned());
        identity.write(&options.data_dir).map_err(StorageError::from)?;
        let inner = Arc::new(Inner {
            is_removed: identity.removed.contains(&shards.node_id()).into(),
            link: link.clone(),
            secrets: Mutex::new(options.secrets.clone()),
            shard_map: watch::Sender::default(),
            settings_changed: Notify::new(),
            proposal_lock: tokio::sync::Mutex::default(),
            options,
            identity: Mutex::new(identity),
            key,
            stamp,
            records_changed: Notify::new(),
            disks_changed: watch::Sender::default(),
            known: watch::Sender::default(),
            rebalances: watch::Sender::default(),
            is_drained: AtomicBool::default(),
            observations: Mutex::default(),
            foreign_nodes: Mutex::default(),
            describe: OnceLock::new(),
            samples: Mutex::default(),
            shards,
        });
        run::watch(&inner);
        if has_records {
            inner.known.send_replace(Some(Arc::new(inner.all_nodes()?)));
            inner.apply_settings();
        }
        link.answer_control(Inner::control(&inner));
        link.admit_by(Inner::admission(&inner));
        inner.shards.belong_to(cluster).map_err(StorageError::from)?;
        Ok(Some(Self { _tasks: run::start_tasks(&inner), inner }))
    }

    /// Returns the nodes that were not removed, according to this one.
    pub fn nodes(&self) -> Result<Vec<Node>, StorageError> {
        self.inner.nodes()
    }

    /// Subscribes to the nodes' records, including removed ones.
    pub fn known(&self) -> watch::Receiver<Known> {
        self.inner.known.subscribe()
    }

    /// Replaces the secrets of the cluster. Connections that another secret authenticated end.
    pub fn set_secrets(&self, secrets: Secrets) -> Result<(), IdentityError> {
        *self.inner.secrets.lock() = secrets;
        self.inner.renew()
    }

    /// Transfers the leadership of all shards to the preferred nodes at once.
    pub async fn rebalance(&self) -> Result<(), StorageError> {
        let nodes = self.nodes()?;
        let calls = nodes.iter().map(|node| self.inner.call(node.id, &ControlRequest::Rebalance));
        // A node that does not respond cannot lead either.
        drop(join_all(calls).await);
        Ok(())
    }

    /// Sets the time of all shards back to that of the nodes.
    pub async fn set_time(&self) -> Result<(), TimeNotSet> {
        self.inner.set_time().await
    }

    /// Returns the clocks that the operator has to correct while this node continues to serve.
    pub fn warnings(&self) -> Vec<String> {
        self.inner.warnings().into_iter().map(|(_, warning)| warning).collect()
    }

    /// Returns the id of the cluster.
    pub fn cluster_id(&self) -> [u8; 16] {
        self.inner.identity.lock().cluster
    }

    /// True if this node has been removed from the cluster. It never serves again.
    pub fn is_removed(&self) -> bool {
        self.inner.is_removed.load(Ordering::Relaxed)
    }

    /// Returns the reason why this node should get no requests, apart from problems of its shards.
    pub fn problem(&self) -> Option<String> {
        if self.is_removed() {
            return Some("the node has been removed from the cluster".into());
        }
        if self.inner.is_drained.load(Ordering::Relaxed) {
            return Some("the node is leaving the cluster".into());
        }
        let problem = || "the node's clock differs from the clocks of a quorum: correct it".into();
        self.inner.link.clock().is_deviating().then(problem).or_else(|| self.inner.start_problem())
    }
}

/// Returns the leader with the latest term in the reports.
fn leader_of(reports: &[(u64, Report)], id: ShardId) -> Option<(u64, Members)> {
    let led = reports.iter().flat_map(|(node, report)| {
        let led = report.leads.iter().filter(move |(shard, _)| *shard == id);
        led.map(|(_, members)| (*node, members))
    });
    led.max_by_key(|(_, members)| members.term).map(|(node, members)| (node, members.clone()))
}

impl Inner {
    fn nodes(&self) -> Result<Vec<Node>, StorageError> {
        let mut nodes = self.all_nodes()?;
        nodes.retain(|node| node.state != NodeState::Removed);
        Ok(nodes)
    }

    fn all_nodes(&self) -> Result<Vec<Node>, StorageError> {
        read_registry(&self.shards, cluster::nodes)
    }

    fn me(&self) -> u64 {
        self.shards.node_id()
    }

    /// Ends the connections with nodes that have left the cluster, and stores that for the next start.
    fn ban(&self, nodes: &BTreeSet<u64>) -> io::Result<()> {
        nodes.iter().filter(|node| **node != self.me()).for_each(|node| self.link.forget(*node));
        let mut identity = self.identity.lock();
        if nodes.is_subset(&identity.removed) {
            return Ok(());
        }
        let mut changed = identity.clone();
        changed.removed.extend(nodes);
        changed.peers.retain(|node, _| !nodes.contains(node));
        changed.write(&self.options.data_dir)?;
        *identity = changed;
        if nodes.contains(&self.me()) {
            self.is_removed.store(true, Ordering::Relaxed);
            tracing::error!("this node has been removed from the cluster: stop it");
        }
        Ok(())
    }

    /// Returns the current record of this node.
    fn announcement(&self) -> Announce {
        Announce {
            id: self.me(),
            name: self.options.name.clone(),
            zone: self.options.zone.clone(),
            http_address: self.options.http_address.clone(),
            cluster_address: self.link.address().to_owned(),
            version: version(self.shards.data_versions().supported()),
            incarnation: self.identity.lock().incarnation,
        }
    }

    /// Renews the node's certificate.
    fn renew(&self) -> Result<(), IdentityError> {
        let secrets = self.secrets.lock().clone();
        self.link.show(Identity::new(&secrets, self.me(), self.link.clock().system_time())?);
        Ok(())
    }

    fn report(&self) -> Report {
        let leads = self.shards.iter().filter_map(|shard| Some((shard.id(), shard.members()?)));
        let led = self.shards.iter().filter(|shard| shard.is_leader());
        let capacity = self.shards.room().map_or(u64::MAX, |room| room.record_capacity);
        let has_room = self.shards.space().state() == SpaceState::Normal;
        Report {
            leads: leads.collect(),
            led_bytes: led.map(|shard| shard.record_bytes()).sum(),
            capacity_bytes: if has_room { capacity } else { 0 },
        }
    }

    /// Returns the shards that each node leads, for the nodes that respond.
    async fn reports(&self, nodes: &[Node]) -> Vec<(u64, Report)> {
        let calls = nodes.iter().map(|node| async {
            if node.id == self.me() {
                Some((node.id, self.report()))
            } else {
                match self.call(node.id, &ControlRequest::Report).await? {
                    ControlResponse::Report(report) => Some((node.id, report)),
                    _ => None,
                }
            }
        });
        join_all(calls).await.into_iter().flatten().collect()
    }

    fn request_rebalance(&self) -> ControlResponse {
        self.link.end_probations();
        self.settings_changed.notify_one();
        self.rebalances.send_modify(|times| *times += 1);
        ControlResponse::Done
    }

    /// Sends a request to a node, which may be this one. The wait ends with the connection to it.
    async fn call(&self, node: u64, message: &ControlRequest) -> Option<ControlResponse> {
        if node == self.me() {
            return matches!(message, ControlRequest::Rebalance).then(|| self.request_rebalance());
        }
        let request = codec::encode(message).ok()?;
        let mut connections = self.link.leader_changes();
        let lost = async { while self.link.is_up(node) && connections.changed().await.is_ok() {} };
        tokio::select! {
            biased;
            () = lost => None,
            answer = self.link.call(node, &request, self.call_deadline()) => codec::decode(&answer.ok()?).ok(),
        }
    }

    fn call_deadline(&self) -> Duration {
        CALL_DEADLINE + self.link.exchange_time() * CALL_EXCHANGES
    }
}
