//! The records of one tenant, from its own backup or from that of a cluster.

use std::io::Read;
use std::ops::ControlFlow;
use std::path::Path;

use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_engine::DATA_VERSION;
use janua_engine::backup::ArchiveError;
use janua_engine::backup::archive::{Item, RangeHead, Reader};
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_state::cluster::copies::{Content, TenantCopy};
use janua_state::frame::record;
use janua_state::frame::view::View;
use janua_state::identity::tenants::Tenant;

use super::{ArchiveSummary, RestoreError, RestorePoint, Unpacked, inspect, misplaced, open};

/// Receiver of the key and the value of each record.
pub type Visit<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> Result<(), StorageError>;

/// The tenant to read from a backup.
pub struct Selection<'a> {
    /// Its id or slug. The backup of a tenant contains no other, and is read whatever the name is.
    pub name: &'a str,
    pub restore_point: &'a RestorePoint,
    /// An empty directory, into which the backup of a cluster is unpacked.
    pub scratch: &'a Path,
    /// Fingerprints of the trusted signers.
    pub signers: &'a [String],
    /// The backup of a cluster with its increments, if they are verified already.
    pub contents: Option<&'a ArchiveSummary>,
}

impl Selection<'_> {
    fn require_trusted(&self, signer: String) -> Result<(), RestoreError> {
        if self.signers.contains(&signer) { Ok(()) } else { Err(RestoreError::OtherSigner(signer)) }
    }
}

/// Visits the records of a tenant. They are complete and authentic only if it succeeds.
pub fn read_tenant(
    file: &Path,
    key: &RecoveryKey,
    selection: &Selection<'_>,
    visit: Visit<'_>,
) -> Result<RangeHead, RestoreError> {
    let mut archive = open(file, key)?;
    let Item::Range(head) = archive.item()? else {
        return read_from_cluster(file, key, selection, visit);
    };
    check_head(&head, selection.restore_point)?;
    selection.require_trusted(read_records(archive, visit)?)?;
    Ok(head)
}

/// Reads the head of the backup of one tenant. `None` for the backup of a cluster.
pub fn read_tenant_head(file: &Path, key: &RecoveryKey) -> Result<Option<RangeHead>, RestoreError> {
    let Item::Range(head) = open(file, key)?.item()? else { return Ok(None) };
    Ok(Some(head))
}

/// Reads the backup of one tenant to its end, and returns its head and the fingerprint of its signer. `None` for the
/// backup of a cluster.
pub fn inspect_tenant(
    file: &Path,
    key: &RecoveryKey,
    restore_point: &RestorePoint,
) -> Result<Option<(RangeHead, String)>, RestoreError> {
    let mut archive = open(file, key)?;
    let Item::Range(head) = archive.item()? else { return Ok(None) };
    check_head(&head, restore_point)?;
    Ok(Some((head, read_records(archive, &mut |_, _| Ok(()))?)))
}

fn check_head(head: &RangeHead, restore_point: &RestorePoint) -> Result<(), RestoreError> {
    if *restore_point != RestorePoint::End {
        let problem = "it is the backup of one tenant, which has no log for --at";
        return Err(RestoreError::OutOfReach(problem.into()));
    }
    if head.data_version > DATA_VERSION {
        return Err(ArchiveError::Newer { found: head.data_version, known: DATA_VERSION }.into());
    }
    Ok(())
}

/// Returns the fingerprint of the signer.
fn read_records(mut archive: Reader<impl Read>, visit: Visit<'_>) -> Result<String, ArchiveError> {
    let mut key: Option<Vec<u8>> = None;
    loop {
        match archive.item()? {
            Item::Records(bytes) => archive.entries(bytes, |part| {
                match key.take() {
                    Some(key) => visit(&key, &part)?,
                    None => key = Some(part),
                }
                Ok(())
            })?,
            Item::End if key.is_none() => return archive.end(),
            _ => return Err(misplaced()),
        }
    }
}

fn read_from_cluster(
    file: &Path,
    key: &RecoveryKey,
    selection: &Selection<'_>,
    visit: Visit<'_>,
) -> Result<RangeHead, RestoreError> {
    let summary = selection.contents.cloned().map_or_else(|| inspect(file, key), Ok)?;
    selection.require_trusted(summary.signer.clone())?;
    summary.check(selection.restore_point)?;
    let unpacked =
        Unpacked::new(file, &summary.increments, key, selection.restore_point, selection.scratch)?;
    // The file may have been replaced since its inspection.
    selection.require_trusted(unpacked.signer.clone())?;
    let head = &unpacked.head;
    let mut copies = Vec::new();
    for (shard, records) in (0..).map(ShardId).zip(&unpacked.shards) {
        let found = copies_in(records, shard, selection.name)?;
        copies.extend(found.into_iter().map(|(rank, tenant)| (rank, tenant, shard, records)));
    }
    let when = if *selection.restore_point == RestorePoint::End { "" } else { " at that time" };
    let missing = || RestoreError::OutOfReach(format!("it has no tenant {}{when}", selection.name));
    let (_, tenant, shard, records) =
        copies.into_iter().max_by_key(|(rank, ..)| *rank).ok_or_else(missing)?;
    let mut visited = Ok(());
    records.scan(&record::all_of(tenant.number), None, &mut |key, value| {
        visited = visit(key, value);
        if visited.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    visited?;
    let key = *Tenant::decrypt_key(&Key::new(head.key), &tenant.key)?.expose();
    let disputed = head.disputed.contains(&shard).then_some(shard);
    Ok(RangeHead {
        cluster: head.cluster,
        data_version: summary.increments.last().map_or(head.data_version, |last| last.data_version),
        key,
        begun: head.begun,
        disputed,
    })
}

/// The later tenant of a name wins, then the later copy of it.
type Rank = (TenantNumber, (u32, bool));

/// Finds the complete copies of the tenants with a name. The backup may have read a target before a handover, and the
/// source after it.
fn copies_in(
    records: &dyn Records,
    shard: ShardId,
    name: &str,
) -> Result<Vec<(Rank, Tenant)>, StorageError> {
    let mut copies = Vec::new();
    for TenantCopy { residence, content, .. } in TenantCopy::all(records, shard)? {
        if content == Content::Complete
            && let Some(tenant) = View::new(records, residence.tenant).tenant()?
            && [tenant.id.as_str(), &tenant.slug].contains(&name)
        {
            copies.push(((residence.tenant, residence.rank()), tenant));
        }
    }
    Ok(copies)
}
