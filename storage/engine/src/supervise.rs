//! Supervisor of a shard. It starts the Raft instance, publishes the leadership, and triggers
//! snapshots. When the tree is damaged, it reloads the tree and restarts the instance.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use janua_base::error::StorageError;
use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftServerMetrics;
use openraft::raft::linearizable_read::LinearizerOption;
use openraft::{BasicNode, Config, RaftMetrics, ServerState, TokioInstant};
use tokio::sync::mpsc;

use super::error::{OpenError, Unavailable};
use super::link::Link;
use super::raft::machine::Machine;
use super::raft::network::Network;
use super::raft::{Raft, Types};
use super::replica_removal::{self, ReplicaRemoval};
use super::shard::{Confirmation, Leadership, Phase, Running, Shard};
use super::tree_loading::{self, StartAttempts, StartFailure};

/// Time limit for a quorum to confirm a read.
const READ_DEADLINE: Duration = Duration::from_secs(1);
/// Maximum number of reads that wait for a quorum.
pub const WAITING_READS: usize = 4_096;

/// Parameters for starting a Raft instance.
#[derive(Clone)]
pub struct Start {
    /// Raft id of this node.
    pub node: u64,
    /// Configuration of openraft.
    pub config: Arc<Config>,
    /// Links to the other nodes, if there are any.
    pub link: Option<Arc<Link>>,
    /// A shard without members is initialized with this node as its only member.
    pub founds: bool,
}

impl Start {
    /// Starts the Raft instance of a restored shard. Retries with an empty tree, then in a new
    /// database. A shard without members gets this node as its only one, if `founds` is set.
    pub async fn raft(&self, shard: &Shard, mut attempts: StartAttempts) -> Result<(), OpenError> {
        let mut is_log_repaired = false;
        loop {
            match self.attempt(shard).await {
                Ok(()) => return Ok(()),
                Err(StartFailure::Final(_)) if !is_log_repaired && shard.core.log.take_damage() => {
                    tree_loading::replace_applied_entries(&shard.core).await?;
                    is_log_repaired = true;
                }
                Err(StartFailure::Final(error)) => return Err(error),
                Err(StartFailure::State(error)) => attempts.renew(&shard.core, &error)?,
            }
            tree_loading::prepare(&shard.core, &mut attempts)?;
        }
    }

    /// Starts an instance once. A lone voter has granted no lease and elects itself at once.
    async fn attempt(&self, shard: &Shard) -> Result<(), StartFailure> {
        let core = &shard.core;
        // A request to an earlier instance may never have been processed.
        let log = core.log.clone();
        let machine = Machine::new(core.clone(), self.link.clone())?;
        let network = Network::new(shard.id(), self.link.clone());
        *core.stopped.lock() = None;
        shard.liveness.record_start();
        let raft = match Raft::new(self.node, self.config.clone(), network, log, machine).await {
            Ok(raft) => raft,
            Err(error) => return Err(self.start_failure(shard, &error)),
        };
        // The disk may take any time. openraft does not answer a request if its core ends meanwhile.
        let wait = raft.wait(None);
        let stood = tokio::select! {
            biased;
            stood = self.elect_or_initialize(shard, &raft) => stood,
            _ = wait.metrics(|now| now.running_state.is_err(), "the end") => Err("Raft has ended".into()),
        };
        if let Err(problem) = stood {
            // The instance ends, even if its shutdown fails.
            drop(raft.shutdown().await);
            return Err(self.start_failure(shard, &problem));
        }
        let snapshot = core.snapshots.current(shard.id()).ok().flatten();
        let bytes = snapshot.map_or(0, |snapshot| snapshot.bytes());
        core.snapshot_bytes.store(bytes, Ordering::Relaxed);
        let clock = self.link.as_ref().map(|link| link.clock().clone());
        *shard.running.write() = Some(Arc::new(Running::new(raft, clock, &core.fatal_state)));
        *shard.phase.lock() = Phase::Serving;
        Ok(())
    }

    async fn elect_or_initialize(&self, shard: &Shard, raft: &Raft) -> Result<(), String> {
        let initialized = raft.is_initialized().await.map_err(|error| error.to_string())?;
        if initialized {
            let node = self.node;
            let alone = raft.with_raft_state(move |state| {
                state.membership_state.effective().voter_ids().eq([node])
            });
            let alone = alone.await.map_err(|error| error.to_string())?;
            if alone && !shard.core.log.lacks_earlier_entries() {
                raft.trigger().elect(false).await.map_err(|error| error.to_string())?;
            }
        } else if self.founds {
            let members = BTreeMap::from([(self.node, BasicNode::default())]);
            raft.initialize(members).await.map_err(|error| error.to_string())?;
        }
        Ok(())
    }

    fn start_failure(&self, shard: &Shard, problem: &dyn std::fmt::Display) -> StartFailure {
        let tree = shard.core.tree();
        match tree.as_ref().ok().and_then(|tree| tree.damage()) {
            Some(damage) => StartFailure::State(StorageError::Damaged(damage.into())),
            None => StartFailure::Final(tree_loading::failed(&shard.core, problem)),
        }
    }
}

/// Supervises a shard until it is stopped.
pub async fn supervise(
    shard: Arc<Shard>,
    start: Start,
    mut removal_requests: mpsc::Receiver<ReplicaRemoval>,
) {
    let stopped = Leadership { stopped: true, ..Leadership::default() };
    loop {
        let Some(running) = shard.running() else {
            let Some(removal) = wait_in_quarantine(&shard, &mut removal_requests).await else {
                break;
            };
            replica_removal::perform(&shard, &start, removal).await;
            continue;
        };
        match follow(&shard, &running, &mut removal_requests).await {
            EndReason::Stop => break,
            EndReason::Removal(removal) => replica_removal::perform(&shard, &start, removal).await,
            EndReason::Damaged(damage) => reload_tree(&shard, &start, damage).await,
            EndReason::Fatal(reason)
                if shard.core.fatal_state.reason().is_none() && shard.core.log.has_damage() =>
            {
                reload_tree(&shard, &start, reason).await;
            }
            EndReason::Fatal(reason) => {
                let reason = shard.core.stopped.lock().clone().unwrap_or(reason);
                *shard.phase.lock() = Phase::Stopped(reason);
                shard.running.write().take();
                // Tasks of the leader end now, since the instance may wait for the disk for long.
                publish(&shard, &stopped);
                // An instance that is still running could become leader.
                drop(running.raft.shutdown().await);
                running.end();
            }
        }
    }
    publish(&shard, &stopped);
}

/// Waits for the removal of a replica in quarantine. Returns `None` for any other replica, and when the shard closes.
async fn wait_in_quarantine(
    shard: &Shard,
    removal_requests: &mut mpsc::Receiver<ReplicaRemoval>,
) -> Option<ReplicaRemoval> {
    shard.quarantine_reason()?;
    tokio::select! {
        biased;
        () = shard.stop.notified() => None,
        removal = removal_requests.recv() => removal,
    }
}

enum EndReason {
    Stop,
    Removal(ReplicaRemoval),
    Damaged(String),
    Fatal(String),
}

/// Waits for an event that ends the current instance. It observes the server state, which changes
/// seldom. openraft's other metrics change with each heartbeat.
async fn follow(
    shard: &Shard,
    running: &Running,
    removal_requests: &mut mpsc::Receiver<ReplicaRemoval>,
) -> EndReason {
    let mut server_state = running.server_state.clone();
    let mut metrics = running.metrics.clone();
    let mut stood = None;
    loop {
        let Ok(tree) = shard.core.tree() else { return EndReason::Stop };
        let catches_up = {
            let now = server_state.borrow_and_update();
            let leadership = leadership(&now, &metrics.borrow_and_update());
            publish(shard, &leadership);
            let place = (now.state, leadership.term, *now.membership_config.log_id());
            if stood != Some(place) {
                stood = Some(place);
                shard.changed.notify_one();
            }
            now.state == ServerState::Leader && !leadership.leads
        };
        if let Some(damage) = tree.damage() {
            match shard.core.tree() {
                Ok(present) if Arc::ptr_eq(&present, &tree) => {
                    return EndReason::Damaged(damage.into());
                }
                // An installed snapshot has replaced the damaged tree.
                Ok(_) => continue,
                Err(_) => return EndReason::Stop,
            }
        }
        tokio::select! {
            biased;
            // Damage goes first: an instance that found it while applying entries has ended as
            // well.
            () = tree.damaged() => {}
            // After a fatal error the node must not lead, even if nothing is written.
            () = shard.core.fatal_state.stopped() => {
                let reason = shard.core.fatal_state.reason().unwrap_or("storage has stopped");
                return EndReason::Fatal(reason.into());
            }
            changed = server_state.changed() => if changed.is_err() {
                return EndReason::Fatal(end_reason(&metrics.borrow_and_update()));
            },
            // This channel ends together with the other one.
            Ok(()) = metrics.changed(), if catches_up => {}
            // Only a stopped instance rejects this, which the metrics also report.
            () = shard.snapshot_wanted.notified() => drop(running.raft.trigger().snapshot().await),
            // The sender lives as long as the shard.
            Some(removal) = removal_requests.recv() => return EndReason::Removal(removal),
            () = shard.stop.notified() => return EndReason::Stop,
        }
    }
}

/// Drops the tree, restores it from snapshot and log, and restarts Raft. If these are damaged too, another node has
/// to send the replica.
///
/// Messages and metrics for operators call both cases a rebuild.
async fn reload_tree(shard: &Arc<Shard>, start: &Start, damage: String) {
    tracing::warn!(shard = shard.id().0, %damage, "a shard is being rebuilt");
    metrics::counter!("janua_storage_rebuilds_total").increment(1);
    stop_instance(shard, Phase::Reloading(damage)).await;
    let core = &shard.core;
    if core.closing.load(Ordering::SeqCst) {
        return;
    }
    if core.log.take_damage() {
        // The restart finds the damage again if this fails.
        drop(tree_loading::replace_applied_entries(core).await);
    }
    if let Err(error) = restart(shard, start).await {
        give_up(shard, start, &error);
    }
}

/// Records that a shard cannot start again.
pub(super) fn give_up(shard: &Shard, start: &Start, error: &OpenError) {
    match error
        .replica_damage()
        .filter(|_| start.link.as_ref().is_some_and(|link| link.has_peers()))
    {
        Some(damage) => shard.quarantine_stopped(damage),
        None => {
            tracing::error!(shard = shard.id().0, reason = %error, "a shard could not be rebuilt");
            *shard.phase.lock() = Phase::Stopped(error.to_string());
        }
    }
}

/// Stops the Raft instance, if one is running.
pub(super) async fn stop_instance(shard: &Shard, phase: Phase) {
    *shard.phase.lock() = phase;
    publish(shard, &Leadership::default());
    let Some(running) = shard.running.write().take() else { return };
    // The instance ends, even if its shutdown fails; a panic in it is reported separately.
    drop(running.raft.shutdown().await);
    running.end();
}

/// Restarts the Raft instance with an empty tree.
///
/// Invariant: a Raft instance acknowledges all entries that the log has when it starts. Entries of
/// the previous instance are readable, but may not be durable yet, so the log is synced first.
pub(super) async fn restart(shard: &Shard, start: &Start) -> Result<(), OpenError> {
    let core = &shard.core;
    core.log.flush().await.map_err(|error| tree_loading::failed(core, &error))?;
    core.exchange(core.fresh_tree().map_err(|error| tree_loading::failed(core, &error))?);
    let mut attempts = StartAttempts::default();
    tree_loading::prepare(core, &mut attempts)?;
    start.raft(shard, attempts).await
}

fn end_reason(metrics: &RaftMetrics<Types>) -> String {
    let fatal = metrics.running_state.as_ref().err();
    fatal.map_or("Raft has ended".into(), ToString::to_string)
}

fn leadership(server_state: &RaftServerMetrics<Types>, metrics: &RaftMetrics<Types>) -> Leadership {
    let term = server_state.vote.leader_id.term;
    let leader = server_state.current_leader;
    let applied = metrics.last_applied.map(|applied| applied.leader_id.term);
    let leads = server_state.state == ServerState::Leader && applied == Some(term);
    Leadership { term, leader, leads, stopped: false }
}

fn publish(shard: &Shard, now: &Leadership) {
    shard.leadership.send_if_modified(|before| {
        let changed = before != now;
        before.clone_from(now);
        changed
    });
}

/// Confirms the leadership for reads without a valid lease. One round serves all reads that wait
/// when it starts; later reads need another one.
pub async fn confirm_reads(shard: Arc<Shard>, mut waiting: mpsc::Receiver<Confirmation>) {
    let mut round = Vec::new();
    while waiting.recv_many(&mut round, WAITING_READS).await > 0 {
        let confirmed = confirm_in_time(&shard, true).await;
        for read in round.drain(..) {
            // The caller may have disconnected.
            drop(read.send(confirmed.clone()));
        }
    }
}

/// Confirms the leadership by new requests, even if this node has a lease.
pub(super) async fn confirm_with_quorum(shard: &Shard) -> Result<(), Unavailable> {
    confirm_in_time(shard, false).await
}

async fn confirm_in_time(shard: &Shard, accepts_lease: bool) -> Result<(), Unavailable> {
    let late = || Err(Unavailable::new("no quorum has confirmed the leader in time"));
    shard.timeout(READ_DEADLINE, confirm(shard, accepts_lease)).await.unwrap_or_else(late)
}

/// Waits for the answers of a quorum to requests that are sent after this call (ReadIndex).
///
/// Decision: openraft's confirmation is not enough, so the lease's acknowledgements are checked too. openraft
/// matches answers to requests by their last entry. An answer to an earlier request can thus count for a
/// later one without entries, and confirm a leader that was replaced in between.
async fn confirm(shard: &Shard, accepts_lease: bool) -> Result<(), Unavailable> {
    let running = shard.require_running()?;
    let arrived = TokioInstant::now();
    let option = LinearizerOption::new(Some(Duration::ZERO), true);
    if let Err(error) = running.raft.ensure_linearizable(option).await {
        return Err(match error.forward_to_leader() {
            Some(to) => Unavailable::not_leader(to.leader_id),
            None => Unavailable::new(error.to_string()),
        });
    }
    let mut changes = running.raft.metrics();
    loop {
        {
            let metrics = changes.borrow_and_update();
            if accepts_lease && shard.has_lease(&metrics) || shard.lease.confirms(&metrics, arrived)
            {
                return Ok(());
            }
            if metrics.state != ServerState::Leader {
                return Err(Unavailable::not_leader(metrics.current_leader));
            }
        }
        changes.changed().await.map_err(|_| Unavailable::new("the shard does not run"))?;
    }
}
