//! Replication engine: durable writes and linearizable reads. Raft groups (`raft`) share one log
//! with group commit (`log`). Their materialized state is in sled (`tree`), with snapshots beside
//! it (`snapshot`). Entries and replies are bytes: only the `Logic` of the caller decodes them.
//!
//! Invariant: log and snapshots are the source of truth, and the tree can always be rebuilt from them. sled
//! may lose its latest writes in a crash or be damaged, so data that only the tree had would be lost.

mod applied;
mod apply_failure;
pub mod backup;
mod blocking;
mod catch_up;
mod closing;
mod compaction;
mod compression;
mod data_directory;
mod dispute;
pub mod error;
mod fatal_state;
pub mod files;
pub mod forced_election;
mod health;
mod heartbeat_scheduler;
mod leader_liveness;
mod lease;
pub mod link;
mod log;
mod logic;
mod members;
mod opening;
mod payload;
mod promise;
mod proposals;
mod quarantine;
mod raft;
mod read_index;
pub mod recovery;
mod rejection;
mod replica_removal;
mod scrub;
mod shard;
mod shards;
mod snapshot;
mod space;
pub mod stopped_database;
pub mod stopped_node;
mod supervise;
mod suspend;
mod threads;
mod tree;
mod tree_loading;
mod votes;

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "tests watch their own tasks")]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

pub use self::applied::AppliedEntry;
pub use self::data_directory::{
    Claim, VERSION as DATA_VERSION, is_in_use, is_stopped, lock, reject_obsolete, shards_of,
};
pub use self::dispute::Findings;
pub use self::error::{Cause, OpenError, Unavailable};
pub use self::health::Health;
pub use self::logic::{Change, Classify, Logic, Observer, ReadRecord, RecordClass, Timeline};
pub use self::members::Members;
pub use self::payload::Payload;
pub use self::replica_removal::ReplicaHold;
pub use self::shard::{Leadership, Shard, View};
pub use self::shards::Shards;
pub use self::space::{Room, Space};
pub use self::tree::RangeWalk;
pub use self::tree::digest::hash as record_hash;

use janua_base::node_clock::NodeClock;
use janua_base::version;

use self::files::{Disk, RealDisk};
use self::link::{ProcessInfo, Secrets};

const MIB: u64 = 1024 * 1024;

/// Options for opening storage.
#[derive(Debug, Clone)]
pub struct Options {
    /// Data directory; created if it does not exist.
    pub data_dir: PathBuf,
    /// Raft id of this node.
    pub node: u64,
    /// Number of Raft groups. Fixed when the cluster is created.
    pub shards: u16,
    /// This node creates a new cluster, unless its data directory already belongs to one.
    pub founds: bool,
    /// Newest version of commands and records that the node supports.
    pub supported: u16,
    /// Version that the cluster had agreed on in the last run. Connections with older nodes are
    /// rejected from the start.
    pub agreed: u16,
    /// Free space that is kept in addition to that for snapshots. A third of it is allocated.
    pub reserve_bytes: u64,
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
    /// Purged entries stay in the files from the start, until [`Shard::hold_log`] names the needed ones.
    pub holds_log: bool,
    /// Time within which deleted data leaves the files of a node with links. `None` schedules no compaction.
    pub purge_within: Option<Duration>,
    /// A leader answers reads under its lease. Otherwise a quorum confirms each batch of reads.
    pub read_leases: bool,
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
            reserve_bytes: 24 * MIB,
            cache_bytes: 64 * MIB,
            snapshot_log_bytes: 64 * MIB,
            log_file_bytes: 32 * MIB,
            log_purge_bytes: 128 * MIB,
            kept_entries: 1_000,
            holds_log: false,
            purge_within: None,
            read_leases: true,
        }
    }
}

/// Components that the caller provides when it opens storage.
pub struct Components {
    /// Locked data directory, if it was locked before.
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
    pub secrets: Secrets,
    pub clock: Arc<NodeClock>,
    /// Cluster id, if the cluster exists. Until it is known, no connection is accepted.
    pub cluster: Option<[u8; 16]>,
    /// Last known addresses of the other nodes.
    pub peers: BTreeMap<u64, String>,
    /// Nodes that were removed from the cluster.
    pub removed: BTreeSet<u64>,
    /// Addresses at which missing nodes are searched (`cluster.join`).
    pub seeds: Vec<String>,
}

impl Components {
    /// Returns the components of a single node on the disk of the operating system.
    pub fn new(logic: impl Logic) -> Self {
        Self { claim: None, disk: Arc::new(RealDisk), logic: Arc::new(logic), cluster: None }
    }
}
