//! Simulated machine: a node with its own disk, clock and runtime. The runtime's time is virtual
//! and advances only when the simulation runs the machine. So a machine can be suspended as by
//! SIGSTOP, and killed at any time.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use janua_base::ids::ShardId;
use janua_base::node_clock::NodeClock;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use openraft::async_runtime::watch::WatchReceiver;
use parking_lot::Mutex;
use tempfile::TempDir;
use tokio::runtime::{Builder, Handle, Runtime};
use tokio::time::{advance, sleep};

use super::host::Host;
use super::logic::Registers;
use super::network::Network;
use crate::files::Disk;
use crate::files::memory::{DiskImage, MemoryDisk};
use crate::link::ProcessInfo;
use crate::shard::Phase;
use crate::tests::{Dice, options};
use crate::{ClusterListener, Components, Health, Options, Shard, Shards};

/// Time of day at the start of a simulation.
const BEGIN: u64 = 1_736_937_000_000;
/// Shard that the simulation tests.
pub const SHARD: ShardId = ShardId(0);

/// Returns the true time, in milliseconds after the start.
pub fn time(now: u64) -> Timestamp {
    Timestamp::from_unix_ms(BEGIN + now)
}

/// Running node.
#[derive(Clone)]
pub struct RunningNode {
    /// Runtime of its tasks.
    pub handle: Handle,
    pub shards: Arc<Shards>,
    pub clock: Arc<NodeClock>,
}

impl RunningNode {
    /// Returns the shard that the simulation tests.
    pub fn shard(&self) -> &Arc<Shard> {
        self.shards.shard(SHARD)
    }

    /// Returns the state of the storage, by the virtual time of the node.
    pub fn health(&self) -> Health {
        let _time = self.handle.enter();
        self.shards.health()
    }

    /// Returns the term in which the node has a lease, by its virtual time.
    pub fn lease_term(&self) -> Option<u64> {
        let _time = self.handle.enter();
        let running = self.shard().running()?;
        let metrics = running.metrics.borrow_watched();
        self.shard().has_lease(&metrics).then_some(metrics.current_term)
    }

    /// Checks whether the node has a replica without a leader, by the virtual time of the node.
    pub fn is_orphaned(&self) -> bool {
        let _time = self.handle.enter();
        self.shard().is_orphaned()
    }
}

/// Running nodes by id, for clients.
pub type RunningNodes = Arc<Mutex<BTreeMap<u64, RunningNode>>>;

/// Id of a copied node in the running_nodes, less the id of the original.
pub const COPY: u64 = 1_000;

/// Environment that all machines share.
#[derive(Clone)]
pub struct Environment {
    /// Network between the machines.
    pub network: Network,
    pub running_nodes: RunningNodes,
    /// Address of each node, as known by the operator.
    pub addresses: Arc<Mutex<BTreeMap<u64, u64>>>,
    /// Nodes that a recovery has removed.
    pub lost: Arc<Mutex<BTreeSet<u64>>>,
    /// Milliseconds since the start.
    pub time: Arc<AtomicU64>,
}

impl Environment {
    /// Creates an environment without machines.
    pub fn new(seed: u64) -> Self {
        Self {
            network: Network::new(seed),
            running_nodes: RunningNodes::default(),
            addresses: Arc::default(),
            lost: Arc::default(),
            time: Arc::default(),
        }
    }
}

type Opened = Arc<Mutex<Option<Result<Arc<Shards>, String>>>>;

/// Simulated machine.
pub struct Machine {
    /// Number of the machine.
    pub id: u64,
    /// Id of its node.
    pub node: u64,
    pub address: u64,
    /// True if the node may create the cluster.
    pub founds: bool,
    /// The other nodes have to reject its node.
    pub is_mistaken: bool,
    /// Addresses that the node has stored, if they are outdated.
    pub stored_addresses: Option<BTreeMap<u64, u64>>,
    pub disk: MemoryDisk,
    pub logic: Arc<Registers>,
    /// Environment of its node.
    pub host: Arc<Host>,
    /// Offset of its clock in milliseconds.
    pub ahead_ms: Arc<AtomicI64>,
    /// Time until which the machine is suspended.
    pub hung_until: u64,
    dir: TempDir,
    environment: Environment,
    running: Option<Running>,
}

struct Running {
    runtime: Runtime,
    clock: Arc<NodeClock>,
    opened: Opened,
    listed: bool,
    /// Time to which the runtime has advanced.
    time: u64,
}

fn url(address: u64) -> String {
    format!("simulated:{address}")
}

impl Machine {
    /// Creates a machine that is switched off. Its node, address and number are equal at first.
    pub fn new(id: u64, environment: &Environment, seed: u64) -> Self {
        let dir = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir());
        environment.network.locate(id, id);
        Self {
            id,
            node: id,
            address: id,
            founds: id == 1,
            is_mistaken: false,
            stored_addresses: None,
            disk: MemoryDisk::default(),
            logic: Arc::default(),
            host: Arc::new(Host {
                machine: id,
                network: environment.network.clone(),
                slow_ms: AtomicU64::new(0),
                dice: Mutex::new(Dice(seed)),
            }),
            ahead_ms: Arc::default(),
            hung_until: 0,
            dir: dir.expect("a directory"),
            environment: environment.clone(),
            running: None,
        }
    }

    /// Id of its node in the running_nodes.
    fn key(&self) -> u64 {
        let is_original = self.environment.addresses.lock().get(&self.node) == Some(&self.address);
        self.node + if is_original { 0 } else { COPY }
    }

    /// Returns its node, if it runs.
    pub fn running_node(&self) -> Option<RunningNode> {
        self.environment.running_nodes.lock().get(&self.key()).cloned()
    }

    /// Returns the number of durable log writes of its node, if it runs.
    pub fn writes(&self) -> Option<u64> {
        let nodes = self.environment.running_nodes.lock();
        nodes.get(&self.key()).map(|node| node.shards.log.progress().writes())
    }

    /// Checks whether other nodes have rejected its process for good.
    pub fn is_rejected(&self) -> bool {
        let opened = self.running.as_ref().map(|running| running.opened.lock());
        match opened.as_deref() {
            Some(Some(Ok(shards))) => shards.rejection().is_some(),
            Some(Some(Err(_))) => true,
            _ => false,
        }
    }

    /// Returns the directory of its log.
    pub fn log_dir(&self) -> PathBuf {
        self.dir.path().join("log")
    }

    /// Copies the data directory.
    pub fn image(&self) -> DiskImage {
        self.disk.image(self.dir.path())
    }

    /// Replaces the data directory while the machine is off.
    pub fn restore(&self, image: &DiskImage) {
        self.disk.restore(&DiskImage::default(), self.dir.path()).expect("an empty disk");
        for directory in ["log", "snapshots", "state"] {
            // The directory does not exist if the node has not opened it yet.
            drop(fs::remove_dir_all(self.dir.path().join(directory)));
        }
        self.disk.restore(image, self.dir.path()).expect("a disk");
    }

    /// Checks whether the program runs, possibly suspended.
    pub fn is_on(&self) -> bool {
        self.running.is_some()
    }

    /// Reason why its shard has stopped for good, if it has.
    pub fn why_its_shard_has_stopped(&self) -> Option<String> {
        let nodes = self.environment.running_nodes.lock();
        match &*nodes.get(&self.key())?.shard().phase.lock() {
            Phase::Stopped(reason) => Some(reason.clone()),
            _ => None,
        }
    }

    /// Checks whether the machine is suspended.
    pub fn is_hung(&self, now: u64) -> bool {
        self.hung_until > now
    }

    /// Starts the program.
    pub fn boot(&mut self, now: u64) {
        assert!(self.running.is_none(), "machine {} runs already", self.id);
        self.host.network.power_on(self.id);
        let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
        let runtime = runtime.expect("a runtime");
        let opened = Opened::default();
        let clock = self.start_clock();
        let opening = opened.clone();
        let cluster = self.cluster(&clock, now);
        let options =
            Options { node: self.node, founds: self.founds, ..options(self.dir.path(), 1) };
        let disk: Arc<dyn Disk> = Arc::new(self.disk.clone());
        let components =
            Components { claim: None, disk, logic: self.logic.clone(), cluster: Some(cluster) };
        runtime.spawn(async move {
            let shards = Shards::open(options, components).await;
            *opening.lock() = Some(shards.map(Arc::new).map_err(|error| error.to_string()));
        });
        self.hung_until = 0;
        self.running = Some(Running { runtime, clock, opened, listed: false, time: now });
    }

    fn cluster(&mut self, clock: &Arc<NodeClock>, now: u64) -> ClusterListener {
        let present = self.environment.addresses.lock().clone();
        let seeds = present.values().copied().map(url).collect();
        let stored = self.stored_addresses.take().unwrap_or(present);
        let lost = self.environment.lost.lock().clone();
        let removed = if lost.contains(&self.node) { BTreeSet::new() } else { lost };
        let others =
            stored.into_iter().filter(|(node, _)| *node != self.node && !removed.contains(node));
        let peers = others.map(|(node, address)| (node, url(address))).collect();
        ClusterListener {
            // This port receives no connections.
            listener: TcpListener::bind("127.0.0.1:0").expect("a port"),
            process: ProcessInfo {
                name: format!("node-{}", self.node),
                address: url(self.address),
                run: (now + 1) * 16 + self.id,
            },
            secrets: Secret::given("what the members of a cluster know").into(),
            clock: clock.clone(),
            cluster: Some([1; 16]),
            peers,
            removed,
            seeds,
        }
    }

    /// Creates the clock of a program that starts now.
    fn start_clock(&self) -> Arc<NodeClock> {
        let time = self.environment.time.clone();
        let ahead = self.ahead_ms.clone();
        let system = move || {
            let now = self::time(time.load(Ordering::Relaxed));
            Timestamp::from_unix_ms(
                now.unix_ms().saturating_add_signed(ahead.load(Ordering::Relaxed)),
            )
        };
        let time = self.environment.time.clone();
        let uptime = move || Duration::from_millis(time.load(Ordering::Relaxed));
        NodeClock::with_uptime(Arc::new(system), Arc::new(uptime))
    }

    /// Runs the machine until `now`, unless it is off or suspended. After a suspension its time
    /// jumps.
    pub fn run(&mut self, now: u64) {
        let hung = self.is_hung(now);
        let Some(running) = self.running.as_mut().filter(|_| !hung) else { return };
        let behind = now.saturating_sub(running.time);
        running.time = now;
        let runtime = &running.runtime;
        self.host.work(|| {
            runtime.block_on(async {
                if behind > 1 {
                    advance(Duration::from_millis(behind - 1)).await;
                }
                sleep(Duration::from_millis(1)).await;
            });
        });
        self.list();
    }

    fn list(&mut self) {
        let key = self.key();
        let Some(running) = self.running.as_mut().filter(|running| !running.listed) else { return };
        match &*running.opened.lock() {
            None => return,
            Some(Ok(shards)) => {
                let handle = running.runtime.handle().clone();
                let shards = shards.clone();
                let clock = running.clock.clone();
                let node = RunningNode { handle, shards, clock };
                self.environment.running_nodes.lock().insert(key, node);
            }
            // The disk reports the error, and the machine will be repaired.
            Some(Err(error)) => {
                let is_expected = self.disk.is_troubled() || self.is_mistaken;
                assert!(is_expected, "node {}: {error}", self.node);
            }
        }
        running.listed = true;
    }

    /// Ends the program permanently.
    pub fn switch_off(&mut self) {
        let Some(running) = self.running.take() else { return };
        self.disk.cut_power_after(0);
        let node = self.environment.running_nodes.lock().remove(&self.key());
        self.host.work(|| {
            drop(node);
            drop(running);
        });
    }

    /// Ends the program at once, with or without a power failure. After a power failure the peers
    /// receive no notice. Data without a completed sync is lost, except for a part of the last
    /// appended bytes.
    pub fn kill(&mut self, power: bool, dice: &mut Dice) {
        let Some(running) = self.running.take() else { return };
        let network = &self.host.network;
        if power {
            network.power_off(self.id);
        } else {
            network.end(self.id);
        }
        // Writes of the program during its end do not reach the disk.
        self.disk.cut_power_after(0);
        let node = self.environment.running_nodes.lock().remove(&self.key());
        self.host.work(|| {
            drop(node);
            drop(running.opened);
            drop(running.runtime);
        });
        self.disk.mend();
        self.disk.restart(|added| dice.roll(added as u64 + 1) as usize).expect("power");
        if dice.roll(4) == 0 {
            // The directory does not exist if the node has not opened it yet.
            drop(fs::remove_dir_all(self.dir.path().join("state")));
        }
    }
}
