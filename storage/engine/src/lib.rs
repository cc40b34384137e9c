//! Replication engine: durable writes and linearizable reads. Raft groups (`raft`) share one log
//! with group commit (`log`). Their materialized state is in sled (`tree`), with snapshots beside
//! it (`snapshot`). The engine does not depend on tenants, users or sessions: `Logic` applies the
//! commands.
//!
//! Invariant: log and snapshots are the source of truth; the tree can always be rebuilt from them.

pub mod backup;
mod blocking;
pub mod error;
mod fatal_state;
pub mod files;
mod folder;
mod health;
mod heartbeat_scheduler;
mod leader_liveness;
mod lease;
pub mod link;
mod log;
mod members;
mod opening;
mod proposals;
mod raft;
pub mod recovery;
mod rejection;
mod replica_removal;
mod restore;
mod scrub;
mod shard;
mod shards;
mod snapshot;
mod supervise;
mod suspend;
mod threads;
mod tree;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

pub use self::error::{Cause, OpenError, Unavailable};
pub use self::folder::{Claim, VERSION as DATA_VERSION, is_in_use, shards_of};
pub use self::health::Health;
pub use self::members::Members;
pub use self::shard::{Leadership, Shard, View};
pub use self::shards::Shards;

use self::files::{Disk, RealDisk};
use self::link::{ProcessInfo, Secrets};
use crate::command::{Outcome, Proposal};
use crate::effect::Effect;
use crate::error::StorageError;
use crate::node_clock::NodeClock;
use crate::state_machine;
use crate::transaction::Transaction;
use crate::version;

const MIB: u64 = 1024 * 1024;

/// Options for opening storage.
#[derive(Debug, Clone)]
pub struct Options {
    /// Data folder; created if it does not exist.
    pub data_dir: PathBuf,
    /// Raft id of this node.
    pub node: u64,
    /// Number of Raft groups. Fixed when the cluster is created.
    pub shards: u16,
    /// This node creates a new cluster, unless its data folder already belongs to one.
    pub founds: bool,
    /// Newest version of commands and records that the node supports.
    pub supported: u16,
    /// Version that the cluster had agreed on in the last run. Connections with older nodes are
    /// rejected from the start.
    pub agreed: u16,
    /// Size of the cache of records in bytes.
    pub cache_bytes: u64,
    /// Minimum log size for a snapshot. A snapshot is taken when the log since the last one exceeds
    /// this and the size of the last one.
    pub snapshot_log_bytes: u64,
    /// Size at which a new log file is started.
    pub log_file_bytes: u64,
    /// Total size above which log files without needed entries are deleted.
    pub log_purge_bytes: u64,
    /// Number of log entries kept although a snapshot covers them, so that a follower needs no
    /// snapshot after a short interruption.
    pub kept_entries: u64,
}

impl Options {
    /// Returns the defaults, for node 1 with 16 shards.
    pub fn new(data_dir: impl Into<PathBuf>) -> Self {
        Self {
            data_dir: data_dir.into(),
            node: 1,
            shards: 16,
            founds: true,
            supported: version::NEWEST,
            agreed: version::OLDEST,
            cache_bytes: 64 * MIB,
            snapshot_log_bytes: 64 * MIB,
            log_file_bytes: 32 * MIB,
            log_purge_bytes: 128 * MIB,
            kept_entries: 1_000,
        }
    }
}

/// Components that replace the defaults.
pub struct Overrides {
    /// Locked data folder, if it was locked before.
    pub claim: Option<Claim>,
    /// Disk for log, snapshots and markers.
    pub disk: Arc<dyn Disk>,
    /// Logic that applies entries to the records.
    pub logic: Arc<dyn Logic>,
    /// Listener for other nodes, if the node accepts them.
    pub cluster: Option<ClusterListener>,
}

/// Parameters for connections with other nodes.
pub struct ClusterListener {
    /// Open socket of the cluster's port.
    pub listener: std::net::TcpListener,
    /// This process, as other nodes see it.
    pub process: ProcessInfo,
    /// Secrets of the cluster.
    pub secrets: Secrets,
    /// Clock of the node.
    pub clock: Arc<NodeClock>,
    /// Cluster id, if the cluster exists. Until it is known, no connection is accepted.
    pub cluster: Option<[u8; 16]>,
    /// Last known addresses of the other nodes.
    pub peers: BTreeMap<u64, String>,
    /// Addresses at which missing nodes are searched (`cluster.join`).
    pub seeds: Vec<String>,
}

impl Default for Overrides {
    /// Uses the disk of the operating system and the state machine.
    fn default() -> Self {
        let logic = Arc::new(StateMachine);
        Self { claim: None, disk: Arc::new(RealDisk), logic, cluster: None }
    }
}

/// Application of entries to the records: a deterministic function of both.
pub trait Logic: Send + Sync + 'static {
    /// Applies one proposal. An error stops the shard.
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        proposal: Proposal,
    ) -> Result<Outcome, StorageError>;
}

struct StateMachine;

impl Logic for StateMachine {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        proposal: Proposal,
    ) -> Result<Outcome, StorageError> {
        state_machine::apply(transaction, proposal)
    }
}

/// Callback that receives the effects of applied entries.
pub type Observer = Arc<dyn Fn(&[Effect]) + Send + Sync>;
