//! Detection of a store that has a later state than its cluster, as after a start from an old disk image.
//!
//! Invariant: no scheduled backup starts meanwhile. It would become the latest one, and its successors would delete the
//! later state. An extra backup is the operator's decision to go on.
//!
//! Decision: the node stores no mark, and compares again after each start. The next old image would lack that mark too.

use std::collections::BTreeSet;
use std::time::Duration;

use janua_base::timestamp::Timestamp;
use janua_services::backup_store::{BackupName, BackupStore, IncrementName, StoreError};
use janua_storage::restore::exact;

use super::schedule::BackupRecords;
use super::upload::{earlier_backups, list_in_time};
use super::{ClusterBackups, Schedule};
use crate::error::RequestError;

/// Time between two comparisons while the store is ahead.
const INTERVAL: Duration = Duration::from_secs(30);

/// This node's last comparison of the store with the cluster.
#[derive(Default)]
pub(super) struct Comparison {
    time: Option<Timestamp>,
    /// The description of a later state in the store.
    pub warning: Option<String>,
}

impl Comparison {
    /// True if a recent comparison has found a later state.
    pub fn holds_backups(&self, now: Timestamp) -> bool {
        self.warning.is_some() && self.time.is_some_and(|time| now.distance(time) < INTERVAL)
    }
}

fn warning(selection: &str) -> String {
    format!(
        "the store has changes that this cluster may lack, as after a start from an old disk image, so scheduled backups \
         wait: restore the changes with `--scheduled {selection}`, or give them up with `janua backup --scheduled`"
    )
}

/// Describes increments that the cluster does not continue.
pub(super) fn later_increments_warning(end: Timestamp) -> String {
    warning(&format!("latest --at {}", exact(end)))
}

impl ClusterBackups<'_> {
    /// The warning about a later state in the store, at the node that writes the backups.
    pub(super) fn rollback_warning(self) -> Option<String> {
        self.schedule().filter(|_| self.is_writer())?.comparison.lock().warning.clone()
    }

    /// Compares once after a start, so that the warning does not wait for the next backup, and again while it lasts.
    pub(super) async fn compare_if_needed(self, schedule: &Schedule) -> Result<(), RequestError> {
        {
            let mut last = schedule.comparison.lock();
            if last.time.is_some() && last.warning.is_none() {
                return Ok(());
            }
            last.time = Some(self.node.clock.now());
        }
        // The next backup reports a store that cannot be listed.
        let Ok(stored) = earlier_backups(&schedule.store).await else { return Ok(()) };
        let Some(mut records) = self.records() else { return Ok(()) };
        records.history = self.history().await?;
        drop(self.compare(schedule, &stored, &records).await);
        Ok(())
    }

    /// Returns the warning about a later state in the store, and keeps it for the status. The history must have been read
    /// after the list, or it could lack a new backup.
    pub(super) async fn compare(
        self,
        schedule: &Schedule,
        stored: &BTreeSet<BackupName>,
        records: &BackupRecords,
    ) -> Result<Option<String>, StoreError> {
        let warning = self.find_later_state(&schedule.store, stored, records).await?;
        let mut last = schedule.comparison.lock();
        if let Some(warning) = warning.as_ref().filter(|_| last.warning.is_none()) {
            tracing::warn!("{warning}");
        }
        *last = Comparison { time: Some(self.node.clock.now()), warning: warning.clone() };
        Ok(warning)
    }

    async fn find_later_state(
        self,
        store: &BackupStore,
        stored: &BTreeSet<BackupName>,
        records: &BackupRecords,
    ) -> Result<Option<String>, StoreError> {
        let cluster = records.cluster;
        let is_own = |name: &&BackupName| name.cluster() == cluster && name.stamp().number > 0;
        let Some(newest) = stored.iter().rfind(is_own) else { return Ok(None) };
        let begun = newest.stamp();
        // The highest number of the history is no evidence, because downloads and failed backups raise it.
        if !records.history.scheduled.contains(&begun) {
            return Ok(Some(warning("latest")));
        }
        if records.chain.is_none() {
            return Ok(None);
        }
        let increments = list_in_time(store, store.whole_increments()).await?;
        // A crash can leave one increment after the end of the chain, but none that follows this one.
        let beyond_chain =
            self.records().and_then(|now| self.usable_chain(&now)).and_then(|chain| {
                let is_beyond = |name: &&IncrementName| {
                    name.chain == chain.number && name.from > chain.until && name.until >= begun
                };
                increments.of_cluster(cluster).iter().rfind(is_beyond).map(|name| name.until.time)
            });
        let end = beyond_chain.or_else(|| increments.abandoned_end(cluster, begun));
        Ok(end.map(later_increments_warning))
    }
}
