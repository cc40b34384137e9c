//! State machine for openraft: applies committed entries to the tree, and builds and installs snapshot files.
//!
//! A *run* is a sequence of entries that share one transaction. `Logic` applies each entry, and readers see all
//! changes of the run at once. Start with `Core::apply_run`.
//!
//! Invariant: observers receive the effects after the run is in the tree, and before any caller gets a reply.
//! Observers invalidate caches. If they ran earlier, a reader could fill a cache with the old value again. If they
//! ran later, a client could still see the old value after its write has returned.

use std::collections::VecDeque;
use std::io;
use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures::{Stream, StreamExt};
use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::task::panic_text;
use janua_base::transaction::Transaction;
use openraft::alias::SnapshotOf;
use openraft::storage::{ApplyResponder, EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend};
use parking_lot::{Mutex, RwLock};
use tokio::time::Instant;

use super::{Entry, LogId, Membership, SnapshotMeta, Types};
use crate::Change;
use crate::fatal_state::FatalState;
use crate::link::Link;
use crate::log::store::ShardLog;
use crate::payload::payload_of;
use crate::read_index::ApplyProgress;
use crate::snapshot::{SnapshotFile, Snapshots};
use crate::tree::Tree;
use crate::tree::comparison::is_checkpoint;
use crate::tree::store::Store;
use crate::{AppliedEntry, Logic, Observer, blocking, space};

/// Maximum length of a run that stays on Raft's thread even if its entries are old. Such short runs queue up while
/// a node applies the entries that it has missed.
const SHORT_RUN: usize = 8;
/// Number of changed keys at which a run is committed.
///
/// Decision: limit the size of a run, because each scan steps over all keys that the run has deleted so far. The
/// time for a run of deletions grows with the square of its length. Without a limit, a follower that lags a little
/// would get ever longer runs, and never catch up.
pub const MAX_RUN_CHANGES: usize = 400;
/// Minimum size of a bulk entry, such as a chunk of an import. A bulk entry forms its own run, so that the replies
/// to earlier entries do not wait for it.
pub const BULK_BYTES: usize = 4 * 1024;
/// Age above which an entry counts as missed while the node was offline.
const MISSED: Duration = Duration::from_secs(10);

/// State of a shard that outlives its Raft instance.
pub struct Core {
    /// Raft id of this node.
    pub node: u64,
    pub shard: ShardId,
    /// Database of the node.
    pub store: Arc<Store>,
    /// Snapshots of the node.
    pub snapshots: Arc<Snapshots>,
    pub log: ShardLog,
    /// Fatal state of the node.
    pub fatal_state: Arc<FatalState>,
    /// Logic that applies entries.
    pub logic: Arc<dyn Logic>,
    /// Newest data version that the node supports.
    pub supported: u16,
    /// Current tree of the shard; `None` once it is closed.
    pub tree: RwLock<Option<Arc<Tree>>>,
    /// Applied position, for reads at replicas.
    pub progress: ApplyProgress,
    /// Observers of effects.
    pub observers: RwLock<Vec<Observer>>,
    /// Reason why the shard has stopped, if an entry could not be applied.
    pub stopped: Mutex<Option<String>>,
    /// Time at which the logic began to apply the current entry; `None` between runs.
    pub applying_since: Mutex<Option<Instant>>,
    /// Lock that allows one snapshot at a time.
    pub snapshotting: Mutex<()>,
    /// The shard is closing: running snapshots may be cancelled.
    pub closing: AtomicBool,
    /// Size of the last snapshot in bytes.
    pub snapshot_bytes: AtomicU64,
}

impl Core {
    /// Returns the current tree.
    pub fn tree(&self) -> Result<Arc<Tree>, StorageError> {
        self.tree.read().clone().ok_or_else(|| StorageError::Io("the shard is closed".into()))
    }

    /// Replaces the current tree and drops the old one.
    pub fn exchange(&self, tree: Arc<Tree>) {
        let old = replace(&mut self.tree.write(), tree);
        if let Some(old) = old {
            self.store.drop_tree(&old);
        }
    }

    /// Checks whether a tree is the current one.
    fn is_present(&self, tree: &Tree) -> bool {
        self.tree.read().as_ref().is_some_and(|present| std::ptr::eq(&**present, tree))
    }

    /// Replaces the tree if it is still `own`; the caller then drops `own`. Otherwise it drops the new tree, and
    /// fails.
    fn exchange_from(&self, own: &Arc<Tree>, tree: &Arc<Tree>) -> Result<(), StorageError> {
        let mut present = self.tree.write();
        if present.as_ref().is_some_and(|present| Arc::ptr_eq(present, own)) {
            replace(&mut present, tree.clone());
            return Ok(());
        }
        drop(present);
        self.store.drop_tree(tree);
        Err(StorageError::Damaged("the tree was already replaced".into()))
    }

    /// Creates an empty tree. If that fails, it replaces the whole database, which snapshots and log can rebuild.
    pub fn fresh_tree(&self) -> Result<Arc<Tree>, StorageError> {
        self.store.fresh(self.shard).or_else(|error| {
            tracing::error!(%error, "the whole state is discarded and will be rebuilt");
            self.store.replace()?;
            self.store.fresh(self.shard)
        })
    }

    /// Returns the size of the last snapshot in bytes.
    pub fn snapshot_bytes(&self) -> u64 {
        self.snapshot_bytes.load(Ordering::Relaxed)
    }

    /// True if the log has grown enough for a snapshot, and none is being written.
    ///
    /// Invariant: no flag records that a snapshot was requested. OpenRaft drops a request that arrives just after a
    /// snapshot, so such a flag would stay set, and the log would grow forever. Instead, each growth of the log
    /// repeats the request.
    ///
    /// Decision: the log must also grow by a quarter of the bytes that compression saves. A snapshot reads all
    /// events, however well they compress. Otherwise a shard with many events and a small snapshot file would read
    /// them all far too often.
    pub fn wants_snapshot(&self, grown: u64, min_bytes: u64) -> bool {
        let saved =
            || self.tree().map_or(0, |tree| tree.bytes().saturating_sub(tree.stored_bytes()));
        grown >= min_bytes.max(self.snapshot_bytes())
            && grown >= saved() / 4
            && !self.snapshotting.is_locked()
    }

    /// Writes a snapshot of a tree, while entries are being applied to it.
    pub fn take_snapshot(&self, tree: &Tree) -> Result<(SnapshotMeta, SnapshotFile), StorageError> {
        let _one_at_a_time = self.snapshotting.lock();
        let grown = self.log.grown();
        let purged = self.log.purged();
        let wanted = || self.is_present(tree);
        let taken = self.snapshots.take(self.shard, tree, purged, &self.closing, wanted);
        match &taken {
            Ok((_, snapshot)) => {
                self.snapshot_bytes.store(snapshot.bytes(), Ordering::Relaxed);
                self.log.snapshot_taken(grown);
                metrics::counter!("janua_storage_snapshots_total").increment(1);
            }
            Err(error) if self.store.space().is_cause_of(error) => {
                self.snapshots.remove_unfinished(self.shard)
            }
            // This is fatal: the log is on the same failing disk, and the data of a failed sync is undefined.
            Err(StorageError::Io(reason)) if !self.closing.load(Ordering::SeqCst) => {
                self.fatal_state.set(&format!("a snapshot cannot be written: {reason}"));
            }
            Err(_) => {}
        }
        taken
    }

    /// Creates a tree with the content of a snapshot.
    pub fn loaded_tree(&self, snapshot: &SnapshotFile) -> Result<Arc<Tree>, StorageError> {
        let tree = self.fresh_tree()?;
        match snapshot.load(self.shard, &tree) {
            Ok(()) => Ok(tree),
            Err(error) => {
                self.store.drop_tree(&tree);
                Err(error)
            }
        }
    }

    /// Applies one run from the front of the queue, and removes its entries.
    ///
    /// Decision: a large run replies after its write to sled, so that this write counts towards its cost. Otherwise
    /// an import would propose its next chunk while the previous one still occupies the shard. Any other run
    /// replies first, so that a login does not wait for sled.
    fn apply_run(&self, tree: &Tree, queue: &mut Entries) -> Result<(), StorageError> {
        let mut replies = Vec::with_capacity(queue.len());
        let mut transaction = Transaction::new(tree);
        let mut last = None;
        let mut membership = None;
        let started = Instant::now();
        let mut in_logic = Duration::ZERO;
        let is_bulk = starts_with_bulk(queue);
        // The run ends at the limit of changes, and before and after a bulk entry.
        while transaction.accepted_changes() < MAX_RUN_CHANGES
            && (replies.is_empty() || !(is_bulk || starts_with_bulk(queue)))
            && let Some((entry, responder)) = queue.pop_front()
        {
            // A skipped or repeated entry would make this replica differ from the others without any error.
            if entry.log_id.index() != tree.next_index() + replies.len() as u64 {
                return Err(StorageError::Damaged("a log entry has an unexpected index".into()));
            }
            last = Some(entry.log_id);
            *self.applying_since.lock() = Some(started + in_logic);
            let reply = self.apply_entry(&mut transaction, entry, &mut membership)?;
            let apply_time = started.elapsed().saturating_sub(in_logic);
            in_logic += apply_time;
            let written_bytes = transaction.take_written_bytes();
            let applied = reply.map(|reply| AppliedEntry { reply, apply_time, written_bytes });
            replies.push((responder, applied));
        }
        *self.applying_since.lock() = None;
        let is_large = is_bulk || transaction.accepted_changes() >= MAX_RUN_CHANGES;
        let changes = transaction.finish();
        // Announce the position before the changes become visible, so that a read at this replica can tell how new
        // its data may be.
        self.progress.start(tree.next_index() + replies.len() as u64);
        tree.commit(&changes.writes, last, membership)?;
        if !changes.effects.is_empty() {
            self.report(Change::Applied(&changes.effects));
        }
        self.progress.finish(tree.next_index());
        if is_large {
            tree.flush_if_full()?;
        }
        answer(replies, started.elapsed().div_duration_f64(in_logic.max(Duration::from_nanos(1))));
        tree.flush_if_full()
    }

    fn apply_entry(
        &self,
        transaction: &mut Transaction<'_>,
        entry: Entry,
        membership: &mut Option<Membership>,
    ) -> Result<Option<Vec<u8>>, StorageError> {
        match entry.payload {
            EntryPayload::Blank => Ok(None),
            EntryPayload::Normal(payload) => {
                payload.require_version(self.supported)?;
                self.logic.apply(transaction, &payload).map(Some)
            }
            EntryPayload::Membership(members) => {
                *membership = Some(Membership::new(Some(entry.log_id), members));
                Ok(None)
            }
        }
    }

    fn report(&self, change: Change<'_>) {
        self.observers.read().iter().for_each(|observer| observer(change));
    }

    /// Records why no further entry can be applied. A damaged tree does not stop the shard, because it is rebuilt
    /// from snapshot and log.
    fn stop(&self, tree: &Tree, error: &StorageError) {
        *self.applying_since.lock() = None;
        if let StorageError::Io(_) = error {
            self.fatal_state.set(&format!("the state cannot be written: {error}"));
        }
        if tree.damage().is_none() {
            let reason = format!("shard {} has stopped: {error}", self.shard);
            tracing::error!(shard = self.shard.0, %error, "an entry cannot be applied");
            metrics::counter!("janua_storage_stopped_total").increment(1);
            *self.stopped.lock() = Some(reason);
        }
    }
}

/// Committed entries, in the order of the log.
type Entries = VecDeque<EntryResponder<Types>>;

/// The waiting proposer of an entry, if there is one, and the reply to the entry.
type PendingReply = (Option<ApplyResponder<Types>>, Option<AppliedEntry>);

fn starts_with_bulk(queue: &Entries) -> bool {
    let payload = queue.front().and_then(|(entry, _)| payload_of(entry));
    payload.is_some_and(|payload| payload.content.len() >= BULK_BYTES)
}

/// Replaces a tree, and invalidates the cached values of the old one. The caller holds the lock, so no reader sees
/// the new tree together with an old cached value.
fn replace(present: &mut Option<Arc<Tree>>, tree: Arc<Tree>) -> Option<Arc<Tree>> {
    present.replace(tree).inspect(|old| old.watches.close())
}

/// Sends the replies. `factor` is the time of the whole run divided by the time in `Logic`. It spreads the shared
/// work over the entries, because the tenant's actor estimates the cost of commands from `apply_time`.
fn answer(replies: Vec<PendingReply>, factor: f64) {
    for (responder, mut reply) in replies {
        if let Some(entry) = &mut reply {
            entry.apply_time = entry.apply_time.mul_f64(factor);
        }
        if let Some(responder) = responder {
            responder.send(reply);
        }
    }
}

/// State machine of a shard for one Raft instance. Clones share it.
///
/// Invariant: a machine uses only the tree with which its instance started, or one that it has filled from a
/// snapshot. openraft's shutdown waits neither for queued entries nor for running snapshots, so an old instance can
/// still be working after a rebuild. If it used the shard's current tree, it could apply entries to the new tree,
/// or replace a newer snapshot with its own.
#[derive(Clone)]
pub struct Machine {
    core: Arc<Core>,
    tree: Arc<RwLock<Arc<Tree>>>,
    link: Option<Arc<Link>>,
}

impl Machine {
    /// Creates a state machine on the current tree of the shard.
    pub fn new(core: Arc<Core>, link: Option<Arc<Link>>) -> Result<Self, StorageError> {
        let tree = core.tree()?;
        core.progress.finish(tree.next_index());
        Ok(Self { core, tree: Arc::new(RwLock::new(tree)), link })
    }

    fn tree(&self) -> Arc<Tree> {
        self.tree.read().clone()
    }

    /// Applies entries in runs. Two kinds of slow work move to a separate thread, because they would delay
    /// heartbeats and replication on Raft's threads: a bulk entry, and the backlog of a node that is new or was
    /// offline.
    ///
    /// Decision: that thread has the priority of requests. With a lower one, a node on a busy machine
    /// would never catch up and become ready.
    async fn apply_in_turn(&self, run: Vec<EntryResponder<Types>>) -> io::Result<()> {
        let was_missed = run.len() > SHORT_RUN && self.was_missed(&run);
        let mut queue = Entries::from(run);
        if was_missed {
            let own = self.clone();
            let apply_all = move || {
                while own.apply_guarded(&mut queue)?.is_continue() {}
                Ok(())
            };
            return blocking::run_at_normal_priority(apply_all).await?;
        }
        while !queue.is_empty() {
            if starts_with_bulk(&queue) {
                let own = self.clone();
                let mut bulk = queue.drain(..1).collect::<Entries>();
                let apply = move || own.apply_guarded(&mut bulk).map(drop);
                blocking::run_at_normal_priority(apply).await??;
            } else if self.apply_guarded(&mut queue)?.is_continue() {
                // The replica must also append entries, or the leader loses its quorum.
                tokio::task::yield_now().await;
            }
        }
        Ok(())
    }

    /// Checks whether all entries of a run are old and no caller waits for them. The only voter of a shard is
    /// excluded, because its callers wait until the shard is reloaded.
    pub fn was_missed(&self, run: &[EntryResponder<Types>]) -> bool {
        let Some(now) = self.link.as_ref().map(|link| link.clock().now()) else { return false };
        let last = run.iter().rev().find_map(|(entry, _)| payload_of(entry));
        last.is_some_and(|payload| now.since(payload.proposed) > MISSED)
            && run.iter().all(|(_, responder)| responder.is_none())
            && !self.tree().is_of_one_voter(self.core.node)
    }

    /// Applies one run, and converts a panic into an error. Returns `Continue` if entries remain.
    fn apply_guarded(&self, queue: &mut Entries) -> io::Result<ControlFlow<()>> {
        let tree = self.tree();
        let applied = catch_unwind(AssertUnwindSafe(|| self.core.apply_run(&tree, queue)));
        let error = match applied {
            Ok(Ok(())) if queue.is_empty() => return Ok(ControlFlow::Break(())),
            Ok(Ok(())) => return Ok(ControlFlow::Continue(())),
            Ok(Err(error)) => error,
            Err(panic) => StorageError::Damaged(format!("a panic: {}", panic_text(&*panic))),
        };
        self.core.stop(&tree, &error);
        Err(io::Error::other(error))
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = Machine;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, Membership), io::Error> {
        let meta = self.tree().meta();
        Ok((meta.last_applied, meta.membership))
    }

    async fn apply<Strm>(&mut self, mut entries: Strm) -> Result<(), io::Error>
    where
        Strm: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        let mut run = Vec::new();
        while let Some(entry) = entries.next().await {
            let (entry, responder) = entry?;
            let position = entry.log_id.index() + 1;
            run.push((entry, responder));
            // Every replica ends a run at a checkpoint, so that all can compare their digests at the same position.
            if is_checkpoint(position) {
                self.apply_in_turn(std::mem::take(&mut run)).await?;
            }
        }
        if run.is_empty() { Ok(()) } else { self.apply_in_turn(run).await }
    }

    /// Returns no builder for an empty tree: its snapshot would fail, which ends the instance.
    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Machine> {
        (force || !self.tree().is_fresh()).then(|| self.clone())
    }

    async fn get_snapshot_builder(&mut self) -> Machine {
        self.clone()
    }

    /// Installs a snapshot from the leader. Only this shard waits until the new tree is filled.
    ///
    /// The snapshot file gets its final name before the tree is replaced. The log may lack the entries that the
    /// snapshot covers, so after a crash nothing else could rebuild the new tree.
    async fn install_snapshot(
        &mut self,
        _meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> Result<(), io::Error> {
        let core = &self.core;
        let own = self.tree();
        let filling = core.clone();
        let source = snapshot.clone();
        let filled = blocking::run(move || filling.loaded_tree(&source)).await;
        let tree = filled?.map_err(io::Error::other)?;
        let adopted = core.snapshots.adopt(core.shard, &snapshot, || core.is_present(&own));
        if let Err(error) = adopted {
            core.store.drop_tree(&tree);
            return Err(io::Error::other(error));
        }
        core.exchange_from(&own, &tree).map_err(io::Error::other)?;
        *self.tree.write() = tree;
        core.store.drop_after_readers(&own);
        core.snapshot_bytes.store(snapshot.bytes(), Ordering::Relaxed);
        core.report(Change::Replaced);
        core.progress.finish(self.tree().next_index());
        Ok(())
    }

    async fn get_current_snapshot(
        &mut self,
    ) -> Result<Option<SnapshotOf<Types, SnapshotFile>>, io::Error> {
        let core = &self.core;
        let Some(snapshot) = core.snapshots.current(core.shard)? else { return Ok(None) };
        let meta = snapshot.meta(core.shard).map_err(io::Error::other)?;
        Ok(Some(SnapshotOf::<Types, SnapshotFile> { meta, snapshot }))
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = SnapshotFile;

    /// Builds a snapshot. If that fails because the leader's snapshot was installed meanwhile, it returns the
    /// installed one. An error would end the Raft instance.
    async fn build_snapshot(&mut self) -> Result<SnapshotOf<Types, SnapshotFile>, io::Error> {
        let tree = self.tree();
        let error = match space::take_snapshot(&self.core, &tree).await {
            Ok((meta, snapshot)) => {
                return Ok(SnapshotOf::<Types, SnapshotFile> { meta, snapshot });
            }
            Err(error) => error,
        };
        // An installed snapshot is already the current file when the tree is replaced. It is newer than this tree,
        // which a snapshot of this tree never is.
        let current = self.get_current_snapshot().await?;
        let installed = current.filter(|found| found.meta.last_log_id > tree.meta().last_applied);
        installed.ok_or_else(|| io::Error::other(error))
    }
}
