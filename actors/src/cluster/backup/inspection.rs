//! Regular inspection of the store during continuous backup. It finds lost files before a restore needs them.
//!
//! Decision: it reads only names and sizes, because a node cannot decrypt the files.

use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_services::backup_store::{BackupName, BackupStore, StoreError};
use janua_state::cluster::backup_chain::BackupChain;
use janua_state::cluster::backups::BackupResult;

use super::ClusterBackups;
use super::rollback::later_increments_warning;
use super::schedule::BackupRecords;

/// Number of intervals before the first inspection, and after a failed one. The node writes an increment meanwhile.
const SOON: u32 = 3;
/// Number of intervals between two inspections.
const REGULAR: u32 = 30;

/// The inspections by this node.
#[derive(Default)]
pub(super) struct Inspection {
    /// Start of the wait for the next one.
    since: Option<Timestamp>,
    last: Option<Result<Findings, StoreError>>,
}

/// The result of an inspection.
struct Findings {
    /// True if the newest backup and its increments reach the end of the chain.
    is_complete: bool,
    /// Time of the newest file of another cluster.
    foreign_write: Option<Timestamp>,
    /// End of increments that this cluster has written, but does not continue.
    abandoned_end: Option<Timestamp>,
}

impl BackupRecords {
    /// True if a file has another size than the backup that was written to it.
    fn has_other_size(&self, name: &BackupName, size: u64) -> bool {
        self.history.backups.iter().any(|backup| {
            backup.location.as_ref().is_some_and(|location| location.ends_with(name.as_str()))
                && matches!(backup.end, Some((_, BackupResult::Complete { bytes, .. })) if bytes != size)
        })
    }
}

/// Lists the increments first, so that no deletion of old files can look like a loss.
async fn inspect(
    store: &BackupStore,
    records: &BackupRecords,
    chain: &BackupChain,
    now: Timestamp,
) -> Result<Findings, StoreError> {
    let cluster = records.cluster;
    let increments = store.whole_increments().await?;
    let backups = store.list().await?;

    let mut own = backups.iter().filter(|(name, _)| name.cluster() == cluster);
    let newest = own.next_back().filter(|(name, size)| {
        name.stamp().number >= chain.number
            && !records.is_unrecorded(name)
            && !records.has_other_size(name, *size)
    });
    let newest = newest.map(|(name, _)| name.stamp());
    // A path that only ends later is not enough: after a start from an old disk image, it may be the abandoned one.
    let is_complete = newest.is_some_and(|begun| {
        let path = increments.path(cluster, begun, Timestamp::MAX);
        begun >= chain.until || path.names.iter().any(|name| name.until == chain.until)
    });

    let files = increments.names().iter().map(|name| (name.cluster, name.until.time));
    let files = files.chain(backups.iter().map(|(name, _)| (name.cluster(), name.stamp().time)));
    let foreign = files.filter(|(owner, time)| *owner != cluster && *time <= now);
    Ok(Findings {
        is_complete,
        foreign_write: foreign.map(|(_, time)| time).max(),
        abandoned_end: newest.and_then(|begun| increments.abandoned_end(cluster, begun)),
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
            let Inspection { since, last } = &mut continuous.progress.lock().inspection;
            let intervals = if matches!(last, Some(Ok(_))) { REGULAR } else { SOON };
            if now.distance(*since.get_or_insert(now))
                < continuous.interval.saturating_mul(intervals)
            {
                return false;
            }
            *since = Some(now);
        }
        let result = inspect(store, records, &chain, now).await;
        let has_lost_files = result.as_ref().is_ok_and(|findings| !findings.is_complete);
        continuous.progress.lock().inspection.last = Some(result);
        has_lost_files
    }

    /// The warning about the last inspection, at the node that inspects. A full backup ends it.
    pub(super) fn inspection_warning(self) -> Option<String> {
        let leads = self.node.shards.of(TenantNumber::CLUSTER).is_leader();
        let records = self.records().filter(|_| leads)?;
        let progress = self.active_continuous(&records)?.progress.lock();
        let findings = match progress.inspection.last.as_ref()? {
            Ok(findings) => findings,
            Err(error) => return Some(format!("the backups cannot be listed: {error}")),
        };
        let recent =
            |time: Option<Timestamp>| time.filter(|_| time > records.history.last_complete);
        if let Some(end) = recent(findings.abandoned_end) {
            return Some(later_increments_warning(end));
        }
        let time = recent(findings.foreign_write)?;
        Some(format!(
            "another cluster wrote to the same store at {time}, so `janua restore --scheduled latest` cannot choose: \
             stop that cluster or give it its own store, and then run `janua backup --scheduled`"
        ))
    }
}
