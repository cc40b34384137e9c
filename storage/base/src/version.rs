//! The data versions of commands and rules: the one that this program supports, and the one on
//! which its cluster has agreed.
//!
//! Nodes of two versions work together while a cluster is upgraded, node by node. New formats are
//! not written before every node supports them (`storage/src/membership/version_agreement.rs`).
//!
//! Invariant: a command is proposed only once the cluster has agreed on the version that introduced it.
//! Otherwise a node that is not upgraded yet could not apply the entry, and its replica would stop. The
//! agreed version is a record, and never decreases.

use std::cell::Cell;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

/// Newest data version that this program supports: that of its newest command, field or rule.
pub const NEWEST: u16 = 4;
/// Newest data version of a release. The formats and rules of a later one may still change,
/// so an existing cluster rises above it only with `cluster.max_data_version`.
pub const RELEASED: u16 = 3;
/// The oldest data version whose log entries the program applies, and with which every cluster starts.
/// It never rises, because backups consist of entries. `storage/migration` converts the records of older ones.
pub const OLDEST: u16 = 3;

/// End of each message that refuses a data directory, a backup or a node of a version below [`OLDEST`].
pub const OLDER_DATA_HELP: &str =
    "see \"Migrate from Janua 0.3.0 or earlier\" in docs/operations/older-data.md";

thread_local! {
    /// The newest version that the work of [`required_by`] has required so far.
    static REQUIRED: Cell<u16> = const { Cell::new(OLDEST) };
}

/// Reports that the value that is being encoded or decoded needs this data version.
pub fn require(version: u16) {
    REQUIRED.set(REQUIRED.get().max(version));
}

/// Runs `work`, and also returns the data version that its encoded and decoded values need.
pub fn required_by<T>(work: impl FnOnce() -> T) -> (T, u16) {
    let outer = REQUIRED.replace(OLDEST);
    let result = work();
    let required = REQUIRED.get();
    require(outer);
    (result, required)
}

/// A command or record requires a newer version than the cluster has agreed on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "this needs data version {needed}, and the cluster has agreed on version {agreed}: \
     finish the upgrade of the nodes that `janua cluster status` names; \
     an unreleased version also needs cluster.max_data_version = {needed}"
)]
pub struct TooNew {
    /// The required version.
    pub needed: u16,
    /// The version on which the cluster has agreed.
    pub agreed: u16,
}

/// A node does not support the version on which its cluster has agreed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error(
    "it supports version {supported} and the cluster has agreed on version {agreed}: start a newer version \
     of the program, with no cluster.max_data_version below {agreed}"
)]
pub struct TooOld {
    /// The version that the node supports.
    pub supported: u16,
    /// The version on which the cluster has agreed.
    pub agreed: u16,
}

/// The newest version that this node supports, and the agreed version of its cluster as far as
/// known.
#[derive(Debug)]
pub struct DataVersions {
    supported: u16,
    agreed: watch::Sender<u16>,
}

impl DataVersions {
    /// Creates the state of a node that supports versions up to this one.
    pub fn new(supported: u16) -> Self {
        Self { supported, agreed: watch::Sender::new(OLDEST) }
    }

    /// The newest version that the node supports.
    pub fn supported(&self) -> u16 {
        self.supported
    }

    /// The latest agreed version that the node has seen.
    pub fn agreed(&self) -> u16 {
        *self.agreed.borrow()
    }

    /// Updates the agreed version.
    pub fn record_agreed(&self, agreed: u16) {
        self.agreed.send_if_modified(|known| agreed > std::mem::replace(known, agreed.max(*known)));
    }

    /// Returns when the cluster has agreed on a newer version than this one.
    pub async fn agreed_above(&self, supported: u16) {
        // The sender exists as long as `self`, so waiting cannot fail.
        drop(self.agreed.subscribe().wait_for(|agreed| *agreed > supported).await);
    }

    /// Checks that every node supports this version.
    pub fn check_version(&self, needed: u16) -> Result<(), TooNew> {
        let agreed = self.agreed();
        if needed > agreed { Err(TooNew { needed, agreed }) } else { Ok(()) }
    }

    /// Checks that a node with this newest version may join.
    pub fn check_node(&self, supported: u16) -> Result<(), TooOld> {
        let agreed = self.agreed();
        if supported < agreed { Err(TooOld { supported, agreed }) } else { Ok(()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NEXT: u16 = OLDEST + 1;

    #[test]
    fn a_newer_command_waits_until_the_cluster_has_agreed() {
        let data_versions = DataVersions::new(NEXT);
        assert_eq!(data_versions.check_version(OLDEST), Ok(()));
        assert_eq!(data_versions.check_version(NEXT), Err(TooNew { needed: NEXT, agreed: OLDEST }));
        data_versions.record_agreed(NEXT);
        assert_eq!(data_versions.check_version(NEXT), Ok(()));
        data_versions.record_agreed(OLDEST);
        assert_eq!(data_versions.agreed(), NEXT);
        assert_eq!(
            data_versions.check_node(OLDEST),
            Err(TooOld { supported: OLDEST, agreed: NEXT })
        );
    }

    #[test]
    fn the_error_of_a_newer_command_names_the_setting() {
        let text = TooNew { needed: NEXT, agreed: OLDEST }.to_string();
        assert!(text.contains(&format!("cluster.max_data_version = {NEXT}")), "{text}");
    }
}
