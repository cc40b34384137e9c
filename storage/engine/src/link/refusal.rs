//! Reasons for which a node rejects the connection of another one.

use std::time::Duration;

use janua_base::version::TooOld;
use serde::{Deserialize, Serialize};

/// Time for which other nodes may take the process that a node has replaced for a running one.
const REPLACED_PROCESS: Duration = Duration::from_secs(5);

/// Reason for a rejected connection. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum Refusal {
    /// Another reason, as text for the operator.
    #[error("{0}")]
    Other(String),
    /// The sender belongs to another cluster.
    #[error("it belongs to another cluster")]
    OtherCluster,
    /// The cluster of the sender was replaced by a recovered one.
    #[error(
        "the cluster was recovered from node {node} and continues as cluster {cluster}: the data of \
         this node is from before the recovery"
    )]
    Superseded {
        /// Name of the node that was recovered.
        node: String,
        /// Id of the recovered cluster, in hexadecimal digits.
        cluster: String,
    },
    /// The connection comes from the same process.
    #[error("the address leads back to this node")]
    SameProcess,
    /// The receiver belongs to no cluster yet. It contains its rank if it is about to create one.
    #[error("it belongs to no cluster yet")]
    NoCluster(Option<u64>),
    /// The receiver accepts the connection, but does not answer: it is starting or suspended.
    #[error("it does not answer in time")]
    Silent,
    /// Another process with the sender's number is running.
    #[error(
        "node {node} is already running at {running}; the process at {refused} uses a copy of its \
         data directory"
    )]
    Duplicate {
        /// Number of the node.
        node: u64,
        /// Address of the running process.
        running: String,
        /// Address of the rejected process.
        refused: String,
    },
    /// The sender's data directory lacks writes that it once had.
    #[error(
        "the data directory of node {0} is older than the data that the node once had, for example \
         because an old disk image was restored"
    )]
    Outdated(u64),
    /// Another node has the sender's name.
    #[error("node {node} is already named {name}: give this node its own node.name")]
    NameTaken {
        /// Number of the other node.
        node: u64,
        name: String,
    },
    /// The sender does not support the agreed version.
    #[error(transparent)]
    TooOld(#[from] TooOld),
    /// The sender was removed from the cluster.
    #[error("node {0} has been removed from the cluster")]
    Removed(u64),
    /// One of the two nodes rejects the certificate of the other.
    #[error("it has another cluster.secret")]
    OtherSecret,
}

impl Refusal {
    /// Checks whether the receiver is no member of a cluster, so that another one may be.
    pub fn is_of_no_member(&self) -> bool {
        matches!(self, Self::SameProcess | Self::NoCluster(_))
    }

    /// Checks whether the rejected process must stop, when it was first rejected this time ago.
    pub(super) fn is_final(&self, since: Duration) -> bool {
        match self {
            Self::Outdated(_) | Self::Removed(_) | Self::Superseded { .. } => true,
            Self::Duplicate { .. } | Self::NameTaken { .. } => since >= REPLACED_PROCESS,
            _ => false,
        }
    }

    /// Checks whether the reason may disappear within a second.
    pub(super) fn is_brief(&self) -> bool {
        matches!(self, Self::Duplicate { .. } | Self::NoCluster(_) | Self::Silent)
    }
}

/// Error: the other node rejects this one.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Rejected(pub Refusal);

impl Rejected {
    /// Returns the reason of a rejection, if the error is one.
    pub fn reason(error: &std::io::Error) -> Option<&Refusal> {
        let inner = error.get_ref()?.downcast_ref::<Self>()?;
        Some(&inner.0)
    }
}
