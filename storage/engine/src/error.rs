//! Errors of the engine when it cannot open or cannot answer, one line each, for the operator.

use std::path::PathBuf;

use janua_base::version::{OLDER_DATA_HELP, TooNew};

/// The remedy for damage that no other node repairs.
const RESTORE: &str = "restore the data directory from a backup; \
    `janua backup FILE --data-dir DIR` creates one from its sound files";

/// Reasons why a data directory cannot be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The directory cannot be created, read or written.
    #[error("data directory {path} cannot be used: {problem}", path = path.display())]
    DataDirectory {
        /// Path that failed.
        path: PathBuf,
        /// Error of the operating system.
        problem: String,
    },
    /// Another process uses the directory.
    #[error("data directory {path} is in use by another process", path = .0.display())]
    Locked(PathBuf),
    /// The directory has a data version that must be migrated first.
    #[error(
        "data directory {path} is from Janua 0.3.0 or earlier, and needs `janua migrate` first: {help}",
        help = OLDER_DATA_HELP,
        path = .0.display()
    )]
    Obsolete(PathBuf),
    /// A newer version of the program wrote the directory.
    #[error(
        "data directory {path} has data version {found}, this program reads up to {known}: start a \
         newer version of it",
        path = path.display()
    )]
    Newer {
        /// Path of the data directory.
        path: PathBuf,
        /// Version in the `format` file.
        found: u32,
        /// Newest version that this program supports.
        known: u32,
    },
    /// The directory was created with another number of shards.
    #[error(
        "data directory {path} was founded with {found} shards, not {configured}: the number is \
         fixed when a cluster is founded",
        path = path.display()
    )]
    Shards {
        /// Path of the data directory.
        path: PathBuf,
        /// Number in the `format` file.
        found: u32,
        /// Number that was configured.
        configured: u16,
    },
    /// The directory is not a Janua data directory, or its `format` file is missing.
    #[error("{path} is no Janua data directory: {problem}", path = path.display())]
    Foreign {
        /// Path of the data directory.
        path: PathBuf,
        /// Description of the problem.
        problem: String,
    },
    /// The log cannot be read, or lacks a vote.
    #[error(
        "log file {file} is damaged ({problem}): in a cluster, move the data directory aside and start the node \
         with --replace; otherwise {remedy}",
        file = file.display(),
        remedy = RESTORE
    )]
    LogDamaged {
        file: PathBuf,
        /// Description of the damage.
        problem: String,
    },
    /// A log entry that is not applied yet is damaged.
    #[error(
        "log file {file} is damaged ({problem}): {remedy}",
        file = file.display(),
        remedy = RESTORE
    )]
    EntryDamaged {
        file: PathBuf,
        /// Description of the damage.
        problem: String,
    },
    /// A required snapshot is damaged.
    #[error(
        "snapshot {file} is damaged ({problem}): {remedy}",
        file = file.display(),
        remedy = RESTORE
    )]
    SnapshotDamaged {
        file: PathBuf,
        /// Description of the damage.
        problem: String,
    },
    /// Raft did not start.
    #[error("shard {shard} does not start: {problem}")]
    Raft {
        /// Number of the shard.
        shard: u16,
        /// Error of openraft.
        problem: String,
    },
}

impl OpenError {
    /// The error for a path that cannot be created, read or written.
    pub(crate) fn unusable(path: impl Into<PathBuf>, problem: impl ToString) -> Self {
        Self::DataDirectory { path: path.into(), problem: problem.to_string() }
    }

    /// Describes the damage, if it concerns one replica that another node can send again.
    pub(crate) fn replica_damage(&self) -> Option<String> {
        match self {
            Self::EntryDamaged { file, problem } | Self::SnapshotDamaged { file, problem } => {
                Some(format!("{} is damaged ({problem})", file.display()))
            }
            _ => None,
        }
    }
}

/// Error: the shard cannot answer now. The outcome of a write is unknown (it may have been
/// applied), unless the cause excludes it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unavailable: {reason}")]
pub struct Unavailable {
    /// Reason, for the operator.
    pub reason: String,
    /// Cause, for the caller.
    pub cause: Cause,
}

/// Cause of an `Unavailable`, from which the caller decides how to continue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Cause {
    /// No further information. A write may have been applied: retry with the same operation id.
    #[default]
    Unknown,
    /// This node does not lead the shard. It read and proposed nothing, so the caller can retry on
    /// the leader at once.
    NotLeader {
        /// Leader, if one is known.
        leader: Option<u64>,
    },
    /// Some nodes do not support the command yet. Nothing was proposed.
    TooNew(TooNew),
}

impl Unavailable {
    /// Creates an error with this reason; the outcome of a write is unknown.
    pub fn new(reason: impl Into<String>) -> Self {
        Self { reason: reason.into(), cause: Cause::Unknown }
    }

    /// Creates an error for a shard that this node does not lead. Nothing was read or proposed.
    pub fn not_leader(leader: Option<u64>) -> Self {
        let reason = match leader {
            Some(leader) => format!("node {leader} leads the shard"),
            None => "the shard has no leader".into(),
        };
        Self { reason, cause: Cause::NotLeader { leader } }
    }

    /// Creates an error for a proposal that is dated ahead of the time of this node. Nothing was
    /// proposed.
    pub fn ahead() -> Self {
        let reason = "the proposal is dated ahead of the time of the node".into();
        Self { reason, cause: Cause::NotLeader { leader: None } }
    }

    /// Checks whether nothing was read or proposed because this node does not lead.
    pub fn is_not_leader(&self) -> bool {
        matches!(self.cause, Cause::NotLeader { .. })
    }

    /// Returns the leader, if the error names one.
    pub fn leader(&self) -> Option<u64> {
        match self.cause {
            Cause::NotLeader { leader } => leader,
            Cause::Unknown | Cause::TooNew(_) => None,
        }
    }
}

impl From<TooNew> for Unavailable {
    fn from(problem: TooNew) -> Self {
        Self { reason: problem.to_string(), cause: Cause::TooNew(problem) }
    }
}
