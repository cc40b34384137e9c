//! Shards of a node: opening and closing the data directory, and the components that the shards
//! share.

use std::collections::BTreeSet;
use std::io;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use janua_base::ids::{ShardId, ShardKey};
use janua_base::task::{self, Task};
use janua_base::version::DataVersions;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use super::catch_up::CHANGE_EXCHANGES;
use super::compaction::Compactor;
use super::data_directory::DataDirectory;
use super::error::OpenError;
use super::fatal_state::FatalState;
use super::health::Health;
use super::heartbeat_scheduler::HeartbeatScheduler;
use super::link::{Link, Refusal};
use super::log::Log;
use super::opening::{Opening, gather, prepare_shard, start_unless_hanging};
use super::shard::{Leadership, Shard};
use super::supervise::Start;
use super::threads::Threads;
use super::tree::store::Store;
use super::{ClusterListener, Components, Options, blocking, raft, rejection, scrub, space};

/// Time limit for leadership transfers when a node stops, and the pause when no other node can
/// lead.
const TRANSFER_DEADLINE: Duration = Duration::from_secs(3);
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// Unit in which the commit times of successors are compared.
const SIMILAR_SPEED: Duration = Duration::from_millis(50);
/// Time limit for the shards to get a leader during opening; after it, `health` reports the others.
const LEAD_DEADLINE: Duration = Duration::from_secs(10);
/// The same for a node with others. It may lack a quorum, and must then serve its certificates.
const MEMBER_LEAD_DEADLINE: Duration = Duration::from_secs(1);

/// Shards of a node with an open data directory.
pub struct Shards {
    pub(super) node: u64,
    pub(super) founds: bool,
    pub(super) shards: Vec<Arc<Shard>>,
    pub(super) log: Arc<Log>,
    pub(super) store: Arc<Store>,
    pub(super) compactor: Arc<Compactor>,
    pub(super) fatal_state: Arc<FatalState>,
    pub(super) data_versions: Arc<DataVersions>,
    pub(super) directory: Mutex<Option<DataDirectory>>,
    pub(super) link: Option<Arc<Link>>,
    /// Listener of the cluster's port, until the cluster is known.
    pub(super) pending_listener: Mutex<Option<TcpListener>>,
    /// Tasks that run until the directory closes.
    pub(super) tasks: Mutex<Vec<Task>>,
    pub(super) runtime: Mutex<Option<Threads>>,
}

impl Shards {
    /// Opens the data directory, initializes an empty one, and waits until each shard has a leader.
    ///
    /// Decision: the future is boxed. Each calling crate would otherwise compile OpenRaft again.
    pub fn open(
        options: Options,
        components: Components,
    ) -> BoxFuture<'static, Result<Self, OpenError>> {
        Box::pin(Self::open_directory(options, components))
    }

    async fn open_directory(
        options: Options,
        mut components: Components,
    ) -> Result<Self, OpenError> {
        let dir = options.data_dir.clone();
        let failed = move |problem: String| OpenError::DataDirectory { path: dir.clone(), problem };
        let cluster = components.cluster.take();
        let has_peers = cluster.as_ref().is_some_and(|cluster| !cluster.peers.is_empty());
        let opening = blocking::run(move || Opening::begin(options, components)).await;
        let opening = opening.map_err(|error| failed(error.to_string()))??;
        let threads = Threads::start().map_err(|error| failed(error.to_string()))?;
        let runtime = threads.handle().clone();
        let config = raft::config(opening.options.kept_entries)
            .map_err(|error| failed(error.to_string()))?;
        let link = cluster.as_ref().map(|cluster| opening.link(cluster, &runtime)).transpose()?;
        let node = opening.options.node;
        let founds = opening.options.founds;
        let start = Start { node, config, link: link.clone(), founds };
        let opening = Arc::new(opening);
        let ids = (0..opening.options.shards).map(ShardId);
        let prepare = |id| {
            let work = prepare_shard(opening.clone(), id, has_peers);
            task::named("shard start").on(&runtime).spawn(work).continue_on_drop()
        };
        let prepared: Vec<_> = ids.map(prepare).collect();
        let (prepared, mut problem) = gather(prepared, &failed).await;
        let shards: Vec<_> = prepared.iter().map(|prepared| prepared.shard.clone()).collect();
        problem = problem
            .or_else(|| opening.directory.begin_log().err().map(|error| failed(error.to_string())));
        if problem.is_none() {
            let started = prepared.into_iter();
            let started =
                started.map(|shard| start_unless_hanging(shard, start.clone(), runtime.clone()));
            problem = gather(Vec::from_iter(started), &failed).await.1;
        }
        let opening = Arc::into_inner(opening)
            .ok_or_else(|| failed("a shard is still being opened".into()))?;
        let was_clean = opening.directory.clean_state;
        let changed = opening.changed.clone();
        let opened = opening.finish(shards, link, threads);
        let problem =
            problem.or_else(|| opened.start(cluster, changed).err().map(|e| failed(e.to_string())));
        if let Some(problem) = problem {
            opened.close_directory(false).await;
            return Err(problem);
        }
        opened.wait_for_leaders().await;
        opened.scrub(was_clean);
        Ok(opened)
    }

    /// Returns the Raft id of this node.
    pub fn node_id(&self) -> u64 {
        self.node
    }

    /// Returns the supported and agreed data versions.
    pub fn data_versions(&self) -> &Arc<DataVersions> {
        &self.data_versions
    }

    /// Raises the version of the data directory, before it contains data that older programs cannot
    /// read.
    pub fn raise_version(&self, version: u16) -> io::Result<()> {
        let directory = self.directory.lock();
        let Some(directory) = directory.as_ref() else { return Ok(()) };
        directory.raise(version)
    }

    /// Returns the links to other nodes, if there are any.
    pub fn link(&self) -> Option<&Arc<Link>> {
        self.link.as_ref()
    }

    /// Starts heartbeats and connections to other nodes.
    fn start(&self, cluster: Option<ClusterListener>, changed: Arc<Notify>) -> io::Result<()> {
        let runtime = self.runtime.lock();
        let Some(runtime) = runtime.as_ref().map(Threads::handle) else { return Ok(()) };
        let scheduler = HeartbeatScheduler::new(self.node, self.shards.clone(), self.link.clone());
        let named = |name| task::named(name).on(runtime);
        let log = self.log.clone();
        let link = self.link.clone();
        let compactor = self.compactor.clone();
        let space = self.store.space().clone();
        let shards = self.shards.clone();
        space.allow_waiting(true);
        self.tasks.lock().extend([
            self.fatal_state.spawn_essential(named("heartbeats"), scheduler.run(changed)),
            named("disk watch")
                .spawn_restarting(move || rejection::watch_disk(log.clone(), link.clone())),
            named("space watch")
                .spawn_restarting(move || space::monitor(space.clone(), shards.clone())),
            named("log check").spawn_restarting(move || scrub::watch_log(compactor.clone())),
        ]);
        let (Some(link), Some(cluster)) = (&self.link, cluster) else { return Ok(()) };
        cluster.removed.iter().for_each(|node| link.forget(*node));
        let watch = rejection::stop_when_rejected(link.rejection(), self.fatal_state.clone());
        self.tasks.lock().push(self.fatal_state.spawn_essential(named("rejection watch"), watch));
        link.search_at(cluster.seeds);
        link.serve(&self.shards);
        for (node, address) in &cluster.peers {
            link.learn(*node, address);
            link.peer(*node);
        }
        *self.pending_listener.lock() = Some(cluster.listener);
        match cluster.cluster {
            Some(cluster) => self.belong_to(cluster),
            None => Ok(()),
        }
    }

    /// Starts to accept connections from nodes of this cluster, and from no other.
    ///
    /// Invariant: no connection is accepted before the cluster is known. Nodes of an older cluster
    /// may take this one for a former member. Their data must not reach the groups of a new
    /// cluster.
    pub fn belong_to(&self, cluster: [u8; 16]) -> io::Result<()> {
        let Some(link) = &self.link else { return Ok(()) };
        link.belong_to(cluster);
        match self.pending_listener.lock().take() {
            Some(listener) => link.open(listener),
            None => Ok(()),
        }
    }

    /// Returns the reason for which other nodes have rejected this process for good. A removed node is excepted: its
    /// storage stops, but the process remains and reports the removal.
    pub fn rejection(&self) -> Option<Refusal> {
        let rejection = self.link.as_ref()?.rejection();
        let refusal = rejection.borrow().clone();
        refusal.filter(|refusal| !matches!(refusal, Refusal::Removed(_)))
    }

    /// Returns once other nodes have rejected this process for good.
    pub async fn rejected(&self) -> Refusal {
        self.fatal_state.stopped().await;
        match self.rejection() {
            Some(refusal) => refusal,
            None => std::future::pending().await,
        }
    }

    /// Transfers the leadership of all shards to other nodes, before this one stops.
    pub async fn transfer_leadership(&self) {
        let Some(link) = &self.link else { return };
        link.leave();
        let handed = join_all(self.shards.iter().map(|shard| transfer_leadership(shard, link)));
        // The time suffices for a second successor.
        let exchanges = link.exchange_time() * CHANGE_EXCHANGES * 2;
        drop(timeout(TRANSFER_DEADLINE + exchanges, handed).await);
        for shard in self.shards.iter().filter(|shard| !shard.is_alone() && shard.is_leader()) {
            tracing::warn!(shard = shard.id().0, "the leadership of a shard was not transferred");
        }
    }

    /// Returns a shard. The id must be valid for this node.
    pub fn shard(&self, id: ShardId) -> &Arc<Shard> {
        &self.shards[usize::from(id.0)]
    }

    /// Returns the shard to which a key is assigned.
    pub fn of(&self, key: impl Into<ShardKey>) -> &Arc<Shard> {
        self.shard(key.into().shard(self.shards.len() as u16))
    }

    /// Returns all shards.
    pub fn iter(&self) -> std::slice::Iter<'_, Arc<Shard>> {
        self.shards.iter()
    }

    /// Returns the reasons why this node should receive no requests.
    ///
    /// Decision: a shard without a quorum is not such a reason. No other node could serve it either, so a
    /// load balancer would remove all nodes, and the healthy shards would be unreachable too.
    pub fn health(&self) -> Health {
        let disk = self.log.progress().stalled_for().map(|time| {
            format!("the disk has not finished a write for {} seconds", time.as_secs())
        });
        let applying = self.iter().filter(|shard| shard.apply_failure().is_none());
        let own = applying.filter_map(|shard| shard.problem().or_else(|| shard.lag_problem()));
        let reasons = disk.into_iter().chain(own).chain(self.routing_problem());
        let reasons = reasons.collect();
        // Checked last: the failure may have caused the other reasons a moment ago.
        if let Some(reason) = self.fatal_state.reason() {
            return Health { reasons: vec![format!("storage has stopped: {reason}")] };
        }
        Health { reasons }
    }

    /// Returns the reason why this node cannot pass requests to the leaders, although other nodes may.
    fn routing_problem(&self) -> Option<String> {
        if !self.shard(ShardId(0)).is_member() {
            return Some("the node has no replica of the cluster's own records yet".into());
        }
        if !self.iter().any(|shard| shard.is_served()) {
            return Some(
                "the node reaches no leader with a quorum: run `janua cluster status`".into(),
            );
        }
        let leader = self.link.as_ref()?.unreached_leader()?;
        Some(format!("node {leader} leads shards, and only other nodes reach it"))
    }

    /// Returns the bytes on disk of the log and of the state.
    pub fn bytes(&self) -> (u64, u64) {
        (self.log.bytes(), self.store.bytes())
    }

    fn scrub(&self, was_clean: bool) {
        let shards = self.shards.clone();
        if let Some(runtime) = self.runtime.lock().as_ref().and_then(Threads::own) {
            let scrub = move || scrub::run(&shards, was_clean);
            task::named("data check").on(runtime.handle()).spawn_blocking(scrub).detach();
        }
    }

    /// Returns once another node claims to lead the shard.
    async fn is_led_elsewhere(&self, shard: ShardId) {
        let Some(link) = &self.link else { return std::future::pending().await };
        // The sender lives as long as the link.
        drop(link.leader_changes().wait_for(|_| link.leader_of(shard).is_some()).await);
    }

    /// Waits for the leaders of the shards. A node without others waits for as long as its disk works.
    async fn wait_for_leaders(&self) {
        let log = self.log.progress();
        let work = || log.writes() + self.iter().map(|shard| shard.next_index()).sum::<u64>();
        let mut before = work();
        let has_others = self.iter().any(|shard| shard.is_member() && !shard.is_alone());
        let deadline = if has_others { MEMBER_LEAD_DEADLINE } else { LEAD_DEADLINE };
        while timeout(deadline, self.all_have_leaders()).await.is_err()
            && self.iter().all(|shard| shard.is_alone())
            && (work() != before || log.stalled_for().is_some())
        {
            before = work();
        }
    }

    /// Returns once each shard has a leader, or has stopped.
    async fn all_have_leaders(&self) {
        let settled = join_all(self.shards.iter().map(|shard| async {
            let mut leadership = shard.leadership();
            let settled = |now: &Leadership| {
                now.leads || now.stopped || now.leader.is_some_and(|leader| leader != self.node)
            };
            if self.founds && shard.running().is_some() || shard.is_member() {
                tokio::select! {
                    biased;
                    // The sender lives as long as the shard, so waiting cannot fail.
                    _ = leadership.wait_for(settled) => {}
                    () = self.is_led_elsewhere(shard.id()) => {}
                }
            }
        }));
        tokio::select! {
            biased;
            _ = settled => {}
            () = self.fatal_state.stopped() => {}
        }
    }
}

/// Transfers the leadership of a shard. Tries the best voter first, until this node no
/// longer leads or there is no other voter.
async fn transfer_leadership(shard: &Shard, link: &Link) {
    let mut tried = BTreeSet::new();
    while let Some(members) = shard.members() {
        let others = members.voters.iter().copied().filter(|id| *id != link.node());
        let up: Vec<u64> = others.filter(|id| link.can_take_over(*id)).collect();
        let untried =
            up.iter().filter(|id| shard.has_recent_response(**id) && !tried.contains(*id));
        let rank = |id: &u64| {
            let time = link.commit_time(*id, &members.voters).unwrap_or(Duration::MAX);
            let speed = time.as_millis() / SIMILAR_SPEED.as_millis();
            (!link.has_caught_up(*id, shard), link.probation(*id), speed, members.lag(*id))
        };
        match untried.copied().min_by_key(rank) {
            Some(successor) => {
                tried.insert(successor);
                if let Err(problem) = shard.transfer_leadership(successor).await {
                    tracing::info!(shard = shard.id().0, successor, %problem, "a transfer of leadership failed");
                }
            }
            None if up.is_empty() => return,
            None => {
                tried.clear();
                sleep(RETRY_PAUSE).await;
            }
        }
    }
}
