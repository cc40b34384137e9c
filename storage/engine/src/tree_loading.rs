//! Restore of a shard's tree before Raft starts. It loads the snapshot if the tree is older, or
//! starts with an empty tree if the log is complete. Damage that requires a backup is reported
//! here, as a clear error.

use std::fmt::Display;
use std::ops::ControlFlow;
use std::sync::Arc;

use janua_base::error::StorageError;
use openraft::storage::RaftLogStorage;

use super::blocking;
use super::error::OpenError;
use super::raft::LogId;
use super::raft::machine::Core;
use super::snapshot::SnapshotFile;

/// Number of entries read at once.
const CHUNK: u64 = 256;
/// Number of times that a failing tree is replaced before the shard is given up.
const TRIES: u32 = 3;

/// Opens the newest tree of the shard; a damaged one is replaced by an empty one.
pub fn open_tree(core: &Core, verified: bool) -> Result<(), StorageError> {
    let tree = core.store.tree(core.shard).or_else(|error| {
        tracing::error!(%error, "state damaged, it will be rebuilt");
        core.fresh_tree()
    })?;
    let sound = verified || tree.is_fresh() || tree.verify_for_start().is_ok();
    core.exchange(if sound {
        tree
    } else {
        core.store.drop_tree(&tree);
        core.fresh_tree()?
    });
    Ok(())
}

/// Number of attempts to start a shard.
#[derive(Default)]
pub struct StartAttempts(u32);

impl StartAttempts {
    /// Replaces the tree by an empty one; from the second time on in a new database. Returns an
    /// error after the last attempt.
    pub fn renew(&mut self, core: &Core, error: &StorageError) -> Result<(), OpenError> {
        if self.0 == TRIES {
            return Err(failed(core, error));
        }
        tracing::error!(shard = core.shard.0, %error, "state unusable, it will be rebuilt");
        if self.0 > 0 {
            core.store.replace().map_err(|error| failed(core, &error))?;
        }
        self.0 += 1;
        core.exchange(core.fresh_tree().map_err(|error| failed(core, &error))?);
        Ok(())
    }
}

/// Creates the error for a shard that does not start.
pub fn failed(core: &Core, problem: &dyn Display) -> OpenError {
    OpenError::Raft { shard: core.shard.0, problem: problem.to_string() }
}

/// Restores the shard; retries with an empty tree if the current one fails.
pub fn prepare(core: &Core, attempts: &mut StartAttempts) -> Result<(), OpenError> {
    loop {
        match restore(core) {
            Ok(()) => return Ok(()),
            Err(StartFailure::Final(error)) => return Err(error),
            Err(StartFailure::State(error)) => attempts.renew(core, &error)?,
        }
    }
}

/// Reason why a shard does not start.
pub enum StartFailure {
    /// The tree has failed; another one may work.
    State(StorageError),
    /// The damage cannot be repaired on this node.
    Final(OpenError),
}

impl From<StorageError> for StartFailure {
    fn from(error: StorageError) -> Self {
        Self::State(error)
    }
}

/// Loads the snapshot if it is needed, and checks that the log has all later entries.
fn restore(core: &Core) -> Result<(), StartFailure> {
    let file = core.snapshots.path(core.shard);
    let lost = |problem: String| StartFailure::Final(OpenError::SnapshotDamaged { file, problem });
    let applied = core.tree()?.meta().last_applied;
    let needed = applied < core.log.purged();
    let unusable = match newer_snapshot(core, applied) {
        Ok(Some(snapshot)) => load(core, &snapshot)?,
        Ok(None) if needed => return Err(lost("it is missing, or too old".into())),
        Ok(None) => None,
        Err(error) => Some(error),
    };
    match unusable {
        Some(error) if needed => return Err(lost(error.to_string())),
        Some(error) => discard(core, &error)?,
        None => {}
    }
    check_log(core)
}

/// Replaces the tree by the content of the snapshot, or returns the damage of the snapshot.
fn load(core: &Core, snapshot: &SnapshotFile) -> Result<Option<StorageError>, StorageError> {
    match core.loaded_tree(snapshot) {
        Ok(tree) => {
            core.exchange(tree);
            Ok(None)
        }
        // Reading the snapshot alone shows whether the snapshot or the tree is damaged.
        Err(error) => match snapshot.verify(core.shard, || ControlFlow::Continue(())) {
            Ok(()) => Err(error),
            Err(error) => Ok(Some(error)),
        },
    }
}

/// Returns the snapshot, if it is newer than the applied position.
fn newer_snapshot(
    core: &Core,
    applied: Option<LogId>,
) -> Result<Option<SnapshotFile>, StorageError> {
    let Some(snapshot) = core.snapshots.current(core.shard)? else { return Ok(None) };
    let newer = snapshot.meta(core.shard)?.last_log_id > applied;
    Ok(newer.then_some(snapshot))
}

/// Removes a damaged snapshot that is not needed: tree and log contain all its data.
pub fn discard(core: &Core, error: &StorageError) -> Result<(), StorageError> {
    report_damaged_snapshot(core, error);
    Ok(core.snapshots.remove(core.shard)?)
}

/// Logs and counts a damaged snapshot. Its replacement would otherwise hide a failing disk.
pub fn report_damaged_snapshot(core: &Core, error: &StorageError) {
    tracing::error!(shard = core.shard.0, %error, "a snapshot is damaged and will be replaced");
    metrics::counter!("janua_storage_damage_total").increment(1);
}

/// Replaces the applied entries of a stopped replica by a snapshot, because some of them are damaged.
pub async fn replace_applied_entries(core: &Arc<Core>) -> Result<(), OpenError> {
    tracing::error!(shard = core.shard.0, "log entries are damaged, and a snapshot replaces them");
    metrics::counter!("janua_storage_damage_total").increment(1);
    let own = core.clone();
    let taken = blocking::run(move || own.take_snapshot(&*own.tree()?)).await;
    let taken = taken.map_err(|error| failed(core, &error))?;
    let (meta, _) = taken.map_err(|error| failed(core, &error))?;
    let Some(last) = meta.last_log_id else { return Ok(()) };
    core.log.hold().release(last.index + 1);
    core.log.clone().purge(last).await.map_err(|error| failed(core, &error))
}

fn check_log(core: &Core) -> Result<(), StartFailure> {
    let damaged = |problem: String| {
        StartFailure::Final(OpenError::LogDamaged { file: core.log.damaged_file(), problem })
    };
    let applied = core.tree()?.meta().last_applied;
    let last = core.log.last();
    let snapshot = core.snapshots.current(core.shard).ok().flatten();
    let covered = snapshot.and_then(|snapshot| snapshot.meta(core.shard).ok()?.last_log_id);
    let is_alone = core.tree()?.is_of_one_voter(core.node);
    // A node without a log that installs a snapshot renames it first, and then records the new
    // start of its log. It has durably accepted the leader's vote before both.
    let installs = |covered: LogId| !is_alone && core.log.voted_term() >= covered.leader_id.term;
    if last.is_none() && covered.is_some_and(|covered| !installs(covered)) {
        return Err(damaged("it is missing".into()));
    }
    if applied < core.log.purged() {
        return Err(damaged("it was purged beyond the snapshot".into()));
    }
    // A lone voter applies only entries that it has synced to its log. With several voters the
    // syncs of the others are sufficient. Then a tree that is ahead of its own log is rebuilt from
    // theirs.
    if applied > last.max(covered) && !is_alone {
        return Err(StorageError::Damaged("the state is ahead of the log".into()).into());
    }
    if applied > last.max(covered) {
        return Err(damaged("it ends before what was already applied".into()));
    }
    // Invariant: a node stores its vote for a term before it appends an entry of that term. An older vote
    // therefore means that the log has lost a write, and the node could vote twice in one term.
    if core.log.voted_term() < last.map_or(0, |last| last.leader_id.term) {
        return Err(damaged("its vote is older than its entries".into()));
    }
    let mut next = applied.map_or(0, |id| id.index + 1);
    while last.is_some_and(|last| next <= last.index) {
        core.log.entries(next, next + CHUNK).map_err(|error| {
            let file = core.log.damaged_file();
            let problem = error.to_string();
            StartFailure::Final(OpenError::EntryDamaged { file, problem })
        })?;
        next += CHUNK;
    }
    Ok(())
}
