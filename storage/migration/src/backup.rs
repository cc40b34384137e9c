//! The conversion of the backup of one tenant, while it is read. Unlike that of a cluster, it has only records.

use std::path::Path;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::version::OLDEST;
use janua_engine::Options;
use janua_engine::backup::archive::RangeHead;
use janua_engine::backup::recovery_key::RecoveryKey;
use janua_engine::recovery::RecoveryTarget;
use janua_state::frame::record;
use janua_storage::replication::StateMachine;
use janua_storage::restore::RestoreError;
use janua_storage::restore::tenant::{self, Selection, Visit};

use crate::Report;
use crate::shard::{self, Writer, visit_all};

/// Visits the records of a tenant in a backup of any version, in their present formats. Also returns the report if
/// they were converted.
pub fn read_tenant(
    file: &Path,
    key: &RecoveryKey,
    selection: &Selection<'_>,
    visit: Visit<'_>,
) -> Result<(RangeHead, Option<Report>), RestoreError> {
    let first_head = tenant::read_tenant_head(file, key)?;
    let Some(first_head) = first_head.filter(|head| head.data_version < OLDEST.into()) else {
        return Ok((tenant::read_tenant(file, key, selection, visit)?, None));
    };
    // The roles of a member depend on later records, so both forms go into a temporary database.
    let options = Options { shards: 2, ..Options::new(selection.scratch) };
    let scratch = RecoveryTarget::begin(&options, StateMachine)?;
    let old = scratch.shard(ShardId(0), None)?;
    let new = scratch.shard(ShardId(1), None)?;
    let mut writer = Writer::new(&old);
    let mut number = None;
    let head = tenant::read_tenant(file, key, selection, &mut |key, value| {
        number = number.or(record::type_of(key).map(|(tenant, _)| tenant));
        writer.put(key.to_vec(), value.to_vec())
    })?;
    writer.flush()?;
    if head != first_head {
        return Err(StorageError::Damaged("the file was replaced while it was read".into()).into());
    }

    let mut report = Report::default();
    shard::convert(ShardId(1), &old.records(), &new, &mut report, &mut |_| ())?;
    if let Some(number) = number {
        visit_all(&new.records(), &record::all_of(number), visit)?;
    }
    Ok((RangeHead { data_version: OLDEST.into(), ..head }, Some(report)))
}
