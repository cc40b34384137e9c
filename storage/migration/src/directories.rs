//! The conversion of the data directories of a stopped cluster into that of a single node.
//!
//! Invariant: the result has each write that a client has seen. Such a write is in the logs of a quorum, so the
//! migration needs the directory of each voter, and stops if a quorum has an entry that no database has applied.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::version::{OLDER_DATA_HELP, OLDEST};
use janua_engine::Options;
use janua_engine::backup::archive::Position;
use janua_engine::recovery::RecoveryTarget;
use janua_engine::stopped_database::{AppliedReplica, StoppedDatabase};
use janua_state::cluster::{self, FOUNDER, NodeState};
use janua_storage::membership::node_identity::NodeIdentity;
use janua_storage::replication::StateMachine;

use crate::formats::cluster::TreeMeta;
use crate::formats::recode;
use crate::{MigrationError, Report, shard};

/// Size of the records between two lines about the progress.
const PROGRESS_BYTES: u64 = 16 << 20;

/// Receiver of lines about the progress.
pub type Progress<'a> = &'a (dyn Fn(&str) + Sync);

/// The replicas of one shard, by node.
type Replicas = BTreeMap<u64, AppliedReplica>;

/// A data directory of version 1 or 2.
#[derive(Debug, Clone)]
pub struct OldDirectory {
    pub path: PathBuf,
    /// The id of its cluster; `None` if no node has served it since a restore.
    pub cluster: Option<[u8; 16]>,
    node: u64,
    shards: u16,
}

impl OldDirectory {
    /// Reads the marks of a directory. `None` unless it has data of Janua 0.3.0 or earlier.
    pub fn read(path: &Path) -> Result<Option<Self>, MigrationError> {
        let format = fs::read_to_string(path.join("format")).unwrap_or_default();
        if format.starts_with("janua data 1\n") {
            return Err(MigrationError::Directories(format!(
                "data directory {} is from Janua 0.1.0, whose data moves by export and import: {OLDER_DATA_HELP}",
                path.display()
            )));
        }
        let number = |name| format.lines().find_map(|line| line.strip_prefix(name)?.parse().ok());
        let (Some(..OLDEST), Some(shards)) = (number("janua data version "), number("shards "))
        else {
            return Ok(None);
        };
        let identity = NodeIdentity::read(path)
            .map_err(|error| MigrationError::Directories(error.to_string()))?;
        let node = identity.as_ref().map_or(FOUNDER, |identity| identity.node);
        let cluster = identity.map(|identity| identity.cluster);
        Ok(Some(Self { path: path.into(), cluster, node, shards }))
    }

    fn options(&self, data_dir: &Path) -> Options {
        Options { shards: self.shards, ..Options::new(data_dir) }
    }
}

/// Creates the verified data directory of a single node in `target`, from the locked directories of one cluster. It
/// changes none of them, and keeps its copies of them in `scratch`.
pub async fn convert_cluster(
    directories: &[OldDirectory],
    target: &Path,
    scratch: &Path,
    progress: Progress<'_>,
) -> Result<Report, MigrationError> {
    let first = require_one_stopped_cluster(directories)?;
    let mut databases = BTreeMap::new();
    for directory in directories {
        progress(&format!("reading {}", directory.path.display()));
        let options = directory.options(&directory.path);
        let copy = scratch.join(format!("node-{}", directory.node));
        databases
            .insert(directory.node, StoppedDatabase::open(&options, &copy, recode::<TreeMeta>)?);
    }
    // A refusal must not wait for the conversion of the earlier shards.
    let mut shards = Vec::new();
    for shard in (0..first.shards).map(ShardId) {
        let replicas = databases.iter().map(|(node, one)| Ok((*node, one.replica(shard)?)));
        shards.push((shard, replicas.collect::<Result<Replicas, StorageError>>()?));
    }
    require_each_voter(&shards)?;
    let replicas = shards.into_iter().map(|(id, replicas)| Ok((id, select_replica(id, replicas)?)));
    let replicas: Vec<_> = replicas.collect::<Result<_, MigrationError>>()?;

    let target = RecoveryTarget::begin(&first.options(target), StateMachine)?;
    let converted = convert_shards(&replicas, &target, progress).await;
    let closed = target.close().map_err(StorageError::from);
    let report = converted?;
    closed?;
    Ok(report)
}

async fn convert_shards(
    replicas: &[(ShardId, AppliedReplica)],
    target: &RecoveryTarget,
    progress: Progress<'_>,
) -> Result<Report, MigrationError> {
    let total: u64 = replicas.iter().map(|(_, replica)| replica.bytes()).sum();
    let mut read = 0;
    let mut on_read = |bytes: usize| {
        let before = read;
        read += bytes as u64;
        if read / PROGRESS_BYTES > before / PROGRESS_BYTES {
            progress(&format!("converted {} of {} MiB", read >> 20, total >> 20));
        }
    };
    let mut report = Report::default();
    for (id, replica) in replicas {
        let old = replica.verified_records().map_err(|error| {
            needs_old_program(format!("the database of shard {id} must be rebuilt ({error})"))
        })?;
        let new = target.shard(*id, None)?;
        new.continue_after(replica)?;
        shard::convert(*id, &old, &new, &mut report, &mut on_read)?;
        if replica.bytes() >= PROGRESS_BYTES {
            progress(&format!("verified shard {id}; writing its snapshot"));
        }
        target.finish(new).await?;
    }
    Ok(report)
}

/// Returns the first directory.
fn require_one_stopped_cluster(
    directories: &[OldDirectory],
) -> Result<&OldDirectory, MigrationError> {
    let refuse = |problem: String| Err(MigrationError::Directories(problem));
    let Some(first) = directories.first() else { return refuse("no directory is given".into()) };
    let mut nodes = BTreeSet::new();
    for directory in directories {
        let path = directory.path.display();
        if (directory.cluster, directory.shards) != (first.cluster, first.shards) {
            return refuse(format!(
                "{path} and {} are of different clusters",
                first.path.display()
            ));
        }
        if !nodes.insert(directory.node) {
            return refuse(format!("{path} is a second directory of node {}", directory.node));
        }
        if !StoppedDatabase::was_closed(&directory.path) {
            return Err(needs_old_program(format!(
                "its node (data directory {path}) was not stopped regularly"
            )));
        }
    }
    Ok(first)
}

/// Returns the node that has applied most, and its position.
fn most_applied(replicas: &Replicas) -> Option<(Position, u64)> {
    replicas.iter().filter_map(|(node, replica)| Some((replica.applied()?, *node))).max()
}

fn newest(replicas: &Replicas) -> Option<&AppliedReplica> {
    replicas.get(&most_applied(replicas)?.1)
}

/// Refuses the directories if that of a voter is missing. The message names all absent members, because the given
/// directories do not show the voters of every shard.
fn require_each_voter(shards: &[(ShardId, Replicas)]) -> Result<(), MigrationError> {
    let Some((_, of_cluster)) = shards.first() else { return Ok(()) };
    let voters = shards.iter().filter_map(|(_, all)| newest(all)).flat_map(AppliedReplica::voters);
    let is_absent = |node: &u64| !of_cluster.contains_key(node);
    let mut absent: BTreeMap<_, _> =
        voters.flatten().filter(is_absent).map(|node| (node, format!("number {node}"))).collect();
    if absent.is_empty() {
        return Ok(());
    }
    if let Some(replica) = newest(of_cluster) {
        let nodes = cluster::nodes(&replica.verified_records()?)?.into_iter();
        let members = nodes.filter(|node| node.state != NodeState::Removed && is_absent(&node.id));
        absent.extend(members.map(|node| (node.id, node.name)));
    }
    Err(MigrationError::Directories(format!(
        "this data is from a cluster of Janua 0.3.0 or 0.2.0, and the directories of these nodes are missing: {}. \
         Stop all nodes, and run `janua migrate DIR…` with the directory of each. If you have already migrated a copy \
         of a directory, move the original aside, and start its node with an empty one: {OLDER_DATA_HELP}",
        Vec::from_iter(BTreeSet::from_iter(absent.into_values())).join(", ")
    )))
}

/// Returns the replica that has applied most.
fn select_replica(
    shard: ShardId,
    mut replicas: Replicas,
) -> Result<AppliedReplica, MigrationError> {
    if replicas.values().any(|replica| replica.is_disputed) {
        let problem =
            format!("the replicas of shard {shard} differ, and need `janua cluster repair`");
        return Err(needs_old_program(problem));
    }
    let missing = || {
        needs_old_program(format!(
            "no database has shard {shard}; if its cluster has further nodes, add their directories to `janua migrate`"
        ))
    };
    let (applied, node) = most_applied(&replicas).ok_or_else(missing)?;
    let voters = replicas.get(&node).ok_or_else(missing)?.voters();
    if may_be_committed_after(applied, &voters, &replicas)? {
        let problem = format!("the log of shard {shard} has entries that no database has applied");
        return Err(needs_old_program(problem));
    }
    replicas.remove(&node).ok_or_else(missing)
}

/// Checks whether a quorum may have stored an entry after a position. The last leader of a stopping cluster often has
/// entries that no follower has received, and no client has seen these.
fn may_be_committed_after(
    applied: Position,
    voters: &[BTreeSet<u64>],
    replicas: &Replicas,
) -> Result<bool, StorageError> {
    let mut holders = BTreeMap::<Position, BTreeSet<u64>>::new();
    for (node, replica) in replicas {
        if replica.has_purged_after(applied) {
            return Ok(true);
        }
        for position in replica.changes_after(applied)? {
            holders.entry(position).or_default().insert(*node);
        }
    }
    let has_lost = |node: &u64| replicas.get(node).is_some_and(AppliedReplica::has_lost_entries);
    let is_quorum = |holders: &BTreeSet<u64>, voters: &BTreeSet<u64>| {
        2 * voters.iter().filter(|node| holders.contains(node) || has_lost(node)).count()
            > voters.len()
    };
    Ok(holders.values().any(|holders| voters.iter().all(|voters| is_quorum(holders, voters))))
}

fn needs_old_program(problem: String) -> MigrationError {
    MigrationError::NeedsOldProgram(format!(
        "this data is from Janua 0.3.0 or 0.2.0, and {problem}. Nothing was changed. Before the migration, that \
         program must start it once and stop regularly: {OLDER_DATA_HELP}"
    ))
}
