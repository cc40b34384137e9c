//! Regular inspection of the store during continuous backup. It finds lost files before a restore needs them.
//!
//! Decision: it reads only names, because a node cannot decrypt the files.

use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_services::backup_store::{BackupName, BackupStore, StoreError};
use janua_state::cluster::backup_chain::BackupChain;

use super::ClusterBackups;
use super::schedule::BackupRecords;

/// Number of intervals between two inspections.
const INTERVALS: u32 = 30;

/// The last inspection by this node.
#[derive(Default)]
pub(super) struct Inspection {
    started: Timestamp,
    /// Reason why the store could not be listed.
    failure: Option<String>,
    /// Time of the newest file of another cluster.
    foreign_write: Option<Timestamp>,
}

/// The result of an inspection.
struct Findings {
    /// True if the newest backup and its increments reach the end of the chain.
    is_complete: bool,
    foreign_write: Option<Timestamp>,
}

/// Lists the increments first, so that no deletion of old files can look like a loss.
async fn inspect(
    store: &BackupStore,
    cluster: [u8; 16],
    chain: &BackupChain,
    now: Timestamp,
) -> Result<Findings, StoreError> {
    let increments = store.increments().await?;
    let backups: Vec<_> = store.names().await?.iter().filter_map(BackupName::origin).collect();

    let own = backups.iter().filter(|(owner, begun)| *owner == cluster && *begun >= chain.begun);
    let reached = own.map(|(_, begun)| *begun).max().map(|begun| {
        let path = increments.path(cluster, begun, Timestamp::MAX);
        path.names.last().map_or(begun, |last| last.until)
    });

    let files = increments.names().iter().map(|name| (name.cluster, name.until)).chain(backups);
    let foreign = files.filter(|(owner, time)| *owner != cluster && *time <= now);
    Ok(Findings {
        is_complete: reached >= Some(chain.until),
        foreign_write: foreign.map(|(_, time)| time).max(),
    })
}

impl ClusterBackups<'_> {
    /// Inspects the store if that is due. Returns true if it has lost a file that the latest state needs.
    pub(super) async fn find_lost_files(
        self,
        store: &BackupStore,
        records: &BackupRecords,
    ) -> bool {
        let chain = self.usable_chain(records).filter(|it| records.incomplete_start(it).is_none());
        let Some((continuous, chain)) = self.active_continuous(records).zip(chain) else {
            return false;
        };
        let now = self.node.clock.now();
        {
            let last = &mut continuous.progress.lock().inspection;
            let intervals = if last.failure.is_some() { 1 } else { INTERVALS };
            if now.distance(last.started) < continuous.interval.saturating_mul(intervals) {
                return false;
            }
            last.started = now;
        }
        let findings = inspect(store, records.cluster, &chain, now).await;
        let last = &mut continuous.progress.lock().inspection;
        match findings {
            Ok(Findings { is_complete, foreign_write }) => {
                (last.failure, last.foreign_write) = (None, foreign_write);
                !is_complete
            }
            Err(StoreError(reason)) => {
                last.failure = Some(reason);
                false
            }
        }
    }

    /// The warning about the last inspection, at the node that inspects.
    pub(super) fn inspection_warning(self) -> Option<String> {
        let leads = self.node.shards.of(TenantNumber::CLUSTER).is_leader();
        let records = self.records().filter(|_| leads)?;
        let last = &self.active_continuous(&records)?.progress.lock().inspection;
        if let Some(reason) = &last.failure {
            return Some(format!("the backups cannot be listed: {reason}"));
        }
        let time = last.foreign_write.filter(|time| Some(*time) > records.history.last_complete)?;
        Some(format!(
            "another cluster wrote to the same store at {time}, so `janua restore --scheduled latest` cannot choose: \
             stop that cluster or give it its own store, and then run `janua backup --scheduled`"
        ))
    }
}
