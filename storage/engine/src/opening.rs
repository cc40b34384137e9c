//! Steps of opening a node: the directory, the log, the state, and then each shard separately.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};

use futures::future::join_all;
use janua_base::caches::{self, Size};
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::task::{self, TaskError};
use janua_base::version::DataVersions;
use parking_lot::{Mutex, RwLock};
use tokio::runtime::Handle;
use tokio::sync::{Notify, mpsc, watch};

use super::compaction::{Compactor, Schedule};
use super::data_directory::{Claim, DataDirectory};
use super::dispute::Disputes;
use super::error::OpenError;
use super::fatal_state::FatalState;
use super::files::Disk;
use super::leader_liveness::LeaderLiveness;
use super::lease::Lease;
use super::link::{Identity, IdentityError, Link, ShardLatency};
use super::log::Log;
use super::log::store::ShardLog;
use super::promise::Promises;
use super::raft::machine::Core;
use super::read_index::ApplyProgress;
use super::replica_removal::ReplicaRemoval;
use super::shard::{Confirmation, Leadership, Phase, Shard};
use super::shards::Shards;
use super::snapshot::Snapshots;
use super::space::{Space, Waiting};
use super::supervise::{self, Start};
use super::threads::Threads;
use super::tree::store::Store;
use super::tree_loading::{self, StartAttempts};
use super::{ClusterListener, Components, Options};

/// Free space for a start. With less, sled may fail to open, and its intact state would be discarded.
const MIN_START_BYTES: u64 = 512 * 1024;

/// Data directory that is being opened, with the components that its shards share.
pub struct Opening {
    pub options: Options,
    pub components: Components,
    pub directory: DataDirectory,
    pub log: Arc<Log>,
    pub store: Arc<Store>,
    pub snapshots: Arc<Snapshots>,
    pub fatal_state: Arc<FatalState>,
    pub changed: Arc<Notify>,
    pub data_versions: Arc<DataVersions>,
}

impl Opening {
    /// Locks the directory and opens its log, snapshots and state. Blocks.
    pub fn begin(mut options: Options, mut components: Components) -> Result<Self, OpenError> {
        let dir = options.data_dir.clone();
        let claim = match components.claim.take() {
            Some(claim) => claim,
            None => Claim::take(&*components.disk, &dir)?,
        };
        let directory = claim.open(&components.disk, options.shards)?;
        let space = Arc::new(Space::open(&components.disk, &options));
        if let Some(disk) = space.measure() {
            if disk.free < MIN_START_BYTES {
                let problem = "its disk is full; enlarge it, or remove other files".into();
                return Err(OpenError::DataDirectory { path: dir, problem });
            }
            options.fit_into(disk);
        }
        let fatal_state = Arc::new(FatalState::default());
        let log_disk: Arc<dyn Disk> =
            Arc::new(Waiting { inner: components.disk.clone(), space: space.clone() });
        let log = Arc::new(Log::open(&options, directory.clean_log, &log_disk, &fatal_state)?);
        let snapshots = Arc::new(Snapshots::open(&components.disk, &dir)?);
        components.disk.sync_dir(&dir).map_err(|error| OpenError::unusable(&dir, error))?;
        directory.begin_state().map_err(|error| OpenError::unusable(&dir, error))?;
        let state = dir.join("state");
        let store = Store::open(&state, options.cache_bytes, options.shards)
            .map_err(|error| OpenError::unusable(&state, error))?;
        let store = store.with_space(space).with_classifier(components.logic.classifier());
        let store = Arc::new(store);
        let changed = Arc::new(Notify::new());
        let data_versions = Arc::new(DataVersions::new(options.supported));
        data_versions.record_agreed(options.agreed);
        Ok(Self {
            options,
            components,
            directory,
            log,
            store,
            snapshots,
            fatal_state,
            changed,
            data_versions,
        })
    }

    fn core(&self, id: ShardId) -> Result<Arc<Core>, OpenError> {
        let log_damaged = |error: StorageError| OpenError::LogDamaged {
            file: self.log.damaged_file(),
            problem: error.to_string(),
        };
        Ok(Arc::new(Core {
            supported: self.options.supported,
            node: self.options.node,
            shard: id,
            store: self.store.clone(),
            snapshots: self.snapshots.clone(),
            log: ShardLog::open(&self.log, id).map_err(log_damaged)?,
            fatal_state: self.fatal_state.clone(),
            logic: self.components.logic.clone(),
            tree: RwLock::default(),
            progress: ApplyProgress::default(),
            observers: RwLock::default(),
            stopped: Mutex::default(),
            applying_since: Mutex::default(),
            snapshotting: Mutex::default(),
            closing: AtomicBool::default(),
            snapshot_bytes: AtomicU64::default(),
        }))
    }

    /// Creates the links to other nodes.
    pub fn link(
        &self,
        cluster: &ClusterListener,
        runtime: &Handle,
    ) -> Result<Arc<Link>, OpenError> {
        let node = self.options.node;
        let unmade = |error: IdentityError| OpenError::unusable(&self.options.data_dir, error);
        let identity =
            Identity::new(&cluster.secrets, node, cluster.clock.system_time()).map_err(unmade)?;
        let process = cluster.process.clone();
        let handle = runtime.clone();
        let changed = self.changed.clone();
        let data_versions = self.data_versions.clone();
        if !cluster.peers.is_empty() {
            cluster.clock.require_quorum();
        }
        let clock = cluster.clock.clone();
        let link = Link::new(node, process, identity, handle, changed, data_versions, clock);
        let progress = self.log.progress().clone();
        link.remember_peers(self.log.peer_writes(), &progress);
        link.count_writes(Box::new(move || progress.writes()));
        Ok(link)
    }

    /// Finishes opening, with the shards that could be prepared.
    pub fn finish(
        self,
        shards: Vec<Arc<Shard>>,
        link: Option<Arc<Link>>,
        threads: Threads,
    ) -> Shards {
        for shard in &shards {
            watch_growth(shard, self.options.snapshot_log_bytes);
        }
        watch_hold_ups(&shards, &self.log, self.options.snapshot_log_bytes);
        caches::register("log_index", &self.log, |log| Size::entries(log.entry_count() as usize));
        let compactor = Arc::new(Compactor {
            shards: shards.clone(),
            log: self.log.clone(),
            store: self.store.clone(),
            disk: self.components.disk,
            dir: self.options.data_dir,
            damaged_file: Mutex::default(),
            unused_after_rewrite: 0.into(),
        });
        let schedule = link.as_ref().zip(self.options.purge_within).map(|(link, within)| {
            let compactor = compactor.clone();
            let clock = link.clock().clone();
            task::named("compaction").on(threads.handle()).spawn_restarting(move || {
                Schedule::open(compactor.clone(), within, clock.now()).run(clock.clone())
            })
        });
        Shards {
            compactor,
            node: self.options.node,
            founds: self.options.founds,
            shards,
            log: self.log,
            store: self.store,
            fatal_state: self.fatal_state,
            data_versions: self.data_versions,
            directory: Mutex::new(Some(self.directory)),
            link,
            pending_listener: Mutex::default(),
            tasks: Mutex::new(schedule.into_iter().collect()),
            runtime: Mutex::new(Some(threads)),
        }
    }
}

/// Shard that is restored and can start.
pub struct Prepared {
    /// Restored shard.
    pub shard: Arc<Shard>,
    waiting: mpsc::Receiver<Confirmation>,
    removal_requests: mpsc::Receiver<ReplicaRemoval>,
    attempts: StartAttempts,
}

/// Result of a task that opens a shard.
type TaskResult<T> = Result<Result<T, OpenError>, TaskError>;

/// Waits for tasks, and returns their results and the first error, if any.
pub async fn gather<T>(
    tasks: Vec<impl Future<Output = TaskResult<T>>>,
    failed: &impl Fn(String) -> OpenError,
) -> (Vec<T>, Option<OpenError>) {
    let mut problem = None;
    let mut done = Vec::new();
    for task in join_all(tasks).await {
        match task.map_err(|error| failed(error.to_string())).flatten() {
            Ok(result) => done.push(result),
            Err(error) => problem = problem.or(Some(error)),
        }
    }
    (done, problem)
}

/// Restores a shard without writing to its log. With other nodes, a damaged replica starts in quarantine.
pub async fn prepare_shard(
    opening: Arc<Opening>,
    id: ShardId,
    has_peers: bool,
) -> Result<Prepared, OpenError> {
    let core = opening.core(id)?;
    let state_failed =
        |error: StorageError| OpenError::unusable(opening.options.data_dir.join("state"), error);
    tree_loading::open_tree(&core, opening.directory.clean_state).map_err(state_failed)?;
    if core.log.is_removal_pending() {
        core.snapshots.forget(id).map_err(|error| state_failed(error.into()))?;
    }
    let promises = Promises::open(opening.log.clone(), id);
    let promises = promises.map_err(|error| tree_loading::failed(&core, &error))?;
    let disputes = Disputes::open(opening.log.clone(), id);
    let disputes = disputes.map_err(|error| tree_loading::failed(&core, &error))?;
    let (removals, removal_requests) = mpsc::channel(1);
    let (confirmations, waiting) = mpsc::channel(supervise::WAITING_READS);
    let shard = Arc::new(Shard {
        core,
        running: RwLock::default(),
        phase: Mutex::new(Phase::Starting),
        leadership: watch::Sender::new(Leadership::default()),
        confirmations,
        snapshot_wanted: Arc::new(Notify::new()),
        stop: Notify::new(),
        liveness: LeaderLiveness::default(),
        latency: ShardLatency::default(),
        lease: Lease::default(),
        promises,
        disputes,
        changed: opening.changed.clone(),
        transferred_in_term: AtomicU64::default(),
        quorum_lost: watch::Sender::new(false),
        placed_here: watch::Sender::new(true),
        hold: Default::default(),
        is_clock_confirmed: AtomicBool::default(),
        uses_lease: opening.options.read_leases,
        quarantine: RwLock::default(),
        catch_up: Mutex::default(),
        removals,
        data_versions: opening.data_versions.clone(),
    });
    let mut attempts = StartAttempts::default();
    if let Err(error) = tree_loading::prepare(&shard.core, &mut attempts) {
        let Some(damage) = error.replica_damage().filter(|_| has_peers) else { return Err(error) };
        shard.quarantine_stopped(damage);
    }
    Ok(Prepared { shard, waiting, removal_requests, attempts })
}

/// Starts a shard on Raft's threads. If it hangs, the start continues in the background.
pub async fn start_unless_hanging(
    prepared: Prepared,
    start: Start,
    runtime: Handle,
) -> TaskResult<()> {
    let shard = prepared.shard.clone();
    let starting = task::named("shard start").on(&runtime).spawn(start_shard(prepared, start));
    tokio::select! {
        biased;
        started = starting.continue_on_drop() => started,
        () = shard.wait_until_hanging() => Ok(Ok(())),
    }
}

/// Starts a shard and its background tasks.
async fn start_shard(prepared: Prepared, start: Start) -> Result<(), OpenError> {
    let Prepared { shard, waiting, removal_requests, attempts } = prepared;
    let forgotten = shard.core.log.finish_removal().await;
    forgotten.map_err(|error| tree_loading::failed(&shard.core, &error))?;
    if shard.quarantine_reason().is_none()
        && let Err(error) = start.raft(&shard, attempts).await
    {
        let failure = shard.apply_failure().filter(|_| shard.core.fatal_state.reason().is_none());
        *shard.phase.lock() = Phase::Stopped(failure.ok_or(error)?);
    }
    let fatal_state = shard.core.fatal_state.clone();
    let supervision = supervise::supervise(shard.clone(), start, removal_requests);
    fatal_state.spawn_essential(task::named("shard supervision"), supervision).detach();
    let confirmation = supervise::confirm_reads(shard, waiting);
    fatal_state.spawn_essential(task::named("read confirmation"), confirmation).detach();
    Ok(())
}

/// Requests a snapshot once the log has grown larger than the last one. So snapshots cause no more
/// writes than the log.
fn watch_growth(shard: &Arc<Shard>, min_bytes: u64) {
    let core = Arc::downgrade(&shard.core);
    let wanted = shard.snapshot_wanted.clone();
    shard.core.log.on_growth(move |grown| {
        if core.upgrade().is_some_and(|core| core.wants_snapshot(grown, min_bytes)) {
            wanted.notify_one();
        }
    });
}

/// Requests snapshots of the shards whose old entries prevent the deletion of log files, if they
/// are small. A large shard gets its snapshot when its own log has grown.
fn watch_hold_ups(shards: &[Arc<Shard>], log: &Log, cheap: u64) {
    let shards: Vec<_> = shards.iter().map(Arc::downgrade).collect();
    log.on_hold_up(move |id| {
        let shard = shards.get(usize::from(id.0)).and_then(std::sync::Weak::upgrade);
        if let Some(shard) = shard.filter(|shard| shard.core.snapshot_bytes() <= cheap) {
            shard.snapshot_wanted.notify_one();
        }
    });
}
